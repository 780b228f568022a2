//! Runs the storage of a server on a thread of its own, so that the server continues while the disk writes.

use super::counters::Counters;
use crate::storage::{Storage, StorageError};
use seaworthy_core::effect::Record;
use std::sync::{Arc, mpsc as std_mpsc};
use std::thread;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;

/// [`Storage::on_idle`] is called after this time without a batch.
const IDLE_AFTER: Duration = Duration::from_millis(200);

/// The server's side of the disk thread.
#[derive(Debug)]
pub(super) struct DiskThread {
    /// The queue of batches to write. It is `None` while the thread is being closed.
    batches: Option<std_mpsc::Sender<Vec<Record>>>,
    /// One result per batch.
    done: mpsc::UnboundedReceiver<Result<(), StorageError>>,
}

impl DiskThread {
    /// Starts a thread of this name that owns the storage.
    pub(super) fn start(
        name: String,
        storage: impl Storage,
        counters: Arc<Counters>,
    ) -> std::io::Result<Self> {
        let (batches, queue) = std_mpsc::channel();
        let (report, done) = mpsc::unbounded_channel();
        thread::Builder::new().name(name).spawn(move || work(storage, &queue, &report, &counters))?;
        Ok(Self { batches: Some(batches), done })
    }

    /// Makes a batch durable. [`done`](Self::done) must return before the next one is written.
    pub(super) fn write(&self, batch: Vec<Record>) {
        // If the thread has ended, `done` reports that.
        let _ = self.batches.as_ref().map(|batches| batches.send(batch));
    }

    /// Waits for the result of the batch in progress, or indefinitely if there is none. Returns `None` if the thread
    /// has ended.
    pub(super) async fn done(&mut self) -> Option<Result<(), StorageError>> {
        self.done.recv().await
    }

    /// Ends the thread and closes the storage. A batch in progress is completed first.
    pub(super) async fn close(mut self) {
        self.batches = None;
        while self.done.recv().await.is_some() {}
    }
}

/// Writes batches until the server is dropped or the storage fails. After a failure nothing is tried again, see
/// [`Storage::persist`].
fn work(
    mut storage: impl Storage,
    queue: &std_mpsc::Receiver<Vec<Record>>,
    report: &mpsc::UnboundedSender<Result<(), StorageError>>,
    counters: &Counters,
) {
    let mut idle = true;
    loop {
        let batch = if idle {
            queue.recv().map_err(|_| std_mpsc::RecvTimeoutError::Disconnected)
        } else {
            queue.recv_timeout(IDLE_AFTER)
        };
        let result = match batch {
            Ok(batch) => {
                idle = false;
                let records = batch.len();
                let begun = Instant::now();
                let snapshot_bytes = batch.iter().rev().find_map(|record| match record {
                    Record::Snapshot { snapshot, .. } => Some(snapshot.data.size()),
                    _ => None,
                });
                let persisted = storage.persist(batch);
                persisted.inspect(|()| counters.on_sync(records, snapshot_bytes, begun.elapsed()))
            }
            Err(std_mpsc::RecvTimeoutError::Timeout) => {
                idle = true;
                match storage.on_idle() {
                    Ok(()) => continue,
                    failed => failed,
                }
            }
            Err(std_mpsc::RecvTimeoutError::Disconnected) => return,
        };
        let failed = result.is_err();
        if report.send(result).is_err() || failed {
            return;
        }
    }
}
