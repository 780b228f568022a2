//! A restarted leader continues its term, and confirms reads without knowing what it had committed.

use crate::cluster::Cluster;
use crate::run;
use openraft::{Config, ReadPolicy};

#[test]
fn a_linearizable_read_misses_an_acknowledged_write() {
    run(async {
        let cluster = Cluster::of_three(Config { max_payload_entries: 1, ..Config::default() }).await;
        for value in 1..=5 {
            cluster.raft(1).client_write(value).await.unwrap();
        }
        cluster.raft(1).shutdown().await.unwrap();
        let disk = cluster.store(1).state().disk.clone();
        let restarted = cluster.start(1, disk).await;

        restarted.ensure_linearizable(ReadPolicy::ReadIndex).await.unwrap();
        assert!(!cluster.values(1).contains(&5));
    });
}
