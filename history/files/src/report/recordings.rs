//! Reads a file as workload operations, either from workload commands or by converting the commands of a
//! model.

use super::any_model::{self, AnyModel, share_lists};
use super::by_rules::{Judgement, Recording};
use super::rules::Rules;
use super::standard_model::{BATCH, StandardModel, Workload as FileModel};
use crate::formats::{
    Event, EventSource, Function, Interpreter, Mistake, ReadError, Recorded, WorkloadCommands,
    read_history_in_batches, read_whole_history,
};
use seaworthy_history::models::{
    Counter, CounterCommand, Keyed, KeyedCommand, ListAccess, Register, RegisterAnswer, RegisterCommand,
    SharedLists,
};
use seaworthy_history::workloads::{Answer, Command, Workload};
use seaworthy_history::{Budget, Outcome, Value};

/// The model for reading a file without workload commands, or `None` if only commands can express these
/// workloads.
pub(super) fn model_of(rules: &Rules) -> Option<FileModel> {
    match rules.workloads[..] {
        [Workload::Register] => Some(FileModel::Standard(StandardModel::Register)),
        [Workload::Counter] => Some(FileModel::Counter),
        [Workload::Transactions] => Some(FileModel::ListAppend),
        _ => None,
    }
}

/// Reads the events with a [model](model_of), or else as workload commands, and checks them against the
/// rules.
pub(super) fn judge_events(
    events: &mut dyn EventSource,
    model: Option<FileModel>,
    rules: &Rules,
    budget: Budget,
) -> Result<Judgement, ReadError> {
    let model = match model {
        None => {
            let history = &read_whole_history(&WorkloadCommands, events)?;
            let command = |(command, _): &(Command, _)| command.clone();
            let answer = |answer: &Answer| Some(answer.clone());
            // Add one tick to each end, because the clock of the file may have rounded it down.
            let convert = |&[call, end]: &[Option<u64>; 2]| {
                Some([events.nanoseconds(call?)?, events.nanoseconds(end?.checked_add(1)?)?])
            };
            let times = history.stated_times().iter().map(convert).collect();
            return Ok(Recording { history, command, answer, can_settle: true, times }.judge(rules, budget));
        }
        Some(FileModel::Standard(_)) => {
            let history = &read_whole_history(&WithoutAppends, events)?;
            let recording = Recording {
                history,
                command: convert_register_command,
                answer: convert_register_answer,
                can_settle: false,
                times: None,
            };
            return Ok(recording.judge(rules, budget));
        }
        Some(FileModel::Counter) => AnyModel::Counter(Counter::default()),
        Some(FileModel::ListAppend) => AnyModel::SharedLists(SharedLists),
    };
    let history = &read_history_in_batches(&Keyed(model), events, BATCH, &mut |recorder| {
        let count = recorder.operations().len();
        share_lists(&mut recorder.operations_mut()[count - BATCH..]);
        count + BATCH
    })?;
    Ok(Recording {
        history,
        command: convert_command,
        answer: convert_answer,
        can_settle: false,
        times: None,
    }
    .judge(rules, budget))
}

/// Reads registers, but rejects `append`, which the register workload lacks.
struct WithoutAppends;

impl Interpreter for WithoutAppends {
    type Command = KeyedCommand<RegisterCommand>;
    type Answer = RegisterAnswer;

    fn reads_lists(&self) -> bool {
        false
    }

    fn command_of(&self, event: &Event<'_>) -> Result<Self::Command, Mistake> {
        if event.function == Function::Append {
            let help = "it has `read`, `write`, `cas` and `delete`; leave out --workload to check appends";
            return Err(Mistake::new(event.places.function, "the workload `register` has no `append`", help));
        }
        Keyed::<Register>::command(event)
    }

    fn answer_of(
        &self,
        command: &Self::Command,
        event: &Event<'_>,
    ) -> Result<Option<RegisterAnswer>, Mistake> {
        let answer = Keyed::<Register>::answer(command, event)?;
        // Drop the `Ok` of a write, because `convert_register_answer` takes every `Ok` for a swap.
        Ok(answer.filter(|answer| *answer != RegisterAnswer::Ok || event.function == Function::CompareAndSet))
    }

    fn with_previous(
        &self,
        command: &Self::Command,
        previous: Value,
    ) -> Option<(Self::Command, Outcome<RegisterAnswer>)> {
        Keyed::<Register>::with_previous(command, previous)
    }
}

fn convert_register_command(command: &KeyedCommand<RegisterCommand>) -> Command {
    let KeyedCommand { key, command } = command.clone();
    match command {
        RegisterCommand::Read => Command::Read { key },
        RegisterCommand::Write(Value::Nil) => Command::Delete { key },
        RegisterCommand::Write(value) => Command::Write { key, value },
        RegisterCommand::CompareAndSet(from, to) => Command::Cas { key, from, to },
        RegisterCommand::Append(_) => unreachable!("an append is a mistake in the file"),
    }
}

fn convert_register_answer(answer: &RegisterAnswer) -> Option<Answer> {
    Some(match answer {
        RegisterAnswer::Value(value) => Answer::Value(value.clone()),
        RegisterAnswer::Ok => Answer::Swapped(true),
        RegisterAnswer::Differs => Answer::Swapped(false),
    })
}

fn convert_command(KeyedCommand { key, command }: &KeyedCommand<any_model::Command>) -> Command {
    // Each key in the file has its own lists.
    let name = |list: &Value| match (key, list) {
        (Value::Nil, name) | (name, Value::Nil) => name.clone(),
        _ => Value::list([key.clone(), list.clone()].into_iter()),
    };
    let access = |access: &ListAccess| match access {
        ListAccess::Read(list) => ListAccess::Read(name(list)),
        ListAccess::Append(list, element) => ListAccess::Append(name(list), element.clone()),
    };
    match command {
        any_model::Command::SharedLists(accesses) => {
            Command::Transaction(accesses.iter().map(access).collect())
        }
        any_model::Command::Counter(CounterCommand::Add(amount)) => {
            Command::Add { key: key.clone(), amount: *amount }
        }
        any_model::Command::Counter(CounterCommand::Read) => Command::ReadCounter { key: key.clone() },
        _ => unreachable!("no workload has another model"),
    }
}

fn convert_answer(answer: &any_model::Answer) -> Option<Answer> {
    match answer {
        any_model::Answer::SharedLists(reads) => reads
            .iter()
            .map(|read| read.as_deref().map(<[_]>::to_vec))
            .collect::<Option<_>>()
            .map(Answer::Lists),
        any_model::Answer::Counter(sum) => sum.map(Answer::Sum),
        _ => unreachable!("no workload has another model"),
    }
}
