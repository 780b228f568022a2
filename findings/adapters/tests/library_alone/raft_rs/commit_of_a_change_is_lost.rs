//! A node that has stored two changes, but not the commit index that came with them, wins with a configuration that is two
//! changes old.

use super::cluster::{Node, deliver};
use raft::{StateRole, prelude::*};

/// Whether node 2 is elected without an entry that node 1 has committed.
fn leads_without_a_committed_entry(stores_commit: bool) -> bool {
    let [mut n1, mut n2, mut n3, mut n4, mut n5] =
        [1, 2, 3, 4, 5].map(|id| Node::new(id, &[1, 2, 3], &[4, 5]));
    n1.raw.campaign().unwrap();
    deliver(&mut [&mut n1, &mut n2, &mut n3, &mut n4, &mut n5]);

    // Nodes 4 and 5 become voters, one after the other. The messages to node 2 are delayed.
    let mut delayed = vec![];
    for node_id in [4, 5] {
        let change = ConfChange { change_type: ConfChangeType::AddNode, node_id, ..Default::default() };
        n1.raw.propose_conf_change(vec![], change).unwrap();
        for message in n1.handle_ready() {
            match message.to {
                2 => delayed.push(message),
                3 => n3.raw.step(message).unwrap(),
                4 => n4.raw.step(message).unwrap(),
                _ => n5.raw.step(message).unwrap(),
            }
        }
        deliver(&mut [&mut n1, &mut n3, &mut n4, &mut n5]);
    }
    assert_eq!(n1.raw.raft.prs().conf().to_conf_state().voters.len(), 5);

    // Node 2 stores the entries first, as the documentation says, and crashes before or after the commit index.
    delayed.into_iter().for_each(|message| n2.raw.step(message).unwrap());
    let ready = n2.raw.ready();
    let storage = n2.raw.store().clone();
    storage.wl().append(ready.entries()).unwrap();
    if stores_commit {
        storage.wl().set_hardstate(ready.hs().unwrap().clone());
    }
    n2.raw = RawNode::new(&Config::new(2), storage, &slog::Logger::root(slog::Discard, slog::o!())).unwrap();
    n2.handle_ready();

    // Node 1 commits with three of five voters. Node 3 no longer hears it, and votes for node 2.
    n1.propose("x");
    deliver(&mut [&mut n1, &mut n4, &mut n5]);
    assert_eq!(n1.applied, ["x"]);
    for _ in 0..n3.raw.raft.election_timeout() {
        n3.raw.tick();
    }
    n2.raw.campaign().unwrap();
    deliver(&mut [&mut n2, &mut n3]);
    let committed = n1.raw.raft.raft_log.committed;
    n2.raw.raft.state == StateRole::Leader
        && n2.raw.raft.raft_log.term(committed) != n1.raw.raft.raft_log.term(committed)
}

#[test]
fn two_of_five_voters_elect_a_leader() {
    assert!(leads_without_a_committed_entry(false));
    assert!(!leads_without_a_committed_entry(true));
}
