//! `RawNode::new` resets term and vote if the log is empty, so a node can vote twice in one term.

use super::cluster::{Node, commit, round_trip};
use raft_0_4::{Config, storage::MemStorage};

#[test]
fn two_leaders_of_one_term_commit_different_entries() {
    let [mut n1, mut n2, mut n3] = [1, 2, 3].map(|id| Node::start(Config::new(id), MemStorage::new()));
    n1.raw.campaign().unwrap();
    round_trip(&mut n1, &mut n2);

    // Node 2 restarts with all that it has written, including its vote.
    let mut n2 = Node::start(Config::new(2), n2.raw.get_store().clone());
    n3.raw.campaign().unwrap();
    round_trip(&mut n3, &mut n2);

    commit("a", &mut n1, &mut n2);
    commit("b", &mut n3, &mut n2);
    assert_eq!(n1.raw.raft.term, n3.raw.raft.term);
    assert_eq!([n1.applied, n3.applied], [["a"], ["b"]]);
}
