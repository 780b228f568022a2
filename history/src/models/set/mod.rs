//! A set of values.

mod growing_set;

use super::apply_to_copy;
use crate::{Decision, Effect, FieldEffect, Key, Model, Operation, OperationView, Value};
use std::collections::BTreeSet;

/// A set, which is empty at the start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Set {
    /// Whether each value can be checked on its own.
    is_split: bool,
}

/// What clients ask of a [`Set`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum SetCommand {
    /// Add a value. Returns whether it was new.
    Add(Value),
    /// Remove a value. Returns whether it was in the set.
    Remove(Value),
    /// Return whether a value is in the set.
    Contains(Value),
    /// Return all values.
    Read,
}

/// What a [`Set`] returns.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum SetAnswer {
    /// Yes or no.
    Bool(bool),
    /// All values.
    Values(BTreeSet<Value>),
}

impl SetCommand {
    /// The member that the command uses, or `None` if it uses all of them.
    fn member(&self) -> Option<&Value> {
        match self {
            Self::Add(member) | Self::Remove(member) | Self::Contains(member) => Some(member),
            Self::Read => None,
        }
    }
}

impl Set {
    /// Creates the model for this history. It checks each value separately, which is much faster, unless a
    /// [`SetCommand::Read`] or a [position](Operation::position) ties the values together.
    pub fn of(history: &[Operation<SetCommand, SetAnswer>]) -> Self {
        if history.iter().any(|operation| operation.position.is_some()) {
            return Self::default();
        }
        Self::split(history.iter().map(|operation| &operation.command))
    }

    /// Like `of`, given only the commands of a history without positions.
    #[doc(hidden)]
    pub fn split<'a>(mut commands: impl Iterator<Item = &'a SetCommand>) -> Self {
        Self { is_split: commands.all(|command| *command != SetCommand::Read) }
    }
}

impl Model for Set {
    type State = BTreeSet<Value>;
    type Command = SetCommand;
    type Answer = SetAnswer;

    fn initial(&self) -> BTreeSet<Value> {
        BTreeSet::new()
    }

    fn step(&self, state: &BTreeSet<Value>, command: &SetCommand) -> (SetAnswer, Option<BTreeSet<Value>>) {
        apply_to_copy(self, state, command)
    }

    fn apply(&self, state: &mut BTreeSet<Value>, command: &SetCommand) -> SetAnswer {
        match command {
            SetCommand::Add(value) => SetAnswer::Bool(state.insert(value.clone())),
            SetCommand::Remove(value) => SetAnswer::Bool(state.remove(value)),
            SetCommand::Contains(value) => SetAnswer::Bool(state.contains(value)),
            SetCommand::Read => SetAnswer::Values(state.clone()),
        }
    }

    fn key<'a>(&self, command: &'a SetCommand) -> Key<'a> {
        match command.member() {
            Some(member) if self.is_split => Key::Part(member.as_name()),
            _ => Key::Whole,
        }
    }

    fn commute(&self, left: &SetCommand, right: &SetCommand) -> bool {
        left.member().zip(right.member()).is_some_and(|(left, right)| left != right)
    }

    /// Each member is a field, whose value is the member itself while it is in the set.
    fn field_effect<'a>(
        &self,
        command: &'a SetCommand,
        answer: Option<&'a SetAnswer>,
    ) -> Option<FieldEffect<'a>> {
        let present = |member: &'a Value| (member, Some(member));
        let absent = |member: &'a Value| (member, None);
        let field = |member: &'a Value, is_in: bool| if is_in { present(member) } else { absent(member) };
        let reads = match (command, answer) {
            (_, None) => Vec::new(),
            (SetCommand::Add(member), Some(SetAnswer::Bool(is_new))) => vec![field(member, !is_new)],
            (_, Some(SetAnswer::Bool(is_in))) => vec![field(command.member()?, *is_in)],
            (SetCommand::Read, Some(SetAnswer::Values(members))) => members.iter().map(present).collect(),
            (_, Some(SetAnswer::Values(_))) => return None,
        };
        let writes = match command {
            _ if answer == Some(&SetAnswer::Bool(false)) => Vec::new(),
            SetCommand::Add(member) => vec![present(member)],
            SetCommand::Remove(member) => vec![absent(member)],
            SetCommand::Contains(_) | SetCommand::Read => Vec::new(),
        };
        Some(FieldEffect { reads, reads_all: matches!(answer, Some(SetAnswer::Values(_))), writes })
    }

    fn effect(&self, command: &SetCommand, answer: Option<&SetAnswer>) -> Effect<BTreeSet<Value>> {
        let value = match (command, answer) {
            (SetCommand::Read, Some(SetAnswer::Values(values))) => return Effect::Read(values.clone()),
            (SetCommand::Read, _) => return Effect::ReadAny,
            (SetCommand::Contains(value) | SetCommand::Add(value) | SetCommand::Remove(value), _) => value,
        };
        let is_read = matches!(command, SetCommand::Contains(_));
        let is_add = matches!(command, SetCommand::Add(_));
        if !self.is_split {
            return match answer {
                _ if is_read => Effect::ReadAny,
                Some(SetAnswer::Bool(false)) => Effect::ReadAny,
                None => Effect::Update,
                Some(_) => Effect::Any,
            };
        }
        // This part of the set holds this value or nothing. An addition leaves it in, and a removal leaves it out.
        let state = |is_in: bool| if is_in { BTreeSet::from([value.clone()]) } else { BTreeSet::new() };
        match answer {
            Some(SetAnswer::Bool(is_in)) if is_read => Effect::Read(state(*is_in)),
            Some(SetAnswer::Bool(true)) => Effect::Replace(state(!is_add), state(is_add)),
            Some(SetAnswer::Bool(false)) => Effect::Read(state(is_add)),
            Some(SetAnswer::Values(_)) => Effect::Any,
            None if is_read => Effect::ReadAny,
            None => Effect::Write(state(is_add)),
        }
    }

    fn decide<'a>(
        &self,
        start: &'a BTreeSet<Value>,
        operations: impl Iterator<Item = OperationView<'a, SetCommand, SetAnswer>>,
    ) -> Option<Decision> {
        if start.is_empty() { growing_set::decide(&operations.collect::<Vec<_>>()) } else { None }
    }

    fn describe(&self, command: &SetCommand, answer: Option<&SetAnswer>) -> String {
        let command = match command {
            SetCommand::Add(value) => format!("add {value}"),
            SetCommand::Remove(value) => format!("remove {value}"),
            SetCommand::Contains(value) => format!("contains {value}"),
            SetCommand::Read => "read".to_owned(),
        };
        match answer {
            None => command,
            Some(SetAnswer::Bool(answer)) => format!("{command}: {answer}"),
            Some(SetAnswer::Values(values)) => {
                let values: Vec<String> = values.iter().map(Value::to_string).collect();
                format!("{command} [{}]", values.join(" "))
            }
        }
    }
}
