//! Leader stability: in a cluster that nothing disturbs, a leader keeps its leadership. Every change of leader interrupts
//! all clients, and a cluster that changes leaders again and again under load is as good as down.
//!
//! Slow disks and many requests are no reason for a change, because neither a leader nor its followers need a disk to hear each
//! other. A fault, an operator, and a lost or late message are reasons. So is a change of the membership: the leader may remove
//! itself, and a server that does not know of its removal may campaign endlessly (thesis §4.2.3). A leader that was told to
//! transfer its leadership may first take any time to let the target catch up.

use crate::base::excuse::{Attempts, Excuse};
use crate::base::health::LastFault;
use crate::base::observation::View;
use crate::base::property::{About, Violation, rule};
use crate::base::time::{Span, Time};
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::role::Role;

/// How often an attempt is counted within the settling time.
const ATTEMPTS_PER_SETTLING: u64 = 10;

#[derive(Clone, Debug)]
pub(crate) struct LeaderStability {
    /// How long a cluster may still change its leader after a disturbance.
    settling: Span,
    pub(super) attempts: Attempts,
    next_attempt: Time,
}

impl LeaderStability {
    pub(crate) fn new(settling: Span) -> Self {
        Self { settling, attempts: Attempts::default(), next_attempt: Time::ZERO }
    }

    /// A node has taken a step.
    #[inline]
    pub(crate) fn on_step(
        &mut self,
        observed: &ObservedCluster,
        view: &View,
        at: Time,
    ) -> Result<(), Violation> {
        if self.next_attempt <= at && view.role == Role::Leader && self.attempts.are_needed() {
            self.next_attempt = at + Span(self.settling.0 / ATTEMPTS_PER_SETTLING);
            let run_is_long_enough = LastFault::default().is_over_for(self.settling, at);
            self.attempts.count(
                at,
                run_is_long_enough.and_then(|()| last_disturbance(observed).is_over_for(self.settling, at)),
            );
        }
        check(observed, view, at, self.settling)
    }
}

fn last_disturbance(observed: &ObservedCluster) -> LastFault {
    let environment = &observed.environment;
    if environment.told_to_transfer.is_some_and(|told| observed.leaders.latest() == Some(told)) {
        return LastFault::change(environment.now);
    }
    let removed_campaign = LastFault::at(environment.removed_campaigned_at, Excuse::MembershipChange);
    environment
        .health
        .last_disturbance()
        .max(LastFault::change(environment.reconfigured_at))
        .max(removed_campaign)
}

#[inline]
fn check(observed: &ObservedCluster, view: &View, at: Time, settling: Span) -> Result<(), Violation> {
    let before = &observed.node(view.node).last_view;
    let stepped_down = before.role == Role::Leader && (view.role, view.term) != (Role::Leader, before.term);
    if !stepped_down && !observed.becomes_leader(view) {
        return Ok(());
    }
    let Some((term, leader)) = observed.leaders.latest() else { return Ok(()) };
    let former = observed.node(leader);
    // Only the latest leader matters, and only if it has led until this step.
    let has_led_until_now = former.leads() && former.last_view.term == term;
    let older_leader_stepped_down = stepped_down && leader != view.node;
    if !has_led_until_now || older_leader_stepped_down {
        return Ok(());
    }
    let calm_for = at - last_disturbance(observed).until.min(at);
    // A removed leader steps down when its removal is committed, which slow disks can delay for any time.
    let leader_is_removed = !former.membership.voters.contains(leader);
    if calm_for <= settling || leader_is_removed {
        return Ok(());
    }
    let me = NodeAtTerm(view.node, view.term);
    let former = NodeAtTerm(leader, term);
    let what = if stepped_down {
        format!("{former} lost its leadership").about(&[&former])
    } else {
        format!("{me} replaced {former}").about(&[&me, &former])
    };
    let detail = format!(
        "{what}, although no fault, operator or membership change has disturbed any node for {calm_for}"
    )
    .about(&[&what]);
    Err(rule::LEADER_IS_STABLE.violation(view.node, detail))
}
