//! What the explanation of a run with an old version says about the versions.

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

/// The most changes of version that are shown only because they are such.
const CHANGES_MAX: usize = 5;

/// Which node ran which version, whether one has failed on data of the other version, and how each version fares alone.
pub(super) fn notes(report: &RunReport, recording: &Recording) -> Vec<String> {
    if recording.starts.is_empty() {
        return recording.with_one_version.clone();
    }
    let has_ended = matches!(report.violated(), Some(Property::NoPanic | Property::ProcessProtocol));
    let mut notes = vec![versions_at_end(&recording.starts)];
    notes.extend(has_ended.then(|| last_input(recording)).flatten());
    notes.extend(recording.with_one_version.iter().cloned());
    notes
}

/// The positions of the last steps in which a node starts as another version than before.
pub(super) fn changing_steps(run: &Steps, recording: &Recording) -> Vec<usize> {
    let changes = changes(&recording.starts);
    let is_change = |position: &usize| {
        let step = &run.steps[*position];
        matches!(step.input, Input::Boot)
            && changes.iter().any(|start| start.at == step.at && step.is_at(start.node))
    };
    (0..run.steps.len()).rev().filter(is_change).take(CHANGES_MAX).collect()
}

fn changes(starts: &[NodeStart]) -> Vec<NodeStart> {
    let mut last = SortedMap::new();
    let is_change = |start: &&NodeStart| {
        std::mem::replace(last.get_or_insert_with(start.node, || start.version), start.version)
            != start.version
    };
    starts.iter().filter(is_change).copied().collect()
}

/// `At the failure, n2, n3 had the old version, and n1 (since 2.000000s) had the new version.`
fn versions_at_end(starts: &[NodeStart]) -> String {
    let (mut last, changes) = (SortedMap::new(), changes(starts));
    starts.iter().for_each(|start| _ = last.insert(start.node, start.version));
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

/// A sentence if the last input of the run is a disk or a message of the other version.
fn last_input(recording: &Recording) -> Option<String> {
    let trace = &recording.trace;
    let starts = &recording.starts;
    let version_at = |node: NodeId, at: Time| {
        starts.iter().rfind(|start| start.node == node && start.at <= at).map(|start| start.version)
    };
    let is_input = |record: Record| record.is_input() || matches!(record, Record::Booted { .. });
    let line = trace.iter().rposition(|line| line.record.is_some_and(is_input))?;
    match trace[line].record? {
        // The steps of a server have no such records, so its last start may be long ago.
        _ if recording.is_of_server && trace[line].at < trace.last()?.at => None,
        Record::Booted { node, .. } => {
            let mut own = starts.iter().rev().filter(|start| start.node == node).map(|start| start.version);
            let version = own.next()?;
            let other = own.find(|earlier| *earlier != version)?;
            Some(format!("{node} failed while starting as {version}, from a disk that {other} had used."))
        }
        Record::Delivered { message } if !recording.is_of_server => {
            let sent = trace[sending_lines(trace)[line]?].at;
            let (sender, receiver) =
                (version_at(message.from, sent)?, version_at(message.to, trace[line].at)?);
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
