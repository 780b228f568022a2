//! Which runs a sweep makes, in which order and on which thread, and when it stops.

pub(super) mod seeds_and_shards;
pub(super) mod turns;
pub(super) mod mix;
pub(super) mod plan;
pub(super) mod planned_runs;
pub(super) mod parallel;
pub(super) mod limits;
