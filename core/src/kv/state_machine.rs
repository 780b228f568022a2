//! The types of [`crate::state_machine`] with the key-value store as the application.

use super::{Answer, Command, Store};
use crate::state_machine as generic;

/// Client sessions above the store.
pub type StateMachine = generic::StateMachine<Store>;
/// A client's request to the store.
pub type Request = generic::Request<Command>;
/// The operation of a request to the store.
pub type Operation = generic::Operation<Command>;
/// The outcome of a request to the store.
pub type Outcome = generic::Outcome<Answer>;
/// The result of applying one entry to the store.
pub type ApplyResult = generic::ApplyResult<Answer>;
