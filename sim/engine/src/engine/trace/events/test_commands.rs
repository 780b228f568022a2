//! The trace events for the user's own test commands.

use crate::base::time::Span;
use std::fmt;

/// Something that a test command or a program's SDK did. The `id` distinguishes the executions of one command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TestEvent {
    Ready,
    Began {
        id: u64,
        command: String,
    },
    /// A command that the simulator has killed has no `code`.
    Ended {
        id: u64,
        command: String,
        code: Option<i32>,
    },
    StopsFaults(Span),
}

impl fmt::Display for TestEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ready => f.write_str("a program says that the setup is complete"),
            Self::Began { id, command } => write!(f, "#{} {command} begins", id + 1),
            Self::Ended { id, command, code: Some(code) } => {
                write!(f, "#{} {command} exits with {code}", id + 1)
            }
            Self::Ended { id, command, code: None } => write!(f, "#{} {command} is killed", id + 1),
            Self::StopsFaults(length) => write!(f, "a program stops all faults for {length}"),
        }
    }
}
