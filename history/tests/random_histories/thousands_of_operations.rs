//! Histories of the size that real tests record are decided within a small budget, and explained by a few operations.

use crate::erased::{Erased, Opaque};
use crate::generator::History;
use crate::random::Random;
use crate::{hash_command, member_command};
use seaworthy_history::models::*;
use seaworthy_history::{Budget, Model, Outcome, Recorder, Value, Verdict, check};

const OPERATIONS: usize = 2_000;

/// A history in which one of 50 outcomes is unknown. With `loses_writes`, the system returns to an old state near the end.
fn record<M: Model>(
    model: &M,
    processes: usize,
    loses_writes: bool,
    command: impl Fn(&mut Random, Value) -> M::Command,
) -> History<M> {
    record_so_many(OPERATIONS, model, processes, loses_writes, command)
}

fn record_so_many<M: Model>(
    operations: usize,
    model: &M,
    processes: usize,
    loses_writes: bool,
    command: impl Fn(&mut Random, Value) -> M::Command,
) -> History<M> {
    let mut random = Random(1);
    let mut recorder = Recorder::new();
    let mut calls = 0;
    let mut state = model.initial();
    let mut old = model.initial();
    let mut answers = vec![None; processes];
    while calls < operations {
        let process = random.below(processes);
        match (recorder.open(process as u64), answers[process].take()) {
            (None, _) => {
                calls += 1;
                recorder.call(process as u64, command(&mut random, (calls as i64).into())).unwrap();
                if calls <= operations / 2 {
                    old.clone_from(&state);
                } else if loses_writes && calls % 100 == 0 {
                    state.clone_from(&old);
                }
            }
            _ if random.one_in(100) => _ = recorder.end(process as u64, Outcome::Unknown).unwrap(),
            (Some(open), None) => answers[process] = Some(model.apply(&mut state, &open.command)),
            (Some(_), Some(answer)) => _ = recorder.end(process as u64, Outcome::Ok(answer)).unwrap(),
        }
    }
    recorder.finish()
}

fn assert_decided<M: Model + Clone + 'static>(
    model: &M,
    processes: usize,
    command: impl Fn(&mut Random, Value) -> M::Command,
) {
    assert_erased_is_decided(&Erased::new(model.clone()), processes, &|random, unique| {
        Opaque::new(command(random, unique))
    });
}

fn assert_erased_is_decided(
    model: &Erased,
    processes: usize,
    command: &dyn Fn(&mut Random, Value) -> Opaque,
) {
    for loses_writes in [false, true] {
        let history = record(model, processes, loses_writes, command);
        match check(model, &history, Budget { steps: 20_000_000 }).unwrap() {
            Verdict::Linearizable(order) if !loses_writes => order.verify(model, &history).unwrap(),
            Verdict::NotLinearizable(violation) if loses_writes => {
                let operations = violation.explain(model, &history).operations;
                assert!(operations.len() <= 6, "{operations:?}");
            }
            verdict => panic!("loses writes: {loses_writes}, but {verdict:?}"),
        }
    }
}

#[test]
fn texts_with_appends() {
    assert_decided(&Register::default(), 30, |random, unique| match random.below(10) {
        0 => RegisterCommand::Write(format!("{unique};").as_str().into()),
        1..5 => RegisterCommand::Append(format!("{unique};").into()),
        _ => RegisterCommand::Read,
    });
}

#[test]
fn texts_with_appends_and_deletes() {
    assert_decided(&Register::default(), 10, |random, unique| match random.below(10) {
        0 => RegisterCommand::Write(Value::Nil),
        1..6 => RegisterCommand::Append(format!("{unique};").into()),
        _ => RegisterCommand::Read,
    });
}

/// Any old write with an unknown outcome may explain a read of its value, and hundreds of them pile up.
#[test]
fn registers_with_few_values_take_a_fixed_number_of_steps_per_operation() {
    const LENGTH: usize = 30_000;
    let model = Register::default();
    for (processes, values, kinds_of_commands) in [(10, 5, 2), (30, 20, 2), (10, 5, 3)] {
        let history = record_so_many(LENGTH, &model, processes, false, |random, _| {
            let [old, new] = [(); 2].map(|()| Value::from(random.below(values) as i64));
            match random.below(kinds_of_commands) {
                0 => RegisterCommand::Read,
                1 => RegisterCommand::Write(new),
                _ => RegisterCommand::CompareAndSet(old, new),
            }
        });
        match check(&model, &history, Budget { steps: (5 * processes * LENGTH) as u64 }).unwrap() {
            Verdict::Linearizable(order) => order.verify(&model, &history).unwrap(),
            verdict => panic!("{processes} processes and {values} values: {verdict:?}"),
        }
    }
}

#[test]
fn queues() {
    assert_decided(&Queue, 30, |random, unique| {
        if random.one_in(2) { QueueCommand::Enqueue(unique) } else { QueueCommand::Dequeue }
    });
}

#[test]
fn locks() {
    // The operations with an unknown outcome would explain a few lost writes. They cannot explain a lock that stays free.
    let mut history = record(&Lock, 5, false, |random, _| {
        if random.one_in(2) { LockCommand::Acquire(Value::Nil) } else { LockCommand::Release(Value::Nil) }
    });
    for operation in &mut history[OPERATIONS / 2..] {
        if matches!(operation.command, LockCommand::Acquire(_)) {
            operation.outcome = Outcome::Ok(LockAnswer::Ok);
        }
    }
    let verdict = check(&Lock, &history, Budget { steps: 20_000_000 }).unwrap();
    let Verdict::NotLinearizable(violation) = verdict else { panic!("{verdict:?}") };
    let explanation = violation.explain(&Lock, &history);
    assert!(explanation.operations.len() <= 6 && 6 < explanation.counted.len(), "{explanation:?}");
    assert!(explanation.reason(&history, |_| String::new()).contains("unknown outcome"));
}

#[test]
fn sets() {
    assert_decided(&Set::default(), 10, |random, unique| match random.below(100) {
        0 => SetCommand::Read,
        1..20 => member_command(random),
        _ => SetCommand::Add(unique),
    });
}

#[test]
fn counters_and_growing_sets_need_no_general_search() {
    fn assert_needs_no_steps<M: Model>(model: &M, command: fn(&mut Random, Value) -> M::Command) {
        for loses_writes in [false, true] {
            let history = record(model, 10, loses_writes, command);
            match check(model, &history, Budget { steps: 0 }).unwrap() {
                Verdict::Linearizable(order) if !loses_writes => order.verify(model, &history).unwrap(),
                verdict => {
                    assert!(loses_writes && matches!(verdict, Verdict::NotLinearizable(_)), "{verdict:?}")
                }
            }
        }
    }
    assert_needs_no_steps(&Counter::default(), |random, _| {
        if random.one_in(2) { CounterCommand::Read } else { CounterCommand::Add(1 + random.below(5) as i64) }
    });
    assert_needs_no_steps(&Set::default(), |random, unique| {
        if random.one_in(100) { SetCommand::Read } else { SetCommand::Add(unique) }
    });
}

#[test]
fn hashes() {
    assert_decided(&Hash, 10, hash_command);
}

#[test]
fn transactions() {
    assert_decided(&Transactions::new(Value::Nil), 20, |random, unique| {
        let access = |random: &mut Random| {
            let register = Value::from(random.below(10) as i64);
            if random.one_in(2) { Access::Read(register) } else { Access::Write(register, unique.clone()) }
        };
        (0..=random.below(4)).map(|_| access(random)).collect()
    });
}
