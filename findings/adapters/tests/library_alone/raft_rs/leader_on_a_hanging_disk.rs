//! A documented limit: a node applies only entries that are durable on its own disk.

use super::cluster::{Node, deliver, run};

#[test]
fn the_leader_keeps_leading_but_only_its_followers_apply() {
    let [mut n1, mut n2, mut n3] = [1, 2, 3].map(|id| Node::new(id, &[1, 2, 3], &[]));
    n1.raw.campaign().unwrap();
    deliver(&mut [&mut n1, &mut n2, &mut n3]);

    n1.disk_hangs = true;
    n1.propose("a");
    run(500, &mut [&mut n1, &mut n2, &mut n3]);

    assert_eq!([n2.raw.raft.leader_id, n3.raw.raft.leader_id], [1, 1]);
    assert!(n1.applied.is_empty());
    assert_eq!([n2.applied, n3.applied], [["a"], ["a"]]);
}
