//! Checks whether a recorded history is linearizable (Herlihy & Wing 1990), meaning that the answers its concurrent
//! clients received could have come from a system that executes one command at a time.
//!
//! A history is a list of [operations](Operation), and can come from any system. A [`Model`] defines the correct
//! answers. The crate includes [models] for common systems, and you can write your own in about a dozen lines.
//!
//! For example, this history isn't linearizable, because a read returns the initial value after a write has completed:
//!
//! ```
//! use seaworthy_history::models::{Register, RegisterAnswer, RegisterCommand};
//! use seaworthy_history::{Budget, Outcome, Recorder, Verdict, check};
//!
//! let mut recorder = Recorder::new();
//! recorder.call(1, RegisterCommand::Write(7.into())).unwrap();
//! recorder.end(1, Outcome::Ok(RegisterAnswer::Ok)).unwrap();
//! recorder.call(2, RegisterCommand::Read).unwrap();
//! recorder.end(2, Outcome::Ok(RegisterAnswer::Value(0.into()))).unwrap();
//!
//! let verdict = check(&Register::new(0.into()), &recorder.finish(), Budget::default()).unwrap();
//! assert!(matches!(verdict, Verdict::NotLinearizable(_)));
//! ```
//!
//! Use [`check`] to get the [`Verdict`] for a finished history, or an [`OnlineChecker`] to check one as it happens.
//! [`workloads`] checks logs, queues and weaker guarantees, and tells you which rule a history breaks. To read a history
//! from a file, add the crate `seaworthy-history-files`.
//!
//! # Limits
//! Deciding linearizability is NP-complete (Gibbons & Korach 1997), so the checker gives up once it has used its
//! [`Budget`] of steps, and reports the history as undecided. This only happens when many operations on one key are
//! concurrent or have unknown outcomes. You can avoid the search entirely for registers and queues by having your test
//! write unique values.
#![forbid(unsafe_code)]

// Most sorts by time use `sort_by_cached_key`, even though the key is cheap. This shortens the build: its
// algorithm is compiled once per type of key, whereas `sort_by_key` is compiled once per call.

mod operation;
mod model;
pub mod models;
mod value;
mod check;
mod online;
mod sentence;
mod cycle_step;
mod explanation;
mod part;
mod search;
pub mod brute_force;
pub mod formats;
pub mod report;
pub mod workloads;
#[doc(hidden)]
pub mod safe_text;

pub use check::linearization::{InvalidOrder, Linearization};
pub use check::split_by_key::InvalidHistory;
pub use check::{Budget, Undecided, Verdict, Violation, check};
pub use cycle_step::CycleStep;
pub use explanation::{Explanation, FailedOrder};
pub use model::{Decision, Effect, FieldEffect, Key, Model, OperationView};
pub use online::{OnlineChecker, OnlineViolation, OpenOperation};
pub use operation::{EventError, Operation, Outcome, Recorder};
pub use value::Name;
pub use value::Value;
pub use value::small_string::Text;

/// The parts of the checker that our other crates also use. They may change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::check::part_checker::PartChecker;
    pub use crate::check::split_by_key::Parts;
    pub use crate::formats::date::billionths;
    pub use crate::formats::encoding::Decoder;
    pub use crate::online::state_series::StateSeries;
    pub use crate::part::selected_operations::{Role, Selection};
    pub use crate::search::Found;
    pub use crate::value::parse_integer::{integer, leading_number};

    /// The path of this file, as the location of a panic gives it.
    pub const SOURCE_FILE: &str = file!();
}
