//! What the name of a test command says about it. A name is `TEMPLATE/FILE`, or just `FILE` at the top of the tests folder.

/// The name of the command that the key `suite` gives. It belongs to each template.
pub const SUITE: &str = "suite";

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
