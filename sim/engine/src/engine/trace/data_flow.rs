//! Records where the values that clients wrote appear in a server's packets and files, so that an explanation can follow
//! a lost value.

use seaworthy_core::types::NodeId;
use seaworthy_shared_types::HostId;

/// What happened to some values at the preceding line of the trace.
#[derive(Clone, Debug)]
pub enum DataFlow {
    /// A packet with these values leaves, or has arrived. A packet with data for a client is noted even without values.
    Packet { from: HostId, to: HostId, has_arrived: bool, values: Vec<u64> },
    /// A packet that contains the request of an addition leaves, or has arrived. Each addition is given as its key and amount, because
    /// equal ones look the same.
    Addition { from: HostId, to: HostId, has_arrived: bool, additions: Vec<(String, i64)> },
    /// Copies in one file have changed their state.
    File { node: NodeId, path: String, copies: Vec<FileCopy> },
    /// The file that holds the copies with these ids is now at `path`, because a rename was made or undone.
    Moved { path: String, copies: Vec<u64> },
}

/// The bytes of a value at one place of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileCopy {
    /// Identifies the copy within the run.
    pub id: u64,
    /// The value, or `None` for the last bytes of a write, which stand in for all data without a unique value.
    pub value: Option<u64>,
    /// Whether the server can read it, in a file that has a name.
    pub is_readable: bool,
    /// Whether these bytes are on the disk. The name of their file need not be.
    pub is_synced: bool,
}

impl DataFlow {
    /// Roughly how much heap memory this takes.
    pub(super) fn bytes(&self) -> usize {
        match self {
            Self::Packet { values, .. } => size_of_val(&values[..]),
            Self::Addition { additions, .. } => size_of_val(&additions[..]),
            Self::File { path, copies, .. } => path.len() + size_of_val(&copies[..]),
            Self::Moved { path, copies } => path.len() + size_of_val(&copies[..]),
        }
    }
}
