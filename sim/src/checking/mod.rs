//! The checkers, which judge the facts and the history of a run.

pub(crate) mod check;
pub(crate) mod linearizability;
pub(crate) mod convergent;
