//! A resent `Promise` starts a session that the follower never joins, so the follower asks to be synchronized again.

use super::cluster::{Disk, Node, Value, outgoing};
use omnipaxos::{ClusterConfig, OmniPaxosConfig, ServerConfig};

/// The ticks that one synchronization takes: `PrepareReq`, `Prepare`, `Promise` and `AcceptSync`.
const CYCLE: u64 = 4;
const LEADER: u64 = 3;

#[test]
fn a_connected_majority_decides_nothing_while_the_leader_keeps_appending() {
    let mut nodes = reconnect_followers(CYCLE);
    let decided = nodes[2].get_decided_idx();
    for value in 0..1000 {
        append_and_tick(value, &mut nodes);
    }
    assert_eq!(nodes[2].get_current_leader(), Some((LEADER, true)));
    assert_eq!(nodes[2].get_decided_idx(), decided);
    assert!(nodes.iter().all(|node| node.get_accepted_idx() > decided + 990));

    // Without new entries, both followers acknowledge the same index, and the leader decides it.
    for _ in 0..3 * CYCLE {
        tick(&mut nodes);
    }
    assert_eq!(nodes[2].get_decided_idx(), nodes[2].get_accepted_idx());
}

#[test]
fn the_same_schedule_makes_progress_with_another_resend_timeout() {
    for resend_timeout in [CYCLE + 1, ServerConfig::default().resend_message_tick_timeout] {
        let mut nodes = reconnect_followers(resend_timeout);
        for value in 0..1000 {
            append_and_tick(value, &mut nodes);
        }
        assert!(nodes[2].get_decided_idx() > 990);
    }
}

/// Starts three of five nodes, and lets the two followers reconnect to the leader, half a cycle apart.
///
/// With a timeout of `CYCLE`, the resend timer of each follower fires just after it has sent its `Promise`.
fn reconnect_followers(resend_timeout: u64) -> [Node; 3] {
    let mut nodes = [1, 2, LEADER].map(|pid| start(pid, resend_timeout));
    for _ in 0..CYCLE / 2 {
        nodes[1].tick();
    }
    for _ in 0..10 * CYCLE + 1 {
        tick(&mut nodes);
    }
    for follower in 0..2 {
        tick(&mut nodes);
        nodes[follower].reconnected(LEADER);
        append_and_tick(0, &mut nodes);
    }
    nodes
}

fn start(pid: u64, resend_message_tick_timeout: u64) -> Node {
    let nodes = vec![1, 2, 3, 4, 5];
    let cluster_config = ClusterConfig { configuration_id: 1, nodes, flexible_quorum: None };
    let server_config =
        ServerConfig { pid, election_tick_timeout: CYCLE, resend_message_tick_timeout, ..Default::default() };
    OmniPaxosConfig { cluster_config, server_config }.build(Disk::default()).unwrap()
}

fn append_and_tick(value: u64, nodes: &mut [Node; 3]) {
    nodes[2].append(Value(value)).unwrap();
    tick(nodes);
}

/// Advances the time by one tick, which is also how long every message takes. Messages arrive in order.
fn tick(nodes: &mut [Node; 3]) {
    let messages: Vec<_> = nodes.iter_mut().flat_map(outgoing).collect();
    for message in messages {
        if let Some(node) = nodes.iter_mut().find(|node| node.get_pid() == message.get_receiver()) {
            node.handle_incoming(message);
        }
    }
    nodes.iter_mut().for_each(Node::tick);
}
