//! Defines the messages of the server protocol, which `docs/process-protocol.md#servers` describes. Times are in
//! microseconds, and the calls and events come from `seaworthy_wire::host`.

use seaworthy_log_parsers::signature::Frame;
use seaworthy_shared_types::CodePlace;
use seaworthy_wire::blocks::MarkedCopies;
use seaworthy_wire::host::{HostEvent, HostStart};
use seaworthy_wire::inspection::Order;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The fields that all inputs share. The specific fields of `start`, `request`, `copy` and `inspect` are parsed
/// separately.
#[derive(Debug, Deserialize)]
pub(crate) struct Input {
    #[serde(rename = "type")]
    pub(crate) kind: InputKind,
    #[serde(default)]
    pub(crate) now: u64,
    #[serde(default)]
    pub(crate) events: Vec<HostEvent>,
    /// The fault points that fire.
    #[serde(default)]
    pub(crate) fires: Vec<String>,
    /// The code location from the rule that fires `stall`.
    pub(crate) place: Option<CodePlace>,
    /// Overrides the setting from `start`.
    pub(crate) keeps_log: Option<bool>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum InputKind {
    Hello,
    Start,
    Request,
    #[serde(rename = "copy")]
    Checkpoint,
    Inspect,
    Reset,
    DescribeCode,
    #[serde(other)]
    Other,
}

/// The first input of a host.
#[derive(Debug, Deserialize)]
pub(crate) struct Start {
    /// The number of the host.
    pub(crate) node: u64,
    #[serde(default)]
    pub(crate) now: u64,
    #[serde(default)]
    pub(crate) seed: u64,
    #[serde(default)]
    pub(crate) bugs: Vec<String>,
    /// The fault points that fire.
    #[serde(default)]
    pub(crate) fires: Vec<String>,
    #[serde(default)]
    pub(crate) settings: Value,
    #[serde(default)]
    pub(crate) nodes: Vec<u64>,
    #[serde(default)]
    pub(crate) role: String,
    pub(crate) host: HostStart,
    /// `None` unless a sweep observes the blocks of this node.
    pub(crate) blocks: Option<MarkedCopies>,
}

/// An operation for the host of a client.
#[derive(Debug, Deserialize)]
pub(crate) struct Request {
    pub(crate) token: u64,
    pub(crate) client: u64,
    pub(crate) sequence: u64,
    pub(crate) command: Value,
    pub(crate) to: u64,
}

/// The input with which `replay` inspects a host.
#[derive(Debug, Deserialize)]
pub(crate) struct Inspect {
    pub(crate) order: Order,
}

/// The paths of the pipes that a checkpoint of the host gets, and its process group.
#[derive(Debug, Deserialize)]
pub(crate) struct CheckpointRequest {
    pub(crate) stdin: String,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
    /// The process group to join. Without one, the checkpoint leads a new group.
    pub(crate) group: Option<u32>,
    /// Whether the simulator's thread traps `rdtsc` and `cpuid`.
    #[serde(default)]
    pub(crate) simulator_traps: bool,
    /// The real cores on which it should run.
    #[serde(default)]
    pub(crate) cores: Vec<usize>,
}

/// A report of a process that may have failed. The simulator decides whether it did.
#[derive(Debug, Serialize)]
pub(crate) struct Failure {
    pub(crate) kind: FailureKind,
    pub(crate) program: String,
    /// The exit code, as a shell reports it.
    pub(crate) code: i32,
    /// What happened, followed by the stack. It is empty for a plain exit.
    pub(crate) text: String,
    /// The frames in the program's own code, innermost first. The list is empty for a plain exit.
    pub(crate) frames: Vec<Frame>,
    /// The process's last writes to stdout and stderr.
    pub(crate) printed: Vec<String>,
    /// How many of these writes came before the node's stop signal. `None` if there was no such signal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) writes_before_stop: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum FailureKind {
    /// An exit code other than 0.
    Exit,
    /// A signal with which a program ends itself on purpose.
    Abort,
    /// A memory fault, or another instruction that has failed.
    Crash,
}
