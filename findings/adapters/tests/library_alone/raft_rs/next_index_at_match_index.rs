//! A late rejection moves the next index of a probed follower back to its match index (raft-rs#555).

use super::cluster::{Node, deliver};

#[test]
fn the_leader_sends_an_acknowledged_entry_again() {
    let [mut leader, mut follower] = [1, 2].map(|id| Node::new(id, &[1, 2], &[]));
    leader.raw.campaign().unwrap();
    deliver(&mut [&mut leader, &mut follower]);
    let [entry_2, entry_3] = ["a", "b"].map(|data| {
        leader.propose(data);
        leader.handle_ready()
    });

    let late_rejection = follower.receive(entry_3);
    leader.receive(follower.receive(entry_2));
    leader.raw.report_unreachable(2);
    let sent = leader.receive(late_rejection);

    let progress = leader.raw.raft.prs().get(2).unwrap();
    assert_eq!((progress.matched, progress.next_idx), (2, 2));
    assert_eq!(sent[0].entries[0].index, 2);
}
