//! The scalar values of scenario files: durations, probabilities, and targets by number or role.

mod node_names;

pub use node_names::NodeName;

use crate::base::time::Span;
use seaworthy_core::types::NodeId;
use seaworthy_history::formats::parse_duration;
use serde::{Deserialize, Serialize};

/// A probability, stored in parts per million and written as a number from 0 to 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct Ppm(u32);

impl Ppm {
    /// The probability 0: never.
    pub const ZERO: Self = Self(0);
    /// The probability 1: always.
    pub const ONE: Self = Self(1_000_000);

    /// `parts` per million.
    ///
    /// # Panics
    /// If `parts` is above 1,000,000.
    pub const fn new(parts: u32) -> Self {
        assert!(parts <= 1_000_000, "a probability is at most 1");
        Self(parts)
    }

    /// The probability `number`, rounded to a millionth.
    ///
    /// # Errors
    /// If `number` is not between 0 and 1, or is above 0 and would be rounded to 0.
    #[allow(
        clippy::float_arithmetic,
        reason = "files hold fractions; everything else computes with whole numbers"
    )]
    pub fn from_fraction(number: f64) -> Result<Self, String> {
        let parts = (number * 1e6).round();
        if !(0.0..=1.0).contains(&number) {
            Err("a number from 0 (never) to 1 (always), as in 0.05".into())
        } else if number > 0.0 && parts < 1.0 {
            Err("0 or at least 0.000001: probabilities are counted in millionths".into())
        } else {
            Ok(Self(parts as u32))
        }
    }

    /// Parts per million, from 0 to 1,000,000.
    pub const fn get(self) -> u32 {
        self.0
    }
}

/// The target of an action: a node's number, or a role that is resolved when the action runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// The node of this number, from 1.
    Node(u64),
    /// `"$name"`: the node that an earlier `wait_until` found and named.
    Named(NodeName),
    /// `"leader"`: the running leader of the highest term. The action does nothing if there is none.
    Leader,
    /// `"a follower"`: a random running node that is not the leader.
    AFollower,
    /// `"any"`: a random running node.
    Any,
    /// `"followers"`: all nodes except the leader.
    Followers,
    /// `"a minority"`: random nodes, fewer than half of them and at least one. Needs 3 nodes.
    AMinority,
    /// `"a majority"`: random nodes, more than half of them.
    AMajority,
    /// `"all"`: every node.
    All,
}

#[doc(hidden)]
impl Target {
    /// Whether it always means the same node, unlike a role.
    pub const fn is_fixed(self) -> bool {
        matches!(self, Self::Node(_) | Self::Named(_))
    }

    /// The name as a `Wait` gives it. `None` unless the target is a name.
    pub fn name(self) -> Option<String> {
        if let Self::Named(name) = self { Some(name.to_string()) } else { None }
    }
}

/// Nodes, or their numbers, as the targets of an action.
pub fn targets(nodes: &[impl Copy + Into<u64>]) -> Vec<Target> {
    nodes.iter().map(|node| Target::Node((*node).into())).collect()
}

impl From<NodeId> for Target {
    fn from(node: NodeId) -> Self {
        Self::Node(node.get())
    }
}

// These are the only parsers of durations, probabilities and targets.

impl std::str::FromStr for Span {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let Some(duration) = parse_duration(text) else {
            let advice = if is_too_precise(text) {
                "it has too much precision: round it to a whole number of nanoseconds, or use a smaller unit"
            } else {
                "write a duration as a number and a unit, such as \"150ms\" or \"2.5s\" (ns, us, ms, s, min, h)"
            };
            return Err(advice.into());
        };
        let nanoseconds = u64::try_from(duration.as_nanos());
        nanoseconds.map(Span).map_err(|_| "a duration can be at most about 584 years".into())
    }
}

/// Whether `text`, which is not a valid duration, would be one without the digits after its decimal point.
fn is_too_precise(text: &str) -> bool {
    text.split_once('.').is_some_and(|(whole, rest)| {
        let unit = rest.trim_start_matches(|character: char| character.is_ascii_digit());
        unit.len() < rest.len() && parse_duration(&format!("{whole}{unit}")).is_some()
    })
}

impl Serialize for Span {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Span {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

#[cfg(test)]
impl schemars::JsonSchema for Span {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Duration".into()
    }

    fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
        schemars::json_schema!({
            "type": "string",
            "description": "A number followed by a unit (ns, us, ms, s, min or h), such as \"150ms\" or \"2.5s\". Several parts add up, as in \"1min 30s\".",
            "pattern": "^([0-9]+(\\.[0-9]+)? ?[A-Za-zµ]+ ?)+$",
        })
    }
}

impl Serialize for Ppm {
    #[allow(clippy::float_arithmetic)]
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_f64(f64::from(self.0) / 1e6)
    }
}

impl<'de> Deserialize<'de> for Ppm {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::from_fraction(f64::deserialize(deserializer)?).map_err(serde::de::Error::custom)
    }
}

#[cfg(test)]
impl schemars::JsonSchema for Ppm {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Probability".into()
    }

    fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
        schemars::json_schema!({
            "type": "number",
            "description": "A probability from 0 (never) to 1 (always), in steps of one millionth.",
            "minimum": 0,
            "maximum": 1,
        })
    }
}

const ROLES: [(&str, Target); 7] = [
    ("leader", Target::Leader),
    ("a follower", Target::AFollower),
    ("any", Target::Any),
    ("followers", Target::Followers),
    ("a minority", Target::AMinority),
    ("a majority", Target::AMajority),
    ("all", Target::All),
];

impl Serialize for Target {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Node(number) => serializer.serialize_u64(*number),
            Self::Named(name) => serializer.collect_str(name),
            role => {
                let (name, _) =
                    ROLES.iter().find(|(_, target)| target == role).expect("every role has a name");
                serializer.serialize_str(name)
            }
        }
    }
}

impl<'de> Deserialize<'de> for Target {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Visitor;

        impl serde::de::Visitor<'_> for Visitor {
            type Value = Target;

            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str("a node's number or one of ")?;
                for (position, (name, _)) in ROLES.iter().enumerate() {
                    write!(f, "{}\"{name}\"", if position > 0 { ", " } else { "" })?;
                }
                Ok(())
            }

            fn visit_u64<E: serde::de::Error>(self, number: u64) -> Result<Target, E> {
                Ok(Target::Node(number))
            }

            fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<Target, E> {
                let role = ROLES.iter().find(|(name, _)| *name == text);
                role.map(|(_, target)| *target)
                    .or_else(|| text.parse().ok().map(Target::Named))
                    .ok_or_else(|| E::invalid_value(serde::de::Unexpected::Str(text), &self))
            }
        }

        deserializer.deserialize_any(Visitor)
    }
}

#[cfg(test)]
impl schemars::JsonSchema for Target {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Target".into()
    }

    fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
        let roles = ROLES.map(|(name, _)| name);
        schemars::json_schema!({
            "description": "A node's number, a name that `wait_until` gave to a node, or a role. A role is resolved when the action \
                runs. `leader` picks the running leader with the highest term, and `followers` picks all other nodes. `any` picks a random \
                running node, and `a follower` picks a random running node that is not a leader. `a minority` and `a majority` pick random \
                sets of members, and `all` picks every node.",
            "anyOf": [{ "type": "integer", "minimum": 1 }, { "enum": roles }, { "type": "string", "pattern": node_names::NODE_NAME_PATTERN }],
        })
    }
}

/// The upper limit for the length of a run, and for every other duration in a scenario.
pub const MAX_SPAN: Span = Span::seconds(24 * 60 * 60);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fraction_of_a_nanosecond_is_refused_for_its_precision() {
        for text in ["0.5ns", "1.0000000001s", "0.3333333333ms"] {
            assert!(text.parse::<Span>().unwrap_err().contains("too much precision"), "{text}");
        }
        for text in ["1.5", "1.s", "1.5 laps"] {
            assert!(text.parse::<Span>().unwrap_err().contains("a number and a unit"), "{text}");
        }
    }
}
