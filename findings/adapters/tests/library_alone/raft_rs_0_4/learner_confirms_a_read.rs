//! The answer of a learner counts towards the quorum that confirms a read.

use super::cluster::{Node, commit, elect, round_trip};
use raft_0_4::{Config, storage::MemStorage};

#[test]
fn a_replaced_leader_that_reaches_only_a_learner_serves_a_stale_read() {
    let config = |id| Config { learners: vec![4], ..Config::new(id) };
    let [mut n1, mut n2, mut n3, mut n4] = [1, 2, 3, 4].map(|id| Node::start(config(id), MemStorage::new()));
    n1.raw.campaign().unwrap();
    round_trip(&mut n1, &mut n2);
    commit("a", &mut n1, &mut n2);

    elect(&mut n2, &mut n3);
    commit("b", &mut n2, &mut n3);
    assert_eq!(n2.applied, ["a", "b"]);

    n1.raw.read_index(b"read".to_vec());
    round_trip(&mut n1, &mut n4);
    assert_eq!(n1.raw.ready().read_states[0].index, n1.raw.raft.raft_log.applied);
    assert_eq!(n1.applied, ["a"]);
}
