//! What the Linux host reports about the threads that it stalls.

use seaworthy_shared_types::{CodePlace, PlaceUse};
use serde::{Deserialize, Serialize};

/// One item of the `stalls` field in a host's output.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StallReport {
    /// How the host used the code location that an input named in its `place` field.
    Used(CodePlace, PlaceUse),
    /// A thread has begun to stall. The host reports this only in a recorded run.
    Begun {
        /// How many more times the host has queried the `stall` fault point since it fired.
        later_questions: u64,
        /// Where the thread stalls.
        place: CodePlace,
        /// Whether the fault point was `short_stall`, which the host queries in the same steps as `stall`.
        #[serde(default)]
        is_short: bool,
    },
}
