//! The places at which the host of Linux programs stalls threads.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Where in the code of a Linux program a thread stalls, and for how long.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct CodePlace {
    /// The name of the function, as a stack shows it.
    pub function: String,
    /// The file and the line of the source. With that file, the function is also found where it is inlined.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<String>,
    /// The bytes from the start of the function. Without it, the seed chooses any place in the function.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub offset: Option<u64>,
    /// The bytes of the whole function. If it has another size, the seed chooses a place near `offset`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub size: Option<u64>,
    /// The length of the stall, at most half of `election_timeout_max`. Without it, and at one seed in four, the seed chooses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub microseconds: Option<u64>,
}

/// Other crates cannot construct a [`CodePlace`].
pub fn code_place(function: String, line: Option<String>, offset: u64, size: u64) -> CodePlace {
    CodePlace { function, line, offset: Some(offset), size: Some(size), microseconds: None }
}

/// How far the firings with a place have got, from the worst to the best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PlaceUse {
    /// A process that can stall does not have the function.
    Missing,
    /// One has it.
    Found,
    /// A thread has got there.
    Reached,
}

/// An item of the field `stalls` of an output.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StallReport {
    /// What has become of the `place` of an input.
    Used(CodePlace, PlaceUse),
    /// A thread stalls. Only a recorded run has this.
    Begun {
        /// How often the host has asked for `stall` since the firing.
        later_questions: u64,
        /// Where it stalls.
        place: CodePlace,
        /// Whether the firing is one of `short_stall`, for which a host asks in the same steps.
        #[serde(default)]
        is_short: bool,
    },
}
