//! Checks by short simulated runs: all those of a process that is no Raft, and that of the fault points of any process.

use super::CheckResult;
use crate::base::fault::FaultKind;
use crate::base::property::Property;
use crate::engine::report::RunReport;
use crate::scenario::Scenario;
use crate::systems::process::ProcessSystem;
use crate::systems::process::any_system::NodeOutput;
use crate::systems::process::connection::{Connection, Placement};
use crate::systems::process::line::quote;
use crate::systems::process::promises::Promises;
use seaworthy_core::types::NodeId;
use serde_json::{Value, json};

/// The checks of a process that has declared a guarantee. Each needs the one before it.
pub(super) fn of_any_system(system: &ProcessSystem, promises: &Promises) -> Vec<(&'static str, CheckResult)> {
    let checks: [(&str, &dyn Fn() -> CheckResult); 5] = [
        ("start", &|| run(system, json!({"duration": "1us", "liveness": {"check": false}}), |_| None)),
        ("timeout, message", &|| run(system, json!({"duration": "1s"}), |_| None)),
        ("request", &|| requests(system, promises)),
        ("disk", &|| restart(system)),
        ("unknown fields", &|| unknown_fields(system)),
    ];
    let mut results: Vec<(&str, CheckResult)> = Vec::new();
    for (name, check) in checks {
        let failed = results.iter().find(|(_, result)| matches!(result, CheckResult::Failed(_)));
        let skipped = failed.map(|(failed, _)| CheckResult::Skipped(format!("`{failed}` must pass first")));
        results.push((name, skipped.unwrap_or_else(check)));
    }
    results
}

/// Lets all fault points fire often. Outputs with `marks`, `notes`, `asked` and `state_text` are checked in every run.
pub(super) fn marks_and_fault_points(system: &ProcessSystem) -> CheckResult {
    let points = &system.hello.fault_points;
    if points.is_empty() && system.hello.marks.is_empty() {
        return CheckResult::Skipped("optional: none are declared".into());
    }
    let rules = Value::from_iter(points.iter().map(|name| json!({"name": name, "probability": 0.2})));
    run(system, json!({"duration": "2s", "workload": {"clients": 2}, "fault_points": rules}), |report| {
        let never = points.iter().find(|name| !report.reached.fault_points_asked.contains_key(*name))?;
        let text = format!(
            "no output has named {never:?} in `asked`; that is right only if a calm run does not get there"
        );
        Some(CheckResult::Warning(text))
    })
}

fn requests(system: &ProcessSystem, promises: &Promises) -> CheckResult {
    if !promises.has_clients() {
        return CheckResult::Skipped("the system has no clients".into());
    }
    let mut results = promises.samples().into_iter().map(|command| {
        let invoke = json!({"at": "2s", "do": {"invoke": {"client": 1, "command": command}}});
        run(system, json!({"duration": "3s", "timeline": [invoke]}), |report| {
            let text = format!("expected an answer in `replies`{}", quote("command", &command.to_string()));
            (report.operations.ok == 0).then_some(CheckResult::Failed(text))
        })
    });
    results.find(|result| *result != CheckResult::Passed).unwrap_or(CheckResult::Passed)
}

/// All nodes start from what they have written.
fn restart(system: &ProcessSystem) -> CheckResult {
    if !system.description.supports(FaultKind::Crash) {
        return CheckResult::Skipped("the fault `crash` is not supported".into());
    }
    let timeline = json!([{"at": "1500ms", "do": {"crash": "all"}}]);
    run(
        system,
        json!({"duration": "2s", "workload": {"clients": 2, "stop": "1s"}, "timeline": timeline}),
        |_| None,
    )
}

/// Repeats the first input of a run with one more field.
fn unknown_fields(system: &ProcessSystem) -> CheckResult {
    let result =
        scenario(system, json!({"duration": "1us", "liveness": {"check": false}})).and_then(|scenario| {
            let first =
                system.transcript(&scenario, 0).into_iter().next().ok_or("the process does not start")?;
            let input = format!(r#"{{"added_in_a_later_version":{{"list":[1]}},{}"#, &first.input[1..]);
            let mut connection =
                Connection::new(&system.pool, &system.hello, scenario.cluster.nodes, Placement::OneProcess);
            let output = connection.exchange_with(NodeId::new(1), &input, NodeOutput::parse);
            output.and(connection.finish()).map_err(|violation| violation.detail)
        });
    result.map_or_else(CheckResult::Failed, |()| CheckResult::Passed)
}

/// Runs the scenario with these fields. `judge` looks at a run in which the process has kept to the protocol.
fn run(
    system: &ProcessSystem,
    fields: Value,
    judge: impl Fn(&RunReport) -> Option<CheckResult>,
) -> CheckResult {
    let (report, recording) = match scenario(system, fields) {
        Ok(scenario) => system.simulator().run_recorded(&scenario, 0),
        Err(mistake) => return CheckResult::Failed(mistake),
    };
    let Some(found) = &report.violation else { return judge(&report).unwrap_or(CheckResult::Passed) };
    if !matches!(found.property, Property::ProcessProtocol | Property::NoPanic) {
        return CheckResult::Warning(format!("a short run violates {}: {}", found.property, found.detail));
    }
    let logged = recording.trace.iter().filter(|line| line.step == report.steps && line.is_logged());
    CheckResult::Failed(logged.fold(found.detail.clone(), |text, line| text + &quote("stderr", &line.text)))
}

fn scenario(system: &ProcessSystem, mut fields: Value) -> Result<Scenario, String> {
    fields["name"] = "conformance".into();
    fields["claim"] = "The process speaks the protocol.".into();
    fields["cluster"] = json!({"nodes": system.description.declaration.capabilities.min_voters.max(3)});
    if let Some(fields) = fields.as_object_mut().filter(|_| !system.description.declaration.has_clients) {
        fields.remove("workload");
    }
    let parsed = system.description.parse("conformance.json", &fields.to_string());
    parsed.map(|(scenario, _)| scenario).map_err(|diagnostics| diagnostics.to_string())
}
