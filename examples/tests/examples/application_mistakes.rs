//! Each application with a typical mistake, which the simulator must name.

use seaworthy_examples::{bank, lock, queue};
use seaworthy_sim::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, HashMap};
use std::time::UNIX_EPOCH;

/// Answers with all accounts.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct BankWithHashMap(bank::Bank);

impl Application for BankWithHashMap {
    type Command = bank::Order;
    type Answer = Result<Vec<(u8, u64)>, bank::Overdrawn>;

    fn apply(&mut self, order: &bank::Order) -> Self::Answer {
        self.0.apply(order)?;
        let statement: HashMap<u8, u64> = self.0.accounts.clone().into_iter().collect();
        Ok(statement.into_iter().collect())
    }
}

#[test]
fn the_order_of_a_hash_map_in_an_answer() {
    let found = Sweep::<Raft<BankWithHashMap>>::generator("swarm")
        .assert_violates(Property::DeterministicApplication);
    assert!(
        found.detail.contains("only the order differs, as it does when iterating over a HashMap"),
        "{found}"
    );
}

/// Begins a lease by the clock of the node.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct QueueWithClock(queue::Queue);

impl Application for QueueWithClock {
    type Command = queue::Command;
    type Answer = queue::Answer;

    fn apply(&mut self, command: &queue::Command) -> queue::Answer {
        let now = UNIX_EPOCH.elapsed().unwrap().as_millis() as u64;
        match command {
            queue::Command::Lease { .. } => self.0.apply(&queue::Command::Lease { now }),
            other => self.0.apply(other),
        }
    }
}

#[test]
fn a_clock_that_apply_reads() {
    let found =
        Sweep::<Raft<QueueWithClock>>::generator("swarm").assert_violates(Property::DeterministicApplication);
    assert!(found.detail.starts_with("Lease") && found.detail.contains("reads a clock"), "{found}");
}

/// Grants old tokens again after a restart.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct LocksWithSkippedField {
    held: BTreeMap<u8, lock::Grant>,
    #[serde(skip)]
    last_token: u64,
}

impl Application for LocksWithSkippedField {
    type Command = lock::Command;
    type Answer = Option<lock::Grant>;

    fn apply(&mut self, command: &lock::Command) -> Self::Answer {
        let mut locks = lock::Locks { held: std::mem::take(&mut self.held), last_token: self.last_token };
        let answer = locks.apply(command);
        lock::Locks { held: self.held, last_token: self.last_token } = locks;
        answer
    }
}

#[test]
fn a_field_that_is_missing_in_the_snapshot() {
    let sweep = || Sweep::<Raft<LocksWithSkippedField>>::generator("swarm");
    let found = sweep().assert_violates(Property::CompleteEncoding);
    assert!(found.detail.contains("a field is missing from the snapshot"), "{found}");
    sweep().seeds(0..100).without(Property::CompleteEncoding).assert_violates(Property::ReplicasAgree);
}

/// Encodes less than it decodes.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct UnreadableBank {
    #[serde(skip_serializing)]
    bank: bank::Bank,
}

impl Application for UnreadableBank {
    type Command = bank::Order;
    type Answer = <bank::Bank as Application>::Answer;

    fn apply(&mut self, order: &bank::Order) -> Self::Answer {
        self.bank.apply(order)
    }
}

#[test]
fn a_snapshot_that_cannot_be_decoded_at_the_start() {
    let sweep = Sweep::<Raft<UnreadableBank>>::bundled("elections/first-election");
    let found = sweep.without(Property::CompleteEncoding).assert_violates(Property::NoPanic);
    assert!(found.detail.contains("n1 cannot start") && found.detail.contains("snapshot"), "{found}");
}
