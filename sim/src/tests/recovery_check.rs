//! What the operators do after the faults have ended.

use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::network::Owner;
use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_engine::engine::trace::{AppliedAction, TraceLine};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_search::built_in::run_recorded;
use seaworthy_search::scenarios::parse;

fn scenario(cluster: &str, fields: &str) -> Scenario {
    let text = format!(
        r#"{{"name": "recovery-check", "claim": "A test.", "duration": "1s", "cluster": {{{cluster}}}, {fields}}}"#
    );
    parse("recovery-check.json", &text).unwrap_or_else(|problems| panic!("{problems}"))
}

fn run(scenario: &Scenario, seed: u64) -> (RunReport, Vec<TraceLine>) {
    let (report, recording) = run_recorded(scenario, seed);
    (report, recording.trace)
}

/// The kinds of instructions of operators in order, without repetitions.
fn instructions(trace: &[TraceLine]) -> Vec<&str> {
    let sent = trace.iter().filter_map(|line| line.text.split_once(" told to "));
    let mut sent: Vec<&str> =
        sent.filter_map(|(_, what)| what.split(':').next()?.split(" to n").next()).collect();
    sent.dedup();
    sent
}

const RECOVERY_CHECK: &str = r#""liveness": {"recovery_check": true}"#;

#[test]
fn a_leader_transfers_leadership_steps_down_is_replaced_and_rejoins() {
    for seed in 0..10 {
        let (report, trace) = run(&scenario(r#""nodes": 3, "spares": 1"#, RECOVERY_CHECK), seed);
        assert_eq!((report.verdict, &report.violation), (Verdict::Ok, &None), "seed {seed}");
        let all = ["transfer leadership", "step down", "change the membership"];
        assert_eq!(instructions(&trace), all, "seed {seed}");
        // The first election, that of the successor, and those after the leader steps down and is removed.
        assert!(4 <= report.elections, "seed {seed}: {} elections", report.elections);
    }
}

/// So that they can be written as a timeline, and appear in explanations.
#[test]
fn instructions_of_the_recovery_check_are_recorded_as_actions() {
    let (_, recording) = run_recorded(&scenario(r#""nodes": 1, "spares": 1"#, RECOVERY_CHECK), 1);
    let applied = recording.applied.iter().filter(|applied| applied.owner == Owner::RecoveryCheck).cloned();
    let mut actions: Vec<Action> = applied.map(|applied| applied.action).collect();
    actions.dedup();
    let change = |add: u64, remove: &[u64]| {
        let nodes = |nodes: &[u64]| nodes.iter().map(|node| Target::Node(*node)).collect();
        Action::ChangeMembership { add: nodes(&[add]), learn: Vec::new(), remove: nodes(remove), node: None }
    };
    // A single voter has no successor.
    assert_eq!(actions, [Action::StepDown {}, change(2, &[1]), change(1, &[])]);
    let (_, recording) = run_recorded(&scenario(r#""nodes": 2"#, RECOVERY_CHECK), 1);
    let transfers =
        |applied: &AppliedAction| matches!(applied.action, Action::TransferLeadership(Target::Node(_)));
    assert!(recording.applied.iter().any(transfers), "{:?}", recording.applied);
}

/// There is no other server to replace it.
#[test]
fn a_single_server_only_steps_down() {
    let (report, trace) = run(&scenario(r#""nodes": 1"#, RECOVERY_CHECK), 1);
    assert_eq!((report.verdict, instructions(&trace)), (Verdict::Ok, vec!["step down"]));
}

/// The checkers learned of an instruction only after the next event, in which the leader had already stepped down.
#[test]
fn a_leader_that_is_told_to_step_down_after_a_long_calm_is_not_accused() {
    // With so few steps the recovery check begins more than ten election timeouts after the end of the faults.
    let cluster = r#""nodes": 1, "heartbeat_interval": "100ms", "election_timeout_max": "160ms""#;
    let scenario = Scenario { duration: Span(100_000_000), ..scenario(cluster, RECOVERY_CHECK) };
    for seed in 0..3 {
        let (report, trace) = run(&scenario, seed);
        assert_eq!((report.violation, instructions(&trace)), (None, vec!["step down"]), "seed {seed}");
    }
}

/// When the recovery check chose a successor, a membership change that removed its vote was in flight to the leader.
#[test]
fn a_transfer_to_a_server_that_lost_its_vote_is_not_awaited() {
    // The new server is a learner first. After an election timeout, just after the last fault, it replaces the voter.
    let replace =
        r#""timeline": [{"at": "851ms", "do": {"change_membership": {"add": [4], "remove": [2]}}}]"#;
    let scenario = scenario(r#""nodes": 3, "spares": 1"#, &format!("{RECOVERY_CHECK}, {replace}"));
    let crosses = |actions: &[AppliedAction], trace: &[TraceLine]| {
        let to_it = |applied: &AppliedAction| applied.action == Action::TransferLeadership(Target::Node(2));
        let instructions: Vec<_> = trace.iter().filter(|line| line.text.contains(" told to ")).collect();
        actions.iter().any(to_it)
            && instructions.windows(2).any(|pair| {
                pair[0].at == pair[1].at
                    && pair[0].text.contains("change the membership")
                    && pair[1].text.contains("transfer leadership")
            })
    };
    let runs = (0..5_000).map(|seed| run_recorded(&scenario, seed));
    let crossed = { runs }.find(|(_, recording)| crosses(&recording.applied, &recording.trace));
    let (report, _) = crossed.expect("in some runs the two instructions cross");
    assert_eq!((report.verdict, report.violation), (Verdict::Ok, None));
}

/// Two of three voters are usable. Without one of them there would be no usable majority.
#[test]
fn a_server_that_lost_its_disk_is_not_reconfigured() {
    let wipe = r#""timeline": [{"at": "500ms", "do": {"wipe": 3}}]"#;
    for seed in 0..10 {
        let (report, trace) = run(&scenario(r#""nodes": 3"#, &format!("{RECOVERY_CHECK}, {wipe}")), seed);
        assert_eq!((report.verdict, &report.violation), (Verdict::Ok, &None), "seed {seed}");
        assert_eq!(instructions(&trace), ["transfer leadership", "step down"], "seed {seed}");
    }
}

/// Without the recovery check the bug goes unnoticed.
#[test]
fn a_server_that_ignores_instructions_is_a_liveness_violation() {
    let injected = r#""injected": ["transfer_uses_pre_vote"]"#;
    let (report, _) = run(&scenario(r#""nodes": 3"#, injected), 1);
    assert_eq!(report.verdict, Verdict::Ok);
    let (report, _) = run(&scenario(r#""nodes": 3"#, &format!("{RECOVERY_CHECK}, {injected}")), 1);
    let found = report.violation.expect("the transfer does not happen");
    assert_eq!(found.property, Property::Liveness);
    assert!(found.detail.contains("told to transfer leadership to n"), "{}", found.detail);
}

#[test]
fn without_a_recovery_check_there_are_no_instructions() {
    let (report, trace) = run(&scenario(r#""nodes": 3, "spares": 1"#, r#""liveness": {}"#), 1);
    assert_eq!((report.verdict, instructions(&trace)), (Verdict::Ok, Vec::new()));
}
