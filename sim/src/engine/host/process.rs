//! The process of a server, as far as its operating system keeps it.

use super::storage::DiskFailure;
use crate::base::time::Time;
use crate::interface::host::HostEvent;

/// What ends with the process of a node.
#[derive(Debug, Default)]
pub(crate) struct Process {
    /// The events that it has not got yet.
    pub(crate) inbox: Vec<HostEvent>,
    /// Whether they have waited during a pause.
    pub(crate) has_backlog: bool,
    pub(crate) syncs: Vec<PendingSync>,
    /// A fault that it has met, and because of which it may exit.
    pub(crate) disk_fault: Option<DiskFailure>,
    /// Whether it has got SIGTERM.
    pub(crate) is_stopping: bool,
    /// Whether a restart waits for its end.
    pub(crate) is_awaited: bool,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct PendingSync {
    pub(crate) due: Time,
    /// The number that the program has given it.
    pub(crate) id: u64,
    pub(crate) file: u64,
    pub(crate) last_change: u64,
}
