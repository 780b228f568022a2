//! The host faults, the wall clock, and what a server can declare.

use super::toy_server::ToyServer;
use crate::frontend::system::System;
use seaworthy_core::kv::Store;
use seaworthy_engine::base::declarations::server_design::{DeclaredServer, ServerDesign};
use seaworthy_engine::base::excuse::Excuse;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::engine::report::{RunReport, Verdict, headline};
use seaworthy_engine::engine::run::run_replica;
use seaworthy_engine::engine::specification::TestedApplication;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::engine::world::{Options, Settings};
use seaworthy_search::output::explanation::explain;
use seaworthy_search::simulator::RunRequest;
use seaworthy_search::sweep::compare_with_controls;
use std::collections::BTreeSet;

fn text(more: &str, events: &[(&str, &str)]) -> String {
    let events =
        Vec::from_iter(events.iter().map(|(at, action)| format!(r#"{{"at": "{at}", "do": {action}}}"#)));
    let timeline = events.join(",");
    format!(
        r#"{{"name": "toy", "claim": "A test.", {more} "duration": "2s", "liveness": {{"within": "60s"}}, "workload": {{"clients": 2}},
        "timeline": [{timeline}]}}"#
    )
}

/// A run of the toy with further declarations.
fn run_as(
    declare: fn(ServerDesign) -> ServerDesign,
    more: &str,
    events: &[(&str, &str)],
    seed: u64,
) -> (RunReport, Recording) {
    let mut system = System::<ToyServer>::new().simulator().system().clone();
    system.declaration.server = system.declaration.server.map(|server| declare(server.builder()).into());
    let (scenario, _) = system.parse("toy.json", &text(more, events)).expect("it is valid");
    let settings = Settings {
        options: Options { record: true, ..Options::default() },
        ..Settings::of(&system.declaration)
    };
    let random = &mut Randomness::seeded(seed);
    let (report, mut recording) =
        run_replica::<ToyServer>(&(), &Store::specification(), &scenario, random, settings);
    system.strategy.attach_to(&mut recording);
    (report, recording)
}

fn run(more: &str, events: &[(&str, &str)], seed: u64) -> (RunReport, Recording) {
    run_as(|server| server, more, events, seed)
}

/// The lines that have this text, each with its millisecond.
fn lines(recording: &Recording, text: &str) -> Vec<String> {
    let found = recording.trace.iter().filter(|line| line.text.contains(text));
    found.map(|line| format!("{} {}", line.at.0 / 1_000_000, line.text)).collect()
}

#[test]
fn a_large_write_is_split_between_its_segments_only_with_the_fault() {
    let reads = |more: &str| {
        let sizes = |seed| {
            let (_, recording) =
                run(more, &[("1s", r#"{"operate": {"command": "upload", "node": 2}}"#)], seed);
            Vec::from_iter(lines(&recording, "it reads").iter().filter_map(|line| line.rsplit(' ').nth(1)))
                .join("+")
        };
        Vec::from_iter(BTreeSet::from_iter((0..20).map(sizes)))
    };
    assert_eq!(reads(""), ["3000"]);
    assert_eq!(reads(r#""host_faults": ["split_read"],"#), ["1448+1552", "2896+104", "3000"]);
}

#[test]
fn a_host_with_power_refuses_a_datagram_for_its_dead_process() {
    for (fault, more, count) in
        [("kill", "", 0), ("kill", r#""refused_datagram""#, 1), ("crash", r#""refused_datagram""#, 0)]
    {
        let events = [
            ("1s", &*format!(r#"{{"{fault}": [2]}}"#)),
            ("1100ms", r#"{"operate": {"command": "greet", "node": 2}}"#),
        ];
        let (_, recording) = run(&format!(r#""host_faults": [{more}],"#), &events, 1);
        let refusals = lines(&recording, "DatagramRefused { port: 1, to: HostId(2), to_port: 7000 }");
        assert_eq!(refusals.len(), count, "{fault} {more}");
    }
}

#[test]
fn a_run_that_hides_the_refusals_of_datagrams_has_the_same_packets() {
    let simulator = System::<ToyServer>::new().simulator();
    let text = r#"{"name": "x", "claim": "A test.", "duration": "1s", "injected": ["short-backlog"], "workload": {},
        "liveness": {"check": false}, "host_faults": ["refused_datagram"], "timeline": [{"at": "50ms", "do": {"kill": [1]}}]}"#;
    let (scenario, _) = simulator.system().parse("x.json", text).unwrap();
    let (told, hidden) = (
        simulator.run(&scenario, 0),
        simulator.execute(RunRequest::new(&scenario, 0).adjusted(|it| it.hides_refusals = true)).0,
    );
    assert!(told.faults.contains_key("refused_datagram") && hidden.steps < told.steps);
    assert_eq!((told.messages, told.operations), (hidden.messages, hidden.operations));
}

#[test]
fn after_a_pause_the_seed_decides_whether_the_timers_come_first() {
    let firsts = |faults: &str| {
        let first = |seed| {
            let more = format!(r#""injected": ["ticks"], "host_faults": [{faults}],"#);
            let (_, recording) =
                run(&more, &[("500ms", r#"{"pause": 1}"#), ("1500ms", r#"{"resume": 1}"#)], seed);
            let mut logged = lines(&recording, "n1 logs");
            logged.retain(|line| line.starts_with("1500 ") && !line.ends_with("an answer"));
            logged.join(", ").replace("1500 n1 logs: ", "")
        };
        Vec::from_iter(BTreeSet::from_iter((0..10).map(first)))
    };
    assert_eq!(firsts(""), ["it ticks"]);
    assert_eq!(firsts(r#""late_timers""#), ["LateTimers, it ticks", "it ticks"]);
}

#[test]
fn the_wall_clock_moves_no_timer_and_keeps_its_offset_over_a_crash() {
    let events = [
        ("450ms", r#"{"wall_clock_forward": {"node": 2, "by": "2s"}}"#),
        ("550ms", r#"{"wall_clock_back": {"node": 2, "by": "5s"}}"#),
        ("650ms", r#"{"crash": [2]}"#),
    ];
    let (_, recording) = run(r#""injected": ["ticks"],"#, &events, 1);
    let offsets =
        ["450 n2 logs: WallClock { offset: 2000000 }", "550 n2 logs: WallClock { offset: -3000000 }"];
    assert_eq!(lines(&recording, "WallClock"), offsets);
    assert_eq!(lines(&recording, "with the offset"), ["2000 n2 logs: it starts with the offset -3000000"]);
    assert_eq!(
        lines(&recording, "n2 logs: it ticks")[4..6],
        ["500 n2 logs: it ticks", "600 n2 logs: it ticks"]
    );
}

#[test]
fn a_report_names_the_host_fault_that_the_failure_needs_and_no_other() {
    let simulator = System::<ToyServer>::new().simulator();
    let explained = |bug: &str, fault: &str| {
        let more = format!(r#""injected": ["{bug}"], "host_faults": ["time_wait", "zero_tail"],"#);
        let events = [
            ("500ms", r#"{"wall_clock_back": {"node": 1, "by": "1s"}}"#),
            ("1s", &*format!(r#"{{"{fault}": [1]}}"#)),
        ];
        let (scenario, _) = simulator.system().parse("toy.json", &text(&more, &events)).expect("it is valid");
        let runs = (0..20).map(|seed| simulator.run_recorded(&scenario, seed));
        let (report, mut recording) =
            runs.into_iter().find(|(report, _)| report.violation.is_some()).expect("a run fails");
        compare_with_controls(&simulator, &scenario, &report, &mut recording);
        Vec::from_iter(explain(&report, &recording).join(" ").split_whitespace()).join(" ")
    };
    let text = explained("no-reuse", "kill");
    assert_eq!(text.matches("Without the fault").count(), 1, "{text}");
    assert!(
        text.contains("SO_REUSEADDR") && text.contains("add `time_wait` to its unsupported faults"),
        "{text}"
    );
    let text = explained("no-sync", "crash");
    assert!(!text.contains("time_wait") && !text.contains("wall_clock_back"), "{text}");
}

#[test]
fn a_supervisor_excuses_an_exit_and_starts_the_node_but_a_panic_stays_a_violation() {
    let command = |name: &str| {
        let action = format!(r#"{{"operate": {{"command": "{name}", "node": 2}}}}"#);
        run_as(ServerDesign::supervised, "", &[("1s", &action)], 1)
    };
    let (report, recording) = command("quit");
    assert_eq!(report.verdict, Verdict::Ok, "{}", headline(&report).1);
    assert!(report.reached.not_judged.excuses["no_panic"].contains_key(&Excuse::Supervised));
    assert!(matches!(&lines(&recording, "n2 booted")[..], [_, again] if again.starts_with("110")));
    let (_, recording) = run_as(ServerDesign::supervised, "", &[("1s", r#"{"fail_sync": 1}"#)], 1);
    assert!(
        lines(&recording, "n1 booted")[1].starts_with("11"),
        "it does not wait for the end of the faults"
    );
    assert_eq!(command("panic").0.violated(), Some(Property::NoPanic));
}

#[test]
fn a_node_that_its_supervisor_starts_in_vain_is_a_violation() {
    let (report, recording) = run_as(ServerDesign::supervised, r#""injected": ["never-joins"],"#, &[], 1);
    assert_eq!(report.violated(), Some(Property::NoPanic));
    assert!(headline(&report).1.ends_with("keeps starting a node again, and n2 has ended: cannot join"));
    assert_eq!(
        lines(&recording, "n2 booted")[..4],
        ["0", "100", "300", "700"].map(|at| format!("{at} n2 booted"))
    );
    let text = explain(&report, &recording).join("\n");
    let exits = lines(&recording, "n2 crashed").len();
    assert!(text.contains(&format!("n2 exited the same way {exits} times, from 0.000s")), "{text}");
    assert_eq!(text.matches("n2 crashed").count(), 2, "{text}");
}

#[test]
fn the_report_of_a_node_that_never_starts_again_tells_of_its_first_failed_start() {
    let more = r#""injected": ["never-restarts"],"#;
    let (report, recording) = run_as(ServerDesign::supervised, more, &[("1s", r#"{"kill": [1]}"#)], 1);
    let text = Vec::from_iter(explain(&report, &recording).join(" ").split_whitespace()).join(" ");
    let lead = "What happened: n1 failed while restarting. Before that start, at 1.000s, its process ended";
    assert!(text.starts_with(lead), "{text}");
    assert!(text.contains("n1 prints: page 45 is corrupt"), "{text}");
}

#[test]
fn a_server_that_declares_it_returns_from_a_wipe_with_a_blank_disk() {
    let wipe =
        |node| run_as(ServerDesign::survives_lost_disk, "", &[("1s", &format!(r#"{{"wipe": {node}}}"#))], 1);
    assert_eq!(wipe(2).0.verdict, Verdict::Ok);
    // Only node 1 has the data.
    let (report, recording) = wipe(1);
    assert_eq!(
        lines(&recording, "n1 prints: the log has"),
        ["0", "1000"].map(|at| format!("{at} n1 prints: the log has 0 bytes"))
    );
    assert_eq!(report.violated(), Some(Property::Linearizability));
}

#[test]
fn only_the_first_nodes_lose_power_if_a_server_limits_them() {
    let events = [
        ("500ms", r#"{"crash": [2]}"#),
        ("600ms", r#"{"restart": [2]}"#),
        ("700ms", r#"{"crash_at": {"node": 1, "point": "before_sync"}}"#),
        ("800ms", r#"{"file_fault": {"node": 1, "fault": "crash", "nth": 1}}"#),
        ("900ms", r#"{"crash_mid_step": 1}"#),
        ("1500ms", r#"{"crash": ["all"]}"#),
    ];
    let losers = |declare| {
        let losses = lines(&run_as(declare, "", &events, 1).1, "power loss");
        BTreeSet::from_iter(
            losses.iter().flat_map(|line| (1..=3).find(|node| line.contains(&format!("n{node}")))),
        )
    };
    assert_eq!(losers(|server| server), [1, 2, 3].into());
    assert_eq!(
        losers(|server| DeclaredServer { nodes_losing_power: Some(1), ..server.into() }.builder()),
        [2].into()
    );
    assert_eq!(
        losers(|server| DeclaredServer { nodes_losing_power: Some(2), ..server.into() }.builder()),
        [1, 2].into()
    );
}
