//! Runs a system file while keeping the input and output lines of its hosts, so that a check can search them for the
//! cause of a mistake.

use crate::process::line::quote;
use crate::process::{ProcessSystem, TRANSCRIPT_BYTES_MAX};
use crate::runs::skipped_starts::with_skipped_starts;
use seaworthy_engine::base::cluster::node_role::name_of_node;
use seaworthy_engine::base::cluster::version::Version;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::world::Settings;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_log_parsers::{printable, without_colors};
use seaworthy_shared_types::HostId;
use seaworthy_wire::inputs::Lookup;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeSet;

/// How many of a host's last lines are shown.
const LINES_SHOWN: usize = 8;

pub(super) struct Run {
    pub(super) report: RunReport,
    pub(super) steps: Vec<Step>,
    /// The name of each node; empty without roles.
    names: Vec<String>,
}

pub(super) struct Step {
    pub(super) host: HostId,
    pub(super) input: Value,
    pub(super) output: Value,
}

impl Run {
    pub(super) fn new(system: &ProcessSystem, scenario: &Scenario) -> Self {
        Self::with(system, scenario, Settings::of(&system.description.declaration))
    }

    pub(super) fn with(system: &ProcessSystem, scenario: &Scenario, mut settings: Settings<'_>) -> Self {
        settings.options.record = true;
        let (report, transcript) = with_skipped_starts(settings, &|settings| {
            let (report, _, transcript) =
                system.run_with_transcript(Version::New, TRANSCRIPT_BYTES_MAX, scenario, 0, settings);
            (report, transcript)
        });
        let json = |line: &str| serde_json::from_str(line).unwrap_or_default();
        let steps = transcript.into_iter().map(|lines| Step {
            host: lines.node.into(),
            input: json(&lines.input),
            output: json(&lines.output.unwrap_or_default()),
        });
        let names = system.description.declaration.names_of_services(scenario.cluster.servers());
        Self { report, steps: steps.collect(), names }
    }

    /// What a report calls a host.
    pub(super) fn name_of(&self, host: HostId) -> String {
        host.node().map_or_else(|| host.to_string(), |node| name_of_node(node, &self.names))
    }

    /// The first entries of the real `/tmp` that programs have looked for and that are hidden; `None` if there are none.
    pub(super) fn hidden_paths(&self) -> Option<String> {
        let lookups = self.steps.iter().flat_map(|step| step.list("lookups"));
        let paths = BTreeSet::from_iter(lookups.filter_map(|lookup| match Lookup::deserialize(lookup) {
            Ok(Lookup::Hidden(path)) => Some(printable(&path, 300)),
            _ => None,
        }));
        (!paths.is_empty()).then(|| Vec::from_iter(paths.into_iter().take(LINES_SHOWN)).join(", "))
    }

    /// Why a host has ended the run, if one has.
    pub(super) fn ending(&self) -> Option<String> {
        if let Some(text) = &self.report.reached.unsupported {
            return Some(format!("{text}{}", self.last_lines(self.steps.last()?.host)));
        }
        let found = self.report.violation.as_ref()?;
        matches!(found.property, Property::NoPanic | Property::ProcessProtocol).then(|| found.text())
    }

    /// Describes the first step whose output differs from the `other` run's, if there is one.
    pub(super) fn difference(&self, other: &Self) -> Option<String> {
        let (first, second) =
            self.steps.iter().zip(&other.steps).find(|(first, second)| first.output != second.output)?;
        let time = Span::micros(first.input["now"].as_u64().unwrap_or(0));
        Some(format!(
            "two runs with the same seed differ on {} at {time}{}",
            self.name_of(first.host),
            first_different_lines(first.list("log"), second.list("log"))
        ))
    }

    /// Each answer in the run, as a pair of the command and its answer.
    pub(super) fn answers(&self) -> impl Iterator<Item = (&Value, &Value)> {
        self.steps.iter().enumerate().flat_map(move |(position, step)| {
            step.list("replies").iter().filter_map(move |reply| {
                let asks = |asked: &&Step| asked.host == step.host && asked.input["token"] == reply["token"];
                Some((&self.steps[..=position].iter().rfind(asks)?.input["command"], reply.get("answer")?))
            })
        })
    }

    /// The time of the first answer.
    pub(super) fn first_answer(&self) -> Option<Span> {
        let answers = |step: &&Step| step.list("replies").iter().any(|reply| reply.get("answer").is_some());
        Some(Span::micros(self.steps.iter().find(answers)?.input["now"].as_u64()?))
    }

    /// The types of commands that have had no answer.
    pub(super) fn unanswered(&self, system: &ProcessSystem) -> Vec<String> {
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

    pub(super) fn last_answers(&self) -> String {
        let answers = Vec::from_iter(
            self.answers().map(|(command, answer)| quote("answer", &format!("{answer} to {command}"))),
        );
        answers[answers.len().saturating_sub(LINES_SHOWN)..].concat()
    }

    /// Describes the last attempt to connect to a port on which the target node never listened.
    pub(super) fn closed_port(&self) -> Option<String> {
        let ports_of = |host: HostId| {
            let steps = self.steps.iter().filter(move |step| step.host == host);
            BTreeSet::from_iter(
                steps.flat_map(|step| step.calls("listen")).filter_map(|call| call["port"].as_u64()),
            )
        };
        let mut tried = BTreeSet::new();
        let attempts =
            self.steps.iter().rev().flat_map(|step| step.calls("connect").map(move |call| (step.host, call)));
        for (host, call) in attempts {
            let Ok(to) = HostId::deserialize(&call["to"]) else { continue };
            let Some(port) = call["port"].as_u64() else { continue };
            if !tried.insert((to, port)) {
                continue;
            }
            let ports = ports_of(to);
            if ports.contains(&port) {
                continue;
            }
            let instead = if ports.is_empty() {
                "no port that other hosts can reach: make it listen on $IP or 0.0.0.0 instead of localhost"
                    .into()
            } else {
                Vec::from_iter(ports.iter().map(u64::to_string)).join(", ")
            };
            let host = self.name_of(host);
            let to = self.name_of(to);
            return Some(format!(
                "{host} connects to port {port} of {to}, where nothing listens. {to} listens on {instead}"
            ));
        }
        None
    }

    pub(super) fn last_lines(&self, host: HostId) -> String {
        let steps = self.steps.iter().filter(|step| step.host == host);
        let mut lines = Vec::from_iter(steps.flat_map(|step| step.list("log")).filter_map(Value::as_str));
        // Show each line only once, because a client repeats the same few lines for each attempt.
        let mut seen = BTreeSet::new();
        lines = lines.into_iter().rev().filter(|line| seen.insert(*line)).take(LINES_SHOWN).collect();
        lines.iter().rev().map(|line| quote(&self.name_of(host), &without_colors(line))).collect()
    }
}

/// Quotes the first line at which two logs differ. The text is empty if they are the same.
fn first_different_lines(first: &[Value], second: &[Value]) -> String {
    for position in 0..first.len().max(second.len()) {
        let one = first.get(position).map(Value::as_str);
        let other = second.get(position).map(Value::as_str);
        if one != other {
            let [one, other] = [one, other].map(|line| line.flatten().unwrap_or("(nothing)"));
            return quote("first", one) + &quote("second", other);
        }
    }
    String::new()
}

impl Step {
    pub(super) fn list(&self, field: &str) -> &[Value] {
        self.output[field].as_array().map_or(&[], Vec::as_slice)
    }

    fn calls(&self, kind: &'static str) -> impl Iterator<Item = &Value> {
        self.list("calls").iter().filter(move |call| call["type"] == kind)
    }
}
