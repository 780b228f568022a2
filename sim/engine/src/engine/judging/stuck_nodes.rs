//! Judges nodes that cannot take their next step: a timer that never moves on, and a disk that recovery refuses.

use super::{Judge, Stop};
use crate::base::property::rule;
use crate::base::time::Time;
use crate::engine::host::position;
use crate::interface::replica::Replica;
use seaworthy_core::journal::RecoveryError;
use seaworthy_core::types::{LogIndex, NodeId};

/// How often a node may time out while neither time nor its applied index advances.
const TIMEOUTS_MAX: u32 = 10_000;

/// A streak of timeouts that a node had at the same time and applied index.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RepeatedTimeouts {
    at: Time,
    applied: LogIndex,
    count: u32,
}

impl<R: Replica> Judge<R> {
    /// Counts a node's timeout, and fails if the node is timing out in an endless loop.
    pub(crate) fn on_timeout(&mut self, node: NodeId, now: Time, applied: LogIndex) -> Result<(), Stop> {
        let streak = &mut self.timeouts[position(node)];
        if streak.at == now && streak.applied == applied {
            streak.count += 1;
        } else {
            *streak = RepeatedTimeouts { at: now, applied, count: 1 };
        }
        if streak.count <= TIMEOUTS_MAX {
            return Ok(());
        }
        let detail = format!("{node} times out again and again: a timeout must move its deadline forward");
        Err(rule::NO_ENDLESS_LOOP.violation(node, detail).into())
    }

    /// Judges a node whose recovery refused its disk, which is allowed only if a fault has `corrupted` the disk.
    pub(crate) fn on_refused_disk(node: NodeId, why: RecoveryError, corrupted: bool) -> Result<(), Stop> {
        if corrupted {
            return Ok(());
        }
        let detail = format!("{node} cannot start: {why}; its disk had no faults other than crashes");
        Err(rule::DISK_IS_READABLE.violation(node, detail).into())
    }
}
