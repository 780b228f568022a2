//! A follower receives a snapshot that ends before the last entry that it has from the same leader.

use crate::cluster::Cluster;
use crate::run;
use crate::store::{Disk, blank_entry, snapshot};
use openraft::errors::Fatal;
use openraft::raft::AppendEntriesRequest;
use openraft::{LogId, Vote};

#[test]
fn the_follower_fails_a_debug_assertion() {
    run(async {
        for (snapshot_end, error) in [(2, None), (1, Some(Fatal::Panicked))] {
            let follower = Cluster::default().start(3, Disk::founder()).await;
            let vote = Vote::new_committed(1, 1);
            let prev_log_id = Some(LogId::new_term_index(0, 0));
            let entries = vec![blank_entry(1, 1), blank_entry(1, 2)];
            let request = AppendEntriesRequest { vote, prev_log_id, entries, leader_commit: None };
            assert!(follower.append_entries(request).await.unwrap().is_success());

            assert_eq!(follower.install_full_snapshot(vote, snapshot(1, snapshot_end)).await.err(), error);
        }
    });
}
