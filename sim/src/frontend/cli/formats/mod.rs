//! Results as text for people, and in the formats of other programs.

pub(super) mod human_output;
pub(super) mod screen;
pub(super) mod marks_output;
#[cfg(feature = "process")]
pub(super) mod log_lines_output;
#[cfg(feature = "process")]
pub(super) mod code_output;
pub(super) mod excused_ends_output;
pub(super) mod test_commands_output;
pub(super) mod cpu_time_output;
pub(super) mod not_tested_output;
pub(super) mod suspects_output;
pub(super) mod rows;
pub(super) mod sweep_coverage;
pub(super) mod sweep_table;
pub(super) mod sweep_page;
pub(super) mod failure;
#[cfg(feature = "cli")]
pub(super) mod check_output;
pub(super) mod json_output;
pub(super) mod shrink_output;
pub(super) mod junit_output;
pub(super) mod github_output;
pub(super) mod progress;
pub(super) mod kept_tests;
