//! Works out what a sweep has reached, and what it must list under "Not tested".

mod reached;
pub(super) mod servers;
pub(super) mod counted_gaps;
pub(super) mod not_tested;
mod spared_nodes;
mod situation_pairs;
