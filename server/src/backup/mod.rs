//! Backups, which store a cluster's state as of one log entry in a single file.
//!
//! You can take a backup from a running server ([`Endpoints::save_backup`](crate::grpc::Endpoints::save_backup)) or, if
//! a majority is lost, from a surviving server's data directory ([`Survivor`]). Restoring it starts a new single-server
//! cluster ([`Backup::restored_state`]), which you can then grow as usual.
//!
//! # File format
//! All integers are 8 bytes and little-endian, and the checksums are XXH3.
//!
//! | field | |
//! |---|---|
//! | magic | `swbackup` |
//! | version | 1 for the key-value store, 2 for other applications |
//! | cluster | the cluster from which the backup comes |
//! | term, index | the last entry that it covers |
//! | size | bytes of the state |
//! | state checksum | of the state |
//! | application | only in version 2: its name, filled with zeros to 40 bytes |
//! | checksum | of all bytes before |
//! | state | as in a snapshot, see [`StateMachine::encode`] |

mod file;
mod survivor;

pub use file::{BackupError, BackupFile};
pub(crate) use survivor::latest_membership;
pub use survivor::{Survivor, SurvivorError};

use crate::application_name::ApplicationName;
use seaworthy_core::Application;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::HardState;
use seaworthy_core::kv::Store;
use seaworthy_core::log::Log;
use seaworthy_core::membership::Membership;
use seaworthy_core::snapshot::{EncodedState, Snapshot};
use seaworthy_core::state_machine::StateMachine;
use seaworthy_core::types::{EntryId, LogIndex, NodeId};
use std::any::Any;

/// How many indexes a restored cluster's log skips after the backup's last entry.
///
/// A session's id is the index of the entry that opens it. Without the gap, a new session could get the id of one that
/// the old cluster opened after the backup, and answer that session's client. The gap also exceeds the lifetime of
/// every session in the backup, so they all expire with the first write.
///
/// Even at a million entries per second, a cluster would take nine years to cover this gap.
const INDEX_GAP: u64 = 1 << 48;

/// The state of a cluster after one entry of its log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Backup {
    /// The name of the application; empty for the key-value store.
    pub application: String,
    /// The cluster from which it comes.
    pub cluster: u64,
    /// The last entry that it covers.
    pub last: EntryId,
    /// The encoded [`StateMachine`].
    pub state: EncodedState,
}

impl Backup {
    /// The durable state with which `node` starts a new cluster, of which it is the only member.
    ///
    /// If you assemble the server yourself, give it another [`Identity`](seaworthy_core::journal::Identity) than the old cluster, whose
    /// members could otherwise join it. The sessions of clients do not survive: a request that is sent again after the restore is
    /// refused instead of run a second time.
    pub fn restored_state(self, node: NodeId) -> DurableState {
        let last = EntryId { index: LogIndex(self.last.index.0 + INDEX_GAP), ..self.last };
        let snapshot = Snapshot { last, membership: Membership::new([node]), data: self.state };
        let hard_state = HardState { term: last.term, vote: None };
        DurableState { hard_state, snapshot: Some(snapshot), log: Log::after(last) }
    }

    /// The bytes of the state.
    fn encoded(&self) -> Vec<u8> {
        self.state.read().expect("the state of a backup is in memory")
    }

    /// The number of keys, and the hash of the state.
    ///
    /// # Errors
    /// The backup belongs to another application, or this version cannot read the state.
    pub fn summary<A: Application>(&self, application: ApplicationName) -> Result<Summary, BackupError> {
        application.check("the backup", &self.application)?;
        let state = StateMachine::<A>::decode(&self.encoded()).map_err(BackupError::State)?;
        let store = <dyn Any>::downcast_ref::<Store>(state.application());
        Ok(Summary { keys: store.map(|store| store.iter().len()), state_hash: state.hash() })
    }
}

/// What a backup contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Summary {
    /// The number of keys; `None` unless the application is the key-value store.
    pub keys: Option<usize>,
    /// The hash of the state, as in the status of a server.
    pub state_hash: u64,
}
