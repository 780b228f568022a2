//! The messages about the result of `seaworthy shrink`: its size, the settings that it needs, and why it isn't smaller.

use super::human_output::counted;
use crate::frontend::cli::terminal::output::{GOOD, is_raft};
use seaworthy_engine::base::text::short_text::{grouped, listed};
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::model::{Action, Scenario};
use seaworthy_search::injected_bug_search::shrunk_sizes::FEW;
use seaworthy_search::shrink::{ShrunkScenario, Size, steps_of_wait};
use serde::Serialize;
use std::fmt;
use std::time::Duration;

/// From this many steps on, we explain why a shrunk run is so long.
const MANY_STEPS: u64 = 200;

/// A [`Size`] that counts campaigns separately from faults, because a campaign only chooses who begins an election.
#[derive(Clone, Copy, Serialize)]
pub(crate) struct ShownSize {
    #[serde(flatten)]
    size: Size,
    /// The number of `campaign` actions, which `faults` excludes.
    campaigns: u64,
    /// The number of faults without their repairs.
    injected_faults: u64,
}

impl ShownSize {
    pub(crate) fn of(ShrunkScenario { scenario, size, injected_faults, .. }: &ShrunkScenario) -> Self {
        let campaigns =
            scenario.timeline.iter().filter(|event| matches!(event.action, Action::Campaign(_))).count()
                as u64;
        Self {
            size: Size { faults: size.faults.saturating_sub(campaigns), ..*size },
            campaigns,
            injected_faults: injected_faults.saturating_sub(campaigns),
        }
    }
}

impl fmt::Display for ShownSize {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let noun = if is_raft() { "campaign" } else { "early timeout" };
        let size = self.size.text(self.injected_faults);
        match self.campaigns {
            0 => f.write_str(&size),
            count => write!(f, "{size}, {}", counted(count, noun)),
        }
    }
}

/// Summarizes the result, as in
/// `shrunk to 3 nodes, 1 fault, 2 operations, 9 events; violates durability with any seed (70 candidates tried)`.
pub(crate) fn summary(shrunk: &ShrunkScenario) -> String {
    let ShrunkScenario { failure, candidates, any_seed, seed, stopped, .. } = shrunk;
    let size = ShownSize::of(shrunk);
    let which_seeds = if *any_seed { "with any seed".to_owned() } else { format!("with seed {seed}") };
    let end = if *stopped { ", stopped early" } else { "" };
    let candidates = counted(*candidates, "candidate");
    format!("{GOOD}shrunk{GOOD:#} to {size}; {failure} {which_seeds} ({candidates} tried{end})")
}

/// Says which settings of the `given` scenario the failure needs. Returns `None` if the scenario has no settings.
pub(crate) fn needed_settings(given: &Scenario, shrunk: &ShrunkScenario) -> Option<String> {
    let needed = shrunk.scenario.named_settings();
    let others =
        Vec::from_iter(given.settings.keys().filter(|name| !shrunk.scenario.settings.contains_key(*name)));
    let verb = if shrunk.stopped { "may need" } else { "needs" };
    let mut parts = Vec::new();
    if !needed.is_empty() {
        parts.push(format!("{verb} {}", listed(&needed)));
    }
    if !others.is_empty() {
        parts.push(format!("also happens with the default for {}", listed(&others)));
    }
    (!parts.is_empty()).then(|| format!("the failure {}", parts.join("; it ")))
}

/// Estimates the budget that shrinking a server's failure would need, after it ran out of time at `elapsed`.
pub(crate) fn advice_on_budget(shrunk: &ShrunkScenario, elapsed: Duration) -> String {
    const RUNS_OF_LAST_PASSES: u64 = 30;
    const RUNS_PER_ACTION: u64 = 2;
    /// Further actions cost no more runs, because in a large scenario many are removed at once.
    const COSTLY_ACTIONS_MAX: u64 = 50;
    let runs_left = RUNS_OF_LAST_PASSES + RUNS_PER_ACTION * shrunk.size.actions().min(COSTLY_ACTIONS_MAX);
    // The original run is not counted as a candidate.
    let runs = shrunk.candidates + 1;
    let minutes = (elapsed.as_secs() * (runs + runs_left) / runs).div_ceil(60).max(1);
    format!("the budget ran out after {}; it needs about --budget {minutes}min", counted(runs, "run"))
}

/// Explains why the shrunk run still has many steps or actions. Returns `None` if it doesn't, or if we can't tell.
pub(crate) fn reason_for_size(
    shrunk: &ShrunkScenario,
    report: &RunReport,
    recording: &Recording,
) -> Option<String> {
    let ShrunkScenario { scenario, size, .. } = shrunk;
    if shrunk.has_given_up && FEW < size.faults + size.operations {
        return Some(
            "most changes make this failure disappear; --candidates 200000 --budget 10min searches ten times as long"
                .into(),
        );
    }
    let wait = scenario.time_to_recover();
    let steps = steps_of_wait(report, recording);
    let waited_in_full = scenario.duration.0 + wait.0 <= report.virtual_time.0;
    if !waited_in_full || steps < MANY_STEPS {
        return None;
    }
    let steps = grouped(steps);
    let all = grouped(report.steps);
    Some(format!(
        "{steps} of the {all} steps are spent in the final {wait} wait; with a shorter wait, a correct system might fail too"
    ))
}
