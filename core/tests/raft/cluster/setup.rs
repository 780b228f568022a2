//! The options of a test cluster, and the disks of its servers before their first start.

use seaworthy_core::config::Config;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::HardState;
use seaworthy_core::log::Log;
use seaworthy_core::membership::Membership;
use seaworthy_core::message::{Entry, Payload};
use seaworthy_core::types::{Bytes, EntryId, LogIndex, NodeId, Term};

/// The options of a test cluster. Its servers are numbered: first voters, then learners, then blank servers.
#[derive(Clone, Debug)]
pub(crate) struct Options {
    /// The number of founding members with a vote.
    pub(crate) nodes: u64,
    /// The number of founding members without a vote.
    pub(crate) learners: u64,
    /// The number of servers with empty disks, which belong to no cluster yet.
    pub(crate) blank: u64,
    /// Whether every write is durable as soon as it is issued.
    pub(crate) auto_persist: bool,
    /// The configuration of each node, except for its id and its seed.
    pub(crate) config: Config,
}

impl Default for Options {
    fn default() -> Self {
        // The entries that a snapshot covers leave the log at once, unless a test sets another value.
        let config = Config { trailing_entries: 0, ..Config::new(NodeId::new(1), 0) };
        Self { nodes: 3, learners: 0, blank: 0, auto_persist: true, config }
    }
}

impl Options {
    /// Raft as in the paper: no PreVote, no CheckQuorum, no leader stickiness.
    pub(crate) fn paper(nodes: u64) -> Self {
        Self { nodes, ..Self::default() }.with(|config| {
            config.pre_vote = false;
            config.check_quorum = false;
        })
    }

    /// Applies `set` to the nodes' configuration.
    pub(crate) fn with(mut self, set: impl FnOnce(&mut Config)) -> Self {
        set(&mut self.config);
        self
    }

    /// The configuration of node `id` after `starts` earlier starts. Each start has another seed.
    pub(crate) fn config(&self, id: NodeId, starts: u64) -> Config {
        Config { id, seed: starts << 32 | id.get(), ..self.config.clone() }
    }

    /// The initial membership.
    pub(crate) fn membership(&self) -> Membership {
        let learners = (self.nodes + 1..=self.nodes + self.learners).map(NodeId::new).collect();
        Membership { learners, ..Membership::new((1..=self.nodes).map(NodeId::new)) }
    }

    /// Every server with its initial disk.
    pub(crate) fn disks(&self) -> impl Iterator<Item = (NodeId, DurableState)> {
        let founders = self.nodes + self.learners;
        let founding = founding(self.membership());
        let disk = move |id| if id <= founders { founding.clone() } else { DurableState::default() };
        (1..=founders + self.blank).map(move |id| (NodeId::new(id), disk(id)))
    }
}

/// The disk of a founding member.
pub(crate) fn founding(membership: Membership) -> DurableState {
    DurableState::founding(membership, state(LogIndex::ZERO))
}

/// The disk of a founding member of a cluster of `nodes`, without a vote. `terms` are the terms of its log entries,
/// from index 1. Entries of the same identity are equal.
pub(crate) fn disk(nodes: u64, term: u64, terms: &[u64]) -> DurableState {
    let hard_state = HardState { term: Term(term), vote: None };
    let membership = Membership::new((1..=nodes).map(NodeId::new));
    DurableState { hard_state, log: log(terms), ..founding(membership) }
}

/// The log whose entries have these terms, from index 1.
pub(crate) fn log(terms: &[u64]) -> Log {
    Log::new((1..).zip(terms).map(|(index, term)| entry(*term, index)).collect())
}

/// An entry whose payload is a function of its identity.
pub(crate) fn entry(term: u64, index: u64) -> Entry {
    Entry { id: EntryId::new(term, index), payload: Payload::Data(Bytes::from(&*format!("e{index}"))) }
}

/// The state of the tests' state machine at `index`. It is empty at index 0.
pub(crate) fn state(index: LogIndex) -> Bytes {
    if index == LogIndex::ZERO { Bytes::default() } else { Bytes::from(&*format!("state of {index}")) }
}
