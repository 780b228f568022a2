//! The counts that only a server's runs have. `seaworthy_server_run` fills them in, the engine carries them in its report, and
//! `seaworthy_search` adds them up, stores them and turns them into gaps.
//!
//! A gap is worded here only if a single run's verdict needs it, because the search is not involved in that verdict.

#![allow(missing_docs, reason = "the items are public only for our other crates")]

mod activity;
pub mod test_counts;
pub mod suite_counts;
pub mod exchange_counts;
mod late_answer_counts;
pub mod tried_settings;
mod unclear_checks;
mod uptime;
mod sdk_use;
mod excused_ends;
mod dropped_lines;

pub use activity::Activity;
pub use dropped_lines::DroppedLines;
pub use exchange_counts::{ExchangeCounts, ExchangeKind};
pub use excused_ends::{EndExcuse, ExcusedEnds};
pub use late_answer_counts::LateAnswerCounts;
pub use sdk_use::{HiddenFailure, SdkUse};
pub use suite_counts::{EmptyPass, SuiteCounts};
pub use test_counts::TestCounts;
pub use tried_settings::TriedSettings;
pub use unclear_checks::gap_of_unclear_check;
pub use uptime::Uptime;

fn is_zero(count: &u64) -> bool {
    *count == 0
}
