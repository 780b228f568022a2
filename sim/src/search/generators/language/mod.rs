//! The language in which generators are written.

pub(crate) mod draw;
pub(crate) mod schedule;
pub(crate) mod script;
pub(crate) mod moves;
pub(crate) mod lasting_faults;
pub(crate) mod claim;
