//! Turns a compose file into a system file. `docs/compose.md` is the guide.

mod source;
mod model;
mod reading;
mod toml_text;
mod remarks;
mod secrets;
mod mounts;
mod postgresql;
mod faults;
mod suite;
mod roles;

use super::system_file::check_without_images;
use model::Project;
use remarks::Remarks;
use seaworthy_engine::base::cluster::quorums::MAX_NODES;
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::base::text::safe_text::{path_argument, shell_quoted};
use secrets::Secrets;
pub use secrets::write as write_secrets;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use suite::Suite;
use toml_text::{Output, quoted};

/// The name of the archive of images, which lies beside the system file.
const IMAGES: &str = "images.tar";

/// The arguments of `seaworthy new --compose`.
pub struct Conversion<'a> {
    pub compose: &'a [PathBuf],
    pub suite: Option<&'a str>,
    /// Where the system file will be, or `-` if it is only printed.
    pub file: &'a Path,
}

/// A valid system file that is not written yet.
pub struct Converted {
    pub text: String,
    /// The path and the text of the file with the values that may be secret, if there are any.
    pub secrets: Option<(PathBuf, String)>,
    /// Lines that say what the conversion left out, and what the user should do next.
    pub advice: Vec<String>,
}

/// Converts a compose project, and passes the warnings of Compose itself to `warn`. The error says why it cannot be converted.
pub fn convert(arguments: &Conversion<'_>, warn: &dyn Fn(&str)) -> Result<Converted, String> {
    // Windows paths would end up in a file that only Linux can run.
    if cfg!(not(unix)) {
        return Err("an application needs Linux on x86-64; on Windows, run this command in WSL 2".into());
    }
    let path = arguments.file;
    let mut project = reading::read(arguments.compose, warn)?;
    for service in project.services.values_mut() {
        service.postgresql = postgresql::recognize(service);
    }
    let secrets = RefCell::new(Secrets::extract(&mut project));
    let secrets_file = secrets::file_for(path);
    let suite = match arguments.suite {
        Some(argument) => Some(suite::add(&mut project, argument)?),
        None => None,
    };
    let folder = (path.with_file_name(".").canonicalize())
        .map_err(|error| format!("cannot create {}: {error}", path.display()))?;
    let mut remarks = Remarks::default();
    let text = system_file(&project, suite.as_ref(), &secrets, &secrets_file, &folder, &mut remarks);
    let secrets = secrets.into_inner().text();
    if let Some(refusal) = remarks.refusal() {
        return Err(refusal);
    }
    check_loading(path, &folder, &text, secrets.as_deref())?;
    Ok(Converted {
        text,
        secrets: secrets.map(|values| (path.with_file_name(secrets_file), values)),
        advice: remarks.lines().into_iter().chain(next_steps(&project, arguments)).collect(),
    })
}

fn check_loading(path: &Path, folder: &Path, text: &str, secrets: Option<&str>) -> Result<(), String> {
    let name = if path == "-" { Path::new("seaworthy.toml") } else { path };
    check_without_images(
        &name.to_string_lossy(),
        text,
        &folder.join(name.file_name().unwrap_or_default()),
        secrets,
    )
    .map_err(|mistakes| format!("the system file would not be valid, so nothing was written:\n{mistakes}"))
}

/// Writes the text of the system file, and adds to `remarks` whatever can't be converted.
fn system_file(
    project: &Project,
    suite: Option<&Suite>,
    secrets: &RefCell<Secrets>,
    secrets_file: &Path,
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
    let used_networks =
        BTreeSet::from_iter(project.running().flat_map(|(_, service)| service.networks.keys()));
    if 1 < used_networks.len() {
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
    let roles = String::from_iter(project.running().map(|(name, service)| {
        let quote_name = |text: &str| secrets.borrow_mut().quoted_name(name, service, text);
        let output = Output { folder, quote_name: &quote_name };
        roles::role(project, name, suite.filter(|suite| suite.service == *name), output, remarks)
    }));
    let secrets_line = if secrets.borrow().text().is_some() {
        format!("secrets = {}\n", quoted(&secrets_file.to_string_lossy()))
    } else {
        String::new()
    };
    format!(
        "name = {}\nroot = \"{IMAGES}\"\n{}{}{}",
        quoted(&project.name),
        secrets_line,
        faults::OF_FILE,
        roles
    )
}

/// The commands that the user should run next, as lines of text.
fn next_steps(project: &Project, arguments: &Conversion<'_>) -> Vec<String> {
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
        if is_default { String::new() } else { format!(" --system {}", path_argument(arguments.file)) };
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
