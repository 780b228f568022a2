use super::toy_server::ToyServer;
use crate::frontend::system::System;
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::engine::report::{RunReport, Verdict, headline};
use seaworthy_engine::engine::trace::Recording;
use seaworthy_search::output::explanation::explain;
use seaworthy_test_support::test_size::plain_or_gate;

fn run(fields: &str, seed: u64) -> (RunReport, Recording) {
    let simulator = System::<ToyServer>::new().simulator();
    let text = format!(r#"{{"name": "toy", "claim": "A test.", "liveness": {{"within": "60s"}}, {fields}}}"#);
    let (scenario, _) = simulator.system().parse("toy.json", &text).expect("it is valid");
    simulator.run_recorded(&scenario, seed)
}

/// A run of two busy clients with these events, each a time and an action.
fn with_timeline(more: &str, events: &[(&str, &str)], seed: u64) -> (RunReport, Recording) {
    let events =
        Vec::from_iter(events.iter().map(|(at, action)| format!(r#"{{"at": "{at}", "do": {action}}}"#)));
    run(
        &format!(
            r#"{more} "duration": "2s", "workload": {{"clients": 2}}, "timeline": [{}]"#,
            events.join(",")
        ),
        seed,
    )
}

fn has_line(recording: &Recording, text: &str) -> bool {
    recording.trace.iter().any(|line| line.text.contains(text))
}

const NO_SYNC: &str = r#""injected": ["no-sync"],"#;
const RESTART: (&str, &str) = ("1100ms", r#"{"restart": ["all"]}"#);

#[test]
fn a_correct_server_survives_every_fault_and_each_run_repeats() {
    let faults = [
        "crash",
        "crash_mid_step",
        "crash_at",
        "kill",
        "kill_at",
        "stop",
        "pause",
        "partition",
        "one_way",
        "clog",
        "loss_burst",
        "duplicate_burst",
        "reset_connections",
        "cut_client",
        "slow_disk",
        "fill_disk",
        "jump_clock",
    ];
    for fault in faults {
        let nemesis = format!(
            r#"{{"fault": "{fault}", "every": {{"constant": "300ms"}}, "for": {{"constant": "200ms"}}}}"#
        );
        let fields = format!(r#""duration": "3s", "workload": {{"clients": 3}}, "nemesis": [{nemesis}]"#);
        let reports = Vec::from_iter((0..plain_or_gate(2, 4)).map(|seed| run(&fields, seed).0));
        for report in &reports {
            assert_eq!(report.verdict, Verdict::Ok, "{fault}: {}", headline(report).1);
            assert!(20 < report.operations.ok, "{fault}: {:?}", report.operations);
        }
        assert!(reports.iter().any(|report| !report.faults.is_empty()), "{fault} has no effect");
        assert_eq!(run(&fields, 0).0, reports[0], "{fault}");
    }
}

#[test]
fn a_missing_sync_survives_a_kill_but_not_a_power_loss() {
    let failures = |events: &[(&str, &str)]| {
        (0..10).filter(|seed| with_timeline(NO_SYNC, events, *seed).0.violation.is_some()).count()
    };
    assert_eq!(failures(&[("1s", r#"{"kill": [1]}"#), RESTART]), 0);
    assert_eq!(failures(&[("1s", r#"{"stop": 1}"#), RESTART]), 0);
    assert!(4 < failures(&[("1s", r#"{"crash": [1]}"#), RESTART]));
    assert!(4 < failures(&[("1s", r#"{"kill": [1]}"#), ("1050ms", r#"{"crash": [1]}"#), RESTART]));
}

#[test]
fn the_report_of_a_lost_write_has_the_file_but_no_packets_and_no_common_line_of_the_log() {
    let runs = (0..10).map(|seed| with_timeline(NO_SYNC, &[("1s", r#"{"crash": [1]}"#), RESTART], seed));
    let (report, recording) =
        runs.into_iter().find(|(report, _)| report.violation.is_some()).expect("a run fails");
    assert_eq!(report.violated(), Some(Property::Linearizability));
    let text = explain(&report, &recording).join("\n");
    for part in
        ["n1 crashed: power loss", "n1 loses", "of /log", "answered before any sync", "is asked by c", "*"]
    {
        assert!(text.contains(part), "{part}: {text}");
    }
    assert!(recording.trace.iter().any(|line| line.text.contains("the log has")));
    assert!(["Data", "sector", "the log has"].iter().all(|part| !text.contains(part)), "{text}");
}

#[test]
fn a_killed_server_refuses_connections_and_one_without_power_is_silent() {
    for (fault, is_refused) in [("kill", true), ("crash", false)] {
        let down = format!(r#"{{"{fault}": ["all"]}}"#);
        let (_, recording) = with_timeline("", &[("500ms", &down)], 1);
        let while_down =
            recording.trace.iter().filter(|line| (600_000_000..2_000_000_000).contains(&line.at.0));
        assert_eq!(while_down.clone().any(|line| line.text.contains("Reset to c")), is_refused, "{fault}");
        assert_eq!(while_down.clone().any(|line| line.text.ends_with("(down)")), !is_refused, "{fault}");
    }
}

#[test]
fn a_paused_server_answers_nothing_but_its_host_accepts_connections() {
    let (report, recording) = with_timeline("", &[("500ms", r#"{"pause": "all"}"#)], 1);
    let paused = recording.trace.iter().filter(|line| (600_000_000..2_000_000_000).contains(&line.at.0));
    assert!(paused.clone().any(|line| line.text.contains("Accept to c")));
    assert!(!paused.clone().any(|line| line.text.contains("Data to c")));
    assert_eq!(report.verdict, Verdict::Ok);
}

#[test]
fn an_exit_needs_a_signal_or_a_fault_of_the_disk() {
    let (report, _) = with_timeline("", &[("1s", r#"{"operate": {"command": "quit", "node": 2}}"#)], 1);
    assert_eq!(report.violated(), Some(Property::NoPanic));
    assert!(headline(&report).1.ends_with("n2 has ended: bored"), "{}", headline(&report).1);
    for (action, line) in [
        (r#"{"stop": 1}"#, "it ends after SIGTERM: goodbye"),
        (r#"{"fail_sync": 1}"#, "it ends after a fault (sync failed): the sync has failed"),
    ] {
        let (report, recording) = with_timeline("", &[("1s", action)], 1);
        assert!(has_line(&recording, line), "{action}");
        assert_eq!(report.reached.not_judged.excuses.contains_key("no_panic"), action.contains("fail_sync"));
        assert_eq!(report.verdict, Verdict::Ok, "{}", headline(&report).1);
    }
}

#[test]
fn a_restart_waits_for_a_stop_and_a_stop_that_takes_too_long_is_a_kill() {
    let events = r#"[{"at": "1s", "do": {"pause": 2}}, {"at": "1s", "do": {"stop": 2}}, {"at": "2s", "do": {"restart": [2]}}]"#;
    let (_, recording) = run(&format!(r#""duration": "40s", "timeline": {events}"#), 1);
    let lines = recording.trace.iter().filter(|line| line.at.0 == 31_000_000_000);
    assert_eq!(
        Vec::from_iter(lines.map(|line| &line.text))[..2],
        ["n2 crashed: killed 30s after SIGTERM", "n2 booted"]
    );
}

#[test]
fn an_operator_command_comes_from_its_own_host() {
    let (report, recording) =
        with_timeline("", &[("1s", r#"{"operate": {"command": "greet", "node": 3}}"#)], 1);
    assert!(has_line(&recording, "n3 client packet: Datagram from the operator, :1 to :7000, 5 bytes"));
    assert_eq!(report.reached.marks["greeted"], 1);
}

#[test]
fn what_cannot_be_simulated_is_named_and_is_no_violation() {
    let (report, _) = with_timeline("", &[("1s", r#"{"operate": {"command": "fork", "node": 1}}"#)], 1);
    let (word, text) = headline(&report);
    assert_eq!(word, "UNDECIDED");
    assert!(
        text.ends_with("steps: the operator needs what cannot be simulated: fork at main.rs:7"),
        "{text}"
    );
}

#[test]
fn a_mistake_of_the_sdk_gives_no_verdict() {
    let run = || with_timeline("", &[("1s", r#"{"operate": {"command": "stumble", "node": 1}}"#)], 1).0;
    let message = catch_panic(run).unwrap_err().message;
    assert!(message.starts_with("internal error") && message.ends_with("no such descriptor"), "{message}");
}

#[test]
fn a_client_that_is_cut_off_gets_no_answer_while_the_other_does() {
    let (_, recording) =
        with_timeline("", &[("500ms", r#"{"cut_client": {"client": 1, "from": ["all"]}}"#)], 1);
    let cut = recording.trace.iter().filter(|line| (600_000_000..2_000_000_000).contains(&line.at.0));
    let answers =
        |client: &str| cut.clone().filter(|line| line.text.contains(&format!("Data to {client}"))).count();
    assert_eq!(answers("c1"), 0);
    assert!(10 < answers("c2"));
}

#[test]
fn what_a_client_says_of_a_late_answer_counts_for_the_node_that_gave_it() {
    let (_, recording) =
        with_timeline("", &[("500ms", r#"{"pause": 1}"#), ("1500ms", r#"{"resume": 1}"#)], 1);
    let answers = recording
        .trace
        .windows(2)
        .filter(|pair| pair[0].text.contains("Data to c") && pair[1].text.ends_with("an answer"));
    assert!(20 < answers.clone().count());
    for pair in answers {
        assert_eq!(pair[0].node, pair[1].node, "{}", pair[1]);
    }
}

#[test]
fn damage_names_the_file() {
    let (_, recording) = with_timeline("", &[("1s", r#"{"corrupt_disk": 1}"#)], 1);
    let damage = recording.trace.iter().find(|line| line.text.contains("damaged")).expect("the log has data");
    assert!(damage.text.contains("/log"), "{damage}");
}

#[test]
fn a_shared_start_is_the_same_for_each_seed_and_has_no_faults() {
    let start = r#""shared_start": {"seed": 5, "until": "1s"},"#;
    let events = [("500ms", r#"{"kill": [1]}"#), ("1s", r#"{"kill": [2]}"#), RESTART];
    let [(report, one), (_, other)] = [1, 2].map(|seed| with_timeline(start, &events, seed));
    let equal = one.trace.iter().zip(&other.trace).take_while(|(one, other)| one == other).count();
    assert!((1_000_000_000..1_200_000_000).contains(&one.trace[equal].at.0), "{:?}", one.trace[equal]);
    assert_eq!((report.verdict, report.faults["kill"]), (Verdict::Ok, 1));
}
