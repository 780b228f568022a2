//! The statistics that a server's run collects for its report, besides those that every run has.

use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::time::Span;
use seaworthy_shared_types::Tries;
use seaworthy_shared_types::server_counts::SdkUse;

#[derive(Debug, Default)]
pub(crate) struct ServerCounts {
    /// How the programs used an SDK, if they did.
    pub(crate) sdk: Option<Box<SdkUse>>,
    /// The most file operations that one `file_fault` has counted.
    pub(crate) file_operations: u32,
    /// Whether the time for faults ended before the first answer, which the faults were waiting for.
    pub(crate) has_started_late: bool,
    pub(crate) has_started_test: bool,
    /// Whether the first assertion was checked before the faults ended, or `None` if there has been none.
    pub(crate) has_asserted_in_time: Option<bool>,
    /// How long each Linux program took to start.
    pub(crate) start_times: SortedMap<NodeId, Span>,
    /// The longest timer that a program has set, in seconds.
    pub(crate) longest_timer: u64,
    pub(crate) operator_commands: SortedMap<String, Tries>,
    /// The exit code of the latest `check` of each property on each node; `None` if it timed out.
    pub(crate) last_checks: SortedMap<(NodeId, String), Option<i32>>,
}
