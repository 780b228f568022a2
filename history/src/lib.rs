//! Checks whether the recorded history of a system is linearizable (Herlihy & Wing 1990): whether the answers that
//! concurrent clients got could come from a system that carries out one command after another.
//!
//! A history is a list of [operations](Operation), from any system. A [`Model`] says what the right answers are; there are
//! [models] for common systems, and writing one takes a dozen lines. [`check`] returns the [`Verdict`] about a
//! recorded history, and an [`OnlineChecker`] checks one while it happens. [`formats`] reads histories from files.
//! [`workloads`] judges logs, queues and weaker promises, and names the rule that a history breaks.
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
//! # Limits
//! Deciding linearizability is NP-complete (Gibbons & Korach 1997). The checker gives up after a [`Budget`] of steps, and
//! says so. This takes many operations on one key that are concurrent or have an unknown outcome. Registers and
//! queues in which each value is written once need no search: let your test write unique values.
#![forbid(unsafe_code)]

// Most sorts by time use `sort_by_cached_key`, although the key is cheap. Its algorithm is compiled once for each type of key,
// and that of `sort_by_key` once for each call.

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
