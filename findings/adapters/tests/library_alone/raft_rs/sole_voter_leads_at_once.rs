//! The only voter replicates entries before its term is durable, and leads the same term again after a crash.

use super::cluster::{Node, deliver};

#[test]
fn the_learner_applies_another_entry_than_the_voter() {
    let [mut voter, mut learner] = [1, 2].map(|id| Node::new(id, &[1], &[2]));
    voter.disk_hangs = true;
    voter.raw.campaign().unwrap();
    voter.propose("lost");
    deliver(&mut [&mut voter, &mut learner]);

    // The voter crashes. None of its writes was reported as durable, so it starts from its initial storage.
    let mut voter = Node::new(1, &[1], &[2]);
    voter.raw.campaign().unwrap();
    voter.propose("committed");
    voter.propose("next");
    deliver(&mut [&mut voter, &mut learner]);

    assert_eq!(voter.applied, ["committed", "next"]);
    assert_eq!(learner.applied, ["lost", "next"]);
}
