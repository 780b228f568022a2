//! The output formats: text for a terminal, HTML pages, JSON, JUnit and GitHub annotations.

pub(super) mod text;
pub(super) mod human_output;
pub(super) mod screen;
pub(super) mod suspects_output;
pub(super) mod sweep_coverage;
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
