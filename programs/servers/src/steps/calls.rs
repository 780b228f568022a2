//! The part of the world that only a server has: it passes events to the programs, and carries out their calls.

use super::client_hosts::ClientHost;
use super::mapped_stores::{Stores, keep_first_effects};
use seaworthy_engine::engine::world::steps::{Stop, World};
use seaworthy_engine::base::declaration::Declaration;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::host_fault::HostFault;
use seaworthy_engine::base::node_sets::Nodes;
use seaworthy_engine::base::property::{Property, Violation};
use seaworthy_engine::base::randomness::{Randomness, Stream};
use seaworthy_engine::base::short_text::is_name;
use seaworthy_printed::without_colors;
use seaworthy_engine::base::sorted_map::SortedMap;
use seaworthy_engine::base::time::Span;
use crate::connections::Streams;
use crate::connections::backlog;
use crate::connections::exchanges::Exchanges;
use crate::connections::packet::Packet;
use seaworthy_engine::engine::event::Event;
use crate::event::ServerEvent;
use crate::features::RunFeatures;
use crate::machine::limits::ServerLimits;
use seaworthy_engine::engine::host::position;
use crate::machine::process::Interruption;
use crate::machine::files::SharedVolume;
use seaworthy_engine::engine::judging::Judge;
use seaworthy_engine::engine::network::Owner;
use crate::panic_kind::ProcessEndExt;
use crate::logs::RecentLogs;
use seaworthy_engine::engine::report::{Cutoff, DroppedLines};
use crate::requests::Requests;
use seaworthy_engine::engine::trace::{HostFaultEvent, TraceEvent, logged_text};
use seaworthy_engine::engine::world::Phase;
use crate::faults::interrupted_exchanges::AwaitedExchange;
use crate::ending::last_checks::LastChecks;
use crate::ending::livelocks::LivelockBrake;
use crate::operators::command_after_faults::CommandAfterFaults;
use crate::operators::members::Members;
use crate::data_flow::known_values::KnownValues;
use crate::test_commands::Tests;
use seaworthy_wire::host::{Call, HostEvent};
use seaworthy_terms::HostId;
use seaworthy_wire::process_end::{ProcessEnd, ProcessReport};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::survey_event::{SurveyEvent, SurveyEventKind};
use seaworthy_core::types::NodeId;
use seaworthy_wire::host::machine::MachineChange;

/// The time in which a process handles one part of its backlog.
const BACKLOG_STEP: Span = Span::micros(20);

/// What the hosts of a server share, and those of its clients.
pub(crate) struct Servers<R: Replica> {
    pub(crate) limits: ServerLimits,
    /// The bytes of the calls since the files and sockets were measured.
    pub(crate) unmeasured: u64,
    /// The hosts of the clients that have begun, and that of the operator.
    pub(crate) clients: SortedMap<HostId, ClientHost<R>>,
    pub(crate) streams: Streams,
    pub(super) volumes: Vec<SharedVolume>,
    pub(crate) members: Members,
    pub(crate) tests: Tests,
    pub(crate) last_checks: LastChecks,
    pub(crate) livelock_brake: LivelockBrake,
    pub(crate) after_faults: CommandAfterFaults,
    /// The links between the hosts of clients and of nodes that are cut, in both directions.
    pub(crate) client_cuts: Vec<(Owner, HostId, HostId)>,
    /// Packets that are held back, in the order of their arrival.
    pub(crate) clogged: Vec<Packet>,
    /// With the host fault `container_dns`, the nodes whose names do not resolve.
    pub(super) absent: Nodes,
    /// The faults that wait for the next start of a node.
    pub(crate) interruptions: SortedMap<NodeId, Interruption>,
    pub(crate) exchanges: Exchanges,
    pub(crate) requests: Requests,
    /// Whether the scenario has an `interrupt_exchange`, and those that wait.
    pub(crate) aims_at_exchanges: bool,
    pub(crate) awaited_exchanges: Vec<AwaitedExchange>,
    /// What a host needs that cannot be simulated, which has ended the run.
    pub(crate) unsupported: Option<String>,
    /// The random numbers of the run's own seed, while the world has those of its shared start.
    pub(crate) own_random: Option<Randomness>,
    /// See [`Settings::hides_refusals`](seaworthy_engine::engine::run::Settings::hides_refusals).
    pub(crate) hides_refusals: bool,
    pub(crate) survey_events: Vec<SurveyEvent>,
    /// The values that clients have sent to Linux programs, at which damage aims.
    pub(crate) values: KnownValues,
    /// Empty unless the run is recorded.
    pub(crate) logs: RecentLogs,
    /// `None` unless they are collected.
    pub(crate) features: Option<RunFeatures>,
    pub(crate) dropped_lines: DroppedLines,
}

/// The hosts, if the system is a server. A Raft is none.
pub(crate) struct ServersIfAny<R: Replica>(Option<Box<Servers<R>>>);

impl<R: Replica> ServersIfAny<R> {
    const IS_RAFT: bool = R::CAPABILITIES.shows.is_raft_state();

    pub(crate) fn new(declaration: &Declaration, scenario: &Scenario) -> Self {
        Self(declaration.server.as_ref().map(|_| {
            Box::new(Servers {
                limits: ServerLimits::in_force(),
                unmeasured: 0,
                clients: SortedMap::new(),
                streams: Streams::new(&scenario.host_faults),
                volumes: Vec::new(),
                members: Members::founded_by(scenario.cluster.nodes),
                after_faults: CommandAfterFaults::default(),
                tests: Tests::of(scenario),
                last_checks: LastChecks::default(),
                livelock_brake: LivelockBrake::default(),
                client_cuts: Vec::new(),
                clogged: Vec::new(),
                absent: Nodes::MAX,
                interruptions: SortedMap::new(),
                exchanges: Exchanges::default(),
                requests: Requests::default(),
                aims_at_exchanges: scenario.enabled_faults().contains(&FaultKind::InterruptExchange),
                awaited_exchanges: Vec::new(),
                unsupported: None,
                own_random: None,
                hides_refusals: false,
                survey_events: Vec::new(),
                values: KnownValues::default(),
                logs: RecentLogs::default(),
                features: None,
                dropped_lines: DroppedLines::default(),
            })
        }))
    }

    #[inline(always)]
    pub(crate) fn is_some(&self) -> bool {
        !Self::IS_RAFT && self.0.is_some()
    }

    #[inline(always)]
    pub(crate) fn as_ref(&self) -> Option<&Servers<R>> {
        if Self::IS_RAFT { None } else { self.0.as_deref() }
    }

    #[inline(always)]
    pub(crate) fn as_mut(&mut self) -> Option<&mut Servers<R>> {
        if Self::IS_RAFT { None } else { self.0.as_deref_mut() }
    }
}

/// Whether the rest of the calls of a step count.
#[derive(PartialEq, Eq)]
pub(super) enum Flow {
    GoesOn,
    ProcessEnded,
}

impl<R: Replica> World<'_, R> {
    /// Guards each way into the code for servers, so that a Raft is compiled without it. The compiler skips what only a false
    /// constant leads to. What a function guards is compiled, and at best removed later.
    pub(crate) const MAY_BE_SERVER: bool = !ServersIfAny::<R>::IS_RAFT;

    pub(crate) fn servers(&mut self) -> &mut Servers<R> {
        self.servers.as_mut().expect("the system is a server")
    }

    /// Does nothing unless the run keeps its records.
    pub(crate) fn note_for_survey(&mut self, node: NodeId, kind: impl FnOnce(&mut Self) -> SurveyEventKind) {
        if self.observers.trace.records.is_some() {
            let event = SurveyEvent { at: self.now, node, kind: kind(self) };
            self.servers().survey_events.push(event);
        }
    }

    pub(super) fn has_host_fault(&self, fault: HostFault) -> bool {
        self.scenario.host_faults.contains(&fault)
    }

    #[inline(never)]
    pub(crate) fn handle_server_event(&mut self, event: ServerEvent) -> Result<(), Stop> {
        assert!(Self::MAY_BE_SERVER && self.servers.is_some(), "only a server has such events");
        match event {
            ServerEvent::Arrival(packet) => self.receive_packet(packet),
            ServerEvent::Alarm(alarm) => self.wake_stream(alarm),
            ServerEvent::Wake(host) => match host.node() {
                Some(node) => self.wake_node(node),
                None => self.wake_client_host(host),
            },
            ServerEvent::ClientTimeout { host, timer_id } => self.on_client_timer(host, timer_id),
            ServerEvent::SharedStartDue => {
                self.end_shared_start_if_due();
                Ok(())
            }
            ServerEvent::FirstStarts => self.make_first_starts(),
            ServerEvent::Tests => self.advance_tests(),
            ServerEvent::SyncDue(node) => self.end_due_sync(node),
            ServerEvent::Supervision { node, incarnation } => self.supervise(node, incarnation),
            ServerEvent::MemberStep { after } => self.attempt_step(after),
            ServerEvent::InterruptionOver { node, incarnation, pause } => {
                self.end_interruption(node, incarnation, pause)
            }
            ServerEvent::StopDeadline { node, incarnation } => self.on_stop_deadline(node, incarnation),
        }
    }

    /// Queues an event for a program, which gets all those of one instant together.
    pub(crate) fn tell(&mut self, host: HostId, event: HostEvent) {
        let inbox = match host.node() {
            Some(node) if !self.is_up(node) => return,
            Some(node) => {
                self.show_event_to_tests(node, &event);
                let process = &mut self.hosts[position(node)].process;
                process.note_connection_event(&event, self.now);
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
        self.queue.schedule(self.now, ServerEvent::Wake(host).into());
    }

    /// Lets the process of a server go on after its pause: with its timers, and then with its events, or the other way round.
    pub(crate) fn resume_process(&mut self, id: NodeId) {
        let host = &self.hosts[position(id)];
        let has_both = !host.process.inbox.is_empty() && !host.backlog.is_empty();
        if has_both && self.has_host_fault(HostFault::LateTimers) && self.random.below(Stream::Swarm, 2) == 1
        {
            self.counts.fault(FaultKind::LateTimers);
            self.note_fault_of_host(id, HostFaultEvent::LateTimers);
            self.hosts[position(id)].process.inbox.insert(0, HostEvent::LateTimers);
            self.wake_soon(id.into());
            self.queue.schedule(self.now, Event::Backlog { node: id });
        } else if has_both && self.declaration.has_machine() {
            // Before a call times out, the kernel must know what has arrived.
            let process = &mut self.hosts[position(id)].process;
            (process.has_backlog, process.begins_with_timers) = (true, true);
            self.wake_soon(id.into());
            self.queue.schedule(self.now, Event::Backlog { node: id });
        } else {
            self.queue.schedule(self.now, Event::Backlog { node: id });
            self.wake_soon(id.into());
        }
    }

    /// A pause stops only the process. Its host still accepts connections and data.
    fn wake_node(&mut self, id: NodeId) -> Result<(), Stop> {
        let host = &mut self.hosts[position(id)];
        if host.process.inbox.is_empty() {
            return Ok(());
        }
        if host.paused {
            host.process.has_backlog = true;
            return Ok(());
        }
        let events = self.take_events(id);
        self.follow_events(id, &events);
        self.step_program(position(id), events, None, R::on_host_events)
    }

    /// The events for the next step of a node: all, or a part of its backlog.
    fn take_events(&mut self, id: NodeId) -> Vec<HostEvent> {
        let (servers, random) = (self.servers.as_mut().expect("the system is a server"), &mut *self.random);
        let process = &mut self.hosts[position(id)].process;
        if !process.has_backlog {
            return std::mem::take(&mut process.inbox);
        }
        let is_of_client =
            |stream| servers.streams.peer(id.into(), stream).is_some_and(|peer| peer.node().is_none());
        let draw = &mut |bound| random.below(Stream::Disk(id), bound);
        let mut events = if std::mem::take(&mut process.begins_with_timers) {
            backlog::take_without_stream(&mut process.inbox)
        } else {
            backlog::take_part(&mut process.inbox, &is_of_client, draw)
        };
        if self.declaration.has_machine() {
            events.push(HostEvent::Withheld { streams: backlog::streams_of(&process.inbox) });
        }
        process.has_backlog = !process.inbox.is_empty();
        if process.has_backlog {
            self.queue.schedule(self.now + BACKLOG_STEP, ServerEvent::Wake(id.into()).into());
        }
        events
    }

    /// Carries out the effects of a node's step. If `crash_mid_step` is set, its host loses power after some of them.
    #[inline(never)]
    pub(super) fn apply_server_effects(&mut self, node: usize) -> Result<(), Stop> {
        let id = self.hosts[node].id;
        self.note_features(id);
        let mut calls = std::mem::take(&mut self.effects.calls);
        // An install is whole or missing: a program would take a part of one for an installed disk.
        if let Some(last) = calls.iter().rposition(|call| matches!(call, Call::Install)) {
            let disk = &mut self.hosts[node].disk;
            let (faults, countdown) = (std::mem::take(&mut disk.faults), disk.countdown.take());
            let flow = self.carry_out(id.into(), id, calls.drain(..=last).collect())?;
            let disk = &mut self.hosts[node].disk;
            (disk.faults, disk.countdown) = (faults, countdown);
            if flow == Flow::ProcessEnded {
                return Ok(());
            }
        }
        let has_effect = |call: &Call| {
            !matches!(
                call,
                Call::Print { .. }
                    | Call::Fingerprint { .. }
                    | Call::PartOfWrite { .. }
                    | Call::Machine { .. }
                    | Call::Assert { .. }
                    | Call::Test { .. }
                    | Call::Sdk { .. }
                    | Call::Report(ProcessReport::ChildEnd(_) | ProcessReport::Deadlock { .. })
            )
        };
        let count = calls.iter().filter(|call| has_effect(call)).count() as u64;
        self.hosts[node].process.has_had_effect |=
            calls.iter().any(|call| has_effect(call) && !matches!(call, Call::Report(_)));
        let crashes = self.hosts[node].crash_mid_step && 0 < count;
        if crashes {
            keep_first_effects(&mut calls, self.random.below(Stream::Disk(id), count + 1), has_effect);
        }
        let is_interrupted = calls.contains(&Call::Machine { change: MachineChange::MadeAwaitedCall });
        self.announce_sends(id, &calls);
        let flow = self.carry_out(id.into(), id, calls);
        self.servers().requests.end_step();
        if flow? == Flow::ProcessEnded {
            return Ok(());
        }
        if crashes {
            self.counts.fault(FaultKind::CrashMidStep);
            return self.crash(node);
        }
        if self.hosts[node].has_finished {
            // What a job has prepared for others is durable, like the files of `install`.
            self.sync_volumes_of(node);
        }
        self.arm_timer(node);
        if is_interrupted { self.interrupt_start(id) } else { Ok(()) }
    }

    /// Carries out the calls of a program. The trace has those of a client's host `at` the node that it asks.
    pub(super) fn carry_out(&mut self, host: HostId, at: NodeId, calls: Vec<Call>) -> Result<Flow, Stop> {
        let effects = &self.effects;
        if !effects.writes.is_empty() || !effects.sends.is_empty() {
            return Err(mistake(host, "a server has calls, and neither writes nor messages".into()));
        }
        let (mut calls, mut whole_length) = (calls.into_iter(), None);
        let mut position_in_stores = Stores::Outside;
        while let Some(call) = calls.next() {
            let stores = position_in_stores.pass(&call);
            // Only a recorded run has all lines of the log.
            if !matches!(call, Call::Print { .. } | Call::Fingerprint { .. } | Call::PartOfWrite { .. }) {
                self.show_work(host, &call);
                self.count_data(host, &call)?;
            }
            #[deny(clippy::wildcard_enum_match_arm)]
            let flow = match call {
                Call::Print { line } => {
                    self.note_print(host, at, &line);
                    Flow::GoesOn
                }
                Call::Fingerprint { hash } => {
                    self.observers.trace.note_bytes(&hash.to_le_bytes());
                    Flow::GoesOn
                }
                Call::PartOfWrite { length } => {
                    whole_length = Some(length);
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
                Call::InternalError { .. } => unreachable!("`Effects::call` does not list it"),
                _ => unreachable!("the lint demands an arm for each variant"),
            };
            if flow == Flow::ProcessEnded {
                return Ok(flow);
            }
        }
        Ok(Flow::GoesOn)
    }

    fn on_report(&mut self, host: HostId, report: ProcessReport) -> Result<Flow, Stop> {
        let (judge, run) = self.judge();
        if let ProcessReport::End(end) | ProcessReport::ChildEnd(end) = &report {
            judge.note_process_end(&run, host.node(), end);
        }
        match report {
            ProcessReport::End(end) => return self.on_exit(host, &end).map(|()| Flow::ProcessEnded),
            ProcessReport::ChildEnd(end) => judge.on_child_end(&run, host, &end)?,
            ProcessReport::Deadlock { stacks } => Judge::on_deadlock(&run, host, &stacks)?,
        }
        Ok(Flow::GoesOn)
    }

    /// A program has reached an assertion. `failure` is its text, if it does not hold.
    fn assert(&mut self, host: HostId, name: String, failure: Option<&str>) -> Result<(), Stop> {
        if !is_name(&name) {
            return Err(mistake(host, "the name of an assertion must be one line of 1 to 100 bytes".into()));
        }
        self.counts.has_asserted_in_time.get_or_insert(self.phase == Phase::Faults);
        if let Some(node) = host.node() {
            self.on_assertion_for_tests(node);
            self.note_for_survey(node, |_| SurveyEventKind::Check);
        }
        if let Some(runs) = self.counts.sdk.as_mut().and_then(|sdk| sdk.assertions.get_mut(&name)) {
            *runs = 1;
        }
        let (judge, run) = self.judge();
        Ok(judge.on_assertion(&run, host, name, failure)?)
    }

    /// Ends the run undecided, because a host needs `what`.
    pub(crate) fn unsupported(&mut self, host: HostId, what: &str) -> Stop {
        let host = self.judge().1.name_of(host);
        self.servers().unsupported = Some(format!("{host} needs what cannot be simulated: {what}"));
        Stop::Cutoff(Cutoff::Unsupported)
    }

    /// Adds a line of a program's log to a recorded trace. That of a client is `at` the node that it asks.
    fn note_print(&mut self, host: HostId, at: NodeId, line: &str) {
        if !self.options.record {
            return;
        }
        if let Some((node, servers)) = host.node().zip(self.servers.as_mut()) {
            servers.logs.add(node, self.now, line);
        }
        let text = logged_text(&without_colors(line));
        match host.node() {
            Some(_) if text.is_empty() => {}
            Some(_) => self.note_host(at, |_| TraceEvent::Print(text)),
            None => self.note_host(at, |_| TraceEvent::ClientPrint { client: host, text }),
        }
    }

    /// Adds an event of a host to the trace. It is only made if the run is recorded.
    pub(crate) fn note_host(&mut self, node: NodeId, event: impl FnOnce(&mut Self) -> TraceEvent) {
        if self.options.record {
            let (now, step, event) = (self.now, self.observers.steps, event(self));
            self.observers.trace.note_limited(now, step, node, event);
        }
    }

    pub(crate) fn note_fault_of_host(&mut self, node: NodeId, fault: HostFaultEvent) {
        self.note_host(node, |_| TraceEvent::Fault(fault));
    }
}

pub(super) fn mistake(host: HostId, text: String) -> Stop {
    let violation =
        Violation::new(Property::ProcessProtocol, format!("a call of {host} is not valid: {text}"));
    Violation { node: host.node(), ..violation }.into()
}
