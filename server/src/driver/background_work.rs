//! Does the work that the state machine hands out beside its steps: encoding and decoding its state, and writing snapshots
//! to the disk.

use crate::half_pace::HalfPace;
use crate::storage::{SnapshotFiles, StorageError};
use seaworthy_core::Application;
use seaworthy_core::background_work::{BackgroundWork, FinishedWork};
use std::sync::{Arc, Weak};
use tokio::task::{JoinError, JoinSet};

/// The threads that do background work for one server. Dropping this cancels the work.
#[derive(Debug)]
pub(super) struct BackgroundThreads<A: Application> {
    results: JoinSet<WorkResult<A>>,
    /// `None` if snapshots go through the write queue.
    snapshot_files: Option<SnapshotFiles>,
    /// The threads hold weak references, by which they notice that the server has stopped.
    server: Arc<()>,
}

/// `None` if the work has no result for the state machine.
type WorkResult<A> = Result<Option<FinishedWork<A>>, StorageError>;

impl<A: Application> BackgroundThreads<A> {
    pub(super) fn new(snapshot_files: Option<SnapshotFiles>) -> Self {
        Self { results: JoinSet::new(), snapshot_files, server: Arc::default() }
    }

    /// Starts the work on a thread of its own.
    pub(super) fn start(&mut self, work: BackgroundWork<A>) {
        let (server, files) = (Arc::downgrade(&self.server), self.snapshot_files.clone());
        self.results.spawn_blocking(move || {
            let mut pace = HalfPace::begin();
            let go_on = || {
                pace.pause();
                0 < Weak::strong_count(&server)
            };
            match files {
                Some(files) => work.run_with_disk(&mut files.disk(), go_on),
                None => Ok(work.run(go_on)),
            }
        });
    }

    /// Waits for the next result. `None` if there is no work. An error if the thread panicked.
    pub(super) async fn finished(&mut self) -> Option<Result<WorkResult<A>, JoinError>> {
        self.results.join_next().await
    }

    /// Cancels the work, and waits until no thread writes to the disk any more.
    pub(super) async fn close(mut self) {
        self.server = Arc::default();
        while self.results.join_next().await.is_some() {}
    }
}
