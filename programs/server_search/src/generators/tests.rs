//! Tests that the random scenarios for servers are valid, and contain each fault often enough.

mod short_runs;
mod situations;
mod upgrades;

use seaworthy_engine::base::cluster::node_role::{NodeRole, NodeRoles};
use seaworthy_engine::base::declarations::capabilities::{Capabilities, Feature, Shows};
use seaworthy_engine::base::declarations::design::{DeclaredDesign, Design};
use seaworthy_engine::base::declarations::server_design::{DeclaredServer, ServerDesign};
use seaworthy_engine::base::fault::host_fault::HostFault;
use seaworthy_engine::base::fault::{FAULT_KINDS, FaultKind};
use seaworthy_engine::base::text::serialized_name::serialized_name;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::Verdict;
use seaworthy_engine::scenarios::model::{Action, Scenario};
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_search::built_in::run;
use seaworthy_search::generators::language::draw::Draw;
use seaworthy_search::generators::sample_systems::{any_design, systems};
use seaworthy_search::generators::{
    FILE_FAULTS, FULL_RAFT, Generator, RETURNS, SERVERS, SITUATIONS, WALK, WINDOWS,
};
use seaworthy_search::scenarios::{SystemDescription, bundled};
use seaworthy_search::sweep::{Mix, built_in_names};
use seaworthy_test_support::test_size::plain_or_gate;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

fn server_with(server: ServerDesign) -> SystemDescription {
    let mut system = SystemDescription { strategy: crate::strategy::SERVERS, ..FULL_RAFT.clone() };
    system.declaration.capabilities = Capabilities::BASIC;
    system.declaration = system.declaration.with_design(Design::new().server(server)).unwrap();
    system.fault_points = &["yield", "stall"];
    system
}

fn server() -> SystemDescription {
    server_with(ServerDesign::new().operator_command("compact"))
}

fn scenarios(system: &SystemDescription) -> Vec<Scenario> {
    (0..1_000).map(|seed| SERVERS.scenario(seed, system)).collect()
}

#[test]
fn each_scenario_is_valid_for_its_server_and_leaves_it_time_to_recover() {
    for (number, mut system) in (0..).zip(systems()) {
        system.strategy = crate::strategy::SERVERS;
        let mut draw = Draw::seeded(!number);
        let ruled_out = Vec::from_iter(FAULT_KINDS.iter().filter(|_| draw.one_in(5)).map(|kind| kind.name()));
        let mut server =
            ruled_out.iter().fold(ServerDesign::new(), |server, name| server.without_fault(name));
        if draw.one_in(2) {
            server = server.operator_command("compact");
        }
        server = server.revision(draw.any_of(&[1, 2]));
        if draw.one_in(2) {
            server = server.survives_lost_disk();
        }
        system.fault_points = draw.any_of(&[&[][..], &["stall"], &["yield", "stall", "own"]]);
        let declaration = &mut system.declaration;
        declaration.capabilities =
            Capabilities { min_voters: 1, shows: Shows::Answers, features: &[], ..declaration.capabilities };
        declaration.has_clients = !draw.one_in(4);
        declaration.converges = draw.one_in(4);
        let design = DeclaredDesign { always_on: Vec::new(), ..any_design(number, true).into() }.builder();
        *declaration = declaration.clone().with_design(design.server(server)).unwrap();
        for seed in number * 30..number * 30 + plain_or_gate(10, 30) {
            let generator = [FILE_FAULTS, RETURNS, WINDOWS, WINDOWS, WINDOWS, WALK, WALK]
                .into_iter()
                .nth(seed as usize % 10)
                .unwrap_or(SERVERS);
            let generator = if seed % 10 == 9 && SITUATIONS.suits(&system) { SITUATIONS } else { generator };
            let scenario = generator.scenario(seed, &system);
            assert_eq!(system.validate(&scenario), Ok(()), "{scenario}");
            assert_eq!(*system.declaration.design.in_force(&scenario), scenario);
            assert!(
                scenario.enabled_faults().iter().all(|kind| !ruled_out.contains(&kind.name())),
                "{scenario}"
            );
            assert_eq!(scenario.faults_after_first_answer, system.declaration.has_clients);
            let least = Span(15 * scenario.cluster.election_timeout_max.0).max(Span::seconds(60));
            assert!(least <= scenario.time_to_recover(), "{scenario}");
        }
    }
}

#[test]
fn runs_with_the_same_start_differ_in_nothing_that_a_host_notices_before_a_fault() {
    let system =
        server_with(DeclaredServer { has_checkpoints: true, revision: 2, ..Default::default() }.builder());
    let mut starts = BTreeMap::new();
    let mut early_faults = 0;
    let some_of =
        |generator: Generator| Vec::from_iter((0..40).map(|seed| generator.scenario(seed, &system)));
    for mut scenario in [scenarios(&system), some_of(FILE_FAULTS), some_of(RETURNS)].concat() {
        assert_eq!(system.validate(&scenario), Ok(()), "{scenario}");
        let Some(start) = scenario.shared_start else {
            let is_early = scenario.timeline[0].at <= scenario.cluster.election_timeout_max;
            early_faults += u32::from(is_early && !scenario.faults_after_first_answer);
            continue;
        };
        scenario.timeline.retain(|event| event.at < start.until);
        scenario.host_faults.retain(|fault| fault.can_reach_a_running_host());
        let Scenario { cluster, network, disk, workload, clocks, host_faults, timeline, .. } = scenario;
        let settings = (cluster, network, disk, workload, clocks, host_faults, timeline);
        assert_eq!(*starts.entry(start.seed).or_insert_with(|| settings.clone()), settings);
    }
    assert!(starts.len() == 32 && (40..100).contains(&early_faults), "{} {early_faults}", starts.len());
}

#[test]
fn turns_go_through_each_combination() {
    let choices = |turn| {
        let mut draw = Draw::seeded(0);
        draw.take_turn(turn);
        (draw.in_turn(&[0, 1, 2, 3]), draw.in_turn(&[0, 1]), draw.in_turn(&[0, 1, 2]))
    };
    assert_eq!(BTreeSet::from_iter((24..48).map(choices)).len(), 24);
    assert_eq!([0, 1, 2].map(choices), [(0, 0, 0), (1, 1, 1), (2, 0, 2)]);
}

#[test]
fn every_fault_occurs_and_a_run_has_few() {
    let mut names = BTreeSet::new();
    for scenario in scenarios(&server()) {
        assert!(scenario.nemesis.len() <= 4 && !scenario.enabled_faults().is_empty(), "{scenario}");
        names.extend(scenario.nemesis.iter().map(|nemesis| serialized_name(&nemesis.fault)));
        let scheduled = scenario.timeline.iter().filter_map(|event| event.action.fault_kind());
        names.extend(scheduled.map(|kind| format!("timeline:{}", kind.name())));
        let when = |before: Option<Span>| if before.is_some() { "before_a_crash" } else { "at_random" };
        names.extend(scenario.fault_points.iter().map(|rule| format!("{}:{}", rule.name, when(rule.before))));
    }
    let expected = "crash crash_leader crash_majority crash_all kill kill_leader kill_all stop crash_at kill_at fail_sync \
        fill_disk slow_disk slow_leader_disk partition isolate_leader isolate_any one_way sever bridge clog loss_burst \
        latency_burst duplicate_burst pause pause_leader reset_connections cut_client jump_clock operate timeline:crash \
        timeline:stop timeline:isolate timeline:partition timeline:heal timeline:slow_disk timeline:latency timeline:operate \
        timeline:kill timeline:restart timeline:pause timeline:loss timeline:corrupt_disk timeline:kill_at timeline:crash_at stall:before_a_crash \
        stall:at_random yield:at_random timeline:fail_sync timeline:tear_write";
    assert_eq!(Vec::from_iter(expected.split(' ').filter(|name| !names.contains(*name))), [""; 0]);
}

#[test]
fn a_revision_gets_each_of_its_host_faults_and_no_jump_of_its_monotonic_clock() {
    for revision in [2, 4, 5] {
        let all = scenarios(&server_with(ServerDesign::new().revision(revision).without_fault("zero_tail")));
        for fault in HostFault::ALL {
            let count = all.iter().filter(|scenario| scenario.host_faults.contains(fault)).count();
            let is_absent = *fault == HostFault::ZeroTail
                || revision == 2 && HostFault::RealMachine <= *fault
                || revision == 4 && HostFault::InterruptedCalls <= *fault;
            assert!(if is_absent { count == 0 } else { 400 < count }, "{fault:?}: {count}");
        }
        let count = |kind| all.iter().filter(|scenario| scenario.enabled_faults().contains(&kind)).count();
        assert!(
            count(FaultKind::ClockJump) == 0
                && 100 < count(FaultKind::WallClockForward)
                && 200 < count(FaultKind::WallClockBack)
        );
        assert!(100 < all.iter().filter(|scenario| !scenario.clocks.is_empty()).count());
    }
}

#[test]
fn a_single_node_gets_no_fault_between_nodes_and_only_one_node_loses_its_disk() {
    use FaultKind::{Clog, Cut, Duplication, Isolate, Loss, Partition, Sever, Wipe};
    let mut system = server_with(ServerDesign::new().survives_lost_disk());
    let wiped = |scenario: &Scenario| {
        BTreeSet::from_iter(scenario.timeline.iter().filter_map(|event| match event.action {
            Action::Wipe(node) => Some(format!("{node:?}")),
            _ => None,
        }))
    };
    assert_eq!(
        Vec::from_iter(BTreeSet::from_iter(scenarios(&system).iter().map(|scenario| wiped(scenario).len()))),
        [0, 1]
    );
    system.declaration.design.cluster_sizes = vec![1];
    for scenario in scenarios(&system) {
        let between_nodes = BTreeSet::from([Partition, Cut, Sever, Isolate, Clog, Loss, Duplication, Wipe]);
        assert!(
            scenario.cluster.nodes == 1 && scenario.enabled_faults().is_disjoint(&between_nodes),
            "{scenario}"
        );
        assert_eq!(system.validate(&scenario), Ok(()));
    }
}

#[test]
fn most_clusters_have_three_nodes_and_a_damaged_disk_is_that_of_a_minority() {
    let mut sizes = BTreeMap::<u64, u32>::new();
    for scenario in scenarios(&server()) {
        *sizes.entry(scenario.cluster.nodes).or_default() += 1;
        let damaged = BTreeSet::from_iter(scenario.timeline.iter().filter_map(|event| match event.action {
            Action::CorruptDisk(Target::Node(node)) => Some(node),
            Action::CorruptDisk(role) => panic!("{role:?} may stand for another node each time"),
            _ => None,
        }));
        assert!(2 * (damaged.len() as u64) < scenario.cluster.nodes);
    }
    assert_eq!(Vec::from_iter(sizes.keys().copied()), [1, 3, 5]);
    assert!(700 < sizes[&3], "{sizes:?}");
}

#[test]
fn only_a_server_that_survives_it_must_recover_with_a_bare_quorum() {
    let count =
        |system| scenarios(system).iter().filter(|scenario| scenario.liveness.surviving_quorum).count();
    let plain = server();
    let mut tolerant = server();
    tolerant.declaration.capabilities.features = &[Feature::MinorityDown];
    assert_eq!(count(&plain), 0);
    assert!(400 < count(&tolerant));
}

#[test]
fn all_nodes_of_the_largest_role_but_one_are_cut_off_before_that_one_loses_power() {
    const ROLES: &[NodeRole] = &[NodeRole::fixed("controller", 1), NodeRole::rest("broker")];
    let mut system = server();
    system.declaration.roles = NodeRoles(ROLES);
    system.declaration.design.cluster_sizes = vec![4];
    let ends_last_broker = |seed: &u64| {
        let mut away = BTreeSet::new();
        RETURNS.scenario(*seed, &system).timeline.iter().any(|event| {
            match &event.action {
                Action::Isolate(Target::Node(node)) => _ = away.insert(*node),
                Action::Heal {} => away.clear(),
                Action::Crash(nodes) => {
                    return away.len() == 2 && *nodes == [Target::Node(2 + 3 + 4 - away.iter().sum::<u64>())];
                }
                _ => {}
            }
            false
        })
    };
    assert!(15 < (0..100).filter(ends_last_broker).count());
}

#[test]
fn a_server_that_rules_out_crashes_loses_no_power_in_any_way() {
    for scenario in scenarios(&server_with(ServerDesign::new().without_fault("crash"))) {
        let losses = BTreeSet::from([FaultKind::Crash, FaultKind::CrashAt, FaultKind::CrashMidStep]);
        assert!(scenario.enabled_faults().is_disjoint(&losses), "{scenario}");
    }
}

#[test]
fn they_are_the_whole_mix_of_a_server_and_no_part_of_any_other() {
    let mix = Mix::random(&server());
    assert_eq!(
        Vec::from_iter(mix.sources().map(|source| source.argument())),
        ["servers", "file-faults", "returns"]
    );
    assert_eq!(mix.runs_per_seed(), Mix::RANDOM_RUNS_PER_SEED);
    let is_bundled =
        |name: &str| bundled().iter().any(|entry| entry.path.strip_suffix(".json") == Some(name));
    assert!(!built_in_names(&server()).any(is_bundled));
    assert!(
        systems().all(|system| Mix::random(&system).sources().all(|source| source.argument() != "servers"))
    );
}

/// Our Raft stands in for a server: it has the same timeouts, and gets all faults that need no sockets.
#[test]
fn a_correct_system_passes_and_answers_some_hundred_operations() {
    for [heartbeat, min, max] in
        [[100, 1_000, 2_000], [1_000, 4_000, 9_000]].map(|all| all.map(Duration::from_millis))
    {
        let mut system = SystemDescription { strategy: crate::strategy::SERVERS, ..FULL_RAFT.clone() };
        system.declaration =
            system.declaration.with_design(Design::new().timeouts(heartbeat, min, max)).unwrap();
        let reports = Vec::from_iter((0..60).map(|seed| run(&SERVERS.scenario(seed, &system), seed)));
        assert_eq!(reports.iter().find(|report| report.verdict != Verdict::Ok), None);
        let mut answered = Vec::from_iter(reports.iter().map(|report| report.operations.ok));
        answered.sort_unstable();
        assert!(200 < answered[30] && answered[59] < 800, "{answered:?}");
        assert!(55 < reports.iter().filter(|report| !report.faults.is_empty()).count());
    }
}
