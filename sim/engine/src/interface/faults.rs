//! The faults of a run, as the properties of a user see them.

use crate::base::sorted_map::SortedMap;
use crate::base::time::Time;
use seaworthy_core::types::NodeId;

/// A fault of one node, or of the link from the first node to the second.
///
/// *Slow* means that something can take longer than the settings of the scenario say, or longer than a quarter of
/// `election_timeout_min`. So the settings themselves can be a fault, which then never ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum ActiveFault {
    /// The node has crashed, or was shut down.
    Down(NodeId),
    /// The node takes no steps, and its inputs wait.
    Paused(NodeId),
    /// A hundred steps take the node longer than a heartbeat interval, or its last one was slow.
    SlowHost(NodeId),
    /// Its syncs are slow.
    SlowDisk(NodeId),
    /// Its disk has no space.
    FullDisk(NodeId),
    /// Its clock runs faster or slower than virtual time, for the whole run.
    ClockDrift(NodeId),
    /// Its clock jumps forward, also for a `campaign`. This ends at once.
    ClockJump(NodeId),
    /// One of its fault points fires. This ends at once.
    FaultPoint(NodeId),
    /// No message passes: all are lost or held back.
    CutLink(NodeId, NodeId),
    /// Some messages can be lost.
    LossyLink(NodeId, NodeId),
    /// Messages are slow, or a slow one or its copy is still under way.
    SlowLink(NodeId, NodeId),
}

impl ActiveFault {
    /// Whether it is a fault of this node, or of a link from or to it.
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

/// The faults that are in force, and when the others ended. See [`Cluster::faults`](crate::interface::custom_property::Cluster::faults).
#[derive(Debug, Default)]
pub struct Faults {
    pub(crate) now: Time,
    pub(crate) repaired_at: Option<Time>,
    periods: SortedMap<ActiveFault, Period>,
}

#[derive(Debug, Default)]
struct Period {
    /// Whether it lasts until it is repaired.
    is_open: bool,
    /// Otherwise it ends, or has ended, at this time.
    end: Time,
}

impl Faults {
    /// The faults that are in force.
    pub fn in_force(&self) -> impl Iterator<Item = ActiveFault> + Clone {
        self.periods.iter().filter(|(_, period)| self.end_of(period).is_none()).map(|(fault, _)| *fault)
    }

    /// Since when there has been no fault at all; `None` while one is in force.
    pub fn healthy_since(&self) -> Option<Time> {
        self.none_since(|_| true)
    }

    /// The same for the faults that `matter`, as in `none_since(|fault| fault.affects(node))`.
    pub fn none_since(&self, matter: impl Fn(ActiveFault) -> bool) -> Option<Time> {
        let mut periods = self.periods.iter().filter(|(fault, _)| matter(**fault));
        periods.try_fold(Time::ZERO, |since, (_, period)| Some(since.max(self.end_of(period)?)))
    }

    /// When the `duration` of the scenario ended, and its faults were repaired; `None` before.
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
