//! Test commands are the user's own programs, which run inside a node and report their verdict through their exit code.
//! See `docs/suites.md#test-commands` for a guide.

use serde::{Deserialize, Serialize};

/// How many bytes from the end of the output a host reports for a suite, or for a command that exits with 0. The limit
/// is generous because a test runner may name a failed test long before it finishes.
pub const SUITE_OUTPUT_BYTES_MAX: usize = 256 << 10;

/// Whether the host certainly reported all of a suite's output. The host drops the line that its limit cuts through, so
/// truncated output can be well below that limit.
pub fn is_whole_output(output: &str) -> bool {
    output.len() < SUITE_OUTPUT_BYTES_MAX / 2
}

/// What the simulator asks of a node.
#[allow(missing_docs)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TestOrder {
    Start {
        id: u64,
        command: String,
    },
    /// Kills a command with all its processes. [`TestReport::Ended`] follows.
    Kill {
        id: u64,
    },
    /// Reruns the `ready` command until it succeeds again.
    CheckHealth,
}

/// What a node tells the simulator.
#[allow(missing_docs)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TestReport {
    /// Lists the node's test commands. A node that has any sends this in the first step of each start.
    Found { commands: Vec<String> },
    /// Replaces `Found` if the user must first correct the folder of commands.
    InvalidFolder { mistake: String },
    /// A command ended. `code` is the exit code as a shell would report it, and `output` holds the last lines.
    Ended { id: u64, code: i32, output: String },
    /// A process of a command has crashed. The text names its program and the signal.
    Crashed { id: u64, text: String },
    /// The `ready` command failed in a different way than last time.
    Unready(FailedCheck),
    /// A property's `check` command gave a different result than last time since the node started. `code` is `None` if
    /// it timed out.
    Checked { property: String, code: Option<i32> },
    /// A program says that the setup is complete.
    Ready,
    /// A program asks for a time without faults.
    StopFaults { microseconds: u64 },
}

/// The outcome of one failed run of the `ready` command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedCheck {
    /// `None` if it was killed at its time limit.
    pub code: Option<i32>,
    /// The command's time limit.
    pub microseconds: u64,
    /// The end of what it has printed.
    pub output: String,
}
