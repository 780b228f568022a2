//! When the fault points of a system fire.

use crate::base::time::Span;
use crate::scenarios::scalar::Ppm;
use schemars::JsonSchema;
use seaworthy_protocol::stalls::CodePlace;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The probabilities with which a point fires in a random scenario, in parts per million. Short runs need the high ones,
/// and a system that must get far between two firings needs the low ones.
const RANDOM_PROBABILITIES: [u32; 4] = [10_000, 50_000, 250_000, 500_000];

/// When a fault point of the system fires. With only a name, it fires at each call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct FaultPointRule {
    /// The name that the system declares.
    pub name: String,
    /// Only at the calls of this node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub node: Option<u64>,
    /// Only at the call with this number among those that the name, the node and the times match, counted from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub nth: Option<u64>,
    /// Only at this time or later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<Span>,
    /// Only before this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<Span>,
    /// Only with this probability, at each call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub probability: Option<Ppm>,
    /// Only for `stall` and `short_stall` in a system file: where the thread stalls. Without it, or if no program has that function, the seed chooses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub place: Option<CodePlace>,
}

impl FaultPointRule {
    /// The rule by which a point fires at each call.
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
#[easy_ext::ext(FaultPointRuleExt)]
pub impl FaultPointRule {
    /// The rule of a point in the random scenario of `seed`; `None` in half of them, where the point is off. It does not
    /// depend on the other points.
    fn random(name: &str, seed: u64) -> Option<FaultPointRule> {
        let choice = xxh3_64_with_seed(name.as_bytes(), seed) % (2 * RANDOM_PROBABILITIES.len() as u64);
        let ppm = RANDOM_PROBABILITIES.get(choice as usize)?;
        Some(Self { probability: Some(Ppm::new(*ppm)), ..Self::named(name) })
    }
}
