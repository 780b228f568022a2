//! The checker gives the same verdicts as one that tries every order, for small random histories of each model.
//!
//! `HISTORIES=1000000 cargo test --release -p seaworthy-history --test random_histories` checks that many per model.

mod erased;
mod explanation;
mod generator;
mod metamorphic;
mod online;
mod random;
mod thousands_of_operations;
mod without_shortcuts;
mod wrong_effects;

use erased::{Erased, Opaque, typed};
use generator::{History, Workload, history, rounds};
use random::Random;
use seaworthy_history::models::*;
use seaworthy_history::{Budget, Model, Operation, Value, Verdict, brute_force, check};

/// Whether the checker finds an order, which is verified.
fn is_linearizable<M: Model>(model: &M, history: &History<M>) -> bool {
    match check(model, history, Budget::default()).expect("a valid history") {
        Verdict::Linearizable(proof) => {
            proof.verify(model, history).unwrap_or_else(|error| panic!("{error}: {history:#?} {proof:?}"));
            true
        }
        Verdict::NotLinearizable(_) => false,
        Verdict::Undecided(undecided) => panic!("{undecided:?} {history:#?}"),
    }
}

/// Compares the verdicts for random histories with those of the simple checker.
fn agree<M: Model + Clone + 'static>(model: &M, command: &dyn Fn(&mut Random, usize, usize) -> M::Command) {
    agree_if_split(model, |_| model.clone(), command);
}

/// Like [`agree`] for a model that is split in another way for each history.
fn agree_if_split<M: Model + Clone + 'static>(
    whole: &M,
    split: impl Fn(&History<M>) -> M,
    command: &dyn Fn(&mut Random, usize, usize) -> M::Command,
) {
    agree_on_erased(
        &Erased::new(whole.clone()),
        &|history| Erased::new(split(&typed::<M>(history))),
        &|random, process, operation| Opaque::new(command(random, process, operation)),
    );
}

fn agree_on_erased(
    whole: &Erased,
    split: &dyn Fn(&History<Erased>) -> Erased,
    command: &dyn Fn(&mut Random, usize, usize) -> Opaque,
) {
    let rounds = rounds();
    let mut refused = 0;
    for seed in 0..rounds {
        let mut random = Random(seed as u64);
        let workload = Workload { processes: 2 + random.below(3), operations: 4 + random.below(5), command };
        let history = history(whole, &mut random, &workload);
        let model = split(&history);
        // Positions count within a part only, so with them it matters which parts there are.
        let has_positions = history.iter().any(|operation| operation.position.is_some());
        let expected = brute_force::is_linearizable(if has_positions { &model } else { whole }, &history);
        assert_eq!(is_linearizable(&model, &history), expected, "seed {seed}: {history:#?}");
        online::check_online(&model, &history, expected);
        if seed.is_multiple_of(20) {
            without_shortcuts::check_longer_history(whole, split, &mut random, command);
        }
        refused += usize::from(!expected);
        if !expected && refused.is_multiple_of(4) {
            explanation::check_explanation(&model, &history);
        }
    }
    println!("{refused} of {rounds} histories are not linearizable");
    assert!((rounds / 20..rounds / 2).contains(&refused), "too few of one kind to compare");
}

fn value(random: &mut Random) -> Value {
    Value::Integer(random.below(3) as i64)
}

fn register_command(random: &mut Random) -> RegisterCommand {
    match random.below(7) {
        0..3 => RegisterCommand::Read,
        3 | 4 => RegisterCommand::Write(value(random)),
        _ => RegisterCommand::CompareAndSet(value(random), value(random)),
    }
}

#[test]
fn registers_with_few_values() {
    agree(&Register::new(0.into()), &|random, _, _| register_command(random));
}

#[test]
fn registers_with_unique_values() {
    agree(&Register::new((-1).into()), &|random, _, operation| match random.below(6) {
        0..3 => RegisterCommand::Read,
        3 | 4 => RegisterCommand::Write((operation as i64).into()),
        _ => RegisterCommand::CompareAndSet(
            (random.below(operation + 1) as i64 - 1).into(),
            (operation as i64).into(),
        ),
    });
}

#[test]
fn texts_with_appends() {
    agree(&Register::default(), &|random, _, operation| match random.below(7) {
        0..3 => RegisterCommand::Read,
        3 => RegisterCommand::Write(random.pick(&["", "a", "b"]).to_string().as_str().into()),
        4 => RegisterCommand::Append(random.pick(&["a", "b", "ab"]).to_string().into()),
        5 => RegisterCommand::Append(format!("{operation} ").into()),
        _ => RegisterCommand::CompareAndSet("a".into(), "b".into()),
    });
}

#[test]
fn texts_with_appends_that_are_mostly_unique() {
    agree(&Register::default(), &|random, _, operation| match random.below(12) {
        0..5 => RegisterCommand::Read,
        5 => RegisterCommand::Write(random.pick(&[Value::Nil, "".into(), 1.into(), "a".into()]).clone()),
        6 => RegisterCommand::Append(random.pick(&["1", "12", "é"]).to_string().into()),
        _ => RegisterCommand::Append(operation.to_string().into()),
    });
}

#[test]
fn texts_with_unique_appends_and_repeated_writes() {
    agree(&Register::default(), &|random, _, operation| match random.below(10) {
        0..4 => RegisterCommand::Read,
        4 | 5 => RegisterCommand::Write(random.pick(&[Value::Nil, Value::Nil, "a".into()]).clone()),
        _ => RegisterCommand::Append(format!("{operation};").into()),
    });
}

#[test]
fn stores_with_several_keys() {
    agree(&Keyed(Register::new(0.into())), &|random, _, _| KeyedCommand {
        key: if random.one_in(4) { "b".into() } else { "a".into() },
        command: register_command(random),
    });
}

#[test]
fn locks() {
    agree(&Lock, &|random, process, _| {
        let owner = if random.one_in(8) { Value::Nil } else { (process as i64 / 2).into() };
        if random.one_in(2) { LockCommand::Acquire(owner) } else { LockCommand::Release(owner) }
    });
}

fn member_command(random: &mut Random) -> SetCommand {
    match random.below(5) {
        0 | 1 => SetCommand::Add(value(random)),
        2 | 3 => SetCommand::Remove(value(random)),
        _ => SetCommand::Contains(value(random)),
    }
}

#[test]
fn sets_of_which_only_members_are_read() {
    agree_if_split(&Set::default(), |history| Set::of(history), &|random, _, _| member_command(random));
}

#[test]
fn sets_with_keys() {
    let is_read =
        |operation: &Operation<KeyedCommand<SetCommand>, _>| operation.command.command == SetCommand::Read;
    let split = |history: &History<Keyed<Set>>| {
        assert!(!history.iter().any(is_read));
        Keyed(Set::of(&[]))
    };
    agree_if_split(&Keyed(Set::default()), split, &|random, _, _| KeyedCommand {
        key: if random.one_in(4) { Value::Nil } else { "a".into() },
        command: member_command(random),
    });
}

#[test]
fn sets() {
    agree_if_split(&Set::default(), |history| Set::of(history), &|random, _, _| {
        if random.one_in(4) { SetCommand::Read } else { member_command(random) }
    });
}

#[test]
fn queues() {
    agree(&Queue, &|random, _, operation| match random.below(7) {
        0..3 => QueueCommand::Dequeue,
        3 => QueueCommand::Enqueue(value(random)),
        _ => QueueCommand::Enqueue((10 + operation as i64).into()),
    });
}

fn hash_command(random: &mut Random, written: Value) -> HashCommand {
    match random.below(8) {
        0 | 1 => HashCommand::GetAll,
        2 | 3 => HashCommand::Get(value(random)),
        4 => HashCommand::Set(value(random), Value::Nil),
        _ => HashCommand::Set(value(random), written),
    }
}

#[test]
fn hashes() {
    agree(&Hash, &|random, _, operation| hash_command(random, (operation as i64 % 3).into()));
}

#[test]
fn transactions() {
    agree_if_split(
        &Transactions::new(0.into()),
        |history| Transactions::of(0.into(), history),
        &|random, _, _| {
            let count = 1 + random.below(3);
            let access = |random: &mut Random| match random.below(20) {
                0..10 => Access::Read(value(random)),
                _ => Access::Write(value(random), value(random)),
            };
            (0..count).map(|_| access(random)).collect()
        },
    );
}

#[test]
fn counters() {
    agree(&Counter::default(), &|random, _, _| match random.below(2) {
        0 => CounterCommand::Read,
        _ => CounterCommand::Add(random.below(4) as i64 - 1),
    });
}

#[test]
fn counters_that_only_grow() {
    agree(&Counter::new(5), &|random, _, _| match random.below(2) {
        0 => CounterCommand::Read,
        _ => CounterCommand::Add(1 + random.below(5) as i64),
    });
}

/// Most tests do not record whether a member was new.
#[test]
fn sets_that_only_grow() {
    let command = |random: &mut Random, _, _| {
        if random.one_in(2) { SetCommand::Read } else { SetCommand::Add((random.below(6) as i64).into()) }
    };
    let model = Set::default();
    agree(&model, &command);
    for seed in 0..rounds() {
        let mut history = history(
            &model,
            &mut Random(seed as u64),
            &Workload { processes: 3, operations: 8, command: &command },
        );
        for operation in &mut history {
            if matches!(operation.outcome.answer(), Some(SetAnswer::Bool(_))) {
                operation.outcome = seaworthy_history::Outcome::Done;
            }
        }
        assert_eq!(
            is_linearizable(&model, &history),
            brute_force::is_linearizable(&model, &history),
            "seed {seed}"
        );
    }
}

#[test]
fn transactions_on_lists() {
    agree(&Lists, &|random, _, operation| {
        let count = 1 + random.below(3);
        let access = |number: usize| {
            let list = Value::Integer(random.below(2) as i64);
            match random.below(40) {
                0..20 => ListAccess::Read(list),
                // An element that repeats needs the search.
                20 | 21 => ListAccess::Append(list, Value::Nil),
                _ => ListAccess::Append(list, ((3 * operation + number) as i64).into()),
            }
        };
        (0..count).map(access).collect()
    });
}

/// Few operations are answered, so equal writes with an unknown outcome pile up.
#[test]
fn registers_with_many_unknown_writes() {
    let model = Register::new(0.into());
    for seed in 0..rounds() {
        let mut random = Random(seed as u64);
        let command = |random: &mut Random, _, _| register_command(random);
        let mut history =
            history(&model, &mut random, &Workload { processes: 2, operations: 9, command: &command });
        for operation in &mut history {
            operation.position = None;
            if operation.command != RegisterCommand::Read && !random.one_in(4) {
                operation.outcome = seaworthy_history::Outcome::Unknown;
            }
        }
        assert_eq!(
            is_linearizable(&model, &history),
            brute_force::is_linearizable(&model, &history),
            "seed {seed}"
        );
    }
}
