//! Ends a step after the system call at which the simulator wants to interrupt the server.

use crate::kernel::Kernel;
use seaworthy_wire::host::Call;
use seaworthy_wire::host::machine::{AwaitedCall, MachineChange};

impl Kernel {
    /// Counts a call that the current thread has completed, and ends the step if it is the awaited one.
    pub(crate) fn count_for_awaited_call(&mut self) {
        if self.awaited_call.is_none() || self.process().job != self.server_job {
            return;
        }
        let left = match &mut self.awaited_call {
            Some(AwaitedCall::Any(left)) => left,
            Some(AwaitedCall::OnDisk(left)) if self.io.has_used_disk => left,
            _ => return,
        };
        *left = left.saturating_sub(1);
        if *left == 0 {
            self.awaited_call = None;
            self.has_made_awaited_call = true;
            self.output.call(&Call::Machine { change: MachineChange::MadeAwaitedCall });
        }
    }
}
