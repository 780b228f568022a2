//! Counts of faults in JSON. One kind has a former key, which is written beside the current one.

use crate::base::fault::{FAULT_KINDS, FaultKind};
use crate::base::shared_sort::tree_of;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;

const FORMER: &str = "rot";
const CURRENT: &str = FaultKind::CorruptDisk.name();

/// Writes counts by the name of a fault, with both keys.
pub fn write_faults<S: Serializer>(
    counts: &BTreeMap<impl AsRef<str>, u64>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let mut all: BTreeMap<&str, u64> = tree_of(counts.iter().map(|(name, count)| (name.as_ref(), *count)));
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

/// Reads counts by the [names](FaultKind::name) of kinds.
pub fn counts_by_name<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<BTreeMap<&'static str, u64>, D::Error> {
    let mut counts = BTreeMap::new();
    for (name, count) in read_faults(deserializer)? {
        let kind = FAULT_KINDS.iter().find(|kind| kind.name() == name);
        let kind = kind.ok_or_else(|| serde::de::Error::custom(format!("there is no fault {name:?}")))?;
        counts.insert(kind.name(), count);
    }
    Ok(counts)
}
