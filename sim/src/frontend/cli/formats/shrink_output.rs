//! The size that `seaworthy shrink` has reached.

use super::human_output::counted;
use crate::frontend::cli::terminal::output::{GOOD, is_raft};
use crate::scenarios::model::Action;
use crate::search::shrink::{ShrunkScenario, Size};
use serde::Serialize;
use std::fmt;

/// A [`Size`] whose faults are without the campaigns, which only choose who begins an election.
#[derive(Clone, Copy, Serialize)]
pub(crate) struct ShownSize {
    #[serde(flatten)]
    size: Size,
    campaigns: u64,
}

impl ShownSize {
    pub(crate) fn of(ShrunkScenario { scenario, size, .. }: &ShrunkScenario) -> Self {
        let campaigns =
            scenario.timeline.iter().filter(|it| matches!(it.action, Action::Campaign(_))).count() as u64;
        Self { size: Size { faults: size.faults.saturating_sub(campaigns), ..*size }, campaigns }
    }
}

impl fmt::Display for ShownSize {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let noun = if is_raft() { "campaign" } else { "early timeout" };
        match self.campaigns {
            0 => write!(f, "{}", self.size),
            count => write!(f, "{}, {}", self.size, counted(count, noun)),
        }
    }
}

/// `shrunk to 3 nodes, 1 fault, 2 operations, 9 events; violates durability with any seed (70 candidates tried)`
pub(crate) fn summary(shrunk: &ShrunkScenario) -> String {
    let ShrunkScenario { failure, candidates, any_seed, seed, stopped, .. } = shrunk;
    let size = ShownSize::of(shrunk);
    let which_seeds = if *any_seed { "with any seed".to_owned() } else { format!("with seed {seed}") };
    let end = if *stopped { ", stopped early" } else { "" };
    let candidates = counted(*candidates, "candidate");
    format!("{GOOD}shrunk{GOOD:#} to {size}; {failure} {which_seeds} ({candidates} tried{end})")
}
