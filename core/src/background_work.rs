//! Tasks whose duration grows with the size of the state: encoding a snapshot, decoding a received one, and dropping
//! obsolete data.
//!
//! A step never does this work itself, because a large state would then delay heartbeats and cost a leader its
//! leadership. Instead, the step returns the task as an effect. The driver runs it in the background, for example on
//! another thread, and passes the result back as an input. A task may take any amount of time, and may be lost in a
//! crash.
//!
//! A driver with a disk also writes the encoded state to it. See [`BackgroundWork::run_with_disk`].

use crate::application::Application;
use crate::injected_bug::NoBugs;
use crate::input::SnapshotCheck;
use crate::journal::{DiskOperation, File, write_snapshot_file, write_snapshot_pieces};
use crate::kv::Store;
use crate::message::{Entry, SnapshotId};
use crate::snapshot::{EncodedState, ReceivedSnapshot, Snapshot, StateSource};
use crate::state_machine::StateMachine;
use crate::types::LogIndex;
use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use xxhash_rust::xxh3::Xxh3Default;

/// A slow task, such as encoding a snapshot, that the driver runs outside the node's steps.
#[derive(Clone, Debug)]
pub struct BackgroundWork<A: Application = Store>(Work<A>);

#[derive(Clone, Debug)]
enum Work<A: Application> {
    /// Encodes the state as of `index`. The state is frozen: it shares its parts with that of the node, which copies
    /// what it changes.
    Encode { index: LogIndex, state: Box<StateMachine<A>>, file: u64 },
    /// Checks and decodes a snapshot.
    Decode { snapshot: ReceivedSnapshot, file: u64 },
    /// Drops a state that was replaced.
    DropState(Box<StateMachine<A>>),
    /// Drops a log and a snapshot that were replaced.
    DropLog(Vec<Entry>, Option<Box<Snapshot>>),
}

/// The result of [`BackgroundWork`], to be passed back to the node that requested it.
#[derive(Clone, Debug)]
pub struct FinishedWork<A: Application = Store> {
    pub(crate) result: WorkResult<A>,
    /// The number of the file for the encoded state.
    file: u64,
}

#[derive(Clone, Debug)]
pub(crate) enum WorkResult<A: Application> {
    Encoded { index: LogIndex, data: EncodedState },
    Decoded { id: SnapshotId, check: SnapshotCheck, state: Option<Box<StateMachine<A>>> },
}

/// The disk to which background work writes snapshots.
pub trait SnapshotDisk {
    /// A failure of the disk.
    type Error;

    /// Performs one operation.
    ///
    /// # Errors
    /// Returns an error if the disk has failed.
    fn perform(&mut self, operation: DiskOperation) -> Result<(), Self::Error>;

    /// Opens a snapshot file for reading, once all the operations that write it have completed.
    ///
    /// # Errors
    /// Returns an error if the disk has failed.
    fn open(&self, file: File) -> Result<Arc<dyn StateSource>, Self::Error>;
}

impl<A: Application> BackgroundWork<A> {
    /// `file` is a number that no other file of a snapshot has.
    pub(crate) fn encode(index: LogIndex, state: StateMachine<A>, file: u64) -> Self {
        Self(Work::Encode { index, state: Box::new(state), file })
    }

    /// `file` is a number that no other file of a snapshot has.
    pub(crate) fn decode(snapshot: ReceivedSnapshot, file: u64) -> Self {
        Self(Work::Decode { snapshot, file })
    }

    pub(crate) fn drop_state(state: StateMachine<A>) -> Self {
        Self(Work::DropState(Box::new(state)))
    }

    pub(crate) fn drop_log(entries: Vec<Entry>, snapshot: Option<Box<Snapshot>>) -> Self {
        Self(Work::DropLog(entries, snapshot))
    }

    /// Does the work, and returns the result, if any, to pass to
    /// [`Input::WorkFinished`](crate::raft::Input::WorkFinished).
    ///
    /// `go_on` is called every few hundred kilobytes, and may block to yield the CPU. If it returns `false`, the work
    /// is cancelled and produces no result, so only do that when the node is shutting down.
    pub fn run(self, mut go_on: impl FnMut() -> bool) -> Option<FinishedWork<A>> {
        let mut cancelled = false;
        let mut pause = || {
            cancelled |= !go_on();
            !cancelled
        };
        let (result, file) = match self.0 {
            Work::Encode { index, state, file } => {
                let data = state.encode_in_pieces().take_while(|_| pause()).collect::<Vec<_>>().concat();
                (WorkResult::Encoded { index, data: data.into() }, file)
            }
            Work::Decode { snapshot, file } => {
                let id = snapshot.id;
                let (check, state) = decode(snapshot, &mut pause);
                (WorkResult::Decoded { id, check, state }, file)
            }
            Work::DropState(state) => {
                drop(state);
                return None;
            }
            Work::DropLog(entries, snapshot) => {
                drop((entries, snapshot));
                return None;
            }
        };
        (!cancelled).then_some(FinishedWork { result, file })
    }

    /// Like [`run`](Self::run), but also writes the state durably to its [file](FinishedWork::snapshot_file). The
    /// node's own state is written as it is encoded, so it never has to be in memory all at once.
    ///
    /// # Errors
    /// Returns an error if the disk has failed.
    pub fn run_with_disk<D: SnapshotDisk>(
        self,
        disk: &mut D,
        mut go_on: impl FnMut() -> bool,
    ) -> Result<Option<FinishedWork<A>>, D::Error> {
        let Work::Encode { index, state, file: number } = self.0 else {
            let Some(mut finished) = self.run(&mut go_on) else { return Ok(None) };
            let Some((file, state)) = finished.snapshot_file() else { return Ok(Some(finished)) };
            let source = store(disk, file, write_snapshot_file(file, state, NoBugs), go_on)?;
            let Some(source) = source else { return Ok(None) };
            finished.stored(source);
            return Ok(Some(finished));
        };
        let mut size = 0;
        let mut hasher = Xxh3Default::new();
        let pieces = state.encode_in_pieces().inspect(|piece| {
            size += piece.len() as u64;
            hasher.update(piece);
        });
        let file = File::Snapshot { index: index.0, number };
        let source = store(disk, file, write_snapshot_pieces(file, pieces, NoBugs), go_on)?;
        let data =
            source.map(|source| EncodedState::in_file(number, size, hasher.digest()).read_from(source));
        Ok(data.map(|data| FinishedWork { result: WorkResult::Encoded { index, data }, file: number }))
    }
}

/// Writes a file and opens it. `None` if the work is cancelled.
fn store<D: SnapshotDisk>(
    disk: &mut D,
    file: File,
    operations: impl Iterator<Item = DiskOperation>,
    mut go_on: impl FnMut() -> bool,
) -> Result<Option<Arc<dyn StateSource>>, D::Error> {
    for operation in operations {
        disk.perform(operation)?;
        if !go_on() {
            return Ok(None);
        }
    }
    disk.open(file).map(Some)
}

fn decode<A: Application>(
    received: ReceivedSnapshot,
    go_on: &mut dyn FnMut() -> bool,
) -> (SnapshotCheck, Option<Box<StateMachine<A>>>) {
    let Some(snapshot) = received.join() else { return (SnapshotCheck::Damaged, None) };
    let pieces = snapshot.data.parts().map_while(|part| part.read());
    let decoded = StateMachine::decode_in_pieces(&mut pieces.take_while(|_| go_on()));
    match decoded {
        Ok(state) => (SnapshotCheck::Usable(Box::new(snapshot)), Some(Box::new(state))),
        Err(_) => (SnapshotCheck::Unreadable, None),
    }
}

impl<A: Application> FinishedWork<A> {
    /// Returns the state that the node may adopt as its snapshot, and the file to store it in.
    ///
    /// A driver with a disk should write the file with [`write_snapshot_file`] and call [`stored`](Self::stored) before
    /// it passes this result to the node. Otherwise the state goes through the write queue, where a large state holds
    /// up other writes.
    pub fn snapshot_file(&self) -> Option<(File, &EncodedState)> {
        let (index, data) = match &self.result {
            WorkResult::Encoded { index, data } => (*index, data),
            WorkResult::Decoded { id, check: SnapshotCheck::Usable(snapshot), .. } => {
                (id.last.index, &snapshot.data)
            }
            WorkResult::Decoded { .. } => return None,
        };
        Some((File::Snapshot { index: index.0, number: self.file }, data))
    }

    /// Records that the state is durable in its file, and should be read from `source` from now on.
    pub fn stored(&mut self, source: Arc<dyn StateSource>) {
        let data = match &mut self.result {
            WorkResult::Encoded { data, .. } => data,
            WorkResult::Decoded { check: SnapshotCheck::Usable(snapshot), .. } => &mut snapshot.data,
            WorkResult::Decoded { .. } => return,
        };
        *data = data.moved_to(self.file, source);
    }

    /// Returns the size of the encoded state, which is proportional to how long the work takes.
    pub fn bytes(&self) -> u64 {
        match &self.result {
            WorkResult::Encoded { data, .. } => data.size(),
            WorkResult::Decoded { id, .. } => id.size,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kv::Command;
    use crate::kv::state_machine::{Operation, Request, StateMachine};
    use crate::types::SessionId;
    use alloc::vec;

    /// One file, of which only the synced bytes can be read.
    #[derive(Default)]
    struct Disk {
        bytes: Vec<u8>,
        synced: usize,
        has_name: bool,
    }

    impl SnapshotDisk for Disk {
        type Error = ();

        fn perform(&mut self, operation: DiskOperation) -> Result<(), ()> {
            match operation {
                DiskOperation::Write { offset, bytes, .. } => {
                    assert_eq!(offset, self.bytes.len() as u64);
                    assert!(bytes.len() < 500_000, "the state is written in pieces");
                    self.bytes.extend(bytes.into_vec());
                }
                DiskOperation::Sync(_) => self.synced = self.bytes.len(),
                other => self.has_name = other == DiskOperation::SyncDirectory,
            }
            Ok(())
        }

        fn open(&self, _: File) -> Result<Arc<dyn StateSource>, ()> {
            if self.has_name { Ok(Arc::new(self.bytes[..self.synced].to_vec())) } else { Err(()) }
        }
    }

    fn state(keys: u8, value_length: usize) -> StateMachine {
        let set = |key| Command::Set { key: vec![key].into(), value: vec![key; value_length].into() };
        let operations = [Operation::Register].into_iter().chain((0..keys).map(set).map(Operation::Command));
        let mut state = StateMachine::default();
        for (sequence, operation) in (1..).zip(operations) {
            state.apply(LogIndex(sequence), &Request { session: SessionId(1), sequence, operation }.encode());
        }
        state
    }

    #[test]
    fn a_state_that_is_written_while_it_is_encoded_is_whole_and_durable() {
        for keys in [0, 3, 12, 25] {
            let state = state(keys, 100_000);
            let expected = EncodedState::from(state.encode());
            let work = BackgroundWork::encode(LogIndex(30), state, 1);
            assert!(matches!(work.clone().run_with_disk(&mut Disk::default(), || false), Ok(None)));
            let finished = work.run_with_disk(&mut Disk::default(), || true).unwrap().unwrap();
            let (_, written) = finished.snapshot_file().unwrap();
            assert_eq!(
                (written, written.file_number(), written.is_intact()),
                (&expected, Some(1), Some(true))
            );
        }
    }

    #[test]
    fn the_size_of_the_pieces_changes_neither_a_decoded_state_nor_an_error() {
        let bytes = [&state(3, 30).encode()[..], &[0]].concat();
        for bytes in (0..=bytes.len()).map(|length| &bytes[..length]) {
            let expected = StateMachine::decode(bytes).map(|state| state.hash());
            for size in 1..40 {
                let decoded = StateMachine::decode_in_pieces(&mut bytes.chunks(size).map(<[u8]>::to_vec));
                assert_eq!(decoded.map(|state| state.hash()), expected);
            }
        }
    }
}
