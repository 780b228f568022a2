//! Without PreVote, a candidate of an earlier term gets no reply.

use super::cluster::{Node, deliver};
use raft::{INVALID_ID, prelude::*};

#[test]
fn the_only_node_that_can_win_does_not_learn_the_term() {
    let [mut n1, mut n2, mut n3] = [1, 2, 3].map(|id| Node::new(id, &[1, 2], &[]));
    // Otherwise nodes would protect their leader, and the test would have to wait for timeouts.
    for node in [&mut n1, &mut n2, &mut n3] {
        node.raw.raft.check_quorum = false;
    }
    n1.raw.campaign().unwrap();
    deliver(&mut [&mut n1, &mut n2]);

    // Node 2 accepts the addition of node 3, but misses its commit and the removal of node 1.
    n1.raw.propose_conf_change(vec![], change(ConfChangeType::AddNode, 3)).unwrap();
    let accepted = n2.receive(n1.handle_ready());
    n1.receive(accepted);
    n1.raw.ping();
    deliver(&mut [&mut n1, &mut n3]);
    n1.raw.propose_conf_change(vec![], change(ConfChangeType::RemoveNode, 1)).unwrap();
    deliver(&mut [&mut n1, &mut n3]);

    // Node 1 is stopped. Node 2 is one election ahead, and both time out equally often.
    n2.raw.campaign().unwrap();
    for _ in 0..100 {
        n2.raw.campaign().unwrap();
        n3.raw.campaign().unwrap();
        deliver(&mut [&mut n2, &mut n3]);
        assert_eq!(n2.raw.raft.leader_id, INVALID_ID);
    }

    // Only the term was in the way.
    for _ in 0..2 {
        n3.raw.campaign().unwrap();
        deliver(&mut [&mut n2, &mut n3]);
    }
    assert_eq!(n2.raw.raft.leader_id, 3);
}

fn change(change_type: ConfChangeType, node_id: u64) -> ConfChange {
    ConfChange { change_type, node_id, ..Default::default() }
}
