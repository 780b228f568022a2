//! For a node that fails after a restart: what had happened to its files when it went down.

use super::super::summary::rounded;
use super::exit_loops::ExitLoop;
use super::lead::Lead;
use super::lines::{ending, file_call, is_lossy_crash, losses, time};
use crate::base::property::Property;
use crate::base::time::Span;
use crate::engine::report::FoundViolation;
use crate::engine::trace::{EventLine, Record, TraceEvent};
use seaworthy_core::types::NodeId;

/// The most losses that are named.
const NAMED_MAX: usize = 2;

pub(super) fn lead(found: &FoundViolation, trace: &[EventLine], loops: &[ExitLoop]) -> Option<Lead<'static>> {
    let is_cause = |node: NodeId| match found.property {
        Property::NoPanic => found.node == Some(node),
        property => property == Property::Liveness,
    };
    let lasting = loops.iter().filter(|each| each.lasts && is_cause(each.node));
    let (node, trace, failed_at) = match lasting.min_by_key(|each| each.first) {
        Some(first) => (first.node, &trace[..first.first], trace[first.first].at),
        None => (found.node.filter(|_| found.property == Property::NoPanic)?, trace, found.at),
    };
    let own = |line: &usize| trace[*line].node == Some(node);
    let is_start = |line: &usize| matches!(trace[*line].record, Some(Record::Booted { .. }));
    let mut starts = (0..trace.len()).rev().filter(own).filter(is_start);
    let (start, earlier) = (starts.next()?, starts.next()?);
    let before = || (earlier..start).rev().filter(own);
    let damage = before().find_map(|line| match trace[line].event? {
        TraceEvent::Damage(damage) => Some((line, damage)),
        _ => None,
    });
    let (fault, what, lines) = if let Some((line, damage)) = damage {
        (line, format!("its disk was damaged ({damage})"), Vec::new())
    } else if let Some(crash) = before().find(|line| is_lossy_crash(trace, *line)) {
        let lost = Vec::from_iter(losses(trace, crash).map(|(_, loss)| loss.to_string()));
        let more = if NAMED_MAX < lost.len() { ", and more" } else { "" };
        let named = lost[..lost.len().min(NAMED_MAX)].join("; ");
        (crash, format!("a power loss undid what it had not synced: {named}{more}"), Vec::new())
    } else {
        let (end, ending) = before().find_map(|line| Some((line, ending(&trace[line], node)?)))?;
        let (call, last) =
            before().filter(|line| *line < end).find_map(|line| match trace[line].event? {
                TraceEvent::Synced(target) => Some((line, format!("the sync of {target} ends"))),
                _ => Some((line, file_call(&trace[line])?.to_string())),
            })?;
        // A crash point says where in a call the process has ended.
        let point = before().find_map(|line| match trace[line].record? {
            Record::DiskFailed { failure, .. } => Some(failure.to_string()),
            _ => None,
        });
        let how = point.unwrap_or_else(|| ending.to_string());
        (end, format!("its process ended ({how}). Its last call on a file: {last}"), vec![call])
    };
    let sentences = vec![
        match failed_at - trace[start].at {
            Span::ZERO => format!("{node} failed as it started again."),
            time => format!("{node} failed {} after it had started again.", rounded(time)),
        },
        format!("Before that start, at {}, {what}.", time(&trace[fault])),
    ];
    Some(Lead { sentences, lines: [lines, vec![fault]].concat(), ..Lead::default() })
}
