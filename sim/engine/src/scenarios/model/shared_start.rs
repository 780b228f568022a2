//! The settings for a shared start, which is an opening phase that is the same for every seed.

use crate::base::time::Span;
use serde::{Deserialize, Serialize};

/// An opening phase that is the same for every seed. It contains no faults, and its clients use the default `operations`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct SharedStart {
    /// The seed to use during the shared start, in place of the run's seed.
    pub seed: u64,
    /// When the shared start ends. With `faults_after_first_answer`, the shared start continues past this time until a client
    /// receives its first answer. Timeline events that fall within that extension are skipped.
    pub until: Span,
}
