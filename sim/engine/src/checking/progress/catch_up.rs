//! Catch-up (thesis §4.2.1, §5.1): a member gets the leader's log while clients keep writing. One that catches up only when
//! the writes end never counts for a quorum, and never becomes a voter.
//!
//! A member is **watched** while one leader commits entries, no lasting or transient fault touches their two hosts and links, and the
//! member has never lost its disk. It may lag for any time, because its window may be too narrow for the load. A violation is
//! reported in three cases:
//!
//! - **It stalls**: it lacks a committed entry, and its log does not change. That is no evidence while the leader
//!   may be sending a snapshot in many chunks. After a fault the leader may wait for twice as long as the fault has lasted,
//!   as with an exponential backoff.
//! - **The search for the place where the logs agree** gives the leader time again with each step back. It begins where
//!   the leader's log ended when it first addressed the member, and only an acceptance moves it forward (Raft Figure 2).
//!   Steps back through later entries give no time.
//! - **It needs one snapshot after another**, with no entry in between, and each takes longer than an election timeout. The
//!   leader must keep the entries behind a snapshot that takes so long. With faster snapshots the member counts as caught
//!   up, by the rule of the thesis.

use super::ProgressSettings;
use crate::base::excuse::{Attempts, Excuse};
use crate::base::health::LastFault;
use crate::base::observation::View;
use crate::base::property::{About, Violation, rule};
use crate::base::time::Time;
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::{ObservedCluster, ObservedNode, position};
use seaworthy_core::role::Role;
use seaworthy_core::types::{LogIndex, NodeId, Term};

/// For how many election timeouts a member may stall.
const STALL_TIMEOUTS: u64 = 10;

/// The number of slow snapshots in a row that is a violation. A leader may compact once before it knows of the member's
/// need, and once more for a snapshot that it had begun by then.
const SNAPSHOT_LOOP_LENGTH: u32 = 4;

/// After this many steps back through later entries, further ones give the leader no more time.
const NEEDLESS_STEPS_MAX: u64 = 8;

/// Higher than any index after which a leader can offer entries.
const NO_OFFER: LogIndex = LogIndex(u64::MAX);

/// The progress of all members.
#[derive(Clone, Debug)]
pub(crate) struct CatchUp {
    settings: ProgressSettings,
    /// Node n is at position n - 1.
    nodes: Vec<Member>,
    /// The latest term with a commit.
    latest_term: Term,
    /// When the leader of that term replaced an earlier one.
    leader_changed_at: Time,
    pub(super) attempts: Attempts,
}

#[derive(Clone, Copy, Debug, Default)]
struct Member {
    /// When its log last changed while it was watched.
    moved_at: Time,
    watch: Option<Watch>,
    /// The term of its leader, and the last index of that leader when it first addressed the member.
    search_start: Option<(Term, LogIndex)>,
}

/// A period in which a member is watched under one leader.
#[derive(Clone, Copy, Debug)]
struct Watch {
    since: Time,
    leader: NodeId,
    term: Term,
    stall: Option<Stall>,
    /// The snapshots that the member has installed since it last appended entries.
    snapshots: Option<Snapshots>,
}

#[derive(Clone, Copy, Debug)]
struct Stall {
    since: Time,
    /// The committed index that the member lacked then.
    lacks: LogIndex,
    /// This is `None` from when the leader goes further back until its next commit.
    deadline: Option<Time>,
    /// The lowest index after which the leader has offered entries during the stall. It is [`NO_OFFER`] before the first.
    offered_after: LogIndex,
    /// How often the leader has gone back through entries that its search didn't need to visit.
    needless_steps: u64,
}

#[derive(Clone, Copy, Debug)]
struct Snapshots {
    count: u32,
    first_at: Time,
    latest_at: Time,
}

impl CatchUp {
    pub(super) fn new(nodes: usize, settings: ProgressSettings) -> Self {
        Self {
            settings,
            nodes: vec![Member::default(); nodes],
            latest_term: Term::ZERO,
            leader_changed_at: Time::ZERO,
            attempts: Attempts::default(),
        }
    }

    /// A leader sends a message about the entries after `previous`, which is 0 if the message names no place in the log.
    #[inline]
    pub(crate) fn on_leader_message(&mut self, leader: &ObservedNode, to: NodeId, previous: LogIndex) {
        if !leader.leads() {
            return;
        }
        let Member { watch, search_start, .. } = &mut self.nodes[position(to)];
        let term = leader.last_view.term;
        let last = leader.last_view.last;
        // Each new leader begins a search of its own.
        search_start.take_if(|(known, _)| *known < term);
        let (_, start) = *search_start.get_or_insert((term, last.index));
        if let Some(Watch { leader: watched, stall: Some(stall), .. }) = watch
            && *watched == leader.id
            && LogIndex::ZERO < previous
            && previous < stall.offered_after
        {
            let is_first = stall.offered_after == NO_OFFER;
            stall.offered_after = previous;
            // The leader has gone further back. Without a deadline, its next commit sets a new one.
            if is_first || previous <= start {
                stall.deadline = None;
                stall.needless_steps = 0;
            } else {
                stall.needless_steps += 1;
                // A few steps back are normal when a leader gives up the entries that it had sent ahead.
                if stall.needless_steps < NEEDLESS_STEPS_MAX {
                    stall.deadline = None;
                }
            }
        }
    }

    #[inline]
    pub(super) fn on_step(
        &mut self,
        observed: &ObservedCluster,
        view: &View,
        at: Time,
    ) -> Result<(), Violation> {
        let node = observed.node(view.node);
        if view.role != Role::Leader {
            let has_advanced = view.last != node.last_view.last || node.last_view.commit < view.commit;
            return if has_advanced { self.on_progress(observed, view, at) } else { Ok(()) };
        }
        if view.commit <= observed.committed_log.end() {
            return Ok(());
        }
        if self.latest_term < view.term {
            let is_first_leader = self.latest_term == Term::ZERO;
            self.leader_changed_at = if is_first_leader { Time::ZERO } else { at };
            self.latest_term = view.term;
        }
        for member in observed.nodes().filter(|member| member.id != view.node) {
            let Member { watch, search_start, .. } = &mut self.nodes[position(member.id)];
            if member.has_ever_lost_disk || !view.membership.contains(member.id) {
                *watch = None;
                *search_start = None;
                continue;
            }
            let fault = observed.environment.health.last_fault_of_pair(view.node, member.id);
            // A fault or a new term ends the watch. A new one begins once the fault is over.
            watch.take_if(|watch| watch.since < fault.until || watch.term != view.term);
            if fault.until <= at {
                let leader = view.node;
                let term = view.term;
                watch.get_or_insert(Watch { since: at, leader, term, stall: None, snapshots: None });
            }
            if self.attempts.are_needed() {
                let time_limit = self.settings.timeouts(STALL_TIMEOUTS);
                let led = LastFault::at(self.leader_changed_at, Excuse::LeaderChanges);
                let watched = LastFault::at(watch.map_or(at, |watch| watch.since), Excuse::ShortRun);
                let is_over = |last: LastFault| last.is_over_for(time_limit, at);
                self.attempts.count(at, is_over(fault).and(is_over(led)).and(is_over(watched)));
            }
            self.on_commit(node, view, member, at)?;
        }
        Ok(())
    }

    /// The log or the commit index of a member has changed in the step that led to `view`.
    fn on_progress(&mut self, observed: &ObservedCluster, view: &View, at: Time) -> Result<(), Violation> {
        let node = observed.node(view.node);
        let member = &mut self.nodes[position(view.node)];
        let fault = |watch: &Watch| observed.environment.health.last_fault_of_pair(watch.leader, view.node);
        member.watch.take_if(|watch| watch.term != view.term || watch.since < fault(watch).until);
        let Some(watch) = &mut member.watch else { return Ok(()) };
        member.moved_at = at;
        watch.stall = None;
        if node.appended_from.is_some() {
            watch.snapshots = None;
        } else if node.log_was_replaced {
            // The series goes on only if this snapshot has taken longer than an election timeout.
            let earlier = watch.snapshots.filter(|earlier| earlier.latest_at + self.settings.timeout < at);
            let (count, first_at) = earlier.map_or((1, at), |earlier| (earlier.count + 1, earlier.first_at));
            watch.snapshots = Some(Snapshots { count, first_at, latest_at: at });
            if SNAPSHOT_LOOP_LENGTH <= count {
                let leader = NodeAtTerm(watch.leader, watch.term);
                let detail = format!(
                    "{} does not catch up: it installed {count} snapshots in {} with no entries in between, the last \
                     up to {}; {leader} compacts the entries behind each one before it has arrived",
                    node.id,
                    at - first_at,
                    view.last,
                ).about(&[&view.last, &leader]);
                return Err(rule::NO_SNAPSHOT_LOOP.violation(node.id, detail));
            }
        }
        Ok(())
    }

    /// The `leader` of the watched member `node` has committed entries in the step that led to `view`.
    fn on_commit(
        &mut self,
        leader: &ObservedNode,
        view: &View,
        node: &ObservedNode,
        at: Time,
    ) -> Result<(), Violation> {
        let Member { moved_at, watch: Some(watch), .. } = &mut self.nodes[position(node.id)] else {
            return Ok(());
        };
        let is_caught_up = watch.stall.is_none() && node.log.id(view.commit) == leader.log.id(view.commit);
        if is_caught_up {
            return Ok(());
        }
        let new = Stall {
            since: at,
            lacks: view.commit,
            deadline: None,
            offered_after: NO_OFFER,
            needless_steps: 0,
        };
        let Stall { since, lacks, deadline, offered_after, needless_steps } = watch.stall.get_or_insert(new);
        // A leader that backs off exponentially may wait for twice as long as the log had already stood still.
        let backoff = *since - *moved_at;
        let deadline =
            *deadline.get_or_insert(at + self.settings.timeouts(STALL_TIMEOUTS) + backoff + backoff);
        let may_get_slow_snapshot =
            || !self.settings.snapshots_are_quick() && node.may_need_snapshot(leader.snapshot);
        if at <= deadline || may_get_slow_snapshot() {
            return Ok(());
        }
        let me = NodeAtTerm(view.node, view.term);
        if NEEDLESS_STEPS_MAX <= *needless_steps {
            let detail = format!(
                "{} does not catch up: its log has been stuck at {} for {}; {me} has gone back {needless_steps} times through \
                 entries that it appended after it first addressed the member, and is only at index {offered_after}",
                node.id,
                node.last_view.last,
                at - *since,
            ).about(&[&node.last_view.last, &me, offered_after]);
            return Err(rule::SEARCH_ENDS.violation(node.id, detail));
        }
        let detail = format!(
            "{} does not catch up: it has lacked the committed index {lacks} for {}, and its log still ends at {}; but \
             {me} has committed up to index {} since, and no message between them is lost or late",
            node.id,
            at - *since,
            node.last_view.last,
            view.commit,
        ).about(&[lacks, &node.last_view.last, &me, &view.commit]);
        Err(rule::NO_STANDSTILL.violation(node.id, detail))
    }
}
