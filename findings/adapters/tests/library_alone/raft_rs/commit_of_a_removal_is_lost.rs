//! A node that has not stored its commit index waits for a voter whose removal it has applied.

use super::cluster::{Node, deliver, run};
use raft::{INVALID_ID, prelude::*};

/// Whether node 1 leads after the removal of node 2 and a crash.
fn leads_after_crash(stores_commit: bool) -> bool {
    let [mut n1, mut n2] = [1, 2].map(|id| Node::new(id, &[1, 2], &[]));
    n1.raw.campaign().unwrap();
    deliver(&mut [&mut n1, &mut n2]);
    let change = ConfChange { change_type: ConfChangeType::RemoveNode, node_id: 2, ..Default::default() };
    n1.raw.propose_conf_change(vec![], change).unwrap();
    let accepted = n2.receive(n1.handle_ready());
    let synced = n1.raw.raft.hard_state();
    n1.receive(accepted);
    assert_eq!(n1.raw.raft.prs().conf().to_conf_state().voters, [1]);

    // Only the commit index has changed since the last sync. Node 2 is shut down, and node 1 starts again from its log.
    let newest = n1.raw.raft.hard_state();
    assert_eq!((newest.term, newest.vote, newest.commit), (synced.term, synced.vote, synced.commit + 1));
    let storage = n1.raw.store().clone();
    storage.wl().set_conf_state(ConfState::from((vec![1, 2], vec![])));
    storage.wl().set_hardstate(if stores_commit { newest } else { synced });
    n1.raw = RawNode::new(&Config::new(1), storage, &slog::Logger::root(slog::Discard, slog::o!())).unwrap();
    run(1_000, &mut [&mut n1]);
    n1.raw.raft.leader_id != INVALID_ID
}

#[test]
fn the_only_voter_never_leads_again() {
    assert!(!leads_after_crash(false));
    assert!(leads_after_crash(true));
}
