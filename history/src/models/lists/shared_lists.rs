//! A version of [`Lists`] for long histories. Most reads return a prefix of a longer read, so they can share
//! its memory.

use super::list_linearization;
use crate::models::{ListAccess, Lists, ListsAnswer};
use crate::{Decision, Effect, Model, OperationView, Value};
use std::ops::Deref;
use std::rc::Rc;

/// Behaves like [`Lists`], but its answers can share memory.
#[derive(Clone, Copy, Debug)]
pub struct SharedLists;

/// See [`ListsAnswer`].
pub type SharedAnswer = Box<[Option<Prefix>]>;

/// The first elements of a list.
#[derive(Clone, Debug, Eq)]
pub struct Prefix {
    list: Rc<[Value]>,
    length: usize,
}

impl Prefix {
    /// Shares the memory of `other` if that read starts with the same elements. Otherwise, replaces `other`
    /// with this read.
    pub fn share(&mut self, other: &mut Self) {
        if other.list.starts_with(self) { self.list = other.list.clone() } else { other.clone_from(self) }
    }
}

impl Deref for Prefix {
    type Target = [Value];

    fn deref(&self) -> &[Value] {
        &self.list[..self.length]
    }
}

impl PartialEq for Prefix {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

#[doc(hidden)]
impl SharedLists {
    pub fn answer_from(answer: ListsAnswer) -> SharedAnswer {
        let mut shared = Vec::with_capacity(answer.len());
        shared.extend(
            answer.into_iter().map(|read| read.map(|list| Prefix { length: list.len(), list: list.into() })),
        );
        shared.into()
    }
}

impl Model for SharedLists {
    type State = <Lists as Model>::State;
    type Command = Vec<ListAccess>;
    type Answer = SharedAnswer;

    fn initial(&self) -> Self::State {
        Lists.initial()
    }

    fn step(&self, state: &Self::State, command: &Self::Command) -> (SharedAnswer, Option<Self::State>) {
        let (answer, next) = Lists.step(state, command);
        (Self::answer_from(answer), next)
    }

    fn apply(&self, state: &mut Self::State, command: &Self::Command) -> SharedAnswer {
        Self::answer_from(Lists.apply(state, command))
    }

    fn fits(&self, seen: &SharedAnswer, given: &SharedAnswer) -> bool {
        list_linearization::fits(seen, given)
    }

    fn effect(&self, command: &Self::Command, answer: Option<&SharedAnswer>) -> Effect<Self::State> {
        // It only matters whether there is an answer.
        Lists.effect(command, answer.and(Some(&Vec::new())))
    }

    fn commute(&self, left: &Self::Command, right: &Self::Command) -> bool {
        Lists.commute(left, right)
    }

    fn decide<'a>(
        &self,
        start: &'a Self::State,
        operations: impl Iterator<Item = OperationView<'a, Self::Command, SharedAnswer>>,
    ) -> Option<Decision> {
        if start.is_empty() { list_linearization::decide(&operations.collect::<Vec<_>>()) } else { None }
    }

    fn describe(&self, command: &Self::Command, answer: Option<&SharedAnswer>) -> String {
        let copy = answer.map(|reads| reads.iter().map(|read| read.as_deref().map(<[_]>::to_vec)).collect());
        Lists.describe(command, copy.as_ref())
    }
}
