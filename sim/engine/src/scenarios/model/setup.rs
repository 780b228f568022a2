//! The part of a run in which an application gets ready for its test.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The setup is complete once each node has started, and its command `ready` has succeeded.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Setup {
    /// Whether a program must also have written the line `ready` to `/proc/seaworthy`, or have sent `antithesis_setup`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ready_line: bool,
    /// Whether the run ends as soon as faults could begin.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ends_run: bool,
}
