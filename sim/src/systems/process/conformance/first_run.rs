//! The checks of a system file: a run without faults, and its repetition. They name a mistake in the terms of the file's author.

use super::CheckResult;
use crate::base::property::Property;
use crate::base::short_text::without_colors;
use crate::base::time::Span;
use crate::base::version::Version;
use crate::base::workloads::WorkloadExt;
use crate::engine::report::{ReachedExt, RunReport};
use crate::engine::run::Settings;
use crate::interface::host::HostId;
use crate::scenarios::Scenario;
use crate::scenarios::model::{Distribution, Workload};
use crate::systems::process::line::quote;
use crate::systems::process::system_file::SystemFile;
use crate::systems::process::{ProcessSystem, TRANSCRIPT_BYTES_MAX};
use seaworthy_core::types::NodeId;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeSet;

/// How long a cluster may need for its first answer.
const PATIENCE: Span = Span::seconds(60);

/// The last lines of a host that are shown.
const LINES_SHOWN: usize = 8;

pub(super) fn check(system: &ProcessSystem, file: &SystemFile) -> Vec<(&'static str, CheckResult)> {
    let mut scenario = calm_scenario(system);
    let mut run = Run::new(system, &scenario);
    // A slow start has left no time for operations.
    if run.report.violation.is_none() && run.report.cutoff.is_none() && !run.unanswered(system).is_empty() {
        scenario.duration = Span(run.report.virtual_time.0 + 4 * scenario.duration.0);
        run = Run::new(system, &scenario);
    }
    let mut results = vec![("system file", CheckResult::Passed)];
    let checks: [(&str, &dyn Fn() -> CheckResult); 4] = [
        ("start", &|| run.start()),
        ("operations", &|| run.operations(system)),
        ("leader", &|| run.leader(system)),
        ("determinism", &|| run.repetition(system, file, &scenario)),
    ];
    for (name, check) in checks {
        let failed = results.iter().find(|(_, result)| matches!(result, CheckResult::Failed(_)));
        results.push((name, failed.map_or_else(check, |(failed, _)| CheckResult::after(failed))));
    }
    results
}

fn calm_scenario(system: &ProcessSystem) -> Scenario {
    let declaration = &system.description.declaration;
    let workload =
        Workload { clients: 1, think_time: Distribution::Constant(Span::millis(50)), ..Workload::default() };
    let mut scenario = Scenario {
        // Long enough to draw the rarest operation of each workload.
        duration: Span::seconds(2.max(3 * declaration.workloads().len() as u64)),
        read_back: !declaration.workloads().is_empty(),
        workload: declaration.has_clients.then_some(workload),
        ..Scenario::named("first-run", "The system works without faults.")
    };
    scenario.cluster.nodes = declaration.voters_near(3);
    declaration.design.scale(&mut scenario);
    scenario.liveness.within = scenario.liveness.within.max(PATIENCE);
    system.description.adapt(scenario.clone(), 0).unwrap_or(scenario)
}

struct Run {
    report: RunReport,
    steps: Vec<Step>,
}

struct Step {
    host: HostId,
    input: Value,
    output: Value,
}

impl Run {
    fn new(system: &ProcessSystem, scenario: &Scenario) -> Self {
        let mut settings = Settings::of(&system.description.declaration);
        settings.options.record = true;
        let (report, _, transcript) =
            system.run_with_transcript((Version::New, TRANSCRIPT_BYTES_MAX), scenario, 0, settings);
        let json = |line: &str| serde_json::from_str(line).unwrap_or_default();
        let steps = transcript.into_iter().map(|lines| Step {
            host: lines.node.into(),
            input: json(&lines.input),
            output: json(&lines.output.unwrap_or_default()),
        });
        Self { report, steps: steps.collect() }
    }

    fn start(&self) -> CheckResult {
        let last = self.steps.last().map(|step| step.host);
        match self.ending().filter(|_| last.is_none_or(|host| host.node().is_some())) {
            Some(text) => CheckResult::Failed(text),
            None => CheckResult::Passed,
        }
    }

    /// Why a host has ended the run, if one has.
    fn ending(&self) -> Option<String> {
        if let Some(text) = &self.report.reached.internal().unsupported {
            return Some(format!("{text}{}", self.last_lines(self.steps.last()?.host)));
        }
        let found = self.report.violation.as_ref()?;
        matches!(found.property, Property::NoPanic | Property::ProcessProtocol).then(|| found.detail.clone())
    }

    fn operations(&self, system: &ProcessSystem) -> CheckResult {
        let unanswered = self.unanswered(system);
        if let Some(text) = self.ending() {
            return CheckResult::Failed(text);
        } else if !unanswered.is_empty() {
            let asked = self.steps.iter().rfind(|step| step.input["type"] == "request");
            let hosts = asked.into_iter().flat_map(|step| {
                [step.host, HostId::deserialize(&step.input["to"]).unwrap_or(NodeId::new(1).into())]
            });
            return CheckResult::Failed(format!(
                "no {} was answered within {}{}{}",
                unanswered.join(" and no "),
                self.report.virtual_time,
                self.closed_port().map_or_else(String::new, |text| format!("\n  {text}")),
                String::from_iter(hosts.map(|host| self.last_lines(host))),
            ));
        }
        match (&self.report.violation, self.report.cutoff) {
            (Some(found), _) => CheckResult::Failed(format!(
                "a run without faults violates {}: {}{}",
                found.property,
                found.detail,
                self.last_answers()
            )),
            (None, Some(cutoff)) => CheckResult::Failed(format!("the run is undecided: {}", cutoff.words())),
            (None, None) if system.description.declaration.has_clients => CheckResult::Passed,
            (None, None) => CheckResult::Skipped("the file has none".into()),
        }
    }

    fn leader(&self, system: &ProcessSystem) -> CheckResult {
        let hello: Value = serde_json::from_str(&system.hello.line).expect("it has been parsed");
        if hello["system_file"]["has_leads"] != true {
            CheckResult::Skipped("optional: the file has no `leads`".into())
        } else if self.steps.iter().any(|step| step.output["leads"] == true) {
            CheckResult::Passed
        } else {
            let lines = self.steps.first().map_or_else(String::new, |step| self.last_lines(step.host));
            CheckResult::Warning(format!("the command `leads` has succeeded on no node{lines}"))
        }
    }

    /// Only two runs that differ are made again with their system calls, which take much memory.
    fn repetition(&self, system: &ProcessSystem, file: &SystemFile, scenario: &Scenario) -> CheckResult {
        let Some(difference) = self.difference(&Self::new(system, scenario)) else {
            return CheckResult::Passed;
        };
        let with_calls = SystemFile { traces_calls: true, ..file.clone() }.start().ok();
        let of_calls = with_calls
            .and_then(|system| Self::new(&system, scenario).difference(&Self::new(&system, scenario)));
        CheckResult::Failed(of_calls.unwrap_or(difference))
    }

    fn difference(&self, other: &Self) -> Option<String> {
        let (first, second) =
            self.steps.iter().zip(&other.steps).find(|(first, second)| first.output != second.output)?;
        let [mut of_first, mut of_second] =
            [first, second].map(|step| step.list("log").iter().map(Value::as_str));
        let pairs = std::iter::from_fn(|| {
            Some((of_first.next(), of_second.next())).filter(|pair| *pair != (None, None))
        });
        let lines = pairs.filter(|(one, other)| one != other).take(1).map(|(one, other)| {
            let line =
                |label, text: Option<Option<&str>>| quote(label, text.flatten().unwrap_or("(nothing)"));
            line("first", one) + &line("second", other)
        });
        let time = Span::micros(first.input["now"].as_u64().unwrap_or(0));
        Some(format!("two runs of one seed differ on {} at {time}{}", first.host, String::from_iter(lines)))
    }

    /// Each answer, after its command.
    fn answers(&self) -> impl Iterator<Item = (&Value, &Value)> {
        self.steps.iter().enumerate().flat_map(move |(position, step)| {
            step.list("replies").iter().filter_map(move |reply| {
                let asks = |asked: &&Step| asked.host == step.host && asked.input["token"] == reply["token"];
                Some((&self.steps[..=position].iter().rfind(asks)?.input["command"], reply.get("answer")?))
            })
        })
    }

    /// The types of commands that have had no answer.
    fn unanswered(&self, system: &ProcessSystem) -> Vec<String> {
        let promises = system.hello.promises.as_ref().filter(|promises| promises.has_clients());
        let templates = promises.map(|promises| promises.templates()).unwrap_or_default();
        let types = match system.hello.workloads() {
            [] => Vec::from_iter(templates.iter().filter_map(|template| template["type"].as_str())),
            workloads => workloads.iter().flat_map(|workload| workload.operations()).collect(),
        };
        let is_answered = |name: &&str| self.answers().any(|(command, _)| command["type"] == *name);
        BTreeSet::from_iter(types.into_iter().filter(|name| !is_answered(name)))
            .into_iter()
            .map(str::to_owned)
            .collect()
    }

    fn last_answers(&self) -> String {
        let answers = Vec::from_iter(
            self.answers().map(|(command, answer)| quote("answer", &format!("{answer} to {command}"))),
        );
        answers[answers.len().saturating_sub(LINES_SHOWN)..].concat()
    }

    /// The last attempt to connect to a port on which its node has never listened.
    fn closed_port(&self) -> Option<String> {
        let ports_of = |host: HostId| {
            let steps = self.steps.iter().filter(move |step| step.host == host);
            BTreeSet::from_iter(
                steps.flat_map(|step| step.calls("listen")).filter_map(|call| call["port"].as_u64()),
            )
        };
        let mut tried = BTreeSet::new();
        let attempts =
            self.steps.iter().rev().flat_map(|step| step.calls("connect").map(move |call| (step.host, call)));
        attempts.filter_map(|(host, call)| Some((host, HostId::deserialize(&call["to"]).ok()?, call["port"].as_u64()?))).find_map(
            |(host, to, port)| {
                let ports = Some(to).filter(|to| tried.insert((*to, port))).map(ports_of)?;
                let instead = match ports.is_empty() {
                    true => "no port that other hosts can reach: let it listen on $IP or 0.0.0.0, not on localhost".into(),
                    false => Vec::from_iter(ports.iter().map(u64::to_string)).join(", "),
                };
                let text = format!("{host} connects to port {port} of {to}, where nothing listens. {to} listens on {instead}");
                (!ports.contains(&port)).then_some(text)
            },
        )
    }

    fn last_lines(&self, host: HostId) -> String {
        let steps = self.steps.iter().filter(|step| step.host == host);
        let mut lines = Vec::from_iter(steps.flat_map(|step| step.list("log")).filter_map(Value::as_str));
        // A client repeats the same few lines for each attempt.
        let mut seen = BTreeSet::new();
        lines = lines.into_iter().rev().filter(|line| seen.insert(*line)).take(LINES_SHOWN).collect();
        lines.iter().rev().map(|line| quote(&host.to_string(), &without_colors(line))).collect()
    }
}

impl Step {
    fn list(&self, field: &str) -> &[Value] {
        self.output[field].as_array().map_or(&[], Vec::as_slice)
    }

    fn calls(&self, kind: &'static str) -> impl Iterator<Item = &Value> {
        self.list("calls").iter().filter(move |call| call["type"] == kind)
    }
}
