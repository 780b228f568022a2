//! Checks that a run gives the same result when it is repeated.

pub(super) mod run_difference;
pub(super) mod repetition;
pub(super) mod spot_checks;
pub(super) mod start_check;
