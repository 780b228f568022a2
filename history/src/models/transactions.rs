//! Registers that are read and written together.

use super::apply_to_copy;
use crate::{Effect, FieldEffect, Key, Model, Name, Operation, Value};
use std::collections::BTreeMap;

/// A collection of named registers, which transactions read and write atomically.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transactions {
    #[doc(hidden)]
    pub initial: Value,
    /// The group in which each register is checked. This is empty if all registers are checked together.
    groups: BTreeMap<Value, u64>,
}

/// The accesses of one transaction, which happen in this order.
pub type Transaction = Vec<Access>;

/// The result of a transaction. It has one item for each read, which is `None` if the history didn't record it.
pub type TransactionAnswer = Vec<Option<Value>>;

/// A part of a transaction.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Access {
    /// Return the value of this register.
    Read(Value),
    /// Set the register that the first value names to the second value.
    Write(Value, Value),
}

impl Transactions {
    /// A model in which each register has this value at the start.
    pub fn new(initial: Value) -> Self {
        Self { initial, groups: BTreeMap::new() }
    }

    /// Creates the model for this history, with every register set to `initial`. Registers that no transaction ties
    /// together are checked separately, which is much faster. [Positions](Operation::position) tie all the registers
    /// together.
    pub fn of(initial: Value, history: &[Operation<Transaction, TransactionAnswer>]) -> Self {
        if history.iter().any(|operation| operation.position.is_some()) {
            return Self::new(initial);
        }
        Self::new(initial).split(history.iter().map(|operation| &operation.command))
    }

    /// Like `of`, given only the commands of a history without positions.
    #[doc(hidden)]
    pub fn split<'a>(self, commands: impl Iterator<Item = &'a Transaction> + Clone) -> Self {
        let mut groups = BTreeMap::new();
        for command in commands.clone() {
            for access in command {
                let next = groups.len() as u64;
                groups.entry(access.register().clone()).or_insert(next);
            }
        }
        // Union-find: joins the groups of all registers of a transaction.
        let mut parents: Vec<u64> = (0..groups.len() as u64).collect();
        for command in commands {
            let mut members = command.iter().map(|access| groups[access.register()]);
            let Some(first) = members.next() else { continue };
            for member in members {
                let first_root = root(&mut parents, first);
                let member_root = root(&mut parents, member);
                parents[member_root as usize] = first_root;
            }
        }
        for group in groups.values_mut() {
            *group = root(&mut parents, *group);
        }
        Self { groups, ..self }
    }
}

/// Finds the representative of `member`'s group, and compresses the path to it.
fn root(parents: &mut [u64], mut member: u64) -> u64 {
    while parents[member as usize] != member {
        parents[member as usize] = parents[parents[member as usize] as usize];
        member = parents[member as usize];
    }
    member
}

impl Access {
    /// The register that this access uses.
    fn register(&self) -> &Value {
        match self {
            Self::Read(register) | Self::Write(register, _) => register,
        }
    }
}

impl Model for Transactions {
    /// The registers that do not have the initial value.
    type State = BTreeMap<Value, Value>;
    type Command = Transaction;
    type Answer = TransactionAnswer;

    fn initial(&self) -> Self::State {
        BTreeMap::new()
    }

    fn step(&self, state: &Self::State, command: &Transaction) -> (TransactionAnswer, Option<Self::State>) {
        apply_to_copy(self, state, command)
    }

    fn apply(&self, state: &mut Self::State, command: &Transaction) -> TransactionAnswer {
        let mut answer = Vec::new();
        for access in command {
            match access {
                Access::Read(register) => {
                    answer.push(Some(state.get(register).unwrap_or(&self.initial).clone()))
                }
                Access::Write(register, value) if *value == self.initial => {
                    state.remove(register);
                }
                Access::Write(register, value) => {
                    state.insert(register.clone(), value.clone());
                }
            }
        }
        answer
    }

    fn fits(&self, seen: &TransactionAnswer, given: &TransactionAnswer) -> bool {
        seen.len() == given.len()
            && seen.iter().zip(given).all(|(seen, given)| seen.is_none() || seen == given)
    }

    fn key<'a>(&self, command: &'a Transaction) -> Key<'a> {
        let group = command.first().and_then(|access| self.groups.get(access.register()));
        group.map_or(Key::Whole, |group| Key::Part(Name::Number(*group)))
    }

    fn effect(&self, command: &Transaction, answer: Option<&TransactionAnswer>) -> Effect<Self::State> {
        let has_write = command.iter().any(|access| matches!(access, Access::Write(..)));
        if !has_write {
            return Effect::ReadAny;
        }
        let has_recorded_read = answer.is_some_and(|reads| reads.iter().any(Option::is_some));
        if has_recorded_read { Effect::Any } else { Effect::Update }
    }

    fn commute(&self, left: &Transaction, right: &Transaction) -> bool {
        let commute = |left: &Access, right: &Access| {
            matches!((left, right), (Access::Read(_), Access::Read(_))) || left.register() != right.register()
        };
        left.iter().all(|left| right.iter().all(|right| commute(left, right)))
    }

    fn field_effect<'a>(
        &self,
        command: &'a Transaction,
        answer: Option<&'a TransactionAnswer>,
    ) -> Option<FieldEffect<'a>> {
        let field =
            |register: &'a Value, value: &'a Value| (register, (*value != self.initial).then_some(value));
        let mut answers = answer.map(|answer| answer.iter());
        let mut effect = FieldEffect::default();
        for access in command {
            let written = effect.writes.iter_mut().find(|(register, _)| *register == access.register());
            match (access, written) {
                (Access::Write(register, value), Some(written)) => *written = field(register, value),
                (Access::Write(register, value), None) => effect.writes.push(field(register, value)),
                (Access::Read(register), written) => {
                    let Some(answers) = &mut answers else { continue };
                    // Give up if the answer has too few reads, and skip a read that wasn't recorded.
                    let Some(value) = answers.next()? else { continue };
                    match (field(register, value), written) {
                        (read, None) => effect.reads.push(read),
                        (read, Some(written)) if read == *written => {}
                        // The transaction missed its own write. Requiring two values of one register makes
                        // the answer impossible.
                        (read, Some(written)) => effect.reads.extend([read, *written]),
                    }
                }
            }
        }
        let has_too_many_reads = answers.is_some_and(|rest| 0 < rest.len());
        if has_too_many_reads { None } else { Some(effect) }
    }

    fn describe(&self, command: &Transaction, answer: Option<&TransactionAnswer>) -> String {
        let mut reads = answer.into_iter().flatten();
        let accesses = command.iter().map(|access| match access {
            Access::Write(register, value) => format!("write {register} {value}"),
            Access::Read(register) => match reads.next() {
                Some(Some(value)) => format!("read {register} {value}"),
                _ => format!("read {register}"),
            },
        });
        accesses.collect::<Vec<_>>().join(", ")
    }
}
