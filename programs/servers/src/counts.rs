//! What a run of a server counts for its report, besides what the world counts.

use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::control_runs::served_requests::Tries;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::SdkUse;

#[derive(Debug, Default)]
pub(crate) struct ServerCounts {
    pub(crate) sdk: Option<Box<SdkUse>>,
    /// The most that one `file_fault` has counted.
    pub(crate) file_operations: u32,
    /// Whether the time of the faults has ended before the first answer, for which they were waiting.
    pub(crate) has_started_late: bool,
    pub(crate) has_started_test: bool,
    /// Whether the first assertion was checked before the faults had ended; `None` before it.
    pub(crate) has_asserted_in_time: Option<bool>,
    /// How long each Linux program took to start.
    pub(crate) start_times: SortedMap<NodeId, Span>,
    /// In seconds.
    pub(crate) longest_timer: u64,
    pub(crate) operator_commands: SortedMap<String, Tries>,
    /// The exit code of the latest `check` of each property on each node; `None` if it timed out.
    pub(crate) last_checks: SortedMap<(NodeId, String), Option<i32>>,
}
