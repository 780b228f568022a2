//! Availability (Raft §2): requests are answered as long as a majority of the voters works and its members reach each
//! other, whatever is wrong with all other nodes and links, and however long it lasts. The liveness checker judges the
//! cluster only after all faults have ended, so it misses a cluster that stalls for exactly as long as a fault lasts.
//!
//! A violation is reported only if all of this is true:
//!
//! - For a while no fault has begun or ended, no operator has sent an instruction, no node has appended a configuration,
//!   and no request of this kind has been answered. There are two kinds: writes, and reads that need a leader.
//! - After that, each voter that responds has got a request, and has had time to answer it. A request to a follower says
//!   nothing about that node as leader, so a new leader needs a request of its own. Only the first few leaders do: a
//!   cluster that elects one after the other has stalled too.
//! - If a disk hangs and its node no longer leads, the time for an election has passed since the first write to it.
//! - A quorum of the committed configuration, and of every one in use, **works**: its nodes run, their disks are fast
//!   enough, each lacks at most a few committed entries, and every message between two of them arrives in time. So the
//!   one with the newest log can be elected, and can commit. This was also true when the requests arrived: a node may
//!   still have been catching up. A node that is still taking a new leader's backlog does not work yet either, because the
//!   leader commits nothing before a quorum has all of it (Raft §5.4.2).
//! - Without PreVote, that quorum has a leader, or its voters know the one with the newest log as a voter. One that does not
//!   raises its term without telling it.
//! - Each node that hears a quorum also reaches a quorum with disks that work. Otherwise a leader may stay that commits
//!   nothing: those who answer it protect it (thesis §6.2), although their disks hang.
//! - A leader that hears a quorum also hears one in time. CheckQuorum counts late answers too, so that such a leader
//!   stays, and each request takes as long as these answers.
//!
//! The last four are the limits of Raft itself. The scenarios in `limits` show what happens beyond them.

use crate::base::cluster::node_sets::{NodeSet, is_quorum, members, those_of};
use crate::base::cluster::quorums::Quorum;
use crate::base::excuse::{Attempts, Excuse};
use crate::base::health::{HostGrade, LastFault, LinkGrade};
use crate::base::observation::RequestKind;
use crate::base::property::{About, Property, Violation};
use crate::base::time::{Span, Time};
use crate::checking::observed::node_and_membership_text::name_nodes;
use crate::checking::observed::observed_cluster::{ObservedCluster, ObservedNode, position};
use crate::checking::observed::obsolete_leader;
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::{LogIndex, NodeId};

/// The most entries that a node of a working quorum may lack. Each may take a message of its own, and a message up to a quarter of
/// an election timeout.
const MISSING_ENTRIES_MAX: u64 = 8;

/// The requests that the cluster has answered, and those that it has not.
#[derive(Clone, Debug)]
pub(crate) struct Availability {
    patience: Patience,
    pre_vote: bool,
    reads: Progress,
    writes: Progress,
    pub(super) attempts: Attempts,
    next_attempt: Time,
}

/// How long a cluster may take if nothing disturbs it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Patience {
    /// The time to elect a leader, even after several split votes.
    pub election: Span,
    /// The time to answer a request once there is a leader.
    pub answer: Span,
}

/// The progress with one kind of request.
#[derive(Clone, Debug)]
struct Progress {
    /// When any node last answered such a request.
    answered_at: Time,
    /// For each node, when it got its first request after the time that an election may take. An earlier time, such as zero, means
    /// that it has yet to get one.
    asked_at: Vec<Time>,
    /// The number of leaders that were elected since the first request after `counted_from`.
    elections: u32,
    counted_from: Time,
    /// When a node last got such a first request while no quorum worked.
    asked_without_quorum_at: Option<Time>,
}

/// The number of new leaders in a row that each get a request of their own before a violation is reported.
const NEW_LEADERS: u32 = 2;

/// How often an attempt is counted within [`Patience::answer`].
const ATTEMPTS_PER_ANSWER_TIME: u64 = 4;

impl Availability {
    pub(crate) fn new(nodes: usize, patience: Patience, pre_vote: bool) -> Self {
        let progress = Progress {
            answered_at: Time::ZERO,
            asked_at: vec![Time::ZERO; nodes],
            elections: 0,
            counted_from: Time::ZERO,
            asked_without_quorum_at: None,
        };
        Self {
            patience,
            pre_vote,
            reads: progress.clone(),
            writes: progress,
            attempts: Attempts::default(),
            next_attempt: Time::ZERO,
        }
    }

    fn progress(&mut self, request: RequestKind) -> Option<&mut Progress> {
        match request {
            // Every node answers stale reads, even without a leader.
            RequestKind::Read(ReadMode::Stale) => None,
            RequestKind::Read(_) => Some(&mut self.reads),
            RequestKind::Write { .. } => Some(&mut self.writes),
        }
    }

    /// A node has become leader.
    pub(crate) fn on_election(&mut self, observed: &ObservedCluster, leader: NodeId) {
        let environment = &observed.environment;
        let election_began = environment.led_at.max(environment.health.changed_at).min(environment.now);
        // Give the new leader time for a request of its own, unless the election has itself taken too long.
        if self.patience.election < environment.now - election_began {
            return;
        }
        for progress in [&mut self.reads, &mut self.writes] {
            progress.elections += 1;
            if progress.elections <= NEW_LEADERS {
                progress.asked_at[position(leader)] = Time::ZERO;
            }
        }
    }

    /// A node has carried out a request.
    pub(crate) fn on_answer(&mut self, observed: &ObservedCluster, request: RequestKind) {
        if let Some(progress) = self.progress(request) {
            progress.answered_at = observed.environment.now;
        }
    }

    /// A node has refused a write that no cluster could carry out, which is its answer. Other refusals only ask for a retry.
    pub(crate) fn on_final_refusal(&mut self, at: Time) {
        self.writes.answered_at = at;
    }

    /// A request has arrived at a node.
    pub(crate) fn on_request(
        &mut self,
        observed: &ObservedCluster,
        node: NodeId,
        request: RequestKind,
    ) -> Result<(), Violation> {
        let now = observed.environment.now;
        let patience = self.patience;
        let pre_vote = self.pre_vote;
        let find_quorum = || working_quorum(observed, patience, pre_vote);
        let unchanged_since =
            observed.environment.health.changed_at.max(observed.environment.reconfigured_at);
        // Note now and then whether a stall could have been found, so that the run can say whether it has judged the property.
        if self.next_attempt <= now && self.attempts.are_needed() && self.progress(request).is_some() {
            self.next_attempt = now + Span(patience.answer.0 / ATTEMPTS_PER_ANSWER_TIME);
            let had_time = LastFault::change(unchanged_since)
                .is_over_for(Span(patience.election.0 + patience.answer.0), now);
            self.attempts.count(now, had_time.and_then(|()| find_quorum().map(drop).ok_or(Excuse::NoQuorum)));
        }
        let Some(progress) = self.progress(request) else { return Ok(()) };
        // By this time, the cluster must have had a leader.
        let leader_due_at = unchanged_since.max(progress.answered_at) + patience.election;
        if now < leader_due_at {
            return Ok(());
        }
        if progress.counted_from != leader_due_at {
            progress.counted_from = leader_due_at;
            progress.elections = 0;
        }
        let asked_at = &mut progress.asked_at[position(node)];
        if *asked_at < leader_due_at {
            *asked_at = now;
            if find_quorum().is_none() {
                progress.asked_without_quorum_at = Some(now);
            }
        }
        let has_had_time = |node: &ObservedNode| {
            let asked_at = progress.asked_at[position(node.id)];
            leader_due_at <= asked_at && asked_at + patience.answer <= now
        };
        if !responding_voters(observed).all(has_had_time) || replaces_stalled_leader(observed, patience) {
            return Ok(());
        }
        let has_worked_since_asked = progress.asked_without_quorum_at.is_none_or(|at| at < leader_due_at);
        let quorum = if has_worked_since_asked { find_quorum() } else { None };
        let Some(working) = quorum else {
            // Start over, because looking for a quorum at each request is slow, and the result changes only with the logs.
            progress.answered_at = now;
            return Ok(());
        };
        let working = name_nodes(working.iter().copied());
        let remark = obsolete_leader::remark(observed);
        let kind = if matches!(request, RequestKind::Read(_)) { "read" } else { "write" };
        let detail = format!(
            "the healthy nodes ({working}) can reach each other, and no fault has begun or ended for {}, but no node has answered a {kind} \
             for {}{remark}",
            now - unchanged_since,
            now - progress.answered_at,
        )
        .about(&[&working, &remark]);
        Err(Violation::new(Property::Availability, detail))
    }
}

/// Whether a leader's disk began to hang so recently that the resulting election may still be under way.
fn replaces_stalled_leader(observed: &ObservedCluster, patience: Patience) -> bool {
    let environment = &observed.environment;
    environment.now < environment.stalled_at + patience.election
        && observed.leaders.latest().is_some_and(|(_, leader)| {
            !environment.has_working_disk(leader) && !observed.node(leader).leads()
        })
}

/// The nodes that respond and may be leader by the configuration that they use.
fn responding_voters(observed: &ObservedCluster) -> impl Iterator<Item = &ObservedNode> {
    observed.nodes().filter(|node| {
        observed.environment.health.host(node.id) != HostGrade::Stopped
            && !node.is_blank()
            && node.membership.voters.contains(node.id)
    })
}

/// Nodes that work, reach each other, and are a quorum of every configuration in use. `None` if there are none, or if
/// a leader may stay that cannot commit in time.
fn working_quorum(observed: &ObservedCluster, patience: Patience, pre_vote: bool) -> Option<Vec<NodeId>> {
    let health = &observed.environment.health;
    let committed = observed.committed_log.end();
    let quorums = &observed.design.quorums;
    let can_elect_and_commit =
        |membership: &Membership, set| is_quorum(quorums, Quorum::Both, membership, set);
    let connected_to = |one: NodeId, least: LinkGrade| {
        those_of(health.responding, |other| one == other || least <= health.between(one, other))
    };
    let connected: Vec<NodeSet> =
        observed.nodes().map(|node| connected_to(node.id, LinkGrade::Lossy)).collect();
    let with_working_disk = those_of(health.responding, |node| {
        observed.environment.has_working_disk(node) && !observed.node(node).lost_disk_as_voter
    });
    for leader in responding_voters(observed) {
        let reached = connected[position(leader.id)];
        let heard = if leader.leads() { connected_to(leader.id, LinkGrade::Leaky) } else { reached };
        let may_stay_leader = is_quorum(quorums, Quorum::Either, &leader.membership, heard);
        if may_stay_leader && !can_elect_and_commit(&leader.membership, reached & with_working_disk) {
            return None;
        }
    }
    let in_use = responding_voters(observed).map(|node| &*node.membership);
    // Add the committed configuration, because it may be that no voter responds, and a blank node has no configuration.
    let configurations: Vec<&Membership> =
        in_use.chain([observed.committed_log.configurations.latest_membership()]).collect();
    let ready = those_of(with_working_disk, |node| !takes_backlog(observed, observed.node(node), patience));
    let keeps_up_with = |member: NodeId, set: NodeSet| {
        let reaches_all = set & !connected[position(member)] == 0;
        reaches_all
            && members(set)
                .all(|other| catches_up_soon(observed.node(member), observed.node(other), committed))
    };
    // The members' own configurations count too: a leader that has appended its own removal is no voter by it, but its log may
    // be the newest.
    let is_quorum_everywhere = |set: NodeSet| {
        configurations.iter().all(|membership| can_elect_and_commit(membership, set))
            && members(set).all(|member| can_elect_and_commit(&observed.node(member).membership, set))
    };
    let works = |set: NodeSet| {
        members(set).all(|member| keeps_up_with(member, set))
            && is_quorum_everywhere(set)
            && (pre_vote || !has_unknown_candidate(observed, set))
    };
    let mut subsets_of_ready = (1..=ready).filter(|set| set & !ready == 0);
    let quorum = subsets_of_ready.find(|set| works(*set))?;
    Some(members(quorum).collect())
}

/// Whether `node` is far behind a leader, has no entry of that leader's term yet, and is still appending.
fn takes_backlog(observed: &ObservedCluster, node: &ObservedNode, patience: Patience) -> bool {
    let last = node.last_view.last;
    let is_far_ahead = |leader: &ObservedNode| {
        last.term < leader.last_view.term
            && last.index.0 + MISSING_ENTRIES_MAX < leader.last_view.last.index.0
    };
    observed.environment.now < observed.environment.appended_at[position(node.id)] + patience.answer
        && observed.nodes().any(|leader| leader.leads() && is_far_ahead(leader))
}

/// Whether none of `set` leads, and each of its voters with the newest log is unknown to another voter.
fn has_unknown_candidate(observed: &ObservedCluster, set: NodeSet) -> bool {
    let nodes = || members(set).map(|node| observed.node(node));
    let voters = || nodes().filter(|node| !node.is_blank() && node.membership.voters.contains(node.id));
    let newest = voters().map(|node| node.last_view.last).max();
    let is_unknown =
        |candidate: &ObservedNode| voters().any(|rival| !rival.membership.voters.contains(candidate.id));
    newest.is_some()
        && !nodes().any(ObservedNode::leads)
        && voters().filter(|node| Some(node.last_view.last) == newest).all(is_unknown)
}

/// Whether a leader with the log of `leader` can soon bring `node` up to the index `committed`: few entries are
/// missing, and `leader` still has them, so that no snapshot is needed.
fn catches_up_soon(node: &ObservedNode, leader: &ObservedNode, committed: LogIndex) -> bool {
    let last = node.last_view.last.index;
    committed.0 <= last.0 + MISSING_ENTRIES_MAX && (committed <= last || leader.disk_base <= last)
}
