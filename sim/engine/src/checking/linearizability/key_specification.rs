//! The sequential specification of one key: the answer and the effect of each command in each state.
//!
//! It is written from the documentation of the commands and shares no code with the store that the replicas run.
//! Otherwise a mistake in the common code would go unnoticed.

use rpds::{RedBlackTreeMapSync, RedBlackTreeSetSync};
use seaworthy_core::kv::{Answer, Command, VALUE_MAX, ValueType};
use seaworthy_core::types::Bytes;

/// The value of a key. A hash without fields and a set without members do not exist: the key is missing.
///
/// A changed hash or set shares most of its tree with the original, so a write costs little however large the value is.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum State {
    /// The key does not exist.
    Missing,
    /// The bytes of a STRING.
    String(Bytes),
    /// The fields of a HASH, with their values.
    Hash(RedBlackTreeMapSync<Bytes, Bytes>),
    /// The members of a SET.
    Set(RedBlackTreeSetSync<Bytes>),
}

/// The result of a command in a state.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Step {
    pub(super) answer: Answer,
    /// The state afterwards; `None` exactly if it is the same as before.
    pub(super) next: Option<State>,
}

impl Step {
    fn unchanged(answer: Answer) -> Self {
        Self { answer, next: None }
    }
}

impl State {
    /// The answer and the effect of `command` in this state. Defined for all commands: a wrong type is an answer too.
    pub(super) fn apply(&self, command: &Command) -> Step {
        match command {
            Command::Set { value, .. } => Step { answer: Answer::Ok, next: self.replaced_by(value) },
            Command::Get { .. } => Step::unchanged(match self {
                Self::Missing => Answer::Nil,
                Self::String(value) => Answer::Value(value.clone()),
                Self::Hash(_) | Self::Set(_) => self.wrong_type(),
            }),
            Command::Del { .. } => match self {
                Self::Missing => Step::unchanged(Answer::Integer(0)),
                _ => Step { answer: Answer::Integer(1), next: Some(Self::Missing) },
            },
            Command::Cas { expected, new, .. } => self.compare_and_set(expected.as_ref(), new),
            Command::Append { value, .. } => self.append(value),
            Command::HSet { pairs, .. } => self.set_fields(pairs),
            Command::HGet { field, .. } => Step::unchanged(match self {
                Self::Missing => Answer::Nil,
                Self::Hash(fields) => fields.get(field).cloned().map_or(Answer::Nil, Answer::Value),
                Self::String(_) | Self::Set(_) => self.wrong_type(),
            }),
            Command::HDel { fields, .. } => self.remove_fields(fields),
            Command::HGetAll { .. } => Step::unchanged(match self {
                Self::Missing => Answer::Pairs(Vec::new()),
                Self::Hash(fields) => Answer::Pairs(
                    fields.iter().map(|(field, value)| (field.clone(), value.clone())).collect(),
                ),
                Self::String(_) | Self::Set(_) => self.wrong_type(),
            }),
            Command::SSet { members, .. } => self.add_members(members),
            Command::SHas { member, .. } => Step::unchanged(match self {
                Self::Missing => Answer::Boolean(false),
                Self::Set(members) => Answer::Boolean(members.contains(member)),
                Self::String(_) | Self::Hash(_) => self.wrong_type(),
            }),
            Command::SDel { members, .. } => self.remove_members(members),
            Command::SMembers { .. } => Step::unchanged(match self {
                Self::Missing => Answer::Members(Vec::new()),
                Self::Set(members) => Answer::Members(members.iter().cloned().collect()),
                Self::String(_) | Self::Hash(_) => self.wrong_type(),
            }),
            Command::Exists { .. } => Step::unchanged(Answer::Boolean(*self != Self::Missing)),
            Command::Type { .. } => Step::unchanged(Answer::Type(self.kind())),
            Command::Keys { .. } => unreachable!("a listing is checked as an EXISTS for each key"),
        }
    }

    fn kind(&self) -> Option<ValueType> {
        match self {
            Self::Missing => None,
            Self::String(_) => Some(ValueType::String),
            Self::Hash(_) => Some(ValueType::Hash),
            Self::Set(_) => Some(ValueType::Set),
        }
    }

    fn wrong_type(&self) -> Answer {
        Answer::WrongType { holds: self.kind().expect("a missing key has no wrong type") }
    }

    /// The STRING `value`, or `None` if the key holds it already.
    fn replaced_by(&self, value: &Bytes) -> Option<Self> {
        match self {
            Self::String(held) if held == value => None,
            _ => Some(Self::String(value.clone())),
        }
    }

    fn compare_and_set(&self, expected: Option<&Bytes>, new: &Bytes) -> Step {
        match (self, expected) {
            (Self::Hash(_) | Self::Set(_), _) => Step::unchanged(self.wrong_type()),
            (Self::Missing, Some(_)) => Step::unchanged(Answer::Nil),
            (Self::String(held), expected) if expected != Some(held) => {
                Step::unchanged(Answer::Value(held.clone()))
            }
            (Self::Missing | Self::String(_), _) => Step { answer: Answer::Ok, next: self.replaced_by(new) },
        }
    }

    fn append(&self, value: &Bytes) -> Step {
        let held: &[u8] = match self {
            Self::Missing => &[],
            Self::String(held) => held,
            Self::Hash(_) | Self::Set(_) => return Step::unchanged(self.wrong_type()),
        };
        if held.len() + value.len() > VALUE_MAX {
            return Step::unchanged(Answer::TooLarge);
        }
        let long: Vec<u8> = [held, value].concat();
        let answer = Answer::Integer(long.len() as u64);
        Step { answer, next: self.replaced_by(&Bytes::from(long)) }
    }

    fn set_fields(&self, pairs: &[(Bytes, Bytes)]) -> Step {
        let nothing = RedBlackTreeMapSync::new_sync();
        let before = match self {
            Self::Missing => &nothing,
            Self::Hash(fields) => fields,
            Self::String(_) | Self::Set(_) => return Step::unchanged(self.wrong_type()),
        };
        if pairs.iter().all(|(field, value)| before.get(field) == Some(value)) {
            return Step::unchanged(Answer::Integer(0));
        }
        let mut fields = before.clone();
        for (field, value) in pairs {
            fields.insert_mut(field.clone(), value.clone());
        }
        let answer = Answer::Integer((fields.size() - before.size()) as u64);
        // Compare again, because a field that is given twice can end up with its old value.
        let has_changed = pairs.iter().any(|(field, _)| fields.get(field) != before.get(field));
        Step { answer, next: has_changed.then_some(Self::Hash(fields)) }
    }

    fn remove_fields(&self, gone: &[Bytes]) -> Step {
        let before = match self {
            Self::Missing => return Step::unchanged(Answer::Integer(0)),
            Self::Hash(fields) => fields,
            Self::String(_) | Self::Set(_) => return Step::unchanged(self.wrong_type()),
        };
        let mut fields = before.clone();
        for field in gone {
            fields.remove_mut(field);
        }
        let removed = before.size() - fields.size();
        if removed == 0 {
            return Step::unchanged(Answer::Integer(0));
        }
        let next = if fields.is_empty() { Self::Missing } else { Self::Hash(fields) };
        Step { answer: Answer::Integer(removed as u64), next: Some(next) }
    }

    fn add_members(&self, new: &[Bytes]) -> Step {
        let nothing = RedBlackTreeSetSync::new_sync();
        let before = match self {
            Self::Missing => &nothing,
            Self::Set(members) => members,
            Self::String(_) | Self::Hash(_) => return Step::unchanged(self.wrong_type()),
        };
        if new.iter().all(|member| before.contains(member)) {
            return Step::unchanged(Answer::Integer(0));
        }
        let mut members = before.clone();
        for member in new {
            members.insert_mut(member.clone());
        }
        let answer = Answer::Integer((members.size() - before.size()) as u64);
        Step { answer, next: Some(Self::Set(members)) }
    }

    fn remove_members(&self, gone: &[Bytes]) -> Step {
        let before = match self {
            Self::Missing => return Step::unchanged(Answer::Integer(0)),
            Self::Set(members) => members,
            Self::String(_) | Self::Hash(_) => return Step::unchanged(self.wrong_type()),
        };
        let mut members = before.clone();
        for member in gone {
            members.remove_mut(member);
        }
        let removed = before.size() - members.size();
        if removed == 0 {
            return Step::unchanged(Answer::Integer(0));
        }
        let next = if members.is_empty() { Self::Missing } else { Self::Set(members) };
        Step { answer: Answer::Integer(removed as u64), next: Some(next) }
    }
}

/// Whether `command` changes no state at all: reads, and writes without an effect.
pub(super) fn never_changes(command: &Command) -> bool {
    match command {
        Command::Cas { expected, new, .. } => expected.as_ref() == Some(new),
        Command::HSet { pairs, .. } => pairs.is_empty(),
        Command::HDel { fields: names, .. }
        | Command::SSet { members: names, .. }
        | Command::SDel { members: names, .. } => names.is_empty(),
        _ => command.is_read(),
    }
}

/// Whether the order of two commands on the same key can make a difference. If `false`, they commute: in every state,
/// both orders give the same answers and lead to the same state.
pub(super) fn depend(left: &Command, right: &Command) -> bool {
    if never_changes(left) && never_changes(right) {
        return false;
    }
    match (Parts::of(left), Parts::of(right)) {
        // Each reads and changes only its own fields (members), and a wrong type is the same for both. Removing the
        // last field also removes the key, but only commands on the whole key can see that.
        (Parts::Fields(left), Parts::Fields(right)) | (Parts::Members(left), Parts::Members(right)) => {
            left.iter().any(|name| right.contains(name))
        }
        _ => true,
    }
}

/// The part of a key that a command reads or changes.
enum Parts<'a> {
    Whole,
    Fields(Vec<&'a Bytes>),
    Members(Vec<&'a Bytes>),
}

impl<'a> Parts<'a> {
    fn of(command: &'a Command) -> Self {
        match command {
            Command::HSet { pairs, .. } => Self::Fields(pairs.iter().map(|(field, _)| field).collect()),
            Command::HGet { field, .. } => Self::Fields(vec![field]),
            Command::HDel { fields, .. } => Self::Fields(fields.iter().collect()),
            Command::SSet { members, .. } | Command::SDel { members, .. } => {
                Self::Members(members.iter().collect())
            }
            Command::SHas { member, .. } => Self::Members(vec![member]),
            Command::Set { .. }
            | Command::Get { .. }
            | Command::Del { .. }
            | Command::Cas { .. }
            | Command::Append { .. }
            | Command::HGetAll { .. }
            | Command::SMembers { .. }
            | Command::Exists { .. }
            | Command::Type { .. }
            | Command::Keys { .. } => Self::Whole,
        }
    }
}
