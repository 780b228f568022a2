//! Random histories of a correct system, as they are and with wrong answers.

use crate::random::Random;
use crate::script::{Event, checked, promising};
use crate::seeds;
use crate::system::System;
use seaworthy_history::models::{
    Counter, CounterCommand, Keyed, KeyedCommand, Register, RegisterAnswer, RegisterCommand,
};
use seaworthy_history::workloads::{Answer, Command, Isolation, Promises, Rule, Workload};
use seaworthy_history::{Budget, Model, Operation, Outcome, Value, Verdict, check};

fn drawn_promises(random: &mut Random) -> Promises {
    promising(|promises| {
        promises.isolation = Isolation::ALL[random.below(3)];
        for promise in [
            &mut promises.stale_register_reads,
            &mut promises.stale_counter_reads,
            &mut promises.log_trims,
            &mut promises.repeated_log_deliveries,
            &mut promises.repeated_appends,
            &mut promises.takes_remove,
            &mut promises.redelivers,
            &mut promises.repeated_queue_deliveries,
        ] {
            *promise = random.below(2) == 0;
        }
    })
}

/// `locks.rs` has the random histories of locks, which need a clock.
fn with_data() -> impl Iterator<Item = Workload> {
    Workload::ALL.iter().copied().filter(|workload| *workload != Workload::Lock)
}

#[test]
fn a_correct_system_with_faults_has_no_anomaly_and_no_doubt() {
    for workload in with_data() {
        let mut tested = 0;
        for seed in seeds(200) {
            let promises = drawn_promises(&mut Random(!seed));
            let events = System::history(seed, workload, &promises, 12 + seed as usize % 60);
            let mut checker = checked(&events, &promises, &[]);
            let found =
                checker.finish().map_err(|anomaly| anomaly.sentence(&|operation| operation.to_string()));
            assert_eq!(
                (found, checker.has_doubt()),
                (Ok(()), false),
                "{workload:?}, seed {seed}, {promises:?}"
            );
            tested += u64::from(checker.was_tested(workload) && !checker.is_undecided(workload));
        }
        assert!(seeds(200).end / 2 < tested, "{workload:?}: {tested}");
    }
}

/// Gives a few operations the outcome of another one: of the same workload, but perhaps of another command.
fn swap_outcomes(events: &mut [Event], random: &mut Random, count: usize) {
    let ends: Vec<usize> =
        (0..events.len()).filter(|place| matches!(events[*place], Event::End(..))).collect();
    for _ in 0..count {
        let [source, target] = [(); 2].map(|()| ends[random.below(ends.len())]);
        if let (Event::End(_, other), Event::End(_, outcome)) = (events[source].clone(), &mut events[target])
        {
            *outcome = other;
        }
    }
}

#[test]
fn no_answer_causes_a_panic_whichever_rules_are_off() {
    for workload in with_data() {
        let mut anomalies = 0;
        for seed in seeds(200) {
            let random = &mut Random(!seed);
            let mut events = System::history(seed, workload, &drawn_promises(random), 30);
            swap_outcomes(&mut events, random, 12);
            let off: Vec<Rule> = Rule::ALL.iter().copied().filter(|_| random.below(4) != 0).collect();
            if let Err(anomaly) = checked(&events, &drawn_promises(random), &off).finish() {
                assert!(!off.contains(&anomaly.rule) && !anomaly.sentence(&|_| String::new()).contains('\0'));
                anomalies += 1;
            }
        }
        assert!(10 < anomalies, "{workload:?}: {anomalies}");
    }
}

/// The command of a model, its answer if the given one fits, and whether it only reads.
type Conversion<M> =
    fn(&Command, Option<&Answer>) -> (Value, <M as Model>::Command, Option<<M as Model>::Answer>, bool);

/// The verdict of the general search. A stale read is one that began at the last settle, or before all operations.
fn is_linearizable<M: Model + Default>(
    events: &[Event],
    are_reads_stale: bool,
    convert: Conversion<M>,
) -> bool {
    let mut calls = Vec::new();
    let mut history = Vec::new();
    let mut settled = 0;
    for (time, event) in (1..).zip(events) {
        match event {
            Event::Call(_, command) => {
                calls.push((command, time, settled, &Outcome::Unknown, u64::MAX));
                settled = if *command == Command::Settle { time } else { settled };
            }
            Event::End(operation, outcome) => {
                let (.., call_outcome, call_end) = &mut calls[*operation];
                *call_outcome = outcome;
                *call_end = time;
            }
        }
    }
    for (command, call, settled, outcome, end) in calls.into_iter().filter(|call| *call.0 != Command::Settle)
    {
        let (key, command, answer, is_read) = convert(command, outcome.answer());
        let outcome = match outcome {
            Outcome::Failed => Outcome::Failed,
            Outcome::Unknown => Outcome::Unknown,
            _ => answer.map_or(Outcome::Done, Outcome::Ok),
        };
        let call = if are_reads_stale && is_read { settled } else { call };
        history.push(Operation {
            process: 0,
            command: KeyedCommand { key, command },
            outcome,
            call,
            end,
            position: None,
        });
    }
    matches!(check(&Keyed(M::default()), &history, Budget::default()).unwrap(), Verdict::Linearizable(_))
}

fn of_register(
    command: &Command,
    answer: Option<&Answer>,
) -> (Value, RegisterCommand, Option<RegisterAnswer>, bool) {
    match (command.clone(), answer.cloned()) {
        (Command::Read { key }, Some(Answer::Value(value))) => {
            (key, RegisterCommand::Read, Some(RegisterAnswer::Value(value)), true)
        }
        (Command::Read { key }, _) => (key, RegisterCommand::Read, None, true),
        (Command::Write { key, value }, _) => (key, RegisterCommand::Write(value), None, false),
        (Command::Delete { key }, _) => (key, RegisterCommand::Write(Value::Nil), None, false),
        (Command::Cas { key, from, to }, Some(Answer::Swapped(is_swapped))) => {
            let answer = if is_swapped { RegisterAnswer::Ok } else { RegisterAnswer::Differs };
            (key, RegisterCommand::CompareAndSet(from, to), Some(answer), !is_swapped)
        }
        (Command::Cas { key, from, to }, _) => (key, RegisterCommand::CompareAndSet(from, to), None, false),
        _ => unreachable!(),
    }
}

fn of_counter(
    command: &Command,
    answer: Option<&Answer>,
) -> (Value, CounterCommand, Option<Option<i64>>, bool) {
    match (command.clone(), answer) {
        (Command::Add { key, amount }, _) => (key, CounterCommand::Add(amount), None, false),
        (Command::ReadCounter { key }, Some(Answer::Sum(sum))) => {
            (key, CounterCommand::Read, Some(Some(*sum)), true)
        }
        (Command::ReadCounter { key }, _) => (key, CounterCommand::Read, None, true),
        _ => unreachable!(),
    }
}

#[test]
fn registers_and_counters_have_an_anomaly_exactly_if_they_are_not_linearizable() {
    for workload in [Workload::Register, Workload::Counter] {
        let mut verdicts = [0; 2];
        for seed in seeds(1_000) {
            let random = &mut Random(!seed);
            let mut events = System::history(seed, workload, &drawn_promises(random), 16);
            swap_outcomes(&mut events, random, seed as usize % 4);
            let promises = drawn_promises(random);
            let expected = match workload {
                Workload::Register => {
                    is_linearizable::<Register>(&events, promises.stale_register_reads, of_register)
                }
                _ => is_linearizable::<Counter>(&events, promises.stale_counter_reads, of_counter),
            };
            let found = checked(&events, &promises, &[]).finish();
            assert_eq!(found.is_ok(), expected, "seed {seed}, {promises:?}: {found:?} in {events:?}");
            verdicts[usize::from(expected)] += 1;
        }
        assert!(verdicts.iter().all(|count| 100 < *count), "{workload:?}: {verdicts:?}");
    }
}
