//! Test commands are the user's own programs, which run inside a node and report their verdict through their exit code.
//! See `docs/suites.md#test-commands` for a guide.

use serde::{Deserialize, Serialize};

/// How much of the end of the output a host reports for a suite, or for a command that exits with 0. A test runner may
/// name a failed test long before it ends.
pub const SUITE_OUTPUT_BYTES_MAX: usize = 256 << 10;

/// Whether a host has certainly reported all of a suite's output. It drops the line that its limit cuts, so output that was shortened can
/// be well below that limit.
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
    /// Runs the command `ready` until it succeeds once more.
    CheckHealth,
}

/// What a node tells the simulator.
#[allow(missing_docs)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TestReport {
    /// In the first step of each start of a node that has commands.
    Found { commands: Vec<String> },
    /// In place of that, if the user must first correct the folder of commands.
    InvalidFolder { mistake: String },
    /// The exit code is that which a shell would give. `output` has the command's last lines.
    Ended { id: u64, code: i32, output: String },
    /// A process of a command has crashed. The text names its program and the signal.
    Crashed { id: u64, text: String },
    /// The command `ready` has failed in another way than the last time.
    Unready(FailedCheck),
    /// The `check` of a property has ended differently than the last time in this start. `code` is `None` if it timed out.
    Checked { property: String, code: Option<i32> },
    /// A program says that the setup is complete.
    Ready,
    /// A program asks for a time without faults.
    StopFaults { microseconds: u64 },
}

/// How a run of the command `ready` has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedCheck {
    /// `None` if it was killed at its time limit.
    pub code: Option<i32>,
    /// The command's time limit.
    pub microseconds: u64,
    /// The end of what it has printed.
    pub output: String,
}
