//! The checkers, which judge the facts and the history of a run.

pub mod check;
pub mod linearizability;
