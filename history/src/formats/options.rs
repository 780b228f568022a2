//! How a file is read where its text leaves a choice.

use super::{Format, Role};

/// The conventions by which a file is read. `None` stands for the usual one of its format.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ReadOptions {
    /// The format. Usually it is recognised.
    pub format: Option<Format>,
    /// The names of the columns or fields with these roles. An empty name says that there is none. The other roles are
    /// found by their usual names.
    pub columns: Vec<(Role, String)>,
    /// Whether a read of nil stands for an answer that is not known. Usually only for registers and counters in EDN.
    pub is_nil_unknown: Option<bool>,
    /// Whether the times order the events, and not their lines. Usually they do, but in EDN only if they go back
    /// somewhere: Jepsen writes its events in their exact order.
    pub uses_times: Option<bool>,
    /// Whether the text `"4"` differs from the number `4`. In a table it never does.
    pub are_digits_text: bool,
    /// Whether spaces around a key or a value in a table belong to it.
    pub keeps_spaces: bool,
    /// Whether a compare-and-set that failed without an error in a log of Jepsen has found another value.
    pub has_failed_cas_compared: bool,
}
