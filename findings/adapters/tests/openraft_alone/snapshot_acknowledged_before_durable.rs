//! A follower acknowledges a snapshot of entries that it has committed, even if they are not on its disk.

use crate::cluster::Cluster;
use crate::store::{Disk, blank_entry, snapshot};
use crate::{run, wait};
use openraft::raft::AppendEntriesRequest;
use openraft::{LogId, Vote};

#[test]
fn a_snapshot_is_acknowledged_while_neither_it_nor_its_entries_are_durable() {
    run(async {
        let cluster = Cluster::default();
        let vote = Vote::new_committed(1, 1);
        let follower = cluster.start(3, Disk::founder()).await;
        cluster.store(3).state().flush_hangs = true;
        let request = AppendEntriesRequest {
            vote,
            prev_log_id: Some(LogId::new_term_index(0, 0)),
            entries: vec![blank_entry(1, 1)],
            leader_commit: Some(LogId::new_term_index(1, 1)),
        };
        let append = tokio::task::spawn_local(async move { follower.append_entries(request).await });
        wait(10).await;

        let response = cluster.raft(3).install_full_snapshot(vote, snapshot(1, 1)).await.unwrap();
        assert_eq!(response.vote, vote);
        assert!(!append.is_finished());
        assert!(cluster.store(3).state().disk.snapshot.is_none());
    });
}
