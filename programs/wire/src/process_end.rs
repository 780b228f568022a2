//! Describes how a server's process ended, as far as its kernel can tell.

use seaworthy_log_parsers::signature::Signature;

/// The mark of a program that tests itself and has passed. A run counts it once, however often the program is started.
pub const FINISHED: &str = "the program has finished";

/// What a kernel reports about the processes of its host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProcessReport {
    /// The program of the host has ended.
    End(ProcessEnd),
    /// One process has failed, and the others go on.
    ChildEnd(ProcessEnd),
    /// Nothing can wake a program that tests itself.
    Deadlock {
        /// The stack of each thread.
        stacks: Vec<String>,
    },
}

/// The end of a process that no fault has killed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProcessEnd {
    /// Whether it exited, panicked or crashed.
    pub kind: EndKind,
    /// The cause in one line, followed by a stack trace or the last lines of the log.
    pub text: String,
    /// One line that all ends with the same cause have in common.
    pub place: String,
    /// The program's own message, followed by the messages of its causes. Empty if it gave none.
    pub reason: String,
    /// The source file and line at which the process ended, if they are known.
    pub source_line: Option<String>,
    /// The exit code, if the kernel reports one.
    pub code: Option<i64>,
    /// What distinguishes this end from those with other causes.
    pub signature: Box<Signature>,
    /// The log patterns of the lines that say why it ended. This is `None` for a crash, which only its stack explains.
    pub templates: Option<Vec<String>>,
    /// How 0.1.6 described this end, if that gave it another id.
    pub former: Option<Box<ProcessEnd>>,
}

/// How deliberate a process's end was.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum EndKind {
    /// The program has chosen to end.
    Exit,
    /// The program gave up, with a panic, an abort, a failed assertion or an uncaught exception.
    Panic,
    /// A mistake that no program makes on purpose: a memory fault, a nil pointer, an index out of range.
    Crash,
    /// One of the system's commands cannot be run, or breaks its contract.
    SetupError,
}
