//! Reads fault counts from JSON. Files written by 0.1.7 or earlier may count damaged disks under the former key `rot`.

use crate::base::fault::{FAULT_KINDS, FaultKind};
use serde::{Deserialize, Deserializer};
use std::collections::BTreeMap;

const FORMER_KEY: &str = "rot";
const CURRENT_KEY: &str = FaultKind::CorruptDisk.name();

/// Reads a map from fault names to counts, and replaces the former key with the current one.
pub(crate) fn read_faults<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<BTreeMap<String, u64>, D::Error> {
    let mut counts = BTreeMap::<String, u64>::deserialize(deserializer)?;
    if let Some(count) = counts.remove(FORMER_KEY) {
        counts.entry(CURRENT_KEY.to_owned()).or_insert(count);
    }
    Ok(counts)
}

/// Like `read_faults`, but fails unless every key is the [name](FaultKind::name) of a fault kind.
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
