//! What the events of a file mean for each model.

mod values;

use super::event::{Event, Function};
use super::mistake::Mistake;
use super::model_mistakes::{
    missing_answer, not_yes_or_no, other_command, other_key, other_model, refused_with_ok,
};
use super::parsed_value::Data;
use super::words::help_for_flag;
use seaworthy_history::models::{
    Access, Counter, CounterCommand, Hash, HashAnswer, HashCommand, Keyed, KeyedCommand, ListAccess, Lists,
    ListsAnswer, Lock, LockAnswer, LockCommand, Queue, QueueAnswer, QueueCommand, Register, RegisterAnswer,
    RegisterCommand, Set, SetAnswer, SetCommand, SharedAnswer, SharedLists, Transaction, TransactionAnswer,
    Transactions,
};
use seaworthy_history::{Model, Outcome, Value};
use values::{may_mean_no, number, value};

/// A model whose operations can be read from files.
pub trait Recorded: Model {
    /// Whether a read can return a list. If not, a two-element list is interpreted as a key and a value, which is how
    /// tests that use `jepsen.independent` record them.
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

    /// The operation that is equivalent to `command`, given that it [found this value](Event::is_previous_value). `None` if
    /// the value adds nothing to its answer.
    fn with_previous(
        _command: &Self::Command,
        _previous: Value,
    ) -> Option<(Self::Command, Outcome<Self::Answer>)> {
        None
    }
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
                    let help = "write the expected value and the new one, such as [1 2], or name their fields with \
                                --column expected=NAME and --column new=NAME";
                    Mistake::new(event.places.value, "a compare-and-set has two values", help)
                })?;
                RegisterCommand::CompareAndSet(expected, new)
            }
            _ => {
                return Err(other_model(
                    event,
                    "a register supports `read`, `write`, `cas`, `append` and `delete`",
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
            (RegisterCommand::CompareAndSet(..), Function::CompareAndSet, _) if event.is_previous_value => {
                Ok(Some(RegisterAnswer::Differs))
            }
            (RegisterCommand::CompareAndSet(expected, new), Function::CompareAndSet, value) => match value {
                // Some clients return whether they have swapped, and the value that they found.
                Some(Data::List(items))
                    if items
                        .iter()
                        .any(|item| *item == Data::Boolean(false) && !item.is(expected) && !item.is(new)) =>
                {
                    Ok(Some(RegisterAnswer::Differs))
                }
                // Some tests repeat the two values.
                None | Some(Data::Nil | Data::List(_) | Data::Boolean(true)) => Ok(Some(RegisterAnswer::Ok)),
                Some(Data::Boolean(false)) => Ok(Some(RegisterAnswer::Differs)),
                Some(_) => Err(not_yes_or_no("a compare-and-set", event)),
            },
            (RegisterCommand::Write(value), Function::Write, Some(answer @ Data::Boolean(false)))
                if !answer.is(value) =>
            {
                Err(refused_with_ok(event))
            }
            (RegisterCommand::Write(_), Function::Write | Function::Delete, _)
            | (RegisterCommand::Append(_), Function::Append, _) => Ok(Some(RegisterAnswer::Ok)),
            _ => Err(other_command(event)),
        }
    }

    /// A previous value that equals one of the arguments may just be an echo of that argument, so it proves
    /// nothing.
    fn with_previous(
        command: &RegisterCommand,
        previous: Value,
    ) -> Option<(RegisterCommand, Outcome<RegisterAnswer>)> {
        match command {
            RegisterCommand::Write(new) if *new != previous => {
                Some((RegisterCommand::CompareAndSet(previous, new.clone()), Outcome::Ok(RegisterAnswer::Ok)))
            }
            RegisterCommand::CompareAndSet(expected, new) if [expected, new].contains(&&previous) => {
                Some((command.clone(), Outcome::Failed))
            }
            RegisterCommand::CompareAndSet(..) => {
                Some((RegisterCommand::Read, Outcome::Ok(RegisterAnswer::Value(previous))))
            }
            _ => None,
        }
    }
}

impl Recorded for Lock {
    /// The owner is ignored, because some tests record it only at the start, and others record the process
    /// instead.
    fn command(event: &Event<'_>) -> Result<LockCommand, Mistake> {
        match event.function {
            Function::Acquire => Ok(LockCommand::Acquire(Value::Nil)),
            Function::Release => Ok(LockCommand::Release(Value::Nil)),
            _ => Err(other_model(event, "a lock supports `acquire` and `release`")),
        }
    }

    fn answer(command: &LockCommand, event: &Event<'_>) -> Result<Option<LockAnswer>, Mistake> {
        match (command, event.function) {
            (LockCommand::Acquire(_), Function::Acquire) | (LockCommand::Release(_), Function::Release) => {
                if event.value.as_ref().is_some_and(may_mean_no) {
                    return Err(not_yes_or_no("a lock", event));
                }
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
            _ => return Err(other_model(event, "a set supports `add`, `remove`, `contains` and `read`")),
        })
    }

    fn answer(command: &SetCommand, event: &Event<'_>) -> Result<Option<SetAnswer>, Mistake> {
        match (command, event.function, &event.value) {
            (SetCommand::Read, Function::Read, Some(Data::List(members))) => {
                Ok(Some(SetAnswer::Values(members.iter().map(Data::to_any_value).collect())))
            }
            (SetCommand::Read, Function::Read, None)
            | (SetCommand::Contains(_), Function::Contains, None | Some(Data::Nil)) => {
                Err(missing_answer(event))
            }
            (SetCommand::Read, Function::Read, Some(Data::Nil)) if event.is_nil_unknown => Ok(None),
            (SetCommand::Read, Function::Read, Some(Data::Nil)) => Ok(Some(SetAnswer::Values([].into()))),
            (SetCommand::Read, Function::Read, Some(_)) => {
                let help = "write all members in a list, or check a counter with `--model counter`";
                Err(Mistake::new(event.places.value, "this is not a set", help))
            }
            (
                SetCommand::Contains(_),
                Function::Contains,
                Some(Data::Integer(_) | Data::Text(_) | Data::List(_)),
            ) => Err(not_yes_or_no("`contains`", event)),
            // Redis answers with 1 or 0. If the member is 1 or 0, we can't tell that from an echo of the
            // member.
            (SetCommand::Add(member), Function::Add, Some(answer))
            | (SetCommand::Remove(member), Function::Remove, Some(answer))
                if (matches!(answer, Data::Integer(_)) || answer.is_other_text_than_ok())
                    && !answer.is(member) =>
            {
                let help = format!("for whether the set changed, {}", help_for_flag(&answer.word()));
                Err(Mistake::new(event.places.value, "this answer is not the member", help))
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
                        "`hset` needs a field and a value",
                        "write both, such as [f 1]",
                    )
                })?;
                HashCommand::Set(field, value)
            }
            Function::HashDelete => HashCommand::Set(value(event)?, Value::Nil),
            Function::HashGet => HashCommand::Get(value(event)?),
            Function::HashGetAll => HashCommand::GetAll,
            _ => return Err(other_model(event, "a hash supports `hset`, `hget`, `hdel` and `hgetall`")),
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
            _ => Err(other_model(event, "a queue supports `enqueue` and `dequeue`")),
        }
    }

    fn answer(command: &QueueCommand, event: &Event<'_>) -> Result<Option<QueueAnswer>, Mistake> {
        match (command, event.function, &event.value) {
            (QueueCommand::Enqueue(value), Function::Enqueue, Some(answer @ Data::Boolean(false)))
                if !answer.is(value) =>
            {
                Err(refused_with_ok(event))
            }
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
        let access = |(function, key, value): AccessParts| match function {
            Function::Read => Ok(Access::Read(key.to_any_value())),
            Function::Write => Ok(Access::Write(key.to_any_value(), value.to_any_value())),
            _ => {
                let help = "if all transactions append to lists, use `--model list-append`; a mix with writes is not supported";
                Err(Mistake::new(event.places.value, "the model `transactions` has no appends", help))
            }
        };
        accesses(event)?.into_iter().map(access).collect()
    }

    fn answer(command: &Transaction, event: &Event<'_>) -> Result<Option<TransactionAnswer>, Mistake> {
        let reads =
            command.iter().map(|access| if let Access::Read(key) = access { Some(key) } else { None });
        let answers = transaction_answers(&reads.collect::<Vec<_>>(), event)?;
        Ok(answers.map(|answers| answers.into_iter().map(|answer| answer.map(Data::to_any_value)).collect()))
    }
}

impl Recorded for Lists {
    const READS_LISTS: bool = true;

    /// Outside of a transaction, an operation works on the one list of its key.
    fn command(event: &Event<'_>) -> Result<Vec<ListAccess>, Mistake> {
        let access = |(function, key, value): AccessParts| match function {
            Function::Read => Ok(ListAccess::Read(key.to_any_value())),
            Function::Append => Ok(ListAccess::Append(key.to_any_value(), value.to_any_value())),
            _ => {
                let help = "isolation levels and `list-append` need appends; `--model transactions` checks reads and writes for \
                            strict serializability";
                Err(Mistake::new(
                    event.places.value,
                    "this transaction writes a value instead of appending it",
                    help,
                ))
            }
        };
        match event.function {
            Function::Transaction => accesses(event)?.into_iter().map(access).collect(),
            Function::Read => Ok(vec![ListAccess::Read(Value::Nil)]),
            Function::Append => Ok(vec![ListAccess::Append(Value::Nil, value(event)?)]),
            _ => Err(other_model(event, "lists support `append`, `read`, and a `txn` made of these")),
        }
    }

    fn answer(command: &Vec<ListAccess>, event: &Event<'_>) -> Result<Option<ListsAnswer>, Mistake> {
        let reads: Vec<_> = command
            .iter()
            .map(|access| if let ListAccess::Read(key) = access { Some(key) } else { None })
            .collect();
        let answers = match (event.function, &reads[..]) {
            (Function::Transaction, _) => transaction_answers(&reads, event)?,
            (Function::Read, [Some(_)]) => {
                Some(vec![unless_unknown(event.value.as_ref().ok_or_else(|| missing_answer(event))?, event)])
            }
            (Function::Append, [None]) => None,
            _ => return Err(other_command(event)),
        };
        let elements = |answer: Option<&Data<'_>>| match answer {
            None => Ok(None),
            Some(Data::Nil) => Ok(Some(Vec::new())),
            Some(Data::List(elements)) => Ok(Some(elements.iter().map(Data::to_any_value).collect())),
            Some(_) => {
                Err(Mistake::new(event.places.value, "this read did not return a list", "write it as [1 2]"))
            }
        };
        let Some(answers) = answers else { return Ok(None) };
        Ok(Some(answers.into_iter().map(elements).collect::<Result<_, Mistake>>()?))
    }
}

impl Recorded for SharedLists {
    const READS_LISTS: bool = true;

    fn command(event: &Event<'_>) -> Result<Vec<ListAccess>, Mistake> {
        // Copying drops the spare capacity, which saves memory in long histories.
        Lists::command(event).map(|accesses| accesses.as_slice().into())
    }

    fn answer(command: &Vec<ListAccess>, event: &Event<'_>) -> Result<Option<SharedAnswer>, Mistake> {
        Ok(Lists::answer(command, event)?.map(Self::answer_from))
    }
}

impl Recorded for Counter {
    fn command(event: &Event<'_>) -> Result<CounterCommand, Mistake> {
        match event.function {
            Function::Add => Ok(CounterCommand::Add(number(event)?)),
            Function::Read => Ok(CounterCommand::Read),
            _ => Err(other_model(event, "a counter supports `add` and `read`")),
        }
    }

    /// A counter's answer is itself an option, which is `None` for an addition.
    fn answer(command: &CounterCommand, event: &Event<'_>) -> Result<Option<Option<i64>>, Mistake> {
        match (command, event.function, &event.value) {
            (CounterCommand::Add(added), Function::Add, Some(answer))
                if !matches!(answer, Data::Nil | Data::Boolean(true)) && !answer.is(&(*added).into()) =>
            {
                let help = "repeat the number that was added, or write nothing";
                Err(Mistake::new(event.places.value, "this is not a valid answer to an addition", help))
            }
            (CounterCommand::Add(_), Function::Add, _) => Ok(Some(None)),
            (CounterCommand::Read, Function::Read, None) => Err(missing_answer(event)),
            (CounterCommand::Read, Function::Read, Some(Data::Nil)) if event.is_nil_unknown => Ok(None),
            // A counter that does not exist has counted nothing.
            (CounterCommand::Read, Function::Read, Some(Data::Nil)) => Ok(Some(Some(0))),
            (CounterCommand::Read, Function::Read, Some(_)) => Ok(Some(Some(number(event)?))),
            _ => Err(other_command(event)),
        }
    }
}

/// The function, key and value of an access.
type AccessParts<'a> = (Function, &'a Data<'a>, &'a Data<'a>);

/// The accesses of a transaction, such as `[[:r x 1] [:w y 2]]`.
fn accesses<'a>(event: &'a Event<'a>) -> Result<Vec<AccessParts<'a>>, Mistake> {
    let accesses = match &event.value {
        Some(Data::List(accesses)) => accesses.iter().map(Data::to_access).collect(),
        _ => None,
    };
    accesses.ok_or_else(|| {
        let help = "write a list of reads and writes, such as [[:r x nil] [:w y 2]], or of reads and appends";
        Mistake::new(event.places.value, "this kind of transaction is not supported", help)
    })
}

/// Finds what the reads of a transaction returned. `reads` has one item per access, which is the key if the
/// access is a read.
fn transaction_answers<'a>(
    reads: &[Option<&Value>],
    event: &'a Event<'a>,
) -> Result<Option<Vec<Option<&'a Data<'a>>>>, Mistake> {
    if matches!(event.value, None | Some(Data::Nil)) {
        return if reads.iter().any(Option::is_some) { Err(missing_answer(event)) } else { Ok(None) };
    }
    let accesses = accesses(event)?;
    // An access with only two items is a read without its value.
    if matches!(&event.value, Some(Data::List(accesses)) if accesses.iter().any(Data::is_pair)) {
        return Err(missing_answer(event));
    }
    let is_same = |((function, key, _), read): (&AccessParts, &Option<&Value>)| match read {
        Some(read) => *function == Function::Read && key.is(read),
        None => *function != Function::Read,
    };
    if accesses.len() != reads.len() || !accesses.iter().zip(reads).all(is_same) {
        let help = "repeat all of them, with the values that were read";
        return Err(Mistake::new(
            event.places.value,
            "the transaction started with different reads and writes",
            help,
        ));
    }
    let answers = accesses.into_iter().filter(|(function, ..)| *function == Function::Read);
    Ok(Some(answers.map(|(.., answer)| unless_unknown(answer, event)).collect()))
}

/// Returns the answer, unless it is a nil that means "unknown".
fn unless_unknown<'a>(answer: &'a Data<'a>, event: &Event<'_>) -> Option<&'a Data<'a>> {
    if event.is_nil_unknown && *answer == Data::Nil { None } else { Some(answer) }
}

impl<M: Recorded> Recorded for Keyed<M> {
    const READS_LISTS: bool = M::READS_LISTS;

    #[inline(always)]
    fn command(event: &Event<'_>) -> Result<Self::Command, Mistake> {
        Ok(KeyedCommand { key: key_of(event), command: M::command(event)? })
    }

    #[inline(always)]
    fn answer(command: &Self::Command, event: &Event<'_>) -> Result<Option<M::Answer>, Mistake> {
        require_key(&command.key, event)?;
        M::answer(&command.command, event)
    }

    fn with_previous(keyed: &Self::Command, previous: Value) -> Option<(Self::Command, Outcome<M::Answer>)> {
        let (command, outcome) = M::with_previous(&keyed.command, previous)?;
        Some((KeyedCommand { key: keyed.key.clone(), command }, outcome))
    }
}

#[inline(always)]
pub(crate) fn key_of(event: &Event<'_>) -> Value {
    event.key.as_ref().map_or(Value::Nil, Data::to_any_value)
}

/// Checks that an operation ends with the key that it started with, or with no key.
#[inline(always)]
pub(crate) fn require_key(started: &Value, event: &Event<'_>) -> Result<(), Mistake> {
    let is_other = event.key.as_ref().is_some_and(|key| !key.is(started) && *key != Data::Nil);
    if is_other { Err(other_key(event)) } else { Ok(()) }
}
