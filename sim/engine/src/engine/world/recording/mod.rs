//! Passes everything that happens to the judge, the trace and the history.

pub(super) mod descriptions;
mod limit;

use super::{Nodes, Options, Stop, World};
use crate::base::cluster::node_sets::only;
use crate::base::cluster::version::Version;
use crate::base::history::{CommandText, HistoryEvent, RecordedEvent};
use crate::base::time::Time;
use crate::checking::Observation;
use crate::engine::judging::Judge;
use crate::engine::network::Owner;
use crate::engine::specification::{Specification, TextForm};
use crate::engine::trace::{
    AppliedAction, Detail, NodeStart, Omitted, PlacedDetail, Record, RecordingLimit, Trace,
};
use crate::interface::custom_property::ActiveFault;
use crate::interface::replica::{Firing, Replica};
use crate::scenarios::model::Action;
use seaworthy_core::Application;
use seaworthy_core::types::NodeId;

type Command<R> = <<R as Replica>::Application as Application>::Command;

/// The recipients of all facts and records. They never influence the run.
pub struct Observers<R: Replica> {
    /// A copy of the world's time, for timestamps.
    pub(super) now: Time,
    pub steps: u64,
    pub judge: Judge<R>,
    pub(super) text: TextForm<R::Application>,
    key: fn(&Command<R>) -> String,
    pub trace: Trace,
    /// The events of clients; `None` unless the run is recorded.
    pub history: Option<Vec<RecordedEvent>>,
    /// The applied actions; `None` unless the run is recorded.
    pub(super) actions: Option<Vec<AppliedAction>>,
    /// The firings of fault points; empty unless the run is recorded.
    pub(super) firings: Vec<Firing>,
    /// The starts of nodes, with their versions; empty unless the run is recorded and has an old version.
    pub(super) starts: Vec<NodeStart>,
    /// The details for explanations; `None` unless the run is recorded.
    pub(super) details: Option<Vec<PlacedDetail>>,
    /// The limit on the recording's size; `None` if all of it is kept.
    pub limit: Option<RecordingLimit>,
    pub(super) omitted: Omitted,
}

impl<R: Replica> Observers<R> {
    pub(super) fn new(
        judge: Judge<R>,
        specification: &Specification<R::Application>,
        Options { record, details, .. }: Options,
    ) -> Self {
        Self {
            now: Time::ZERO,
            steps: 0,
            judge,
            text: specification.text.clone(),
            key: specification.key,
            trace: Trace::new(record),
            history: record.then(Vec::new),
            actions: record.then(Vec::new),
            details: (record && details).then(Vec::new),
            firings: Vec::new(),
            starts: Vec::new(),
            limit: None,
            omitted: Omitted::default(),
        }
    }

    #[inline(always)]
    pub(super) fn observe(&mut self, fact: &Observation<'_>) -> Result<(), Stop> {
        if self.details.is_some() {
            self.add_detail_of(fact.clone());
        }
        self.judge.observe(fact)
    }

    /// Counts the step in which a node handles its input.
    #[inline(always)]
    pub(super) fn begin_step(&mut self, node: NodeId) {
        self.steps += 1;
        if self.history.is_some() {
            self.trace.begin_step(self.now, self.steps, node);
        }
    }

    /// See [`Judge::touch`].
    pub fn touch(&mut self, node: NodeId) {
        self.judge.touch(only(node), self.now);
    }

    /// Notes a fault that may be over before the event is.
    pub fn note_fault(&mut self, fault: ActiveFault) {
        self.judge.note_fault(fault, self.now);
    }

    #[inline]
    pub fn note(&mut self, record: Record) {
        self.trace.note(self.now, self.steps, record);
    }

    /// Like `note`, but inlined, for a kind of record that most steps produce.
    #[inline(always)]
    pub(super) fn note_frequent(&mut self, record: Record) {
        self.trace.note_inlined(self.now, self.steps, record);
    }

    /// Takes the fact by value, so that the caller's copy can stay in registers.
    #[cold]
    #[inline(never)]
    fn add_detail_of(&mut self, fact: Observation<'_>) {
        self.add_detail(|| Detail::of(&fact));
    }

    /// Records a detail. It is only made if the run is recorded.
    #[inline(always)]
    pub fn note_detail(&mut self, make: impl FnOnce() -> Detail) {
        if self.details.is_some() {
            self.add_detail(|| Some(make()));
        }
    }

    #[cold]
    #[inline(never)]
    fn add_detail(&mut self, make: impl FnOnce() -> Option<Detail>) {
        if let (Some(details), Some(detail)) = (&mut self.details, make()) {
            self.trace.value_bytes += detail.entry_bytes();
            details.push(PlacedDetail {
                lines_before: self.trace.line_count(),
                at: self.now,
                step: self.steps,
                detail,
            });
        }
    }

    /// Adds the version to the start of a node, which is the last record.
    #[cold]
    pub(super) fn note_version(&mut self, node: NodeId, version: Version) {
        self.trace.note_bytes(&[version as u8]);
        if self.history.is_some() {
            self.trace.add_to_line(&format_args!(", as {version}"));
            self.starts.push(NodeStart { at: self.now, node, version });
        }
    }

    /// Records an action that is about to be applied.
    pub(super) fn record_action(&mut self, owner: Owner, action: &Action) {
        self.note_detail(|| Detail::Action);
        if let Some(actions) = &mut self.actions {
            actions.push(AppliedAction { at: self.now, owner, action: action.clone() });
        }
    }

    pub fn record_client_event(
        &mut self,
        event: &HistoryEvent<Command<R>, <R::Application as Application>::Answer>,
    ) {
        if let Some(history) = &mut self.history {
            let text =
                |command: &_| CommandText { key: (self.key)(command), text: (self.text.command)(command) };
            history.push(event.map(text, self.text.answer));
        }
        let recorded = self.history.as_ref().and_then(|history| history.last());
        self.trace.note_client(self.steps, event, recorded);
    }

    pub fn command_text(&self, command: &Command<R>) -> CommandText {
        CommandText { key: (self.key)(command), text: (self.text.command)(command) }
    }
}
