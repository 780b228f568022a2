//! A harm is real: a run that reports one has the wrong answer, the lost entry or the standstill in its records.

mod answers;
mod entries;
mod standstills;

use super::scenario_for;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::property::rule::{OF_PROCESSES, READ_IS_CONFIRMED, READ_IS_RECENT, RULES};
use seaworthy_engine::base::property::{PropertyRule, TABLE};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::report::{FoundViolation, Verdict};
use seaworthy_engine::engine::trace::{Detail, Record, Recording};
use seaworthy_engine::engine::world::Options;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::systems::builtin::bug_catalogue::{self, InjectedBug};
use seaworthy_search::guided::harm::HarmSearch;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{Mix, Source};
use seaworthy_test_support::test_size::{part_or_whole, short_or_full};
use std::collections::BTreeSet;
use std::num::NonZeroUsize;

/// A run that has ended at its violation.
struct Run<'a> {
    scenario: &'a Scenario,
    recording: &'a Recording,
    end: Time,
    last_step: u64,
    /// The node that is accused.
    node: Option<NodeId>,
}

impl Run<'_> {
    fn records(&self) -> impl DoubleEndedIterator<Item = (Time, Record)> {
        self.recording.trace.iter().filter_map(|line| Some((line.at, line.record?)))
    }

    fn details(&self) -> impl DoubleEndedIterator<Item = (Time, &Detail)> {
        self.recording.details.iter().map(|placed| (placed.at, &placed.detail))
    }

    /// The time so many election timeouts before the end.
    fn timeouts_ago(&self, count: u64) -> Time {
        Time(self.end.0.saturating_sub(count * self.scenario.cluster.election_timeout_max.0))
    }

    fn ago(&self, span: Span) -> Time {
        Time(self.end.0.saturating_sub(span.0))
    }
}

type Evidence = fn(&Run<'_>) -> bool;

/// For each harm that our Raft can have, what its run must show.
const HARMS: &[(&str, Evidence)] = &[
    ("state_machine_safety.applied", entries::states_differ),
    ("state_machine_safety.committed", entries::commits_differ),
    ("durability.answered", entries::states_differ),
    ("replicas_agree", entries::states_differ),
    ("snapshot_matches_log.state", entries::states_differ),
    ("durability.committed", entries::committed_entry_is_lost),
    ("crash_consistency.restart", entries::restart_loses_write),
    ("crash_consistency.no_gap", entries::disk_has_gap),
    ("crash_consistency.readable", entries::intact_disk_is_refused),
    ("exactly_once", entries::request_runs_twice),
    ("session_lifetime", entries::new_request_is_dropped),
    ("session_refusals", entries::open_session_is_refused),
    ("linearizability", answers::have_no_order),
    ("stale_reads", answers::read_is_invented),
    ("no_panic", standstills::node_stops_in_its_step),
    ("liveness.leader", standstills::has_no_leader),
    ("liveness.answers", standstills::living_nodes_do_not_answer),
    ("liveness.caught_up", standstills::member_lags),
    ("liveness.operators", standstills::operator_waits),
    ("liveness.no_loop", standstills::time_stands_still),
    ("availability", standstills::kind_of_request_is_unanswered),
    ("node_availability", standstills::node_answers_no_read),
    ("election_progress", standstills::nothing_is_committed),
    ("catch_up.standstill", standstills::log_stands_still),
    ("catch_up.search", standstills::log_stands_still),
    ("catch_up.lossy_link", standstills::log_stands_still),
    ("catch_up.snapshots", standstills::gets_only_snapshots),
    ("requests_answered.refusals", standstills::refuses_again_and_again),
    ("answer_rate", standstills::writes_have_become_rare),
];

/// The harms of other kinds of systems, and of an application. Each names the two values that differ, or counts the messages.
const OF_OTHER_SYSTEMS: [&str; 9] = [
    "liveness.no_storm",
    "snapshot_matches_log.intact",
    "deterministic_application",
    "complete_encoding",
    "convergence",
    "no_lost_updates",
    "read_your_writes",
    "monotonic_reads",
    "facts_agree",
];

/// The bugs of the short form.
const QUICK_BUGS: [&str; 5] =
    ["no_prev_term_check", "half_is_quorum", "read_unconfirmed", "no_deduplication", "index_and_term"];

/// Longer runs are not examined.
const OPTIONS: Options = Options { record: false, details: true, check: true, max_steps: 30_000 };

/// The early signs of a stale read. The read itself breaks no rule but its property.
const OF_READS: [&PropertyRule; 2] = [READ_IS_CONFIRMED, READ_IS_RECENT];

#[test]
fn every_harm_has_a_row() {
    let without_rules = TABLE.iter().filter(|row| {
        PropertyRule::all_of(row.property)
            .all(|rule| OF_PROCESSES.contains(&rule) || OF_READS.contains(&rule))
    });
    let harms = RULES.iter().filter(|rule| rule.risk.is_none()).map(|rule| rule.name);
    let all = BTreeSet::from_iter(harms.chain(without_rules.map(|row| row.name)));
    assert_eq!(all, BTreeSet::from_iter(HARMS.iter().map(|row| row.0).chain(OF_OTHER_SYSTEMS)));
}

/// Whether the records of the run show what its violation claims.
fn is_real(by_harms: &Simulator, scenario: &Scenario, seed: u64, found: &FoundViolation) -> bool {
    let (report, recording) = &by_harms.run_recorded(scenario, seed);
    assert_eq!(report.violation.as_ref(), Some(found));
    let (_, evidence) = HARMS.iter().find(|row| row.0 == found.rule()).expect("only a harm ends the run");
    evidence(&Run { scenario, recording, end: found.at, last_step: found.step, node: found.node })
}

/// The first violations in so many runs with a bug: in the scenarios that are written for it, and then in random ones.
fn violations(
    simulator: &Simulator,
    bug: &'static InjectedBug,
    runs: u64,
) -> impl Iterator<Item = (Scenario, u64, FoundViolation)> {
    let system = simulator.system();
    let written = Source::find_all("injected", system).unwrap().into_iter();
    let written = written.map(|source| (source.scenario(0).into_owned(), 0));
    let mix = Mix::random(system);
    let random = (0..runs).map(move |number| {
        let (source, seed) = mix.locate(0, number);
        (Scenario { injected: vec![bug.name.into()], ..source.scenario(seed).into_owned() }, seed)
    });
    let all =
        written.filter(|(scenario, _)| scenario.injected.iter().any(|name| bug.has_name(name))).chain(random);
    all.filter_map(|(scenario, seed)| {
        let scenario = Scenario { expect: Vec::new(), ..scenario };
        let random = seaworthy_engine::base::randomness::Randomness::seeded(seed);
        let found = simulator.run_with(&scenario, random, seed, OPTIONS).0.violation?;
        Some((scenario, seed, found))
    })
}

/// Examines the harms that `search` finds for each bug. There must be many, of many kinds.
fn assert_real(
    kinds_min: usize,
    search: impl Fn(&'static InjectedBug) -> Vec<(Scenario, u64, FoundViolation)>,
) {
    let by_harms = Simulator::default().harms_only();
    let (mut kinds, mut unreal) = (BTreeSet::new(), Vec::new());
    for bug in bug_catalogue::all().filter(|bug| part_or_whole(QUICK_BUGS.contains(&bug.name), true)) {
        for (scenario, seed, found) in search(bug) {
            kinds.insert(found.rule());
            if !is_real(&by_harms, &scenario, seed, &found) {
                unreal.push(format!("{} in {}, seed {seed}: {}", bug.name, scenario.name, found.detail));
            }
        }
    }
    assert!(unreal.is_empty(), "the records do not show these harms:\n{}", unreal.join("\n"));
    assert!(short_or_full(1, kinds_min) <= kinds.len(), "{kinds:?}");
}

#[test]
fn each_harm_that_a_sweep_by_harms_alone_reports_is_real() {
    let by_harms = Simulator::default().harms_only();
    assert_real(20, |bug| violations(&by_harms, bug, short_or_full(30, 100)).take(3).collect());
}

#[test]
fn each_harm_that_is_found_from_a_broken_rule_is_real() {
    let simulator = Simulator::default();
    assert_real(5, |bug| {
        let first = violations(&simulator, bug, short_or_full(30, 100)).next();
        let harm = first.and_then(|(scenario, seed, _)| {
            let search = HarmSearch::new(&simulator, &scenario, seed).ok()?;
            let (scenario, found) = search.run(NonZeroUsize::MIN, &mut |runs| runs < 64).harm?;
            Some((scenario, seed, found))
        });
        Vec::from_iter(harm)
    });
}

/// The control. All nodes restart, one of them from a snapshot, and nothing goes wrong.
#[test]
fn a_run_without_a_bug_shows_no_harm() {
    let simulator = Simulator::default();
    let fields = r#""duration": "9s", "cluster": {"snapshot_interval": 20, "trailing_entries": 0},
        "workload": {"clients": 2, "think_time": "50ms", "reads": {"leader": 1, "follower": 1, "stale": 1}},
        "liveness": {"within": "3s", "recovery_check": true},
        "timeline": [{"at": "1s", "do": {"crash": [3]}}, {"at": "3s", "do": {"crash": "all"}},
            {"at": "3.1s", "do": {"restart": "all"}}]"#;
    let scenario = &scenario_for(&simulator, fields);
    let (report, recording) = &simulator.run_recorded(scenario, 0);
    assert_eq!(report.verdict, Verdict::Ok);
    let (end, last_step) = (Time::ZERO + report.virtual_time, report.steps);
    for node in (1..=3).map(NodeId::new) {
        let run = Run { scenario, recording, end, last_step, node: Some(node) };
        let shown = Vec::from_iter(HARMS.iter().filter(|(_, evidence)| evidence(&run)).map(|row| row.0));
        assert_eq!(shown, [""; 0], "{node}");
    }
}

#[test]
fn a_restart_that_keeps_a_log_loses_no_entry_although_no_quorum_has_had_it() {
    let fields = r#""duration": "3s", "injected": ["half_is_quorum"], "liveness": {"check": false},
        "cluster": {"nodes": 4, "pre_vote": false, "check_quorum": false, "election_timeout_min": "10s",
            "election_timeout_max": "20s"},
        "rules": [{"from": 1, "to": 3, "kind": "AppendEntries", "before": "1500ms", "verdict": "drop"},
            {"from": 1, "to": 4, "kind": "AppendEntries", "before": "1500ms", "verdict": "drop"}],
        "timeline": [{"at": "1ms", "do": {"campaign": 1}}, {"at": "1s", "do": {"crash": [1]}},
            {"at": "1100ms", "do": {"restart": [1]}}, {"at": "1600ms", "do": {"campaign": 1}}]"#;
    let simulator = Simulator::default();
    let scenario = scenario_for(&simulator, fields);
    assert_eq!(simulator.run(&scenario, 0).violation.unwrap().rule(), "commit_justified.quorum");
    assert_eq!(simulator.harms_only().run(&scenario, 0).violation, None);
}
