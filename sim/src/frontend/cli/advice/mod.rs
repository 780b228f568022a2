//! Finds the command that a user meant, after the typed one has failed. So it never changes what a valid command does.

mod typed_command;
mod file_kind;
mod usage_errors;
mod misplaced_arguments;

pub(super) use misplaced_arguments::{for_argument, for_system};
pub(super) use typed_command::TypedCommand;
pub(super) use usage_errors::add_tips;
