//! The settings for a run's setup phase, in which an application gets ready to be tested.

use serde::{Deserialize, Serialize};

/// The setup is complete once every node has started and its `ready` command has succeeded.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Setup {
    /// Whether the setup also waits for a program to write the line `ready` to `/proc/seaworthy`, or to send `antithesis_setup`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ready_line: bool,
    /// Whether to end the run as soon as faults could begin.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ends_run: bool,
}
