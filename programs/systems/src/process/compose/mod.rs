//! `seaworthy new --compose`: turns a compose file into a system file. `docs/compose.md` is the guide.

mod model;
mod reading;
mod toml_text;
mod remarks;
mod secrets;
mod mounts;
mod faults;
mod suite;
mod roles;

use super::file_generators::create_file;
use crate::base::program::program;
use crate::base::quorums::MAX_NODES;
use crate::base::safe_text::{path_argument, shell_quoted};
use crate::frontend::cli::arguments::new::NewArguments;
use crate::frontend::cli::output_file::{cannot_create, check_new};
use crate::frontend::cli::terminal::output::stderr_line;
use crate::frontend::cli::{Error, Exit, Output};
use model::Project;
use remarks::Remarks;
use secrets::Secrets;
use std::collections::BTreeSet;
use std::path::Path;
use suite::Suite;
use toml_text::quoted;

/// The archive beside the system file.
const IMAGES: &str = "images.tar";

/// Creates the system file. An existing file is not changed.
pub(crate) fn convert(arguments: &NewArguments, output: &mut Output) -> Result<Exit, Error> {
    // The paths of Windows would end up in a file that only Linux can run.
    if cfg!(not(unix)) {
        return Err(Error::Input(
            "an application needs Linux on x86-64; on Windows, run this command in WSL 2".into(),
        ));
    }
    let path = &arguments.file;
    let mut project = reading::read(&arguments.compose).map_err(Error::Input)?;
    let secrets = Secrets::extract(&mut project).text();
    let secrets_file = secrets.as_ref().map(|_| secrets::file_for(path));
    let suite = arguments.suite.as_ref().map(|argument| suite::add(&mut project, argument));
    let suite = suite.transpose().map_err(Error::Input)?;
    let folder = (path.with_file_name(".").canonicalize())
        .map_err(|error| Error::Input(format!("cannot create {}: {error}", path.display())))?;
    let mut remarks = Remarks::default();
    let text = system_file(&project, suite.as_ref(), secrets_file.as_deref(), &folder, &mut remarks);
    if let Some(refusal) = remarks.refusal() {
        return Err(Error::Input(refusal));
    }
    // Without this feature, the program cannot load any system file.
    #[cfg(feature = "process")]
    check_loading(path, &folder, &text, secrets.as_deref())?;
    if path != "-" {
        check_new(path)?;
    }
    let of_secrets =
        secrets_file.zip(secrets).map(|(file, text)| write_secrets(&path.with_file_name(file), &text));
    let advice =
        of_secrets.transpose()?.into_iter().chain(remarks.lines()).chain(next_steps(&project, arguments));
    if path == "-" {
        output.line(text.trim_end())?;
        for line in advice {
            stderr_line!("{line}");
        }
    } else {
        create_file(path, &text)?;
        output.line(format_args!("wrote {}", path.display()))?;
        for line in advice {
            output.line(line)?;
        }
    }
    output.flush()?;
    Ok(Exit::Ok)
}

/// Returns the line that tells the user.
fn write_secrets(file: &Path, text: &str) -> Result<String, Error> {
    secrets::write(file, text).map_err(|error| cannot_create(file.parent().unwrap_or(file), &error))?;
    Ok(format!(
        "wrote {} with the values that may be secret; only you can read it, and Git ignores it",
        file.display()
    ))
}

#[cfg(feature = "process")]
fn check_loading(path: &Path, folder: &Path, text: &str, secrets: Option<&str>) -> Result<(), Error> {
    use crate::systems::process::system_file::check_without_images;
    let name = if path == "-" { Path::new("seaworthy.toml") } else { path };
    check_without_images(
        &name.to_string_lossy(),
        text,
        &folder.join(name.file_name().unwrap_or_default()),
        secrets,
    )
    .map_err(|mistakes| {
        Error::Input(format!("the system file would not be valid, so nothing was written:\n{mistakes}"))
    })
}

fn system_file(
    project: &Project,
    suite: Option<&Suite>,
    secrets: Option<&Path>,
    folder: &Path,
    remarks: &mut Remarks,
) -> String {
    let nodes: u64 = project.running().map(|(_, service)| u64::from(service.count())).sum();
    if !(1..=MAX_NODES).contains(&nodes) {
        remarks.refuse(
            &project.name,
            format!("it has {nodes} containers, but a system must have 1 to {MAX_NODES}"),
        );
        return String::new();
    }
    for (name, _) in project.services.iter().filter(|(_, service)| service.count() == 0) {
        remarks.leave_out(name, "a service with 0 replicas");
    }
    if 1 < BTreeSet::from_iter(project.running().flat_map(|(_, service)| service.networks.keys())).len() {
        remarks
            .note(&project.name, "all networks are merged into one, so every service can reach every other");
    }
    let networks = project.resources["networks"].as_object().into_iter().flatten();
    for (name, _) in networks.filter(|(_, keys)| keys["internal"] == true) {
        remarks.leave_out(
            &project.name,
            format!(
                "`networks.{name}.internal`; looking up an unknown name returns NXDOMAIN instead of SERVFAIL"
            ),
        );
    }
    let roles = project
        .running()
        .map(|(name, _)| roles::role(project, name, suite.filter(|it| it.service == *name), folder, remarks));
    format!(
        "name = {}\nroot = \"{IMAGES}\"\n{}{}{}",
        quoted(&project.name),
        String::from_iter(secrets.map(|file| format!("secrets = {}\n", quoted(&file.to_string_lossy())))),
        faults::OF_FILE,
        String::from_iter(roles)
    )
}

fn next_steps(project: &Project, arguments: &NewArguments) -> Vec<String> {
    let files = arguments.compose.iter().filter(|file| *file != "-");
    let compose = String::from_iter(files.map(|file| format!(" -f {}", path_argument(file))));
    let mut lines = vec!["\nSave the images, and save them again whenever one changes:".to_owned()];
    for (is_built, command) in [(true, "build"), (false, "pull --ignore-buildable --policy missing")] {
        if project.running().any(|(_, service)| service.build.is_some() == is_built) {
            lines.push(format!("  docker compose{compose} {command}"));
        }
    }
    let mut images = BTreeSet::new();
    for (name, service) in project.running() {
        let saved = project.saved_image(name);
        if let Some(pinned) = service.image.as_ref().filter(|image| image.contains('@')) {
            lines.push(format!("  docker tag {} {}", shell_quoted(pinned), shell_quoted(&saved)));
        }
        images.insert(format!(" {}", shell_quoted(&saved)));
    }
    let archive = path_argument(arguments.file.with_file_name(IMAGES));
    lines.push(format!("  docker save -o {archive}{}", String::from_iter(images)));
    let is_default = arguments.file == Path::new("seaworthy.toml") || arguments.file == Path::new("-");
    let system =
        if is_default { String::new() } else { format!(" --system {}", path_argument(&arguments.file)) };
    lines.push(match arguments.suite {
        Some(_) => "Then:".into(),
        None => {
            "Unless a service has /opt/antithesis/test/v1, give one a `suite`, or a folder of `tests`. Then:"
                .into()
        }
    });
    lines.push(format!("  {0}{system} process check && {0}{system} sweep --max-failures 1", program()));
    if cfg!(not(all(target_os = "linux", target_arch = "x86_64"))) {
        lines.push(
            "Servers need Linux on x86-64, without an emulator, so run these steps on such a machine.".into(),
        );
    }
    lines
}
