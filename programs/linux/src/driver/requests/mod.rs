//! Sends the requests of a system file, without a process.
//!
//! - A connection carries one statement at a time, and is kept only after a whole reply. So no reply is taken for another's.
//! - An update is sent again only after an error which the file lists as refused.
//! - An update counts as refused only if each of its statements was unsent, refused, or within a transaction that was not committed.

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
