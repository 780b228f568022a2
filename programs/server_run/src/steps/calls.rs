//! Passes events to the programs, and carries out their calls.

use super::mapped_stores::{Stores, keep_first_effects};
use crate::ServerRun;
use crate::checking::ServerJudge;
use crate::connections::backlog;
use crate::event::ServerEvent;
use crate::panic_kind::ProcessEndExt;
use crate::server::ServerEffects;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::fault::host_fault::HostFault;
use seaworthy_engine::base::property::{Property, Violation};
use seaworthy_engine::base::randomness::Stream;
use seaworthy_engine::base::text::short_text::is_name;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::event::Event;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::report::Cutoff;
use seaworthy_engine::engine::trace::{HostFaultEvent, TraceEvent, logged_text};
use seaworthy_engine::engine::world::{Phase, Stop};
use seaworthy_engine::interface::replica::{Input, InputOf, Replica};
use seaworthy_engine::scenarios::survey_event::{SurveyEvent, SurveyEventKind};
use seaworthy_log_parsers::without_colors;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::machine::MachineChange;
use seaworthy_wire::host::{Call, HostEvent};
use seaworthy_wire::process_end::{ProcessEnd, ProcessReport};

/// The time in which a process handles one part of its backlog.
const BACKLOG_STEP: Span = Span::micros(20);

/// Whether the remaining calls of a step are still carried out.
#[derive(PartialEq, Eq)]
pub(crate) enum Flow {
    GoesOn,
    ProcessEnded,
}

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Records an event for the survey. Does nothing unless the run keeps its records.
    pub(crate) fn note_for_survey(&mut self, node: NodeId, kind: impl FnOnce(&mut Self) -> SurveyEventKind) {
        if self.world.observers.trace.records.is_some() {
            let event = SurveyEvent { at: self.world.now, node, kind: kind(self) };
            self.servers().survey_events.push(event);
        }
    }

    pub(crate) fn has_host_fault(&self, fault: HostFault) -> bool {
        self.world.scenario.host_faults.contains(&fault)
    }

    /// Queues an event for a program. The program gets all events of one instant together.
    pub(crate) fn tell(&mut self, host: HostId, event: HostEvent) {
        let inbox = match host.node() {
            Some(node) if !self.world.is_up(node) => return,
            Some(node) => {
                self.show_event_to_tests(node, &event);
                let process = &mut self.world.nodes.machines[position(node)].process;
                let is_gone = |peer: HostId| {
                    let peer = peer.node().and_then(|peer| self.world.hosts.get(position(peer)));
                    peer.is_some_and(|peer| peer.replica.is_none() || peer.is_stopping)
                };
                process.note_connection_event(&event, self.world.now, &is_gone);
                &mut process.inbox
            }
            None => &mut self.servers().clients.get_mut(&host).expect("it has opened the socket").inbox,
        };
        inbox.push(event);
        if inbox.len() == 1 {
            self.wake_soon(host);
        }
    }

    fn wake_soon(&mut self, host: HostId) {
        self.world.queue.schedule_for_nodes(self.world.now, ServerEvent::Wake(host));
    }

    /// Resumes the process of a server after a pause. It handles its timers first and then its events, or the other way
    /// round.
    pub(crate) fn resume_process(&mut self, id: NodeId) {
        let has_events_and_timers = !self.world.nodes.machines[position(id)].process.inbox.is_empty()
            && !self.world.hosts[position(id)].backlog.is_empty();
        let interrupts_calls = self.has_host_fault(HostFault::InterruptedCalls)
            && !self.world.is_exempt(id, FaultKind::InterruptedCalls);
        if interrupts_calls {
            // The calls were interrupted when the pause began, so nothing may wake them first.
            self.world.nodes.machines[position(id)].process.inbox.insert(0, HostEvent::Continued);
        }
        let may_delay_timers = has_events_and_timers && self.has_host_fault(HostFault::LateTimers);
        let has_late_timers = may_delay_timers && self.world.random.below(Stream::Swarm, 2) == 1;
        // `wake_soon` delivers the events, and `Event::Backlog` fires the timers. They happen in the order in which they are scheduled.
        if has_late_timers {
            self.world.counts.fault(FaultKind::LateTimers);
            self.note_fault_of_host(id, HostFaultEvent::LateTimers);
            self.world.nodes.machines[position(id)].process.inbox.insert(0, HostEvent::LateTimers);
            self.wake_soon(id.into());
            self.world.queue.schedule(self.world.now, Event::Backlog { node: id });
        } else if has_events_and_timers && self.world.declaration.has_machine() {
            // Before a call times out, the kernel must know what has arrived.
            let process = &mut self.world.nodes.machines[position(id)].process;
            process.has_backlog = true;
            process.begins_with_timers = true;
            self.wake_soon(id.into());
            self.world.queue.schedule(self.world.now, Event::Backlog { node: id });
        } else if interrupts_calls {
            self.wake_soon(id.into());
            self.world.queue.schedule(self.world.now, Event::Backlog { node: id });
        } else {
            self.world.queue.schedule(self.world.now, Event::Backlog { node: id });
            self.wake_soon(id.into());
        }
    }

    /// Gives a node its queued events, unless it is paused. A pause stops only the process: its host still accepts
    /// connections and data.
    pub(crate) fn wake_node(&mut self, id: NodeId) -> Result<(), Stop> {
        let process = &mut self.world.nodes.machines[position(id)].process;
        if process.inbox.is_empty() {
            return Ok(());
        }
        if self.world.hosts[position(id)].paused {
            process.has_backlog = true;
            return Ok(());
        }
        let events = self.take_events(id);
        self.follow_events(id, &events);
        self.give_events(position(id), events);
        self.world.check_and_carry_out(position(id))
    }

    pub(crate) fn give_input(&mut self, node: usize, input: InputOf<R>) {
        if matches!(input, Input::Timeout) {
            let changes = self.take_changes_of_volumes(node);
            if !changes.is_empty() {
                // Deliver the changes instead of the timeout, since a Linux host handles its timers in each step.
                return self.give_events(node, changes);
            }
        }
        self.show_step(self.world.observers.steps + 1, self.world.hosts[node].id);
        self.world.give_input(node, input);
        self.follow_marks();
    }

    fn give_events(&mut self, node: usize, events: Vec<HostEvent>) {
        self.show_step(self.world.observers.steps + 1, self.world.hosts[node].id);
        self.world.call_replica(node, events, None, self.world.nodes.program.on_host_events);
        self.follow_marks();
    }

    /// Takes the events for the next step of a node: all of them, or one part if it has a backlog.
    fn take_events(&mut self, id: NodeId) -> Vec<HostEvent> {
        let servers = &mut self.world.nodes;
        let random = &mut *self.world.random;
        let process = &mut servers.machines[position(id)].process;
        if !process.has_backlog {
            return std::mem::take(&mut process.inbox);
        }
        let is_client_stream =
            |stream| servers.streams.peer(id.into(), stream).is_some_and(|peer| peer.node().is_none());
        let draw = &mut |bound| random.below(Stream::Disk(id), bound);
        let mut events = if std::mem::take(&mut process.begins_with_timers) {
            backlog::take_without_stream(&mut process.inbox)
        } else {
            backlog::take_part(&mut process.inbox, &is_client_stream, draw)
        };
        if self.world.declaration.has_machine() {
            events.push(HostEvent::Withheld { streams: backlog::streams_of(&process.inbox) });
        }
        process.has_backlog = !process.inbox.is_empty();
        if process.has_backlog {
            self.world.queue.schedule_for_nodes(self.world.now + BACKLOG_STEP, ServerEvent::Wake(id.into()));
        }
        events
    }

    /// Carries out the effects of a node's step. If `crash_mid_step` is set, its host loses power after some of them.
    #[inline(never)]
    pub(crate) fn apply_server_effects(&mut self, node: usize) -> Result<(), Stop> {
        let id = self.world.hosts[node].id;
        self.note_features(id);
        let mut calls = std::mem::take(&mut ServerEffects::of(&mut self.world.effects).calls);
        // Carry out an installation with the disk's faults set aside, because a program would mistake a partial one for an installed
        // disk.
        if let Some(last) = calls.iter().rposition(|call| matches!(call, Call::Install)) {
            let faults = std::mem::take(&mut self.world.hosts[node].disk.faults);
            let countdown = self.world.nodes.machines[node].countdown.take();
            let flow = self.carry_out(id.into(), id, calls.drain(..=last).collect())?;
            self.world.hosts[node].disk.faults = faults;
            self.world.nodes.machines[node].countdown = countdown;
            if flow == Flow::ProcessEnded {
                return Ok(());
            }
        }
        let effect_count = calls.iter().filter(|call| has_effect(call)).count() as u64;
        self.world.nodes.machines[node].process.has_had_effect |=
            calls.iter().any(|call| has_effect(call) && !matches!(call, Call::Report(_)));
        let crashes = self.world.hosts[node].crash_mid_step && 0 < effect_count;
        if crashes {
            let kept_count = self.world.random.below(Stream::Disk(id), effect_count + 1);
            keep_first_effects(&mut calls, kept_count, has_effect);
        }
        let is_interrupted = calls.contains(&Call::Machine { change: MachineChange::MadeAwaitedCall });
        self.announce_sends(id, &calls);
        let flow = self.carry_out(id.into(), id, calls);
        self.servers().requests.end_step();
        if flow? == Flow::ProcessEnded {
            return Ok(());
        }
        if crashes {
            self.world.counts.fault(FaultKind::CrashMidStep);
            return self.crash(node);
        }
        if self.world.hosts[node].has_finished {
            // What a job has prepared for others is durable, like the files of `install`.
            self.sync_volumes_of(node);
        }
        self.world.arm_timer_from(node, self.earliest_timer(node));
        if is_interrupted { self.interrupt_start(id) } else { Ok(()) }
    }

    /// Carries out the calls of a program. The trace shows the calls of a client's host `at` the node that it asks.
    pub(crate) fn carry_out(&mut self, host: HostId, at: NodeId, calls: Vec<Call>) -> Result<Flow, Stop> {
        self.reject_writes_and_messages(host)?;
        let mut calls = calls.into_iter();
        let mut whole_length = None;
        let mut position_in_stores = Stores::Outside;
        while let Some(call) = calls.next() {
            let stores = position_in_stores.pass(&call);
            self.count_work(host, &call)?;
            #[deny(clippy::wildcard_enum_match_arm)]
            let flow = match call {
                Call::Print { line } => {
                    self.note_print(host, at, &line);
                    Flow::GoesOn
                }
                Call::Fingerprint { hash } => {
                    self.world.observers.trace.note_bytes(&hash.to_le_bytes());
                    Flow::GoesOn
                }
                Call::PartOfWrite { length } => {
                    whole_length = Some(length);
                    Flow::GoesOn
                }
                Call::TextInOtherFile => {
                    self.world.nodes.checks.has_text_in_other_file = true;
                    Flow::GoesOn
                }
                Call::Exit { text } => self.on_report(host, ProcessReport::End(ProcessEnd::of_exit(text)))?,
                Call::Panic { text } => {
                    self.on_report(host, ProcessReport::End(ProcessEnd::of_panic(text)))?
                }
                Call::Report(report) => self.on_report(host, report)?,
                Call::Sdk { notice } => {
                    self.on_sdk_notice(notice);
                    Flow::GoesOn
                }
                Call::Assert { name, holds, text } => {
                    self.assert(host, name, (!holds).then_some(&text)).map(|()| Flow::GoesOn)?
                }
                Call::MembersChanged { .. } | Call::Operated { .. } | Call::AfterFaultsDone { .. } => {
                    self.on_result_of_operator(host, call).map(|()| Flow::GoesOn)?
                }
                Call::Test { report } => self.on_test_report(at, report).map(|()| Flow::GoesOn)?,
                Call::Unsupported { text } => return Err(self.unsupported(host, &text)),
                Call::Create { .. }
                | Call::Link { .. }
                | Call::Rename { .. }
                | Call::Remove { .. }
                | Call::Write { .. }
                | Call::Resize { .. }
                | Call::SetMode { .. }
                | Call::Sync { .. }
                | Call::SyncData { .. }
                | Call::Install => {
                    let next = calls.as_slice().iter().find(|next| !matches!(next, Call::Machine { .. }));
                    self.file_call(host, call, whole_length.take(), next, stores)?
                }
                Call::Machine { change: MachineChange::EndOfStores } => self.end_stores(host, stores)?,
                Call::Machine { change } => self.machine_call(host, change).map(|()| Flow::GoesOn)?,
                Call::Listen { .. }
                | Call::StopListening { .. }
                | Call::Connect { .. }
                | Call::Send { .. }
                | Call::Consume { .. }
                | Call::Shutdown { .. }
                | Call::Close { .. }
                | Call::Reset { .. }
                | Call::SetTimeouts { .. }
                | Call::SetProbes { .. }
                | Call::Datagram { .. }
                | Call::RefuseDatagram { .. } => self.socket_call(host, call).map(|()| Flow::GoesOn)?,
                Call::InternalError { .. } => unreachable!("`HostCalls::call` does not list it"),
                _ => unreachable!("the lint demands an arm for each variant"),
            };
            if flow == Flow::ProcessEnded {
                return Ok(flow);
            }
        }
        Ok(Flow::GoesOn)
    }

    fn count_work(&mut self, host: HostId, call: &Call) -> Result<(), Stop> {
        // Only a recorded run has all lines of the log, so counting them would make it differ from one that isn't recorded.
        if is_note(call) {
            return Ok(());
        }
        self.show_work(host, call);
        self.count_data(host, call)
    }

    /// A server acts only through calls. Writes and messages are the effects of other kinds of systems.
    fn reject_writes_and_messages(&self, host: HostId) -> Result<(), Stop> {
        let effects = &self.world.effects;
        if !effects.writes.is_empty() || !effects.sends.is_empty() {
            return Err(mistake(host, "a server has calls, and neither writes nor messages".into()));
        }
        Ok(())
    }

    fn on_report(&mut self, host: HostId, report: ProcessReport) -> Result<Flow, Stop> {
        let (mut judge, run) = self.judge();
        if let ProcessReport::End(end) | ProcessReport::ChildEnd(end) = &report {
            judge.note_process_end(&run, host.node(), end);
        }
        match report {
            ProcessReport::End(end) => return self.on_exit(host, &end).map(|()| Flow::ProcessEnded),
            ProcessReport::ChildEnd(end) => judge.on_child_end(&run, host, &end)?,
            ProcessReport::Deadlock { stacks } => ServerJudge::on_deadlock(&run, host, &stacks)?,
        }
        Ok(Flow::GoesOn)
    }

    /// A program has reached an assertion. `failure` is its text, if it does not hold.
    fn assert(&mut self, host: HostId, name: String, failure: Option<&str>) -> Result<(), Stop> {
        if !is_name(&name) {
            return Err(mistake(host, "the name of an assertion must be one line of 1 to 100 bytes".into()));
        }
        self.world.nodes.counts.has_asserted_in_time.get_or_insert(self.world.phase == Phase::Faults);
        if let Some(node) = host.node() {
            self.on_assertion_for_tests(node);
            self.note_for_survey(node, |_| SurveyEventKind::Check);
        }
        if let Some(runs) = self.world.nodes.counts.sdk.as_mut().and_then(|sdk| sdk.assertions.get_mut(&name))
        {
            *runs = 1;
        }
        let (mut judge, run) = self.judge();
        Ok(judge.on_assertion(&run, host, name, failure)?)
    }

    /// Ends the run without a verdict, because a host needs `what`, which cannot be simulated.
    pub(crate) fn unsupported(&mut self, host: HostId, what: &str) -> Stop {
        let host = self.world_view().name_of(host);
        self.servers().unsupported = Some(format!("{host} needs what cannot be simulated: {what}"));
        Stop::Cutoff(Cutoff::Unsupported)
    }

    /// Adds a line of a program's log to a recorded trace. A client's line appears `at` the node that it asks.
    fn note_print(&mut self, host: HostId, at: NodeId, line: &str) {
        if !self.world.options.record {
            return;
        }
        if let Some(node) = host.node() {
            self.world.nodes.logs.add(node, self.world.now, line);
        }
        let text = logged_text(&without_colors(line));
        match host.node() {
            Some(_) if text.is_empty() => {}
            Some(_) => self.note_host(at, |_| TraceEvent::Print(text)),
            None => self.note_host(at, |_| TraceEvent::ClientPrint { client: host, text }),
        }
    }

    /// Adds an event of a host to the trace. The event is built only if the run is recorded.
    pub(crate) fn note_host(&mut self, node: NodeId, event: impl FnOnce(&mut Self) -> TraceEvent) {
        if self.world.options.record {
            let event = event(self);
            self.world.observers.trace.note_limited(self.world.now, self.world.observers.steps, node, event);
        }
    }

    pub(crate) fn note_fault_of_host(&mut self, node: NodeId, fault: HostFaultEvent) {
        self.note_host(node, |_| TraceEvent::Fault(fault));
    }
}

/// Whether a call only adds to the record of the run, and is no work of the program.
fn is_note(call: &Call) -> bool {
    matches!(
        call,
        Call::Print { .. } | Call::Fingerprint { .. } | Call::PartOfWrite { .. } | Call::TextInOtherFile
    )
}

/// Whether a call changes anything outside its program, rather than only informing the simulator.
fn has_effect(call: &Call) -> bool {
    let only_informs = matches!(
        call,
        Call::Machine { .. }
            | Call::Assert { .. }
            | Call::Test { .. }
            | Call::Sdk { .. }
            | Call::Report(ProcessReport::ChildEnd(_) | ProcessReport::Deadlock { .. })
    );
    !only_informs && !is_note(call)
}

/// The violation for a call that breaks the protocol between a program and the simulator.
pub(crate) fn mistake(host: HostId, text: String) -> Stop {
    let violation =
        Violation::new(Property::ProcessProtocol, format!("a call of {host} is not valid: {text}"));
    Violation { node: host.node(), ..violation }.into()
}
