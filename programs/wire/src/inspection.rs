//! The messages with which `replay` inspects a Linux host.
//!
//! An `inspect` input carries one [`Order`]. It doesn't count as a step, and may arrive before `start`. The results
//! come back as [`Observed`] items in the `observed` field of later outputs. Only the orders for a command can change a
//! run.

use crate::host::base64_text;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// A host's answer to an order. A host whose program has ended answers differently.
pub const ACCEPTED: &str = r#"{"accepted":true}"#;

/// The socket on which the host waits for gdb, in the folder of [`Purpose::Debug`].
pub const GDB_SOCKET: &str = "socket";
/// The socket to which the host then connects.
pub const READY_SOCKET: &str = "ready";
/// The `sysroot` for gdb. The host makes it only if its programs have a root of their own.
pub const SYSROOT: &str = "root";

/// What a host is asked to do.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Order {
    /// Asks for [`Observed::Ran`] and [`Observed::Ended`].
    ReportProcesses,
    /// Asks for [`Observed::Printed`] and [`Observed::Logged`].
    ReportLogs,
    /// Halts a process. If that is possible at once, the host answers only when the process continues.
    Halt(Halt),
    /// Tells gdb, with this message, that its process is gone.
    EndDebugging(String),
    /// Runs this shell script. Before `start`, it takes the place of the server.
    Command(String),
    /// Bytes for the command's stdin. An empty list closes it.
    Input(#[serde(with = "base64_text")] Vec<u8>),
}

/// A request to halt a process, which need not exist yet.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Halt {
    /// The process id on the simulated host.
    pub pid: i32,
    /// The path of the program that the process must have loaded.
    pub program: String,
    /// When to halt. A process that ends before that halts at its end.
    pub trigger: Trigger,
    /// What happens while the process is halted.
    pub purpose: Purpose,
}

/// When a process halts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Trigger {
    /// As soon as possible, with this thread selected if it exists.
    Now(i32),
    /// When the Rust or Go runtime begins to handle a panic. By the exit, the panic's stack would be gone.
    Panic,
    /// Right before it ends.
    End,
}

/// Why a process halts.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Purpose {
    /// To serve gdb, through the sockets in this folder.
    Debug(PathBuf),
    /// To write a core to this new file.
    Core(PathBuf),
}

/// What a host reports because of an [`Order`].
#[allow(missing_docs)]
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Observed {
    /// A process of `install` or `start` has run in this step.
    Ran(Activity),
    /// Such a process has ended, with a code as a shell reports it. `has_crashed` also holds for an abort.
    Ended { pid: i32, code: i32, has_crashed: bool },
    /// A write to stdout or stderr.
    Printed(#[serde(with = "base64_text")] Vec<u8>),
    /// A write to one of the `log_files`.
    Logged {
        path: String,
        #[serde(with = "base64_text")]
        data: Vec<u8>,
    },
    /// A core is complete. `program` is the real path of its executable.
    Dumped { core: PathBuf, program: PathBuf },
    /// Says why a [`Halt`] could not serve its purpose.
    Error(String),
    /// The command wrote to its stdout.
    Stdout(#[serde(with = "base64_text")] Vec<u8>),
    /// The command wrote to its stderr.
    Stderr(#[serde(with = "base64_text")] Vec<u8>),
    /// The command's need for input has changed.
    Needs(InputNeed),
    /// The command has ended, with a code as a shell reports it.
    Exited(u8),
}

/// What a process has done with one program in one step.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Activity {
    /// The process id on the simulated host.
    pub pid: i32,
    /// The path of the program on the host.
    pub program: String,
    /// The thread that has run first.
    pub thread: i32,
    /// The number of its system calls.
    pub calls: u64,
    /// Whether the process has bound a socket, as a server does.
    pub has_bound: bool,
}

/// How much a command depends on more input.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum InputNeed {
    /// The command isn't waiting for input.
    #[default]
    None,
    /// The command is waiting for input, but a timer or the network may also wake it.
    Possible,
    /// Nothing else can wake it.
    Certain,
}
