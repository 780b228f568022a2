//! Implements the `interrupt_exchange` action. It waits for a matching packet, and strikes just as that is about to
//! arrive.

use crate::ServerRun;
use crate::connections::exchanges::Part;
use crate::connections::packet::Packet;
use crate::event::ServerEvent;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::network::Owner;
use seaworthy_engine::engine::trace::HostFaultEvent;
use seaworthy_engine::engine::world::{Phase, Stop};
use seaworthy_engine::interface::custom_property::ActiveFault;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::exchange::Exchange;
use seaworthy_engine::scenarios::model::{Action, ExchangeFault};

/// An `interrupt_exchange` action that is waiting for its exchange.
#[derive(Debug)]
pub(crate) struct AwaitedExchange {
    action: Action,
    /// The numbers of the exchanges that have matched so far.
    counted: Vec<u64>,
}

/// The fault of an action whose exchange has come.
struct DueFault {
    /// The position of the action among those that wait.
    place: usize,
    fault: ExchangeFault,
    duration: Span,
}

impl AwaitedExchange {
    /// Counts the exchange if it matches. Returns the fault and its duration once the awaited one has come.
    fn count(&mut self, exchange: &Exchange, part: Part) -> Option<(ExchangeFault, Span)> {
        let Action::InterruptExchange {
            callers,
            callees,
            fault,
            request,
            previous,
            text,
            min_reply_bytes,
            nth,
            duration,
        } = &self.action
        else {
            unreachable!("no other action waits for an exchange")
        };
        // A request is lost as it arrives, and every other fault strikes at the first part of the reply.
        let is_right_moment = match (part, exchange.replied) {
            (Part::FirstOfReply, Some((_, bytes))) => {
                *fault != ExchangeFault::LoseRequest && min_reply_bytes.unwrap_or(0) as usize <= bytes
            }
            _ => *fault == ExchangeFault::LoseRequest,
        };
        let is_new_match = is_right_moment
            && callers.contains(&exchange.caller.into())
            && callees.contains(&exchange.callee.into())
            && !self.counted.contains(&exchange.number)
            && exchange.has_words(request, previous, text);
        if !is_new_match {
            return None;
        }
        self.counted.push(exchange.number);
        (*nth as usize <= self.counted.len()).then_some((*fault, *duration))
    }
}

impl<R: Replica> ServerRun<'_, '_, R> {
    pub(crate) fn await_exchange(&mut self, action: &Action) {
        self.world.observers.trace.note_bytes(FaultKind::InterruptExchange.name().as_bytes());
        self.servers()
            .awaited_exchanges
            .push(AwaitedExchange { action: action.clone(), counted: Vec::new() });
    }

    pub(crate) fn may_interrupt_exchanges(&self) -> bool {
        self.world.phase == Phase::Faults && !self.world.holds_faults_back()
    }

    /// Follows a packet that is about to arrive. Returns whether a fault has taken its place.
    pub(crate) fn interrupts_exchange(&mut self, packet: &Packet) -> Result<bool, Stop> {
        let is_kept = self.world.options.record || self.world.observers.trace.records.is_some();
        let is_survey = is_kept && !self.world.options.record;
        let now = self.world.now;
        let may_strike = self.may_interrupt_exchanges();
        let is_needed =
            self.servers().aims_at_exchanges || (is_kept && self.world.declaration.has_services());
        if !is_needed {
            return Ok(false);
        }
        let servers = self.servers();
        servers.exchanges.keeps_text = is_survey;
        let followed = servers.exchanges.follow(now, &servers.streams.arrivals(packet), packet.bytes);
        if let Some((connection, Part::Request)) = followed {
            servers.requests.describe(connection, servers.exchanges.of(connection));
        }
        if !may_strike {
            return Ok(false);
        }
        let Some((connection, part)) = followed else { return Ok(false) };
        let exchange = servers.exchanges.of(connection);
        let caller = exchange.caller;
        let callee = exchange.callee;
        // Every action counts the exchange, but only the first one that is due and allowed strikes.
        let mut due = Vec::new();
        for (place, awaited) in servers.awaited_exchanges.iter_mut().enumerate() {
            if let Some((fault, duration)) = awaited.count(exchange, part) {
                due.push(DueFault { place, fault, duration });
            }
        }
        let allowed = due.into_iter().find(|due| self.allows_in_exchange(due.fault, caller, callee));
        let Some(DueFault { place, fault, duration }) = allowed else { return Ok(false) };
        self.servers().awaited_exchanges.remove(place);
        self.servers().exchanges.of(connection).interruption = Some((now, fault));
        self.servers().requests.on_interruption(connection);
        self.interrupt_exchange(packet, [caller, callee], fault, duration)?;
        // If the caller was ended, the packet still arrives, and its host answers with a reset.
        Ok(!fault.ends_caller())
    }

    fn allows_in_exchange(&mut self, fault: ExchangeFault, caller: NodeId, callee: NodeId) -> bool {
        fault.victims(caller, callee).into_iter().all(|node| !self.world.is_exempt(node, fault.kind()))
            && (!fault.ends_caller() || self.may_end(caller, fault))
    }

    fn may_end(&mut self, caller: NodeId, fault: ExchangeFault) -> bool {
        let has_had_signal =
            fault == ExchangeFault::StopCaller && self.world.hosts[position(caller)].is_stopping;
        self.world.is_up(caller)
            && !has_had_signal
            && !self.within_limit(vec![ending(caller, fault)]).is_empty()
    }

    /// Carries out the `fault` on the exchange to which this packet belongs.
    fn interrupt_exchange(
        &mut self,
        packet: &Packet,
        [caller, callee]: [NodeId; 2],
        fault: ExchangeFault,
        duration: Span,
    ) -> Result<(), Stop> {
        let now = self.world.now;
        self.world.counts.fault_at(&[caller, callee], FaultKind::InterruptExchange);
        self.world
            .observers
            .trace
            .note_bytes(format!("{caller} {callee} {}", fault.kind().name()).as_bytes());
        self.note_fault_of_host(
            caller,
            HostFaultEvent::ExchangeInterrupted { fault, callee: callee.into(), duration },
        );
        self.world.observers.judge.note_change();
        self.world.observers.touch(caller);
        self.world.observers.touch(callee);
        match fault {
            ExchangeFault::LoseReply | ExchangeFault::LoseRequest => {
                self.servers().streams.reset_instead_of(packet)
            }
            ExchangeFault::DelayReply => {
                self.servers().streams.hold_back(now, packet, now + duration);
                self.note_fault_for(callee, ActiveFault::SlowLink(callee, caller), duration);
            }
            ExchangeFault::Hang => {
                self.servers().streams.go_silent(now, packet, duration);
                self.note_fault_for(callee, ActiveFault::SlowLink(callee, caller), duration);
            }
            ExchangeFault::KillCaller | ExchangeFault::StopCaller => {
                let node = position(caller);
                let incarnation = self.world.hosts[position(caller)].incarnation;
                self.apply_resolved_action(Owner::Timeline, &ending(caller, fault))?;
                let end = ServerEvent::InterruptionOver { node, incarnation, pause: None };
                self.world.queue.schedule_for_nodes(now + duration, end);
            }
        }
        self.follow_streams()
    }
}

/// The action with which a fault ends the caller.
fn ending(caller: NodeId, fault: ExchangeFault) -> Action {
    match fault {
        ExchangeFault::StopCaller => Action::Stop(caller.into()),
        _ => Action::Kill(vec![caller.into()]),
    }
}
