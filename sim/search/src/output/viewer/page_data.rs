//! Converts a recorded run into the JSON data that the viewer's script draws.

mod key_lines;

use super::cycle::{Member, cycle};
use super::line_kinds::{Kind, kind_of_event};
use super::logs::{LogChange, Progress, log_changes, progress};
use super::packets::whole_packets;
use super::remarks::{headline_with_suspects, remarks};
use super::states::{StateChange, state_changes};
use super::why::{Order, Why};
use crate::output::artifact::{HistoryKind, HistoryRecord};
use crate::output::cut_links::{CutPeriod, cut_periods};
use crate::output::explanation::{Explanation, line_with_names, subjects_of};
use key_lines::{fault_that_matters, line_of_failure};
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::history::OperationId;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::base::workloads::{answer_words, command_words};
use seaworthy_engine::engine::report::{
    Conclusion, Fingerprint, RunReport, SCHEMA_VERSION, VERSION, Verdict,
};
use seaworthy_engine::engine::trace::arrows::{DrawnArrow, arrows};
use seaworthy_engine::engine::trace::{Record, Recording, TraceEvent, TraceLine};
use seaworthy_engine::scenarios::Scenario;
use serde::Serialize;

/// A run as a timeline. Times are nanoseconds since its start; lines of the trace are numbered from 0.
#[derive(Debug, Serialize)]
pub(super) struct PageData {
    pub(super) schema_version: u32,
    pub(super) version: &'static str,
    pub(super) scenario: String,
    pub(super) claim: String,
    /// Sentences that follow the claim. Left out if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) remarks: Vec<String>,
    /// As text, since a number in JavaScript cannot represent every seed.
    pub(super) seed: String,
    pub(super) fingerprint: Fingerprint,
    /// How the run ended.
    pub(super) verdict: Verdict,
    /// What the command concludes from that.
    pub(super) conclusion: Conclusion,
    /// Whether the run was stopped at a suspect, which may not be a real violation. Left out if false.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_of_suspect: bool,
    pub(super) headline: String,
    /// Time from which a long run is shown. Left out if all of it is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) start: Option<u64>,
    /// Time at which the run ended.
    pub(super) end: u64,
    pub(super) nodes: u64,
    pub(super) clients: u32,
    /// The line of the wrong answer, or else of the violation or missed expectation; `None` if the run did not fail.
    pub(super) focus: Option<usize>,
    pub(super) lines: Vec<Line>,
    pub(super) bands: Vec<Band>,
    pub(super) logs: Vec<LogChange>,
    /// The indexes of the entries that the failure is about. Left out if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) named_indexes: Vec<u64>,
    pub(super) progress: Vec<Progress>,
    /// Left out if the system describes no states.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) states: Vec<StateChange>,
    /// Whether the system is not a Raft. Left out if false.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) has_own_words: bool,
    /// Whether the system is a server with sockets and files. Omitted if false.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_of_server: bool,
    /// The name of each node. Left out if they have none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) services: Vec<String>,
    /// The line at which the page of an application opens. Left out for other runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) fault: Option<usize>,
    /// The lines that show only the beginning of a packet, each with its whole text. Left out if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) packets: Vec<(usize, String)>,
    pub(super) absences: Vec<Absence>,
    pub(super) cuts: Vec<CutPeriod>,
    pub(super) arrows: Vec<DrawnArrow>,
    pub(super) calls: Vec<Call>,
    /// The lines at nodes that come from a client or go to one, each with that client. Left out if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) client_lines: Vec<(usize, u32)>,
    pub(super) operations: Vec<Operation>,
    /// The position in `operations` of the one with the wrong answer.
    pub(super) wrong: Option<usize>,
    pub(super) orders: Vec<Order>,
    /// Left out unless the violation is a cycle of transactions.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) cycle: Vec<Member>,
    /// `None` if the run did not fail.
    pub(super) why: Option<Why>,
    /// The names of the clients in a recorded history. Then all times are numbers of events. `None` for a run.
    pub(super) processes: Option<Vec<String>>,
    /// For each line of a recorded history: its event in the file, if that is known. Left out for a run.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) sources: Vec<Option<Source>>,
}

/// A line of the trace: time, step, node, kind and text.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Line(
    pub(super) u64,
    pub(super) u64,
    pub(super) Option<u64>,
    pub(super) Kind,
    pub(super) String,
);

/// An event of a recorded history, quoted from its file.
#[derive(Debug, Serialize)]
pub(super) struct Source {
    /// `line 7`, or `a.csv:7` if several files are joined.
    pub(super) place: String,
    pub(super) time: Option<String>,
    pub(super) text: String,
}

/// A period in which a node had the same role and term.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Band {
    node: u64,
    from: u64,
    until: u64,
    /// Whether it outlasts the run. A period that the last step ends also has the run's end as `until`.
    is_open: bool,
    role: &'static str,
    term: u64,
    line: usize,
}

/// A period in which a node was down or paused.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Absence {
    node: u64,
    from: u64,
    until: u64,
    /// Whether it outlasts the run.
    is_open: bool,
    paused: bool,
    line: usize,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum AbsenceCause {
    Crash,
    Pause,
}

/// A message between a client and a node that arrived or was lost.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Call {
    client: u32,
    node: u64,
    /// `"request"`, `"reply"` or `"lost"`.
    what: &'static str,
    line: usize,
}

/// An operation of a client.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Operation {
    pub(super) client: u32,
    pub(super) from: u64,
    pub(super) until: u64,
    pub(super) line: usize,
    /// The line at which the operation ended; `None` if it did not.
    pub(super) end: Option<usize>,
    pub(super) outcome: Option<HistoryKind>,
    /// Empty if the application has no keys.
    pub(super) key: String,
    pub(super) command: String,
    pub(super) answer: Option<String>,
    /// Whether this is one of the operations that can't be ordered.
    pub(super) is_involved: bool,
}

impl Operation {
    /// Replaces the JSON of a server's operation by words such as `write b 7`.
    fn put_into_words(&mut self) {
        self.answer = self.answer.as_ref().map(|answer| answer_words(&self.command, answer));
        self.command = command_words(&self.command);
    }
}

impl PageData {
    pub(super) fn new(scenario: &Scenario, report: &RunReport, recording: &Recording) -> Self {
        let end =
            recording.trace.last().map_or(Time::ZERO, |line| line.at).max(Time::ZERO + report.virtual_time);
        let mut builder = PageDataBuilder::new(end);
        builder.add_trace(recording);
        builder.end_band_of_panicked_node(report);
        let needs_explanation =
            matches!(report.verdict, Verdict::Violation | Verdict::Expectation) || report.violation.is_some();
        let services = &recording.services;
        if !services.is_empty() {
            for (Line(.., text), line) in builder.lines.iter_mut().zip(&recording.trace) {
                *text = line_with_names(line, &line.text, services);
            }
        }
        let PageDataBuilder {
            lines, bands, absences, calls, client_lines, mut operations, positions, ..
        } = builder;
        let explanation = needs_explanation.then(|| Explanation::new(report, recording));
        if recording.is_of_server {
            operations.iter_mut().for_each(Operation::put_into_words);
        }
        let path = explanation.as_ref().map(|explanation| explanation.path.clone()).unwrap_or_default();
        let position = |operation| positions.get(&operation).copied();
        let involved = explanation.iter().flat_map(|explanation| &explanation.operations);
        let involved: Vec<usize> = involved.copied().filter_map(position).collect();
        involved.iter().for_each(|position| operations[*position].is_involved = true);
        let wrong = involved.first().map(|position| &operations[*position]);
        let orders = report.evidence().orders.iter();
        let cycle = cycle(&report.evidence().cycle, &|number| position(OperationId(number as u64)));
        Self {
            schema_version: SCHEMA_VERSION,
            version: VERSION,
            scenario: report.scenario.clone(),
            claim: scenario.claim.clone(),
            remarks: remarks(scenario, recording, operations.iter().map(|operation| operation.client)),
            seed: report.seed.to_string(),
            fingerprint: Fingerprint(report.fingerprint),
            verdict: report.verdict,
            conclusion: report.findings().conclusion(),
            is_of_suspect: report.violation.as_ref().is_some_and(|found| found.property == Property::SUSPECT),
            headline: headline_with_suspects(report),
            start: recording.omitted.until.map(|until| until.0),
            end: end.0,
            nodes: scenario.cluster.servers(),
            clients: operations.iter().map(|operation| operation.client).max().unwrap_or(0),
            focus: if needs_explanation { line_of_failure(report, recording, wrong) } else { None },
            fault: fault_that_matters(recording, &lines, explanation.as_ref()),
            packets: whole_packets(recording),
            lines,
            bands,
            logs: log_changes(recording),
            named_indexes: subjects_of(report, recording).entries.iter().map(|entry| entry.index.0).collect(),
            progress: progress(recording),
            states: state_changes(recording),
            has_own_words: recording.has_system_text,
            is_of_server: recording.is_of_server,
            services: services.clone(),
            absences,
            cuts: cut_periods(&recording.trace, end),
            arrows: arrows(&recording.trace)
                .iter()
                .map(|arrow| arrow.drawn(recording.has_system_text).with_names(services))
                .collect(),
            calls,
            client_lines,
            operations,
            wrong: involved.first().copied(),
            orders: orders.filter_map(|order| order.renamed(position)).map(Order::from).collect(),
            cycle,
            why: explanation.map(|explanation| Why::new(explanation, path, recording)),
            processes: None,
            sources: Vec::new(),
        }
    }
}

/// Builds the data from the trace, line by line.
struct PageDataBuilder {
    end: Time,
    lines: Vec<Line>,
    bands: Vec<Band>,
    absences: Vec<Absence>,
    calls: Vec<Call>,
    client_lines: Vec<(usize, u32)>,
    operations: Vec<Operation>,
    /// Position of the current band of each node that is up.
    current_band: SortedMap<u64, usize>,
    /// Position of the current absence of each node that is down or paused.
    current_absence: SortedMap<u64, usize>,
    /// Positions of the operations.
    positions: SortedMap<OperationId, usize>,
}

impl PageDataBuilder {
    fn new(end: Time) -> Self {
        Self {
            end,
            lines: Vec::new(),
            bands: Vec::new(),
            absences: Vec::new(),
            calls: Vec::new(),
            client_lines: Vec::new(),
            operations: Vec::new(),
            current_band: SortedMap::new(),
            current_absence: SortedMap::new(),
            positions: SortedMap::new(),
        }
    }

    fn add_trace(&mut self, recording: &Recording) {
        let mut history = HistoryRecord::all(&recording.history);
        for line in &recording.trace {
            match (&line.record, line.node) {
                (Some(record), _) => self.record(line, record),
                // The lines of clients correspond to the events of the history, in the same order.
                (None, None) => self.client(line, history.next()),
                (None, Some(node)) => self.described(line, node),
            }
        }
    }

    /// Adds a line of the trace that has a record.
    fn record(&mut self, traced: &TraceLine, record: &Record) {
        let at = traced.at;
        let kind = match *record {
            Record::Sent { .. }
            | Record::Duplicated { .. }
            | Record::Delivered { .. }
            | Record::Selected { .. }
            | Record::Copied { .. }
            | Record::Lost { .. } => Kind::Message,
            Record::Timeout { .. } | Record::Campaign { .. } => Kind::Timer,
            Record::Became { node, term, role } => {
                self.start_band(node, at, role, term.0);
                Kind::Role
            }
            Record::Committed { .. } | Record::Applied { .. } | Record::Stepped { .. } => Kind::Log,
            Record::Synced { .. } => Kind::Disk,
            Record::RequestDelivered { client, node } => {
                self.add_call(client.0, node, "request");
                Kind::Client
            }
            Record::ReplyDelivered { client, node } => {
                self.add_call(client.0, node, "reply");
                Kind::Client
            }
            Record::CallLost { client, node } => {
                self.add_call(client.0, node, "lost");
                Kind::Client
            }
            Record::Booted { .. }
            | Record::Resumed { .. }
            | Record::LinksHealed { .. }
            | Record::Release
            | Record::Healed => {
                self.repair(at, record);
                Kind::Repair
            }
            _ => {
                self.fault(at, record);
                Kind::Fault
            }
        };
        self.line(traced, kind);
    }

    /// Adds a node's line that has only text, and no structured record.
    fn described(&mut self, traced: &TraceLine, node: NodeId) {
        if let Some(client) = traced.event().and_then(TraceEvent::client) {
            self.client_lines.push((self.lines.len(), client));
            if client != 0 && matches!(traced.event(), Some(TraceEvent::Asked(_))) {
                self.add_call(client, node, "request");
            }
        }
        self.line(traced, traced.event().map_or(Kind::Message, kind_of_event));
    }

    /// Adds the effect of a fault.
    fn fault(&mut self, at: Time, record: &Record) {
        match *record {
            Record::Crashed { node, .. } => {
                self.end_absence(node, at);
                self.end_band(node, at);
                self.start_absence(node, at, AbsenceCause::Crash);
            }
            Record::Paused { node } => self.start_absence(node, at, AbsenceCause::Pause),
            _ => {}
        }
    }

    /// Adds the effect of a repair.
    fn repair(&mut self, at: Time, record: &Record) {
        match *record {
            Record::Booted { node, hard_state, .. } => {
                self.end_absence(node, at);
                self.start_band(node, at, Role::Follower, hard_state.term.0);
            }
            Record::Resumed { node } => self.end_absence(node, at),
            _ => {}
        }
    }

    /// Adds the start or the end of a client's operation.
    fn client(&mut self, traced: &TraceLine, event: Option<HistoryRecord>) {
        let line = self.lines.len();
        if let Some(event) = event {
            match self.positions.get(&OperationId(event.op)).copied() {
                // The operation has already begun, so this event ends it.
                Some(position) => {
                    let operation = &mut self.operations[position];
                    operation.until = traced.at.0;
                    operation.end = Some(line);
                    operation.outcome = Some(event.kind);
                    operation.answer = event.answer;
                }
                None => {
                    self.positions.insert(OperationId(event.op), self.operations.len());
                    self.operations.push(Operation {
                        client: event.process,
                        from: traced.at.0,
                        until: self.end.0,
                        line,
                        end: None,
                        outcome: None,
                        key: event.key,
                        command: event.command,
                        answer: None,
                        is_involved: false,
                    });
                }
            }
        }
        self.line(traced, Kind::Client);
    }

    /// Closes the band of a node that panicked. The run ends before a trace line can record that.
    fn end_band_of_panicked_node(&mut self, report: &RunReport) {
        let panic = report.violation.as_ref().filter(|found| found.property == Property::NoPanic);
        if let Some(node) = panic.and_then(|found| found.node) {
            self.end_band(node, self.end);
        }
    }

    fn add_call(&mut self, client: u32, node: NodeId, what: &'static str) {
        self.calls.push(Call { client, node: node.get(), what, line: self.lines.len() });
    }

    fn start_band(&mut self, node: NodeId, at: Time, role: Role, term: u64) {
        self.end_band(node, at);
        self.current_band.insert(node.get(), self.bands.len());
        self.bands.push(Band {
            node: node.get(),
            from: at.0,
            until: self.end.0,
            is_open: true,
            role: role.name(),
            term,
            line: self.lines.len(),
        });
    }

    fn end_band(&mut self, node: NodeId, at: Time) {
        if let Some(band) = self.current_band.remove(&node.get()) {
            self.bands[band].until = at.0;
            self.bands[band].is_open = false;
        }
    }

    fn start_absence(&mut self, node: NodeId, at: Time, cause: AbsenceCause) {
        self.current_absence.insert(node.get(), self.absences.len());
        self.absences.push(Absence {
            node: node.get(),
            from: at.0,
            until: self.end.0,
            is_open: true,
            paused: cause == AbsenceCause::Pause,
            line: self.lines.len(),
        });
    }

    fn end_absence(&mut self, node: NodeId, at: Time) {
        if let Some(absence) = self.current_absence.remove(&node.get()) {
            self.absences[absence].until = at.0;
            self.absences[absence].is_open = false;
        }
    }

    fn line(&mut self, traced: &TraceLine, kind: Kind) {
        let node = traced.node.map(NodeId::get);
        self.lines.push(Line(traced.at.0, traced.step, node, kind, traced.text.clone()));
    }
}
