//! Validates the container settings of a system file, and fills in the missing ones. A role inherits them from the top
//! level of the file, and then from its image.

use super::Mistake;
use super::document::Document;
use super::schema::example;
use crate::process::images::{ImageError, Images};
use seaworthy_engine::scenarios::scalar::MAX_SPAN;
use seaworthy_log_parsers::printable;
use seaworthy_search::scenarios::UsedImage;
use seaworthy_wire::commands::containers::{Container, Mount};
use seaworthy_wire::commands::{CommandLine, Commands, Role};
use seaworthy_wire::images::Image;
use seaworthy_wire::inputs::PackedInputs;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path};

const MOUNTS_MAX: usize = 200;
const VOLUME_NAME_MAX: usize = 200;

/// A mistake at one key, which is looked up in the role first and then at the top level of the file.
struct Problem {
    key: &'static str,
    message: String,
    help: String,
}

/// Finds the real files that containers use.
struct Files<'a> {
    folder: &'a Path,
    /// The images of a pack, which replace all real files. See [`PackedInputs::images`].
    packed: Option<BTreeMap<String, Image>>,
    /// A placeholder for every image, if the images have not been saved yet.
    stand_in: Option<&'a Image>,
    images: Images,
}

pub(super) fn complete(document: &mut Document<'_>, stand_in: Option<&Image>) -> Result<(), Vec<Mistake>> {
    complete_all(&mut document.keys.host, stand_in).map_err(|(role, Problem { key, message, help })| {
        let position = role.map(|position| position.to_string()).unwrap_or_default();
        let paths = [&["roles", &position, key][..], &[key][..]];
        let written = paths.into_iter().find(|path| document.has_path(path));
        let span = written.map_or_else(|| document.value(&["roles", &position]), |path| document.key(path));
        vec![Mistake::at(span, printable(&message, 1_000), help)]
    })
}

/// Completes every role, and then the top level. An error comes with the index of its role.
fn complete_all(commands: &mut Commands, stand_in: Option<&Image>) -> Result<(), (Option<usize>, Problem)> {
    let read = |path: &Path| serde_json::from_slice::<PackedInputs>(&std::fs::read(path).ok()?).ok();
    let packed = commands.packed_inputs.as_deref().map(|path| read(path).unwrap_or_default().images);
    let mut files = Files { folder: &commands.folder, packed, stand_in, images: Images::default() };
    let whole = &mut commands.container;
    check_start(commands.start.as_ref(), whole).map_err(|problem| (None, problem))?;
    // The top-level `root` may be only an archive from which the roles pick their images, and no container itself.
    let only_holds_images = whole.image.is_none()
        && commands.roles.iter().any(|role| role.container.root.is_none() && role.container.image.is_some());
    for (position, role) in commands.roles.iter_mut().enumerate() {
        let own = &mut role.container;
        check_start(role.start.as_ref(), own).map_err(|problem| (Some(position), problem))?;
        let has_command = own.entrypoint.is_some() || own.command.is_some();
        *own = inheriting(own.clone(), whole.clone());
        files.complete(own, &role.name).map_err(|problem| (Some(position), problem))?;
        if role.start.is_none() && (has_command || commands.start.is_none()) {
            role.start = command_of(own);
        }
        if role.service.is_suite() {
            // A suite needs no readiness check. The checks of the file and of the image ask a server, which does not
            // run there.
            role.service.ready.get_or_insert(CommandLine::Arguments(Vec::new()));
        }
        if role.service.ready.is_none() && commands.ready.is_none() && !role.service.job {
            role.service.ready = health_check_of(own);
        }
        role.service.ready_timeout =
            role.service.ready_timeout.or(commands.ready_timeout).or(health_timeout_of(own));
    }
    check_sources_of_volumes(&commands.roles)?;
    if only_holds_images {
        *whole = Container::default();
    }
    files.complete(whole, "").map_err(|problem| (None, problem))?;
    if commands.roles.is_empty() {
        commands.start = commands.start.take().or_else(|| command_of(whole));
        commands.ready = commands.ready.take().or_else(|| health_check_of(whole));
        commands.ready_timeout = commands.ready_timeout.or(health_timeout_of(whole));
    }
    commands.ready.take_if(|line| line.is_empty());
    Ok(())
}

/// The images that the nodes use. `commands` must already be complete.
pub(super) fn used_images(commands: &Commands) -> BTreeSet<UsedImage> {
    let roles = commands.roles.iter().map(|role| (role.name.as_str(), &role.container));
    let used = |(role, container): (&str, &Container)| {
        let id = container.unpacked.as_ref()?.folder.file_name()?.to_string_lossy().into_owned();
        let name =
            container.image.clone().or_else(|| Some(container.root.as_ref()?.display().to_string()))?;
        Some(UsedImage { role: role.to_owned(), name, id })
    };
    let top_level = commands.roles.is_empty().then_some(("", &commands.container));
    roles.chain(top_level).filter_map(used).collect()
}

/// All nodes that share a volume must find the same files in it.
fn check_sources_of_volumes(roles: &[Role]) -> Result<(), (Option<usize>, Problem)> {
    let mut sources = BTreeMap::new();
    for (position, role) in roles.iter().enumerate() {
        for mount in role.container.mounts.iter().flatten().filter(|mount| !mount.per_node) {
            let Some(volume) = &mount.volume else { continue };
            let (first_role, source) = *sources.entry(volume).or_insert((&role.name, &mount.source));
            if *source != mount.source {
                let message =
                    format!("the volume {volume:?} has a different `source` in the role {first_role}");
                let help = "give each mount of the volume the same `source`, or none";
                return Err((Some(position), Problem::new("mounts", message, help)));
            }
        }
    }
    Ok(())
}

/// Fills in what a role's `own` container lacks from the `whole` file's.
fn inheriting(own: Container, whole: Container) -> Container {
    // An image belongs to its root, and a command to its entrypoint, so a role that replaces one loses the other.
    let inherited_image = if own.root.is_none() { whole.image } else { None };
    let inherited_command = if own.entrypoint.is_none() { whole.command } else { None };
    Container {
        unpacked: None,
        image: own.image.or(inherited_image),
        root: own.root.or(whole.root),
        user: own.user.or(whole.user),
        working_dir: own.working_dir.or(whole.working_dir),
        stop_signal: own.stop_signal.or(whole.stop_signal),
        stop_grace_period: own.stop_grace_period.or(whole.stop_grace_period),
        memory_limit: own.memory_limit.or(whole.memory_limit),
        command: own.command.or(inherited_command),
        entrypoint: own.entrypoint.or(whole.entrypoint),
        init: own.init.or(whole.init),
        mounts: own.mounts.or(whole.mounts),
    }
}

fn check_start(start: Option<&CommandLine>, container: &Container) -> Result<(), Problem> {
    match start {
        Some(line) if line.is_empty() => Err(Problem::with_example("start", "`start` is empty")),
        Some(_) if container.entrypoint.is_some() || container.command.is_some() => Err(Problem::new(
            "start",
            "`start` cannot be combined with `entrypoint` or `command`",
            "remove either `start`, or `entrypoint` and `command`",
        )),
        _ => Ok(()),
    }
}

fn command_of(Container { entrypoint, command, unpacked, .. }: &Container) -> Option<CommandLine> {
    // The container's own entrypoint replaces both the entrypoint and the command of its image.
    let config = match unpacked {
        Some(image) if entrypoint.is_none() => Some(&image.config),
        _ => None,
    };
    let entrypoint = entrypoint.as_ref().or_else(|| config?.entrypoint.as_ref());
    let command = command.as_ref().or_else(|| config?.cmd.as_ref());
    let words = entrypoint.filter(|words| **words != [""]).into_iter().chain(command).flatten();
    Some(CommandLine::Arguments(words.cloned().collect())).filter(|line| !line.is_empty())
}

fn health_check_of(container: &Container) -> Option<CommandLine> {
    let (kind, words) =
        container.unpacked.as_ref()?.config.healthcheck.as_ref()?.test.as_ref()?.split_first()?;
    match kind.as_str() {
        "CMD" => Some(CommandLine::Arguments(words.to_vec())),
        "CMD-SHELL" => Some(CommandLine::Arguments(vec!["/bin/sh".into(), "-c".into(), words.join(" ")])),
        _ => None,
    }
}

/// The timeout of the image's health check, in microseconds. Docker merges a health check field by field, so this also
/// limits a command that replaces the image's.
fn health_timeout_of(container: &Container) -> Option<u64> {
    let timeout = container.unpacked.as_ref()?.config.healthcheck.as_ref()?.timeout?;
    let nanoseconds = u64::try_from(timeout).ok().filter(|time| 0 < *time)?;
    Some(nanoseconds.min(MAX_SPAN.0).div_ceil(1_000))
}

/// Adds a mount for each of the image's volumes that lies inside another mount. Such a volume must still show the
/// image's files and keep its changes, which elsewhere the root does.
fn add_nested_volumes(container: &mut Container) {
    let paths = container.uncovered_volumes();
    let Some(mounts) = &mut container.mounts else { return };
    for (number, path) in (1..).zip(paths) {
        if mounts.iter().any(|mount| path.starts_with(&mount.target)) {
            let target = path.to_string_lossy().into_owned();
            let volume = Some(format!("of-image.{number}"));
            mounts.push(Mount { target, volume, per_node: true, ..Mount::default() });
        }
    }
}

impl Files<'_> {
    /// Checks the settings of one container, and fills in the missing ones from its image.
    fn complete(&mut self, container: &mut Container, role: &str) -> Result<(), Problem> {
        if container.working_dir.as_ref().is_some_and(|path| !path.starts_with('/')) {
            return Err(Problem::with_example("working_dir", "this path is not absolute"));
        }
        let mounts = container.mounts.as_deref().unwrap_or_default();
        for (position, mount) in mounts.iter().enumerate() {
            if let Some(problem) = self.problem_of(mount, &mounts[..position]) {
                return Err(Problem::with_example(
                    "mounts",
                    format!("the mount at {} {problem}", mount.target),
                ));
            }
        }
        container.unpacked = self.image_of(container, role)?;
        if let Some(Image { config, .. }) = &container.unpacked {
            let stated = |field: &Option<String>| field.clone().filter(|text| !text.is_empty());
            let directory = config.working_dir.as_deref().unwrap_or_default().trim_matches('/');
            container.user.get_or_insert(stated(&config.user).unwrap_or("0".into()));
            container.working_dir.get_or_insert(format!("/{directory}"));
            container.stop_signal = container.stop_signal.take().or(stated(&config.stop_signal));
        } else if container.image.is_some() {
            return Err(Problem::new(
                "image",
                "`image` requires `root` to be a saved image",
                format!("save it with `docker save`, and write: {}", example("root")),
            ));
        }
        add_nested_volumes(container);
        match (&container.stop_signal, container.stop_signal_number()) {
            (Some(name), None) => {
                Err(Problem::with_example("stop_signal", format!("there is no signal {name:?}")))
            }
            _ => Ok(()),
        }
    }

    fn image_of(&mut self, container: &Container, role: &str) -> Result<Option<Image>, Problem> {
        let path = match (&self.packed, &container.root) {
            (Some(images), _) => return Ok(images.get(role).cloned()),
            (None, Some(_)) if self.stand_in.is_some() => return Ok(self.stand_in.cloned()),
            (None, Some(root)) => self.folder.join(root),
            (None, None) => return Ok(None),
        };
        if !path.is_dir() && !path.is_file() {
            let help = "specify a folder or a saved image, relative to this file. To save an image, run `docker save -o FILE NAME`";
            return Err(Problem::new("root", format!("{} is not a file or folder", path.display()), help));
        }
        self.images.unpacked(&path, container.image.as_deref()).map_err(|error| {
            let key = if matches!(error, ImageError::UnknownName(_)) { "image" } else { "root" };
            Problem::new(key, format!("{} {error}", path.display()), error.remedy())
        })
    }

    /// What is wrong with a mount, as the end of a sentence about it.
    fn problem_of(&self, mount: &Mount, earlier: &[Mount]) -> Option<String> {
        let target = Path::new(&mount.target);
        let kinds = [mount.source.is_some() || mount.volume.is_some(), mount.tmpfs, mount.file.is_some()];
        // A pack has no real files to check.
        let source = match &mount.source {
            Some(source) if self.packed.is_none() => Some(self.folder.join(source)),
            _ => None,
        };
        let has_parent_step = target.components().any(|part| part == Component::ParentDir);
        let problem = if !target.has_root() || target.parent().is_none() || has_parent_step {
            "needs an absolute `target` below /, without `..`".into()
        } else if target == Path::new("/dev") || target.starts_with("/proc") {
            "would hide files that the host needs".into()
        } else if kinds.into_iter().filter(|is_set| *is_set).count() != 1 {
            "needs exactly one of `source`, `volume`, `tmpfs` and `file`, or else a `volume` with its `source`".into()
        } else if mount.per_node && mount.volume.is_none() {
            "sets `per_node`, which applies only to a `volume`".into()
        } else if earlier.iter().any(|other| Path::new(&other.target) == target) {
            "has the same `target` as another mount".into()
        } else if mount.volume.is_some() && earlier.iter().any(|other| other.volume == mount.volume) {
            "has the same `volume` as another mount".into()
        } else if mount.volume.as_ref().is_some_and(|name| name.contains('/') || VOLUME_NAME_MAX < name.len())
        {
            "needs a `volume` name of at most 200 bytes with no slashes; to mount a path, use `source`".into()
        } else if MOUNTS_MAX <= earlier.len() {
            format!("exceeds the limit of {MOUNTS_MAX} mounts")
        } else {
            let missing = source.filter(|path| !path.is_dir() && !path.is_file())?;
            format!("refers to {}, which is not a file or folder", missing.display())
        };
        Some(problem)
    }
}

impl Problem {
    fn new(key: &'static str, message: impl Into<String>, help: impl Into<String>) -> Self {
        Self { key, message: message.into(), help: help.into() }
    }

    fn with_example(key: &'static str, message: impl Into<String>) -> Self {
        Self::new(key, message, format!("for example: {}", example(key)))
    }
}
