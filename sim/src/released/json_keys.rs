//! The former key of a fault in JSON. It is written beside the current one, and read in its place.

use crate::base::fault::FaultKind;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;

const FORMER: &str = "rot";
const CURRENT: &str = FaultKind::CorruptDisk.name();

/// Writes counts by the name of a fault, with both keys.
pub(crate) fn write_faults<S: Serializer>(
    counts: &BTreeMap<impl AsRef<str>, u64>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let mut all: BTreeMap<&str, u64> = counts.iter().map(|(name, count)| (name.as_ref(), *count)).collect();
    if let Some(count) = all.get(CURRENT).copied() {
        all.insert(FORMER, count);
    }
    all.serialize(serializer)
}

/// Reads such counts with either key or both. The result has only the current one.
pub(crate) fn read_faults<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<BTreeMap<String, u64>, D::Error> {
    let mut counts = BTreeMap::<String, u64>::deserialize(deserializer)?;
    if let Some(count) = counts.remove(FORMER) {
        counts.entry(CURRENT.to_owned()).or_insert(count);
    }
    Ok(counts)
}
