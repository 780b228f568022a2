//! The full recording of a run.

use super::{DataFlow, Detail, PlacedDetail, Record, TraceLine};
use crate::base::history::RecordedEvent;
use crate::base::playground::IS_PLAYGROUND;
use crate::base::time::Time;
use crate::base::version::Version;
use crate::checking::linearizability::Contradiction;
use crate::engine::network::Owner;
use crate::interface::replica::Firing;
use crate::scenarios::model::{Action, Expectation};
use seaworthy_core::types::NodeId;
use std::collections::BTreeSet;

/// All events of a run. Empty unless recording was requested.
#[derive(Clone, Debug, Default)]
pub struct Recording {
    /// The trace, one line per record.
    pub trace: Vec<TraceLine>,
    /// The operations of the clients.
    pub history: Vec<RecordedEvent>,
    /// The applied actions in order, with roles such as `leader` replaced by node numbers.
    pub actions: Vec<frozen::AppliedAction>,
    /// The same with those that the released type cannot express. The simulator reads only this.
    pub(crate) applied: Vec<AppliedAction>,
    /// The expectation that was not met.
    pub missed: Option<Expectation>,
    /// The firings of fault points, in order.
    pub(crate) firings: Vec<Firing>,
    /// All starts of nodes, if the scenario has an old version.
    pub(crate) starts: Vec<NodeStart>,
    /// Sentences about the same scenario with one version alone, if that was tried.
    pub(crate) with_one_version: Vec<String>,
    /// The same about the faults of a host without which the run passes.
    pub(crate) needed_faults: Vec<String>,
    pub(crate) details: Vec<PlacedDetail>,
    /// Whether the system does not show the state of a Raft.
    pub(crate) has_own_words: bool,
    pub(crate) has_sockets_and_files: bool,
    /// Whether its clients open no sessions.
    pub(crate) lacks_sessions: bool,
    /// Whether it is known to be the run of a shrunk scenario.
    pub(crate) is_shrunk: bool,
    /// The declaration with which its violation would be none.
    pub(crate) missing_declaration: Option<&'static str>,
    /// The operations for which a search has found no order.
    pub(crate) contradiction: Option<Contradiction>,
    /// The records of the trace, of a run that keeps nothing else.
    pub(crate) records: Vec<(Time, Record)>,
    pub(crate) omitted: Omitted,
    /// The paths of the real files and folders that the hosts have read.
    pub(crate) inputs: BTreeSet<String>,
    /// The most file operations that one `file_fault` has counted. It is known without a recording, too.
    #[cfg_attr(not(feature = "system-cli"), allow(dead_code))]
    pub(crate) file_operations: u32,
}

impl Recording {
    #[inline]
    pub(crate) fn is_of_server(&self) -> bool {
        !IS_PLAYGROUND && self.has_sockets_and_files
    }

    /// The details about values before the line `end`, each with its line.
    pub(crate) fn flows(&self, end: usize) -> impl Iterator<Item = (usize, &DataFlow)> {
        self.details.iter().take_while(move |placed| placed.lines_before <= end).filter_map(|placed| {
            let Detail::Data(flow) = &placed.detail else { return None };
            Some((placed.lines_before.saturating_sub(1), flow))
        })
    }
}

/// What a recording lacks. The default is nothing.
#[derive(Clone, Debug, Default)]
pub(crate) struct Omitted {
    /// The time from which the recording is complete; `None` if it is so from the start.
    pub(crate) until: Option<Time>,
    pub(crate) operations: usize,
    pub(crate) faults: usize,
    /// How many lines of the trace, and how many events of the history, are from before that time.
    pub(crate) carried_lines: usize,
    pub(crate) carried_events: usize,
    /// The history and the trace before that time, in compressed parts, if the limit has a function for that.
    pub(crate) history: Vec<Vec<u8>>,
    pub(crate) trace: Vec<Vec<u8>>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct NodeStart {
    pub(crate) at: Time,
    pub(crate) node: NodeId,
    pub(crate) version: Version,
}

/// An action that was applied to the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AppliedAction {
    /// The virtual time.
    pub(crate) at: Time,
    /// Where the action came from.
    pub(crate) owner: Owner,
    /// The action.
    pub(crate) action: Action,
}

impl AppliedAction {
    pub(crate) fn frozen(&self) -> Option<frozen::AppliedAction> {
        Some(frozen::AppliedAction { at: self.at, owner: self.owner, action: self.action.frozen()? })
    }
}

pub(crate) mod frozen {
    use super::{Owner, Time};
    use crate::scenarios::model::frozen::Action;

    /// An action that was applied to the cluster.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct AppliedAction {
        /// The virtual time.
        pub at: Time,
        /// Where the action came from.
        pub owner: Owner,
        /// The action.
        pub action: Action,
    }
}
