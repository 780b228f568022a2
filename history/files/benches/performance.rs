//! Measures how long verdicts take.
//!
//! Times are CPU time of this process, without reading the files, and medians of five. The recorded logs are the test data of
//! Porcupine, which is not part of this repository, see `tests/recorded_histories.rs`. All other histories are simulated
//! here. Run it with `cargo bench -p seaworthy-history`.

// A benchmark needs clocks and floating-point numbers. No verdict depends on them.
#![allow(clippy::float_arithmetic, clippy::disallowed_methods)]

mod simulated;

use cpu_time::ProcessTime;
use seaworthy_history::models::{Keyed, Register, RegisterAnswer, RegisterCommand};
use seaworthy_history::{Budget, Model, Operation, Outcome, Value, Verdict, check};
use seaworthy_history_files::formats::{Events, read_history};
use simulated::{Random, StoreHistory, simulate};
use std::fs::{self, File};
use std::path::Path;

/// How often each figure is measured.
const ROUNDS: usize = 5;

fn main() {
    println!("{:<52} {:>10} {:>12}", "history", "operations", "median");
    etcd_logs();
    let texts = Keyed(Register::new("".into()));
    let good = simulate(&texts.0, (9, 50), 1_700, text_command);
    report("50 clients with appends, linearizable", good.len(), || assert_verdict(&texts, &good, true));
    let bad = with_stale_read(&good);
    report("50 clients with appends, one stale read", bad.len(), || assert_verdict(&texts, &bad, false));

    let numbers = Keyed(Register::new((-1).into()));
    let register = simulate(&numbers.0, (1, 50), 10_000, unique_command);
    report("one register, 50 clients", register.len(), || assert_verdict(&numbers, &register, true));
    let few = simulate(&numbers.0, (1, 50), 10_000, few_values_command);
    report("one register, 50 clients, 5 values, compare-and-set", few.len(), || {
        assert_verdict(&numbers, &few, true);
    });
    let mut store = simulate(&numbers.0, (1_000, 50), 1_000_000, unique_command);
    report("1,000 keys, 50 clients", store.len(), || assert_verdict(&numbers, &store, true));
    if let Some(bytes) = peak_memory(|| assert_verdict(&numbers, &store, true)) {
        println!(
            "{:<52} {:>10} {:>7} B per operation",
            "  its memory, besides the history",
            "",
            bytes / store.len()
        );
    }
    for operation in &mut store {
        operation.command.key = format!("key {}", operation.command.key).as_str().into();
    }
    report("  with texts as keys", store.len(), || assert_verdict(&numbers, &store, true));
}

/// Prints the median time of a check.
fn report(name: &str, operations: usize, mut check: impl FnMut()) {
    let mut times: Vec<f64> = (0..ROUNDS)
        .map(|_| {
            let start = ProcessTime::now();
            check();
            start.elapsed().as_secs_f64() * 1e3
        })
        .collect();
    times.sort_by(f64::total_cmp);
    println!("{name:<52} {operations:>10} {:>9.2} ms", times[ROUNDS / 2]);
}

fn assert_verdict<M: Model>(model: &M, history: &[Operation<M::Command, M::Answer>], is_linearizable: bool) {
    match check(model, history, Budget::default()).expect("a valid history") {
        Verdict::Linearizable(_) => assert!(is_linearizable, "an order was found, but there is none"),
        Verdict::NotLinearizable(_) => assert!(!is_linearizable, "no order was found, but there is one"),
        Verdict::Undecided(_) => panic!("the budget suffices"),
    }
}

fn etcd_logs() {
    let folder =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../shared/data/histories/porcupine/jepsen");
    let Ok(entries) = fs::read_dir(&folder) else {
        println!("no etcd logs at {}", folder.display());
        return;
    };
    let model = Register::default();
    let histories: Vec<_> = entries
        .map(|entry| {
            let file = File::open(entry.expect("a readable folder").path()).expect("a readable file");
            let mut events = Events::new(file, None).expect("a known format");
            read_history::<Register, _>(&mut events).expect("a valid log").operations
        })
        .collect();
    let operations = histories.iter().map(Vec::len).sum();
    report(&format!("{} recorded logs of etcd", histories.len()), operations, || {
        for history in &histories {
            let verdict = check(&model, history, Budget::default()).expect("a valid history");
            assert!(!matches!(verdict, Verdict::Undecided(_)));
        }
    });
}

/// Like the histories of 50 clients in Porcupine's tests.
fn text_command(random: &mut Random, operation: usize) -> RegisterCommand {
    match random.below(3) {
        0 => RegisterCommand::Read,
        1 => RegisterCommand::Write(Value::from(&*format!("x {operation} y"))),
        _ => RegisterCommand::Append(format!("x {operation} y").into()),
    }
}

/// Every value is written once.
fn unique_command(random: &mut Random, operation: usize) -> RegisterCommand {
    match random.below(2) {
        0 => RegisterCommand::Read,
        _ => RegisterCommand::Write((operation as i64).into()),
    }
}

fn few_values_command(random: &mut Random, _: usize) -> RegisterCommand {
    let value = |random: &mut Random| Value::Integer(random.below(5) as i64);
    match random.below(3) {
        0 => RegisterCommand::Read,
        1 => RegisterCommand::Write(value(random)),
        _ => RegisterCommand::CompareAndSet(value(random), value(random)),
    }
}

/// Replaces the answer of the last read by that of an early one of the same key.
fn with_stale_read(history: &StoreHistory) -> StoreHistory {
    let mut history = history.clone();
    let is_read =
        |operation: &&Operation<_, _>| matches!(operation.outcome, Outcome::Ok(RegisterAnswer::Value(_)));
    let last = history.iter().rposition(|operation| is_read(&operation)).expect("there are reads");
    let key = history[last].command.key.clone();
    let mut reads = history.iter().filter(is_read).filter(|operation| operation.command.key == key);
    let stale = reads.nth(5).expect("there are many reads").outcome.clone();
    history[last].outcome = stale;
    history
}

/// The memory that a function needed beyond what was in use before, in bytes. `None` if the system does not tell it.
fn peak_memory(run: impl FnOnce()) -> Option<usize> {
    let read = |name: &str| -> Option<usize> {
        let status = fs::read_to_string("/proc/self/status").ok()?;
        let line = status.lines().find(|line| line.starts_with(name))?;
        Some(line.split_whitespace().nth(1)?.parse::<usize>().ok()? * 1024)
    };
    // Resets the peak.
    fs::write("/proc/self/clear_refs", "5").ok()?;
    let before = read("VmRSS:")?;
    run();
    Some(read("VmHWM:")?.saturating_sub(before))
}
