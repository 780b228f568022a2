//! A queue.

mod queue_linearization;

use super::apply_to_copy;
use crate::{Decision, Effect, Model, OperationView, Value};
use std::collections::VecDeque;

/// A first-in, first-out queue, which starts empty.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Queue;

/// What clients ask of a [`Queue`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum QueueCommand {
    /// Add a value to the end.
    Enqueue(Value),
    /// Remove the first value and return it.
    Dequeue,
}

/// What a [`Queue`] returns.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum QueueAnswer {
    /// The value was added.
    Ok,
    /// The value that was removed.
    Value(Value),
    /// There was no value to remove.
    Empty,
}

impl Model for Queue {
    type State = VecDeque<Value>;
    type Command = QueueCommand;
    type Answer = QueueAnswer;

    fn initial(&self) -> VecDeque<Value> {
        VecDeque::new()
    }

    fn step(
        &self,
        queue: &VecDeque<Value>,
        command: &QueueCommand,
    ) -> (QueueAnswer, Option<VecDeque<Value>>) {
        apply_to_copy(self, queue, command)
    }

    fn apply(&self, queue: &mut VecDeque<Value>, command: &QueueCommand) -> QueueAnswer {
        match command {
            QueueCommand::Enqueue(value) => {
                queue.push_back(value.clone());
                QueueAnswer::Ok
            }
            QueueCommand::Dequeue => queue.pop_front().map_or(QueueAnswer::Empty, QueueAnswer::Value),
        }
    }

    fn effect(&self, command: &QueueCommand, answer: Option<&QueueAnswer>) -> Effect<VecDeque<Value>> {
        match (command, answer) {
            (QueueCommand::Enqueue(_), Some(QueueAnswer::Ok) | None) | (QueueCommand::Dequeue, None) => {
                Effect::Update
            }
            (QueueCommand::Dequeue, Some(QueueAnswer::Empty)) => Effect::Read(VecDeque::new()),
            _ => Effect::Any,
        }
    }

    fn decide<'a>(
        &self,
        start: &'a VecDeque<Value>,
        operations: impl Iterator<Item = OperationView<'a, QueueCommand, QueueAnswer>>,
    ) -> Option<Decision> {
        if start.is_empty() { queue_linearization::decide(operations) } else { None }
    }

    fn describe(&self, command: &QueueCommand, answer: Option<&QueueAnswer>) -> String {
        let command = match command {
            QueueCommand::Enqueue(value) => format!("enqueue {value}"),
            QueueCommand::Dequeue => "dequeue".to_owned(),
        };
        match answer {
            None | Some(QueueAnswer::Ok) => command,
            Some(QueueAnswer::Value(value)) => format!("{command} {value}"),
            Some(QueueAnswer::Empty) => format!("{command}: empty"),
        }
    }
}
