//! The heartbeat interval, 50 ms by default, is also the timeout of a heartbeat.

use crate::cluster::Cluster;
use crate::{run, wait};
use openraft::{Config, ReadPolicy};

#[test]
fn a_leader_stays_but_serves_no_request_if_a_round_trip_takes_longer() {
    run(async {
        for (round_trip, works) in [(40, true), (60, false)] {
            let cluster = Cluster::of_three(Config::default()).await;
            cluster.delay_responses(2, 1, round_trip);
            cluster.delay_responses(3, 1, round_trip);
            wait(10_000).await;

            let leader = cluster.raft(1);
            assert!(leader.is_leader());
            assert_eq!(leader.client_write(7).await.is_ok(), works);
            assert_eq!(leader.ensure_linearizable(ReadPolicy::ReadIndex).await.is_ok(), works);
        }
    });
}
