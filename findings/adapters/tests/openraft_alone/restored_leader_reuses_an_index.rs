//! A restarted leader continues its term, although it has lost an entry that it had replicated.

use crate::cluster::Cluster;
use crate::{run, wait};
use openraft::Config;

#[test]
fn nodes_apply_different_acknowledged_writes_at_one_index() {
    run(async {
        let cluster = Cluster::of_three(Config::default()).await;
        let durable = cluster.store(1).state().disk.clone();
        cluster.store(1).state().flush_hangs = true;
        let first = cluster.raft(1).client_write(7).await.unwrap();
        wait(10).await;

        cluster.raft(1).shutdown().await.unwrap();
        let restarted = cluster.start(1, durable).await;
        wait(10).await;
        let second = restarted.client_write(8).await.unwrap();
        wait(1_000).await;

        assert_eq!(first.log_id, second.log_id);
        assert_eq!([1, 2, 3].map(|id| cluster.values(id)), [[8], [7], [7]]);
    });
}
