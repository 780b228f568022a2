//! The memory that a history needs, and the behaviour of the checker when the budget is exceeded.

use super::super::key_specification::State;
use super::random_history::HistoryGenerator;
use super::{Ending, Event, observe_event};
use crate::base::history::{ClientId, Completion, HistoryEvent, OperationId};
use crate::base::time::Time;
use crate::checking::linearizability::{Checker, Verdict, check};
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::Bytes;
use seaworthy_history::Budget;
use seaworthy_test_support::test_size::plain_or_gate;

const CLIENTS: u64 = 5;
const KEYS: u64 = 3;
const OPERATIONS_PER_KEY: u64 = 60;

/// An open operation, and its answer once it has taken effect.
struct Running {
    operation: OperationId,
    key: usize,
    command: Command,
    answer: Option<Answer>,
}

/// A correct store under a workload like that of the simulator: each client has one operation at a time, values are
/// unique, and keys are no longer used after some time.
struct Workload {
    generator: HistoryGenerator,
    /// One in this many operations ends with an unknown outcome before it takes effect.
    lost_one_in: u64,
    operations_per_key: u64,
    states: Vec<State>,
    clients: Vec<Option<Running>>,
    invoked: u64,
    /// The number of retired keys.
    retired: usize,
}

fn name_of(key: usize) -> Bytes {
    Bytes::from(format!("key{key}").as_str())
}

impl Workload {
    fn new(lost_one_in: u64, operations_per_key: u64) -> Self {
        let clients = (0..CLIENTS).map(|_| None).collect();
        Self {
            generator: HistoryGenerator::new(8),
            lost_one_in,
            operations_per_key,
            states: Vec::new(),
            clients,
            invoked: 0,
            retired: 0,
        }
    }

    /// Retires the next key if it is no longer used and has no open operations.
    fn retire(&mut self) -> Option<Bytes> {
        let waits = |running: &Running| running.key == self.retired;
        let used = self.states.len().saturating_sub(KEYS as usize);
        if used <= self.retired || self.clients.iter().flatten().any(waits) {
            return None;
        }
        self.retired += 1;
        Some(name_of(self.retired - 1))
    }

    fn invoke(&mut self, client: usize) -> HistoryEvent {
        let round = self.invoked / (self.operations_per_key * KEYS);
        let key = (round * KEYS + self.generator.below(KEYS)) as usize;
        self.states.resize(((round + 1) * KEYS) as usize, State::Missing);
        let mut command = self.generator.command(key as u64 % 3, name_of(key));
        if let Command::Set { value, .. } | Command::Append { value, .. } = &mut command {
            *value = Bytes::from(format!("c{client}.{};", self.invoked).as_str());
        }
        let operation = OperationId(self.invoked);
        self.invoked += 1;
        self.clients[client] = Some(Running { operation, key, command: command.clone(), answer: None });
        let client = ClientId(client as u32 + 1);
        let mode = ReadMode::Leader;
        HistoryEvent::Invoked { operation, client, command, mode, at: Time::ZERO }
    }

    fn complete(&mut self, client: usize, completion: Completion) -> HistoryEvent {
        let running = self.clients[client].take().expect("it is open");
        let client = ClientId(client as u32 + 1);
        HistoryEvent::Completed { operation: running.operation, client, completion, at: Time::ZERO }
    }

    fn next(&mut self) -> HistoryEvent {
        loop {
            let client = self.generator.below(CLIENTS) as usize;
            let Some(running) = &mut self.clients[client] else { return self.invoke(client) };
            if let Some(answer) = running.answer.take() {
                return self.complete(client, Completion::Ok(answer));
            }
            if self.generator.below(self.lost_one_in) == 0 {
                return self.complete(client, Completion::Unknown);
            }
            let state = &mut self.states[running.key];
            let step = state.apply(&running.command);
            running.answer = Some(step.answer);
            *state = step.next.unwrap_or_else(|| state.clone());
        }
    }
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn memory_does_not_grow_with_the_length_of_the_history() {
    let mut workload = Workload::new(u64::MAX, 1_000_000);
    let mut checker = Checker::default();
    let mut most = 0;
    while workload.invoked < plain_or_gate(50_000, 200_000) {
        checker.observe(&workload.next()).expect("the store is correct");
        most = most.max(checker.checker.operations());
    }
    assert!(!checker.is_undecided());
    assert!(most <= 21_000, "{most} operations for three keys at once");

    let command = Command::Get { key: name_of(0) };
    observe_event(&mut checker, &Event::Invoke { operation: u64::MAX, client: 9, command }, Time::ZERO)
        .unwrap();
    let ending = Ending::Ok(Answer::Value(Bytes::from("never written")));
    observe_event(&mut checker, &Event::End { operation: u64::MAX, client: 9, ending }, Time::ZERO)
        .expect_err("a violation is also found after operations were forgotten");
}

#[test]
fn memory_is_bounded_despite_unknown_outcomes_if_keys_are_retired() {
    let mut workload = Workload::new(50, OPERATIONS_PER_KEY);
    let mut checker = Checker::default();
    let mut keys = 0;
    let mut operations = 0;
    while workload.invoked < plain_or_gate(20_000, 200_000) {
        checker.observe(&workload.next()).expect("the store is correct");
        while let Some(key) = workload.retire() {
            checker.retire(&key);
        }
        keys = keys.max(checker.keys.len());
        operations = operations.max(checker.checker.operations());
    }
    assert!(!checker.is_undecided());
    assert!(plain_or_gate(300, 3_000) < workload.states.len(), "{} keys were used", workload.states.len());
    assert!(keys <= 20, "{keys} keys at once");
    assert!(operations <= 500, "{operations} operations at once");
}

/// A retired key that is used again counts as a new key.
#[test]
fn a_retired_key_is_forgotten_even_if_its_budget_was_exceeded() {
    let mut checker = Checker::new(Budget { steps: 3 });
    let key = Bytes::from("k");
    let append = |operation| Event::Invoke {
        operation,
        client: operation as u32,
        command: Command::Append { key: key.clone(), value: Bytes::from("a") },
    };
    let end = |operation, ending| Event::End { operation, client: operation as u32, ending };
    for operation in 0..4 {
        observe_event(&mut checker, &append(operation), Time::ZERO).expect("an invocation is never refused");
    }
    observe_event(&mut checker, &end(3, Ending::Ok(Answer::Integer(9))), Time::ZERO)
        .expect("the budget is exceeded");
    assert!(checker.is_undecided());
    for operation in 0..3 {
        observe_event(&mut checker, &end(operation, Ending::Unknown), Time::ZERO)
            .expect("it is no longer checked");
    }
    assert_eq!(checker.keys.len(), 1);
    checker.retire(&key);
    assert_eq!((checker.keys.len(), checker.checker.operations()), (0, 0));
    observe_event(&mut checker, &append(4), Time::ZERO).expect("an invocation is never refused");
    observe_event(&mut checker, &end(4, Ending::Ok(Answer::Integer(2))), Time::ZERO)
        .expect_err("the key was missing");
    assert!(checker.is_undecided(), "the earlier operations stay undecided");
}

#[test]
#[should_panic(expected = "a retired key has no open operations")]
fn a_key_is_not_retired_while_an_operation_is_open() {
    let mut checker = Checker::default();
    let key = Bytes::from("k");
    let invoked = Event::Invoke { operation: 0, client: 1, command: Command::Get { key: key.clone() } };
    observe_event(&mut checker, &invoked, Time::ZERO).expect("an invocation is never refused");
    checker.retire(&key);
}

#[test]
fn after_one_key_exceeds_the_budget_the_others_are_still_checked() {
    let mut checker = Checker::new(Budget { steps: 3 });
    let invoke = |operation, key: &str, value: &str| Event::Invoke {
        operation,
        client: operation as u32,
        command: Command::Append { key: Bytes::from(key), value: Bytes::from(value) },
    };
    let end = |operation, length| Event::End {
        operation,
        client: operation as u32,
        ending: Ending::Ok(Answer::Integer(length)),
    };
    for (operation, value) in (0..).zip(["a", "bb", "ccc", "dddd"]) {
        observe_event(&mut checker, &invoke(operation, "busy", value), Time::ZERO)
            .expect("an invocation is never refused");
    }
    assert!(!checker.is_undecided());
    observe_event(&mut checker, &end(3, 1_000), Time::ZERO).expect("the budget is exceeded");
    assert!(checker.is_undecided());
    observe_event(&mut checker, &end(2, 1_000), Time::ZERO).expect("this key is no longer checked");
    observe_event(&mut checker, &invoke(9, "idle", "a"), Time::ZERO).expect("an invocation is never refused");
    observe_event(&mut checker, &end(9, 2), Time::ZERO)
        .expect_err("the answer to a single APPEND of one byte is 1");
}

#[test]
fn a_whole_history_can_be_checked_at_once() {
    let mut workload = Workload::new(50, OPERATIONS_PER_KEY);
    let mut history: Vec<HistoryEvent> = (0..1_000).map(|_| workload.next()).collect();
    assert_eq!(check(&history), Verdict::Linearizable);
    history.push(history.last().expect("it is long").clone());
    assert!(matches!(check(&history), Verdict::Violation(_)), "an event cannot happen twice");
}
