//! The language in which generators are written. A generator makes moves on a [`Script`](script::Script):
//! `script.depose(next); script.probe_for_stale_reads(old);`.
//!
//! - A **move** is a method of the script that adds a few actions or rules, such as "replace the leader".
//! - A **plot** is a fixed series of moves that leads to one situation. Most generators choose among several.
//! - The **leader** is the node that is meant to lead. The script is written before the run, so it can't know who really does.
//! - The **victim** is the other node that most moves target. Any further voter is a **bystander**.
//! - An **impairment** is a fault that lasts until a later move releases it.
//! - A **hop** is the time of one message and one sync.
//! - A **variation** is a rare change to a plot, and an **extreme** makes a run much larger. Both have their own random numbers.
//!
//! Each move draws its details, and writes only what the system supports. The order of the draws decides which scenario a seed
//! gives, so a new draw in a move changes the scenarios of all generators that use it.

pub mod draw;
pub mod schedule;
pub(crate) mod situation_table;
pub mod script;
pub(crate) mod settings;
mod initial_logs;
pub(crate) mod moves;
mod elections;
pub(crate) mod absences;
mod traffic;
pub(crate) mod episodes;
pub(crate) mod late_arrivals;
pub(crate) mod lasting_faults;
pub(crate) mod timed_runs;
pub(crate) mod amendments;
mod fault_burst;
mod contested_election;
mod operators;
mod variations;
mod extremes;
mod slow_recovery;
mod leaders_learners;
pub mod claim;
