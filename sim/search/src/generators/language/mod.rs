//! The language in which generators are written. A generator makes moves on a [`Script`](script::Script):
//! `script.depose(next); script.probe(old);`.
//!
//! Each move draws its details, and writes only what the system supports. The order of the draws decides what a seed stands
//! for, so a new draw in a move changes the scenarios of all generators that use it.

pub mod draw;
pub mod schedule;
pub(crate) mod situation_table;
pub mod script;
pub(crate) mod settings;
mod initial_logs;
pub(crate) mod moves;
pub(crate) mod absences;
pub(crate) mod episodes;
pub(crate) mod late_arrivals;
pub(crate) mod lasting_faults;
pub(crate) mod timed_runs;
pub(crate) mod amendments;
mod commotion;
mod contested_election;
mod operators;
mod variations;
mod extremes;
mod slow_recovery;
mod leaders_learners;
pub mod claim;
