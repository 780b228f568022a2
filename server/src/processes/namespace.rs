//! Namespaces of the Linux kernel, with mounts or network interfaces that are invisible outside.
//!
//! A helper process keeps each namespace open until its stdin closes. So it ends together with this process, even if
//! that is killed, and the kernel then removes all mounts and interfaces. Requires root and the programs of util-linux.

use super::run;
use std::ffi::OsString;
use std::io::{self, Read, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

/// The resources that a namespace separates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NamespaceKind {
    /// Mounted file systems.
    Mounts,
    /// Network interfaces, addresses and routes.
    Network,
}

/// A namespace. It is removed when this value is dropped and all processes inside have ended.
#[derive(Debug)]
pub(crate) struct Namespace {
    kind: NamespaceKind,
    /// The helper process that keeps the namespace open.
    keeper: Child,
}

impl Namespace {
    pub(super) fn open(kind: NamespaceKind) -> io::Result<Self> {
        let mut command = Command::new("unshare");
        command
            .args([kind.option(), "cat"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        // The helper gets its own process group, so that Ctrl-C does not end it before this process has cleaned up.
        command.env_remove("LD_PRELOAD").process_group(0);
        let keeper = command.spawn().map_err(|error| io::Error::other(format!("unshare: {error}")))?;
        let mut namespace = Self { kind, keeper };
        // `cat` answers only after `unshare` has created the namespace.
        if namespace.wait_for_echo().is_err() {
            let mut text = String::new();
            namespace.keeper.stderr.take().expect("stderr is piped").read_to_string(&mut text)?;
            return Err(io::Error::other(text.lines().next().unwrap_or("unshare: failed").to_owned()));
        }
        Ok(namespace)
    }

    fn wait_for_echo(&mut self) -> io::Result<()> {
        self.keeper.stdin.as_mut().expect("stdin is piped").write_all(b"\n")?;
        self.keeper.stdout.as_mut().expect("stdout is piped").read_exact(&mut [0])
    }

    /// The process id of the helper process.
    pub(super) fn keeper(&self) -> u32 {
        self.keeper.id()
    }

    /// Translates a path inside the namespace into one that works from outside.
    pub(super) fn path_from_outside(&self, path: &Path) -> PathBuf {
        let mut root = OsString::from(format!("/proc/{}/root", self.keeper()));
        root.push(path);
        root.into()
    }

    /// Wraps a command so that it runs inside the namespace. `nsenter` replaces itself with the program, so the process
    /// id stays the same.
    pub(super) fn command_inside(&self, command: &Command) -> Command {
        let mut inside = Command::new("nsenter");
        let file = format!("{}=/proc/{}/ns/{}", self.kind.option(), self.keeper(), self.kind.file());
        inside.arg(file).arg("--").arg(command.get_program()).args(command.get_args());
        for (name, value) in command.get_envs() {
            match value {
                Some(value) => inside.env(name, value),
                None => inside.env_remove(name),
            };
        }
        inside
    }

    /// Runs a command inside the namespace, and waits until it ends.
    pub(super) fn run(&self, command: &Command) -> io::Result<()> {
        run(&mut self.command_inside(command))
    }
}

impl Drop for Namespace {
    fn drop(&mut self) {
        // Fails only if the process has already ended.
        let _ = self.keeper.kill();
        let _ = self.keeper.wait();
    }
}

impl NamespaceKind {
    /// The option of `unshare` and `nsenter`.
    fn option(self) -> &'static str {
        match self {
            Self::Mounts => "--mount",
            Self::Network => "--net",
        }
    }

    /// The file in `/proc/PID/ns`.
    fn file(self) -> &'static str {
        match self {
            Self::Mounts => "mnt",
            Self::Network => "net",
        }
    }
}
