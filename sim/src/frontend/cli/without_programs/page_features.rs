//! Stands in for `sweep_page::features` in a build without the feature `process`, which tests only the system that is linked into it.

use super::SweepPage;

pub(super) fn log_lines(_: &SweepPage<'_>) -> String {
    String::new()
}

pub(super) fn code(_: &SweepPage<'_>) -> String {
    String::new()
}
