//! A follower that knows no commit index receives a snapshot that replaces an uncommitted configuration.

use crate::cluster::Cluster;
use crate::run;
use crate::store::{Disk, blank_entry, snapshot};
use openraft::Vote;
use openraft::errors::Fatal;

#[test]
fn the_follower_panics() {
    run(async {
        for is_configuration in [false, true] {
            let cluster = Cluster::default();
            let mut disk = Disk::founder();
            let mut last = blank_entry(1, 2);
            if is_configuration {
                last.payload = disk.log[0].payload.clone();
            }
            disk.vote = Some(Vote::new(1, 1));
            disk.log.extend([blank_entry(1, 1), last]);
            let follower = cluster.start(3, disk).await;
            let installed = follower.install_full_snapshot(Vote::new_committed(2, 2), snapshot(2, 2)).await;
            assert_eq!(installed.err(), is_configuration.then_some(Fatal::Panicked));
        }
    });
}
