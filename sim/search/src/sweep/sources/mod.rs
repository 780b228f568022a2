//! Where the scenarios of a sweep come from, and how an argument selects them.

mod selection;
pub(super) mod scenario_source;
mod crash_points;
mod scenario_folder;
pub(super) mod scenario_names;
pub mod skipped_scenarios;
pub(super) mod source_lookup;
