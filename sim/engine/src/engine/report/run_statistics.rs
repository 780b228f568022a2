//! The statistics of a run or a sweep: which marks and fault points it reached, which parts of its scenario had no effect,
//! and which checks it could not make. Reports derive their "Not tested" section from them.

use super::{
    Cutoff, Extent, Findings, FoundViolation, Gap, NotJudged, RunReport, Suspects, TwoLeaders, Verdict,
    WaitCounts,
};
use crate::base::collections::shared_sort::tree_of;
use crate::base::control_runs::ServerEnding;
use crate::base::text::short_text::counted;
use crate::scenarios::Unused;
use crate::scenarios::model::EndedWait;
use seaworthy_shared_types::server_counts::{Activity, DroppedLines, ExcusedEnds, SdkUse, TestCounts};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Ignored campaigns are reported if they occur in at least one of this many runs. A correct Raft ignores one now and then.
const RUNS_PER_IGNORED_CAMPAIGN: u64 = 20;

/// How often marks and fault points were reached, summed over all nodes. A run's counts include only the names that it
/// reached. A sweep's counts also include the other declared names, with a count of 0.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RunStatistics {
    /// How often each mark was reached. A sweep also lists the declared marks and fault points that no run reached, with a
    /// count of 0.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub marks: BTreeMap<String, u64>,
    /// How often each fault point was evaluated.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub fault_points_asked: BTreeMap<String, u64>,
    /// How often each fault point fired.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub fault_points_fired: BTreeMap<String, u64>,
    /// For a system without clients, whether there were no facts, custom properties or expectations to check. For a sweep,
    /// this must be true of every run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nothing_checked: Option<bool>,
    /// The most frequent messages or timers of a run that exceeded a limit, which hint at what kept it busy. A sweep
    /// describes one such run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub cutoff_detail: Option<String>,
    /// What the system tried to do, and where, if Seaworthy cannot simulate it or it exceeds a limit. A sweep describes one
    /// such run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub unsupported: Option<String>,
    /// The limit of time, memory or output at which a process was ended, in words. A repetition may end at another step.
    #[serde(skip)]
    #[doc(hidden)]
    pub overrun: Option<String>,
    /// What the nodes' repeated work means if the run's violation turns out to be such an overrun.
    #[serde(skip)]
    pub after_overrun: Option<Box<AfterOverrun>>,
    #[serde(flatten)]
    #[doc(hidden)]
    pub not_judged: NotJudged,
    /// How often a server's process ended with an excuse, by excuse and place, as in
    /// `{"full_disk":{"no space (log.rs:7)":2}}`. The other excuses are `stop`, `failed_sync`, `failed_read`,
    /// `damaged_disk`, `membership_change`, `supervised` and `exception_during_fault`.
    #[serde(default, skip_serializing_if = "ExcusedEnds::is_empty")]
    #[doc(hidden)]
    pub excused_ends: ExcusedEnds,
    #[serde(default, skip_serializing_if = "DroppedLines::is_empty")]
    #[doc(hidden)]
    pub dropped_lines: DroppedLines,
    #[serde(flatten)]
    #[doc(hidden)]
    pub suspects: Suspects,
    /// Set if a term had two leaders, and the system doesn't declare one leader per term. `runs` counts these runs, and
    /// `term` and `nodes` describe one of them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub two_leaders: Option<TwoLeaders>,
    /// The number of runs in which a Raft's voters ignored every `campaign`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub ignored_campaigns: Option<u64>,
    /// What programs reported through an Antithesis SDK.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub sdk: Option<Box<SdkUse>>,
    /// For a server, what its clients and its operator achieved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub activity: Option<Box<Activity>>,
    /// For each situation that the timeline waits for, `situations` counts the waits that began (`tried`) and that reached
    /// it (`succeeded`). `moves` splits the same counts by each wait's `next_move` label.
    #[serde(default, skip_serializing_if = "WaitCounts::is_empty")]
    #[doc(hidden)]
    pub waits: WaitCounts,
    /// How each wait of a run ended, in order. Empty for a sweep.
    #[serde(skip)]
    #[doc(hidden)]
    pub ended_waits: Vec<EndedWait>,
    /// How one run of a server ended. Empty for a sweep.
    #[serde(skip)]
    #[doc(hidden)]
    pub server_ending: ServerEnding,
    /// For a run that is undecided because its suite also fails without faults, the report in which that failure was a violation.
    #[serde(skip)]
    #[doc(hidden)]
    pub withdrawn_failure: Option<Box<RunReport>>,
    /// The parts of the scenario that had no effect in a run. Empty for a sweep.
    #[serde(skip)]
    #[doc(hidden)]
    pub unused: Unused,
    /// What a command found in this run, with its known causes and its options. Empty for a sweep.
    #[serde(skip)]
    #[doc(hidden)]
    pub findings_of_command: Option<Box<Findings>>,
}

/// The judge cannot tell an overrun from another broken process, so it leaves its verdict for that case in the report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AfterOverrun {
    Livelock {
        verdict: Verdict,
        violation: FoundViolation,
    },
    /// The run's `cutoff_detail`.
    Undecided(String),
}

#[doc(hidden)]
impl RunStatistics {
    /// What these counts show about runs that neither failed nor hit a limit. A search of random scenarios must exercise more
    /// than this requires.
    pub fn findings(&self) -> Findings {
        let of_tests = self.test_counts().and_then(TestCounts::gap_of_all_commands);
        let mut unexercised = Vec::from_iter(of_tests.or_else(|| self.gap_of_nothing_checked()));
        unexercised.extend(self.not_judged.unexercised(Extent::Selection));
        Findings { has_new_failure: false, doubts: Vec::from_iter(self.suspects.doubt()), unexercised }
    }

    /// The counts of the test commands, if the system has any.
    pub fn test_counts(&self) -> Option<&TestCounts> {
        self.activity.as_ref()?.tests.as_ref()
    }

    pub fn gap_of_nothing_checked(&self) -> Option<Gap> {
        (self.nothing_checked == Some(true)).then(|| {
            Gap::new(
                "the system has no clients, and no fact or property of its own was checked",
                "Give it a workload, a test command or a property to check.",
            )
        })
    }

    /// Warns if the nodes ignored every `campaign` action in many of the `runs`.
    pub fn gap_of_campaigns(&self, runs: u64) -> Option<Gap> {
        let ignored = self
            .ignored_campaigns
            .filter(|ignored| runs <= ignored.saturating_mul(RUNS_PER_IGNORED_CAMPAIGN))?;
        Some(Gap::new(
            format!("the nodes ignored every `campaign` in {}", counted(ignored, "run", "runs")),
            "Start an election when a node is told to campaign, because scenarios choose their leaders that way.",
        ))
    }

    /// Says in words why a run that ended with `cutoff` is undecided.
    pub fn why_undecided(&self, cutoff: Cutoff) -> &str {
        match (cutoff, &self.unsupported) {
            (Cutoff::Unsupported, Some(what)) => what,
            _ => cutoff.words(),
        }
    }

    /// Adds the counts of `other`.
    pub fn add(&mut self, other: &Self) {
        self.nothing_checked = match (self.nothing_checked, other.nothing_checked) {
            (Some(own), Some(others)) => Some(own && others),
            (own, others) => own.or(others),
        };
        // Keep the greater text, so that the example doesn't depend on the order of the runs.
        self.cutoff_detail = self.cutoff_detail.take().max(other.cutoff_detail.clone());
        self.unsupported = self.unsupported.take().max(other.unsupported.clone());
        self.not_judged.add(&other.not_judged);
        self.dropped_lines.add(&other.dropped_lines);
        self.excused_ends.add(&other.excused_ends);
        self.waits.add(&other.waits);
        self.suspects.add(&other.suspects);
        let two_leaders = self.two_leaders.into_iter().chain(other.two_leaders);
        self.two_leaders = two_leaders.reduce(TwoLeaders::add);
        if let Some(runs) = other.ignored_campaigns {
            self.ignored_campaigns = Some(runs.saturating_add(self.ignored_campaigns.unwrap_or(0)));
        }
        if let Some(sdk) = &other.sdk {
            self.sdk.get_or_insert_default().add(sdk);
            for name in sdk.marks.keys() {
                self.marks.entry(name.clone()).or_default();
            }
        }
        match (&mut self.activity, &other.activity) {
            (Some(sum), Some(activity)) => sum.add(activity),
            (sum @ None, activity) => sum.clone_from(activity),
            (Some(_), None) => {}
        }
        for (sums, counts) in [
            (&mut self.marks, &other.marks),
            (&mut self.fault_points_asked, &other.fault_points_asked),
            (&mut self.fault_points_fired, &other.fault_points_fired),
        ] {
            for (name, count) in counts {
                match sums.get_mut(name) {
                    Some(sum) => *sum += count,
                    None => {
                        sums.insert(name.clone(), *count);
                    }
                }
            }
        }
    }

    /// The marks and the assertions of SDKs that a run has reached after its `beginning`.
    pub fn beyond(mut self, beginning: &Self) -> Self {
        let subtract = |counts: &mut BTreeMap<String, u64>, earlier: &BTreeMap<String, u64>| {
            for (name, count) in counts {
                *count = count.saturating_sub(earlier.get(name).copied().unwrap_or(0));
            }
        };
        subtract(&mut self.marks, &beginning.marks);
        if let Some((sdk, earlier)) = self.sdk.as_mut().zip(beginning.sdk.as_ref()) {
            subtract(&mut sdk.assertions, &earlier.assertions);
        }
        Self { marks: self.marks, sdk: self.sdk, ..Self::default() }
    }

    /// Creates statistics in which each of these declared names has a count of 0.
    pub fn declared(marks: &[&str], fault_points: &[&str]) -> Self {
        let zeros = |names: &[&str]| tree_of(names.iter().map(|name| ((*name).to_owned(), 0)));
        Self {
            marks: zeros(marks),
            fault_points_asked: zeros(fault_points),
            fault_points_fired: zeros(fault_points),
            ..Self::default()
        }
    }
}
