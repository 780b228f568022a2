//! A leader cannot abort a transfer. If no other node can win an election, the cluster stops.

use crate::cluster::Cluster;
use crate::{run, wait};
use openraft::Config;

#[test]
fn the_only_voter_refuses_writes_a_minute_after_a_transfer_to_a_learner() {
    run(async {
        let leader = Cluster::of_three(Config::default()).await.raft(1);
        leader.change_membership([1], true).await.unwrap();
        leader.client_write(7).await.unwrap();
        leader.trigger().transfer_leader(2).await.unwrap();
        wait(60_000).await;

        assert!(leader.is_leader());
        let refusal = leader.client_write(8).await.unwrap_err();
        assert_eq!(refusal.forward_to_leader().unwrap().leader_id, Some(2));
    });
}
