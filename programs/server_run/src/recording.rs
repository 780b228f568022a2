//! The part of a run's recording that only servers have, and whose types the engine doesn't know.

use crate::features::RunFeatures;
use seaworthy_engine::base::cluster::version::Version;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_wire::inputs::Lookup;
use std::collections::BTreeSet;
use std::sync::LazyLock;

/// What a run of a server has shown about its programs. It is known even if the run isn't recorded.
#[derive(Clone, Debug, Default)]
pub struct ServerRecording {
    /// The log patterns and code blocks that the run reached, if they were collected.
    pub features: RunFeatures,
    /// All that the hosts of each system file have asked about real files.
    pub lookups: BTreeSet<(Version, Lookup)>,
    pub needs: Needs,
}

/// What control runs have shown about the faults that a failure needs. A report blames no other fault.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Needs {
    /// No control runs were made, or they were inconclusive.
    #[default]
    Unknown,
    NoFault,
    /// The failure needs faults that the scenario leaves to chance, so that they cannot be removed one by one.
    RandomFaults {
        lost_writes: bool,
    },
    Faults(NeededFaults),
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NeededFaults {
    /// When the decisive fault struck. The run passes without this fault and all later ones, but fails if only the
    /// later ones are removed.
    pub last: Time,
    /// When earlier faults or stalls struck that the failure also needs. Only those that a report may name are tried.
    pub earlier: Vec<Time>,
    /// Whether the run passes if its power losses undo nothing.
    pub lost_writes: bool,
    /// Whether the decisive fault causes the failure in a different run too.
    pub is_confirmed: bool,
}

impl Needs {
    /// Whether the failure needs the fault that struck at this time.
    pub fn fault_at(&self, time: Time) -> bool {
        matches!(self, Self::Faults(faults) if faults.last == time || faults.earlier.contains(&time))
    }

    /// Whether the failure needs what the power loss at this time has undone.
    pub fn losses_at(&self, time: Time) -> bool {
        match self {
            Self::RandomFaults { lost_writes } => *lost_writes,
            Self::Faults(faults) => faults.lost_writes && self.fault_at(time),
            Self::Unknown | Self::NoFault => false,
        }
    }
}

impl ServerRecording {
    /// The server's part of a recording, which is empty for any other kind of system.
    pub fn of(recording: &Recording) -> &Self {
        static EMPTY: LazyLock<ServerRecording> = LazyLock::new(ServerRecording::default);
        recording.attachment.get().unwrap_or(&EMPTY)
    }

    pub fn of_mut(recording: &mut Recording) -> &mut Self {
        recording.attachment.get_or_default()
    }
}
