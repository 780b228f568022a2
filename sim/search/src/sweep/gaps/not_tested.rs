//! Lists what a sweep did not test. Each item is called a gap, and comes with its remedy.
//!
//! `counted_gaps` has those that single runs can show. This module adds those that only a whole sweep can know, such as a fault that
//! never happened. Every output format prints this one list.

use super::counted_gaps::{self, gaps_in_counts};
use super::servers::{ExchangeChoice, uptime};
use crate::generators::{EACH_EXCHANGE, FIRST_FAULTS, Generator, LATE_MESSAGES};
use crate::sweep::Summary;
use crate::sweep::schedule::turns::FIRST_FAULTS_AT_ONCE;
use seaworthy_engine::base::declarations::missing_checks::MissingChecks;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::fault::counted_faults::{CountedAs, injected_faults};
use seaworthy_engine::base::text::short_text::{first_items, grouped};
use seaworthy_engine::engine::report::Gap;
use seaworthy_log_parsers::printable;
use seaworthy_shared_types::{ADVICE_ON_MARKS, STALL_POINTS};
use std::collections::BTreeMap;

/// The prefix of the mark that the Linux host sets when a program asks for a feature that it does not simulate.
pub const MARK_OF_HOST: &str = "a program did without ";

/// Prefixes of missing features that runtimes and allocators merely probe. The user's code does not depend on them.
const HARMLESS_PROBES: [&str; 3] = ["/sys/", "/proc/sys/", "its true resident size"];

/// Names are cut off after this many characters.
const NAME_MAX: usize = 60;

/// Roughly how many characters a short list of names may have.
const SHORT_WIDTH: usize = 120;

/// A fault that has not happened in this many runs is rare or impossible for the system.
const RUNS_FOR_ALL_FAULTS: u64 = 1_000;

/// Whether long lists of names are cut short.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Lists {
    Short,
    Whole,
}

impl Lists {
    /// Joins names into a list. Returns `None` if there are none.
    pub(crate) fn of(self, names: impl Iterator<Item = String>) -> Option<String> {
        let names = Vec::from_iter(names);
        if names.is_empty() {
            return None;
        }
        match self {
            Self::Short => Some(first_items(&names, SHORT_WIDTH, "--all-rows")),
            Self::Whole => Some(names.join(", ")),
        }
    }
}

impl Summary {
    /// All gaps of the sweep, the most important first.
    pub fn not_tested(&self, lists: Lists) -> Vec<Gap> {
        [self.actionable_gaps(lists), self.routine_gaps(lists)].concat()
    }

    /// The gaps that are particular to this system or this sweep, and that its user can close. The most important comes first.
    pub fn actionable_gaps(&self, lists: Lists) -> Vec<Gap> {
        if self.tally.runs == 0 {
            return Vec::new();
        }
        let mut gaps = Vec::from_iter(self.without_faults());
        gaps.extend(self.ended_by_known_causes());
        gaps.extend(self.trouble_with_hosts());
        let routine = counted_gaps::routine_gaps(&self.reached);
        let of_runs = counted_gaps::gaps_with(&self.reached, self.tally.runs, self.exchange_choice());
        gaps.extend(of_runs.into_iter().filter(|gap| !routine.contains(gap)));
        gaps.extend(self.known_causes.iter().filter_map(|(id, cause)| cause.gap(id)));
        gaps.extend(self.observed.iter().flat_map(|observed| observed.gaps()));
        gaps.extend(self.spared_nodes());
        gaps.extend(self.missing_checks().iter().map(of_missing_checks));
        gaps.extend(self.unlearned_messages());
        gaps.extend(self.scenarios_left_out(lists));
        if self.has_random_scenarios() {
            gaps.extend(self.unreached_code(lists));
        }
        self.findings().before(gaps)
    }

    /// The gap that matters even once a sweep has found something, because it makes every bug harder to reach.
    pub fn handicap(&self) -> Option<Gap> {
        self.reached.gap_of_campaigns(self.tally.runs)
    }

    /// Like `actionable_gaps`, but without the gaps that a test has only because it makes few runs.
    pub fn gaps_of_test(&self) -> Vec<Gap> {
        let mut lasting = gaps_in_counts(&self.reached, self.tally.runs);
        lasting.extend(self.missing_checks().iter().map(of_missing_checks));
        self.actionable_gaps(Lists::Short).into_iter().filter(|gap| lasting.contains(gap)).collect()
    }

    /// The gaps that the user has chosen or cannot close, and those that nearly every sweep has.
    fn routine_gaps(&self, lists: Lists) -> Vec<Gap> {
        if self.tally.runs == 0 {
            return Vec::new();
        }
        let mut gaps = counted_gaps::routine_gaps(&self.reached);
        gaps.extend(self.ruled_out_faults());
        gaps.extend(self.untested_faults(lists));
        gaps.extend(self.names_kept_in_order());
        gaps.extend(self.later_work());
        gaps.extend(self.untried_late_messages());
        gaps.extend(self.unreached_situations(lists));
        // A written scenario is not meant to reach everything, so the code that it misses is a routine gap.
        if !self.has_random_scenarios() {
            gaps.extend(self.unreached_code(lists));
        }
        gaps.extend(self.lacking_parts_of_linux(lists));
        gaps.extend(self.skipped_bundled_scenarios());
        gaps.extend(self.never_judged(lists));
        gaps
    }

    fn exchange_choice(&self) -> ExchangeChoice {
        let is_listed = self.scenarios.iter().all(|figures| {
            Generator::named(&figures.argument).is_some_and(|generator| generator.name == EACH_EXCHANGE.name)
        });
        if is_listed { ExchangeChoice::Listed } else { ExchangeChoice::Random }
    }

    /// Advice on how to get the faults that this sweep lacked.
    pub(crate) fn remedy_for_faults(&self) -> &'static str {
        match self.exchange_choice() {
            ExchangeChoice::Random if RUNS_FOR_ALL_FAULTS <= self.tally.runs => {
                "More runs are unlikely to help, so write a scenario with these faults."
            }
            ExchangeChoice::Random => "Make more runs, or write a scenario with these faults.",
            ExchangeChoice::Listed => {
                "This sweep only interrupts exchanges. For the other faults, sweep without --exchanges too."
            }
        }
    }

    /// The faults that were enabled but never happened, or that no generator chose.
    fn untested_faults(&self, lists: Lists) -> Option<Gap> {
        let is_raft = self.checks.as_ref().is_none_or(|checks| checks.is_raft);
        // Only the whole list names a host's settings. They have no effect on a program that never makes the calls
        // concerned, and the user cannot change that.
        let is_listed = |name: &str| lists == Lists::Whole || CountedAs::of(name) != CountedAs::Setting;
        let never_fired = self.tally.never_fired.iter().filter(|(name, _)| is_listed(name));
        let enabled = never_fired.map(|(name, runs)| enabled_fault_text(name, *runs, is_raft));
        let never_generated = self.never_generated().filter(|name| is_listed(name));
        let never_generated = never_generated.map(|name| match self.exchange_choice() {
            ExchangeChoice::Random => format!("{name} (never generated)"),
            ExchangeChoice::Listed => name.to_owned(),
        });
        let names = Lists::Whole.of(enabled.chain(never_generated))?;
        Some(Gap::new(format!("untested faults: {names}"), self.remedy_for_faults()))
    }

    /// The gap for a known cause that ends most runs. A run stops at its first failure, so this hides whatever would go
    /// wrong later.
    fn ended_by_known_causes(&self) -> Option<Gap> {
        let known = self.tally.known();
        let ends_most_runs = self.tally.runs / 2 < known;
        if !ends_most_runs || self.ends_at_known_causes().is_some() {
            return None;
        }
        Some(Gap::new(
            format!(
                "{} of {} runs stopped at a known cause, which hides any later failure",
                grouped(known),
                grouped(self.tally.runs)
            ),
            "Fix the most frequent cause, or sweep again with the fault that triggers it in `unsupported_faults`.",
        ))
    }

    /// The gaps for problems that programs had with their hosts. A program that cannot open a file or trust a
    /// certificate may spend the whole run on that error.
    fn trouble_with_hosts(&self) -> impl Iterator<Item = Gap> {
        let reached = ADVICE_ON_MARKS.into_iter().filter(|(mark, ..)| self.reached.marks.contains_key(*mark));
        reached.map(|(mark, _, advice)| Gap::new(mark.to_owned(), advice))
    }

    fn without_faults(&self) -> Option<Gap> {
        let is_server = self.reached.activity.is_some();
        let has_fired = self.reached.fault_points_fired.values().any(|count| 0 < *count);
        (is_server && injected_faults(&self.tally.faults) == 0 && !has_fired).then(|| {
            Gap::new("no run had a fault".to_owned(), "Sweep without naming a scenario to get random faults.")
        })
    }

    /// The gap for a disk that never reordered changes to file names. It matters only if a program changes names
    /// shortly before a power loss.
    fn names_kept_in_order(&self) -> Option<Gap> {
        let has_lost_name = self.tally.faults.get(FaultKind::LostName.name()).is_some_and(|count| 0 < *count);
        (has_lost_name && self.checks.as_ref()?.keeps_order_of_names).then(|| {
            Gap::new(
                "no power loss kept a later creation, rename or removal of a file while it lost an earlier one".to_owned(),
                "Like ext4, the simulated disk keeps these in order, but POSIX doesn't promise that. To reorder them, set `posix_names`.",
            )
        })
    }

    /// The gap for work that a server does only after a long uptime. It is not reported for a handwritten scenario,
    /// whose author knows when its faults begin, or for a shard, since the long runs may belong to another one.
    fn later_work(&self) -> Option<Gap> {
        let is_whole_search = self.has_random_scenarios() && self.shard.is_none();
        if !is_whole_search {
            return None;
        }
        let activity = self.reached.activity.as_ref()?;
        let has_operations_or_tests = !activity.operations.is_empty() || activity.tests.is_some();
        uptime::gap(activity.uptime, self.tally.runs, has_operations_or_tests)
    }

    fn unlearned_messages(&self) -> Option<Gap> {
        self.checks.as_ref()?.may_miss_message_kinds.then(|| {
            Gap::new(
                "late-messages may not know every kind of message, because the system panicked, hung or flooded the network while \
                 being observed"
                    .to_owned(),
                "Run `sweep late-messages` to find that failure, fix it, and sweep again.",
            )
        })
    }

    /// The gap for untried pairs of a message kind and a cluster change. Each run of the generator tries the next pair.
    /// It is not reported for a shard, since other shards try the rest.
    fn untried_late_messages(&self) -> Option<Gap> {
        if self.shard.is_some() {
            return None;
        }
        let pairs = self.checks.as_ref()?.late_message_pairs?;
        let runs = self.scenarios.iter().find(|figures| figures.scenario == LATE_MESSAGES.name)?.tally.runs;
        if runs == 0 || pairs <= runs {
            return None;
        }
        let untried = pairs - runs;
        Some(Gap::new(
            format!("{untried} of the {pairs} ways to combine a late message with a cluster change"),
            &format!("Make {} times as many runs to try them all.", pairs.div_ceil(runs)),
        ))
    }

    fn unreached_code(&self, lists: Lists) -> impl Iterator<Item = Gap> {
        [self.unreached_marks(lists), self.unfired_fault_points(lists)].into_iter().flatten()
    }

    fn unreached_marks(&self, lists: Lists) -> Option<Gap> {
        let names = lists.of(names_with_zero_count(&self.reached.marks).map(shown))?;
        Some(Gap::new(
            format!("marks never reached: {names}"),
            "Make more runs, or write a scenario that reaches them.",
        ))
    }

    fn unfired_fault_points(&self, lists: Lists) -> Option<Gap> {
        let reached = &self.reached;
        // Only the whole list names the stalls. Every system file has them, even if its programs have only one thread.
        let is_listed = |name: &&str| lists == Lists::Whole || !STALL_POINTS.contains(name);
        let was_asked = |name: &str| reached.fault_points_asked.get(name).is_some_and(|count| 0 < *count);
        let points = names_with_zero_count(&reached.fault_points_fired)
            .filter(is_listed)
            .map(|name| if was_asked(name) { shown(name) } else { format!("{} (never asked)", shown(name)) });
        let remedy = if names_with_zero_count(&reached.fault_points_fired).filter(is_listed).any(was_asked) {
            "Make more runs, or list them in a scenario's `fault_points`."
        } else {
            "Make more runs, or write a scenario that reaches them."
        };
        let names = lists.of(points)?;
        Some(Gap::new(format!("fault points never fired: {names}"), remedy))
    }

    fn lacking_parts_of_linux(&self, lists: Lists) -> Option<Gap> {
        let lacking = self.reached.marks.keys().filter_map(|name| name.strip_prefix(MARK_OF_HOST));
        let is_harmless = |name: &str| HARMLESS_PROBES.iter().any(|start| name.starts_with(start));
        let lacking = lacking.filter(|name| lists == Lists::Whole || !is_harmless(name));
        lists.of(lacking.map(shown)).map(|names| {
            Gap::new(
                format!("a program did without {names}"),
                "These parts of Linux are not simulated, so the code that uses them did not run.",
            )
        })
    }

    fn scenarios_left_out(&self, lists: Lists) -> impl Iterator<Item = Gap> {
        [self.scenarios_without_runs(lists), self.scenarios_beyond_run_limit()].into_iter().flatten()
    }

    /// The gap for scenarios that got no run before the sweep ended. It is not reported for a shard, since other shards
    /// run what this one leaves out.
    fn scenarios_without_runs(&self, lists: Lists) -> Option<Gap> {
        if self.shard.is_some() {
            return None;
        }
        let idle = self.scenarios.iter().filter(|figures| figures.tally.runs == 0);
        // The names of generators mean nothing to most users, so only the full report has them.
        let is_counted = |argument: &&String| lists != Lists::Whole && Generator::named(argument).is_some();
        let (generators, named): (Vec<_>, Vec<_>) =
            idle.map(|figures| &figures.argument).partition(is_counted);
        let mut names = Vec::new();
        if !generators.is_empty() {
            names.push(format!("{} of its kinds of random scenarios", generators.len()));
        }
        names.extend(named.into_iter().map(|argument| shown(argument)));
        let names = lists.of(names.into_iter())?;
        Some(Gap::new(format!("the sweep ended before any run of {names}"), self.remedy_for_early_end()))
    }

    fn scenarios_beyond_run_limit(&self) -> Option<Gap> {
        if self.scenarios_beyond_runs == 0 {
            return None;
        }
        let count = grouped(self.scenarios_beyond_runs);
        // The runs of the first faults come before all others, so any that are missing must be added too.
        let first_faults = self.scenarios.iter().find(|figures| figures.scenario == FIRST_FAULTS.name);
        let missing_first_faults =
            first_faults.map_or(0, |figures| FIRST_FAULTS_AT_ONCE.saturating_sub(figures.tally.runs));
        let missing = grouped(self.scenarios_beyond_runs + missing_first_faults);
        Some(Gap::new(
            format!("--runs left out {count} of the scenarios and generators"),
            &format!("Add at least {missing} to --runs, so that each of them gets a run."),
        ))
    }

    fn skipped_bundled_scenarios(&self) -> Option<Gap> {
        let reasons = self.skipped_scenarios.iter().map(|(reason, count)| format!("{count} for {reason}"));
        Lists::Whole.of(reasons).map(|reasons| {
            let count = self.skipped_scenarios.values().copied().fold(0, u64::saturating_add);
            let noun = if count == 1 { "scenario" } else { "scenarios" };
            Gap::new(
                format!("skipped {} bundled {noun}: {reasons}", grouped(count)),
                "They assume a design that differs from the one that the system declares.",
            )
        })
    }

    fn remedy_for_early_end(&self) -> &'static str {
        if self.interrupted {
            "Let the sweep run to its end."
        } else if self.reached_max_failures {
            "Fix the failures, or raise --max-failures."
        } else if self.early_stop().is_some() {
            "Fix what stopped the sweep, and sweep again."
        } else {
            "Raise --runs or --for."
        }
    }

    /// The checks that no run could judge, apart from those that have a gap of their own.
    fn never_judged(&self, lists: Lists) -> Option<Gap> {
        let not_judged = &self.reached.not_judged;
        let names = match lists {
            Lists::Short => not_judged.rest(SHORT_WIDTH, "--all-rows"),
            Lists::Whole => not_judged.text(),
        };
        Some(Gap::new(
            format!("never judged: {}", names?),
            "No run gave these checks anything to judge. `explain NAME` describes each of them.",
        ))
    }
}

/// A fault's name for reports. A system that is not a Raft may have no elections, so it has no `campaign`.
pub fn fault_name_for(name: &str, is_raft: bool) -> &str {
    if name == "campaign" && !is_raft { "early timeout" } else { name }
}

/// Describes a fault that was enabled in this many `runs`, but never happened.
fn enabled_fault_text(name: &str, runs: u64, is_raft: bool) -> String {
    let noun = if runs == 1 { "run" } else { "runs" };
    // Explain `rule`, because its name alone doesn't say what it does.
    let is_rule = name == FaultKind::Rule.name();
    let meaning = if is_rule { "drops, delays or duplicates chosen messages; " } else { "" };
    format!("{} ({meaning}enabled in {} {noun})", fault_name_for(name, is_raft), grouped(runs))
}

fn of_missing_checks(group: &MissingChecks) -> Gap {
    Gap {
        what: format!("{}: {}", MissingChecks::TITLE, group.properties.join(", ")),
        remedy: format!("To get them: {}.", group.remedy),
    }
}

fn names_with_zero_count(counts: &BTreeMap<String, u64>) -> impl Iterator<Item = &str> {
    counts.iter().filter(|(_, count)| **count == 0).map(|(name, _)| name.as_str())
}

fn shown(name: &str) -> String {
    printable(name, NAME_MAX)
}
