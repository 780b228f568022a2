//! The headings under which the help of several commands groups their options.

pub(super) const AMOUNT: &str = "How much to run";
pub(super) const SELECTION: &str = "What to run";
pub(super) const CHECKS: &str = "What to check";
pub(super) const OUTPUT: &str = "Output";
pub(super) const DEBUGGING: &str = "Debugging";
pub(super) const SYSTEM: &str = "System under test";
