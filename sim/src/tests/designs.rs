//! The world keeps to the design of a system. The built-in Raft stands in for systems that declare one.

use seaworthy_core::kv::Store;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::declarations::design::Design;
use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_engine::engine::specification::TestedApplication;
use seaworthy_engine::engine::world::{Options, ReplicaWorld, Settings, Stop, WorldConfig};
use seaworthy_engine::interface::replica::ReplicaType;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::systems::builtin::raft_replica::RaftReplica;
use seaworthy_search::generators::sample_systems::any_design;
use seaworthy_search::generators::{MEMBERSHIP, MESSAGE_ORDERS, RECONFIGURATIONS, STAGED};
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_test_support::test_size::plain_or_gate;
use std::time::Duration;

fn system(design: Design) -> SystemDescription {
    let system = SystemDescription::default();
    SystemDescription {
        declaration: system.declaration.with_design(design.learners_campaign()).unwrap(),
        ..system
    }
}

fn scenario(fields: &str) -> Scenario {
    seaworthy_search::scenarios::parse(
        "test",
        &format!(r#"{{"name": "design", "claim": "a test", {fields}}}"#),
    )
    .unwrap()
}

fn run(design: Design, fields: &str) -> RunReport {
    let (system, random) = (system(design), &mut Randomness::seeded(1));
    seaworthy_engine::systems::builtin::run(
        &Store::specification(),
        &scenario(fields),
        random,
        Settings::of(&system.declaration),
    )
    .0
}

#[test]
fn random_runs_pass_and_keep_to_the_declared_sizes_while_members_change() {
    let mut changed = 0;
    for seed in 0..plain_or_gate(100, 400) {
        let system = system(any_design(seed, false));
        let generator = &[RECONFIGURATIONS, MESSAGE_ORDERS, MEMBERSHIP, STAGED][seed as usize % 4];
        let (scenario, random) = (generator.scenario(seed, &system), &mut Randomness::seeded(seed));
        let declaration = &system.declaration;
        let sizes = &declaration.design.cluster_sizes;
        let mut world = ReplicaWorld::<RaftReplica>::from_config(WorldConfig {
            replica_type: ReplicaType::OWN,
            declaration: declaration.clone(),
            context: &(),
            specification: &Store::specification(),
            scenario: std::borrow::Cow::Borrowed(&scenario),
            random,
            options: Options::default(),
        });
        let stop = loop {
            if let Err(stop) = world.step() {
                break stop;
            }
            for (_, view) in world.nodes().filter(|(_, view)| view.snapshot.is_some()) {
                let voters = view.membership.voters.incoming.voters().len() as u64;
                assert!(sizes.is_empty() || sizes.contains(&voters), "{voters} voters in {}", scenario.name);
            }
        };
        assert_eq!(stop, Stop::Ended, "{} with {:?}", scenario.name, declaration.design);
        let has_changed = world
            .nodes()
            .any(|(_, view)| view.snapshot.is_some() && view.membership.voters != world.founders().voters);
        changed += u32::from(has_changed && !sizes.is_empty());
    }
    assert!(plain_or_gate(5, 20) <= changed, "{changed}");
}

#[test]
fn a_feature_that_is_always_on_overrides_the_scenario() {
    let alone = r#""duration": "3s", "cluster": {"pre_vote": false}, "timeline": [{"at": "0s", "do": {"isolate": 3}}],
        "expect": [{"at": "3s", "that": {"term_at_most": 3}}]"#;
    assert_eq!(run(Design::new(), alone).verdict, Verdict::Expectation);
    assert_eq!(run(Design::new().always_on(Feature::PreVote), alone).verdict, Verdict::Ok);
}

#[test]
fn fixed_timeouts_override_the_scenario_and_get_their_time() {
    let [heartbeat, min, max] = [2, 10, 20].map(Duration::from_secs);
    let report = run(
        Design::new().timeouts(heartbeat, min, max),
        r#""duration": "1s", "timeline": [{"at": "0s", "do": {"invoke": {"client": 1, "command": "SET a 1"}}}]"#,
    );
    assert_eq!((report.verdict, report.operations.ok), (Verdict::Ok, 1));
    assert!(Span::seconds(10) < report.virtual_time);
}

#[test]
fn a_leader_whose_sync_blocks_sends_no_heartbeats_and_is_not_accused_of_it() {
    let slow = r#""duration": "8s", "workload": {"clients": 1, "start": "5s"}, "timeline": [{"at": "0s", "do": {"campaign": 1}},
        {"at": "1s", "do": {"slow_disk": {"node": 1, "sync": {"constant": "400ms"}}}}]"#;
    let [free, blocked] = [Design::new(), Design::new().blocking_sync()].map(|design| run(design, slow));
    assert_eq!((free.verdict, free.elections), (Verdict::Ok, 1));
    assert_eq!((blocked.verdict, blocked.elections), (Verdict::Ok, 2));
}

#[test]
fn a_system_is_held_to_the_quorums_that_it_declares() {
    let two_of_three = r#""duration": "2s", "timeline": [{"at": "0s", "do": {"crash": [3]}}]"#;
    let broken = |election, commit| {
        run(Design::new().quorums(3, election, commit), two_of_three).violation.map(|found| found.rule())
    };
    assert_eq!(broken(2, 2), None);
    assert_eq!(broken(3, 1), Some("leader_quorum.votes"));
    assert_eq!(broken(2, 3), Some("commit_justified.quorum"));
}

#[test]
fn a_claim_about_the_first_election_does_not_hold_with_a_campaign_at_boot() {
    for (at, that, conflicts) in [
        ("1s", r#""elections_at_most": 1"#, true),
        ("1s", r#""term_at_most": 1"#, true),
        ("10ms", r#""leader_exists": false"#, true),
        ("1s", r#""leader_exists": false"#, false),
    ] {
        let claim =
            scenario(&format!(r#""duration": "2s", "expect": [{{"at": "{at}", "that": {{{that}}}}}]"#));
        let conflict = |design| system(design).declaration.conflict_with(&claim);
        assert_eq!(
            conflict(Design::new().campaigns_at_boot()),
            conflicts.then_some("campaigns_at_boot"),
            "{that}"
        );
        assert_eq!(conflict(Design::new()), None);
    }
}

#[test]
fn no_operator_adds_a_node_whose_removal_is_final() {
    for at_node in ["", r#", "node": "leader""#] {
        let fields = format!(
            r#""duration": "5s", "cluster": {{"spares": 1}}, "liveness": {{"recovery_check": true}},
            "expect": [{{"at": "5s", "that": {{"voters": [1, 2, 4]}}}}], "timeline": [
            {{"at": "1s", "do": {{"change_membership": {{"add": [4], "remove": [3]}}}}}},
            {{"at": "3s", "do": {{"change_membership": {{"learn": [3]{at_node}}}}}}},
            {{"at": "4s", "do": {{"change_membership": {{"add": [3]{at_node}}}}}}}]"#
        );
        assert_eq!(run(Design::new(), &fields).verdict, Verdict::Expectation);
        assert_eq!(run(Design::new().removal_is_final(), &fields).verdict, Verdict::Ok);
    }
}
