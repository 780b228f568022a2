//! One client: its session, its open operation, and the node that it contacts.

mod open_operation;
mod refusals;
mod giving_up;
mod dead_nodes;
mod final_reads;
mod accounts;

use super::command_source::{Choices, Wanted};
use super::final_node_check::FinalNodeCheck;
use super::{ClientEffect, Context, MIN_PAUSE, Shared};
use crate::base::history::{ClientId, Completion, HistoryEvent, OperationId};
use crate::base::randomness::Stream;
use crate::base::time::{Span, Time};
use open_operation::{OpenOperation, Stage};
use seaworthy_core::Application;
use seaworthy_core::raft::{ReadMode, Refusal};
use seaworthy_core::state_machine::{Operation, Outcome, Request};
use seaworthy_core::types::{NodeId, SessionId, Token};
use std::collections::VecDeque;

pub(super) struct Client<A: Application> {
    id: ClientId,
    kind: ClientKind,
    session: Option<SessionId>,
    /// The number of the last request within the session.
    sequence: u64,
    /// The number of operations begun.
    begun: u64,
    /// The node to ask first: the presumed leader, or for a sticky client the node with which it stays.
    contact: Option<NodeId>,
    /// The time at which the client wants to be woken.
    wake_at: Option<Time>,
    open: Option<OpenOperation<A>>,
    /// Operations of the timeline that are still to be invoked, in order.
    scripts: VecDeque<ScriptedOperation<A>>,
    /// The probes that are still to be sent. They check after the workload that the cluster answers.
    probes: VecDeque<Probe>,
    /// Whether the workload has ended, so that it begins no more random operations.
    stopped: bool,
    /// An answered request that the client will send again later, to test duplicate detection.
    late_duplicate: Option<LateDuplicate<A>>,
    /// How many probes have ended without an answer.
    unanswered_probes: u64,
    /// The latest probe that ended without an answer.
    last_unanswered_probe: Option<(OperationId, A::Command)>,
    /// The node of its last attempt. Between two attempts, the target of an operation is already the next one.
    last_asked: Option<NodeId>,
    /// For how long it has waited for nodes that stay down, since the end of the workload.
    time_at_dead_nodes: Span,
    at_dead_node_since: Option<Time>,
    /// The end of the final reads, while the client takes part in them.
    final_reads_until: Option<Time>,
    /// Whether its last operation was refused as too large.
    pub(super) was_too_large: bool,
}

struct LateDuplicate<A: Application> {
    to: NodeId,
    request: Request<A::Command>,
    mode: ReadMode,
}

/// The source of a client's operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ClientKind {
    /// The workload, with any command.
    Workload,
    /// The workload, with any command, sent to the same node for as long as it answers.
    StickyWriter,
    /// Like `StickyWriter`, but with reads only.
    StickyReader,
    /// The timeline only.
    Timeline,
}

impl ClientKind {
    fn is_sticky(self) -> bool {
        matches!(self, Self::StickyWriter | Self::StickyReader)
    }
}

/// An operation of the timeline.
pub(crate) struct ScriptedOperation<A: Application> {
    /// The command.
    pub(crate) command: A::Command,
    /// How it is to be answered if it is a read.
    pub(crate) mode: ReadMode,
    /// The node to ask first; `None` for the presumed leader.
    pub(crate) node: Option<NodeId>,
    /// Whether the client asks only that node.
    pub(crate) stay: bool,
}

/// An operation that checks that the cluster answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Probe {
    Read,
    Write,
}

/// An operation about to begin.
struct Task<A: Application> {
    command: A::Command,
    mode: ReadMode,
    node: Option<NodeId>,
    stay: bool,
    probe: Option<Probe>,
    /// Whether the operation is part of the final node check, and so gets only one attempt.
    is_node_check: bool,
}

impl<A: Application> Task<A> {
    /// An ordinary operation, which may go to any node.
    fn new(command: A::Command, mode: ReadMode) -> Self {
        Self { command, mode, node: None, stay: false, probe: None, is_node_check: false }
    }
}

impl<A: Application> Client<A> {
    pub(super) fn new(id: ClientId, kind: ClientKind) -> Self {
        Self {
            id,
            kind,
            session: None,
            sequence: 0,
            begun: 0,
            contact: None,
            wake_at: None,
            open: None,
            scripts: VecDeque::new(),
            probes: VecDeque::new(),
            stopped: false,
            late_duplicate: None,
            unanswered_probes: 0,
            last_unanswered_probe: None,
            last_asked: None,
            time_at_dead_nodes: Span::ZERO,
            at_dead_node_since: None,
            final_reads_until: None,
            was_too_large: false,
        }
    }

    pub(super) fn stream(&self) -> Stream {
        Stream::Client(self.id.0)
    }

    pub(super) fn is_of_workload(&self) -> bool {
        self.kind != ClientKind::Timeline
    }

    /// The number of operations that are open or still to be invoked.
    pub(super) fn unfinished(&self) -> usize {
        self.unfinished_without_probes() + self.probes.len()
    }

    /// Like `unfinished`, but doesn't count the final probes that are still to be invoked.
    pub(super) fn unfinished_without_probes(&self) -> usize {
        usize::from(self.open.is_some()) + self.scripts.len()
    }

    /// Forgets the contact node unless it is one of `nodes`.
    pub(super) fn forget_other_nodes(&mut self, nodes: &[NodeId]) {
        self.contact = self.contact.filter(|node| nodes.contains(node));
    }

    /// Asks to be woken at `at`, which replaces an earlier wake.
    pub(super) fn sleep(&mut self, at: Time, effects: &mut Vec<ClientEffect<A>>) {
        self.wake_at = Some(at);
        effects.push(ClientEffect::Wake { client: self.id, at });
    }

    pub(super) fn wake(&mut self, context: &mut Context<'_, A>) {
        if self.wake_at != Some(context.now) {
            return;
        }
        if context.now < context.shared.rests_until {
            return self.sleep(context.shared.rests_until, context.effects);
        }
        self.wake_at = None;
        match &mut self.open {
            None => self.begin_next(context),
            Some(open) if open.is_out_of_attempts(context) => match open.wait_longer(context) {
                Some(end) => self.sleep(end, context.effects),
                None => self.give_up(context),
            },
            Some(open) => {
                // No reply: the node may be down or cut off. A sticky client asks it again.
                if open.awaited_token.is_some() && !open.stay && !open.sticky {
                    self.try_next_node(context);
                }
                self.attempt(context);
            }
        }
    }

    pub(super) fn invoke(&mut self, script: ScriptedOperation<A>, context: &mut Context<'_, A>) {
        self.scripts.push_back(script);
        if self.open.is_none() {
            self.begin_next(context);
        }
    }

    pub(super) fn stop(&mut self, now: Time, shared: &Shared<A>, effects: &mut Vec<ClientEffect<A>>) {
        self.stopped = true;
        self.count_time_at_dead_nodes(now, shared);
        self.probes = match self.kind {
            _ if !shared.sends_probes => VecDeque::new(),
            // A read comes first. It needs a committed entry from the leader's term, and the leader must not depend on
            // a client's write to get one.
            ClientKind::Workload | ClientKind::StickyWriter => {
                VecDeque::from([Probe::Read, Probe::Write, Probe::Read])
            }
            ClientKind::StickyReader => VecDeque::from([Probe::Read]),
            ClientKind::Timeline => VecDeque::new(),
        };
        if self.open.is_none() && !self.probes.is_empty() {
            self.sleep(now + MIN_PAUSE, effects);
        }
    }

    pub(super) fn reply(
        &mut self,
        from: NodeId,
        token: Token,
        result: &Result<Outcome<A::Answer>, Refusal>,
        context: &mut Context<'_, A>,
    ) {
        let Some(open) = self.open.as_mut().filter(|open| open.first_token <= token) else {
            return;
        };
        open.has_had_reply = true;
        match (result, &open.stage) {
            (Ok(Outcome::Registered(session)), Stage::Registering) => {
                self.session = Some(*session);
                self.sequence = 0;
                self.contact = Some(from);
                if !open.stay {
                    open.target = from;
                }
                self.begin_request(context);
            }
            (Ok(Outcome::Answer(answer)), Stage::Asking(_)) => {
                self.contact = Some(from);
                if self.stopped {
                    context.shared.note_for_final_node_check(&open.command, from, FinalNodeCheck::on_answer);
                }
                if open.overtime_ends.is_some() {
                    self.skip_backlog(context);
                }
                self.complete(Completion::Ok(answer.clone()), context);
            }
            (Ok(Outcome::UnknownSession | Outcome::Superseded | Outcome::Malformed), Stage::Asking(_)) => {
                // This attempt had no effect, but an earlier one may have had, while the session existed.
                if matches!(result, Ok(Outcome::UnknownSession)) {
                    self.session = None;
                }
                let completion = open.without_answer();
                self.complete(completion, context);
            }
            // This reply doesn't fit the request, so no correct server sends it. The client waits for its timeout.
            (Ok(_), _) => {}
            (Err(refusal), _) => self.on_refusal(token, refusal, context),
        }
    }

    /// Begins the next operation, if there is one.
    fn begin_next(&mut self, context: &mut Context<'_, A>) {
        assert!(self.open.is_none(), "a client has one operation at a time");
        let tests_recovery = self.stopped && self.scripts.is_empty();
        let Some(task) = self.next_task(context) else {
            return;
        };
        self.begun += 1;
        let named = task.node.filter(|node| context.shared.nodes.contains(node));
        let target = self.first_target(&task, named, context);
        if let Some(LateDuplicate { to, request, mode }) = self.late_duplicate.take() {
            let token = context.shared.new_token();
            context.effects.push(ClientEffect::Send { client: self.id, to, token, request, mode });
        }
        let operation = context.shared.new_operation_id();
        context.effects.push(ClientEffect::History(HistoryEvent::Invoked {
            operation,
            client: self.id,
            command: task.command.clone(),
            mode: task.mode,
            at: context.now,
        }));
        context.retire_keys();
        let choices = Choices { named, nodes: &context.shared.nodes, random: context.random };
        let sending = context.shared.commands.began(self.id, &task.command, choices);
        let open = self.open.insert(OpenOperation {
            operation,
            command: task.command,
            sent: None,
            has_single_attempt: task.is_node_check,
            mode: task.mode,
            probe: task.probe,
            stay: task.stay,
            sticky: self.kind.is_sticky() && task.probe.is_none(),
            // The client never gives up a probe. The liveness checker sets the deadline for those.
            deadline: if task.probe.is_some() {
                Time(u64::MAX)
            } else {
                context.now + context.shared.operation_timeout
            },
            tests_recovery,
            overtime_ends: None,
            stage: Stage::Registering,
            target,
            last_scanned: *context.shared.nodes.last().expect("a node takes requests"),
            first_token: context.shared.next_token,
            awaited_token: None,
            undecided: Vec::new(),
            refusals: 0,
            has_had_reply: false,
            is_too_large: false,
        });
        match sending.map_or(Ok(()), |sending| open.adopt(*sending, context)) {
            Ok(()) => self.begin_request(context),
            Err(completion) => self.complete(completion, context),
        }
    }

    /// The node to ask first: the one that the task has `named`, or else the contact, or else a random one.
    fn first_target(&self, task: &Task<A>, named: Option<NodeId>, context: &mut Context<'_, A>) -> NodeId {
        let stream = self.stream();
        let misdirects =
            self.kind == ClientKind::Workload && context.random.chance(stream, context.shared.misdirected);
        // Don't misdirect a probe if writes are sent only once, because it would be lost at a node that stays down.
        let must_aim_well = context.shared.at_most_once && task.probe.is_some();
        let any_node_may_answer = matches!(task.mode, ReadMode::Follower | ReadMode::Stale);
        let ignores_contact = any_node_may_answer || (misdirects && !must_aim_well);
        let contact = if ignores_contact { None } else { self.contact };
        named.or(contact).unwrap_or_else(|| context.shared.any_node(context.random, stream))
    }

    fn next_task(&mut self, context: &mut Context<'_, A>) -> Option<Task<A>> {
        if let Some(ScriptedOperation { command, mode, node, stay }) = self.scripts.pop_front() {
            return Some(Task { node, stay, ..Task::new(command, mode) });
        }
        if let Some(probe) = self.probes.pop_front() {
            let wanted = if probe == Probe::Write { Wanted::LastWrite } else { Wanted::LastRead };
            let command = context.shared.commands.next(self.id, self.begun, wanted, context.random);
            return Some(Task { probe: Some(probe), ..Task::new(command, ReadMode::Leader) });
        }
        if let Some(end) = self.final_reads_until {
            return self.next_final_read(end, context);
        }
        let is_workload_over = self.stopped || context.shared.stop.is_some_and(|stop| stop <= context.now);
        if is_workload_over || self.kind == ClientKind::Timeline {
            return None;
        }
        let wanted = if self.kind == ClientKind::StickyReader { Wanted::Read } else { Wanted::Any };
        let command = context.shared.commands.next(self.id, self.begun, wanted, context.random);
        let mode = if A::is_read(&command) {
            context.shared.read_mode(context.random, self.stream())
        } else {
            ReadMode::Leader
        };
        Some(Task::new(command, mode))
    }

    /// Sends the request of the open operation, or opens a session first if it needs one.
    fn begin_request(&mut self, context: &mut Context<'_, A>) {
        let open = self.open.as_mut().expect("there is an open operation");
        let session =
            if context.shared.has_sessions { self.session } else { Some(SessionId(u64::from(self.id.0))) };
        if session.is_some() || A::is_read(&open.command) {
            self.sequence += 1;
            open.stage = Stage::Asking(Request {
                session: session.unwrap_or(SessionId::ZERO),
                sequence: self.sequence,
                operation: Operation::Command(open.sent.as_ref().unwrap_or(&open.command).clone()),
            });
            open.first_token = context.shared.next_token;
            open.undecided.clear();
        }
        self.attempt(context);
    }

    /// Sends the current request to its target, sometimes twice.
    fn attempt(&mut self, context: &mut Context<'_, A>) {
        let stream = self.stream();
        let open = self.open.as_mut().expect("there is an open operation");
        let request = match &open.stage {
            Stage::Asking(request) => request.clone(),
            Stage::Registering => {
                let number = u64::from(self.id.0);
                Request { session: SessionId::ZERO, sequence: number, operation: Operation::Register }
            }
        };
        open.awaited_token = Some(context.shared.next_token);
        open.overtime_ends = None;
        self.last_asked = Some(open.target);
        if self.stopped {
            context.shared.note_for_final_node_check(&open.command, open.target, FinalNodeCheck::on_request);
        }
        let twice = self.kind != ClientKind::Timeline && context.random.chance(stream, context.shared.resend);
        let copies = if twice && !open.is_sent_once(context) { 2 } else { 1 };
        for _ in 0..copies {
            let token = context.shared.new_token();
            open.undecided.push(token);
            let request = request.clone();
            context.effects.push(ClientEffect::Send {
                client: self.id,
                to: open.target,
                token,
                request,
                mode: open.mode,
            });
        }
        // A request that is sent only once gets more time, and more with each unanswered probe, so that a slow system can
        // eventually answer.
        let timeouts = if open.is_sent_once(context) { 2 + self.unanswered_probes } else { 1 };
        let retry_at = context.now + context.shared.attempt_timeout * timeouts;
        let latest = open.deadline.max(context.now + MIN_PAUSE);
        let at = if open.has_single_attempt { open.deadline } else { retry_at.min(latest) };
        self.sleep(at, context.effects);
        self.count_time_at_dead_nodes(context.now, context.shared);
    }

    /// Ends the open operation.
    fn complete(&mut self, mut completion: Completion<A::Answer>, context: &mut Context<'_, A>) {
        let open = self.open.take().expect("there is an open operation");
        context.shared.commands.ended(self.id, &open.command, &mut completion);
        let answered = matches!(completion, Completion::Ok(_));
        let may_repeat = answered && !open.is_sent_once(context);
        if let Stage::Asking(request) = open.stage
            && may_repeat
            && self.kind != ClientKind::Timeline
            && context.random.chance(self.stream(), context.shared.resend)
        {
            self.late_duplicate = Some(LateDuplicate { to: open.target, request, mode: open.mode });
        }
        self.was_too_large = open.is_too_large;
        // Without an answer, as after the loss of the session, the probe is repeated. A probe is small, so only a scenario that
        // lowers the limit of entries explains why it would be too large.
        let is_rightly_refused = open.is_too_large && context.shared.has_small_entries;
        if let Some(probe) = open.probe
            && !answered
            && !is_rightly_refused
        {
            self.probes.push_front(probe);
            self.unanswered_probes += 1;
            self.last_unanswered_probe = Some((open.operation, open.command));
        }
        if let Some(final_node_check) = &mut context.shared.final_node_check {
            final_node_check.ended(context.now, self.id, open.operation, answered);
        }
        context.effects.push(ClientEffect::History(HistoryEvent::Completed {
            operation: open.operation,
            client: self.id,
            completion,
            at: context.now,
        }));
        context.retire_keys();
        self.sleep_until_next_operation(answered, context);
    }

    /// Sets the wake for the operation after one that has just ended, if there will be one.
    fn sleep_until_next_operation(&mut self, was_answered: bool, context: &mut Context<'_, A>) {
        let has_random_operations = !self.stopped && self.is_of_workload();
        let pause = if !self.scripts.is_empty() || self.final_reads_until.is_some() {
            MIN_PAUSE
        } else if !self.probes.is_empty() {
            // There is no think time between probes.
            if was_answered { MIN_PAUSE } else { context.shared.attempt_timeout }
        } else if has_random_operations {
            let own = context.shared.commands.pause(self.id, context.random);
            own.unwrap_or_else(|| context.shared.think.draw(context.random, self.stream()))
        } else {
            return;
        };
        self.sleep(context.now + pause.max(MIN_PAUSE), context.effects);
    }
}
