//! What a sweep has found. [`summary`] adds up the runs, and the other modules hold its parts, store it, or draw conclusions from it.

pub(super) mod summary;
pub mod ruled_out_faults;
pub(super) mod checks;
mod handwritten;
pub(super) mod observed;
pub(super) mod speed;
pub(super) mod earlier_runs;
mod summary_record;
pub(super) mod stored_summary;
mod earlier_versions;
pub(super) mod check_results;
pub(super) mod tested_files;
pub(super) mod unexercised;
mod findings;
