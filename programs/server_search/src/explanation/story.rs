//! Chooses the lines of a server's trace that its report shows.

use super::actions::actions;
use super::diagnosis::Diagnosis;
use super::exit_loops::ExitLoop;
use super::lines::{file_call, is_lossy_crash, is_of_files, losses, nodes_in};
use super::operations::Operation;
use super::stalls::{is_stall, is_yield, remove_ended_stalls};
use super::trail::CopyLife;
use super::{data_path, disk_faults, logs, lost_files};
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::history::{Completion, HistoryEvent};
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::{
    Detail, FileCall, Note, Record, Recording, TestEvent, TraceEvent, TraceLine,
};
use seaworthy_log_parsers::without_stacks;
use seaworthy_search::output::explanation::{ShownStep, line_with_names};
use seaworthy_server_run::recording::{Needs, ServerRecording};
use seaworthy_shared_types::TestKind;
use std::collections::BTreeSet;
use std::ops::Range;

/// The most lines of each kind. The last ones before the failure are shown.
const FAULTS_MAX: usize = 24;
const STALLS_MAX: usize = 10;
const YIELDS_MAX: usize = 3;
const LEADERS_MAX: usize = 3;
const NAMES_MAX: usize = 6;
const RARE_LINES_MAX: usize = 18;
const PRINTS_PER_NODE: usize = 4;
const PRINTS_OF_CLIENTS: usize = 2;

/// How many of the last destructive power losses are shown, with how many lost changes and preceding file calls each.
const LOSSES_MAX: usize = 3;
const LINES_PER_LOSS: usize = 5;
const CALLS_PER_LOSS: usize = 4;

/// The trace lines chosen so far, each with whether it is one of the failure's key facts.
pub(super) struct Story<'a> {
    trace: &'a [TraceLine],
    chosen: SortedMap<usize, bool>,
    /// The nodes that the failure is about.
    nodes: BTreeSet<NodeId>,
    loops: Vec<ExitLoop>,
}

impl<'a> Story<'a> {
    pub(super) fn new(trace: &'a [TraceLine], nodes: BTreeSet<NodeId>, loops: Vec<ExitLoop>) -> Self {
        Self { trace, chosen: SortedMap::new(), nodes, loops }
    }

    /// Adds the lines that show the failure itself, and the path of its data.
    pub(super) fn add_evidence(
        &mut self,
        report: &RunReport,
        recording: &Recording,
        diagnosis: &Diagnosis,
        operations: &[Operation],
    ) {
        let (_, lines_of_path) = data_path::data_path(self.trace, &diagnosis.trails, operations);
        self.add(diagnosis.lines.iter().copied().chain(lines_of_path));
        self.add_operations(operations);
        self.add_disagreement(recording);
        self.add_late_answer(report.evidence().late_answer_at);
    }

    /// Adds the lines that may show the cause: faults before the line `end_of_causes`, stalls, elections, files and logs.
    pub(super) fn add_circumstances(
        &mut self,
        report: &RunReport,
        recording: &Recording,
        diagnosis: &Diagnosis,
        operations: &[Operation],
        end_of_causes: usize,
    ) {
        let trace = self.trace;
        let conflict_start = operations.iter().map(|operation| operation.began).min().unwrap_or(0);
        // A fault before an update did not cause its loss, unless shrinking kept that fault or it harmed the disk.
        let since =
            if diagnosis.tells_loss && !recording.is_shrunk { trace[conflict_start].at } else { Time::ZERO };
        self.add_last(end_of_causes.min(trace.len()), FAULTS_MAX, &|line| since <= line.at && is_fault(line));
        self.add_disk_faults(diagnosis, conflict_start);
        self.add_scheduling(recording.is_shrunk, diagnosis, operations);
        self.add_last(trace.len(), LEADERS_MAX, &|line| {
            matches!(line.record, Some(Record::Became { role: Role::Leader, .. }))
        });
        if ServerRecording::of(recording).needs != Needs::NoFault {
            self.add_losses(diagnosis, report.violation.as_ref().map_or("", |found| &found.detail));
        }
        let wrong_answer = operations.first().and_then(Operation::answered);
        if let Some((line, node)) = wrong_answer
            && !diagnosis.trails.is_empty()
        {
            self.add_changes_of_names(node, conflict_start..line);
        }
        self.add_logs(recording, diagnosis, wrong_answer.map(|(line, _)| conflict_start..line));
        self.add_operations(&super::operations::operations(
            recording,
            report.evidence().unanswered.as_slice(),
        ));
    }

    /// One step for each chosen line. `names` are those of the services.
    pub(super) fn steps(&self, names: &[String]) -> Vec<ShownStep> {
        self.chosen.iter().map(|(line, is_fact)| self.step(*line, *is_fact, names)).collect()
    }

    /// Adds the last `count` lines before `end` that are wanted, apart from the repetitions of an exit loop.
    fn add_last(&mut self, end: usize, count: usize, is_wanted: &dyn Fn(&TraceLine) -> bool) {
        let is_candidate = |line: &usize| is_wanted(&self.trace[*line]) && !self.is_repetition(*line);
        let found = Vec::from_iter((0..end).rev().filter(is_candidate).take(count));
        self.add(found);
    }

    fn is_repetition(&self, line: usize) -> bool {
        self.loops.iter().any(|exit_loop| exit_loop.repeats(self.trace, line))
    }

    fn add(&mut self, lines: impl IntoIterator<Item = usize>) {
        // A line that is already a fact stays one.
        for line in lines {
            self.chosen.get_or_default(line);
        }
    }

    fn add_facts(&mut self, lines: impl IntoIterator<Item = usize>) {
        for line in lines {
            self.chosen.insert(line, true);
        }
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
    pub(super) fn add_failed_command(&mut self) -> Option<(&'a str, usize)> {
        let trace = self.trace;
        let end = trace.iter().rposition(|line| matches!(line.event(), Some(TraceEvent::Test(_))))?;
        let TraceEvent::Test(TestEvent::Ended { id, command, code: Some(1..) }) = trace[end].event()? else {
            return None;
        };
        if TestKind::of(command)? == TestKind::Suite {
            return None;
        }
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
        self.add_last(self.trace.len(), count / 2, &is_stall);
        for node in self.nodes.clone() {
            let trace = self.trace;
            let is_own_crash = |line: &TraceLine| matches!(line.record, Some(Record::Crashed { node: crashed, .. }) if crashed == node);
            let is_own_stall = |line: &usize| trace[*line].node == Some(node) && is_stall(&trace[*line]);
            let crash = trace.iter().rposition(is_own_crash);
            let mut stalls = Vec::from_iter((0..crash.unwrap_or(trace.len())).filter(is_own_stall));
            if crash.is_some() {
                remove_ended_stalls(trace, &mut stalls);
            }
            self.add(stalls.into_iter().rev().take(count));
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
            for trail in &diagnosis.trails {
                for copy in trail.nodes().into_iter().filter_map(|node| trail.loss_at(node)) {
                    self.add_loss_of(copy);
                }
            }
            return;
        }
        for line in (0..trace.len()).rev().filter(is_crash).take(LOSSES_MAX) {
            let lost = lost_files::telling_losses(trace, line, failure);
            self.add([line].into_iter().chain(lost.iter().map(|(line, _)| *line).take(LINES_PER_LOSS)));
            self.add_last(line, CALLS_PER_LOSS, &|call| call.node == trace[line].node && is_of_files(call));
        }
    }

    /// Adds what the last power loss before the end of `copy` did to its file.
    fn add_loss_of(&mut self, copy: &CopyLife) {
        let trace = self.trace;
        let is_own_crash =
            |line: &usize| trace[*line].node == Some(copy.node) && is_lossy_crash(trace, *line);
        let Some(crash) = (copy.written..=copy.gone.unwrap_or(0)).rfind(is_own_crash) else { return };
        let of_file =
            losses(trace, crash).filter(|(_, loss)| loss.paths().any(|path| path == copy.last_path));
        self.add(of_file.map(|(line, _)| line).take(LINES_PER_LOSS));
    }

    /// Adds the disk faults before the line `conflict_start` that may have destroyed the update, and what became of each
    /// full disk that is shown.
    fn add_disk_faults(&mut self, diagnosis: &Diagnosis, conflict_start: usize) {
        let trace = self.trace;
        if diagnosis.tells_loss {
            for node in self.nodes.clone() {
                self.add(disk_faults::last_before(trace, node, conflict_start));
                for trail in &diagnosis.trails {
                    self.add(disk_faults::earlier_power_loss(trace, trail, node).unwrap_or_default());
                }
            }
        }
        let sequels = Vec::from_iter(
            self.chosen.keys().flat_map(|line| disk_faults::course_of_full_disk(trace, *line)),
        );
        self.add(sequels);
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
        let lines = conflict.clone().unwrap_or(0..trace.len());
        let all_texts = self.log_texts(lines.end);
        // Single stack frames say nothing, and a violation already quotes the stack that matters.
        let texts = without_stacks(&all_texts);
        let first_answer = recording.history.iter().find_map(|event| match event {
            HistoryEvent::Completed { completion: Completion::Ok(_), at, .. } => Some(*at),
            _ => None,
        });
        let end_of_startup = first_answer.or(recording.end_of_setup);
        let serving = end_of_startup.map_or(0, |at| trace.partition_point(|line| line.at < at));
        let values = Vec::from_iter(
            diagnosis.trails.iter().filter(|trail| trail.value.is_some()).map(|trail| &trail.name[..]),
        );
        let rare = logs::rare_lines(&recording.trace, &texts, [serving, lines.start], &self.nodes, &values);
        let rare_max = if diagnosis.tells_loss { RARE_LINES_MAX / 4 } else { RARE_LINES_MAX };
        self.add(rare.into_iter().take(rare_max));
        if conflict.is_none() {
            self.add_last_prints(&texts);
        }
    }

    /// The position and the text of each log line before `end`, apart from the repetitions of an exit loop.
    fn log_texts(&self, end: usize) -> Vec<(usize, &'a str)> {
        let trace = self.trace;
        let mut texts = Vec::new();
        for (position, line) in trace[..end].iter().enumerate() {
            if let Some(TraceEvent::Print(text) | TraceEvent::Note(Note::Other(text))) = line.event()
                && !self.is_repetition(position)
            {
                texts.push((position, text.as_str()));
            }
        }
        texts
    }

    /// Adds the last lines of the clients, and of the nodes that the failure is about, or else of all nodes.
    fn add_last_prints(&mut self, texts: &[(usize, &str)]) {
        let trace = self.trace;
        let (nodes, count) = if self.nodes.is_empty() {
            (nodes_in(trace), PRINTS_PER_NODE / 2)
        } else {
            (self.nodes.clone(), PRINTS_PER_NODE)
        };
        for node in nodes {
            let mut own = texts.iter().filter(|(line, _)| trace[*line].node == Some(node));
            self.add(logs::last_different(&mut own, count));
        }
        self.add_last(trace.len(), PRINTS_OF_CLIENTS, &|line| {
            matches!(line.event(), Some(TraceEvent::ClientPrint { .. }))
        });
    }

    /// Removes the lines of an application's first start, which is the same in the runs that pass.
    pub(super) fn leave_out_setup(&mut self, recording: &Recording) {
        let Some(end) = recording.end_of_setup else { return };
        let trace = self.trace;
        // Keep them if no fault follows, because the cause may then well lie in the setup.
        let is_later_fault =
            |line: &TraceLine| end < line.at && is_fault(line) && line.record != Some(Record::Healed);
        if trace.iter().any(is_later_fault) || !actions(recording).is_empty() {
            self.chosen.retain(|line, is_fact| *is_fact || end < trace[*line].at);
        }
    }

    /// Removes a failed test's output. The notes already quote it, and the test's earlier attempts add nothing.
    pub(super) fn leave_out_quoted_output(&mut self, report: &RunReport) {
        let Some(found) = report.violation.as_ref().filter(|found| !found.evidence.output.is_empty()) else {
            return;
        };
        let trace = self.trace;
        let is_output =
            |line: &TraceLine| line.node == found.node && matches!(line.event(), Some(TraceEvent::Print(_)));
        self.chosen.retain(|line, _| !is_output(&trace[*line]));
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
pub(super) fn is_fault(line: &TraceLine) -> bool {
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
