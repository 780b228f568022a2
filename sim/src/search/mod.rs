//! Many runs: random scenarios, sweeps, shrinking, and the search for injected bugs.

pub mod swarm;
pub mod sweep;
pub mod protocol_coverage;
pub mod shrink;
pub(crate) mod injected_bug_search;
