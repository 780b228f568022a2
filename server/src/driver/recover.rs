//! Speeds up a start by reading the log and decoding the snapshot in parallel. With a large state, both take long.

use super::ServerError;
use crate::storage::{SnapshotFiles, Storage};
use seaworthy_core::Application;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::state_machine::StateMachine;
use std::thread;
use xxhash_rust::xxh3::Xxh3Default;

/// Returns the durable state, and the state in its snapshot if that was decoded meanwhile.
///
/// Only the log records the snapshot's checksum, so the decoded state is dropped unless its bytes match that checksum.
pub(super) fn recover<A: Application>(
    storage: &mut dyn Storage,
) -> Result<(DurableState, Option<StateMachine<A>>), ServerError> {
    let Some(pieces) = storage.snapshot_files().as_ref().and_then(SnapshotFiles::read_oldest) else {
        return Ok((storage.recover()?, None));
    };
    thread::scope(|scope| {
        let log = thread::Builder::new().name("recover".to_owned()).spawn_scoped(scope, || storage.recover());
        let log = log.map_err(ServerError::Thread)?;
        let mut hasher = Xxh3Default::new();
        let state = StateMachine::decode_in_pieces(&mut pieces.inspect(|piece| hasher.update(piece))).ok();
        let durable = log.join().map_err(|_| ServerError::Panicked)??;
        let checksum = durable.snapshot.as_ref().map(|snapshot| snapshot.data.checksum());
        Ok((durable, state.filter(|_| checksum == Some(hasher.digest()))))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::FileStorage;
    use seaworthy_core::journal::{File, Identity};
    use seaworthy_core::kv::state_machine::{Operation, Request};
    use seaworthy_core::kv::{Command, Store};
    use seaworthy_core::membership::Membership;
    use seaworthy_core::types::{LogIndex, NodeId, SessionId};
    use std::error::Error;
    use std::fs;

    /// A state that is large enough for a file of its own.
    fn large_state(byte: u8) -> StateMachine<Store> {
        let set = |key| Command::Set { key: vec![key].into(), value: vec![byte; 600_000].into() };
        let operations = [Operation::Register, Operation::Command(set(1)), Operation::Command(set(2))];
        let mut state = StateMachine::default();
        for (sequence, operation) in (1..).zip(operations) {
            state.apply(LogIndex(sequence), &Request { session: SessionId(1), sequence, operation }.encode());
        }
        state
    }

    #[test]
    fn a_decoded_state_counts_only_if_it_is_the_undamaged_one_that_the_log_names()
    -> Result<(), Box<dyn Error>> {
        let root = tempfile::tempdir()?;
        let identity = Identity { cluster: 7, node: NodeId::new(1) };
        let path = root.path().join("data");
        let state = large_state(1);
        let other_state = large_state(2).encode();
        let durable = DurableState::founding(Membership::new([identity.node]), state.encode());
        FileStorage::create(&path, identity, durable)?;
        let start = || -> Result<_, ServerError> {
            let (_, decoded) = recover::<Store>(&mut FileStorage::open(&path, identity)?)?;
            Ok(decoded.map(|state| state.hash()))
        };
        let write =
            |index, number| fs::write(path.join(File::Snapshot { index, number }.to_string()), &*other_state);
        write(0, 1)?;
        assert_eq!(start()?, None, "a crash came while the first start moved the state into this file");
        write(9, 2)?;
        assert_eq!(start()?, Some(state.hash()), "a crash came while the next snapshot was written");
        write(0, 0)?;
        assert_eq!(start()?, None, "a crash came before the last snapshot was deleted");
        write(0, 1)?;
        assert!(start().is_err(), "the snapshot can be decoded, but has other bytes");
        Ok(())
    }
}
