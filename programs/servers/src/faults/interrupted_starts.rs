//! The action `interrupt_start`. The kernel counts the calls of the start, and ends its step after the one that is awaited.

use seaworthy_engine::engine::world::faults::{Phase, Stop, World};
use seaworthy_engine::base::fault::FaultKind;
use crate::event::ServerEvent;
use seaworthy_engine::engine::host::position;
use crate::machine::process::Interruption;
use seaworthy_engine::engine::network::Owner;
use seaworthy_engine::engine::trace::HostFaultEvent;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::model::{Action, StartFault};
use seaworthy_core::types::NodeId;

impl<R: Replica> World<'_, R> {
    pub(super) fn await_start(&mut self, id: NodeId, interruption: Interruption) {
        let Interruption { fault, nth, .. } = interruption;
        if fault != StartFault::Crash || self.may_lose_power(id) {
            self.servers().interruptions.insert(id, interruption);
            self.observers.trace.note_bytes(format!("{id} start {} {nth}", fault.kind().name()).as_bytes());
        }
    }

    /// The program of a node has made the awaited call.
    pub(crate) fn interrupt_start(&mut self, id: NodeId) -> Result<(), Stop> {
        let node = position(id);
        let Some(Interruption { fault, nth, counts_all, duration }) =
            self.hosts[node].process.interruption.take()
        else {
            return Ok(());
        };
        self.counts.fault_at(&[id], FaultKind::InterruptStart);
        self.note_fault_of_host(id, HostFaultEvent::StartInterrupted { nth, counts_all });
        let action = match fault {
            StartFault::Stop => Action::Stop(id.into()),
            StartFault::Kill => Action::Kill(vec![id.into()]),
            StartFault::Crash => Action::Crash(vec![id.into()]),
            StartFault::Pause => Action::Pause(id.into()),
        };
        let incarnation = self.hosts[node].incarnation;
        // Neither it nor its end is recorded as an action, or a shrunk scenario would have them twice.
        self.observers.judge.note_change();
        self.apply_resolved_action(Owner::Timeline, &action)?;
        let pause = (fault == StartFault::Pause).then_some(self.hosts[node].pauses);
        let end = ServerEvent::InterruptionOver { node, incarnation, pause };
        self.queue.schedule(self.now + duration, end.into());
        Ok(())
    }

    /// Resumes or restarts a node, unless another action has done so.
    pub(crate) fn end_interruption(
        &mut self,
        node: usize,
        incarnation: u32,
        pause: Option<u32>,
    ) -> Result<(), Stop> {
        let host = &self.hosts[node];
        if self.phase == Phase::Healed
            || host.incarnation != incarnation
            || pause.is_some_and(|it| it != host.pauses)
        {
            return Ok(());
        }
        let target = host.id.into();
        let repair = if pause.is_some() { Action::Resume(target) } else { Action::Restart(vec![target]) };
        self.observers.judge.note_change();
        self.apply_resolved_action(Owner::Timeline, &repair)
    }
}
