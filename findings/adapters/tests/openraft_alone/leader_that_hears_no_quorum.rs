//! `quorum_loss_probe_interval` pauses heartbeats, but not the attempts to replicate.

use crate::cluster::Cluster;
use crate::{run, wait};
use openraft::Config;

#[test]
fn one_unacknowledged_entry_keeps_the_followers_from_an_election() {
    run(async {
        for has_entry in [false, true] {
            let backoff = "100ms 100ms 100ms".into();
            let config = Config { quorum_loss_probe_interval: Some(1_200), backoff, ..Config::default() };
            let cluster = Cluster::of_three(config).await;
            cluster.cut(&[(2, 1), (3, 1)]);
            if has_entry {
                cluster.raft(1).client_write_ff(7, None).await.unwrap();
            }
            wait(20_000).await;
            assert_eq!(cluster.raft(2).current_leader().await == Some(1), has_entry);
        }
    });
}
