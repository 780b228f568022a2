//! Reads counts of faults from JSON. Files up to 0.1.7 also count damaged disks under a former key.

use crate::base::fault::{FAULT_KINDS, FaultKind};
use serde::{Deserialize, Deserializer};
use std::collections::BTreeMap;

const FORMER: &str = "rot";
const CURRENT: &str = FaultKind::CorruptDisk.name();

/// Reads counts by the name of a fault, with either key or both. The result has only the current one.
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
