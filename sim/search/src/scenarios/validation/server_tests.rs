//! Tests that the faults of servers are accepted only for systems that support them.

use crate::scenarios::SystemDescription;
use seaworthy_engine::base::declarations::capabilities::Capabilities;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::declarations::design::Design;
use seaworthy_engine::base::declarations::server_design::ServerDesign;

const ACTIONS: [&str; 5] = [
    r#"{"kill": ["leader", 2]}"#,
    r#"{"stop": "any"}"#,
    r#"{"reset_connections": 1}"#,
    r#"{"cut_client": {"client": 2, "from": [1, 3]}}"#,
    r#"{"operate": {"command": "compact", "node": "leader"}}"#,
];

const FAULTS: [&str; 7] =
    ["kill", "kill_leader", "kill_all", "stop", "reset_connections", "cut_client", "operate"];

fn server(server: ServerDesign) -> SystemDescription {
    let declaration =
        Declaration::new(Capabilities::BASIC).with_design(Design::new().server(server)).unwrap();
    SystemDescription { name: "mine".into(), declaration, ..SystemDescription::default() }
}

fn with_action(action: &str) -> String {
    format!(
        r#"{{"name": "x", "claim": "It holds.", "workload": {{}}, "timeline": [{{"at": "1s", "do": {action}}}]}}"#
    )
}

fn with_fault(fault: &str) -> String {
    let nemesis =
        format!(r#"{{"fault": "{fault}", "every": {{"constant": "1s"}}, "for": {{"constant": "1s"}}}}"#);
    format!(r#"{{"name": "x", "claim": "It holds.", "workload": {{}}, "nemesis": [{nemesis}]}}"#)
}

fn error(system: &SystemDescription, text: &str) -> String {
    system.parse("x.json", text).unwrap_err().problems.remove(0).message
}

#[test]
fn the_faults_of_servers_are_valid_only_for_them() {
    let system = server(ServerDesign::new().operator_command("compact"));
    for text in ACTIONS.map(with_action).into_iter().chain(FAULTS.map(with_fault)) {
        let (scenario, _) = system.parse("x.json", &text).unwrap();
        assert_eq!(system.parse("x.json", &scenario.to_json()).unwrap().0, scenario);
        assert!(error(&SystemDescription::default(), &text).ends_with("which is only for servers"), "{text}");
    }
}

#[test]
fn a_fault_needs_what_it_names_and_must_not_be_ruled_out() {
    let system = server(ServerDesign::new().operator_command("defragment").without_fault("kill"));
    assert_eq!(error(&system, &with_action(ACTIONS[4])), "there is no operator command `compact`");
    assert_eq!(error(&system, &with_fault("kill_all")), "mine does not support the fault `kill`");
    let absent = with_action(r#"{"cut_client": {"client": 5, "from": [1]}}"#);
    assert_eq!(error(&system, &absent), "there is no client 5");
    let without_workload = with_fault("cut_client").replace(r#""workload": {},"#, "");
    assert_eq!(error(&system, &without_workload), "this fault requires a workload with clients");
    let without_commands = server(ServerDesign::new());
    assert_eq!(error(&without_commands, &with_fault("operate")), "mine does not support the fault `operate`");
}

#[test]
fn a_server_cannot_rule_out_a_fault_that_does_not_exist() {
    let design = Design::new().server(ServerDesign::new().without_fault("kil"));
    let error = Declaration::new(Capabilities::BASIC).with_design(design).unwrap_err();
    assert!(error.message.starts_with("unknown fault `kil`"), "{error}");
}

#[test]
fn the_faults_of_a_host_need_a_server_whose_sdk_has_them() {
    let with_host_fault =
        |name: &str| format!(r#"{{"name": "x", "claim": "It holds.", "host_faults": ["{name}"]}}"#);
    let back = with_action(r#"{"wall_clock_back": {"node": 1, "by": "1s"}}"#);
    let first = server(ServerDesign::new());
    let second = server(ServerDesign::new().revision(2));
    assert!(first.parse("x.json", &with_host_fault("zero_tail")).is_ok());
    for text in [&with_host_fault("time_wait"), &back] {
        assert!(second.parse("x.json", text).is_ok());
        assert!(error(&first, text).ends_with("which its SDK does not implement"), "{text}");
        assert!(error(&SystemDescription::default(), text).ends_with("which is only for servers"), "{text}");
    }
    let drift = r#"{"name": "x", "claim": "It holds.", "clocks": [{"node": 1, "drift_ppm": 5}]}"#;
    assert!(first.parse("x.json", drift).is_ok());
    assert_eq!(
        error(&server(ServerDesign::new().without_fault("clock_drift")), drift),
        "mine does not support the fault `clock_drift`"
    );
    let without_jumps = server(ServerDesign::new().revision(2).without_fault("clock_jump"));
    assert_eq!(error(&without_jumps, &back), "mine does not support the fault `wall_clock_back`");
}

#[test]
fn only_a_server_can_be_a_single_node_and_it_is_told_how_to_lose_a_disk() {
    let declare =
        |design: Design| Declaration::new(Capabilities::BASIC).with_design(design.cluster_sizes([1]));
    assert!(declare(Design::new().server(ServerDesign::new())).is_ok());
    assert!(declare(Design::new()).unwrap_err().message.contains("must include a size above 1"));
    let wipe = with_action(r#"{"wipe": 1}"#);
    assert!(server(ServerDesign::new().survives_lost_disk()).parse("x.json", &wipe).is_ok());
    let refusal = server(ServerDesign::new()).parse("x.json", &wipe).unwrap_err().to_string();
    assert!(refusal.contains("declare `survives_lost_disk`"), "{refusal}");
}
