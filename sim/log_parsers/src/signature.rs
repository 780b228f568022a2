//! What tells one panic or crash from another.

use serde::{Deserialize, Serialize};

/// What distinguishes a panic, a crash or an exit from others, even after an edit or a rebuild. That is why
/// it contains no line number, no folder, and no text from our own reports.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Signature {
    /// The first words of the program's own message, as the ids of 0.1.5 have them.
    pub words: String,
    /// The innermost functions of the program's own code, from the inside out.
    pub functions: Vec<String>,
    /// The name of the source file, if the program has printed it.
    pub file: Option<String>,
    /// The column of a Rust panic, which is used because such a panic names no function.
    pub column: Option<u32>,
}

/// A call of a function of the program's own code, in the stack of a process that has failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Frame {
    /// The function's name. Without symbols, this is the name of the file and the address in it.
    pub function: String,
    /// The source position, such as `store.c:12`, or `None` without debug information.
    pub line: Option<String>,
}
