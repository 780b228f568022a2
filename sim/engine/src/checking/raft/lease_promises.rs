//! The promises behind a lease (thesis §6.4.1). A voter that answers a leader promises not to help elect another one for a while.
//! These rules fail when a lease is no longer backed by those promises, which is long before a second leader is elected:
//!
//! - A lease ends before the promises of a quorum do. A promise counts from when the leader sent the message that was answered.
//! - `TimeoutNow` releases the voters from their promises, so it ends the lease. The leader may take a new one only after the target
//!   has answered a later message: until then, the target may be campaigning.
//! - A voter keeps its promise, unless it has heard that the leader gave the lease up.
//! - A voter that restarts has forgotten when it last made a promise, so it waits for as long as a lease lasts.
//!
//! Nodes do not report how long they promise. It is the shortest election timeout in the thesis, and the longest one in some libraries.
//! The first lease of a term tells them apart, because it cannot count from before the campaign.

use crate::base::cluster::node_sets::{NodeSet, only, position};
use crate::base::observation::View;
use crate::base::property::{About, PropertyRule, Sentence, Violation, rule};
use crate::base::time::{Span, Time};
use crate::checking::delivery::{Handover, Moment};
use crate::checking::observed::heard::{News, PerNode};
use crate::checking::observed::node_and_membership_text::{NodeAtTerm, Voters, list_voters};
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::membership::Membership;
use seaworthy_core::role::Role;
use seaworthy_core::types::{NodeId, Term};
use std::sync::Arc;

/// Covers the rounding between a drifting clock and virtual time.
const ROUNDING: Span = Span::micros(1);

/// The rate of a clock that keeps virtual time exactly. See [`LeaseTiming::rates`].
const EXACT_RATE: u64 = 1_000_000;

/// The timing of a scenario whose clocks keep to the bound that leases rely on.
#[derive(Clone, Debug)]
pub(crate) struct LeaseTiming {
    pub(crate) heartbeat: Span,
    pub(crate) election_min: Span,
    pub(crate) election_max: Span,
    /// The speed of each clock, in millionths of virtual time.
    pub(crate) rates: PerNode<u64>,
}

#[derive(Debug)]
pub(crate) struct LeasePromises {
    timing: LeaseTiming,
    /// An upper bound on the length of this system's leases, by the leader's clock. It is `None` before the first lease.
    length_max: Option<Span>,
    entered_term_at: PerNode<Time>,
    /// The latest start of each node.
    starts: PerNode<Start>,
    /// The lease of the latest term that had one.
    lease: Option<Lease>,
    /// The last `TimeoutNow` to each target that has not answered since.
    handovers: Vec<Handover>,
    /// The latest term in which a leader has sent `TimeoutNow`.
    handed_over_in: Option<Term>,
}

#[derive(Clone, Copy, Debug)]
struct Start {
    at: Time,
    /// The term on the node's disk.
    term: Term,
}

#[derive(Debug)]
struct Lease {
    leader: NodeId,
    term: Term,
    membership: Arc<Membership>,
    until: Time,
    /// The time of the earliest message whose answer can support it.
    since: Time,
    /// The nodes whose promises may last until its end, and that have not voted since.
    supporters: NodeSet,
    /// The nodes that have supported any lease of this term.
    all_supporters: NodeSet,
    /// The longest time that the lease ever had left.
    length: Span,
    given_up_at: Option<Time>,
}

impl LeaseTiming {
    /// How long a span on the clock of `node` takes.
    fn in_virtual_time(&self, node: NodeId, span: Span) -> Span {
        match self.rates[position(node)] {
            EXACT_RATE => span,
            rate => scaled(span, EXACT_RATE, rate) + ROUNDING,
        }
    }

    /// The longest time for which `voter` may have promised, if the leases of `leader` last up to `length`.
    fn promise(&self, voter: NodeId, leader: NodeId, length: Span) -> Span {
        let longest = self.in_virtual_time(voter, self.election_max);
        // A lease that may be this long suggests a system that promises the longest election timeout.
        if self.election_min + self.heartbeat < length {
            return longest;
        }
        self.in_virtual_time(voter, self.election_min).max(self.in_virtual_time(leader, length)).min(longest)
    }
}

fn scaled(span: Span, numerator: u64, denominator: u64) -> Span {
    Span(
        u64::try_from(u128::from(span.0) * u128::from(numerator) / u128::from(denominator))
            .unwrap_or(u64::MAX),
    )
}

impl LeasePromises {
    pub(crate) fn new(timing: LeaseTiming) -> Self {
        Self {
            timing,
            length_max: None,
            entered_term_at: [Time::ZERO; _],
            starts: [Start { at: Time::ZERO, term: Term::ZERO }; _],
            lease: None,
            handovers: Vec::new(),
            handed_over_in: None,
        }
    }

    /// A node takes its first step, with this term on its disk.
    pub(crate) fn on_start(&mut self, node: NodeId, term: Term, at: Time) {
        self.starts[position(node)] = Start { at, term };
    }

    pub(crate) fn on_handover(
        &mut self,
        observed: &ObservedCluster,
        handover: Handover,
    ) -> Result<(), Violation> {
        let Handover { leader, term, target, sent } = handover;
        self.handed_over_in = self.handed_over_in.max(Some(term));
        self.handovers.retain(|earlier| earlier.leader != leader || earlier.target != target);
        self.handovers.push(handover);
        let view = &observed.node(leader).last_view;
        let Some(until) = view.lease_until.filter(|until| view.term == term && sent.at < *until) else {
            return Ok(());
        };
        let me = NodeAtTerm(leader, term);
        let detail =
            format!("{me} told {target} to campaign, but kept its lease for another {}", until - sent.at);
        report(observed, rule::TRANSFER_ENDS_LEASE, leader, detail.about(&[&me, &target]))
    }

    #[inline]
    pub(crate) fn on_step(
        &mut self,
        observed: &ObservedCluster,
        view: &View,
        at: Time,
    ) -> Result<(), Violation> {
        let before = &observed.node(view.node).last_view;
        if before.term != view.term {
            self.entered_term_at[position(view.node)] = at;
        }
        let until = view.lease_until.filter(|until| view.role == Role::Leader && at < *until);
        // A leader that shows no lease, or a shorter one than before, has given it up.
        if let Some(lease) = &mut self.lease
            && lease.leader == view.node
            && until < Some(lease.until)
        {
            lease.given_up_at.get_or_insert(at);
        }
        if let Some(until) = until.filter(|until| before.lease_until < Some(*until)) {
            self.check_handovers(observed, view, at)?;
            self.on_extension(observed, view, at, until)?;
        }
        let Some(candidate) = view.vote else { return Ok(()) };
        let is_new_vote = before.term != view.term || before.vote != view.vote;
        if is_new_vote && candidate != view.node {
            self.on_vote(observed, view, candidate, at)?;
        }
        Ok(())
    }

    /// Checks that a leader which takes a lease has had an answer from every voter that it has told to campaign.
    fn check_handovers(
        &mut self,
        observed: &ObservedCluster,
        view: &View,
        at: Time,
    ) -> Result<(), Violation> {
        while let Some(index) = self.handovers.iter().position(|handover| handover.leader == view.node) {
            let Handover { term, target, sent, .. } = self.handovers.swap_remove(index);
            let answers = observed.heard.answers(view.node, News { nodes: only(view.node), since: sent });
            if term == view.term && view.membership.voters.contains(target) && answers & only(target) == 0 {
                let me = NodeAtTerm(view.node, term);
                let reason =
                    observed.heard.explain_silence(view.node, only(target), sent.at, "the transfer began");
                let detail = format!(
                    "{me} took a lease {} after it had told {target} to campaign, but {target} may be campaigning: {reason}",
                    at - sent.at
                );
                report(observed, rule::TRANSFER_ENDS_LEASE, view.node, detail.about(&[&me, &target]))?;
            }
        }
        Ok(())
    }

    /// Records a new or longer lease, and checks that the promises of a quorum last `until` its end.
    fn on_extension(
        &mut self,
        observed: &ObservedCluster,
        view: &View,
        at: Time,
        until: Time,
    ) -> Result<(), Violation> {
        // Skip the lease of an older term than the recorded one: `lease_exclusivity.extension` reports it.
        if self.lease.as_ref().is_some_and(|lease| view.term < lease.term) {
            return Ok(());
        }
        let leader = view.node;
        // A lease cannot count from before the campaign, which limits how long this system's leases can be.
        let since_campaign = until - self.entered_term_at[position(leader)];
        let bound = scaled(since_campaign, self.timing.rates[position(leader)], EXACT_RATE);
        let length_max = self.length_max.map_or(bound, |known| known.min(bound));
        self.length_max = Some(length_max);
        let start_for = |voter| until.before(self.timing.promise(voter, leader, length_max));
        let (supporters, since) = find_supporters(observed, leader, start_for);
        let earlier = self.lease.take().filter(|lease| lease.term == view.term);
        self.lease = Some(Lease {
            leader,
            term: view.term,
            membership: Arc::clone(&view.membership),
            until,
            since,
            supporters,
            all_supporters: supporters | earlier.as_ref().map_or(0, |lease| lease.all_supporters),
            length: earlier.map_or(Span::ZERO, |lease| lease.length).max(until - at),
            given_up_at: None,
        });
        if observed.rules_out_newer_leader(leader, &view.membership, supporters, since) {
            return Ok(());
        }
        let me = NodeAtTerm(leader, view.term);
        let voters = Voters(&view.membership.voters);
        let promised = list_voters(observed, voters.0, |voter| supporters & only(voter) != 0);
        let silent = observed.voters_of(&view.membership) & !supporters;
        let reasons = observed.heard.explain_silence(leader, silent, since, "that period began");
        let detail = format!(
            "{me} extended its lease to {} from now, but the nodes that had answered a message from the last {} of the lease \
             ({promised}) are not a quorum of {voters}: {reasons}",
            until - at,
            until - since
        );
        report(observed, rule::LEASE_IS_PROMISED, leader, detail.about(&[&me, &reasons, &promised, &voters]))
    }

    /// A node votes for another one.
    #[cold]
    fn on_vote(
        &mut self,
        observed: &ObservedCluster,
        view: &View,
        candidate: NodeId,
        at: Time,
    ) -> Result<(), Violation> {
        let voter = view.node;
        let Some(lease) = &mut self.lease else { return Ok(()) };
        let helps_rival = lease.term < view.term && candidate != lease.leader;
        let is_handed_over = self.handed_over_in.is_some_and(|term| lease.term <= term);
        if !helps_rival || is_handed_over || !lease.binds(observed, voter) {
            return Ok(());
        }
        let me = NodeAtTerm(voter, view.term);
        let leader = NodeAtTerm(lease.leader, lease.term);
        let was_supporter = lease.supporters & only(voter) != 0;
        lease.supporters &= !only(voter);
        if was_supporter && at < lease.until && !lease.is_supported(observed) {
            let detail = format!(
                "{me} voted for {candidate}, but {leader} relied on its promise for a lease that had another {} to run",
                lease.until - at
            );
            report(observed, rule::PROMISE_IS_KEPT, voter, detail.about(&[&me, &candidate, &leader]))?;
        }
        let Start { at: started_at, term: started_in } = self.starts[position(voter)];
        if started_in == lease.term && at < started_at + lease.length {
            let detail = format!(
                "{me} voted for {candidate} {} after it restarted, but it had supported the leases of {leader}, which last {}",
                at - started_at,
                lease.length
            );
            report(observed, rule::RESTART_KEEPS_PROMISE, voter, detail.about(&[&me, &candidate, &leader]))?;
        }
        Ok(())
    }
}

impl Lease {
    /// Whether `voter` has made a promise in this term, and cannot know that it has been released.
    fn binds(&self, observed: &ObservedCluster, voter: NodeId) -> bool {
        let knows_of_end = |at| {
            let news = News { nodes: only(self.leader), since: Moment::first_at(at) };
            observed.heard.answers(voter, news) & only(self.leader) != 0
        };
        self.all_supporters & observed.voters_of(&self.membership) & only(voter) != 0
            && !observed.node(voter).has_ever_lost_disk
            && observed.leaders.latest().is_none_or(|(term, _)| term <= self.term)
            && !self.given_up_at.is_some_and(knows_of_end)
    }

    fn is_supported(&self, observed: &ObservedCluster) -> bool {
        observed.rules_out_newer_leader(self.leader, &self.membership, self.supporters, self.since)
    }
}

/// Returns the nodes that have answered a recent enough message of `leader`. `start_for` gives the earliest time of sending
/// that counts for each node, and the second result is the earliest of those times.
fn find_supporters(
    observed: &ObservedCluster,
    leader: NodeId,
    start_for: impl Fn(NodeId) -> Time,
) -> (NodeSet, Time) {
    let mut supporters = only(leader);
    let mut earliest = Time(u64::MAX);
    // Nodes whose clocks run at the same speed share one search.
    let mut searched = None;
    for node in observed.nodes() {
        let start = start_for(node.id);
        let answers = match searched {
            Some((since, answers)) if since == start => answers,
            _ => observed.heard.answers(leader, News { nodes: only(leader), since: Moment::first_at(start) }),
        };
        searched = Some((start, answers));
        supporters |= answers & only(node.id);
        earliest = earliest.min(start);
    }
    (supporters, earliest)
}

/// Reports a violation. Earlier releases saw such a mistake only as an election during a lease, so that id still covers it.
#[cold]
fn report(
    observed: &ObservedCluster,
    rule: &'static PropertyRule,
    node: NodeId,
    detail: Sentence,
) -> Result<(), Violation> {
    observed.unchecked.filter(Err(rule.violation(node, detail).formerly_of(rule::LEASE_BARS_ELECTION)))
}
