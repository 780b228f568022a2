//! Implements the `interrupt_start` action. The simulated kernel counts the calls of a starting program, and ends its
//! step after the awaited one.

use crate::ServerRun;
use crate::event::ServerEvent;
use crate::machine::process::Interruption;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::network::Owner;
use seaworthy_engine::engine::trace::HostFaultEvent;
use seaworthy_engine::engine::world::{Phase, Stop};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::model::{Action, StartFault};

impl<R: Replica> ServerRun<'_, '_, R> {
    pub(crate) fn await_start(&mut self, id: NodeId, interruption: Interruption) {
        let Interruption { fault, nth, .. } = interruption;
        if fault != StartFault::Crash || self.world.may_lose_power(id) {
            self.servers().interruptions.insert(id, interruption);
            self.world
                .observers
                .trace
                .note_bytes(format!("{id} start {} {nth}", fault.kind().name()).as_bytes());
        }
    }

    /// Strikes, now that the node's program has made the awaited call.
    pub(crate) fn interrupt_start(&mut self, id: NodeId) -> Result<(), Stop> {
        let node = position(id);
        let Some(Interruption { fault, nth, counts_all, duration }) =
            self.world.nodes.machines[node].process.interruption.take()
        else {
            return Ok(());
        };
        self.world.counts.fault_at(&[id], FaultKind::InterruptStart);
        self.note_fault_of_host(id, HostFaultEvent::StartInterrupted { nth, counts_all });
        let action = match fault {
            StartFault::Stop => Action::Stop(id.into()),
            StartFault::Kill => Action::Kill(vec![id.into()]),
            StartFault::Crash => Action::Crash(vec![id.into()]),
            StartFault::Pause => Action::Pause(id.into()),
        };
        let incarnation = self.world.hosts[node].incarnation;
        // Neither the fault nor its end is recorded as an action, or a shrunk scenario would contain them twice.
        self.world.observers.judge.note_change();
        self.apply_resolved_action(Owner::Timeline, &action)?;
        let pause = (fault == StartFault::Pause).then_some(self.world.hosts[node].pauses);
        let end = ServerEvent::InterruptionOver { node, incarnation, pause };
        self.world.queue.schedule_for_nodes(self.world.now + duration, end);
        Ok(())
    }

    /// Resumes or restarts a node, unless another action has done so.
    pub(crate) fn end_interruption(
        &mut self,
        node: usize,
        incarnation: u32,
        pause: Option<u32>,
    ) -> Result<(), Stop> {
        let host = &self.world.hosts[node];
        if self.world.phase == Phase::Healed
            || host.incarnation != incarnation
            || pause.is_some_and(|it| it != host.pauses)
        {
            return Ok(());
        }
        let target = host.id.into();
        let repair = if pause.is_some() { Action::Resume(target) } else { Action::Restart(vec![target]) };
        self.world.observers.judge.note_change();
        self.apply_resolved_action(Owner::Timeline, &repair)
    }
}
