//! Three well-known orders of messages. Each is harmless for a correct Raft, and shows one injected bug with every seed.

use super::ms;
use crate::by_hand::{ByHand, Sim};
use crate::prelude::*;
use std::time::Duration;

pub(super) struct FamousBug {
    pub(super) test: fn() -> ByHand<Raft>,
    pub(super) body: fn(&mut Sim<'_, Raft>),
    pub(super) bug: &'static str,
    pub(super) property: Property,
}

pub(super) const FAMOUS_BUGS: [FamousBug; 3] = [
    FamousBug {
        test: five_nodes,
        body: figure_8,
        bug: "commits_earlier_term",
        property: Property::CommitJustified,
    },
    FamousBug {
        test: three_nodes,
        body: stale_read,
        bug: "any_round_confirms",
        property: Property::Linearizability,
    },
    FamousBug {
        test: three_nodes,
        body: lost_vote,
        bug: "vote_forgotten_at_restart",
        property: Property::Monotonicity,
    },
];

fn system() -> System<Raft> {
    System::new()
}

fn three_nodes() -> ByHand<Raft> {
    system().by_hand(3)
}

fn five_nodes() -> ByHand<Raft> {
    system().by_hand(5).configure(|scenario| scenario.cluster.max_batch_entries = 1)
}

/// An entry of an earlier term is not committed, even though a majority has it (Raft §5.4.2).
fn figure_8(sim: &mut Sim<'_, Raft>) {
    let entries = || Messages::all().with_entries(true);
    sim.hold(entries());
    sim.elect(1); // n1 appends a no-op, and only n2 gets it
    sim.deliver(entries().from(1).to(2));
    sim.run_for(ms(5));
    sim.crash(1);
    sim.elect(5); // n5 appends another at the same index, and nobody gets it
    sim.run_for(ms(5));
    sim.crash(5);
    sim.restart(1);
    sim.drop(entries());
    sim.elect(1);
    sim.deliver(entries().to(2).to(3)); // n3 refuses, and n1 goes back to the old entry
    sim.run_for(ms(5));
    sim.deliver(entries().to(3));
    sim.run_for(ms(5));
    assert_eq!(sim.view(3).last.term, Term(1));
    assert_eq!(sim.view(1).commit.0, 0);
    sim.crash(1);
    sim.restart(5);
    sim.elect(5); // n5 can still win, and will replace the entry
}

/// A reply to an old heartbeat does not prove that its receiver still leads (thesis §6.4).
fn stale_read(sim: &mut Sim<'_, Raft>) {
    sim.elect(1);
    sim.request("SET a old");
    sim.hold(Messages::all().to(1).kind("AppendReply"));
    sim.run_for(ms(100));
    sim.isolate(1);
    sim.elect(2);
    sim.request("SET a new");
    let read = sim.send(1, "GET a");
    sim.release(Messages::all());
    assert!(sim.node(1).applied() < sim.node(2).applied());
    assert_eq!(sim.answer(read), None);
}

/// A vote survives a restart (Raft §5.2).
fn lost_vote(sim: &mut Sim<'_, Raft>) {
    sim.hold(Messages::all().from(1).to(3));
    sim.hold(Messages::all().kind("AppendEntries"));
    sim.elect(1); // only n2 can have voted for it
    sim.crash(2);
    sim.restart(2);
    sim.campaign(3); // in the same term
    sim.run_for(ms(10));
    assert_eq!(sim.view(3).role, Role::Candidate);
}

#[test]
fn each_order_passes_without_its_bug_and_fails_with_it_for_every_seed() {
    for FamousBug { test, body, bug, property } in FAMOUS_BUGS {
        test().seeds(0..30).assert_holds(body);
        test().seeds(0..30).inject(bug).assert_violates(property, body);
    }
}

#[test]
fn without_the_rules_the_lost_vote_goes_on_to_elect_two_leaders() {
    let test = system().without(Property::Monotonicity).without(Property::VoteOnce).by_hand(3);
    test.inject("vote_forgotten_at_restart").assert_violates(Property::ElectionSafety, lost_vote);
}

// The manual shows this test.
#[test]
fn a_late_reply_confirms_no_read() {
    system().by_hand(3).assert_holds(|sim| {
        sim.elect(1);
        sim.request("SET a old");

        sim.hold(Messages::all().to(1).kind("AppendReply"));
        sim.run_for(Duration::from_millis(100));
        sim.isolate(1);
        sim.elect(2);
        sim.request("SET a new");

        let read = sim.send(1, "GET a");
        sim.release(Messages::all());
        assert_eq!(sim.view(1).role, Role::Leader);
        assert_eq!(sim.answer(read), None);
    });
}
