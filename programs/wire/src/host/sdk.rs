//! What the SDKs of Antithesis tell the simulator through a Linux host, besides the results of assertions.

use serde::{Deserialize, Serialize};

/// The content of a [`Call::Sdk`](super::Call::Sdk). Every text obeys the [`NAME_RULE`](seaworthy_shared_types::NAME_RULE).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum SdkNotice {
    /// A process has an SDK of this language and version.
    Language(String),
    /// The program has this assertion, which no run needs to reach.
    OptionalAssertion(String),
    /// The program has this assertion, which some run should reach.
    Assertion(String),
    /// The program has this mark.
    Mark(String),
    /// The program has reached this mark.
    MarkReached(String),
}
