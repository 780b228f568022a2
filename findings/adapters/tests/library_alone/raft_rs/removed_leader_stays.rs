//! A leader that has applied its own removal does not step down (raft-rs#584).

use super::cluster::{Node, deliver, run};
use raft::{Error, prelude::*};

#[test]
fn it_drops_proposals_and_prevents_an_election() {
    let [mut n1, mut n2, mut n3] = cluster_whose_leader_proposes_its_removal();
    run(500, &mut [&mut n1, &mut n2, &mut n3]);
    assert_eq!([n2.raw.raft.leader_id, n3.raw.raft.leader_id], [1, 1]);
    assert_eq!(n1.raw.propose(vec![], b"a".to_vec()), Err(Error::ProposalDropped));

    // The others recover once the application stops the removed node.
    run(50, &mut [&mut n2, &mut n3]);
    assert_eq!(n3.raw.raft.leader_id, 2);
}

/// `Raft::maybe_commit` unwraps the leader's own progress, which the removal has deleted.
#[test]
#[should_panic(expected = "called `Option::unwrap()` on a `None` value")]
fn it_panics_when_it_commits_a_later_entry() {
    let [mut n1, mut n2, mut n3] = cluster_whose_leader_proposes_its_removal();
    let (to_n2, to_n3) = n1.handle_ready().into_iter().partition(|message| message.to == 2);
    n1.propose("a");
    for acknowledgement in [n2.receive(to_n2), n3.receive(to_n3)].concat() {
        n1.raw.step(acknowledgement).unwrap();
    }
    deliver(&mut [&mut n1, &mut n2, &mut n3]);
}

fn cluster_whose_leader_proposes_its_removal() -> [Node; 3] {
    let [mut n1, mut n2, mut n3] = [1, 2, 3].map(|id| Node::new(id, &[1, 2, 3], &[]));
    n1.raw.campaign().unwrap();
    deliver(&mut [&mut n1, &mut n2, &mut n3]);
    let removal = ConfChange { change_type: ConfChangeType::RemoveNode, node_id: 1, ..Default::default() };
    n1.raw.propose_conf_change(vec![], removal).unwrap();
    [n1, n2, n3]
}
