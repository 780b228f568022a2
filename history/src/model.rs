//! The specification of a system: the right answers if operations ran one after another.

use crate::{Name, Value};
use std::fmt::Debug;
use std::hash::Hash;

/// A system as one client would see it if there were no other clients.
///
/// Two methods are required. The others have defaults that are always correct. Most of them make the checker faster:
/// try [`key`](Model::key) first.
///
/// ```
/// use seaworthy_history::Model;
///
/// /// A number that clients can read and increase. Both return it.
/// struct Counter;
///
/// #[derive(Clone, Debug, PartialEq, Eq)]
/// enum Command { Get, Add(i64) }
///
/// impl Model for Counter {
///     type State = i64;
///     type Command = Command;
///     type Answer = i64;
///
///     fn initial(&self) -> i64 {
///         0
///     }
///
///     fn step(&self, state: &i64, command: &Command) -> (i64, Option<i64>) {
///         match command {
///             Command::Get => (*state, None),
///             Command::Add(number) => (state + number, Some(state + number)),
///         }
///     }
/// }
/// ```
pub trait Model {
    /// What the system stores. If histories are split by [`key`](Model::key), this is the state of one key.
    type State: Clone + Eq + Hash + Debug;
    /// What clients ask for.
    type Command: Clone + Eq + Debug;
    /// What the system returns.
    type Answer: Clone + Eq + Debug;

    /// The state before the first operation.
    fn initial(&self) -> Self::State;

    /// The answer to a command in a state, and the state after it; `None` if the command does not change the state.
    /// Every command must have an answer in every state: an error is an answer too.
    fn step(&self, state: &Self::State, command: &Self::Command) -> (Self::Answer, Option<Self::State>);

    /// Whether the history can contain the answer `seen` if the answer was `given`. They are equal unless the history
    /// contains only a part of each answer.
    fn fits(&self, seen: &Self::Answer, given: &Self::Answer) -> bool {
        seen == given
    }

    /// The part of the system that a command uses. Parts are checked one by one, which is much faster. So no command
    /// may read or change two of them, and each part starts in the initial state.
    fn key<'a>(&self, command: &'a Self::Command) -> Key<'a> {
        let _ = command;
        Key::Whole
    }

    /// How a command with this answer uses the state. `None` stands for an answer that is not known. The checker trusts
    /// the result: a wrong one can make its verdict wrong.
    fn effect(&self, command: &Self::Command, answer: Option<&Self::Answer>) -> Effect<Self::State> {
        let _ = (command, answer);
        Effect::Any
    }

    /// Whether any number of commands whose effect is [`Effect::Update`] or [`Effect::Any`] could lead from one state to
    /// another one. It may return true if that is not known.
    fn may_lead(&self, from: &Self::State, to: &Self::State) -> bool {
        let _ = (from, to);
        true
    }

    /// Whether two commands give the same answers and the same state in both orders, from every state. It may return false
    /// if that is not known.
    fn commute(&self, left: &Self::Command, right: &Self::Command) -> bool {
        let _ = (left, right);
        false
    }

    /// For a state that consists of many fields: what a command with this answer reads and writes. If all operations have
    /// such a description, the checker uses it instead of [`step`](Model::step), and never copies a state.
    fn field_effect<'a>(
        &self,
        command: &'a Self::Command,
        answer: Option<&'a Self::Answer>,
    ) -> Option<FieldEffect<'a>> {
        let _ = (command, answer);
        None
    }

    /// Decides the operations on one part with an algorithm of this model. They are sorted by call, and the state before
    /// them is `start`. `None` leaves them to the general search.
    fn decide<'a>(
        &self,
        start: &'a Self::State,
        operations: impl Iterator<Item = OperationView<'a, Self::Command, Self::Answer>>,
    ) -> Option<Decision>
    where
        Self: 'a,
    {
        let _ = (start, operations);
        None
    }

    /// Like [`step`](Model::step), but changes the state in place, which is faster for a large state.
    fn apply(&self, state: &mut Self::State, command: &Self::Command) -> Self::Answer {
        let (answer, next) = self.step(state, command);
        if let Some(next) = next {
            *state = next;
        }
        answer
    }

    /// A command and its answer for the reader of an explanation. `None` stands for an answer that is not known.
    fn describe(&self, command: &Self::Command, answer: Option<&Self::Answer>) -> String {
        match answer {
            Some(answer) => format!("{command:?} -> {answer:?}"),
            None => format!("{command:?}"),
        }
    }
}

/// Names a part of the system.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Key<'a> {
    /// The system has no parts.
    Whole,
    /// A part, such as one key of a key-value store.
    Part(Name<'a>),
    /// A part of a part, such as a member of the set at a key.
    Nested(Name<'a>, Name<'a>),
}

/// How an operation uses the state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect<S> {
    /// It changes nothing, and this answer is possible in this state only.
    Read(S),
    /// It changes nothing, and this answer is possible in every state except this one.
    ReadOther(S),
    /// It changes nothing.
    ReadAny,
    /// This answer is possible in every state, and the state after it is always this one.
    Write(S),
    /// This answer is possible in some states, and the state after it is always this one.
    ConditionalWrite(S),
    /// This answer is possible in the first state only, and the state after it is the second one. If the answer is not
    /// known: in all states except the first one, the command changes nothing.
    Replace(S, S),
    /// This answer is possible in every state, and the state after it depends on the one before it.
    Update,
    /// Something else, or not known.
    Any,
}

impl<S: Eq> Effect<S> {
    /// Whether the operation changes nothing.
    pub(crate) fn is_read(&self) -> bool {
        match self {
            Self::Read(_) | Self::ReadOther(_) | Self::ReadAny => true,
            Self::Replace(from, to) => from == to,
            Self::Write(_) | Self::ConditionalWrite(_) | Self::Update | Self::Any => false,
        }
    }

    /// The same effect on states of another type.
    pub(crate) fn map<T>(self, convert: impl Fn(S) -> T) -> Effect<T> {
        match self {
            Self::Read(state) => Effect::Read(convert(state)),
            Self::ReadOther(state) => Effect::ReadOther(convert(state)),
            Self::ReadAny => Effect::ReadAny,
            Self::Write(state) => Effect::Write(convert(state)),
            Self::ConditionalWrite(state) => Effect::ConditionalWrite(convert(state)),
            Self::Replace(from, to) => Effect::Replace(convert(from), convert(to)),
            Self::Update => Effect::Update,
            Self::Any => Effect::Any,
        }
    }

    /// Whether the state after the operation is the same in every order that gives its answer.
    pub(crate) fn determines_state(&self) -> bool {
        matches!(self, Self::Read(_) | Self::Write(_) | Self::ConditionalWrite(_) | Self::Replace(..))
    }
}

/// The fields that an operation reads and writes, each with a value. `None` stands for the initial value of a field.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FieldEffect<'a> {
    /// The answer is possible exactly if the fields have these values before the operation.
    pub reads: Vec<(&'a Value, Option<&'a Value>)>,
    /// Whether the answer also requires that all other fields have their initial value.
    pub reads_all: bool,
    /// The values after the operation, at most one per field. Other fields do not change.
    pub writes: Vec<(&'a Value, Option<&'a Value>)>,
}

/// An operation as [`Model::decide`] sees it.
#[derive(Debug)]
pub struct OperationView<'a, C, A> {
    /// What the client asked for.
    pub command: &'a C,
    /// The answer that it must give if it takes effect; `None` if that is not known.
    pub answer: Option<&'a A>,
    /// The earliest time at which it can take effect.
    pub call: u64,
    /// The latest time at which it can take effect; [`u64::MAX`] if there is none.
    pub end: u64,
    /// Whether an order must contain it.
    pub is_required: bool,
}

/// The result of [`Model::decide`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Decision {
    /// This order gives all answers. The operations are numbered from 0.
    Order(Vec<u32>),
    /// No order gives all answers.
    NoOrder,
}
