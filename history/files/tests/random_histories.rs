//! Files have the verdicts of brute force, although their violations are found and explained in other ways.

#[path = "../../tests/random_histories/generator.rs"]
#[expect(dead_code, reason = "the checker's tests use the rest")]
mod generator;
#[path = "../../tests/random_histories/random.rs"]
mod random;

use generator::{History, Workload, history, rounds};
use random::Random;
use seaworthy_history::models::*;
use seaworthy_history::{Model, Outcome, Value, brute_force};
use seaworthy_history_files::report::{self, FileOptions, ReportedVerdict, StandardModel, check_file};
use std::io::Cursor;

/// A table of transactions, each with its index as the process.
fn table<M: Model>(model: &M, history: &History<M>) -> String {
    let mut table = "process,type,f,value,start,end\n".to_owned();
    for (index, operation) in history.iter().enumerate() {
        let kind = match operation.outcome {
            Outcome::Ok(_) => "ok",
            Outcome::Failed => "fail",
            Outcome::Done | Outcome::Unknown => "info",
        };
        let accesses = model.describe(&operation.command, operation.outcome.answer()).replace(", ", "] [");
        table += &format!("{index},{kind},txn,[[{accesses}]],{},{}\n", operation.call, operation.end);
    }
    table
}

fn agree<M: Model>(
    model: &M,
    workload: report::Workload,
    reason: &str,
    command: &dyn Fn(&mut Random, usize, usize) -> M::Command,
) {
    let mut options = FileOptions::default();
    let mut explained = 0;
    options.workload = Some(workload);
    options.initial = Some(Value::Nil);
    options.reading.is_nil_unknown = Some(false);
    options.reading.uses_times = Some(true);
    for seed in 0..rounds() / 2 {
        let mut history = history(
            model,
            &mut Random(seed as u64),
            &Workload { processes: 2 + seed % 3, operations: 8, command },
        );
        for operation in &mut history {
            operation.position = None;
            if operation.outcome == Outcome::Done {
                operation.outcome = Outcome::Unknown;
            }
        }
        let table = table(model, &history);
        let result = check_file(&mut || Ok(Box::new(Cursor::new(table.clone()))), true, &options).unwrap();
        let is_linearizable = matches!(result.report.verdict, ReportedVerdict::Linearizable);
        assert_eq!(is_linearizable, brute_force::is_linearizable(model, &history), "{table}");
        let ReportedVerdict::NotLinearizable(found) = result.report.verdict else { continue };
        explained += usize::from(found.reason.contains(reason));
        // The answers of the others play no part, unless they show that a transaction without an answer took effect.
        let involved: Vec<usize> =
            found.involved().iter().map(|shown| shown.process.parse().unwrap()).collect();
        if found.reason.contains(reason) && involved.iter().all(|index| history[*index].outcome.is_certain())
        {
            for (index, operation) in history.iter_mut().enumerate() {
                if !involved.contains(&index) && operation.outcome.is_certain() {
                    operation.outcome = Outcome::Done;
                }
            }
            assert!(!brute_force::is_linearizable(model, &history), "{table}{}", found.reason);
        }
    }
    assert!(rounds() / 50 < explained, "{explained} explanations are too few to compare");
}

/// Up to three reads and changes of two keys. Few values repeat.
fn accesses<A>(
    random: &mut Random,
    operation: usize,
    read: fn(Value) -> A,
    change: fn(Value, Value) -> A,
) -> Vec<A> {
    let count = 1 + random.below(3);
    let access = |number: usize| {
        let key = Value::Integer(random.below(2) as i64);
        match random.below(30) {
            0..15 => read(key),
            15 => change(key, Value::Nil),
            16 => change(key, 0.into()),
            _ => change(key, ((3 * operation + number) as i64).into()),
        }
    };
    (0..count).map(access).collect()
}

#[test]
fn cycles_of_transactions_on_registers() {
    let workload = report::Workload::Standard(StandardModel::Transactions);
    agree(&Transactions::new(Value::Nil), workload, "cycle", &|random, _, operation| {
        accesses(random, operation, Access::Read, Access::Write)
    });
}

#[test]
fn cycles_of_transactions_on_lists() {
    agree(&Lists, report::Workload::ListAppend, "cycle", &|random, _, operation| {
        accesses(random, operation, ListAccess::Read, ListAccess::Append)
    });
}

#[test]
fn transactions_with_repeated_values() {
    let workload = report::Workload::Standard(StandardModel::Transactions);
    agree(&Transactions::new(Value::Nil), workload, "the reads below", &|random, _, _| {
        accesses(random, 0, Access::Read, Access::Write)
    });
}
