//! Connect a Raft by implementing [`RaftLibrary`]. `use seaworthy_sim::raft_library::*;` imports everything that you
//! need, including the [`prelude`](crate::prelude). See `docs/your-raft.md` for a guide.

#[doc(no_inline)]
pub use crate::{
    Activation,
    observation::{FollowerView, ReportedUsage},
    prelude::*,
    raft_state::{Bytes, Change, EntryId, LogIndex, Membership, RaftMessage},
    replica::disk_content::{Disk, Entry, HardState, Snapshot, Write},
};
pub use seaworthy_engine::interface::raft_library::{Event, Io, RaftLibrary, RaftNode, State, Ticks};
