//! Defines the JSON forms of values that occur in both the inputs and the outputs of a process.

use seaworthy_core::membership::Membership;
use seaworthy_core::quorum::{JointMajority, Majority};
use seaworthy_core::types::{Bytes, NodeId};
use seaworthy_engine::interface::replica::disk_content::Entry;
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeSet;
use std::ops::Not;

/// A whole number that JavaScript can represent exactly. The sum of two cannot overflow.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Number(pub u64);

impl<'de> Deserialize<'de> for Number {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let number = serde_json::Number::deserialize(deserializer)?;
        let whole = number.as_u64().filter(|whole| *whole < 1 << 53);
        whole
            .map(Self)
            .ok_or_else(|| D::Error::custom(format!("{number} is not a whole number from 0 to 2^53")))
    }
}

/// Bytes as hexadecimal digits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Data(pub Bytes);

impl Serialize for Data {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&const_hex::encode(&*self.0))
    }
}

impl<'de> Deserialize<'de> for Data {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match const_hex::decode(or_default::<_, String>(deserializer)?) {
            Ok(bytes) => Ok(Self(bytes.into())),
            Err(_) => {
                Err(D::Error::custom("data must be pairs of hexadecimal digits, or \"\" in a no-op entry"))
            }
        }
    }
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(expecting = "an entry, as in {\"term\":3,\"data\":\"01a2\"}")]
pub struct EntryJson {
    pub term: Number,
    #[serde(default)]
    pub data: Data,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub membership: Option<Box<MembershipJson>>,
}

impl From<&Entry> for EntryJson {
    fn from(entry: &Entry) -> Self {
        let membership = entry.membership.as_deref().map(|membership| Box::new(membership.into()));
        Self { term: Number(entry.id.term.0), data: Data(entry.data.clone()), membership }
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(expecting = "a configuration, as in {\"voters\":[1,2,3]}")]
pub struct MembershipJson {
    /// The voters. In a joint configuration, these are the new ones.
    #[serde(deserialize_with = "or_default")]
    pub voters: BTreeSet<u64>,
    /// The members that don't vote.
    #[serde(default, deserialize_with = "or_default")]
    learners: BTreeSet<u64>,
    /// In a joint configuration, the old voters.
    #[serde(default, deserialize_with = "or_default", skip_serializing_if = "BTreeSet::is_empty")]
    outgoing: BTreeSet<u64>,
    /// The old voters that will become learners.
    #[serde(default, deserialize_with = "or_default", skip_serializing_if = "BTreeSet::is_empty")]
    learners_next: BTreeSet<u64>,
    /// Whether the leader leaves the joint configuration automatically.
    #[serde(default, deserialize_with = "or_default", skip_serializing_if = "Not::not")]
    auto_leave: bool,
}

impl From<&Membership> for MembershipJson {
    fn from(membership: &Membership) -> Self {
        let numbers = |nodes: &[NodeId]| nodes.iter().map(|node| node.get()).collect();
        Self {
            voters: numbers(membership.voters.incoming.voters()),
            learners: numbers(&membership.learners),
            outgoing: numbers(membership.voters.outgoing.voters()),
            learners_next: numbers(&membership.learners_next),
            auto_leave: membership.auto_leave,
        }
    }
}

/// The number of nodes in a run. It validates the node numbers that a process sends.
#[derive(Clone, Copy, Debug)]
pub struct NodeCount(pub u64);

impl NodeCount {
    pub(super) fn node(self, field: &str, number: u64) -> Result<NodeId, String> {
        let node = NodeId::try_new(number).filter(|_| number <= self.0);
        node.ok_or_else(|| format!("`{field}` names node {number}, but the nodes are 1 to {}", self.0))
    }

    /// Like `node`, for an optional field. Languages without `null` write 0 for no node.
    pub(super) fn optional_node(self, field: &str, number: Option<Number>) -> Result<Option<NodeId>, String> {
        match number {
            None | Some(Number(0)) => Ok(None),
            Some(Number(number)) => self.node(field, number).map(Some),
        }
    }

    pub(super) fn membership(self, json: &MembershipJson) -> Result<Membership, String> {
        let nodes = |numbers: &BTreeSet<u64>| -> Result<Vec<_>, _> {
            numbers.iter().map(|number| self.node("membership", *number)).collect()
        };
        let incoming = Majority::new(nodes(&json.voters)?);
        let outgoing = Majority::new(nodes(&json.outgoing)?);
        Ok(Membership {
            voters: JointMajority { incoming, outgoing },
            learners: nodes(&json.learners)?,
            learners_next: nodes(&json.learners_next)?,
            auto_leave: json.auto_leave,
        })
    }
}

/// Reads `null` as the default value. Go writes an empty list that way.
pub(super) fn or_default<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default>(
    deserializer: D,
) -> Result<T, D::Error> {
    Ok(Option::deserialize(deserializer)?.unwrap_or_default())
}
