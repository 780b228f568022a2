//! Applies the faults that hit a server's host: signals, connection resets, bandwidth limits and changes of the wall
//! clock.

use crate::ServerRun;
use crate::connections::bandwidth::Limit;
use crate::machine::process::Interruption;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::randomness::Stream;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::network::Owner;
use seaworthy_engine::engine::trace::{Ending, HostFaultEvent};
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::custom_property::ActiveFault;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::HostEvent;

/// The nodes that an action targets, or `None` if this module doesn't handle it.
pub(super) fn targets_of(action: &Action) -> Option<&[Target]> {
    Some(match action {
        Action::Kill(targets) | Action::CutClient { from: targets, .. } => &targets[..],
        Action::Stop(target)
        | Action::ResetConnections(target)
        | Action::ResetConnection { node: target, .. }
        | Action::LimitBandwidth { node: target, .. }
        | Action::InterruptStart { node: target, .. }
        | Action::WallClockForward { node: target, .. }
        | Action::WallClockBack { node: target, .. }
        | Action::Operate { node: target, .. } => std::slice::from_ref(target),
        _ => return None,
    })
}

impl<R: Replica> ServerRun<'_, '_, R> {
    pub(crate) fn apply_to_hosts(
        &mut self,
        owner: Owner,
        action: &Action,
        targets: &[Target],
    ) -> Result<(), Stop> {
        for node in self.world.resolve_targets(owner, targets) {
            if self.apply_to_host(owner, action, node)? {
                let kind = action.fault_kind().expect("each of these actions is counted");
                self.world.counts.fault_at(&[node], kind);
            }
        }
        Ok(())
    }

    /// Applies an action to one node, and returns whether it had an effect.
    fn apply_to_host(&mut self, owner: Owner, action: &Action, id: NodeId) -> Result<bool, Stop> {
        let node = position(id);
        // Each arm gives the event for the trace and the text that is hashed into the fingerprint. `plain` uses one
        // text for both, so rewording such a line requires separating the two.
        let plain = |text: String| (HostFaultEvent::Other(text.clone()), text);
        let (event, hashed) = match action {
            Action::Kill(_) if self.world.is_up(id) => {
                return self.end_process(node, Ending::Killed).map(|()| true);
            }
            Action::Stop(_) if self.terminate(node) => (HostFaultEvent::Sigterm, "SIGTERM".to_owned()),
            Action::ResetConnections(_) => {
                let count = self.reset_connections(id);
                if count == 0 {
                    return Ok(false);
                }
                (
                    HostFaultEvent::Reset(count),
                    format!("a reset ends each of its connections, {count} in all"),
                )
            }
            Action::ResetConnection { peers, nth, .. } => {
                let Some([(_, port), peer]) = self.reset_connection(owner, id, peers, *nth) else {
                    return Ok(false);
                };
                (HostFaultEvent::ResetOne { port, peer }, format!("reset {port}"))
            }
            &Action::LimitBandwidth { bytes_per_second, duration, .. } => {
                self.limit_bandwidth(id, bytes_per_second, duration);
                (
                    HostFaultEvent::Other(format!(
                        "its connections with nodes carry {bytes_per_second} bytes per second for {duration}"
                    )),
                    format!("bandwidth {bytes_per_second}"),
                )
            }
            &Action::InterruptStart { fault, nth, counts_all, duration, .. } => {
                self.await_start(id, Interruption { fault, nth, counts_all, duration });
                return Ok(false);
            }
            Action::CutClient { client, .. } => {
                let client = HostId::of_client(*client);
                let cut = (owner, client, id.into());
                if self.servers().client_cuts.contains(&cut) {
                    return Ok(false);
                }
                self.servers().client_cuts.push(cut);
                self.world.clients.note_broken_connections();
                plain(format!("cut off from {client}"))
            }
            Action::Operate { command, .. } => {
                self.tell_operator(id, HostEvent::Operate { command: command.clone(), to: id.into() })?;
                (
                    HostFaultEvent::OperatorCommand(command.clone()),
                    format!("the operator gives the command {command:?}"),
                )
            }
            Action::WallClockForward { by, .. } => {
                self.move_wall_clock(id, signed_micros(*by));
                plain(format!("its wall clock is set forward by {by}"))
            }
            Action::WallClockBack { by, .. } => {
                self.move_wall_clock(id, -signed_micros(*by));
                plain(format!("its wall clock is set back by {by}"))
            }
            _ => return Ok(false),
        };
        self.world.observers.touch(id);
        self.world.observers.trace.note_bytes(hashed.as_bytes());
        self.note_fault_of_host(id, event);
        self.follow_streams().map(|()| true)
    }

    /// Resets a node's connections, and returns their number. Only Linux programs also lose the connections that they
    /// are still opening, because saved runs of other servers depend on keeping them.
    fn reset_connections(&mut self, id: NodeId) -> usize {
        let has_machine = self.world.declaration.has_machine();
        let streams = &mut self.servers().streams;
        streams.reset_all(id.into()) + if has_machine { streams.reset_connecting(id.into()) } else { 0 }
    }

    /// Resets one connection between a node and its `peers`, if there is one. Returns the host and the port of its two ends.
    fn reset_connection(
        &mut self,
        owner: Owner,
        id: NodeId,
        peers: &[Target],
        nth: Option<u32>,
    ) -> Option<[(HostId, u16); 2]> {
        let peers = Vec::from_iter(self.world.resolve_targets(owner, peers).into_iter().map(HostId::from));
        let draw = &mut |bound| self.world.random.below(Stream::Disk(id), bound);
        self.world.nodes.streams.reset_one(id.into(), &peers, nth, draw)
    }

    fn limit_bandwidth(&mut self, id: NodeId, bytes_per_second: u64, duration: Span) {
        let limit = Limit { bytes_per_second, until: self.world.now + duration };
        self.servers().streams.limit_bandwidth(id.into(), limit);
        for other in self.world.all_nodes_except(&[id]) {
            self.note_fault_for(id, ActiveFault::SlowLink(id, other), duration);
            self.note_fault_for(id, ActiveFault::SlowLink(other, id), duration);
        }
    }

    /// Tells the judge about a fault that ends by itself after `duration`, or earlier when all faults end.
    pub(crate) fn note_fault_for(&mut self, id: NodeId, fault: ActiveFault, duration: Span) {
        self.world.observers.touch(id);
        let end = (self.world.now + duration).min(Time::ZERO + self.world.scenario.duration);
        self.world.observers.judge.note_fault(fault, end);
    }

    /// Ends the limits of the bandwidth, and the faults that wait for a start or an exchange.
    pub(crate) fn heal_servers(&mut self) -> Result<(), Stop> {
        let now = self.world.now;
        for machine in &mut self.servers().machines {
            machine.process.interruption = None;
        }
        self.servers().interruptions.clear();
        self.servers().awaited_exchanges.clear();
        self.servers().streams.release_held(now);
        self.servers().streams.end_limits(now);
        self.follow_streams()
    }

    fn move_wall_clock(&mut self, id: NodeId, micros: i64) {
        let machine = &mut self.servers().machines[position(id)];
        machine.wall_offset += micros;
        let offset = machine.wall_offset;
        self.show_clocks();
        self.world.observers.note_fault(ActiveFault::ClockJump(id));
        self.tell(id.into(), HostEvent::WallClock { offset });
    }

    /// Reconnects the clients that `owner` has cut off, or all of them if the owner is the timeline. Returns the number
    /// of cuts that ended.
    pub(crate) fn heal_clients(&mut self, owner: Owner) -> u64 {
        let cuts = &mut self.servers().client_cuts;
        let ended = cuts.extract_if(.., |(cut_by, ..)| owner == Owner::Timeline || *cut_by == owner);
        ended.count() as u64
    }
}

fn signed_micros(span: Span) -> i64 {
    (span.0 / Span::micros(1).0).cast_signed()
}
