//! Describes failures as data: a failed run, the id of its cause, and the causes that a user has listed as known.

pub(super) mod failure;
mod failure_record;
pub(super) mod cause_id;
pub(super) mod known_file;
pub(super) mod known_cause;
mod known_text;
