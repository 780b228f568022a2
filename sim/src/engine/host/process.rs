//! The state of the hosts of a server, as far as their operating system keeps it. `world/server` drives it.

use super::connections::Alarm;
use super::connections::packet::Packet;
use super::limits::ServerLimits;
use crate::base::server_design::ServerDesign;
use crate::base::time::Time;
use crate::engine::host::storage::DiskFailure;
use crate::engine::host::storage::files::ServerFiles;
use crate::interface::host::{HostEvent, HostId, HostStart, ROOT, WINDOW};

/// An event that only the world of a server has.
#[derive(Debug)]
pub(crate) enum ServerEvent {
    Arrival(Packet),
    Alarm(Alarm),
    /// A program gets the events that wait for it.
    Wake(HostId),
    /// The timer of a client's host fires.
    ClientTimeout {
        host: HostId,
        timer_id: u32,
    },
    /// A sync of this node may have ended.
    SyncDue(usize),
    /// The time for an orderly stop is over.
    StopDeadline {
        node: usize,
        incarnation: u32,
    },
}

/// The host of a node. It stays when the process ends.
#[derive(Debug)]
pub(crate) struct Machine {
    pub(crate) files: ServerFiles,
    pub(crate) has_power: bool,
    pub(crate) is_full: bool,
    /// Whether durable data was damaged, so that the server may refuse to run.
    pub(crate) is_damaged: bool,
    /// A crash or a kill that waits for its point.
    pub(crate) armed: Option<DiskFailure>,
    pub(crate) fails_next_sync: bool,
    pub(crate) process: Process,
}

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

impl Machine {
    pub(crate) fn new(design: &ServerDesign) -> Self {
        Self {
            files: ServerFiles::new(design.posix_names),
            has_power: false,
            is_full: false,
            is_damaged: false,
            armed: None,
            fails_next_sync: false,
            process: Process::default(),
        }
    }

    /// Cancels the faults that wait for a disk operation.
    pub(crate) fn disarm(&mut self) {
        (self.armed, self.fails_next_sync) = (None, false);
    }

    /// What a new process finds.
    pub(crate) fn start(&self, id: HostId, design: &ServerDesign, keeps_log: bool) -> HostStart {
        let (files, limits) = (self.files.list(), ServerLimits::in_force());
        HostStart {
            id,
            is_blank: files.iter().all(|stored| stored.file == ROOT),
            keeps_log,
            disk_size: design.disk_size,
            max_data: limits.data.bytes,
            max_log: limits.log.bytes,
            is_full: self.is_full,
            window: WINDOW,
            next_file: self.files.next_file(),
            files,
        }
    }
}
