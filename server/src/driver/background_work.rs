//! Runs the state machine's background work on other threads: encoding and decoding its state, and writing snapshots to
//! disk.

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
    /// Where snapshots are written, or `None` if they go through the write queue.
    snapshot_files: Option<SnapshotFiles>,
    /// The threads hold weak references to this, which is how they notice that the server has stopped.
    server: Arc<()>,
}

/// The result of one piece of work. It is `None` if there is nothing to give to the state machine.
type WorkResult<A> = Result<Option<FinishedWork<A>>, StorageError>;

impl<A: Application> BackgroundThreads<A> {
    pub(super) fn new(snapshot_files: Option<SnapshotFiles>) -> Self {
        Self { results: JoinSet::new(), snapshot_files, server: Arc::default() }
    }

    /// Starts the work on a thread of its own.
    pub(super) fn start(&mut self, work: BackgroundWork<A>) {
        let server = Arc::downgrade(&self.server);
        let files = self.snapshot_files.clone();
        self.results.spawn_blocking(move || {
            let mut pace = HalfPace::begin();
            let should_continue = || {
                pace.pause();
                0 < Weak::strong_count(&server)
            };
            match files {
                Some(files) => work.run_with_disk(&mut files.disk(), should_continue),
                None => Ok(work.run(should_continue)),
            }
        });
    }

    /// Waits for the next result. Returns `None` if there is no work, and an error if the thread panicked.
    pub(super) async fn finished(&mut self) -> Option<Result<WorkResult<A>, JoinError>> {
        self.results.join_next().await
    }

    /// Cancels the work, and waits until no thread writes to the disk any more.
    pub(super) async fn close(mut self) {
        self.server = Arc::default();
        while self.results.join_next().await.is_some() {}
    }
}
