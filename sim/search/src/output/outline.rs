//! Summarizes a run in a few lines, for users' snapshot tests.
//!
//! Users commit this text, so its wording must not change. It has no times, no version, and no sentence of a report.

use seaworthy_core::role::Role;
use seaworthy_core::types::Term;
use seaworthy_engine::base::history::{Completion, HistoryEvent};
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_engine::engine::trace::{Record, Recording};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::Action;
use std::collections::BTreeMap;

/// Lists the actions, elections and scripted operations in order of time, followed by the counts and the verdict.
pub fn outline(scenario: &Scenario, report: &RunReport, recording: &Recording) -> String {
    let mut events = Vec::from_iter(actions(recording).chain(leaders(recording)));
    events.extend(operations_of_timeline(scenario, recording));
    events.sort_by_key(|(at, _)| *at);
    let counts = report.operations;
    let counts = format!("operations: {} ok, {} failed, {} unknown", counts.ok, counts.fail, counts.info);
    Vec::from_iter(events.into_iter().map(|(_, text)| text).chain([counts, verdict(report)])).join("\n")
}

/// The actions as a scenario would write them, but with node numbers in place of roles such as `leader`.
fn actions(recording: &Recording) -> impl Iterator<Item = (Time, String)> {
    let applied = recording.applied.iter();
    applied.filter(|applied| !matches!(applied.action, Action::Invoke { .. })).map(|applied| {
        (applied.at, format!("do {}", serde_json::to_string(&applied.action).expect("an action is JSON")))
    })
}

fn leaders(recording: &Recording) -> impl Iterator<Item = (Time, String)> {
    recording.trace.iter().filter_map(|line| match line.record? {
        Record::Became { node, term: Term::ZERO, role: Role::Leader } => {
            Some((line.at, format!("{node} leads")))
        }
        Record::Became { node, term, role: Role::Leader } => {
            Some((line.at, format!("{node} leads term {term}")))
        }
        _ => None,
    })
}

/// The operations that the timeline scripts, each at the time at which it ended. The workload's clients have the lowest
/// numbers, and are skipped.
fn operations_of_timeline(scenario: &Scenario, recording: &Recording) -> Vec<(Time, String)> {
    let workload_clients = scenario.workload.as_ref().map_or(0, |workload| workload.clients);
    let mut open = BTreeMap::new();
    let mut ended = Vec::new();
    for event in &recording.history {
        match event {
            HistoryEvent::Invoked { client, command, .. } if workload_clients < client.0 => {
                open.insert(client, &command.text);
            }
            HistoryEvent::Invoked { .. } => {}
            HistoryEvent::Completed { client, completion, at, .. } => {
                let Some(command) = open.remove(client) else { continue };
                let end = match completion {
                    Completion::Ok(answer) => format!("→ {answer}"),
                    Completion::Failed => "failed".to_owned(),
                    Completion::Unknown => "has an unknown outcome".to_owned(),
                };
                ended.push((*at, format!("client {}: {command} {end}", client.0)));
            }
        }
    }
    ended
}

fn verdict(report: &RunReport) -> String {
    let violated = || {
        let property = report.violation.as_ref().map_or("", |found| found.property.name());
        report.evidence().rule.map_or(property, |rule| rule.name)
    };
    match report.verdict {
        Verdict::Ok if report.violation.is_some() => {
            format!("ok, with the expected violation of {}", violated())
        }
        Verdict::Ok => "ok".to_owned(),
        Verdict::Violation => format!("violation of {}", violated()),
        Verdict::Expectation => "missed expectation".to_owned(),
        Verdict::Cutoff => "undecided".to_owned(),
    }
}
