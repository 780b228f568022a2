//! What a run has reached in the system's own code.

use std::collections::BTreeMap;

/// The marks and the fault points that a run has reached.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Reached {
    /// How often each mark was reached, by all nodes together. A mark that was not reached is missing.
    pub marks: BTreeMap<String, u64>,
    /// How often each fault point was asked. A point that was not asked is missing.
    pub fault_points_asked: BTreeMap<String, u64>,
    /// How often each of those has fired.
    pub fault_points_fired: BTreeMap<String, u64>,
}
