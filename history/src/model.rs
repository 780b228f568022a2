//! The [`Model`] trait, which specifies the answers that a system would give if its operations ran one at a time.

use crate::{Name, Value};
use std::fmt::Debug;
use std::hash::Hash;

/// A sequential specification: how the system would behave if it had only one client.
///
/// You only need to implement two methods. The rest have defaults that are always correct, and most of them exist to
/// speed up the checker. If checking is slow, start with [`key`](Model::key).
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

    /// Returns the answer to a command and the resulting state, or `None` for the state if it is unchanged. Every
    /// command must have an answer in every state, so treat errors as answers too.
    fn step(&self, state: &Self::State, command: &Self::Command) -> (Self::Answer, Option<Self::State>);

    /// Returns whether the recorded answer `seen` is consistent with the model's answer `given`. The default compares
    /// them for equality. Override it if the history records only part of each answer.
    fn fits(&self, seen: &Self::Answer, given: &Self::Answer) -> bool {
        seen == given
    }

    /// Returns the part of the system that a command uses. Parts are checked independently, which is much faster. No
    /// command may read or change more than one part, and each part starts in the initial state.
    fn key<'a>(&self, command: &'a Self::Command) -> Key<'a> {
        let _ = command;
        Key::Whole
    }

    /// Describes how a command with this answer uses the state. `answer` is `None` if it is unknown. The checker trusts
    /// this result, so a mistake here can produce a wrong verdict.
    fn effect(&self, command: &Self::Command, answer: Option<&Self::Answer>) -> Effect<Self::State> {
        let _ = (command, answer);
        Effect::Any
    }

    /// Returns whether some sequence of [`Effect::Update`] and [`Effect::Any`] commands could lead from one state to
    /// the other. It is always safe to return true.
    fn may_lead(&self, from: &Self::State, to: &Self::State) -> bool {
        let _ = (from, to);
        true
    }

    /// Returns whether two commands produce the same answers and state in either order, from every state. It is always
    /// safe to return false.
    fn commute(&self, left: &Self::Command, right: &Self::Command) -> bool {
        let _ = (left, right);
        false
    }

    /// Describes which fields a command with this answer reads and writes, for a state that consists of many fields. If
    /// every operation has such a description, the checker uses it instead of [`step`](Model::step), and never copies
    /// the state.
    fn field_effect<'a>(
        &self,
        command: &'a Self::Command,
        answer: Option<&'a Self::Answer>,
    ) -> Option<FieldEffect<'a>> {
        let _ = (command, answer);
        None
    }

    /// Checks one part's operations with an algorithm that is specific to this model. The operations are sorted by call
    /// time, and begin in the state `start`. Return `None` to fall back on the general search.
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

    /// Formats a command and its answer for an explanation. `answer` is `None` if it is unknown.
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
    /// The operation changes nothing, and its answer is only possible in this state.
    Read(S),
    /// The operation changes nothing, and its answer is possible in every state except this one.
    ReadOther(S),
    /// The operation changes nothing, and nothing more is known about it.
    ReadAny,
    /// The answer is possible in every state, and the operation always results in this state.
    Write(S),
    /// The answer is possible in some states, and the operation always results in this state.
    ConditionalWrite(S),
    /// The answer is only possible in the first state, and the operation results in the second. If the answer is
    /// unknown, the command must change nothing in any other state.
    Replace(S, S),
    /// The answer is possible in every state, and the resulting state depends on the previous one.
    Update,
    /// The operation has some other effect, or its effect is unknown.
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

    /// Converts the effect's states to another type.
    #[doc(hidden)]
    pub fn map<T>(self, convert: impl Fn(S) -> T) -> Effect<T> {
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
    /// The answer is possible if and only if the fields have these values before the operation.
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
    /// The answer that the operation must give if it takes effect, or `None` if it is unknown.
    pub answer: Option<&'a A>,
    /// The earliest time at which the operation can take effect.
    pub call: u64,
    /// The latest time at which the operation can take effect, or [`u64::MAX`] if there is no limit.
    pub end: u64,
    /// Whether every valid order must include this operation.
    pub is_required: bool,
}

/// The result of [`Model::decide`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Decision {
    /// This order explains every answer. The operations are numbered from 0.
    Order(Vec<u32>),
    /// No order explains every answer.
    NoOrder,
}
