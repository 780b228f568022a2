//! Faults that wait for the first answer to a client.

use seaworthy_engine::base::history::{Completion, HistoryEvent};
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::Verdict;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::model::{Action, FaultPointRule};
use seaworthy_engine::scenarios::{Scenario, UnusedPart};
use seaworthy_search::built_in::run_recorded;
use seaworthy_search::scenarios::{SystemDescription, parse};

fn scenario(waits: bool, fields: &str) -> Scenario {
    let text = format!(
        r#"{{"name": "x", "claim": "It holds.", "duration": "3s", "faults_after_first_answer": {waits}, {fields}}}"#
    );
    parse("x.json", &text).expect("a valid scenario")
}

fn first_answer(recording: &Recording) -> Time {
    let answer = recording.history.iter().find_map(|event| match event {
        HistoryEvent::Completed { at, completion: Completion::Ok(_), .. } => Some(*at),
        _ => None,
    });
    answer.expect("a client is answered")
}

#[test]
fn early_faults_of_the_timeline_are_left_out_but_not_repairs_and_operations() {
    let timeline = r#""timeline": [
        {"at": "100ms", "do": {"crash": [1]}},
        {"at": "200ms", "do": {"heal": {}}},
        {"at": "1s", "do": {"invoke": {"client": 1, "command": "SET k v"}}},
        {"at": "2s", "do": {"crash": [2]}}]"#;
    let (report, recording) = run_recorded(&scenario(true, timeline), 0);
    let applied = Vec::from_iter(recording.applied.iter().map(|applied| &applied.action));
    assert!(matches!(applied[..], [Action::Heal {}, Action::Invoke { .. }, Action::Crash(_)]), "{applied:?}");
    assert_eq!((report.verdict, report.faults["crash"]), (Verdict::Ok, 1));
    assert!(report.reached.unused.parts.contains(&UnusedPart::TooEarly(0)));
    assert_eq!(run_recorded(&scenario(false, timeline), 0).0.faults["crash"], 2);
}

#[test]
fn a_nemesis_begins_after_the_first_answer() {
    let fields = r#""workload": {"start": "1s"},
        "nemesis": [{"fault": "crash", "every": {"constant": "100ms"}, "for": {"constant": "50ms"}}]"#;
    for waits in [true, false] {
        let (_, recording) = run_recorded(&scenario(waits, fields), 0);
        assert_eq!(first_answer(&recording) <= recording.applied[0].at, waits);
    }
}

/// The points of our Raft are asked when a snapshot is sent, which node 3 needs before and after the first answer.
#[test]
fn fault_points_fire_only_after_the_first_answer() {
    let fields = r#""workload": {"start": "1500ms"}, "cluster": {"snapshot_interval": 1, "trailing_entries": 0},
        "rules": [{"to": 3, "before": "1s", "verdict": "drop"},
            {"to": 3, "after": "2s", "before": "2500ms", "verdict": "drop"}]"#;
    for waits in [true, false] {
        let mut scenario = scenario(waits, fields);
        let points = SystemDescription::default().fault_points;
        scenario.fault_points.extend(points.iter().map(|name| FaultPointRule::named(name)));
        let (_, recording) = run_recorded(&scenario, 0);
        assert_eq!(first_answer(&recording) <= recording.firings[0].at, waits);
    }
}
