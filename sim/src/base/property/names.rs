//! How a [`Property`] is written in files: `"catch_up"` if it is built in, and `{"custom": "its name"}` otherwise.

use super::{Property, PropertyName};
use serde::de::{EnumAccess, Error, VariantAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;

/// The built-in properties that are variants.
const VARIANTS: [(Property, &str); 31] = [
    (Property::ElectionSafety, "election_safety"),
    (Property::VoteOnce, "vote_once"),
    (Property::LeaderQuorum, "leader_quorum"),
    (Property::LeaderAppendOnly, "leader_append_only"),
    (Property::LogMatching, "log_matching"),
    (Property::LeaderCompleteness, "leader_completeness"),
    (Property::StateMachineSafety, "state_machine_safety"),
    (Property::CommitJustified, "commit_justified"),
    (Property::Monotonicity, "monotonicity"),
    (Property::Order, "order"),
    (Property::PersistBeforeSend, "persist_before_send"),
    (Property::MatchSoundness, "match_soundness"),
    (Property::CrashConsistency, "crash_consistency"),
    (Property::Durability, "durability"),
    (Property::ExactlyOnce, "exactly_once"),
    (Property::SessionLifetime, "session_lifetime"),
    (Property::ReplicasAgree, "replicas_agree"),
    (Property::LostDisks, "lost_disks"),
    (Property::MembershipSafety, "membership_safety"),
    (Property::SnapshotMatchesLog, "snapshot_matches_log"),
    (Property::LeaseExclusivity, "lease_exclusivity"),
    (Property::BoundedResources, "bounded_resources"),
    (Property::Linearizability, "linearizability"),
    (Property::StaleReads, "stale_reads"),
    (Property::Liveness, "liveness"),
    (Property::Availability, "availability"),
    (Property::LeaderStability, "leader_stability"),
    (Property::NoPanic, "no_panic"),
    (Property::ProcessProtocol, "process_protocol"),
    (Property::DeterministicApplication, "deterministic_application"),
    (Property::CompleteEncoding, "complete_encoding"),
];

/// The built-in properties that are constants, with their descriptions for the schema.
const CONSTANTS: [(Property, &str, &str); 8] = [
    (
        Property::NODE_AVAILABILITY,
        "node_availability",
        "In a healthy cluster, each follower and learner that keeps up with the log answers reads (thesis §6.4). Only for a \
         system with the feature `follower_reads`.",
    ),
    (
        Property::CATCH_UP,
        "catch_up",
        "While clients write, a healthy member that reaches its leader gets the entries that it lacks, and does not need \
         one slow snapshot after another (thesis §4.2.1, §5.1).",
    ),
    (
        Property::ELECTION_PROGRESS,
        "election_progress",
        "While faults last, a healthy majority of the committed configuration elects a leader, whatever configurations its \
         other members still use, and however their election timeouts differ (Raft §5.2, thesis §4.1).",
    ),
    (
        Property::APPENDS_IN_TERM,
        "appends_in_term",
        "A node that has moved to a later term no longer sends entries, heartbeats or snapshots as the leader of an \
         earlier one (Raft §5.1).",
    ),
    (
        Property::CONVERGENCE,
        "convergence",
        "After the last fault, all nodes of a convergent system soon have the same updates and the same value (Shapiro et \
         al. 2011).",
    ),
    (
        Property::NO_LOST_UPDATES,
        "no_lost_updates",
        "A convergent system keeps each update that it has acknowledged, unless a later update overrides it.",
    ),
    (
        Property::READ_YOUR_WRITES,
        "read_your_writes",
        "A read reflects the earlier updates of its client (Terry et al. 1994). Only for a system that promises it.",
    ),
    (
        Property::MONOTONIC_READS,
        "monotonic_reads",
        "A read reflects the updates that earlier reads of its client have reflected (Terry et al. 1994). Only for a \
         system that promises it.",
    ),
];

const CUSTOM: &str = "custom";

fn built_in() -> impl Iterator<Item = (Property, &'static str)> {
    VARIANTS.into_iter().chain(CONSTANTS.map(|(property, name, _)| (property, name)))
}

/// The name of a built-in property, or else that of a custom one.
pub(super) fn name(property: Property) -> Result<&'static str, &'static str> {
    match (built_in().find(|(known, _)| *known == property), property) {
        (Some((_, name)), _) => Ok(name),
        (None, Property::Custom(name)) => Err(name.0),
        (None, _) => unreachable!("{property:?} has no name"),
    }
}

/// Adds the constants to the schema of the variants, before that of custom properties.
pub(super) fn describe_constants(schema: &mut schemars::Schema) {
    let choices = schema.get_mut("oneOf").and_then(serde_json::Value::as_array_mut);
    let choices = choices.expect("an enum with documentation is a choice");
    for (_, name, description) in CONSTANTS {
        let choice = serde_json::json!({"const": name, "description": description, "type": "string"});
        choices.insert(choices.len() - 1, choice);
    }
}

impl Serialize for Property {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match name(*self) {
            Ok(built_in) => serializer.serialize_str(built_in),
            Err(name) => {
                serializer.serialize_newtype_variant("Property", VARIANTS.len() as u32, CUSTOM, name)
            }
        }
    }
}

impl<'de> Deserialize<'de> for Property {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_enum("Property", &[], PropertyVisitor)
    }
}

struct PropertyVisitor;

impl<'de> Visitor<'de> for PropertyVisitor {
    type Value = Property;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("enum Property")
    }

    fn visit_enum<A: EnumAccess<'de>>(self, access: A) -> Result<Property, A::Error> {
        let (name, content) = access.variant::<String>()?;
        if name == CUSTOM {
            return content.newtype_variant::<PropertyName>().map(Property::Custom);
        }
        let Some((property, _)) = built_in().find(|(_, known)| *known == name) else {
            let names: Vec<&str> = built_in().map(|(_, name)| name).chain([CUSTOM]).collect();
            let names = names.join("`, `");
            return Err(A::Error::custom(format!("unknown variant `{name}`, expected one of `{names}`")));
        };
        content.unit_variant().map(|()| property)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, from_value, json, to_value};

    #[test]
    fn each_built_in_property_is_written_and_read_by_its_name_in_the_schema() {
        let schema = schemars::schema_for!(Property).to_value();
        let choices = schema["oneOf"].as_array().unwrap().iter();
        let names: Vec<&str> = choices.filter_map(|choice| choice["const"].as_str()).collect();
        assert_eq!(names, built_in().map(|(_, name)| name).collect::<Vec<_>>());
        for (property, name) in built_in() {
            assert_eq!(to_value(property).unwrap(), name);
            assert_eq!(from_value::<Property>(Value::from(name)).unwrap(), property);
            assert_eq!((property.to_string(), property.custom_name()), (name.to_owned(), None));
        }
        for (property, name) in VARIANTS {
            assert_eq!(format!("{property:?}").to_lowercase(), name.replace('_', ""));
        }
    }

    #[test]
    fn a_custom_property_may_have_the_name_of_a_built_in_one() {
        let (custom, written) = (Property::custom("catch_up"), json!({"custom": "catch_up"}));
        assert_ne!(custom, Property::CATCH_UP);
        assert_eq!(custom.custom_name(), Some("catch_up"));
        assert_eq!(to_value(custom).unwrap(), written);
        assert_eq!(from_value::<Property>(written).unwrap(), custom);
        let error = from_value::<Property>(json!("catchup")).unwrap_err().to_string();
        assert!(error.starts_with("unknown variant `catchup`, expected one of `election_safety`"), "{error}");
    }
}
