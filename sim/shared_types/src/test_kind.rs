//! What the name of a test command says about it. A name is `TEMPLATE/FILE`, or just `FILE` at the top of the tests folder.

/// The name of the command that the `suite` key defines. It belongs to every template.
pub const SUITE: &str = "suite";

/// When a command runs, and alongside which other commands. The prefix of its file name determines this.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TestKind {
    /// Runs once after the setup, alone and without faults.
    First,
    /// Runs alongside other parallel drivers.
    ParallelDriver,
    /// Runs while no other driver does.
    SerialDriver,
    /// Runs once, as the only driver of its run.
    SingletonDriver,
    /// Runs alongside any driver.
    Anytime,
    /// Runs after the faults. Any commands that are still running are killed.
    Eventually,
    /// Runs after the faults, if all commands have ended on their own.
    Finally,
    /// The command [`SUITE`]. It runs before, during and after the faults, but never alongside a driver.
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
    /// The kind of the command with this name, or `None` if it doesn't name a command.
    pub fn of(command: &str) -> Option<Self> {
        if command == SUITE { Some(Self::Suite) } else { Self::of_file(command.rsplit('/').next()?) }
    }

    /// The kind of the command in a file with this name, or `None` if the file isn't a command.
    pub fn of_file(file: &str) -> Option<Self> {
        PREFIXES.iter().find(|(prefix, _)| file.starts_with(prefix)).map(|(_, kind)| *kind)
    }

    /// The help text for a name that has no known prefix.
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

/// The template that a command belongs to. This is empty for a command directly in the tests folder.
pub fn template_of(command: &str) -> &str {
    command.rsplit_once('/').map_or("", |(template, _)| template)
}
