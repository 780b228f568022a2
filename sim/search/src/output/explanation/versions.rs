//! Explains the role of versions in a run that mixes an old and a new version of the system.

use super::steps::{Input, Steps};
use super::summary::clock;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::cluster::version::Version;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::checking::list_nodes;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::arrows::sending_lines;
use seaworthy_engine::engine::trace::{NodeStart, Record, Recording};

/// How many version changes are shown even though they were not otherwise selected.
const CHANGES_MAX: usize = 5;

/// Says which node ran which version, whether a node failed on the other version's data, and how each version fares
/// alone.
pub(super) fn notes(report: &RunReport, recording: &Recording) -> Vec<String> {
    if recording.starts.is_empty() {
        return recording.with_one_version.clone();
    }
    let has_crashed = matches!(report.violated(), Some(Property::NoPanic | Property::ProcessProtocol));
    let mut notes = vec![versions_at_end(&recording.starts)];
    if has_crashed {
        notes.extend(input_from_other_version(recording));
    }
    notes.extend(recording.with_one_version.iter().cloned());
    notes
}

/// The positions of the last steps in which a node restarts with a different version.
pub(super) fn changing_steps(run: &Steps, recording: &Recording) -> Vec<usize> {
    let changes = changes(&recording.starts);
    let is_change = |position: &usize| {
        let step = &run.steps[*position];
        matches!(step.input, Input::Boot)
            && changes.iter().any(|start| start.at == step.at && step.is_at(start.node))
    };
    (0..run.steps.len()).rev().filter(is_change).take(CHANGES_MAX).collect()
}

/// The starts at which a node's version differs from its previous start.
fn changes(starts: &[NodeStart]) -> Vec<NodeStart> {
    let mut versions = SortedMap::new();
    let mut changes = Vec::new();
    for start in starts {
        let previous = versions.insert(start.node, start.version);
        if previous.is_some_and(|version| version != start.version) {
            changes.push(*start);
        }
    }
    changes
}

/// A sentence such as `At the failure, n2, n3 had the old version, and n1 (since 2.000000s) had the new version.`
fn versions_at_end(starts: &[NodeStart]) -> String {
    let mut last = SortedMap::new();
    let changes = changes(starts);
    for start in starts {
        last.insert(start.node, start.version);
    }
    let with_time = |node: NodeId| {
        let change = changes.iter().rfind(|start| start.node == node);
        let since = change.map_or(String::new(), |start| format!(" (since {})", clock(start.at)));
        format!("{}{since}", list_nodes([node].into_iter()))
    };
    let group = |version: Version| {
        let nodes = last.iter().filter(|(_, own)| **own == version).map(|(node, _)| with_time(*node));
        let nodes = Vec::from_iter(nodes).join(", ");
        (!nodes.is_empty()).then(|| format!("{nodes} had {version}"))
    };
    let groups = Vec::from_iter([Version::Old, Version::New].into_iter().filter_map(group));
    format!("At the failure, {}.", groups.join(", and "))
}

/// A sentence for the case that the run's last input was a disk or a message from the other version.
fn input_from_other_version(recording: &Recording) -> Option<String> {
    let trace = &recording.trace;
    let starts = &recording.starts;
    let version_at = |node: NodeId, at: Time| {
        starts.iter().rfind(|start| start.node == node && start.at <= at).map(|start| start.version)
    };
    let is_input = |record: Record| record.is_input() || matches!(record, Record::Booted { .. });
    let line = trace.iter().rposition(|line| line.record.is_some_and(is_input))?;
    // A server's steps have no input records, so the last one found may be a start from long ago.
    if recording.is_of_server && trace[line].at < trace.last()?.at {
        return None;
    }
    match trace[line].record? {
        Record::Booted { node, .. } => {
            let mut own = starts.iter().rev().filter(|start| start.node == node).map(|start| start.version);
            let version = own.next()?;
            let other = own.find(|earlier| *earlier != version)?;
            Some(format!("{node} failed while starting as {version}, from a disk that {other} had used."))
        }
        Record::Delivered { message } if !recording.is_of_server => {
            let sent = trace[sending_lines(trace)[line]?].at;
            let sender = version_at(message.from, sent)?;
            let receiver = version_at(message.to, trace[line].at)?;
            (sender != receiver).then(|| {
                format!(
                    "{} failed as {receiver}, on a message that {} had sent as {sender}.",
                    message.to, message.from
                )
            })
        }
        _ => None,
    }
}
