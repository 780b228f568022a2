//! What the Linux host reports about the threads that it stalls.

use seaworthy_terms::{CodePlace, PlaceUse};
use serde::{Deserialize, Serialize};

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
        /// Where the thread stalls.
        place: CodePlace,
        /// Whether the firing is one of `short_stall`, for which a host asks in the same steps.
        #[serde(default)]
        is_short: bool,
    },
}
