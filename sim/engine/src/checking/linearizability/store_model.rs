//! The key-value store as a model for the checker, with the facts about its commands that keep the search small.

use super::key_specification::{State, Step, depend, never_changes};
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::types::Bytes;
use seaworthy_history::{Effect, Key, Model, Name};

/// The store whose commands are [`Command`]s, except for KEYS.
#[derive(Clone, Copy, Debug)]
pub struct Store;

impl Model for Store {
    type State = State;
    type Command = Command;
    type Answer = Answer;

    fn initial(&self) -> State {
        State::Missing
    }

    #[inline]
    fn step(&self, state: &State, command: &Command) -> (Answer, Option<State>) {
        let Step { answer, next } = state.apply(command);
        (answer, next)
    }

    fn key<'a>(&self, command: &'a Command) -> Key<'a> {
        Key::Part(Name::Bytes(command.key()))
    }

    fn effect(&self, command: &Command, answer: Option<&Answer>) -> Effect<State> {
        use Command::{Cas, Del, Exists, Get, HDel, HGetAll, SDel, SMembers, SSet, Set, Type};
        let string = |value: &Bytes| State::String(value.clone());
        // `state` is the only one that could give the answer. A malformed answer, such as an unsorted list, fits no state.
        let read = |state: State| {
            if Some(&state.apply(command).answer) == answer { Effect::Read(state) } else { Effect::ReadAny }
        };
        match (command, answer) {
            (Set { value, .. }, Some(Answer::Ok) | None) => Effect::Write(string(value)),
            (Cas { expected, new, .. }, Some(Answer::Ok) | None) => {
                Effect::Replace(expected.as_ref().map_or(State::Missing, string), string(new))
            }
            (Del { .. }, None) => Effect::Write(State::Missing),
            (Del { .. }, Some(Answer::Integer(1))) => Effect::ConditionalWrite(State::Missing),
            (Get { .. } | Cas { .. }, Some(Answer::Value(value))) => read(string(value)),
            (HGetAll { .. }, Some(Answer::Pairs(pairs))) if !pairs.is_empty() => {
                read(State::Hash(pairs.iter().cloned().collect()))
            }
            (SMembers { .. }, Some(Answer::Members(members))) if !members.is_empty() => {
                read(State::Set(members.iter().cloned().collect()))
            }
            // Each of these commands has an answer that it gives only for a missing key.
            (
                Get { .. }
                | Cas { .. }
                | Del { .. }
                | Exists { .. }
                | Type { .. }
                | HGetAll { .. }
                | SMembers { .. },
                Some(_),
            ) => read(State::Missing),
            (HDel { .. } | SSet { .. } | SDel { .. }, Some(Answer::Integer(0)))
            | (_, Some(Answer::WrongType { .. } | Answer::TooLarge)) => Effect::ReadAny,
            _ if never_changes(command) => Effect::ReadAny,
            _ => Effect::Any,
        }
    }

    /// Of the commands in question, only APPEND changes a STRING.
    fn may_lead(&self, from: &State, to: &State) -> bool {
        match from {
            State::String(start) => matches!(to, State::String(long) if long.starts_with(start)),
            State::Missing | State::Hash(_) | State::Set(_) => true,
        }
    }

    fn commute(&self, left: &Command, right: &Command) -> bool {
        !depend(left, right)
    }

    fn describe(&self, command: &Command, answer: Option<&Answer>) -> String {
        match answer {
            Some(answer) => format!("{command} ⇨ {answer}"),
            None => command.to_string(),
        }
    }
}
