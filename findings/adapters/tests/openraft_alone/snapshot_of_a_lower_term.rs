//! A follower receives a snapshot that ends at a higher index, but in a lower term, than its log (Raft Figure 8).

use crate::cluster::Cluster;
use crate::store::{Disk, blank_entry, snapshot};
use crate::{run, wait};
use openraft::errors::Fatal;
use openraft::raft::AppendEntriesRequest;
use openraft::{LogId, Vote};

#[test]
fn the_follower_panics_or_keeps_a_conflicting_entry_and_a_hole_after_a_crash() {
    run(async {
        let cluster = Cluster::default();
        let mut disk = Disk::founder();
        let vote = Vote::new_committed(5, 2);
        disk.vote = Some(Vote::new(3, 3));
        disk.log.extend([blank_entry(1, 1), blank_entry(3, 2)]);
        let follower = cluster.start(3, disk).await;
        cluster.store(3).state().purge_hangs = true;
        let install =
            tokio::task::spawn_local(
                async move { follower.install_full_snapshot(vote, snapshot(2, 4)).await },
            );
        wait(10).await;
        // A profile can keep the library's assertions although it removes those of this test.
        if install.is_finished() && install.await.unwrap() == Err(Fatal::Panicked) {
            return;
        }
        if cfg!(debug_assertions) {
            panic!("the library's assertion did not fail");
        }

        // The node crashes after the snapshot is durable, and before the purge.
        let disk = cluster.store(3).state().disk.clone();
        let restarted = cluster.start(3, disk).await;
        let prev_log_id = Some(LogId::new_term_index(2, 4));
        let entries = vec![blank_entry(4, 5)];
        let request = AppendEntriesRequest { vote, prev_log_id, entries, leader_commit: None };
        assert!(restarted.append_entries(request).await.unwrap().is_success());
        let log = [(0, 0), (1, 1), (3, 2), (4, 5)].map(|(term, index)| LogId::new_term_index(term, index));
        assert!(cluster.store(3).state().disk.log.iter().map(|entry| entry.log_id).eq(log));
    });
}
