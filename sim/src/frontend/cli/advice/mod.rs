//! Finds the command that a user meant. It only prints advice, and never changes what a valid command does.

mod typed_command;
mod file_kind;
mod meant_file;
mod edits;
mod misplaced_arguments;
mod usage_errors;

pub(super) use misplaced_arguments::{
    for_any, for_argument, for_other_file, for_other_program, for_unused_system,
};
pub(super) use typed_command::TypedCommand;
pub(super) use usage_errors::add_tips;
