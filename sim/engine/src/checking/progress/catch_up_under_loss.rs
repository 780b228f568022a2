//! Catch-up over a lossy link: a lost message may cost a retry, but not the progress so far. A transfer that begins again after
//! each loss never ends if it has many parts.
//!
//! A member is watched while it lacks a committed entry, one leader with one snapshot stays, both hosts are reliable, and their
//! links are fast and lose some messages, but at most one in five. It is a violation if its log does not change for a time in which
//! each message that it needs could be lost and sent again.

use super::ProgressSettings;
use crate::base::excuse::Attempts;
use crate::base::health::{HostGrade, LinkGrade};
use crate::base::observation::View;
use crate::base::property::{About, Violation, rule};
use crate::base::time::Time;
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::{ObservedCluster, ObservedNode, position};
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, LogIndex, Term};

/// How many election timeouts one successful round trip may take. With one attempt in each, all fail only once in 10^13 times.
const ROUND_TRIP_TIMEOUTS: u64 = 30;

/// The progress of all members.
#[derive(Clone, Debug)]
pub(crate) struct CatchUpUnderLoss {
    settings: ProgressSettings,
    /// The size of the largest snapshot so far; 0 if the system does not tell it.
    snapshot_bytes: u64,
    /// Node n is at position n - 1.
    nodes: Vec<Member>,
    next_check: Time,
    /// The term of the latest leader.
    latest_term: Term,
    /// Since when that leader has been seen to lead.
    led_since: Time,
}

#[derive(Clone, Copy, Debug, Default)]
struct Member {
    last: EntryId,
    commit: LogIndex,
    /// When the member was last seen to advance, or to be fully caught up.
    moved_at: Time,
    stall: Option<Stall>,
}

#[derive(Clone, Copy, Debug)]
struct Stall {
    since: Time,
    /// The term and the snapshot of the leader.
    leader: (Term, Option<EntryId>),
    /// The entries through which the leader may go back one by one, to find the place where the logs agree.
    entries: u64,
}

impl CatchUpUnderLoss {
    pub(super) fn new(nodes: usize, settings: ProgressSettings) -> Self {
        Self {
            settings,
            snapshot_bytes: 0,
            nodes: vec![Member::default(); nodes],
            next_check: Time::ZERO,
            latest_term: Term::ZERO,
            led_since: Time::ZERO,
        }
    }

    pub(crate) fn on_snapshot(&mut self, bytes: u64) {
        self.snapshot_bytes = self.snapshot_bytes.max(bytes);
    }

    #[inline]
    pub(super) fn on_step(
        &mut self,
        observed: &ObservedCluster,
        view: &View,
        at: Time,
        attempts: &mut Attempts,
    ) -> Result<(), Violation> {
        if at < self.next_check || view.role != Role::Leader {
            return Ok(());
        }
        self.next_check = at + self.settings.timeout;
        if self.latest_term < view.term {
            self.latest_term = view.term;
            self.led_since = at;
        }
        let leader = observed.node(view.node);
        let health = &observed.environment.health;
        for node in observed.nodes().filter(|node| node.id != view.node) {
            let member = &mut self.nodes[position(node.id)];
            let last = node.last_view.last;
            let commit = node.last_view.commit;
            let has_moved = last != member.last || commit != member.commit;
            let lacks_committed =
                commit < view.commit && node.log.id(view.commit) != leader.log.id(view.commit);
            if has_moved || !lacks_committed {
                *member = Member { last, commit, moved_at: at, stall: None };
            }
            let is_eligible = health.between(view.node, node.id) == LinkGrade::Lossy
                && health.host(view.node).min(health.host(node.id)) == HostGrade::Reliable
                && view.membership.contains(node.id)
                && node.last_view.term == view.term
                && !node.has_ever_lost_disk;
            let is_watched = is_eligible && lacks_committed;
            let changed_at = health.last_change_of_pair(view.node, node.id);
            // A stall counts only while the leader, its snapshot and the health of the pair stay the same.
            member.stall.take_if(|stall| {
                !is_watched || stall.leader != (view.term, leader.snapshot) || stall.since <= changed_at
            });
            if is_eligible
                && changed_at.max(self.led_since) + self.settings.timeouts(ROUND_TRIP_TIMEOUTS) <= at
            {
                attempts.count(at, Ok(()));
            }
            if is_watched {
                self.check(view, leader.snapshot, node, at)?;
            }
        }
        Ok(())
    }

    /// Begins or continues the stall of a watched member, and checks its deadline.
    fn check(
        &mut self,
        view: &View,
        snapshot: Option<EntryId>,
        node: &ObservedNode,
        at: Time,
    ) -> Result<(), Violation> {
        let member = &mut self.nodes[position(node.id)];
        let commit = node.last_view.commit;
        let new = Stall { since: at, leader: (view.term, snapshot), entries: view.last.index.0 - commit.0 };
        let Stall { since, entries, .. } = *member.stall.get_or_insert(new);
        let may_get_snapshot = node.may_need_snapshot(snapshot);
        let chunks =
            if may_get_snapshot { self.snapshot_bytes.div_ceil(self.settings.chunk_bytes) } else { 0 };
        let is_size_unknown = may_get_snapshot && chunks == 0 && !self.settings.snapshots_are_quick();
        // A leader that backs off exponentially may wait for twice as long as the log had already stood still.
        let backoff = since - member.moved_at;
        if is_size_unknown
            || at
                <= since + self.settings.timeouts(ROUND_TRIP_TIMEOUTS + entries + chunks) + backoff + backoff
        {
            return Ok(());
        }
        let leader = NodeAtTerm(view.node, view.term);
        let detail = format!(
            "{} does not catch up: its log has been stuck at {} for {}; but {leader} has committed up to index {}, and at most one in \
             five messages between them is lost",
            node.id,
            node.last_view.last,
            at - since,
            view.commit,
        ).about(&[&node.last_view.last, &leader, &view.commit]);
        Err(rule::CATCHES_UP_UNDER_LOSS.violation(node.id, detail))
    }
}
