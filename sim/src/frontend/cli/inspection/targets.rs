//! Chooses which processes to halt, and when, so that gdb can attach to them or their cores can be dumped.

use super::outline::{Outline, Process};
use crate::frontend::cli::Error;
use crate::frontend::cli::arguments::inspection::InspectionArguments;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::property::{Property, rule};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::report::RunReport;
use seaworthy_log_parsers::printable;
use seaworthy_wire::inspection::{Halt, Purpose, Trigger};
use std::collections::BTreeSet;

/// The longest time from a panic until its process exits, and from that exit until its node goes down.
const DYING_TIME: Span = Span::millis(100);
/// Shells, whose exit only passes on how another program ended.
const SHELLS: [&str; 4] = ["sh", "dash", "bash", "busybox"];
const LISTED_MAX: usize = 12;

/// A process, and when it halts.
pub(super) struct Target {
    pub(super) node: NodeId,
    pub(super) node_name: String,
    /// The event in which its host starts.
    pub(super) start: u64,
    /// The host receives its order before this event, or when it starts if that is no earlier.
    pub(super) event: u64,
    /// The step in which the process ends, or else the next one in which it runs. This is 0 if it does neither.
    pub(super) step: u64,
    pub(super) pid: i32,
    program: String,
    trigger: Trigger,
    /// The message to show before gdb attaches.
    pub(super) text: String,
}

impl Target {
    pub(super) fn halt(&self, purpose: Purpose) -> Halt {
        Halt { pid: self.pid, program: self.program.clone(), trigger: self.trigger, purpose }
    }

    fn new(
        outline: &Outline,
        process: &Process,
        (event, step): (u64, u64),
        trigger: Trigger,
        when: &str,
    ) -> Self {
        let Process { node, start, pid, .. } = *process;
        let node_name = outline.name_of(node);
        let text = format!("Stopped {when}. gdb attaches to process {} of {node_name}.", label(process));
        Self { node, node_name, start, event, step, pid, program: process.program.clone(), trigger, text }
    }

    fn at_end(outline: &Outline, process: &Process) -> Option<Self> {
        let end = process.end?;
        let first =
            process.steps.iter().map(|(point, _)| *point).find(|point| end.at <= point.at + DYING_TIME);
        let trigger = if process.has_crashed { Trigger::End } else { Trigger::Panic };
        let when = format!("right before the process ends, in step {} at {}", end.step, end.at.since_start());
        Some(Self::new(outline, process, (first.unwrap_or(end).event, end.step), trigger, &when))
    }

    fn at_event(outline: &Outline, process: &Process, event: u64) -> Self {
        match process.steps.iter().find(|(point, _)| event <= point.event) {
            Some((next, thread)) => {
                let when =
                    format!("before step {}, which {} takes", next.step, outline.name_of(process.node));
                Self::new(outline, process, (event, next.step), Trigger::Now(*thread), &when)
            }
            None => Self::new(
                outline,
                process,
                (event, 0),
                Trigger::Now(process.pid),
                "after the last step that the process completes",
            ),
        }
    }
}

/// The processes that crash before `event`, and the one whose exit fails the run.
pub(super) fn crashes(outline: &Outline, report: &RunReport, event: u64) -> Vec<Target> {
    let failed = failed_process(outline, report).filter(|process| !process.has_crashed && !is_shell(process));
    let all = outline.processes.iter().filter(|process| process.has_crashed).chain(failed);
    all.filter(|process| process.end.is_some_and(|end| end.event < event))
        .filter_map(|process| Target::at_end(outline, process))
        .collect()
}

/// Chooses the process for gdb. Without `--at`, that is the one whose exit fails the run. Otherwise, it is the server
/// process that runs next after the moment.
pub(super) fn for_gdb(
    outline: &Outline,
    report: &RunReport,
    (event, node): (u64, NodeId),
    arguments: &InspectionArguments,
) -> Result<Target, Error> {
    let named = arguments.process.as_deref();
    let is_named = |process: &&Process| {
        process.node == node
            && named.is_none_or(|word| word == name(process) || word == process.pid.to_string())
    };
    let at_end =
        |process: Option<&Process>| Target::at_end(outline, process.filter(|_| arguments.at.is_none())?);
    if let Some(target) = at_end(failed_process(outline, report).filter(is_named)) {
        return Ok(target);
    }
    let remaining =
        outline.processes.iter().filter(|it| it.node == node && it.end.is_none_or(|end| event <= end.event));
    let servers = server_programs(outline, node);
    let rank = |process: &&Process| {
        let next = process.steps.iter().find(|(point, _)| event <= point.event);
        let next_step = next.map_or(u64::MAX, |(point, _)| point.step);
        let is_server = servers.contains(&*process.program);
        (!is_server, process.start, is_shell(process), next_step, std::cmp::Reverse(process.calls))
    };
    let Some(chosen) = remaining.clone().filter(is_named).min_by_key(rank) else {
        return at_end(outline.processes.iter().filter(is_named).rfind(|it| it.has_crashed)).ok_or_else(|| {
            let node = outline.name_of(node);
            Error::Input(match (named, list(remaining)) {
                (Some(word), Some(all)) => format!("{node} has no process {word:?} at or after that moment; its processes are {all}"),
                _ => format!("the run did not stop, because {node} runs no process at or after that moment: choose an \
                              earlier moment with --at"),
            })
        });
    };
    let mut target = Target::at_event(outline, chosen, event);
    let others = remaining.filter(|it| it.start == chosen.start && it.pid != chosen.pid && !is_shell(it));
    if let Some(others) = list(others) {
        target.text += &format!("\nUse --process to choose another one: {others}.");
    }
    Ok(target)
}

/// The process whose exit made the run fail.
fn failed_process<'a>(outline: &'a Outline, report: &RunReport) -> Option<&'a Process> {
    if report.evidence().rule == Some(rule::NO_DEADLOCK) {
        return None;
    }
    let node = report.violation.as_ref().filter(|found| found.property == Property::NoPanic)?.node?;
    let servers = server_programs(outline, node);
    let start = outline.processes.iter().rfind(|it| it.node == node)?.start;
    let is_late =
        |it: &&Process| it.end.is_some_and(|end| Time::ZERO + report.virtual_time <= end.at + DYING_TIME);
    let ended =
        outline.processes.iter().filter(|it| (it.node, it.start) == (node, start) && it.code.is_some());
    ended.filter(is_late).max_by_key(|it| {
        (
            it.has_crashed,
            it.code != Some(0),
            !is_shell(it),
            servers.contains(&*it.program),
            it.end.map(|end| end.step),
        )
    })
}

/// The node's programs that bind a socket, or else the one that runs longest. The others only prepare the node.
fn server_programs(outline: &Outline, node: NodeId) -> BTreeSet<&str> {
    let all = outline.processes.iter().filter(|it| it.node == node);
    let longest = all.clone().max_by_key(|it| (it.has_bound, it.has_crashed, !is_shell(it), it.steps.len()));
    all.filter(|it| it.has_bound).chain(longest).map(|it| &*it.program).collect()
}

fn name(process: &Process) -> &str {
    process.program.rsplit('/').next().unwrap_or_default()
}

fn is_shell(process: &Process) -> bool {
    SHELLS.contains(&name(process))
}

fn label(process: &Process) -> String {
    format!("{} ({})", process.pid, printable(name(process), 40))
}

/// Lists the first few processes for a message. Returns `None` if there are none.
fn list<'a>(mut processes: impl Iterator<Item = &'a Process>) -> Option<String> {
    let first = Vec::from_iter(processes.by_ref().take(LISTED_MAX).map(label)).join(", ");
    match processes.count() {
        0 => Some(first).filter(|text| !text.is_empty()),
        more => Some(format!("{first} and {more} more")),
    }
}
