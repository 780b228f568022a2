//! The system file keys that say which files a host sees, and which user its commands run as. A role inherits the
//! top-level keys that it does not set itself.

use super::Commands;
use crate::images::Image;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};

/// The signal names of Linux on x86-64, starting with signal 1.
const SIGNALS: &str = "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU \
                       URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS";

/// The range of real-time signals, as programs see it.
const SIGRTMIN: i32 = 34;
const SIGRTMAX: i32 = 64;

#[allow(missing_docs, reason = "a comment could become that of the table which has these keys")]
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Container {
    /// What `root` and `image` name, if that is a saved image.
    #[schemars(skip)]
    pub unpacked: Option<Image>,

    /// The file system that programs see as /. This can be a saved Docker or OCI image, either as an archive or as a folder, or a
    /// plain folder. By default, programs see the real machine's files.
    ///
    /// An archive is a tar file, and it and its layers can be compressed with gzip or zstd. The output of `docker export` is not
    /// an image, so unpack it and name the folder. With a plain folder, programs can also read the system file's folder.
    ///
    /// Seaworthy unpacks each image once, into `~/.cache/seaworthy/images-1` or under $XDG_CACHE_HOME. Concurrent runs share this
    /// cache. It is never cleaned, but you can delete it between runs. Seaworthy verifies each layer's checksum, and rejects an
    /// image with more than 32 GiB, more than 2,000,000 files, or far more directories than its layers have entries. An image's
    /// paths, links, owners and modes exist only in the simulation, so no entry can write outside the cache.
    ///
    /// The whole root is writable, including /tmp, /run and /data. Changes go to the node's disk, so they survive a restart, and
    /// a power loss can undo the unsynced ones. A file from the image takes disk space only once it is opened for writing, and
    /// faults never damage an unchanged one. The host provides /proc, /sys and /dev, and `hosts`, `hostname`, `resolv.conf` and
    /// `mtab` in /etc.
    ///
    /// Unlike in Docker, extended attributes and file capabilities are dropped, and device files become empty files. `mount` and
    /// namespace calls fail, and a `chroot` into another directory makes the run undecided. An upgrade keeps all changes to the
    /// root, not only the volumes. As on overlayfs, a change through one hard link is not visible through the others, and each
    /// link becomes a separate file in a volume.
    #[schemars(length(min = 1), extend("examples" = ["images.tar"]))]
    pub root: Option<PathBuf>,
    /// The name of the image to use, if `root` contains several. By default, `root` must contain exactly one image.
    ///
    /// You can omit `docker.io/library/`, `localhost/` and `:latest`, unless that makes the name ambiguous. If an image has several
    /// platforms, Seaworthy uses `linux/amd64`.
    ///
    /// `variables` override the image's Env. Seaworthy adds $ID, $IP and its other variables unless the image sets them, and
    /// takes $HOME from /etc/passwd. A missing WorkingDir is created, and so is a directory for each of the image's Volumes that
    /// has no mount. If such a volume lies inside another mount, it becomes a separate volume of that node.
    #[schemars(length(min = 1), extend("examples" = ["postgres:15"]))]
    pub image: Option<String>,
    /// The user that commands run as: a name from /etc/passwd or a number, optionally followed by a colon and a group. Setting
    /// this key makes the whole root writable. The default is the image's user, or 1000 without an image.
    ///
    /// An image without a user runs as root. Root has the capabilities that Docker gives a container, so `chown`, `gosu`,
    /// `setpriv`, `su` and `chroot --userspec=USER /` work. Permissions, groups, the sticky bit and set-user-ID programs behave
    /// as on Linux. All of this is simulated, and the real processes keep running as you.
    ///
    /// Without an image, this user owns /data, the volumes and every file that is not world-readable, and root owns the rest.
    ///
    /// Unlike on Linux, any user can listen on any port and attach any System V shared memory segment. A change of owner is
    /// durable immediately, and a write does not clear a file's set-user-ID bit. `SO_PEERCRED` reports the peer's current user,
    /// /proc/net the user who reads it, and `SIGCHLD` user 1000.
    #[schemars(length(min = 1), extend("examples" = ["root"]))]
    pub user: Option<String>,
    /// The directory that commands start in. The default is the image's working directory, or the system file's folder without an
    /// image.
    #[schemars(length(min = 1), extend("examples" = ["/app"]))]
    pub working_dir: Option<String>,
    /// The signal that asks a node to stop. The default is the image's stop signal, or SIGTERM if it has none.
    ///
    /// Traces and reports always call this signal SIGTERM. If a container's first process has no handler for it, or raises it
    /// again, the process ends immediately. Docker would let it run until it is killed 10s later.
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
    ///
    /// PID 1 adopts orphans, except those of health checks and test commands. It ignores signals from inside the node for which
    /// it has no handler, except a SIGABRT that it sends to itself. On a node with a writable root, /proc/1 points to the first
    /// process even if that is not PID 1.
    #[schemars(extend("examples" = [true]))]
    pub init: Option<bool>,
    /// Files and folders to mount into the file system that programs see. Each mount takes its contents from a `source`, a
    /// `volume`, a `tmpfs` or a `file`. Setting this key makes that whole file system writable. By default, there are no mounts.
    ///
    /// A role can have up to 200 mounts, and can mount each volume once. The role's user owns the files from a `source`. `replay
    /// --export` writes the changes to the root into `data/root`, those to the Nth mount into `data/mount.N`, and each volume
    /// into `data/volume.NAME`. It omits unchanged image files, and absolute links do not work there.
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
    ///
    /// Every system call sees all earlier changes from other nodes. `flock` and `fcntl` locks, inotify and shared mappings work
    /// across nodes, so services can share a spool directory, a log or an SQLite database. To expose missing locks, one call in
    /// eight on a shared volume is followed by a wait of 1 to 16ms. These waits come from the seed, do not count as faults, and
    /// take at most an eighth of a node's time, plus about 32ms in a burst. The `stall` fault can hold a thread there for longer.
    ///
    /// A kill releases the node's locks and loses no change. Unsynced changes can be lost only when the last node that mounts the
    /// volume loses power. A finished job counts as powered off, unless it runs test commands. The changes of a job or of
    /// `install` become durable when it finishes. A full, failing or slow disk affects only the calls of its own node.
    /// `tear_write`, `corrupt_disk`, `wipe` and `reused_inodes` do not affect a shared volume.
    ///
    /// If two nodes use the same Unix socket or named pipe in a volume, the run is undecided. When a node is killed, the others
    /// receive no `IN_CLOSE_WRITE` for its open files, and its robust mutexes in shared mappings stay locked.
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
                || self.mounts.iter().flatten().any(|mount| Path::new(&mount.target) == path)
        };
        declared.map(|(path, _)| Path::new("/").join(path)).filter(|path| !is_covered(path)).collect()
    }

    /// The number of the stop signal, or `None` if `stop_signal` names no signal.
    pub fn stop_signal_number(&self) -> Option<i32> {
        let name = self.stop_signal.as_deref().unwrap_or("TERM").to_ascii_uppercase();
        let name = name.strip_prefix("SIG").unwrap_or(&name);
        let named = (1..).zip(SIGNALS.split(' ')).find(|(_, known)| *known == name).map(|(number, _)| number);
        let real_time = || name.strip_prefix("RTMIN+")?.parse::<i32>().ok()?.checked_add(SIGRTMIN);
        let number = named.or_else(real_time).or_else(|| name.parse().ok());
        number.filter(|number| (1..=SIGRTMAX).contains(number))
    }
}

/// The name of a volume's directory in the top directory of a disk.
pub fn volume_directory(volume: &str) -> String {
    format!("volume.{volume}")
}
