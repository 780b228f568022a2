//! Groups the lines and the details of a recording into steps, and links each step to its cause.

mod writes;

use super::steps::{Caller, Effect, Fate, Input, Node, OperationSteps, Served, Step, Steps, TextWrite};
use crate::output::cut_links::cut_periods;
use seaworthy_core::types::{NodeId, Term, Token};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::history::{ClientId, HistoryEvent, OperationId, RecordedEvent};
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::trace::arrows::sending_lines;
use seaworthy_engine::engine::trace::bracketed_text::RequestId;
use seaworthy_engine::engine::trace::waiting_messages::WaitingMessages;
use seaworthy_engine::engine::trace::{
    AppliedAction, Detail, MessageLabel, NodeSoFar, Record, Recording, ReplyNotation, TraceEvent, Write,
    WrittenLog,
};
use seaworthy_engine::interface::replica::MessageFacts;
use std::collections::{BTreeMap, VecDeque};
use std::slice::Iter;

impl<'a> Steps<'a> {
    pub(super) fn new(recording: &'a Recording, end: Time) -> Self {
        let trace = &recording.trace;
        let mut grouping = Grouping {
            run: Steps {
                recording,
                steps: Vec::new(),
                nodes: SortedMap::new(),
                operations: SortedMap::new(),
                cuts: cut_periods(trace, end),
                end,
                replies: ReplyNotation::of(trace),
                has_system_text: recording.has_system_text,
                lacks_sessions: recording.lacks_sessions,
                shows_raft_state: false,
                shows_writes: false,
            },
            at: Time::ZERO,
            number: 0,
            line: 0,
            actions: recording.applied.iter(),
            history: recording.history.iter(),
            sending_lines: sending_lines(trace),
            pending: Pending::default(),
        };
        let mut details = recording.details.iter().peekable();
        for line in 0..=trace.len() {
            while let Some(placed) = details.next_if(|placed| placed.lines_before <= line) {
                grouping.at = placed.at;
                grouping.number = placed.step;
                grouping.detail(&placed.detail);
            }
            let Some(traced) = trace.get(line) else { break };
            grouping.at = traced.at;
            grouping.number = traced.step;
            grouping.line = line;
            match (traced.event(), traced.node) {
                (Some(TraceEvent::End(text)), Some(node)) => {
                    grouping.node(node).end_texts.push(text);
                    continue;
                }
                (Some(TraceEvent::Write(_) | TraceEvent::State(_)), _) => {
                    grouping.claim_line();
                    continue;
                }
                _ => {}
            }
            match traced.record {
                Some(record) => grouping.record(record, &traced.text),
                None if traced.node.is_some() => grouping.node_line(traced.node, &traced.text),
                None => grouping.client_line(&traced.text),
            }
        }
        grouping.run
    }
}

/// The state of the single pass that turns a recording into [`Steps`].
struct Grouping<'a> {
    run: Steps<'a>,
    /// Time, step and line of the current event.
    at: Time,
    number: u64,
    line: usize,
    actions: Iter<'a, AppliedAction>,
    history: Iter<'a, RecordedEvent>,
    /// For the line at which a message arrives or is lost, the line at which it was sent.
    sending_lines: Vec<Option<usize>>,
    pending: Pending,
}

/// The index of a step, and the index of one of that step's effects.
type EffectPlace = (usize, usize);

/// The step at which a request arrived, and the one that replied to it.
struct RequestSteps {
    arrived: usize,
    replied: Option<usize>,
}

/// Earlier events that later ones refer to.
#[derive(Default)]
struct Pending {
    /// Messages, by the line at which they were sent.
    sent: BTreeMap<usize, EffectPlace>,
    /// For each node, the messages that wait for its disk, with their places.
    held: SortedMap<NodeId, WaitingMessages>,
    /// For each node, the steps of its writes that are not durable.
    writes: SortedMap<NodeId, VecDeque<usize>>,
    /// The step in which each node last crashed.
    crashes: SortedMap<NodeId, usize>,
    /// Each client's operation in progress.
    operations: SortedMap<ClientId, OperationId>,
    callers: SortedMap<Token, Caller>,
    requests: SortedMap<Token, RequestSteps>,
    /// The reply that has arrived in the current step.
    reply: Option<Token>,
}

impl<'a> Grouping<'a> {
    /// Handles a structured record of the trace, which either begins a step or adds to the current one.
    fn record(&mut self, record: Record, text: &'a str) {
        let node = record.node();
        match record {
            Record::Sent { message, .. } => return self.sent(message, Fate::Left),
            Record::Duplicated { .. } => {
                // A copy belongs to the same effect as its original, which was sent on the line before.
                if let Some(&original) = self.pending.sent.get(&(self.line - 1)) {
                    self.pending.sent.insert(self.line, original);
                }
                return;
            }
            Record::Lost { message, cause } => {
                return match self.sending() {
                    // The original of a lost copy may well have arrived.
                    Some((line, _)) if self.is_duplicate(line) => {}
                    Some((_, place)) => self.set_fate(place, Fate::Lost(cause)),
                    None => self.sent(message, Fate::Lost(cause)),
                };
            }
            Record::CallLost { .. } => return,
            Record::Delivered { message } => self.delivered(message, text),
            Record::Timeout { .. } => {
                let early_by = self.run.take_way_to_timeout(node, self.at);
                self.begin(node, Input::Timeout, text);
                self.current().early_by = early_by;
            }
            Record::Campaign { .. } | Record::Instructed { .. } => self.begin(node, Input::Local, text),
            Record::RequestDelivered { .. } => self.begin(node, Input::Request(None), text),
            Record::ReplyDelivered { .. } => self.begin(None, Input::Client, text),
            Record::Synced { node, .. } => self.continue_sync(node),
            Record::Crashed { node, .. } => self.crashed(node, text),
            Record::Booted { node, .. } | Record::Refused { node, .. } => {
                self.begin(Some(node), Input::Boot, text);
                self.current().cause = self.pending.crashes.remove(&node);
            }
            Record::Paused { node } | Record::Resumed { node } => {
                self.node(node).is_paused = matches!(record, Record::Paused { .. });
                self.begin(Some(node), Input::Fault, text);
            }
            Record::DiskFailed { .. }
            | Record::DiskSpaceChanged { .. }
            | Record::Rotted { .. }
            | Record::ClockJumped { .. }
            | Record::Wiped { .. }
            | Record::BackedUp { .. }
            | Record::BackupRestored { .. }
            | Record::ShutDown { .. }
            | Record::Clogged { .. }
            | Record::Unclogged
            | Record::LinksHealed { .. }
            | Record::Healed => self.begin(node, Input::Fault, text),
            // The scenario action that caused these has its own step, with a more informative text.
            Record::Cut { .. }
            | Record::Fault { .. }
            | Record::Hold
            | Record::Release
            | Record::Selected { .. }
            | Record::Copied { .. }
            | Record::CrashPointSet { .. }
            | Record::KillPointSet { .. }
            | Record::LossChanged { .. }
            | Record::DuplicateChanged { .. }
            | Record::LatencyChanged => {}
            // The state after the step shows these.
            Record::Became { .. } | Record::Committed { .. } | Record::Stepped { .. } => {}
            Record::Applied { id, executed, .. } => self.add(Effect::Applied { id, executed, request: None }),
        }
        self.claim_line();
    }

    /// Handles a detail that the recording holds beside the trace lines.
    fn detail(&mut self, detail: &'a Detail) {
        match *detail {
            Detail::Action => {
                if let Some(applied) = self.actions.next().filter(|applied| applied.action.text().is_some()) {
                    self.begin(None, Input::Action(&applied.action), "");
                }
            }
            Detail::Content(ref text) => {
                if let Input::Message { content, .. } = &mut self.current().input {
                    *content = text;
                }
            }
            Detail::Label(label) => self.set_label(label),
            Detail::Booted { node, snapshot, ref entries } => {
                let log = WrittenLog::new(snapshot, entries);
                *self.node(node) =
                    Node { is_up: true, log: log.clone(), durable_log: log.clone(), ..Node::default() };
                self.add(Effect::Loaded(log));
            }
            Detail::Wrote(node, ref write) => self.wrote(node, write),
            Detail::Durable(node, ref write) => self.durable(node, write),
            Detail::WriteText { node, ref text, ref requests } => {
                self.wrote_text(node, TextWrite { text, requests, removed: Vec::new(), is_lost: false });
            }
            Detail::Disk { node, is_write: true, ref removed, .. } => {
                self.text_write_is_durable(node, removed)
            }
            Detail::Disk { .. } | Detail::Data(_) | Detail::SupervisedExit(_) => {}
            Detail::Disagreement(ref disagreement) => self.run.add_disagreement(disagreement),
            Detail::SoFar(node, ref state) => self.resume(node, state),
            Detail::StateText(node, ref text) => {
                self.node(node).state_text = text;
                self.current().state_text_after = text;
            }
            Detail::Held(message) => {
                let (step, effect) = self.add_and_locate(Effect::Sent {
                    message,
                    waited: true,
                    fate: Fate::Held,
                    label: None,
                });
                self.pending.held.get_or_default(message.from).insert(&message, (step as u64, effect));
            }
            Detail::Forbidden(message) => self.sent_forbidden(message),
            Detail::AppliedRequest(session, sequence) => {
                if let Some(Effect::Applied { request, .. }) = self.current().effects.last_mut() {
                    *request = Some((session, sequence));
                }
            }
            Detail::WorkFinished(node) => self.begin(Some(node), Input::Local, ""),
            Detail::State(ref view) => {
                self.run.shows_raft_state |= Term::ZERO < view.term && !self.run.has_system_text;
                self.node(view.node).view = Some(view);
                self.current().after = Some(view);
                self.current().number = self.number;
            }
            Detail::RequestSent(client, token) => {
                let operation = self.pending.operations.get(&client).copied();
                self.pending.callers.insert(token, Caller { client, operation });
            }
            Detail::RequestArrived(token, asks) => {
                self.pending.requests.insert(token, RequestSteps { arrived: self.position(), replied: None });
                self.current().input =
                    Input::Request(self.pending.callers.get(&token).map(|caller| (*caller, asks)));
            }
            Detail::ReplySent { token, ref refusal } => self.replied(token, refusal.as_deref()),
            Detail::ReplyArrived(token) => {
                self.pending.reply = Some(token);
                self.current().cause = self.pending.requests.get(&token).and_then(|request| request.replied);
            }
        }
    }

    /// Restores a node's state from the part of the run that the recording leaves out.
    fn resume(&mut self, node: NodeId, state: &'a NodeSoFar) {
        self.run.shows_writes |= 0 < state.log.last().index.0;
        let node = self.node(node);
        node.is_up = state.is_up;
        node.view = state.view.as_deref().filter(|_| state.is_up);
        node.log = state.log.clone();
        node.durable_log = state.durable_log.clone();
        node.omitted_writes = state.pending_writes;
        node.omitted_texts = state.pending_texts;
        node.state_text = state.state_text.as_deref().unwrap_or_default();
    }

    /// Handles a node's trace line that has only text, and no structured record.
    fn node_line(&mut self, node: Option<NodeId>, text: &'a str) {
        if self.run.steps.last().is_some_and(|step| step.node == node) {
            self.add(Effect::Other(&self.run.recording.trace[self.line]));
        } else {
            self.begin(None, Input::Text, text);
        }
        self.claim_line();
    }

    /// Handles a client's trace line. These lines match the events of the history one for one, in order.
    fn client_line(&mut self, text: &'a str) {
        // A trace that was read from a file has no records, and so no nodes. Its client lines cannot be told apart from
        // the others, so they all become plain text.
        let has_records = !self.run.nodes.is_empty();
        let event = self.history.next();
        if !has_records {
            self.begin(None, Input::Text, text);
            return self.claim_line();
        }
        match event {
            Some(&HistoryEvent::Invoked { operation, client, .. }) => {
                self.begin(None, Input::Client, text);
                self.pending.operations.insert(client, operation);
                self.run
                    .operations
                    .insert(operation, OperationSteps { began: self.position(), ..Default::default() });
            }
            Some(&HistoryEvent::Completed { operation, client, .. }) => {
                self.pending.operations.remove(&client);
                let reply = self.pending.reply.take().filter(|_| self.current().number == self.number);
                let request = reply.and_then(|token| self.pending.requests.get(&token));
                let served = request
                    .and_then(|request| Some(Served { arrived: request.arrived, replied: request.replied? }));
                match served {
                    Some(_) => self.current().text = text,
                    None => self.begin(None, Input::Client, text),
                }
                let ended = Some(self.position());
                let steps = self.run.operations.get_or_default(operation);
                steps.served = served;
                steps.ended = ended;
            }
            None => self.begin(None, Input::Text, text),
        }
        self.claim_line();
    }

    fn replied(&mut self, token: Token, refusal: Option<&'a str>) {
        let position = self.position();
        // Note only the first reply, and only to a client. Operators get replies too, but they are not listed as callers.
        if let Some(request) = self.pending.requests.get_mut(&token)
            && request.replied.is_none()
            && let Some(&caller) = self.pending.callers.get(&token)
        {
            request.replied = Some(position);
            self.add(Effect::Replied { caller, refusal });
        }
    }

    fn crashed(&mut self, node: NodeId, text: &'a str) {
        self.begin(Some(node), Input::Crash, text);
        self.pending.held.remove(&node);
        self.pending.writes.remove(&node);
        self.pending.crashes.insert(node, self.position());
        for (step, effect) in std::mem::take(&mut self.node(node).pending_writes) {
            if let Effect::WroteText(write) = &mut self.run.steps[step].effects[effect] {
                write.is_lost = true;
            }
        }
        let node = self.node(node);
        node.view = None;
        node.is_up = false;
        node.is_paused = false;
    }

    fn delivered(&mut self, message: MessageFacts, text: &'a str) {
        let sending = self.sending();
        let sent = sending.map_or(self.at, |(line, _)| self.run.recording.trace[line].at);
        let is_duplicate = sending.is_some_and(|(line, _)| self.is_duplicate(line));
        let label = sending.and_then(|(_, place)| *self.label(place)?);
        self.begin(
            Some(message.to),
            Input::Message { message, sent, is_duplicate, content: "", label },
            text,
        );
        self.current().cause = sending.map(|(_, (step, _))| step);
    }

    /// Finds the line and the effect that sent the message which arrives or is lost at the current line.
    fn sending(&self) -> Option<(usize, EffectPlace)> {
        let line = self.sending_lines[self.line]?;
        Some((line, *self.pending.sent.get(&line)?))
    }

    fn is_duplicate(&self, line: usize) -> bool {
        matches!(self.run.recording.trace[line].record, Some(Record::Duplicated { .. }))
    }

    fn sent(&mut self, message: MessageFacts, fate: Fate) {
        let place = self.release(message);
        self.set_fate(place, fate);
        self.pending.sent.insert(self.line, place);
        let (sending_step, _) = place;
        self.run.steps[sending_step].lines.push(self.line);
    }

    fn sent_forbidden(&mut self, message: MessageFacts) {
        let place = self.release(message);
        self.set_fate(place, Fate::Left);
        let (producing_step, _) = place;
        // A message from an earlier step is shown again in the step that lets it out.
        if producing_step < self.position() {
            self.current().cause = Some(producing_step);
            self.add(Effect::Sent { message, waited: false, fate: Fate::Left, label: None });
        }
    }

    /// Finds or creates the effect that sends `message`. A message that waited for a sync belongs to the step that
    /// produced it, not to the sync.
    fn release(&mut self, message: MessageFacts) -> EffectPlace {
        let is_syncing = matches!(self.current().input, Input::Sync) && self.current().after.is_none();
        let held = if is_syncing { self.pending.held.get_mut(&message.from) } else { None };
        match held.and_then(|held| held.take_first(&message, u64::MAX)) {
            Some((step, effect)) => (step as usize, effect),
            None => {
                self.add_and_locate(Effect::Sent { message, waited: false, fate: Fate::Held, label: None })
            }
        }
    }

    /// Adds an effect to the current step, and returns its place.
    fn add_and_locate(&mut self, effect: Effect<'a>) -> EffectPlace {
        self.add(effect);
        (self.position(), self.current().effects.len() - 1)
    }

    fn set_label(&mut self, new: MessageLabel) {
        if let Some(label) = self.pending.sent.get(&self.line).copied().and_then(|place| self.label(place)) {
            *label = Some(new);
        }
    }

    fn label(&mut self, (step, effect): EffectPlace) -> Option<&mut Option<MessageLabel>> {
        let Effect::Sent { label, .. } = &mut self.run.steps[step].effects[effect] else { return None };
        Some(label)
    }

    fn set_fate(&mut self, (step, effect): EffectPlace, new: Fate) {
        if let Effect::Sent { fate, .. } = &mut self.run.steps[step].effects[effect] {
            *fate = new;
        }
    }

    fn begin(&mut self, node: Option<NodeId>, input: Input<'a>, text: &'a str) {
        let before = node.and_then(|node| self.node(node).view);
        let state_text = node.map_or("", |node| self.node(node).state_text);
        self.pending.reply = None;
        self.run.steps.push(Step {
            at: self.at,
            number: self.number,
            node,
            input,
            text,
            line: self.line,
            lines: Vec::new(),
            cause: None,
            effects: Vec::new(),
            before,
            after: None,
            early_by: None,
            state_text_before: state_text,
            state_text_after: state_text,
        });
    }

    fn add(&mut self, effect: Effect<'a>) {
        self.current().number = self.number;
        self.current().effects.push(effect);
    }

    /// Makes the current line a part of the current step.
    fn claim_line(&mut self) {
        if let Some(step) = self.run.steps.last_mut() {
            step.line = self.line;
            step.lines.push(self.line);
        }
    }

    fn current(&mut self) -> &mut Step<'a> {
        self.run.steps.last_mut().expect("a run begins with the start of a node")
    }

    /// The index of the current step.
    fn position(&self) -> usize {
        self.run.steps.len() - 1
    }

    fn node(&mut self, node: NodeId) -> &mut Node<'a> {
        self.run.nodes.get_or_default(node)
    }
}
