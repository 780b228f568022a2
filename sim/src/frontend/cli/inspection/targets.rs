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
/// The maximum length of a program's name in a message, in characters.
const NAME_MAX: usize = 40;
const NO_STEP: u64 = 0;

/// A process, and when it halts.
pub(super) struct Target {
    pub(super) node: NodeId,
    pub(super) node_name: String,
    /// The event in which its host starts.
    pub(super) start: u64,
    /// The host receives its order before this event, or when it starts if that is no earlier.
    pub(super) event: u64,
    /// The step in which the process ends, or else the next one in which it runs. This is [`NO_STEP`] if it does neither.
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
        event: u64,
        step: u64,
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
        let first_dying_step =
            process.steps.iter().map(|(point, _)| *point).find(|point| end.at <= point.at + DYING_TIME);
        let trigger = if process.has_crashed { Trigger::End } else { Trigger::Panic };
        let when = format!("right before the process ends, in step {} at {}", end.step, end.at.since_start());
        Some(Self::new(outline, process, first_dying_step.unwrap_or(end).event, end.step, trigger, &when))
    }

    fn at_event(outline: &Outline, process: &Process, event: u64) -> Self {
        match process.steps.iter().find(|(point, _)| event <= point.event) {
            Some((next, thread)) => {
                let when =
                    format!("before step {}, which {} takes", next.step, outline.name_of(process.node));
                Self::new(outline, process, event, next.step, Trigger::Now(*thread), &when)
            }
            None => Self::new(
                outline,
                process,
                event,
                NO_STEP,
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
    event: u64,
    node: NodeId,
    arguments: &InspectionArguments,
) -> Result<Target, Error> {
    let named = arguments.process.as_deref();
    let is_named = |process: &&Process| {
        process.node == node
            && named.is_none_or(|word| word == name(process) || word == process.pid.to_string())
    };
    let may_halt_at_end = arguments.at.is_none();
    if may_halt_at_end
        && let Some(failed) = failed_process(outline, report).filter(is_named)
        && let Some(target) = Target::at_end(outline, failed)
    {
        return Ok(target);
    }
    let remaining = outline
        .processes
        .iter()
        .filter(|process| process.node == node && process.end.is_none_or(|end| event <= end.event));
    let servers = server_programs(outline, node);
    // The process with the lowest rank is chosen.
    let rank = |process: &&Process| {
        let next = process.steps.iter().find(|(point, _)| event <= point.event);
        let next_step = next.map_or(u64::MAX, |(point, _)| point.step);
        let is_server = servers.contains(&*process.program);
        (!is_server, process.start, is_shell(process), next_step, std::cmp::Reverse(process.calls))
    };
    let Some(chosen) = remaining.clone().filter(is_named).min_by_key(rank) else {
        // No such process is left, so fall back to the last one that crashed.
        if may_halt_at_end
            && let Some(crashed) = outline.processes.iter().filter(is_named).rfind(|it| it.has_crashed)
            && let Some(target) = Target::at_end(outline, crashed)
        {
            return Ok(target);
        }
        return Err(no_process(&outline.name_of(node), named, list(remaining)));
    };
    let mut target = Target::at_event(outline, chosen, event);
    let others =
        remaining.filter(|other| other.start == chosen.start && other.pid != chosen.pid && !is_shell(other));
    if let Some(others) = list(others) {
        target.text += &format!("\nUse --process to choose another one: {others}.");
    }
    Ok(target)
}

/// The error for a node without a process for gdb. `remaining` lists the processes that it has instead of the `named` one.
fn no_process(node: &str, named: Option<&str>, remaining: Option<String>) -> Error {
    Error::Input(match (named, remaining) {
        (Some(word), Some(all)) => {
            format!("{node} has no process {word:?} at or after that moment; its processes are {all}")
        }
        _ => format!(
            "the run did not stop, because {node} runs no process at or after that moment: choose an \
             earlier moment with --at"
        ),
    })
}

/// The process whose exit made the run fail.
fn failed_process<'a>(outline: &'a Outline, report: &RunReport) -> Option<&'a Process> {
    if report.evidence().rule == Some(rule::NO_DEADLOCK) {
        return None;
    }
    let node = report.violation.as_ref().filter(|found| found.property == Property::NoPanic)?.node?;
    let servers = server_programs(outline, node);
    let last_start = outline.processes.iter().rfind(|it| it.node == node)?.start;
    let end_of_run = Time::ZERO + report.virtual_time;
    let has_just_exited = |process: &&Process| {
        let is_of_last_start = process.node == node && process.start == last_start;
        is_of_last_start
            && process.code.is_some()
            && process.end.is_some_and(|end| end_of_run <= end.at + DYING_TIME)
    };
    // Several processes may end together. Blame the one with the strongest signs of being the cause.
    outline.processes.iter().filter(has_just_exited).max_by_key(|process| {
        let has_failed = process.code != Some(0);
        let is_server = servers.contains(&*process.program);
        (process.has_crashed, has_failed, !is_shell(process), is_server, process.end.map(|end| end.step))
    })
}

/// The node's programs that bind a socket, or else the one that runs longest. The others only prepare the node.
fn server_programs(outline: &Outline, node: NodeId) -> BTreeSet<&str> {
    let all = outline.processes.iter().filter(|it| it.node == node);
    let longest = all.clone().max_by_key(|process| {
        (process.has_bound, process.has_crashed, !is_shell(process), process.steps.len())
    });
    all.filter(|it| it.has_bound).chain(longest).map(|it| &*it.program).collect()
}

fn name(process: &Process) -> &str {
    process.program.rsplit('/').next().unwrap_or_default()
}

fn is_shell(process: &Process) -> bool {
    SHELLS.contains(&name(process))
}

fn label(process: &Process) -> String {
    format!("{} ({})", process.pid, printable(name(process), NAME_MAX))
}

/// Lists the first few processes for a message. Returns `None` if there are none.
fn list<'a>(mut processes: impl Iterator<Item = &'a Process>) -> Option<String> {
    let first = Vec::from_iter(processes.by_ref().take(LISTED_MAX).map(label)).join(", ");
    match processes.count() {
        0 => Some(first).filter(|text| !text.is_empty()),
        more => Some(format!("{first} and {more} more")),
    }
}
