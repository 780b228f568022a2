//! Test commands are the user's own programs, which run inside a node and report their verdict through their exit code.
//! See `docs/test-commands.md` for a guide.
//!
//! A command's name is `TEMPLATE/FILE`, or just `FILE` if it is at the top of the tests folder.

use serde::{Deserialize, Serialize};

/// The name of the command that the key `suite` gives. It belongs to each template.
pub const SUITE: &str = "suite";

/// How much of the end of the output a host reports for a suite, or for a command that exits with 0. A test runner may
/// name a failed test long before it ends.
pub const SUITE_OUTPUT_BYTES_MAX: usize = 256 << 10;

/// Whether a host has certainly reported all of a suite's output. It drops the line that its limit cuts, so output that was shortened can
/// be well below that limit.
pub fn is_whole_output(output: &str) -> bool {
    output.len() < SUITE_OUTPUT_BYTES_MAX / 2
}

/// When a command runs, and beside which others. The start of its file's name says so.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TestKind {
    /// Once, alone and without faults, after the setup.
    First,
    /// Beside others of its kind.
    ParallelDriver,
    /// Beside no other driver.
    SerialDriver,
    /// Once, as the only driver of its run.
    SingletonDriver,
    /// Beside any driver.
    Anytime,
    /// After the faults. Commands that still run are killed.
    Eventually,
    /// After the faults, if all commands have ended by themselves.
    Finally,
    /// The command [`SUITE`]. It runs before, during and after the faults, beside no driver.
    Suite,
}

const PREFIXES: [(&str, TestKind); 7] = [
    ("first_", TestKind::First),
    ("parallel_driver_", TestKind::ParallelDriver),
    ("serial_driver_", TestKind::SerialDriver),
    ("singleton_driver_", TestKind::SingletonDriver),
    ("anytime_", TestKind::Anytime),
    ("eventually_", TestKind::Eventually),
    ("finally_", TestKind::Finally),
];

impl TestKind {
    /// `None` if the name is not that of a command.
    pub fn of(command: &str) -> Option<Self> {
        if command == SUITE { Some(Self::Suite) } else { Self::of_file(command.rsplit('/').next()?) }
    }

    /// `None` if a file of this name is no command.
    pub fn of_file(file: &str) -> Option<Self> {
        PREFIXES.iter().find(|(prefix, _)| file.starts_with(prefix)).map(|(_, kind)| *kind)
    }

    /// The remedy for a name without a kind.
    pub fn rule() -> String {
        format!(
            "a test command is an executable file whose name begins with one of {}",
            PREFIXES.map(|(prefix, _)| prefix).join(", ")
        )
    }

    /// Whether this is one of the three kinds of drivers, or the suite.
    pub fn is_driver(self) -> bool {
        matches!(self, Self::ParallelDriver | Self::SerialDriver | Self::SingletonDriver | Self::Suite)
    }

    /// Whether commands of this kind run while faults are injected.
    pub fn meets_faults(self) -> bool {
        self.is_driver() || self == Self::Anytime
    }

    /// Whether a command of this kind ends its run.
    pub fn is_last(self) -> bool {
        matches!(self, Self::Eventually | Self::Finally)
    }
}

/// Empty for a command that lies directly in the folder of tests.
pub fn template_of(command: &str) -> &str {
    command.rsplit_once('/').map_or("", |(template, _)| template)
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
