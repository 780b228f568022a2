//! Many runs: random scenarios, sweeps, shrinking, the search for injected bugs, and that of a fuzzer.

pub mod swarm;
pub mod sweep;
pub mod protocol_coverage;
pub mod shrink;
pub(crate) mod injected_bug_search;
pub(crate) mod guided;
