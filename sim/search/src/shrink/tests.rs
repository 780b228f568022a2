//! What the shrinker asks of a system. These tests watch the runs of our Raft, and change some of them.

use super::{Options, ShrunkScenario, shrink};
use crate::scenarios::parse;
use crate::simulator::Simulator;
use seaworthy_engine::base::property::{Evidence, Property};
use seaworthy_engine::base::randomness::Stream;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::scenarios::Scenario;
use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::sync::{Arc, Mutex};

/// Only node 2 can be elected, and with the bug it never is.
const NO_LEADER: &str = r#""cluster": {"nodes": 2, "election_timeout_max": "450ms", "check_quorum": false, "initial": [
    {"node": 1, "term": 5, "log": [1, 2]}, {"node": 2, "term": 4, "log": [1, 2, 2, 2, 3, 3, 3]}]},
    "duration": "290ms", "workload": {"clients": 2}, "liveness": {"within": "20s"}"#;

const CRASHES: &str = r#""duration": "2s", "workload": {"clients": 2}, "network": {"loss": 0.05},
    "nemesis": {"fault": "crash_leader", "every": "200ms", "for": "50ms"}"#;

/// The scenario of a run that was not recorded, a number that tells its seed, and its report.
type Runs = Vec<(Scenario, u64, RunReport)>;

/// Shrinks a run of a system that counts as slow, whose scenarios do not show which `bug` it has in them.
fn shrunk(
    fields: &str,
    bug: fn(&Scenario) -> Option<&'static str>,
    change: fn(&Scenario, &mut RunReport),
) -> (ShrunkScenario, Runs) {
    let raft = Simulator::default();
    let runs = Arc::new(Mutex::new(Runs::new()));
    let mut system = raft.system().clone();
    let noted = Arc::clone(&runs);
    system.declaration.is_linked = false;
    let simulator = Simulator::new(system, move |scenario, random, settings| {
        let with_bug =
            Scenario { injected: Vec::from_iter(bug(scenario).map(Into::into)), ..scenario.clone() };
        let (mut report, recording) = raft.run_with(&with_bug, random.clone(), 0, settings.options);
        change(scenario, &mut report);
        if !settings.options.record {
            noted.lock().unwrap().push((scenario.clone(), random.word(Stream::Swarm), report.clone()));
        }
        (report, recording)
    });
    let scenario = parse("a.json", &format!(r#"{{"name": "a", "claim": "It holds.", {fields}}}"#)).unwrap();
    let simulator = &simulator;
    let jobs = NonZeroUsize::MIN;
    let seed = (0..50).find(|seed| simulator.run(&scenario, *seed).violation.is_some()).unwrap();
    runs.lock().unwrap().clear();
    let options = Options { simulator, jobs, candidates: 20_000, stop: &|| false, progress: &|_| {} };
    let shrunk = shrink(&scenario, seed, &options).unwrap();
    let runs = runs.lock().unwrap().clone();
    (shrunk, runs)
}

#[test]
fn no_run_is_made_twice() {
    let (shrunk, runs) = shrunk(CRASHES, |_| Some("no_up_to_date_check"), |_, _| {});
    let ended = Vec::from_iter(runs[1..].iter().filter(|(.., report)| report.cutoff.is_none()));
    let distinct = BTreeSet::from_iter(ended.iter().map(|(scenario, seed, _)| (scenario.flat_json(), seed)));
    assert!(50 < ended.len() && shrunk.size.actions() <= 10, "{}", shrunk.scenario);
    assert_eq!(distinct.len(), ended.len());
}

#[test]
fn a_failure_that_every_change_loses_is_given_up_soon_and_kept() {
    let bug = |scenario: &Scenario| {
        let is_given =
            scenario.nemesis.len() == 1 && scenario.cluster.nodes == 3 && scenario.workload.is_some();
        is_given.then_some("no_up_to_date_check")
    };
    let (shrunk, runs) = shrunk(CRASHES, bug, |_, _| {});
    assert!(shrunk.has_given_up && !shrunk.stopped && shrunk.size.steps <= runs[0].2.steps);
    assert!(runs.len() < 2_000, "{} runs", runs.len());
}

#[test]
fn the_search_has_a_short_wait_and_the_result_the_whole() {
    let (shrunk, runs) = shrunk(NO_LEADER, |_| Some("refused_pre_vote_tells_nothing"), |_, _| {});
    assert_eq!((shrunk.scenario.time_to_recover(), shrunk.scenario.workload), (Span::seconds(20), None));
    let with_whole_wait =
        runs.iter().filter(|(scenario, ..)| scenario.time_to_recover() == Span::seconds(20));
    assert!(5 * with_whole_wait.count() < runs.len(), "{} runs", runs.len());
}

/// Without clients, this system is only slow.
#[test]
fn a_result_that_needs_the_short_wait_is_not_taken() {
    let bug = |scenario: &Scenario| {
        (scenario.workload.is_some() || scenario.time_to_recover() < Span::seconds(20))
            .then_some("refused_pre_vote_tells_nothing")
    };
    let ShrunkScenario { scenario, .. } = shrunk(NO_LEADER, bug, |_, _| {}).0;
    assert_eq!(scenario.time_to_recover(), Span::seconds(20));
    assert_eq!(scenario.workload.map(|workload| workload.clients), Some(1));
}

/// With fewer nodes, this system fails by another kind of fact.
#[test]
fn the_kind_of_a_fact_stays() {
    let change = |scenario: &Scenario, report: &mut RunReport| {
        if let Some(found) = &mut report.violation {
            let key = if scenario.cluster.nodes < 5 { "the leader of term" } else { "entry" };
            found.property = Property::FACTS_AGREE;
            *found.evidence = Evidence { kind_of_fact: Some(format!("{key} #")), ..Evidence::default() };
        }
    };
    let fields = format!(r#"{CRASHES}, "cluster": {{"nodes": 5}}"#);
    let (shrunk, runs) = shrunk(&fields, |_| Some("no_up_to_date_check"), change);
    assert!(
        runs.iter().any(|(scenario, _, report)| scenario.cluster.nodes < 5 && report.violation.is_some())
    );
    assert!(shrunk.size.nodes == 5 && shrunk.size.steps < runs[0].2.steps, "{}", shrunk.scenario);
}

/// Sticky readers get a stale answer soon after the leader is isolated.
const STALE_READS: &str = r#""injected": ["read_unconfirmed"], "cluster": {"check_quorum": false},
    "workload": {"clients": 6, "sticky_readers": 3}"#;

/// Shrinks the run at seed 0 for a few candidates. Returns the steps of each run, and whether it was recorded.
fn shrunk_briefly(fields: &str, candidates: u64) -> (ShrunkScenario, Vec<(u64, bool)>) {
    let raft = Simulator::default().harms_only();
    let runs = Arc::new(Mutex::new(Vec::new()));
    let noted = Arc::clone(&runs);
    let simulator = &Simulator::new(raft.system().clone(), move |scenario, random, settings| {
        let (report, recording) = raft.run_once(scenario, random, settings);
        noted.lock().unwrap().push((report.steps, settings.options.record));
        (report, recording)
    });
    let text = format!(r#"{{"name": "a", "claim": "It holds.", {STALE_READS}, {fields}}}"#);
    let options =
        Options { simulator, jobs: NonZeroUsize::MIN, candidates, stop: &|| false, progress: &|_| {} };
    let shrunk = shrink(&parse("a.json", &text).unwrap(), 0, &options).unwrap();
    let runs = runs.lock().unwrap().clone();
    (shrunk, runs)
}

#[test]
fn a_late_failure_takes_one_long_run_and_no_long_recording() {
    let lost = |end| format!(r#"{{"{end}": 1, "after": "30s", "verdict": "drop"}}"#);
    let noise = String::from_iter(
        (1..300).map(|tenth| format!(r#"{{"at": "{tenth}00ms", "do": {{"heal": {{}}}}}}, "#)),
    );
    let isolation = r#"{"at": "30s", "do": {"isolate": "leader"}}"#;
    for fields in [
        format!(r#""timeline": [{isolation}]"#),
        format!(r#""timeline": [{noise}{isolation}]"#),
        format!(r#""timeline": [{{"at": "0s", "do": {{"campaign": 1}}}}], "rules": [{}, {}]"#, lost("from"), lost("to")),
        r#""nemesis": [{"fault": "isolate_leader", "every": {"constant": "30s"}, "for": {"constant": "2s"}}]"#.into(),
    ] {
        let (shrunk, runs) = shrunk_briefly(&format!(r#""duration": "33s", {fields}"#), 20);
        let long = Vec::from_iter(runs.iter().filter(|(steps, _)| 10_000 < *steps));
        assert!(matches!(long[..], [(_, false)]), "{fields}: {long:?}");
        assert!(shrunk.size.steps < 5_000, "{fields}: {}", shrunk.scenario);
    }
}

#[test]
fn no_run_goes_through_a_long_tail() {
    let fields = r#""duration": "1h", "timeline": [{"at": "1s", "do": {"isolate": "leader"}}]"#;
    let (_, runs) = shrunk_briefly(fields, 3);
    assert!(runs.iter().all(|(steps, _)| *steps < 5_000), "{runs:?}");
}
