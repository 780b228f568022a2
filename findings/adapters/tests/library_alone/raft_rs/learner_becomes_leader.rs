//! `RawNode::campaign` does not check that the node is a voter.

use super::cluster::{Node, deliver, run};
use raft::StateRole;

#[test]
fn the_voters_elect_a_learner() {
    let [mut n1, mut n2, mut learner] = [1, 2, 3].map(|id| Node::new(id, &[1, 2], &[3]));
    assert!(!learner.raw.raft.promotable());
    learner.raw.campaign().unwrap();
    run(100, &mut [&mut n1, &mut n2, &mut learner]);
    assert_eq!(learner.raw.raft.state, StateRole::Leader);
}

/// If there is one voter, a leader assumes that it is that voter, and confirms reads without a message.
#[test]
fn the_learner_of_a_sole_voter_serves_a_stale_read_with_the_safe_option() {
    let [mut voter, mut learner] = [1, 2].map(|id| Node::new(id, &[1], &[2]));
    learner.raw.campaign().unwrap();
    deliver(&mut [&mut voter, &mut learner]);

    // The two are cut off from each other, and both keep ticking.
    run(25, &mut [&mut voter]);
    run(25, &mut [&mut learner]);
    voter.propose("a");
    voter.handle_ready();
    assert_eq!(voter.applied, ["a"]);

    learner.raw.read_index(b"read".to_vec());
    learner.handle_ready();
    assert_eq!(learner.last_read, Some(vec![]));
}
