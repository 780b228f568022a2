//! Tests the generators of short runs: their parts, the walk and the windows.

use super::server_with;
use crate::generators::cluster::choose_cluster_of;
use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::outages::{FULL_DISK, ISOLATION, KILL, MUTE, PAUSE, POWER_LOSS};
use crate::generators::windows;
use crate::generators::windows::Window;
use seaworthy_engine::base::declarations::server_design::DeclaredServer;
use seaworthy_engine::base::fault::FaultKind::{self, *};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::base::workloads::{Kind, Workload};
use seaworthy_engine::scenarios::model::{Action, Scenario};
use seaworthy_engine::scenarios::scalar::Target::{self, Node};
use seaworthy_search::generators::language::script::Script;
use seaworthy_search::generators::{Generator, SINGLE_WINDOWS, WALK, WINDOWS};
use seaworthy_search::scenarios::SystemDescription;
use std::collections::BTreeSet;

pub(super) fn system_file(sizes: &[u64]) -> SystemDescription {
    let declared = DeclaredServer { has_checkpoints: true, revision: 5, ..Default::default() };
    let server = declared
        .builder()
        .workload(Workload::register())
        .workload(Workload::transactions())
        .operator_command("compact");
    let mut system = server_with(server.survives_lost_disk().changes_members());
    system.declaration.design.cluster_sizes = sizes.to_vec();
    system
}

fn valid_scenarios(generator: &Generator, system: &SystemDescription, seeds: u64) -> Vec<Scenario> {
    let all = Vec::from_iter((0..seeds).map(|seed| generator.scenario(seed, system)));
    all.iter().for_each(|scenario| assert_eq!(system.validate(scenario), Ok(()), "{scenario}"));
    all
}

/// The actions that `parts` writes for three nodes, each with the second in which it happens.
fn actions_of(parts: impl FnOnce(&mut ScenarioBuilder<'_>)) -> Vec<(u64, Action)> {
    let system = system_file(&[3]);
    let mut script = Script::new(0, &system);
    ScenarioBuilder::continuing(&mut script, |run| {
        choose_cluster_of(run, 3);
        run.end_at(Span::seconds(9));
        parts(run);
    });
    script
        .finish("parts")
        .timeline
        .into_iter()
        .map(|event| (event.at.0 / Span::seconds(1).0, event.action))
        .collect()
}

#[test]
fn a_repair_ends_only_its_own_fault() {
    let overlap = |first, one: Target, second, other: Target| {
        actions_of(|run| {
            run.begin_for(first, &[one], Span::seconds(2));
            run.wait(Span::seconds(1));
            run.during(second, &[other], |run| run.wait(Span::seconds(2)));
        })
        .split_off(2)
    };
    let heal = Action::Heal {};
    let restart = |nodes: &[Target]| Action::Restart(nodes.to_vec());
    let mute = Action::Cut { from: vec![Node(2)], to: vec![Node(1), Node(3)] };
    assert_eq!(overlap(&ISOLATION, Node(1), &MUTE, Node(2)), [(2, heal.clone()), (2, mute), (3, heal)]);
    let at_last = (3, restart(&[Target::All]));
    assert_eq!(
        overlap(&KILL, Node(1), &POWER_LOSS, Node(2)),
        [(2, restart(&[Node(1), Node(3)])), at_last.clone()]
    );
    assert_eq!(overlap(&KILL, Node(1), &KILL, Target::Leader), [(2, restart(&[Node(1)])), at_last.clone()]);
    let free = (2, Action::FreeDisk(Node(1)));
    assert_eq!(
        overlap(&FULL_DISK, Node(1), &KILL, Node(1)),
        [free, (2, restart(&[Node(2), Node(3)])), at_last]
    );
    assert_eq!(overlap(&PAUSE, Node(1), &PAUSE, Node(1)), [(3, Action::Resume(Node(1)))]);
}

#[test]
fn each_window_makes_its_faults_and_names_itself() {
    let system = system_file(&[3]);
    for generator in SINGLE_WINDOWS.iter() {
        let expected: &[FaultKind] = match generator.name.trim_start_matches("windows/") {
            // These windows need what only a survey finds, and have tests of their own.
            "service-outage" | "exchanges" | "rival-updates" => {
                assert!(!generator.suits(&system));
                continue;
            }
            "long-outage" => &[Isolate, HangSync, Pause, Sever, Clog, Cut, FillDisk],
            "contention" => &[SlowDisk, Operate],
            "file-operation" => &[CrashAt, KillAt, FailSync, FailRead, FillDisk, SlowDisk],
            "catch-up" => &[Operate, LimitBandwidth, KillAt],
            "transactions" => &[],
            "late-messages" => &[Rule],
            "late-replies" => &[InterruptExchange],
            "unsynced-data" => &[KillAt, CrashAt],
            "torn-record" => &[TearWrite],
            "relay" => &[Isolate, Partition, Crash],
            "damaged-disk" => &[CorruptDisk],
            "growing-file" => &[CrashAt],
            other => panic!("this test does not know the window {other}"),
        };
        let all = valid_scenarios(generator, &system, 24);
        let kinds = BTreeSet::from_iter(all.iter().flat_map(Scenario::enabled_faults));
        assert!(expected.iter().all(|kind| kinds.contains(kind)), "{}: {kinds:?}", generator.name);
        assert!(all.iter().all(|scenario| scenario.claim.ends_with(&format!("`{}`.", generator.name))));
    }
}

#[test]
fn transactions_begin_together() {
    let scenario = Generator::named("windows/transactions").unwrap().scenario(0, &system_file(&[1]));
    assert_eq!(scenario.operations.workloads, [Kind::Transactions]);
    assert!(scenario.timeline.windows(8).any(|events| events[7].at - events[0].at <= Span::millis(5)));
}

/// The faults of the window at one of its turns.
fn faults_of(
    name: &str,
    turn: u64,
    prepare: impl FnOnce(&mut ScenarioBuilder<'_>, &Window),
) -> BTreeSet<FaultKind> {
    let window = windows::named(name).unwrap();
    let actions = actions_of(|run| {
        prepare(run, window);
        run.draw.take_turn(turn);
        (window.write)(run);
    });
    actions.iter().filter_map(|(_, action)| action.fault_kind()).collect()
}

#[test]
fn only_a_leaderless_cluster_gets_rival_updates() {
    let faults = faults_of("windows/rival-updates", 0, |run, window| {
        for (failover, is_leaderless) in [(2_000, false), (5, true)] {
            run.survey.calibration.failover = Some(Span::millis(failover));
            assert_eq!((window.needs)(run), is_leaderless);
        }
    });
    assert!(faults.is_superset(&[Sever, Latency, Restart].into()), "{faults:?}");
}

#[test]
fn a_service_gets_each_outage_in_turn() {
    let faults_in_turn = |turn| faults_of("windows/service-outage", turn, |_, _| {});
    let faults = BTreeSet::from_iter((0..22).flat_map(faults_in_turn));
    assert!(
        faults.is_superset(&[Pause, Crash, Isolate, Kill, Cut, Stop, Sever, Latency].into()),
        "{faults:?}"
    );
}

#[test]
fn the_first_runs_have_each_window_that_suits_the_system() {
    for sizes in [&[3][..], &[1], &[2], &[4, 5]] {
        let system = system_file(sizes);
        let made = BTreeSet::from_iter((0..45).filter_map(|seed| WINDOWS.window_of(seed, &system)));
        assert_eq!(made, SINGLE_WINDOWS.iter().filter(|it| it.suits(&system)).map(|it| it.name).collect());
        for generator in [WINDOWS, WALK] {
            let all = valid_scenarios(&generator, &system, 2 * 45);
            assert_eq!(all.iter().filter(|scenario| scenario.shared_start.is_none()).count(), 2);
        }
    }
}

#[test]
fn each_window_has_a_generator_of_its_own() {
    assert!(windows::WINDOWS.iter().map(|it| it.name).eq(SINGLE_WINDOWS.iter().map(|it| it.name)));
}

#[test]
fn walks_make_each_fault_but_damage_and_a_walk_has_few() {
    let all = valid_scenarios(&WALK, &system_file(&[3]), 150);
    let faults = |scenario: &Scenario| {
        BTreeSet::from_iter(scenario.timeline.iter().filter_map(|it| it.action.fault_kind()))
    };
    let kinds = BTreeSet::from_iter(all.iter().flat_map(faults));
    let process_faults = [
        Crash,
        Kill,
        Stop,
        Pause,
        InterruptStart,
        Operate,
        WallClockBack,
        WallClockForward,
        ChangeMembership,
    ];
    let link_faults =
        [Partition, Isolate, Cut, Sever, Clog, CutClient, ResetConnections, ResetConnection, LimitBandwidth];
    let packet_faults = [Latency, Loss, Duplication];
    let disk_faults = [SlowDisk, HangSync, FailSync, FailRead, FillDisk, CrashAt, KillAt, TearWrite, Wipe];
    let expected =
        [&process_faults[..], &link_faults, &packet_faults, &disk_faults, &[Restart, Heal]].concat();
    assert_eq!(kinds, expected.into_iter().collect());
    assert!(all.iter().all(|scenario| faults(scenario).len() < 20));
}

#[test]
fn outages_of_walks_last_from_a_moment_to_long_on_busy_and_on_idle_systems() {
    let mut found = BTreeSet::new();
    for scenario in valid_scenarios(&WALK, &system_file(&[3]), 300) {
        let events = &scenario.timeline;
        for (position, event) in events.iter().enumerate() {
            let (Action::Kill(nodes) | Action::Crash(nodes)) = &event.action else { continue };
            let later = &events[position..];
            let Some(end) = later.iter().position(|it| matches!(it.action, Action::Restart(_))) else {
                continue;
            };
            let is_busy = later[..end].iter().any(|it| matches!(it.action, Action::Invoke { .. }));
            let length = later[end].at - event.at;
            found.extend((length < Span::millis(10)).then_some("a moment"));
            found.extend((Span::seconds(10) < length).then_some(if is_busy {
                "long and busy"
            } else {
                "long and idle"
            }));
            found.extend((nodes.len() == 2).then_some("two nodes"));
        }
    }
    assert_eq!(Vec::from_iter(found), ["a moment", "long and busy", "long and idle", "two nodes"]);
}

#[test]
fn no_command_goes_to_several_nodes_at_once() {
    let mut commands = 0;
    for scenario in
        [WALK, WINDOWS].iter().flat_map(|generator| valid_scenarios(generator, &system_file(&[5]), 100))
    {
        let mut times = BTreeSet::new();
        for event in &scenario.timeline {
            if let Action::Operate { node, .. } = event.action {
                assert!(node != Target::All && times.insert(event.at), "{scenario}");
            }
        }
        commands += times.len();
    }
    assert!(200 < commands, "{commands}");
}
