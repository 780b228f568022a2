//! Judges nodes that cannot take their next step: a timer that never moves on, and a disk that recovery refuses.

use super::{Judge, Stop};
use crate::base::property::rule;
use crate::base::time::Time;
use crate::engine::host::position;
use crate::interface::replica::Replica;
use seaworthy_core::journal::RecoveryError;
use seaworthy_core::types::{LogIndex, NodeId};

/// The most timeouts of a node without any progress of time or of its applied index.
const TIMEOUTS_MAX: u32 = 10_000;

/// The time and the applied index of a node's last timeout, and the number of timeouts with both.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RepeatedTimeouts((Time, LogIndex), u32);

impl<R: Replica> Judge<R> {
    /// The deadline of a node has passed.
    pub(crate) fn on_timeout(&mut self, node: NodeId, now: Time, applied: LogIndex) -> Result<(), Stop> {
        let RepeatedTimeouts(last, count) = &mut self.timeouts[position(node)];
        (*last, *count) = ((now, applied), if *last == (now, applied) { *count + 1 } else { 1 });
        if *count <= TIMEOUTS_MAX {
            return Ok(());
        }
        let detail = format!("{node} times out again and again: a timeout must move its deadline forward");
        Err(rule::NO_ENDLESS_LOOP.violation(node, detail).into())
    }

    /// The recovery of a node has refused its disk. That is right only if a fault has `corrupted` it.
    pub(crate) fn on_refused_disk(node: NodeId, why: RecoveryError, corrupted: bool) -> Result<(), Stop> {
        if corrupted {
            return Ok(());
        }
        let detail = format!("{node} cannot start: {why}; its disk had no faults other than crashes");
        Err(rule::DISK_IS_READABLE.violation(node, detail).into())
    }
}
