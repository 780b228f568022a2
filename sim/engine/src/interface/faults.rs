//! The faults of a run, as custom properties see them.

use crate::base::collections::sorted_map::SortedMap;
use crate::base::time::Time;
use seaworthy_core::types::NodeId;

/// A fault that affects one node, or the link from the first node to the second.
///
/// *Slow* means that something can take longer than the scenario's settings allow, or longer than a quarter of
/// `election_timeout_min`. The settings themselves can therefore count as a fault, which then lasts for the whole run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum ActiveFault {
    /// The node has crashed, or was shut down.
    Down(NodeId),
    /// The node is paused, and its inputs are queued until it resumes.
    Paused(NodeId),
    /// The node's last step was slow, or it needs more than a heartbeat interval for a hundred steps.
    SlowHost(NodeId),
    /// The node's disk is slow to sync.
    SlowDisk(NodeId),
    /// The node's disk is full.
    FullDisk(NodeId),
    /// The node's clock runs faster or slower than virtual time. This lasts for the whole run.
    ClockDrift(NodeId),
    /// The node's clock jumps forward, which also happens in a `campaign` action. This fault ends immediately.
    ClockJump(NodeId),
    /// One of the node's fault points fires. This fault ends immediately.
    FaultPoint(NodeId),
    /// Every message on the link is lost or held back.
    CutLink(NodeId, NodeId),
    /// The link can lose some of its messages.
    LossyLink(NodeId, NodeId),
    /// The link is slow, or a delayed message or its duplicate is still in flight.
    SlowLink(NodeId, NodeId),
}

impl ActiveFault {
    /// Returns whether the fault affects `node`, or a link to or from it.
    pub fn affects(self, node: NodeId) -> bool {
        match self {
            Self::Down(one)
            | Self::Paused(one)
            | Self::SlowHost(one)
            | Self::SlowDisk(one)
            | Self::FullDisk(one)
            | Self::ClockDrift(one)
            | Self::ClockJump(one)
            | Self::FaultPoint(one) => one == node,
            Self::CutLink(from, to) | Self::LossyLink(from, to) | Self::SlowLink(from, to) => {
                from == node || to == node
            }
        }
    }
}

/// The active faults, and the times at which earlier ones ended. See
/// [`Cluster::faults`](crate::interface::custom_property::Cluster::faults).
#[derive(Debug, Default)]
pub struct Faults {
    pub(crate) now: Time,
    pub(crate) repaired_at: Option<Time>,
    periods: SortedMap<ActiveFault, Period>,
}

#[derive(Debug, Default)]
struct Period {
    /// Whether the fault lasts until it is repaired.
    is_open: bool,
    /// When the fault ends or ended, unless it is open.
    end: Time,
}

impl Faults {
    /// Returns the faults that are currently active.
    pub fn in_force(&self) -> impl Iterator<Item = ActiveFault> + Clone {
        self.periods.iter().filter(|(_, period)| self.end_of(period).is_none()).map(|(fault, _)| *fault)
    }

    /// Returns the time at which the last fault ended, or `None` if a fault is active.
    pub fn healthy_since(&self) -> Option<Time> {
        self.none_since(|_| true)
    }

    /// Like [`healthy_since`](Self::healthy_since), but considers only the faults that `matter`. For example,
    /// `none_since(|fault| fault.affects(node))`.
    pub fn none_since(&self, matter: impl Fn(ActiveFault) -> bool) -> Option<Time> {
        let mut periods = self.periods.iter().filter(|(fault, _)| matter(**fault));
        periods.try_fold(Time::ZERO, |since, (_, period)| Some(since.max(self.end_of(period)?)))
    }

    /// Returns the time at which the scenario's `duration` ended and its faults were repaired, or `None` if that hasn't
    /// happened yet.
    pub fn repaired_at(&self) -> Option<Time> {
        self.repaired_at
    }

    /// Replaces the faults that last until they are repaired.
    pub(crate) fn set_open(&mut self, at: Time, faults: Vec<ActiveFault>) {
        for period in self.periods.values_mut().filter(|period| period.is_open) {
            *period = Period { is_open: false, end: period.end.max(at) };
        }
        for fault in faults {
            self.periods.get_or_default(fault).is_open = true;
        }
    }

    /// Adds a fault whose end is known.
    pub(crate) fn add_until(&mut self, fault: ActiveFault, end: Time) {
        let period = self.periods.get_or_default(fault);
        period.end = period.end.max(end);
    }

    fn end_of(&self, period: &Period) -> Option<Time> {
        (!period.is_open && period.end <= self.now).then_some(period.end)
    }
}
