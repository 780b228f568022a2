//! "Held" means tested: for each kind of system, a property that nothing has fed is listed as not judged.

use super::{excuse, scenario_for};
use crate::prelude::*;
use seaworthy_engine::base::excuse::Excuse;
use seaworthy_engine::base::property::rule::RULES;
use seaworthy_engine::base::property::{Property, TABLE};
use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::Mix;
use seaworthy_test_support::test_size::short_or_full;
use std::collections::BTreeSet;

/// The properties that the system checks. A run without suspects makes no claim that anything holds, so they are left out.
fn checked(simulator: &Simulator) -> impl Iterator<Item = &'static str> {
    let claims = TABLE.iter().filter(|row| row.property != Property::SUSPECT);
    claims.filter(|row| simulator.system().checks(row.property)).map(|row| row.name)
}

/// The properties of the system that a run does not list.
fn held(simulator: &Simulator, report: &RunReport) -> Vec<&'static str> {
    assert_eq!(report.verdict, Verdict::Ok, "{:?}", report.violation);
    checked(simulator).filter(|name| excuse(report, name).is_none()).collect()
}

fn held_in(simulator: &Simulator, fields: &str) -> Vec<&'static str> {
    held(simulator, &simulator.run(&scenario_for(simulator, fields), 0))
}

const WITH_CLIENTS: &str = r#""duration": "2s", "workload": {"clients": 2}, "liveness": {"check": false}"#;

/// Takes its steps, and does nothing in them. It shows answers, applied entries, or the state of a Raft.
struct Idle<const SHOWS: usize>;

impl<const SHOWS: usize> Replica for Idle<SHOWS> {
    const SYSTEM: &'static str = "idle";
    const CAPABILITIES: Capabilities = Capabilities {
        shows: [Shows::Answers, Shows::AppliedEntries, Shows::RaftState][SHOWS],
        ..Capabilities::BASIC
    };

    type Application = Store;
    type Message = ();
    type Write = ();
    type DurableState = ();

    fn boot(_: &Boot<'_>, _: Instant, (): &(), _: &mut Effects<Self>) -> Self {
        Self
    }

    fn step(&mut self, _: Instant, _: InputOf<Self>, _: &mut Effects<Self>) {}

    fn deadline(&self) -> Instant {
        Instant::NEVER
    }

    fn persist((): &mut (), (): ()) {}
}

#[test]
fn of_a_replica_that_does_nothing_almost_nothing_holds() {
    assert_eq!(held_in(&System::<Idle<0>>::new().simulator(), WITH_CLIENTS), ["no_panic"]);
    assert_eq!(held_in(&System::<Idle<1>>::new().simulator(), WITH_CLIENTS), ["no_panic"]);
    assert_eq!(held_in(&System::<Idle<1>>::new().simulator(), r#""duration": "2s""#), ["no_panic"]);
    assert_eq!(
        held_in(&System::<Idle<2>>::new().simulator(), WITH_CLIENTS),
        ["monotonicity", "order", "no_panic"]
    );
}

/// A process with these fields of `hello` and of each output. It answers each request with `reply`, unless that is empty.
#[cfg(all(unix, feature = "process"))]
fn process(hello: &str, output: &str, reply: &str) -> Simulator {
    let command = format!(
        r#"while read -r line; do case $line in
            *'"hello"'*) echo '{{"protocol":1,"name":"sh"{hello}}}';;
            *'"reset"'*) echo {{}};;
            *'"token":'*) token=${{line#*'"token":'}} reply='{reply}'
                echo '{{"deadline":null{output},"replies":['"${{reply:+{{\"token\":${{token%%,*}},$reply\}}}}"']}}';;
            *) echo '{{"deadline":null{output}}}';;
        esac; done"#
    );
    seaworthy_server_search::process::ProcessSystem::start(&command, std::time::Duration::from_secs(60))
        .unwrap()
        .simulator()
}

#[cfg(all(unix, feature = "process"))]
#[test]
fn of_a_process_that_forgets_every_update_only_what_was_tested_holds() {
    const LINEARIZABLE: &str = r#","guarantee":"linearizability""#;
    const ONLY_WRITES: &str =
        r#","guarantee":"linearizability","commands":[{"type":"write","key":"a","value":1}]"#;
    const CONVERGENT: &str = r#","guarantee":"convergence","commands":[{"type":"add"},{"type":"read"}]"#;
    const SESSIONS: &str = r#","session_guarantees":["read_your_writes","monotonic_reads"]"#;
    const SERVER: &str = r#","server":{},"recovers_answer_rate":true"#;
    const NULL: &str = r#""answer":null,"versions":{}"#;
    const RECOVERS: &str = r#""duration": "300ms", "workload": {"clients": 1, "think_time": "50ms"}"#;
    const TIMELINE: &str = r#""duration": "20s", "timeline": [
        {"at": "1s", "do": {"invoke": {"client": 1, "command": {"type": "read", "key": "a"}}}}]"#;
    type Words = &'static [&'static str];
    let rows: [(Words, &str, &str, &str, Words); 9] = [
        (
            &[],
            r#","role":"follower","term":0,"commit":0"#,
            "",
            WITH_CLIENTS,
            &["monotonicity", "order", "process_protocol"],
        ),
        (&[r#","clients":false"#], "", "", r#""duration": "1s""#, &[]),
        (&[LINEARIZABLE], "", "", TIMELINE, &[]),
        (&[ONLY_WRITES], "", NULL, RECOVERS, &["liveness"]),
        (&[CONVERGENT, SESSIONS], r#","versions":{}"#, "", WITH_CLIENTS, &[]),
        (&[LINEARIZABLE, SERVER], "", "", TIMELINE, &[]),
        (&[ONLY_WRITES, SERVER], "", NULL, RECOVERS, &["liveness"]),
        (&[CONVERGENT, SESSIONS, SERVER], r#","value":0"#, NULL, RECOVERS, &["convergence"]),
        (&[CONVERGENT, SERVER], "", NULL, RECOVERS, &[]),
    ];
    for (hello, output, reply, fields, expected) in rows {
        let mut held = held_in(&process(&hello.concat(), output, reply), fields);
        // Half of the runs of a convergent system have last operations.
        held.retain(|name| *name != "no_panic" && (*name != "liveness" || !hello.contains(&CONVERGENT)));
        assert_eq!(held, expected, "{hello:?}");
    }
}

/// The other direction, so that listing everything does not pass.
#[test]
fn random_runs_of_our_raft_judge_all_that_it_can_be_judged_by() {
    let simulator = Simulator::default();
    let mix = Mix::random(simulator.system());
    let mut never = BTreeSet::from_iter(checked(&simulator));
    for number in 0..short_or_full(300, 2_000) {
        let (source, seed) = mix.locate(0, number);
        let held = held(&simulator, &simulator.run(&source.scenario(seed), seed));
        never.retain(|name| !held.contains(name));
    }
    never.retain(|name| short_or_full(*name != "answer_rate", true));
    assert_eq!(
        never,
        ["complete_encoding", "deterministic_application", "facts_agree", "process_protocol"].into()
    );
}

#[test]
fn a_property_of_our_raft_holds_only_in_a_run_that_has_what_it_is_about() {
    let simulator = Simulator::default();
    let rows = [
        ("crash_consistency", r#""timeline": [{"at": "1s", "do": {"crash": [1]}}]"#),
        ("snapshot_matches_log", r#""timeline": [{"at": "1s", "do": {"take_snapshot": 1}}]"#),
        ("membership_safety", r#""timeline": [{"at": "1s", "do": {"change_membership": {"remove": [3]}}}]"#),
        ("exactly_once", r#""workload": {}"#),
        ("linearizability", r#""workload": {}"#),
        ("stale_reads", r#""workload": {"reads": {"stale": 1}}"#),
    ];
    let idle = held_in(&simulator, r#""duration": "2s""#);
    for (name, fields) in rows {
        assert!(
            !idle.contains(&name)
                && held_in(&simulator, &format!(r#""duration": "2s", {fields}"#)).contains(&name),
            "{name}"
        );
    }
    let only_writes =
        r#""duration": "1s", "workload": {"commands": {"SET": 1}}, "liveness": {"check": false}"#;
    assert!(!held_in(&simulator, only_writes).contains(&"linearizability"));
    assert!(
        !held_in(&simulator, r#""duration": "1s", "cluster": {"nodes": 1}"#).contains(&"match_soundness")
    );
}

#[test]
fn each_property_and_rule_that_is_switched_off_is_listed_and_no_other() {
    let switched_off = |system: System<Raft>| {
        let simulator = system.simulator();
        let report =
            simulator.run(&scenario_for(&simulator, r#""duration": "1ms", "liveness": {"check": false}"#), 0);
        let names = report.reached.not_judged.excuses.keys();
        Vec::from_iter(
            names.filter(|name| excuse(&report, name) == Some(Excuse::SwitchedOff)).map(ToString::to_string),
        )
    };
    let applies = |property: Property| Simulator::default().system().checks(property);
    for rule in RULES.iter().filter(|rule| !rule.is_essential) {
        assert_eq!(switched_off(System::new().without_rule(rule.name)), [rule.name]);
    }
    for row in TABLE.iter().filter(|row| !row.is_essential && applies(row.property)) {
        assert_eq!(switched_off(System::new().without(row.property)), [row.name]);
    }
    let by_harms = switched_off(System::new().harms_only());
    for rule in RULES {
        let is_listed = by_harms.iter().any(|name| name == rule.name || name == rule.property.name());
        assert_eq!(is_listed, rule.can_be_followed(), "{}", rule.name);
    }
}
