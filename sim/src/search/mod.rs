//! Many runs: random scenarios, sweeps, shrinking, the search for injected bugs, and that of a fuzzer.

pub(crate) mod generators;
pub(crate) mod sweep;
pub mod protocol_coverage;
pub(crate) mod moved_times;
pub(crate) mod similar_runs;
pub(crate) mod shrink;
pub(crate) mod injected_bug_search;
pub(crate) mod guided;
