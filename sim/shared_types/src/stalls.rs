//! The places in a program at which a thread can be stalled.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The fault point at which a host stalls threads. `unsupported_faults` can name it.
pub const STALL: &str = "stall";

/// The fault point that holds up a thread only until the other threads have done some work.
pub const SHORT_STALL: &str = "short_stall";

/// The fault points of the host itself.
pub const STALL_POINTS: [&str; 2] = [STALL, SHORT_STALL];

/// Where in a Linux program's code a thread stalls, and for how long.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CodePlace {
    /// The function's name, as it appears in a stack trace.
    pub function: String,
    /// The source file and line. Giving the file also lets Seaworthy find inlined copies of the function.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<String>,
    /// The offset from the start of the function, in bytes. If you omit it, the seed chooses a place anywhere in the function.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub offset: Option<u64>,
    /// The expected size of the whole function, in bytes. If the actual size differs, for example after a rebuild, the seed
    /// chooses a place near `offset` instead of using `offset` exactly.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub size: Option<u64>,
    /// How long the thread stalls, up to half of `election_timeout_max`. If you omit this, the seed chooses the length. Even if
    /// you set it, one seed in four ignores it and chooses its own length.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub microseconds: Option<u64>,
}

/// How close the stalls at a [`CodePlace`] came to happening, from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PlaceUse {
    /// A process that can stall does not contain the function.
    Missing,
    /// Such a process contains the function.
    Found,
    /// A thread reached the place.
    Reached,
}
