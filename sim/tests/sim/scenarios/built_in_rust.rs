//! The public types can express everything that a scenario file can.

use seaworthy_sim::internal::scenarios::schema;
use seaworthy_sim::scenario::model::*;
use seaworthy_sim::scenario::scalar::Target;
use seaworthy_sim::time::Span;
use serde_json::{Value, json};

#[test]
fn a_scenario_for_a_server_is_built_from_public_types_alone() {
    let node = Target::Leader;
    let duration = Span::millis(5);
    let place =
        CodePlace { function: "save".into(), line: None, offset: None, size: None, microseconds: None };
    let actions = [
        Action::WaitUntil(Box::new(Wait::new(NodeSituation::Starting, duration))),
        Action::FileFault { node, fault: FileFault::Kill, nth: 2, counts_all: false, after_growth: false },
        Action::InterruptStart { node, fault: StartFault::Pause, nth: 2, counts_all: false, duration },
    ];
    let scenario = Scenario {
        timeline: actions.map(|action| TimelineEvent { at: Span::seconds(1), action }).into(),
        shared_start: Some(SharedStart { seed: 3, until: duration }),
        host_faults: vec![HostFault::ZeroTail],
        operations: Operations { workloads: vec![WorkloadName::Queue], ..Operations::default() },
        setup: Some(Setup { ready_line: true, ends_run: false }),
        fault_points: vec![FaultPointRule { place: Some(place), ..FaultPointRule::named("stall") }],
        ..Scenario::named("server", "It holds.")
    };
    let file = json!({
        "name": "server",
        "claim": "It holds.",
        "timeline": [
            { "at": "1s", "do": { "wait_until": { "situation": "starting", "within": "5ms" } } },
            { "at": "1s", "do": { "file_fault": { "node": "leader", "fault": "kill", "nth": 2 } } },
            { "at": "1s", "do": { "interrupt_start": { "node": "leader", "fault": "pause", "nth": 2, "for": "5ms" } } }
        ],
        "shared_start": { "seed": 3, "until": "5ms" },
        "host_faults": ["zero_tail"],
        "operations": { "workloads": ["queue"] },
        "setup": { "ready_line": true },
        "fault_points": [{ "name": "stall", "place": { "function": "save" } }]
    });
    assert_eq!(serde_json::from_value::<Scenario>(file).unwrap(), scenario);
}

#[test]
fn every_type_in_the_schema_is_exported() {
    let exports = include_str!("../../../src/api.rs");
    let exports = Vec::from_iter(exports.split(|character: char| !character.is_alphanumeric()));
    let schema: Value = serde_json::from_str(&schema()).unwrap();
    let types = schema["$defs"].as_object().unwrap().keys();
    let missing = Vec::from_iter(types.filter(|name| !exports.contains(&name.as_str())));
    assert_eq!(missing, ["Duration", "Probability"], "only these have other names in Rust: `Span` and `Ppm`");
}
