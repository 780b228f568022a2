//! The keys that say which files a host has, and as which user its commands run. A role has those of the whole file that it does
//! not set itself.

use super::Commands;
use crate::images::Image;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};

/// The signal names of Linux on x86-64, starting with signal 1.
const SIGNALS: &str = "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU \
                       URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS";

#[allow(missing_docs, reason = "a comment could become that of the table which has these keys")]
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Container {
    /// What `root` and `image` name, if that is a saved image.
    #[schemars(skip)]
    pub unpacked: Option<Image>,

    /// The file system that programs see as /. This can be a saved Docker or OCI image, either as an archive or as a folder, or a
    /// plain folder. By default, programs see the real machine's files.
    #[schemars(length(min = 1), extend("examples" = ["images.tar"]))]
    pub root: Option<PathBuf>,
    /// The name of the image to use, if `root` contains several. By default, `root` must contain exactly one image.
    #[schemars(length(min = 1), extend("examples" = ["postgres:15"]))]
    pub image: Option<String>,
    /// The user that commands run as: a name from /etc/passwd or a number, optionally followed by a colon and a group. Setting
    /// this key makes the whole root writable. The default is the image's user, or 1000 without an image.
    #[schemars(length(min = 1), extend("examples" = ["root"]))]
    pub user: Option<String>,
    /// The directory that commands start in. The default is the image's working directory, or the system file's folder without an
    /// image.
    #[schemars(length(min = 1), extend("examples" = ["/app"]))]
    pub working_dir: Option<String>,
    /// The signal that asks a node to stop. The default is the image's stop signal, or SIGTERM if it has none.
    #[schemars(length(min = 1), extend("examples" = ["SIGINT"]))]
    pub stop_signal: Option<String>,
    /// How long a node may take to stop before it is killed. The default is 30 s.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String", extend("format" = "time", "examples" = ["2m"]))]
    pub stop_grace_period: Option<u64>,
    /// How much memory a node's processes may use together, like a container's limit. Beyond it, the largest one is killed, and the
    /// run fails. Address space that they only reserve does not count. By default, there is no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String", extend("format" = "size", "examples" = ["512MiB"]))]
    pub memory_limit: Option<u64>,
    /// The program and arguments that a node runs if there is no `start`. The arguments in `command` are appended. The default is
    /// the image's Entrypoint.
    #[schemars(extend("examples" = [["docker-entrypoint.sh"]]))]
    pub entrypoint: Option<Vec<String>>,
    /// The arguments to append to `entrypoint`. The default is the image's Cmd, unless `entrypoint` is set.
    #[schemars(extend("examples" = [["redis-server", "--appendonly", "yes"]]))]
    pub command: Option<Vec<String>>,
    /// Whether to run an init process as PID 1, like `docker run --init`. By default, the node's own first process is PID 1, as
    /// long as the node uses an image and its `start` is either omitted or a list.
    #[schemars(extend("examples" = [true]))]
    pub init: Option<bool>,
    /// Files and folders to mount into the file system that programs see. Each mount takes its contents from a `source`, a
    /// `volume`, a `tmpfs` or a `file`. Setting this key makes that whole file system writable. By default, there are no mounts.
    #[schemars(extend("examples" = [[{"target": "/app", "source": "app"}, {"target": "/var/lib/app", "volume": "data"}]]))]
    pub mounts: Option<Vec<Mount>>,
}

/// A file or folder that is mounted over a path in the root.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct Mount {
    /// The absolute path at which programs see the mount.
    #[schemars(length(min = 1), extend("examples" = ["/app"]))]
    pub target: String,
    /// A real file or folder to mount, relative to the system file. Changes are written to the node's disk, or to the `volume` if
    /// you set one, and never to the real files. Without it, the mount needs `volume`, `tmpfs` or `file`.
    #[schemars(length(min = 1), extend("examples" = ["app"]))]
    pub source: Option<PathBuf>,
    /// The name of a volume to mount, which is shared by all nodes that mount it. The volume starts with the files from `source`,
    /// or otherwise with the root's files at `target`. Without it, the mount needs `source`, `tmpfs` or `file`.
    #[schemars(length(min = 1), extend("examples" = ["data"]))]
    pub volume: Option<String>,
    /// Whether each node gets its own copy of the `volume`, even if other nodes mount the same name.
    #[serde(default)]
    #[schemars(extend("examples" = [true]))]
    pub per_node: bool,
    /// Whether to mount an in-memory folder, which is empty every time the node starts.
    #[serde(default)]
    #[schemars(extend("examples" = [true]))]
    pub tmpfs: bool,
    /// An in-memory file to mount, which is reset to this text every time the node starts. Without it, the mount needs `source`,
    /// `volume` or `tmpfs`.
    #[schemars(extend("examples" = [{"text": "secret", "mode": 0o400, "uid": 999}]))]
    pub file: Option<InlineFile>,
    /// Whether to prevent programs from changing the mount.
    #[serde(default)]
    #[schemars(extend("examples" = [true]))]
    pub read_only: bool,
}

/// A file whose contents are written in the system file itself, such as a secret.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct InlineFile {
    /// The file's contents. Variables are not expanded.
    #[schemars(extend("examples" = ["secret"]))]
    pub text: String,
    /// The file's permissions. The default is 0o444.
    #[schemars(range(min = 0, max = 0o7777), extend("examples" = [0o400]))]
    pub mode: Option<u32>,
    /// The user id of the file's owner. The default is 0.
    #[schemars(range(min = 0, max = 4_294_967_294_u32), extend("examples" = [999]))]
    pub uid: Option<u32>,
    /// The file's group id. The default is 0.
    #[schemars(range(min = 0, max = 4_294_967_294_u32), extend("examples" = [999]))]
    pub gid: Option<u32>,
}

impl Commands {
    /// The role's container settings, or the file's top-level ones for a host without a role.
    pub fn container_of(&self, role: &str) -> &Container {
        self.roles.iter().find(|other| other.name == role).map_or(&self.container, |role| &role.container)
    }
}

impl Container {
    /// Whether the whole root can be changed. Otherwise the disk is only `/data`.
    pub fn is_writable(&self) -> bool {
        self.unpacked.is_some() || self.user.is_some() || self.mounts.is_some()
    }

    /// The absolute paths that its image declares as volumes, unless a mount has that `target` or the host provides the folder.
    pub fn uncovered_volumes(&self) -> Vec<PathBuf> {
        let declared = self.unpacked.iter().filter_map(|image| image.config.volumes.as_ref()).flatten();
        let is_covered = |path: &PathBuf| {
            ["/dev", "/proc", "/sys"].iter().any(|top| path.starts_with(top))
                || self.mounts.iter().flatten().any(|it| Path::new(&it.target) == path)
        };
        declared.map(|(path, _)| Path::new("/").join(path)).filter(|path| !is_covered(path)).collect()
    }

    /// `None` if `stop_signal` names no signal.
    pub fn stop_signal_number(&self) -> Option<i32> {
        let name = self.stop_signal.as_deref().unwrap_or("TERM").to_ascii_uppercase();
        let name = name.strip_prefix("SIG").unwrap_or(&name);
        let named = (1..).zip(SIGNALS.split(' ')).find(|(_, known)| *known == name).map(|(number, _)| number);
        let real_time = || name.strip_prefix("RTMIN+")?.parse::<i32>().ok()?.checked_add(34);
        named.or_else(real_time).or_else(|| name.parse().ok()).filter(|number| (1..=64).contains(number))
    }
}

/// The name of a volume's directory in the top directory of a disk.
pub fn volume_directory(volume: &str) -> String {
    format!("volume.{volume}")
}
