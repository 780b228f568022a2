//! Many objects of one kind, each with a name.

use crate::{Decision, Effect, FieldEffect, Key, Model, OperationView, Value};

/// A system with one object of the kind `M` per key: `Keyed<Register>` is a key-value store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Keyed<M>(pub M);

/// A command on the object with this key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct KeyedCommand<C> {
    /// The key.
    pub key: Value,
    /// The command.
    pub command: C,
}

// Forgetting to forward a method would only make checking slow, so no test of a verdict would notice it.
#[deny(clippy::missing_trait_methods)]
impl<M: Model> Model for Keyed<M> {
    type State = M::State;
    type Command = KeyedCommand<M::Command>;
    type Answer = M::Answer;

    fn initial(&self) -> M::State {
        self.0.initial()
    }

    fn step(&self, state: &M::State, command: &Self::Command) -> (M::Answer, Option<M::State>) {
        self.0.step(state, &command.command)
    }

    fn fits(&self, seen: &M::Answer, given: &M::Answer) -> bool {
        self.0.fits(seen, given)
    }

    #[inline(always)]
    fn key<'a>(&self, command: &'a Self::Command) -> Key<'a> {
        let name = command.key.as_name();
        match self.0.key(&command.command) {
            Key::Whole => Key::Part(name),
            Key::Part(inner) => Key::Nested(name, inner),
            Key::Nested(..) => panic!("`Keyed` was applied three times: use one key for all levels"),
        }
    }

    #[inline(always)]
    fn effect(&self, command: &Self::Command, answer: Option<&M::Answer>) -> Effect<M::State> {
        self.0.effect(&command.command, answer)
    }

    fn may_lead(&self, from: &M::State, to: &M::State) -> bool {
        self.0.may_lead(from, to)
    }

    fn commute(&self, left: &Self::Command, right: &Self::Command) -> bool {
        self.0.commute(&left.command, &right.command)
    }

    fn field_effect<'a>(
        &self,
        command: &'a Self::Command,
        answer: Option<&'a M::Answer>,
    ) -> Option<FieldEffect<'a>> {
        self.0.field_effect(&command.command, answer)
    }

    fn decide<'a>(
        &self,
        start: &'a M::State,
        operations: impl Iterator<Item = OperationView<'a, Self::Command, M::Answer>>,
    ) -> Option<Decision>
    where
        Self: 'a,
    {
        self.0.decide(
            start,
            operations.map(|OperationView { command, answer, call, end, is_required }| OperationView {
                command: &command.command,
                answer,
                call,
                end,
                is_required,
            }),
        )
    }

    fn apply(&self, state: &mut M::State, command: &Self::Command) -> M::Answer {
        self.0.apply(state, &command.command)
    }

    fn describe(&self, command: &Self::Command, answer: Option<&M::Answer>) -> String {
        let description = self.0.describe(&command.command, answer);
        match &command.key {
            Value::Nil => description,
            key => format!("{key}: {description}"),
        }
    }
}
