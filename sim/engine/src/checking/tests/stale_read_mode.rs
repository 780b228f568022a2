//! Stale reads may return old values, which linearizability forbids, but no values that the key never had.

use crate::base::history::{ClientId, Completion, HistoryEvent, OperationId};
use crate::base::property::Property::*;
use crate::base::property::{Property, Violation};
use crate::base::time::Time;
use crate::checking::{ApplicationChecker, LinearizableStore};
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::Bytes;

/// A client whose operations end at once, one after the other.
struct Clients {
    checker: LinearizableStore,
    verdict: Result<(), Violation>,
    asked: u64,
}

impl Clients {
    fn new() -> Self {
        Self { checker: LinearizableStore::new(true), verdict: Ok(()), asked: 0 }
    }

    fn observe(&mut self, event: &HistoryEvent) {
        self.verdict = self.verdict.clone().and_then(|()| self.checker.on_client(event));
    }

    fn assert_violation(self, property: Property, text: &str) {
        let found = self.verdict.unwrap_err();
        assert!(found.property == property && found.detail.contains(text), "{found:?}");
    }

    fn ask(&mut self, command: &str, mode: ReadMode, answer: Answer) {
        let operation = OperationId(self.asked);
        let client = ClientId(1);
        let at = Time::ZERO;
        let command = Command::parse(command).expect("it is a command");
        self.asked += 1;
        self.observe(&HistoryEvent::Invoked { operation, client, command, mode, at });
        let completion = Completion::Ok(answer);
        self.observe(&HistoryEvent::Completed { operation, client, completion, at });
    }

    fn write(&mut self, value: &str) {
        self.ask(&format!("SET k {value}"), ReadMode::Leader, Answer::Ok);
    }

    fn read(&mut self, mode: ReadMode, value: Option<&str>) {
        self.ask("GET k", mode, value.map_or(Answer::Nil, |value| Answer::Value(value.into())));
    }
}

#[test]
fn only_stale_reads_may_return_old_values() {
    for mode in [ReadMode::Stale, ReadMode::Leader, ReadMode::Lease, ReadMode::Follower] {
        let mut clients = Clients::new();
        clients.write("a");
        clients.write("b");
        clients.read(mode, Some("a"));
        if mode == ReadMode::Stale {
            clients.read(mode, None);
            clients.read(mode, Some("b"));
            assert_eq!(clients.verdict, Ok(()));
        } else {
            clients.assert_violation(Linearizability, "GET k");
        }
    }
}

#[test]
fn a_stale_read_returns_no_value_that_was_never_written() {
    let mut clients = Clients::new();
    clients.write("a");
    clients.read(ReadMode::Stale, Some("b"));
    clients.assert_violation(
        StaleReads,
        "operation 1 of client 1: the stale read GET k answered \"b\", but the key was never in a state",
    );
}

#[test]
fn a_stale_read_returns_no_value_that_is_written_later() {
    let mut clients = Clients::new();
    clients.write("a");
    clients.read(ReadMode::Stale, Some("b"));
    clients.write("b");
    clients.assert_violation(StaleReads, "GET k answered \"b\"");
}

#[test]
fn a_retired_key_has_no_past_states() {
    let mut clients = Clients::new();
    clients.write("a");
    clients.checker.on_retired(&Bytes::from("k"));
    clients.read(ReadMode::Stale, Some("a"));
    clients.assert_violation(StaleReads, "GET k answered \"a\"");
}
