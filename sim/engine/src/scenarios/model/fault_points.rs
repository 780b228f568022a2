//! The scenario rules that decide when a system's fault points fire.

use crate::base::time::Span;
use crate::scenarios::scalar::Ppm;
use seaworthy_shared_types::CodePlace;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The probabilities with which a point fires in a random scenario, in parts per million. Short runs need the high ones,
/// and a system that must make progress between two firings needs the low ones.
const RANDOM_PROBABILITIES: [u32; 4] = [10_000, 50_000, 250_000, 500_000];

/// A rule for when one of the system's fault points fires. If you give only a name, the point fires on every call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct FaultPointRule {
    /// The fault point's name, as the system declares it.
    pub name: String,
    /// Fires only on this node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub node: Option<u64>,
    /// Fires only on the nth call that matches the name, node and times, counting from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub nth: Option<u64>,
    /// Fires only at or after this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<Span>,
    /// Fires only before this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<Span>,
    /// Fires on each call with this probability.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub probability: Option<Ppm>,
    /// Where the thread stalls. This applies only to `stall` and `short_stall` with a system file. If you omit it, or no program
    /// contains the function, the seed chooses a place.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub place: Option<CodePlace>,
}

impl FaultPointRule {
    /// Creates a rule that fires the named fault point every time it is reached.
    pub fn named(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            node: None,
            nth: None,
            after: None,
            before: None,
            probability: None,
            place: None,
        }
    }
}

#[doc(hidden)]
impl FaultPointRule {
    /// The rule for a fault point in the random scenario of `seed`. For half of the seeds the point is off, and this returns
    /// `None`. The result doesn't depend on the other points.
    pub fn random(name: &str, seed: u64) -> Option<FaultPointRule> {
        let choice = xxh3_64_with_seed(name.as_bytes(), seed) % (2 * RANDOM_PROBABILITIES.len() as u64);
        // The upper half of the choices lies beyond the list.
        let ppm = RANDOM_PROBABILITIES.get(choice as usize)?;
        Some(Self { probability: Some(Ppm::new(*ppm)), ..Self::named(name) })
    }
}
