//! Converts a service's volumes, bind mounts, secrets and configs into the `mounts` of its role.

use super::model::{FileUse, Project, Service, Volume};
use super::remarks::Remarks;
use super::toml_text::{Output, quoted};
use serde_json::Value;
use std::path::{Path, PathBuf};
use xxhash_rust::xxh3::xxh3_64;

/// Mounting these files would make a run depend on the real machine.
const TIME_ZONE_FILES: [&str; 2] = ["/etc/localtime", "/etc/timezone"];
const ENGINE_SOCKETS: [&str; 3] = ["docker.sock", "podman.sock", "containerd.sock"];

/// Returns each mount of the service `name` as an inline TOML table.
pub(super) fn mounts(
    project: &Project,
    name: &str,
    output: Output<'_>,
    remarks: &mut Remarks,
) -> Vec<String> {
    let service = &project.services[name];
    let mut mounts = Vec::new();
    let mut add = |target: &str, content: &str, is_read_only: bool| {
        let access = if is_read_only { ", read_only = true" } else { "" };
        mounts.push(format!("{{ target = {}, {content}{access} }}", (output.quote_name)(target)));
    };
    for volume in &service.volumes {
        if is_time_zone(volume) {
            remarks.leave_out(name, "the real machine's time zone");
            continue;
        }
        note_nested_binds(project, name, volume, output.folder, remarks);
        match content(project, name, volume, output, remarks) {
            Ok(content) => add(&volume.target, &content, volume.read_only),
            Err(reason) => remarks.refuse(name, format!("the mount at {}: {reason}", volume.target)),
        }
    }
    for entry in &service.tmpfs {
        add(entry.split(':').next().unwrap_or_default(), "tmpfs = true", false);
    }
    for (key, files, parent) in
        [("secrets", &service.secrets, "/run/secrets"), ("configs", &service.configs, "/")]
    {
        for file in files {
            let target = Path::new(parent).join(file.target.as_ref().unwrap_or(&file.source));
            let target = target.to_string_lossy();
            let declared = &project.resources[key][&file.source];
            if let Some(path) = declared["file"].as_str() {
                add(&target, &real_source(path, output), true);
                continue;
            }
            match inline_file(project, declared, file) {
                // Compose copies it into the container, where it can be changed.
                Ok(content) => add(&target, &content, false),
                Err(reason) => remarks.refuse(name, format!("`{key}.{}`: {reason}", file.source)),
            }
        }
    }
    mounts
}

/// Each bind mount becomes a separate copy of its source. If one source lies inside another, a container engine would share the
/// writes between the two mounts, but a run does not.
fn note_nested_binds(project: &Project, name: &str, volume: &Volume, folder: &Path, remarks: &mut Remarks) {
    let Some(source) = bind_source(volume) else { return };
    let path = real_path(source);
    for other in project.running().flat_map(|(_, service)| &service.volumes) {
        let Some(other_source) = bind_source(other).filter(|other_source| *other_source != source) else {
            continue;
        };
        let other_path = real_path(other_source);
        let are_both_read_only = volume.read_only && other.read_only;
        let are_nested = path.starts_with(&other_path) || other_path.starts_with(&path);
        if are_both_read_only || !are_nested {
            continue;
        }
        // Both services get the same note, in whichever order they come.
        let mut sources = [source, other_source].map(|source| relative(source, folder));
        sources.sort_unstable();
        let [first, second] = sources;
        let note = format!(
            "the mounts of {first} and {second} overlap, but are not shared: a write through one is not visible through the \
             other. To share the files, mount the same folder or volume in both places"
        );
        remarks.note(name, note);
    }
}

fn bind_source(volume: &Volume) -> Option<&str> {
    if volume.kind == "bind" && !is_time_zone(volume) { volume.source.as_deref() } else { None }
}

/// The path without symbolic links, as far as it exists.
fn real_path(source: &str) -> PathBuf {
    let path = Path::new(source);
    let resolved =
        |ancestor: &Path| Some(ancestor.canonicalize().ok()?.join(path.strip_prefix(ancestor).ok()?));
    path.ancestors().find_map(resolved).unwrap_or_else(|| path.to_owned())
}

/// The mount's `file` key, for a secret or a config whose content does not come from a real file.
fn inline_file(project: &Project, declared: &Value, file: &FileUse) -> Result<String, String> {
    let text = match (declared["environment"].as_str(), declared["content"].as_str()) {
        (Some(name), _) => project.variables.get(name).ok_or(format!("the variable {name} is not set"))?,
        (None, Some(text)) => text,
        (None, None) => return Err("it must come from a `file`, the `environment` or its `content`".into()),
    };
    let mut keys = vec![format!("text = {}", quoted(text))];
    if !file.mode.is_null() {
        let mode = file.mode.as_u64().or_else(|| u64::from_str_radix(file.mode.as_str()?, 8).ok());
        keys.push(format!("mode = {:#o}", mode.ok_or("its `mode` is not an octal number")?));
    }
    for (key, id) in [("uid", &file.uid), ("gid", &file.gid)] {
        if let Some(id) = id {
            keys.push(format!(
                "{key} = {}",
                id.parse::<u32>().map_err(|_| format!("its `{key}` is not a number"))?
            ));
        }
    }
    Ok(format!("file = {{ {} }}", keys.join(", ")))
}

/// Whether a service can keep data in one of its volumes or bind mounts.
pub(super) fn has_writable_mount(service: &Service) -> bool {
    service.volumes.iter().any(|volume| volume.kind != "tmpfs" && !volume.read_only && !is_time_zone(volume))
}

fn is_time_zone(volume: &Volume) -> bool {
    volume.source.as_deref().is_some_and(|source| TIME_ZONE_FILES.contains(&source))
}

/// The TOML keys that say where a mount's content comes from.
fn content(
    project: &Project,
    name: &str,
    volume: &Volume,
    output: Output<'_>,
    remarks: &mut Remarks,
) -> Result<String, String> {
    let source = match (volume.kind.as_str(), &volume.source) {
        ("tmpfs", _) => return Ok("tmpfs = true".into()),
        ("volume", None) => {
            return Ok(new_volume(&format!("{name}{}", volume.target), output) + ", per_node = true");
        }
        ("volume" | "bind", Some(source)) => source,
        (kind, _) => return Err(format!("the type `{kind}` is not supported")),
    };
    let is_same = |other: &&Volume| other.source == volume.source;
    let mounts_twice = |service: &Service| 1 < service.volumes.iter().filter(is_same).count();
    let is_shared = shares_writes(project, volume);
    let path = Path::new(source);
    let shown = relative(source, output.folder);
    let content = if volume.kind == "volume" {
        let declared = &project.resources["volumes"][source];
        if !volume.options["subpath"].is_null() {
            return Err("`subpath` is not supported".into());
        } else if volume.options["nocopy"] == true {
            remarks.leave_out(name, "`nocopy`");
        }
        if declared["external"] == true || !declared["driver_opts"].is_null() {
            remarks.note(name, format!("the volume {source} is created afresh for each run"));
        }
        format!("volume = {}", (output.quote_name)(source))
    } else if ENGINE_SOCKETS.iter().any(|socket| path.ends_with(socket)) {
        return Err(format!(
            "{source} is a container engine's socket, but the simulation has no container engine"
        ));
    } else if ["/dev", "/proc", "/sys"].iter().any(|top| path.starts_with(top)) {
        return Err(format!("a simulated host cannot access the real machine's {source}"));
    } else if !path.exists() || (is_shared && is_empty_folder(path)) {
        // Docker would create a missing folder.
        remarks.note(name, format!("{shown} is missing or empty, so a volume takes its place"));
        new_volume(&shown, output)
    } else if is_shared && !project.running().any(|(_, service)| mounts_twice(service)) {
        format!("{}, {}", real_source(source, output), new_volume(&shown, output))
    } else {
        if is_shared {
            remarks.note(
                name,
                format!("writes to {shown} are not shared between containers, because one container mounts it twice"),
            );
        }
        return Ok(real_source(source, output));
    };
    if mounts_twice(&project.services[name]) {
        return Err(format!("a service can mount {shown} only once"));
    }
    Ok(content)
}

/// Whether several containers mount the source of this volume, and at least one of them may write to it.
fn shares_writes(project: &Project, volume: &Volume) -> bool {
    let mut containers = 0;
    let mut has_writer = false;
    for (_, service) in project.running() {
        if let Some(mount) = service.volumes.iter().find(|other| other.source == volume.source) {
            containers += service.count();
            has_writer |= !mount.read_only;
        }
    }
    1 < containers && has_writer
}

fn is_empty_folder(path: &Path) -> bool {
    path.read_dir().is_ok_and(|mut names| names.next().is_none())
}

/// The `volume` key for a new volume. Its name is the end of `path`, followed by six digits of its hash.
fn new_volume(path: &str, output: Output<'_>) -> String {
    const PATH_BYTES_MAX: usize = 40;
    let words = path.replace(|c: char| !c.is_ascii_alphanumeric(), "-");
    let name = format!(
        "{}-{:06x}",
        &words[words.len().saturating_sub(PATH_BYTES_MAX)..],
        xxh3_64(path.as_bytes()) >> 40
    );
    format!("volume = {}", (output.quote_name)(name.trim_start_matches('-')))
}

fn real_source(path: &str, output: Output<'_>) -> String {
    format!("source = {}", (output.quote_name)(&relative(path, output.folder)))
}

/// Makes `path` relative to `folder`, so that the system file works in another checkout. A path that shares only the
/// root with `folder` stays absolute.
fn relative(path: &str, folder: &Path) -> String {
    let mut ancestors = folder.ancestors().filter(|ancestor| ancestor.parent().is_some()).enumerate();
    match ancestors.find_map(|(up, ancestor)| Some((up, Path::new(path).strip_prefix(ancestor).ok()?))) {
        Some((0, rest)) => Path::new(".").join(rest).display().to_string(),
        Some((up, rest)) => PathBuf::from_iter(vec![".."; up]).join(rest).display().to_string(),
        None => path.to_owned(),
    }
}
