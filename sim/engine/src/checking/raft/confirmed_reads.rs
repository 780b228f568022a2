//! Reads (thesis §6.4): a node answers a read only when it can know that its state is recent enough. Both rules fail in the step that
//! answers, even if the answer happens to be right.
//!
//! - A quorum has answered since the read began, so no newer leader can have committed anything before it. An answer counts if a chain
//!   of messages leads from the read to the voter and back. That holds for a round of heartbeats, a read through the log and a read
//!   that a follower forwards, and for every read of a batch. A lease that the node or its leader held meanwhile replaces the quorum.
//! - The node has applied every request that a client could have seen before the read began. It need not wait for the commit index,
//!   because a leader may read from its applied state if it answers writes only from there.
//!
//! A node may join a retry with an earlier attempt, so a read begins with its first attempt that was not refused on arrival. A later
//! refusal does not count, because the attempt may be in a log by then.

use crate::base::cluster::node_sets::{NodeSet, only, position};
use crate::base::collections::sorted_map::SortedMap;
use crate::base::history::ClientId;
use crate::base::observation::{RequestKind, View};
use crate::base::property::{About, Property, UnconfirmedRead, Violation, rule};
use crate::base::time::{Span, Time};
use crate::checking::ClientRequest;
use crate::checking::delivery::Moment;
use crate::checking::observed::heard::{News, PerNode};
use crate::checking::observed::node_and_membership_text::{NodeAtTerm, Voters, list_voters};
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::{LogIndex, NodeId, SessionId, Token};

/// What a system has declared about reads from a lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Leases {
    /// It reports each lease.
    Shown,
    /// It reports none, and claims to be correct whatever its clocks do.
    RuledOut,
    /// It reports none, but relies on its clocks, so it may have leases of up to this length.
    Hidden(Span),
}

#[derive(Debug)]
pub(crate) struct ConfirmedReads {
    leases: Leases,
    /// The latest read of each client.
    reads: SortedMap<ClientId, Read>,
    /// The attempts that have arrived and have no reply yet. Those that a node never answers pile up.
    waiting: SortedMap<(Token, NodeId), Attempt>,
    /// The attempts that are answered in the current step.
    answered: Vec<Attempt>,
    /// The attempt that arrives in the current step.
    arriving: Option<Token>,
    /// Whether the current step answers any request other than a stale read, and so shows its state to a client.
    shows_state: bool,
    /// The last entry whose request each node has executed since it started.
    executed: PerNode<LogIndex>,
    seen: Option<SeenState>,
    /// The last step at which each node held a lease.
    leased_at: PerNode<Option<Time>>,
}

#[derive(Clone, Copy, Debug)]
struct Read {
    id: (SessionId, u64),
    /// Later operations have higher tokens.
    token: Token,
    /// The number of attempts that have arrived, apart from those that were refused on arrival.
    attempts: u32,
    start: Start,
}

#[derive(Clone, Copy, Debug)]
struct Start {
    /// When the read first arrived, and the nodes at which its attempts have arrived.
    news: News,
    /// The newest state that a client could have seen by then.
    seen: Option<SeenState>,
}

#[derive(Clone, Copy, Debug)]
struct Attempt {
    request: ClientRequest,
    start: Start,
}

/// The newest state from which any node has answered a client.
#[derive(Clone, Copy, Debug)]
struct SeenState {
    index: LogIndex,
    node: NodeId,
    at: Time,
}

impl ConfirmedReads {
    pub(crate) fn new(leases: Leases) -> Self {
        Self {
            leases,
            reads: SortedMap::new(),
            waiting: SortedMap::new(),
            answered: Vec::new(),
            arriving: None,
            shows_state: false,
            executed: Default::default(),
            seen: None,
            leased_at: Default::default(),
        }
    }

    /// A read arrives.
    pub(crate) fn on_read(&mut self, request: ClientRequest) {
        let news = News { nodes: only(request.node), since: Moment { at: request.at, step: request.step } };
        let start = Start { news, seen: self.seen };
        let mut read = Read { id: request.id, token: request.token, attempts: 1, start };
        match self.reads.get(&request.client) {
            // Skip a late copy of an older read: the client has moved on, and ignores the answer.
            Some(latest) if latest.id != request.id && request.token < latest.token => return,
            // A retry keeps the start of the first attempt.
            Some(earlier) if earlier.id == request.id && 0 < earlier.attempts => {
                read = *earlier;
                read.attempts += 1;
                read.start.news.nodes |= news.nodes;
            }
            _ => {}
        }
        self.reads.insert(request.client, read);
        self.arriving = Some(request.token);
        self.waiting.insert((request.token, request.node), Attempt { request, start: read.start });
    }

    pub(crate) fn on_executed(&mut self, node: NodeId, index: LogIndex) {
        self.executed[position(node)] = index;
    }

    /// A node replies to a client in its current step.
    pub(crate) fn on_reply(&mut self, node: NodeId, token: Token, asks: RequestKind, granted: bool) {
        let is_stale = asks == RequestKind::Read(ReadMode::Stale);
        self.shows_state |= granted && !is_stale;
        let RequestKind::Read(_) = asks else { return };
        let Some(attempt) = self.waiting.remove(&(token, node)) else { return };
        if granted {
            if !is_stale {
                self.answered.push(attempt);
            }
        } else if self.arriving == Some(token) {
            // The attempt was refused on arrival, so the read doesn't begin with it.
            self.arriving = None;
            if let Some(read) = self.reads.get_mut(&attempt.request.client) {
                read.attempts -= 1;
            }
        }
    }

    /// Takes back the last reply as an answer to check: it only says that the request is outdated or its session has ended.
    pub(crate) fn on_session_refusal(&mut self, id: (SessionId, u64)) {
        self.answered.pop_if(|attempt| attempt.request.id == id);
    }

    pub(crate) fn on_crash(&mut self, node: NodeId) {
        self.waiting.retain(|_, attempt| attempt.request.node != node);
        self.executed[position(node)] = LogIndex::ZERO;
    }

    #[inline]
    pub(crate) fn on_step(
        &mut self,
        observed: &ObservedCluster,
        view: &View,
        at: Time,
    ) -> Result<(), Violation> {
        let lease_until = view.lease_until.max(observed.node(view.node).last_view.lease_until);
        if lease_until.is_some_and(|until| at < until) {
            self.leased_at[position(view.node)] = Some(at);
        }
        self.arriving = None;
        if !std::mem::take(&mut self.shows_state) {
            return Ok(());
        }
        let index = self.executed[position(view.node)];
        if self.seen.is_none_or(|seen| seen.index < index) {
            self.seen = Some(SeenState { index, node: view.node, at });
        }
        while let Some(attempt) = self.answered.pop() {
            observed.unchecked.filter(self.check_quorum(observed, view, &attempt, at))?;
            observed.unchecked.filter(check_state(view, &attempt))?;
        }
        Ok(())
    }

    /// Checks that a quorum has answered since the read began, or that a lease replaces it.
    fn check_quorum(
        &self,
        observed: &ObservedCluster,
        view: &View,
        attempt: &Attempt,
        at: Time,
    ) -> Result<(), Violation> {
        let mut news = attempt.start.news;
        let began = news.since.at;
        let has_held_lease =
            |node| self.leased_at[position(node)].is_some_and(|leased_at| began <= leased_at);
        if has_held_lease(view.node) {
            return Ok(());
        }
        // A hidden lease may rest on any answer that is at most one lease older than the read.
        if let Leases::Hidden(length) = self.leases {
            news = News { nodes: NodeSet::MAX, since: Moment::first_at(began.before(length)) };
        }
        let answers = observed.heard.answers(view.node, news);
        if observed.rules_out_newer_leader(view.node, &view.membership, answers, news.since.at)
            || observed.nodes().any(|node| answers & only(node.id) != 0 && has_held_lease(node.id))
        {
            return Ok(());
        }
        let me = NodeAtTerm(view.node, view.term);
        let voters = Voters(&view.membership.voters);
        let confirmers = list_voters(observed, voters.0, |voter| answers & only(voter) != 0);
        let silent = observed.voters_of(&view.membership) & !answers;
        let reasons = observed.heard.explain_silence(view.node, silent, began, "the read began");
        let may_be_lease = self.leases == Leases::RuledOut && at == attempt.request.at;
        let advice =
            if may_be_lease { ". If it relies on a lease, declare `clock_jump` unsupported" } else { "" };
        let detail = format!(
            "{me} answered a read, but the nodes that had confirmed it ({confirmers}) are not a quorum of {voters}: {reasons}{advice}"
        );
        let detail = detail.about(&[&me, &reasons, &confirmers, &voters]);
        let mut violation = rule::READ_IS_CONFIRMED.violation(view.node, detail);
        violation.evidence.unconfirmed_read = Some(mistake_in(observed, view, attempt.start.news.since));
        Err(as_stale_read(violation, attempt))
    }
}

/// Tells a node that doesn't wait for a quorum from one that waits, but counts the wrong replies. These are different bugs.
#[cold]
fn mistake_in(observed: &ObservedCluster, view: &View, began: Moment) -> UnconfirmedRead {
    let senders = observed.heard.senders_since(view.node, began);
    if observed.rules_out_newer_leader(view.node, &view.membership, senders, began.at) {
        UnconfirmedRead::OldReplies
    } else {
        UnconfirmedRead::TooFewReplies
    }
}

/// Checks that the node has applied everything that a client could have seen before the read began.
fn check_state(view: &View, attempt: &Attempt) -> Result<(), Violation> {
    let Some(SeenState { index, node, at }) = attempt.start.seen.filter(|seen| view.applied < seen.index)
    else {
        return Ok(());
    };
    let me = NodeAtTerm(view.node, view.term);
    let detail = format!(
        "{me} answered a read from its state at index {}, but {node} had answered a client from a state that includes \
         index {index}, {} before the read began",
        view.applied,
        attempt.start.news.since.at - at
    );
    let detail = detail.about(&[&me, &node, &index]);
    Err(as_stale_read(rule::READ_IS_RECENT.violation(view.node, detail), attempt))
}

/// Names the request for the report. Earlier releases saw such a mistake only as a stale read, so that id still covers it.
#[cold]
fn as_stale_read(mut violation: Violation, attempt: &Attempt) -> Violation {
    violation.evidence.request = Some((attempt.request.client, Some(attempt.request.at)));
    violation.formerly(Violation::new(Property::Linearizability, ""))
}
