//! Fuzz target that compares a server with a restarted copy of it.

use super::arbitrary_event::{Event, read};
use super::node_under_test::Server;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::injected_bug::{Bugs, NoBugs};
use seaworthy_core::message::Body;
use seaworthy_core::raft::Input;
use std::time::Duration;

/// Applies arbitrary events to a server, and compares it at some points with a restarted copy: both must have the same
/// term, vote, log, snapshot and membership, and must answer a message of a later term in the same way.
///
/// # Panics
/// If they differ.
pub fn restart_equivalence(bytes: &[u8]) {
    assert_holds(bytes, NoBugs);
}

fn assert_holds(bytes: &[u8], bugs: impl Bugs) {
    let (mut server, events) = read(bytes, bugs);
    for event in events {
        if event.is_probe() {
            compare(&server, event);
        }
        event.apply_to(&mut server);
    }
}

fn compare(server: &Server<impl Bugs>, event: Event) {
    let mut running = server.clone();
    running.persist_all();
    let mut restarted = running.restarted(0);
    let before = running.raft.view();
    let after = restarted.raft.view();
    assert_eq!((before.term, before.vote, before.last), (after.term, after.vote, after.last));
    assert_eq!((before.snapshot, before.membership), (after.snapshot, after.membership));
    if before.snapshot.is_none() {
        // A blank server's answer contains a random id that changes with each start, so the two can't be compared.
        return;
    }
    let Some(probe) = event.probe(&running) else { return };
    // After a minute, leases and the last contact with a leader have no effect any more.
    for server in [&mut running, &mut restarted] {
        server.now = server.now + Duration::from_secs(60);
        server.sent.clear();
        server.step(Input::Message(probe.clone()));
        server.persist_all();
        // A read that the server forwards for its clients is not an answer to the probe.
        server.sent.retain(|message| !matches!(message.body, Body::ReadIndex { .. }));
    }
    assert_eq!(running.sent, restarted.sent, "the answers to {probe:?} differ; left: not restarted");
    assert_equivalent(&running.durable, &restarted.durable);
}

/// Asserts that both have the same durable state, except that one may have compacted more of its log.
fn assert_equivalent(running: &DurableState, restarted: &DurableState) {
    assert_eq!(running.hard_state, restarted.hard_state);
    let base = running.log.base().max(restarted.log.base());
    let entries_after_base = |durable: &DurableState| {
        let entries = durable.log.entries().iter();
        entries.filter(|entry| base.index < entry.id.index).cloned().collect::<Vec<_>>()
    };
    assert_eq!(entries_after_base(running), entries_after_base(restarted));
}

#[cfg(test)]
mod tests {
    use super::super::tests::assert_finds;
    use super::assert_holds;
    use seaworthy_core::injected_bug::Bug;

    #[test]
    fn it_finds_state_that_is_lost_or_changed_by_a_restart() {
        let bugs = [Bug::VoteForgottenAtRestart, Bug::MembershipNotRolledBack, Bug::TruncatesAlways];
        assert_finds(&bugs, assert_holds);
    }
}
