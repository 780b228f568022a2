//! Defines how a sweep learns which of a program's **blocks** have run. A block is a stretch of machine code between
//! two jumps.
//!
//! A host maps a *marked copy* of each program, with a breakpoint at the start of every block. A process removes a
//! breakpoint when it hits it. Once the sweep knows enough about a block, it also removes the breakpoint from the copy,
//! so that later processes don't trap there. Which blocks a host reports therefore depends on real time, but they
//! always include the ones that the sweep needs.

use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};

/// How an output with [`BlockReport`]s begins. The field `deadline` comes next.
pub const START_OF_OUTPUT: &str = "{\"blocks\":";

/// Which marked copies a host maps. It is the field `blocks` of `start`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct MarkedCopies {
    /// It is empty at first. The first host that needs the copies of a program makes them.
    pub folder: PathBuf,
    /// Each program has two copies. That for the starts after a fault lacks more breakpoints.
    pub is_after_fault: bool,
}

/// An item of the field `blocks` of an output.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BlockReport {
    /// A process of the server has begun to run a program, under this name.
    Started(String, ProgramKind),
    /// These blocks of a program have begun.
    Reached(ProgramId, Vec<Block>),
}

/// A hash of the bytes of a program, below 2^53.
pub type ProgramId = u64;

/// What a sweep sees of a program.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProgramKind {
    /// Its blocks. It has this real path.
    Native(ProgramId, String),
    /// Only its logs, because it runs code of another language.
    Interpreter,
    /// Only its logs, for this reason.
    Unmarked(String),
    /// Only its logs, because the real machine has failed to make its copies, with this error.
    CopyFailed(String),
    /// Nothing, because it is one of the system's tools.
    Tool,
    /// Nothing, because it is a shared library that a program has loaded.
    Library,
}

/// The offset of a block in its file, and the byte that its breakpoint replaces.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Block(pub u32, pub u8);

/// The input `describe_code`, which comes before any `start`. The output is `{}`, or has an `error`.
#[derive(Debug, Serialize, Deserialize)]
pub struct DescribeCode {
    /// The real path of a program.
    pub path: PathBuf,
    /// The file must still have it.
    pub program: ProgramId,
    /// The file that gets the [`ProgramCode`] as JSON. It can be longer than an output may be.
    pub result: PathBuf,
}

/// The program's own code, without that of its runtime and its dependencies.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ProgramCode {
    /// Each once, however often it is inlined.
    pub functions: Vec<Function>,
    /// By their offsets.
    pub blocks: Vec<BlockCode>,
    /// The code that the other fields leave out, apart from the standard library.
    #[serde(default)]
    pub left_out: Vec<LeftOut>,
}

/// The functions of a program that are left out for one reason.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LeftOut {
    /// Why they are left out.
    pub reason: Omission,
    /// How many they are.
    pub functions: u64,
    /// The names of the largest ones. For the dependencies of a Go program, these are packages.
    pub examples: Vec<String>,
}

/// Why a report leaves out a function.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Omission {
    /// It belongs to a dependency, or a tool has generated it.
    NotOwn,
    /// It lacks the debug information that other parts of the program have.
    NoDebugInformation,
    /// It is written in C, and called from Go.
    Cgo,
    /// It may contain data that a breakpoint would damage, so only its first instruction is observed.
    MixedWithData,
}

/// A function of the source.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Function {
    /// Empty for all code of one file whose functions have no names.
    pub name: String,
    /// Empty without debug information.
    pub file: String,
    /// Its first line; 0 without debug information.
    pub line: u32,
    /// The size of its machine code.
    pub bytes: u64,
}

/// The offset of a block, its size, and where its instructions come from: each the number of a function, and a line or 0.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct BlockCode(pub u32, pub u32, pub Vec<(u32, u32)>);

/// The path of one of the two marked copies of a program.
pub fn marked_copy(folder: &Path, program: ProgramId, is_after_fault: bool) -> PathBuf {
    folder.join(format!("{program:x}.{}", if is_after_fault { "after-fault" } else { "calm" }))
}

/// The part of an output that depends on the inputs of its host alone.
pub fn without_blocks(output: &str) -> &str {
    let rest = output.strip_prefix(START_OF_OUTPUT).and_then(|rest| rest.get(rest.find("\"deadline\":")?..));
    rest.unwrap_or_else(|| output.strip_prefix('{').unwrap_or(output))
}
