//! What the events of a file mean for each model.

use super::event::{Event, Function};
use super::mistake::Mistake;
use super::parsed_value::Data;
use crate::models::{
    Access, Hash, HashAnswer, HashCommand, Keyed, KeyedCommand, Lock, LockAnswer, LockCommand, Queue,
    QueueAnswer, QueueCommand, Register, RegisterAnswer, RegisterCommand, Set, SetAnswer, SetCommand,
    Transaction, TransactionAnswer, Transactions,
};
use crate::{Model, Value};

/// A model whose operations can be read from files.
pub trait Recorded: Model {
    /// Whether a list can be the answer of a read. Otherwise a list of two is a key with its value: tests that use
    /// `jepsen.independent` write them so.
    const READS_LISTS: bool = false;

    /// The command of an operation that starts.
    ///
    /// # Errors
    /// If the model has no such command, or its argument is wrong.
    fn command(event: &Event<'_>) -> Result<Self::Command, Mistake>;

    /// The answer of an operation that took effect; `None` if the history does not contain it.
    ///
    /// # Errors
    /// If the command cannot have such an answer.
    fn answer(command: &Self::Command, event: &Event<'_>) -> Result<Option<Self::Answer>, Mistake>;
}

impl Recorded for Register {
    #[inline(always)]
    fn command(event: &Event<'_>) -> Result<RegisterCommand, Mistake> {
        Ok(match event.function {
            Function::Read => RegisterCommand::Read,
            Function::Write => RegisterCommand::Write(value(event)?),
            Function::Delete => RegisterCommand::Write(Value::Nil),
            Function::Append => RegisterCommand::Append(value(event)?.text().as_ref().into()),
            Function::CompareAndSet => {
                let (expected, new) = event.value.as_ref().and_then(Data::to_pair).ok_or_else(|| {
                    let help = "write the expected value and the new one, such as [1 2]";
                    Mistake::new(event.places.value, "a compare-and-set has two values", help)
                })?;
                RegisterCommand::CompareAndSet(expected, new)
            }
            _ => {
                return Err(other_model(
                    event,
                    "a register has `read`, `write`, `cas`, `append` and `delete`",
                ));
            }
        })
    }

    #[inline(always)]
    fn answer(command: &RegisterCommand, event: &Event<'_>) -> Result<Option<RegisterAnswer>, Mistake> {
        match (command, event.function, &event.value) {
            (RegisterCommand::Read, Function::Read, None) => Err(missing_answer(event)),
            (RegisterCommand::Read, Function::Read, Some(Data::Nil)) if event.is_nil_unknown => Ok(None),
            (RegisterCommand::Read, Function::Read, Some(_)) => {
                Ok(Some(RegisterAnswer::Value(value(event)?)))
            }
            (RegisterCommand::CompareAndSet(..), Function::CompareAndSet, value) => match value {
                // Some tests repeat the two values.
                None | Some(Data::Nil | Data::List(_) | Data::Boolean(true)) => Ok(Some(RegisterAnswer::Ok)),
                Some(Data::Boolean(false)) => Ok(Some(RegisterAnswer::Differs)),
                Some(_) => {
                    let help = "write true if the value was replaced, and false if it was another one";
                    Err(Mistake::new(event.places.value, "a compare-and-set has no such answer", help))
                }
            },
            (RegisterCommand::Write(_), Function::Write | Function::Delete, _)
            | (RegisterCommand::Append(_), Function::Append, _) => Ok(Some(RegisterAnswer::Ok)),
            _ => Err(other_command(event)),
        }
    }
}

impl Recorded for Lock {
    /// The owner is not used: some tests write it at the start only, and others write the process.
    fn command(event: &Event<'_>) -> Result<LockCommand, Mistake> {
        match event.function {
            Function::Acquire => Ok(LockCommand::Acquire(Value::Nil)),
            Function::Release => Ok(LockCommand::Release(Value::Nil)),
            _ => Err(other_model(event, "a lock has `acquire` and `release`")),
        }
    }

    fn answer(command: &LockCommand, event: &Event<'_>) -> Result<Option<LockAnswer>, Mistake> {
        match (command, event.function) {
            (LockCommand::Acquire(_), Function::Acquire) | (LockCommand::Release(_), Function::Release) => {
                let is_refused = event.value == Some(Data::Boolean(false));
                Ok(Some(if is_refused { LockAnswer::Refused } else { LockAnswer::Ok }))
            }
            _ => Err(other_command(event)),
        }
    }
}

impl Recorded for Set {
    const READS_LISTS: bool = true;

    fn command(event: &Event<'_>) -> Result<SetCommand, Mistake> {
        Ok(match event.function {
            Function::Add => SetCommand::Add(value(event)?),
            Function::Remove => SetCommand::Remove(value(event)?),
            Function::Contains => SetCommand::Contains(value(event)?),
            Function::Read => SetCommand::Read,
            _ => return Err(other_model(event, "a set has `add`, `remove`, `contains` and `read`")),
        })
    }

    fn answer(command: &SetCommand, event: &Event<'_>) -> Result<Option<SetAnswer>, Mistake> {
        match (command, event.function, &event.value) {
            (SetCommand::Read, Function::Read, Some(Data::List(members))) => {
                let members: Option<_> = members.iter().map(Data::to_value).collect();
                let help = "write the members as numbers or texts";
                let wrong = || Mistake::new(event.places.value, "a list cannot be the member of a set", help);
                Ok(Some(SetAnswer::Values(members.ok_or_else(wrong)?)))
            }
            (SetCommand::Read, Function::Read, None)
            | (SetCommand::Contains(_), Function::Contains, None) => Err(missing_answer(event)),
            (SetCommand::Read, Function::Read, Some(Data::Nil)) => Ok(None),
            (SetCommand::Read, Function::Read, Some(_)) => {
                Err(Mistake::new(event.places.value, "this is not a set", "write all members in a list"))
            }
            (
                SetCommand::Contains(_),
                Function::Contains,
                Some(Data::Integer(_) | Data::Text(_) | Data::List(_)),
            ) => {
                Err(Mistake::new(event.places.value, "`contains` has no such answer", "write true or false"))
            }
            // Redis answers with 1 or 0. That cannot be told from a repeated member if the member is 1 or 0.
            (SetCommand::Add(member), Function::Add, Some(answer))
            | (SetCommand::Remove(member), Function::Remove, Some(answer))
                if answer
                    .to_value()
                    .is_some_and(|answer| matches!(answer, Value::Integer(_)) && answer != *member) =>
            {
                let help = "write true or false for whether the set changed, or repeat the member";
                Err(Mistake::new(event.places.value, "this number is not the member", help))
            }
            (SetCommand::Add(_), Function::Add, answer)
            | (SetCommand::Remove(_), Function::Remove, answer)
            | (SetCommand::Contains(_), Function::Contains, answer) => Ok(match answer {
                Some(Data::Boolean(answer)) => Some(SetAnswer::Bool(*answer)),
                // Most tests repeat the member.
                _ => None,
            }),
            _ => Err(other_command(event)),
        }
    }
}

impl Recorded for Hash {
    fn command(event: &Event<'_>) -> Result<HashCommand, Mistake> {
        Ok(match event.function {
            Function::HashSet => {
                let (field, value) = event.value.as_ref().and_then(Data::to_pair).ok_or_else(|| {
                    Mistake::new(
                        event.places.value,
                        "`hset` has a field and a value",
                        "write both, such as [f 1]",
                    )
                })?;
                HashCommand::Set(field, value)
            }
            Function::HashDelete => HashCommand::Set(value(event)?, Value::Nil),
            Function::HashGet => HashCommand::Get(value(event)?),
            Function::HashGetAll => HashCommand::GetAll,
            _ => return Err(other_model(event, "a hash has `hset`, `hget`, `hdel` and `hgetall`")),
        })
    }

    fn answer(command: &HashCommand, event: &Event<'_>) -> Result<Option<HashAnswer>, Mistake> {
        match (command, event.function, &event.value) {
            (HashCommand::Set(..), Function::HashSet | Function::HashDelete, _) => Ok(Some(HashAnswer::Ok)),
            (HashCommand::Get(_), Function::HashGet, None)
            | (HashCommand::GetAll, Function::HashGetAll, None) => Err(missing_answer(event)),
            (HashCommand::Get(_), Function::HashGet, Some(_)) => Ok(Some(HashAnswer::Value(value(event)?))),
            (HashCommand::GetAll, Function::HashGetAll, Some(answer)) => {
                let fields = match answer {
                    Data::List(pairs) => pairs.iter().map(Data::to_pair).collect(),
                    _ => None,
                };
                let help = "write a map, or a list of fields with their values, such as [[f 1] [g 2]]";
                let wrong = || Mistake::new(event.places.value, "this is not a hash", help);
                Ok(Some(HashAnswer::Fields(fields.ok_or_else(wrong)?)))
            }
            _ => Err(other_command(event)),
        }
    }
}

impl Recorded for Queue {
    fn command(event: &Event<'_>) -> Result<QueueCommand, Mistake> {
        match event.function {
            Function::Enqueue => Ok(QueueCommand::Enqueue(value(event)?)),
            Function::Dequeue => Ok(QueueCommand::Dequeue),
            _ => Err(other_model(event, "a queue has `enqueue` and `dequeue`")),
        }
    }

    fn answer(command: &QueueCommand, event: &Event<'_>) -> Result<Option<QueueAnswer>, Mistake> {
        match (command, event.function, &event.value) {
            (QueueCommand::Enqueue(_), Function::Enqueue, _) => Ok(Some(QueueAnswer::Ok)),
            (QueueCommand::Dequeue, Function::Dequeue, None) => Err(missing_answer(event)),
            (QueueCommand::Dequeue, Function::Dequeue, Some(Data::Nil)) => Ok(Some(QueueAnswer::Empty)),
            (QueueCommand::Dequeue, Function::Dequeue, Some(_)) => {
                Ok(Some(QueueAnswer::Value(value(event)?)))
            }
            _ => Err(other_command(event)),
        }
    }
}

impl Recorded for Transactions {
    const READS_LISTS: bool = true;

    fn command(event: &Event<'_>) -> Result<Transaction, Mistake> {
        if event.function != Function::Transaction {
            return Err(other_model(event, "transactions have the operation `txn`"));
        }
        let access = |(function, key, value)| match function {
            Function::Read => Access::Read(key),
            _ => Access::Write(key, value),
        };
        Ok(accesses(event)?.into_iter().map(access).collect())
    }

    fn answer(command: &Transaction, event: &Event<'_>) -> Result<Option<TransactionAnswer>, Mistake> {
        if event.value.is_none() {
            let has_reads = command.iter().any(|access| matches!(access, Access::Read(_)));
            return if has_reads { Err(missing_answer(event)) } else { Ok(None) };
        }
        let accesses = accesses(event)?;
        if accesses.len() != command.len() {
            let help = "repeat all of them, with the values that were read";
            return Err(Mistake::new(event.places.value, "the transaction had other reads and writes", help));
        }
        let reads = accesses.into_iter().filter(|(function, ..)| *function == Function::Read);
        Ok(Some(
            reads
                .map(|(.., value)| Some(value).filter(|value| !event.is_nil_unknown || *value != Value::Nil))
                .collect(),
        ))
    }
}

/// The reads and writes of a transaction, such as `[[:r x 1] [:w y 2]]`: function, key and value.
fn accesses(event: &Event<'_>) -> Result<Vec<(Function, Value, Value)>, Mistake> {
    let access = |access: &Data<'_>| {
        let Data::List(parts) = access else { return None };
        let [Data::Text(function), key, value] = parts.as_slice() else { return None };
        let function = Function::parse(function, 0).ok();
        let function = function.filter(|function| matches!(function, Function::Read | Function::Write))?;
        Some((function, key.to_value()?, value.to_value()?))
    };
    let accesses = match &event.value {
        Some(Data::List(accesses)) => accesses.iter().map(access).collect(),
        _ => None,
    };
    accesses.ok_or_else(|| {
        let help = "write a list of reads and writes, such as [[:r x nil] [:w y 2]]";
        Mistake::new(event.places.value, "this is not a transaction", help)
    })
}

impl<M: Recorded> Recorded for Keyed<M> {
    const READS_LISTS: bool = M::READS_LISTS;

    #[inline(always)]
    fn command(event: &Event<'_>) -> Result<Self::Command, Mistake> {
        let key = match &event.key {
            None => Value::Nil,
            Some(key) => key.to_value().ok_or_else(|| {
                Mistake::new(event.places.key, "a list cannot be a key", "write a number or a text")
            })?,
        };
        Ok(KeyedCommand { key, command: M::command(event)? })
    }

    #[inline(always)]
    fn answer(command: &Self::Command, event: &Event<'_>) -> Result<Option<M::Answer>, Mistake> {
        if event.key.as_ref().is_some_and(|key| !key.is(&command.key) && *key != Data::Nil) {
            return Err(other_key(event));
        }
        M::answer(&command.command, event)
    }
}

/// The value of an event, which must be there.
#[inline(always)]
fn value(event: &Event<'_>) -> Result<Value, Mistake> {
    let Some(value) = &event.value else {
        return Err(Mistake::new(
            event.places.function,
            "the value is missing",
            "write it after the operation",
        ));
    };
    value.to_value().ok_or_else(|| {
        Mistake::new(event.places.value, "a list cannot be a value here", "write a number or a text")
    })
}

/// A read without an answer fits every state, so a field with a wrong name would hide all violations.
fn missing_answer(event: &Event<'_>) -> Mistake {
    let help = "write it in the field or column `value`, or end the operation with `info` if it is not known";
    Mistake::new(event.places.function, "the answer is missing", help).cut_if(true)
}

fn other_model(event: &Event<'_>, help: &str) -> Mistake {
    Mistake::new(event.places.function, "this operation does not belong to the model", help)
}

#[cold]
fn other_key(event: &Event<'_>) -> Mistake {
    let help = "write the key at the start of an operation, and the same key or none at its end";
    Mistake::new(event.places.key, "the operation did not start with this key", help)
        .cut_if(event.value.is_none())
}

fn other_command(event: &Event<'_>) -> Mistake {
    let help = "the end of an operation names the same operation as its start";
    Mistake::new(event.places.function, "the process has started another operation", help)
}
