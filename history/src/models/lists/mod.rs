//! Lists that transactions append to and read.

mod list_linearization;
mod shared_lists;

pub use shared_lists::{SharedAnswer, SharedLists};

use super::apply_to_copy;
use crate::{Decision, Effect, Model, OperationView, Value};
use std::collections::BTreeMap;

/// A collection of named lists, all initially empty. A transaction atomically appends to some lists and reads others,
/// so a history is linearizable if and only if it is strictly serializable.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lists;

/// A part of a transaction on [`Lists`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ListAccess {
    /// Return the elements of this list.
    Read(Value),
    /// Add the second value to the end of the list that the first one names.
    Append(Value, Value),
}

/// The result of a transaction on [`Lists`]. It has one item for each read, which is `None` if the history didn't
/// record it.
pub type ListsAnswer = Vec<Option<Vec<Value>>>;

impl ListAccess {
    #[doc(hidden)]
    pub fn list(&self) -> &Value {
        match self {
            Self::Read(list) | Self::Append(list, _) => list,
        }
    }

    #[doc(hidden)]
    pub fn is_read(&self) -> bool {
        matches!(self, Self::Read(_))
    }
}

impl Model for Lists {
    /// The lists that are not empty.
    type State = BTreeMap<Value, Vec<Value>>;
    type Command = Vec<ListAccess>;
    type Answer = ListsAnswer;

    fn initial(&self) -> Self::State {
        BTreeMap::new()
    }

    fn step(&self, state: &Self::State, command: &Vec<ListAccess>) -> (ListsAnswer, Option<Self::State>) {
        apply_to_copy(self, state, command)
    }

    fn apply(&self, state: &mut Self::State, command: &Vec<ListAccess>) -> ListsAnswer {
        let mut answer = Vec::new();
        for access in command {
            match access {
                ListAccess::Read(list) => answer.push(Some(state.get(list).cloned().unwrap_or_default())),
                ListAccess::Append(list, element) => {
                    state.entry(list.clone()).or_default().push(element.clone())
                }
            }
        }
        answer
    }

    fn fits(&self, seen: &ListsAnswer, given: &ListsAnswer) -> bool {
        list_linearization::fits(seen, given)
    }

    fn effect(&self, command: &Vec<ListAccess>, answer: Option<&ListsAnswer>) -> Effect<Self::State> {
        match answer {
            _ if command.iter().all(ListAccess::is_read) => Effect::ReadAny,
            None => Effect::Update,
            Some(_) => Effect::Any,
        }
    }

    fn commute(&self, left: &Vec<ListAccess>, right: &Vec<ListAccess>) -> bool {
        let commute = |left: &ListAccess, right: &ListAccess| {
            (left.is_read() && right.is_read()) || left.list() != right.list()
        };
        left.iter().all(|left| right.iter().all(|right| commute(left, right)))
    }

    fn decide<'a>(
        &self,
        start: &'a Self::State,
        operations: impl Iterator<Item = OperationView<'a, Vec<ListAccess>, ListsAnswer>>,
    ) -> Option<Decision> {
        if start.is_empty() { list_linearization::decide(&operations.collect::<Vec<_>>()) } else { None }
    }

    fn describe(&self, command: &Vec<ListAccess>, answer: Option<&ListsAnswer>) -> String {
        let mut reads = answer.into_iter().flatten();
        let name = |list: &Value| if *list == Value::Nil { String::new() } else { format!(" {list}") };
        let accesses = command.iter().map(|access| match access {
            ListAccess::Append(list, element) => format!("append{} {element}", name(list)),
            ListAccess::Read(list) => match reads.next() {
                Some(Some(elements)) => {
                    format!("read{} {}", name(list), Value::list(elements.iter().cloned()))
                }
                _ => format!("read{}", name(list)),
            },
        });
        accesses.collect::<Vec<_>>().join(", ")
    }
}
