//! Everything that involves many runs: generating random scenarios, sweeping, shrinking, searching for injected bugs,
//! and fuzzing.

pub(crate) mod generators;
pub(crate) mod sweep;
pub(crate) mod protocol_coverage;
pub(crate) mod moved_times;
pub(crate) mod similar_runs;
pub(crate) mod shrink;
pub(crate) mod injected_bug_search;
pub(crate) mod guided;
