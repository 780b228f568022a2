//! What a sweep does with runs that did not pass. It groups them by cause, sets the known ones aside, and repeats and saves the others.

pub(super) mod causes;
mod known_runs;
pub(super) mod undecided;
mod one_version;
mod without_bugs;
pub(super) mod controls;
pub(super) mod failing_run;
pub(super) mod failures_by_cause;
pub(super) mod known_examples;
pub(super) mod hidden_failures;
pub(super) mod suspects;
