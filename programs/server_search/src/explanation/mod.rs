//! Explains the failure of a server, by choosing the trace lines that matter and writing the opening sentences.
//!
//! The report follows the data. `operations` finds the operations that contradict each other, and `trail` finds their
//! values in packets and files. `diagnosis` and `loss` say what became of those values, and `data_path` lists their path.
//! The report adds the faults, the stalls, and the rare lines from the server's `logs`. If the data reveals no cause,
//! `narrative` describes the fault that the control runs found to be decisive.

mod lines;
mod operations;
mod trail;
mod case;
mod lost_files;
mod loss;
mod disk_faults;
mod duplicates;
mod diagnosis;
mod hidden_errors;
mod exit_loops;
mod lasting_errors;
mod repeated_lines;
mod failed_start;
mod data_path;
mod stalls;
mod actions;
mod blame;
mod exchanges;
mod narrative;
mod opening;
mod logs;
mod client_errors;
mod debugging;

#[cfg(test)]
mod tests;

pub(crate) use blame::Candidates;

use actions::actions;
use diagnosis::Diagnosis;
use exit_loops::{ExitLoop, exit_loops};
use lines::{file_call, is_lossy_crash, is_of_files, lines_until_failure, losses, nodes_in};
use operations::{Operation, operations};
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::history::{Completion, HistoryEvent};
use seaworthy_engine::base::property::Subjects;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::{
    Detail, FileCall, Note, Record, Recording, TestEvent, TraceEvent, TraceLine,
};
use seaworthy_log_parsers::without_stacks;
use seaworthy_search::output::explanation::{
    Explanation, ShownStep, line_with_names, subjects_of, with_names,
};
use seaworthy_server_run::recording::{Needs, ServerRecording};
use seaworthy_shared_types::TestKind;
use stalls::{is_stall, is_yield, remove_ended_stalls};
use std::collections::BTreeSet;
use std::ops::Range;

/// The most lines of each kind. The last ones before the failure are shown.
const OPERATIONS_MAX: usize = 6;
const FAULTS_MAX: usize = 24;
const STALLS_MAX: usize = 10;
const YIELDS_MAX: usize = 3;
const LEADERS_MAX: usize = 3;
const LOOPS_MAX: usize = 3;
const NAMES_MAX: usize = 6;
const RARE_LINES_MAX: usize = 18;
const PRINTS_PER_NODE: usize = 4;
const PRINTS_OF_CLIENTS: usize = 2;

/// How many of the last destructive power losses are shown, with how many lost changes and preceding file calls each.
const LOSSES_MAX: usize = 3;
const LINES_PER_LOSS: usize = 5;
const CALLS_PER_LOSS: usize = 4;

/// The trace lines chosen so far, each with whether it is one of the failure's key facts.
struct Story<'a> {
    trace: &'a [TraceLine],
    chosen: SortedMap<usize, bool>,
    /// The nodes that the failure is about.
    nodes: BTreeSet<NodeId>,
    loops: Vec<ExitLoop>,
}

/// The operations that contradict each other, and what became of their data.
fn follow<'a>(
    report: &RunReport,
    recording: &'a Recording,
    subjects: &Subjects,
) -> (Vec<Operation>, Option<Diagnosis<'a>>) {
    let mut operations =
        operations(recording, &subjects.operations[..subjects.operations.len().min(OPERATIONS_MAX)]);
    let client_lead = report
        .violation
        .as_ref()
        .and_then(|found| hidden_errors::diagnosis(found, recording, &mut operations));
    let diagnosis = client_lead.or_else(|| diagnosis::diagnosis(report, recording, &operations));
    (operations, diagnosis)
}

/// Whether the recording alone shows which fault destroyed the update that an answer lacks.
pub(crate) fn shows_destroying_fault(report: &RunReport, recording: &Recording) -> bool {
    let (_, diagnosis) = follow(report, recording, &subjects_of(report, recording));
    diagnosis.is_some_and(|diagnosis| diagnosis.shows_destroying_fault)
}

/// The line of the trace at which the failure first showed. A later fault did not cause it, unless shrinking has kept that fault.
fn end_of_causes(report: &RunReport, recording: &Recording) -> usize {
    let signs = operations(recording, &report.evidence().first_signs);
    let last_answer = signs.iter().filter_map(|operation| operation.ended).max();
    last_answer.filter(|_| !recording.is_shrunk).unwrap_or(recording.trace.len())
}

/// Explains a server's failed run. It keeps the `statement` and the `notes` of the general explanation that every
/// system gets.
pub(super) fn explain(
    Explanation { statement, mut notes, .. }: Explanation,
    report: &RunReport,
    recording: &Recording,
    subjects: &Subjects,
) -> Explanation {
    notes.extend(opening::circumstances(report, recording));
    let trace = lines_until_failure(report, recording);
    let nodes = subjects.nodes.iter().copied().collect();
    let mut story = Story { trace, chosen: SortedMap::new(), nodes, loops: exit_loops(recording, trace) };
    let names = &recording.services;
    let loops = story.loops.iter().rev().take(LOOPS_MAX).rev();
    notes.extend(loops.map(|each| with_names(&each.note(trace), names)));
    notes.extend(repeated_lines::notes(report.evidence(), trace, names));
    let (operations, diagnosis) = follow(report, recording, subjects);
    let trails = diagnosis.as_ref().map_or(&[][..], |diagnosis| &diagnosis.trails);
    let (path, _) = data_path::data_path(&recording.trace, trails, &operations);
    let failed_start_lead =
        || failed_start::diagnosis(report.violation.as_ref()?, recording, trace, &story.loops);
    let mut diagnosis = diagnosis.or_else(failed_start_lead).unwrap_or_default();
    story.add(
        diagnosis.lines.iter().copied().chain(data_path::data_path(trace, &diagnosis.trails, &operations).1),
    );
    story.add_operations(&operations);
    story.add_disagreement(recording);
    story.add_late_answer(report.evidence().late_answer_at);
    let failed_command = story.add_failed_command();
    notes.extend(failed_command.and_then(|(command, end)| advice_on_driver(command, &trace[..end])));
    let first = operations.iter().map(|operation| operation.began).min().unwrap_or(0);
    let needs = &ServerRecording::of(recording).needs;
    diagnosis.sentences.extend(stalls::cut_short(trace, needs).filter(|_| !diagnosis.tells_loss));
    notes.splice(..0, opening::notes(&diagnosis.sentences, report, recording, trace));
    // A fault before an update did not cause its loss, unless shrinking kept that fault or it harmed the disk.
    let since = if diagnosis.tells_loss && !recording.is_shrunk { trace[first].at } else { Time::ZERO };
    let end = end_of_causes(report, recording).min(trace.len());
    story.last(end, FAULTS_MAX, &|line| since <= line.at && is_fault(line));
    story.add_disk_faults(&diagnosis, first);
    story.add_scheduling(recording.is_shrunk, &diagnosis, &operations);
    story.last(trace.len(), LEADERS_MAX, &|line| {
        matches!(line.record, Some(Record::Became { role: Role::Leader, .. }))
    });
    if *needs != Needs::NoFault {
        story.add_losses(&diagnosis, report.violation.as_ref().map_or("", |found| &found.detail));
    }
    let wrong = operations.first().and_then(Operation::answered);
    if let Some((line, node)) = wrong.filter(|_| !diagnosis.trails.is_empty()) {
        story.add_changes_of_names(node, first..line);
    }
    story.add_logs(recording, &diagnosis, wrong.map(|(line, _)| first..line));
    story.add_operations(&operations::operations(recording, report.evidence().unanswered.as_slice()));
    story.leave_out_setup(recording);
    if !names.is_empty() {
        story.leave_out_quoted_output(report);
    }
    let mut steps =
        Vec::from_iter(story.chosen.iter().map(|(line, is_fact)| story.step(*line, *is_fact, names)));
    steps.extend(actions(recording).into_iter().filter(|step| step.line <= trace.len()));
    steps.sort_shared_by_key(|step| (step.line, !step.lines.is_empty()));
    notes.extend(note_of_names(names));
    Explanation {
        statement,
        notes,
        left_out: trace.len() - story.chosen.len(),
        debug_options: debugging::debug_options(&steps, report, recording),
        decisive_fault: match needs {
            Needs::Faults(faults) => narrative::strikes(trace, faults.last).next(),
            Needs::Unknown | Needs::NoFault | Needs::RandomFaults { .. } => None,
        },
        steps,
        path,
        states: final_states(trace, names),
        lacks_leader: false,
        operations: subjects.operations.clone(),
        causes: Vec::new(),
    }
}

/// What the trace says about each node at the end.
fn final_states(trace: &[TraceLine], names: &[String]) -> Vec<String> {
    let state = |line: &TraceLine| match line.event()? {
        TraceEvent::End(text) => Some(format!("{}: {text}", with_names(&line.node?.to_string(), names))),
        _ => None,
    };
    trace.iter().filter_map(state).collect()
}

/// A sentence that gives each service's node number, or `None` if the nodes have no names.
fn note_of_names(names: &[String]) -> Option<String> {
    use seaworthy_search::output::explanation::NODES_OF_SERVICES;
    let named = Vec::from_iter(names.iter().zip(1..).map(|(name, node)| format!("{name} is n{node}")));
    (!named.is_empty()).then(|| format!("{NODES_OF_SERVICES}{}.", named.join(", ")))
}

/// Advice for a driver that failed during a fault, because a newcomer may have named an ordinary test like a driver.
fn advice_on_driver(command: &str, before_end: &[TraceLine]) -> Option<String> {
    let advice =
        "If this driver expects an answer even during a fault, make it a `suite` (see `explain suites`).";
    let kind = TestKind::of(command)?;
    (kind.is_driver() && before_end.iter().any(is_fault)).then(|| advice.to_owned())
}

impl<'a> Story<'a> {
    /// Chooses the last `count` lines before `end` that are `wanted`, and returns them, the latest first.
    fn last(&mut self, end: usize, count: usize, wanted: &dyn Fn(&TraceLine) -> bool) -> Vec<usize> {
        let is_wanted = |line: &usize| wanted(&self.trace[*line]) && !self.is_repetition(*line);
        let found = Vec::from_iter((0..end).rev().filter(is_wanted).take(count));
        self.add(found.iter().copied());
        found
    }

    fn is_repetition(&self, line: usize) -> bool {
        self.loops.iter().any(|each| each.repeats(self.trace, line))
    }

    fn add(&mut self, lines: impl IntoIterator<Item = usize>) {
        lines.into_iter().for_each(|line| _ = self.chosen.get_or_default(line));
    }

    fn add_facts(&mut self, lines: impl IntoIterator<Item = usize>) {
        lines.into_iter().for_each(|line| _ = self.chosen.insert(line, true));
    }

    /// Adds the beginning and the end of each operation, and its last request to a node.
    fn add_operations(&mut self, operations: &[Operation]) {
        for operation in operations {
            self.add_facts([operation.began].into_iter().chain(operation.ended));
            self.add(operation.asked.map(|(line, _)| line));
            self.nodes.extend(operation.node);
        }
    }

    /// Adds the start and the end of a test command that has just failed. Returns that command and the line of its end.
    /// A suite is left out, because it runs many times.
    fn add_failed_command(&mut self) -> Option<(&'a str, usize)> {
        let trace = self.trace;
        let end = trace.iter().rposition(|line| matches!(line.event(), Some(TraceEvent::Test(_))))?;
        let TraceEvent::Test(TestEvent::Ended { id, command, code: Some(1..) }) = trace[end].event()? else {
            return None;
        };
        TestKind::of(command).filter(|kind| *kind != TestKind::Suite)?;
        let began = TraceEvent::Test(TestEvent::Began { id: *id, command: command.clone() });
        self.add_facts(trace.iter().rposition(|line| line.event() == Some(&began)).into_iter().chain([end]));
        Some((command, end))
    }

    fn add_late_answer(&mut self, at: Option<Time>) {
        let is_its_arrival = |line: &TraceLine| {
            Some(line.at) == at && matches!(line.record, Some(Record::ReplyDelivered { .. }))
        };
        let line = self.trace.iter().position(is_its_arrival);
        self.add_facts(line);
        self.nodes.extend(line.and_then(|line| self.trace[line].node));
    }

    fn add_disagreement(&mut self, recording: &Recording) {
        let Some(Detail::Disagreement(found)) = recording.details.last().map(|placed| &placed.detail) else {
            return;
        };
        for statement in &found.statements {
            let place = (statement.step, Some(statement.node));
            let event = TraceEvent::of_statement(&found.key, statement);
            let line = self
                .trace
                .iter()
                .position(|line| (line.step, line.node) == place && line.event() == Some(&event));
            self.add_facts(line);
            self.nodes.insert(statement.node);
        }
    }

    /// Adds the stalls and yields of threads. In a shrunk run, every one of them matters.
    fn add_scheduling(&mut self, is_shrunk: bool, diagnosis: &Diagnosis, operations: &[Operation]) {
        if is_shrunk || !diagnosis.tells_loss {
            self.add_stalls(if is_shrunk || operations.is_empty() { STALLS_MAX } else { STALLS_MAX / 2 });
        }
        if is_shrunk {
            self.add_yields();
        }
    }

    /// Adds the last stalls, and those before the last crash of each node that the failure is about. A stall does harm
    /// if the node crashes before the thread resumes.
    fn add_stalls(&mut self, count: usize) {
        self.last(self.trace.len(), count / 2, &is_stall);
        for node in self.nodes.clone() {
            let crash = self.trace.iter().rposition(
                |line| matches!(line.record, Some(Record::Crashed { node: at, .. }) if at == node),
            );
            let end = crash.unwrap_or(self.trace.len());
            let mut notes = Vec::from_iter(
                (0..end).filter(|line| self.trace[*line].node == Some(node) && is_stall(&self.trace[*line])),
            );
            if crash.is_some() {
                remove_ended_stalls(self.trace, &mut notes);
            }
            self.add(notes.into_iter().rev().take(count));
        }
    }

    /// Adds the yields that shrinking has kept: the first of each step, for the last steps that have any.
    fn add_yields(&mut self) {
        let mut yields = Vec::from_iter((0..self.trace.len()).filter(|line| is_yield(&self.trace[*line])));
        yields.dedup_by_key(|line| self.trace[*line].step);
        self.add(yields.into_iter().rev().take(YIELDS_MAX));
    }

    /// Adds what power losses destroyed, and the file calls before them, which show which sync was missing or late. If
    /// the loss of the update itself is known, other files are left out.
    fn add_losses(&mut self, diagnosis: &Diagnosis, failure: &str) {
        let trace = self.trace;
        let is_crash = |line: &usize| is_lossy_crash(trace, *line);
        if diagnosis.tells_loss {
            let lost_copies = diagnosis
                .trails
                .iter()
                .flat_map(|trail| trail.nodes().into_iter().filter_map(|node| trail.loss_at(node)));
            for copy in lost_copies {
                let crash = (copy.written..=copy.gone.unwrap_or(0))
                    .rfind(|line| trace[*line].node == Some(copy.node) && is_crash(line));
                let lost = crash.into_iter().flat_map(|crash| losses(trace, crash));
                let own = lost.filter(|(_, loss)| loss.paths().any(|path| path == copy.last_path));
                self.add(own.map(|(line, _)| line).take(LINES_PER_LOSS));
            }
            return;
        }
        for line in (0..trace.len()).rev().filter(is_crash).take(LOSSES_MAX) {
            let lost = lost_files::telling_losses(trace, line, failure);
            self.add([line].into_iter().chain(lost.iter().map(|(line, _)| *line).take(LINES_PER_LOSS)));
            self.last(line, CALLS_PER_LOSS, &|call| call.node == trace[line].node && is_of_files(call));
        }
    }

    /// Adds the disk faults before line `first` that may have destroyed the update, and what became of each full disk that is shown.
    fn add_disk_faults(&mut self, diagnosis: &Diagnosis, first: usize) {
        let trace = self.trace;
        for node in self.nodes.clone().into_iter().filter(|_| diagnosis.tells_loss) {
            self.add(disk_faults::last_before(trace, node, first));
            self.add(
                diagnosis
                    .trails
                    .iter()
                    .filter_map(|it| disk_faults::earlier_power_loss(trace, it, node))
                    .flatten(),
            );
        }
        self.add(Vec::from_iter(
            self.chosen.keys().flat_map(|line| disk_faults::course_of_full_disk(trace, *line)),
        ));
    }

    /// Adds created and removed files. They reveal a compaction or a snapshot, which a server may not log.
    fn add_changes_of_names(&mut self, node: NodeId, lines: Range<usize>) {
        let trace = self.trace;
        let changes_name = |line: &usize| {
            trace[*line].node == Some(node) && file_call(&trace[*line]).is_some_and(FileCall::changes_name)
        };
        self.add(lines.rev().filter(changes_name).take(NAMES_MAX));
    }

    /// Adds the rare log lines up to the end of the `conflict`, which is a wrong answer. Without a conflict, it also
    /// adds the last lines of the clients and of the nodes that the failure is about.
    fn add_logs(&mut self, recording: &Recording, diagnosis: &Diagnosis, conflict: Option<Range<usize>>) {
        let trace = self.trace;
        let lines = conflict.clone().unwrap_or(0..self.trace.len());
        let texts = Vec::from_iter(trace[..lines.end].iter().enumerate().filter_map(|(position, line)| {
            let (TraceEvent::Print(text) | TraceEvent::Note(Note::Other(text))) = line.event()? else {
                return None;
            };
            (!self.is_repetition(position)).then_some((position, text.as_str()))
        }));
        // Single stack frames say nothing, and a violation already quotes the stack that matters.
        let texts = without_stacks(&texts);
        let first_answer = recording.history.iter().find_map(|event| match event {
            HistoryEvent::Completed { completion: Completion::Ok(_), at, .. } => Some(*at),
            _ => None,
        });
        let serving = first_answer
            .or(recording.end_of_setup)
            .map_or(0, |at| trace.partition_point(|line| line.at < at));
        let values = Vec::from_iter(
            diagnosis.trails.iter().filter(|trail| trail.value.is_some()).map(|trail| &trail.name[..]),
        );
        let rare = logs::rare_lines(&recording.trace, &texts, [serving, lines.start], &self.nodes, &values);
        self.add(rare.into_iter().take(if diagnosis.tells_loss {
            RARE_LINES_MAX / 4
        } else {
            RARE_LINES_MAX
        }));
        if conflict.is_some() {
            return;
        }
        let (nodes, count) = if self.nodes.is_empty() {
            (nodes_in(trace), PRINTS_PER_NODE / 2)
        } else {
            (self.nodes.clone(), PRINTS_PER_NODE)
        };
        for node in nodes {
            self.add(logs::last_different(
                &mut texts.iter().filter(|(line, _)| trace[*line].node == Some(node)),
                count,
            ));
        }
        self.last(trace.len(), PRINTS_OF_CLIENTS, &|line| {
            matches!(line.event(), Some(TraceEvent::ClientPrint { .. }))
        });
    }

    /// Removes the lines of an application's first start, which is the same in the runs that pass.
    fn leave_out_setup(&mut self, recording: &Recording) {
        let Some(end) = recording.end_of_setup else { return };
        let is_early = |line: &usize| self.trace[*line].at <= end;
        // Without a fault, the cause may well lie in the setup.
        let is_later_fault =
            |line: &TraceLine| end < line.at && is_fault(line) && line.record != Some(Record::Healed);
        if self.trace.iter().any(is_later_fault) || !actions(recording).is_empty() {
            let early = self.chosen.iter().filter(|(line, is_fact)| is_early(line) && !**is_fact);
            Vec::from_iter(early.map(|(line, _)| *line)).iter().for_each(|line| _ = self.chosen.remove(line));
        }
    }

    /// Removes a failed test's output. The notes already quote it, and the test's earlier attempts add nothing.
    fn leave_out_quoted_output(&mut self, report: &RunReport) {
        let Some(found) = report.violation.as_ref().filter(|found| !found.evidence.output.is_empty()) else {
            return;
        };
        let is_output = |line: &usize| {
            let line = &self.trace[*line];
            line.node == found.node && matches!(line.event(), Some(TraceEvent::Print(_)))
        };
        let lines = Vec::from_iter(self.chosen.keys().copied().filter(is_output));
        lines.iter().for_each(|line| _ = self.chosen.remove(line));
    }

    fn step(&self, line: usize, is_fact: bool, names: &[String]) -> ShownStep {
        let TraceLine { at, step: number, node, .. } = self.trace[line];
        let text = line_with_names(&self.trace[line], &logs::shown_text(&self.trace[line]), names);
        ShownStep {
            at,
            number,
            node,
            is_fact,
            text,
            message: None,
            logged: Vec::new(),
            line,
            lines: vec![line],
        }
    }
}

/// Whether a line records a fault of a host, or its repair.
fn is_fault(line: &TraceLine) -> bool {
    match line.record {
        Some(Record::Booted { .. }) => 0 < line.at.0,
        Some(record) => matches!(
            record,
            Record::Crashed { .. }
                | Record::DiskFailed { .. }
                | Record::DiskSpaceChanged { .. }
                | Record::Rotted { .. }
                | Record::Paused { .. }
                | Record::Resumed { .. }
                | Record::ClockJumped { .. }
                | Record::LinksHealed { links: 1.., .. }
                | Record::Wiped { .. }
                | Record::ShutDown { .. }
                | Record::Healed
        ),
        None => matches!(line.event(), Some(TraceEvent::Fault(_) | TraceEvent::Ended(_))),
    }
}
