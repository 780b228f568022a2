//! A refused vote doesn't carry the commit index, so candidates never learn that the node which refuses is removed.

use super::cluster::Node;
use raft_0_4::eraftpb::{ConfChange, ConfChangeType, Message};
use raft_0_4::{Config, StateRole, storage::MemStorage};

#[test]
fn three_of_four_old_voters_and_two_of_three_new_ones_elect_no_leader() {
    let start = |id| Node::start_with_voters(vec![1, 2, 3, 4], Config::new(id), MemStorage::new());
    let [mut n1, mut n2, mut n3, mut n4] = [1, 2, 3, 4].map(start);
    n1.raw.campaign().unwrap();
    settle(&mut [&mut n1, &mut n2, &mut n3, &mut n4]);

    // Node 4 is down. Nodes 2 and 3 acknowledge the removal of node 1, which appends one more entry meanwhile.
    let mut removal = ConfChange::new();
    removal.set_change_type(ConfChangeType::RemoveNode);
    removal.set_node_id(1);
    n1.raw.propose_conf_change(vec![], removal).unwrap();
    deliver(n1.handle_ready(), &mut [&mut n2, &mut n3]);
    n1.raw.propose(vec![], b"a".to_vec()).unwrap();
    deliver([n2.handle_ready(), n3.handle_ready()].concat(), &mut [&mut n1]);

    // Node 1 commits and applies its removal. Its messages with the new entry and the commit index are lost.
    n1.handle_ready();
    assert_eq!(n1.raw.raft.prs().nodes(), [2, 3, 4]);

    n2.raw.campaign().unwrap();
    let mut running = [&mut n1, &mut n2, &mut n3];
    for _ in 0..1000 {
        settle(&mut running);
        for node in &mut running {
            assert_ne!(node.raw.raft.state, StateRole::Leader);
            node.raw.tick();
        }
    }
    settle(&mut running);
    assert_eq!(running.map(|node| node.raw.raft.raft_log.committed), [2, 1, 1]);

    // An election succeeds once node 4 is back.
    n2.raw.campaign().unwrap();
    settle(&mut [&mut n2, &mut n3, &mut n4]);
    assert_eq!(n2.raw.raft.state, StateRole::Leader);
}

/// Delivers the messages among `nodes` until there are no more.
fn settle(nodes: &mut [&mut Node]) {
    loop {
        let messages: Vec<_> = nodes.iter_mut().flat_map(|node| node.handle_ready()).collect();
        if messages.is_empty() {
            return;
        }
        deliver(messages, nodes);
    }
}

/// Messages to nodes other than `receivers` are lost.
fn deliver(messages: Vec<Message>, receivers: &mut [&mut Node]) {
    for message in messages {
        if let Some(node) = receivers.iter_mut().find(|node| node.raw.raft.id == message.to) {
            node.raw.step(message).unwrap();
        }
    }
}
