//! The keys that say which files a host has, and as which user its commands run. A role has those of the whole file that it does
//! not set itself.

use super::Commands;
use crate::images::Image;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};

/// Those of Linux on x86-64, from 1 on.
const SIGNALS: &str = "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU \
                       URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS";

#[allow(missing_docs, reason = "a comment could become that of the table which has these keys")]
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Container {
    /// What `root` and `image` name, if that is a saved image.
    #[schemars(skip)]
    pub unpacked: Option<Image>,

    /// The programs see this as /. It is a saved image in Docker's or OCI's form, as an archive or a folder, or else a plain folder.
    /// Without it, they see the files of the real machine.
    #[schemars(length(min = 1), extend("examples" = ["images.tar"]))]
    pub root: Option<PathBuf>,
    /// This name selects one of the images in `root`. Without it, `root` must have only one.
    #[schemars(length(min = 1), extend("examples" = ["postgres:15"]))]
    pub image: Option<String>,
    /// Each command begins as this user. It is a name of /etc/passwd or a number, and a group may follow a colon. This key makes the
    /// whole root writable. The default is the user of the image, or 1000 without an image.
    #[schemars(length(min = 1), extend("examples" = ["root"]))]
    pub user: Option<String>,
    /// Each command begins in this directory. The default is that of the image, or the folder of the system file without an image.
    #[schemars(length(min = 1), extend("examples" = ["/app"]))]
    pub working_dir: Option<String>,
    /// This signal asks a node to stop. The default is that of the image, or else SIGTERM.
    #[schemars(length(min = 1), extend("examples" = ["SIGINT"]))]
    pub stop_signal: Option<String>,
    /// A node without `start` runs this program, with these arguments and then those of `command`. The default is the Entrypoint of
    /// the image.
    #[schemars(extend("examples" = [["docker-entrypoint.sh"]]))]
    pub entrypoint: Option<Vec<String>>,
    /// The arguments of the program, after those in `entrypoint`. The default is the Cmd of the image, unless `entrypoint` is set.
    #[schemars(extend("examples" = [["redis-server", "--appendonly", "yes"]]))]
    pub command: Option<Vec<String>>,
    /// Whether an init process has PID 1, as with `docker run --init`. Without it, the first process of a node has PID 1 if the node has
    /// an image, and starts from an entrypoint or a list.
    #[schemars(extend("examples" = [true]))]
    pub init: Option<bool>,
    /// Each mount covers a path of the root with a `source`, a `volume`, a `tmpfs` or a `file`. This key makes the whole root writable. By
    /// default, there are none.
    #[schemars(extend("examples" = [[{"target": "/app", "source": "app"}, {"target": "/var/lib/app", "volume": "data"}]]))]
    pub mounts: Option<Vec<Mount>>,
}

/// A file or a folder that covers a path of the root.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct Mount {
    /// The programs see the mount at this absolute path.
    #[schemars(length(min = 1), extend("examples" = ["/app"]))]
    pub target: String,
    /// The mount shows this real file or folder, relative to the system file. Changes go to the disk of the node, and never to the real
    /// one. With `volume`, they go to that volume. Without it, the mount needs `volume`, `tmpfs` or `file`.
    #[schemars(length(min = 1), extend("examples" = ["app"]))]
    pub source: Option<PathBuf>,
    /// The mount shows the volume of this name, which all nodes that mount it share. It begins with the files of `source`, or else with
    /// those that the root has at `target`. Without it, the mount needs `source`, `tmpfs` or `file`.
    #[schemars(length(min = 1), extend("examples" = ["data"]))]
    pub volume: Option<String>,
    /// Each node has a `volume` of its own, even if other nodes mount the same name.
    #[serde(default)]
    #[schemars(extend("examples" = [true]))]
    pub per_node: bool,
    /// The mount shows a folder in memory, which is empty at each start.
    #[serde(default)]
    #[schemars(extend("examples" = [true]))]
    pub tmpfs: bool,
    /// The mount shows a file in memory, which has this text at each start. Without it, the mount needs `source`, `volume` or `tmpfs`.
    #[schemars(extend("examples" = [{"text": "secret", "mode": 0o400, "uid": 999}]))]
    pub file: Option<InlineFile>,
    /// The mount cannot be changed by any program.
    #[serde(default)]
    #[schemars(extend("examples" = [true]))]
    pub read_only: bool,
}

/// A file that the system file itself holds, such as a secret.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct InlineFile {
    /// The text of the file. No variable in it is expanded.
    #[schemars(extend("examples" = ["secret"]))]
    pub text: String,
    /// Its permissions. The default is 0o444.
    #[schemars(range(min = 0, max = 0o7777), extend("examples" = [0o400]))]
    pub mode: Option<u32>,
    /// The number of its user. The default is 0.
    #[schemars(range(min = 0, max = 4_294_967_294_u32), extend("examples" = [999]))]
    pub uid: Option<u32>,
    /// The number of its group. The default is 0.
    #[schemars(range(min = 0, max = 4_294_967_294_u32), extend("examples" = [999]))]
    pub gid: Option<u32>,
}

impl Commands {
    /// That of the whole file for a host without a role.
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
