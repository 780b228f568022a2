//! Describes the decisive fault in a few steps: the work that it interrupted, what it destroyed, and the request that
//! finally failed.

use super::exchanges::{Exchanges, Work};
use super::lines::{is_lossy_crash, seconds};
use super::lost_files::telling_losses;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::FoundViolation;
use seaworthy_engine::engine::trace::{
    Ending, HostFaultEvent, Record, Recording, TestEvent, TraceEvent, TraceLine,
};
use seaworthy_engine::scenarios::exchange::{Effect, Exchange};
use seaworthy_engine::scenarios::model::{ExchangeFault, Purpose};
use seaworthy_log_parsers::printable;
use seaworthy_search::output::explanation::{line_with_names, with_names};
use seaworthy_server_run::is_error_reply;
use seaworthy_server_run::recording::NeededFaults;

/// With its heading and its conclusion, the whole story takes at most eleven lines.
const STEPS_MAX: usize = 9;
const TEXT_MAX: usize = 84;

/// The most steps about the fault itself, about lost changes of files, and about a request's calls on either side of a moment.
const FAULT_STEPS_MAX: usize = 2;
const LOSSES_MAX: usize = 2;
const CALLS_MAX: usize = 2;

/// How important a step is. If there are too many steps, those of the last rank are dropped first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Essential,
    Consequence,
    Context,
}

struct Narrative<'a> {
    recording: &'a Recording,
    trace: &'a [TraceLine],
    exchanges: Exchanges<'a>,
    found: &'a FoundViolation,
    steps: Vec<Step>,
}

struct Step {
    at: Time,
    rank: Rank,
    text: String,
    /// How many steps were added before this one, which breaks ties.
    position: usize,
}

/// Returns one line per step, or `None` if the fault may be a coincidence because no other run confirms it and it hit
/// no work or file.
pub(super) fn steps(
    found: &FoundViolation,
    recording: &Recording,
    trace: &[TraceLine],
    faults: &NeededFaults,
) -> Option<Vec<String>> {
    let exchanges = Exchanges::of(recording);
    let lines = Vec::from_iter(strikes(trace, faults.last).map(|line| &trace[line]));
    let work = exchanges.interrupted_work(faults.last, &lines);
    if work.is_none() && !faults.is_confirmed && !faults.lost_writes {
        return None;
    }
    let mut narrative = Narrative { recording, trace, exchanges, found, steps: Vec::new() };
    if let Some(work) = work {
        narrative.add_work(work, faults.last);
    }
    for at in &faults.earlier {
        narrative.add_fault(*at, faults.lost_writes);
    }
    if let Some(Work { call: Some(call), .. }) = work
        && let Some((at, fault)) = call.interruption
        && at == faults.last
    {
        narrative.add_interruption(call, at, fault);
    } else {
        narrative.add_fault(faults.last, faults.lost_writes);
    }
    narrative.add_restart(faults.last, &lines);
    narrative.add_failed_request(faults.last, work.and_then(|work| work.request));
    Some(narrative.into_lines()).filter(|lines| !lines.is_empty())
}

/// The lines at which a fault strikes at this time.
pub(super) fn strikes(trace: &[TraceLine], at: Time) -> impl Iterator<Item = usize> {
    let is_strike = |line: &TraceLine| match (line.event(), line.record) {
        (Some(TraceEvent::Ended(Ending::Exit { .. }) | TraceEvent::Fault(HostFaultEvent::LateTimers)), _) => {
            false
        }
        (Some(TraceEvent::Ended(_) | TraceEvent::Fault(_) | TraceEvent::Damage(_)), _) => true,
        (_, record) => matches!(
            record,
            Some(
                Record::Paused { .. }
                    | Record::Cut { .. }
                    | Record::Wiped { .. }
                    | Record::DiskSpaceChanged { full: true, .. }
            )
        ),
    };
    let lines = trace.partition_point(|line| line.at < at)..trace.partition_point(|line| line.at <= at);
    lines.filter(move |line| is_strike(&trace[*line]))
}

/// What a node last did to its files, if it was stopped in the middle of that. The `earlier` lines precede its `end`.
fn last_file_calls<'a>(earlier: &'a [TraceLine], end: &TraceLine) -> Vec<&'a TraceLine> {
    let own = earlier.iter().rev().filter(|line| line.node == end.node);
    let is_stop = |line: &TraceLine| matches!(line.record, Some(Record::DiskFailed { .. }));
    if !own.clone().take_while(|line| line.at == end.at).any(is_stop) {
        return Vec::new();
    }
    let since_boot = own.take_while(|line| !matches!(line.record, Some(Record::Booted { .. })));
    let calls = since_boot.filter(|line| matches!(line.event(), Some(TraceEvent::File(_))));
    let mut calls = Vec::from_iter(calls.take(CALLS_MAX));
    calls.reverse();
    calls
}

impl Narrative<'_> {
    fn add(&mut self, at: Time, rank: Rank, text: &str) {
        self.steps.push(Step { at, rank, text: printable(text, TEXT_MAX), position: self.steps.len() });
    }

    fn add_call(&mut self, call: &Exchange, rank: Rank) {
        self.add(call.at, rank, &self.exchanges.call_text(call));
    }

    fn add_answer(&mut self, request: &Exchange, rank: Rank) {
        if let Some((at, _)) = request.replied {
            self.add(at, rank, &self.exchanges.answer_text(request));
        }
    }

    /// Adds the request, the call that the fault hit, and the writes before and after it, which show what is missing or
    /// repeated.
    fn add_work(&mut self, work: Work<'_>, at: Time) {
        if let Some(request) = work.request {
            self.add(request.at, Rank::Essential, &self.exchanges.arrival_text(request));
            self.add_answer(request, Rank::Context);
        }
        let mut calls = self.exchanges.calls_of(work, at);
        // The central call is the one that the fault hit, or else the last one before the fault.
        let central = work.call.or_else(|| calls.iter().copied().rfind(|call| call.at <= at));
        let is_central = |call: &Exchange| central.is_some_and(|central| central.number == call.number);
        let repeats_central =
            |call: &Exchange| central.is_some_and(|central| central.request == call.request);
        let may_write = |call: &Exchange| Effect::Read < call.effect;
        calls.retain(|call| !is_central(call) && (may_write(call) || repeats_central(call)));
        let (before, after) = calls.split_at(calls.partition_point(|it| it.at <= at));
        for call in &before[before.len().saturating_sub(CALLS_MAX)..] {
            self.add_call(call, Rank::Consequence);
        }
        if let Some(call) = central {
            self.add_call(call, Rank::Essential);
        }
        for (call, rank) in after.iter().zip([Rank::Consequence, Rank::Context]) {
            self.add_call(call, rank);
        }
    }

    fn add_interruption(&mut self, call: &Exchange, at: Time, fault: ExchangeFault) {
        let caller = self.exchanges.name(call.caller);
        let callee = self.exchanges.name(call.callee);
        let text = match fault {
            ExchangeFault::LoseReply => {
                format!("the connection breaks, and the reply never reaches {caller}")
            }
            ExchangeFault::KillCaller => format!("{caller} is killed before it reads the reply"),
            ExchangeFault::StopCaller => format!("{caller} receives SIGTERM together with the reply"),
            ExchangeFault::Hang => {
                format!("the reply never reaches {caller}, and its connection stays open")
            }
            ExchangeFault::DelayReply => format!("the reply is delayed on its way to {caller}"),
            ExchangeFault::LoseRequest => {
                format!("the connection breaks, and the request never reaches {callee}")
            }
        };
        self.add(at, Rank::Essential, &text);
    }

    /// Adds the steps for the faults that struck `at` this time, and with `tells_losses` also what they destroyed.
    fn add_fault(&mut self, at: Time, tells_losses: bool) {
        let trace = self.trace;
        let names = &self.recording.services;
        // A partition has a line for each link, and a change of speed has none, so their actions say more.
        let is_cut = |line: &usize| matches!(trace[*line].record, Some(Record::Cut { .. }));
        let lines = Vec::from_iter(strikes(trace, at).filter(|line| !is_cut(line)));
        let mut texts = Vec::from_iter(lines.iter().map(|line| self.fault_text(&trace[*line])));
        if texts.is_empty() {
            let actions = self.recording.applied.iter().filter(|it| it.at == at).map(|it| &it.action);
            let faults = actions.filter(|it| matches!(it.facts().purpose, Purpose::Fault | Purpose::Setting));
            texts.extend(faults.filter_map(|action| Some(with_names(&action.text()?, names))));
        }
        if FAULT_STEPS_MAX < texts.len() {
            texts = vec![texts.join("; ")];
        }
        let file_calls = lines.first().map(|line| last_file_calls(&trace[..*line], &trace[*line]));
        for line in file_calls.unwrap_or_default() {
            self.add(line.at, Rank::Consequence, &line_with_names(line, &line.text, names));
        }
        for text in &texts {
            self.add(at, Rank::Essential, text);
        }
        if !tells_losses {
            return;
        }
        let crashes = lines.into_iter().filter(|line| is_lossy_crash(trace, *line));
        let losses = crashes.flat_map(|crash| telling_losses(trace, crash, &self.found.detail));
        for (line, _) in Vec::from_iter(losses.take(LOSSES_MAX)) {
            self.add(at, Rank::Essential, &line_with_names(&trace[line], &trace[line].text, names));
        }
    }

    fn fault_text(&self, line: &TraceLine) -> String {
        let names = &self.recording.services;
        let name = line.node.map(|node| with_names(&node.to_string(), names)).unwrap_or_default();
        match (line.event(), line.record) {
            (Some(TraceEvent::Ended(Ending::PowerLoss)), _) => format!("{name} loses power"),
            (Some(TraceEvent::Ended(ending)), _) => format!("{name} is {ending}"),
            (Some(TraceEvent::Fault(HostFaultEvent::Sigterm)), _) => format!("{name} receives SIGTERM"),
            (Some(TraceEvent::Fault(HostFaultEvent::Reset(_))), _) => format!("{name} loses its connections"),
            (Some(TraceEvent::Fault(fault)), _) => {
                format!("{name}: {}", with_names(&fault.to_string(), names))
            }
            (_, Some(Record::Paused { .. })) => format!("{name} is paused"),
            _ => line_with_names(line, &line.text, names),
        }
    }

    /// Adds the next start of a node whose process the fault ended.
    fn add_restart(&mut self, at: Time, lines: &[&TraceLine]) {
        let ends_process = |line: &&&TraceLine| {
            matches!(line.event(), Some(TraceEvent::Ended(_) | TraceEvent::Fault(HostFaultEvent::Sigterm)))
        };
        let Some(node) = lines.iter().find(ends_process).and_then(|line| line.node) else { return };
        let is_start = |line: &&TraceLine| {
            at <= line.at && matches!(line.record, Some(Record::Booted { node: own, .. }) if own == node)
        };
        if let Some(start) = self.trace.iter().find(is_start) {
            let text = with_names(&format!("{node} restarts"), &self.recording.services);
            self.add(start.at, Rank::Context, &text);
        }
    }

    /// Adds the failed test command's last request that got an error, with the last calls that the service made for it.
    /// The request `told` is already in the story.
    fn add_failed_request(&mut self, fault_at: Time, told: Option<&Exchange>) {
        let is_of_tester = |line: &&TraceLine| line.node.is_some() && line.node == self.found.node;
        let is_start =
            |line: &&TraceLine| matches!(line.event(), Some(TraceEvent::Test(TestEvent::Began { .. })));
        let is_failed_test = self.found.property.custom_name().is_some();
        if !is_failed_test {
            return;
        }
        let Some(start) = self.trace.iter().filter(is_of_tester).rfind(is_start) else { return };
        let requests = self.exchanges.all.iter().rev().take_while(|it| start.at.max(fault_at) <= it.at);
        let mut own = requests.filter(|it| Some(it.caller) == start.node && Some(*it) != told);
        let Some(request) = own.find(|it| is_error_reply(&it.reply)) else { return };
        self.add(request.at, Rank::Consequence, &self.exchanges.arrival_text(request));
        let work = Work { node: request.callee, request: Some(request), call: None };
        let calls = self.exchanges.calls_of(work, request.at);
        for (call, rank) in calls.iter().rev().zip([Rank::Consequence, Rank::Context]) {
            self.add_call(call, rank);
        }
        self.add_answer(request, Rank::Consequence);
    }

    /// Keeps the most important steps, and prints them in chronological order.
    fn into_lines(self) -> Vec<String> {
        let mut steps = self.steps;
        steps.sort_shared_by_key(|step| (step.rank, step.position));
        steps.truncate(STEPS_MAX);
        steps.sort_shared_by_key(|step| (step.at, step.position));
        steps.into_iter().map(|step| format!("{:>9}  {}", seconds(step.at), step.text)).collect()
    }
}
