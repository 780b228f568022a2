//! Sends a system file's HTTP, Redis and PostgreSQL requests directly from the driver, without starting a process.
//!
//! - A connection carries one statement at a time, and is reused only after a complete reply, so replies can't be mixed
//!   up.
//! - An update is resent only after an error that the system file lists as refused.
//! - An update counts as refused only if each of its statements was unsent, refused, or in an uncommitted transaction.

mod wire;
mod http;
mod redis;
mod scram;
mod postgresql;
mod link;
mod meaning;
mod script;
mod exchange;

pub(super) use exchange::{Exchange, Question};
pub(super) use link::Links;
pub(super) use meaning::{Expected, Outcome};
pub(super) use script::Action;
