//! The conformance checks that use short simulated runs. A process that is not a Raft gets only these. Every process
//! gets the sample run and the check of its fault points.

use super::{CheckResult, Results};
use crate::process::any_system::NodeOutput;
use crate::process::line::{quote, quote_exchange};
use crate::process::promises::Promises;
use crate::process::{ProcessSystem, SAMPLE_BYTES_MAX};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::cluster::version::Version;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::world::Settings;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_process::connection::{Connection, Exchange, Placement};
use serde_json::{Value, json};

/// Checks a process that declares its own guarantees instead of being a Raft. Returns whether its nodes start.
pub(super) fn of_any_system(system: &ProcessSystem, promises: &Promises, results: &mut Results) -> bool {
    let start = run(system, json!({"duration": "1us", "liveness": {"check": false}}), |_| None);
    let starts = !matches!(start, CheckResult::Failed(_));
    results.add("start", start);
    let checks: [(&str, &dyn Fn() -> CheckResult); 4] = [
        ("timeout, message", &|| run(system, json!({"duration": "1s"}), |_| None)),
        ("request", &|| requests(system, promises)),
        ("disk", &|| restart(system)),
        ("unknown fields", &|| unknown_fields(system)),
    ];
    // Skip these for a real server, which may need longer to answer than they last. The sample run has the same inputs.
    if system.hello.server.is_none() {
        for (name, check) in checks {
            results.add(name, if starts { check() } else { CheckResult::after("start") });
        }
    }
    starts
}

/// Checks that the process follows the protocol in a run with clients and a restart, and returns that run's lines too.
/// Bugs of the system itself are left to a sweep.
pub(super) fn sample_run(system: &ProcessSystem, sample: &Scenario) -> (CheckResult, Vec<Exchange>) {
    let run = ShortRun::new(system, sample);
    let is_assertion = run.report.violation.as_ref().is_some_and(|found| found.property == Property::NoPanic)
        && run.transcript.last().is_some_and(|last| last.output.is_some());
    let severity = if is_assertion { CheckResult::Warning } else { CheckResult::Failed };
    (run.mistake.map_or(CheckResult::Passed, severity), run.transcript)
}

/// Lets all fault points fire often. Outputs with `marks`, `notes`, `asked` and `state_text` are checked in every run.
pub(super) fn marks_and_fault_points(system: &ProcessSystem) -> CheckResult {
    let points = &system.hello.fault_points;
    if points.is_empty() && system.hello.marks.is_empty() {
        return CheckResult::Skipped("optional: none are declared".into());
    }
    let rules = Value::from_iter(points.iter().map(|name| json!({"name": name, "probability": 0.2})));
    run(system, json!({"duration": "2s", "workload": {"clients": 2}, "fault_points": rules}), |run| {
        let never = points.iter().find(|name| !run.report.reached.fault_points_asked.contains_key(*name))?;
        let text = format!(
            "no output listed {never:?} in `asked`; this is correct only if a calm run never reaches that point"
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
        run(system, json!({"duration": "3s", "timeline": [invoke]}), |run| {
            let request = run.transcript.iter().find(|lines| lines.input.contains(r#""type":"request""#));
            let lines = request.map_or_else(|| quote("command", &command.to_string()), quoted);
            let text = format!("expected an answer in `replies`, in this or a later output{lines}");
            (run.report.operations.ok == 0).then_some(CheckResult::Failed(text))
        })
    });
    results.find(|result| *result != CheckResult::Passed).unwrap_or(CheckResult::Passed)
}

/// Checks that all nodes can restart from what they have written.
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
            let output = connection.exchange_with(NodeId::new(1), &*input, NodeOutput::parse);
            output.and(connection.finish()).map_err(|violation| violation.detail)
        });
    result.map_or_else(CheckResult::Failed, |()| CheckResult::Passed)
}

/// Runs a scenario with these `fields`. If the process follows the protocol and violates nothing, `judge` may still
/// object to the run.
fn run(
    system: &ProcessSystem,
    fields: Value,
    judge: impl Fn(&ShortRun) -> Option<CheckResult>,
) -> CheckResult {
    let run = match scenario(system, fields) {
        Ok(scenario) => ShortRun::new(system, &scenario),
        Err(mistake) => return CheckResult::Failed(mistake),
    };
    match (&run.mistake, &run.report.violation) {
        (Some(mistake), _) => CheckResult::Failed(mistake.clone()),
        (None, Some(found)) => {
            CheckResult::Warning(format!("a short run violates {}: {}", found.property, found.text()))
        }
        (None, None) => judge(&run).unwrap_or(CheckResult::Passed),
    }
}

struct ShortRun {
    report: RunReport,
    transcript: Vec<Exchange>,
    /// How the process has ended or broken the protocol, with the lines of that step.
    mistake: Option<String>,
}

impl ShortRun {
    fn new(system: &ProcessSystem, scenario: &Scenario) -> Self {
        let mut settings = Settings::of(&system.description.declaration);
        settings.options.record = true;
        let (report, recording, transcript) =
            system.run_with_transcript(Version::New, SAMPLE_BYTES_MAX, scenario, 0, settings);
        let found = report.violation.as_ref();
        let found =
            found.filter(|found| matches!(found.property, Property::ProcessProtocol | Property::NoPanic));
        let mistake = found.map(|found| {
            let mut text = found.text();
            if !report.evidence().quotes_input {
                text.extend(transcript.last().map(quoted));
            }
            let logged = recording.trace.iter().filter(|line| line.step == report.steps && line.is_logged());
            logged.fold(text, |text, line| text + &quote("stderr", &line.text))
        });
        Self { report, transcript, mistake }
    }
}

fn quoted(lines: &Exchange) -> String {
    quote_exchange(&lines.input, lines.output.as_deref().unwrap_or_default())
}

fn scenario(system: &ProcessSystem, mut fields: Value) -> Result<Scenario, String> {
    fields["name"] = "conformance".into();
    fields["claim"] = "The process speaks the protocol.".into();
    fields["cluster"] = json!({"nodes": system.description.declaration.voters_near(3)});
    if !system.description.declaration.has_clients
        && let Some(fields) = fields.as_object_mut()
    {
        fields.remove("workload");
    }
    let parsed = system.description.parse("conformance.json", &fields.to_string());
    let (mut scenario, _) = parsed.map_err(|diagnostics| diagnostics.to_string())?;
    system.description.declaration.design.scale(&mut scenario);
    Ok(scenario)
}
