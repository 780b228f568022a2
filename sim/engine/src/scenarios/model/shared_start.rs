//! The part of a run that is the same for all its seeds.

use crate::base::time::Span;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A start that is the same for every seed of a run. It has no faults, and its clients have the default `operations`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SharedStart {
    /// Takes the place of the run's seed during the start.
    pub seed: u64,
    /// Its end. With `faults_after_first_answer`, it lasts until that answer if this comes later, and leaves out all of the
    /// timeline in between.
    pub until: Span,
}
