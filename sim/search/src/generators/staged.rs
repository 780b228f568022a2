//! Runs in stages: impair a node or a link; let clients and operators act; change the leader; write at the new leader and read at
//! the old one; release what was held; act and write again. Messages and unsynced writes of one stage thus take effect in the next,
//! just when a client is looking.
//!
//! If every move is drawn freely, the stages rarely fit together. So most scenarios follow one of seven plots, each of which leads
//! to a situation that every protocol with a leader has to handle.

mod transfers;

use super::language::draw::Odds::{self, AllButOneIn, Always, Never, OneIn};
use super::language::draw::{Weighted, only};
use super::language::moves::{Activity, BareMajority};
use super::language::schedule::{Impairment, Messages};
use super::language::script::{SETTLE_TIME, Script};
use super::language::settings::Setting::*;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;
use std::ops::RangeInclusive;

const SHORT_TIMEOUT: Span = Span::millis(100);
const LONG_TIMEOUT: Span = Span::millis(600);

// The start of the run.
const DIVERGED_LOGS: Odds = OneIn(4);
const FORGET_FIRST_ELECTION: Odds = OneIn(4);
const IMPAIR_BEFORE_SETTLING: Odds = OneIn(3);

// The plot. Two further plots are variations, which replace the one that was drawn.
const PLOTS: Weighted<Plot> = &[
    (Plot::DeposedLeader, 3),
    (Plot::LaggingFollower, 5),
    (Plot::MinorityWrite, 4),
    (Plot::ForgottenWrite, 4),
    (Plot::TransferUnderFaults, 3),
    (Plot::Free, 3),
];
const LATE_MESSAGE_PLOT: Odds = OneIn(12);
const RETURNING_LEADER_PLOT: Odds = OneIn(20);
const LEASES_DURING_TRANSFER: Odds = OneIn(2);

// A deposed leader.
const DELAY_REPLIES_OF_VICTIM: Odds = AllButOneIn(8);
const DELAY_ALL_REPLIES: Odds = OneIn(2);
const EACH_REQUEST_BEFORE_DEPOSITION: Odds = AllButOneIn(4);
const RECOVER_AFTER_DEPOSITION: Odds = OneIn(3);

// A lagging follower.
const CHANGE_LEADER_BEFORE_RETURN: Odds = OneIn(4);
const DISTURB_CATCH_UP: Odds = OneIn(2);
const CATCH_UP_FAULTS: Weighted<CatchUpFault> =
    &[(CatchUpFault::Any, 1), (CatchUpFault::Disk, 1), (CatchUpFault::LateEntries, 2)];

// A write that reaches a minority.
const MINORITY_WRITES: RangeInclusive<u64> = 1..=3;
const IMPAIR_DISK_INSTEAD_OF_REPLIES: Odds = OneIn(2);
const VICTIM_MISSES_NEW_LEADER: Odds = OneIn(2);
const OLD_LEADER_MISSES_ELECTION: Odds = OneIn(3);
const WRITE_AT_NEW_LEADER: Odds = OneIn(2);
const OLD_LEADER_LEADS_AGAIN: Odds = OneIn(2);
const LEADERS_TAKE_TURNS: Odds = OneIn(2);
const LIMIT_REACH_IN_SECOND_TERM: Odds = OneIn(2);
const CHANGE_LEADER_AFTER_LATE_REPLIES: Odds = OneIn(2);

// A forgotten write.
const KEEP_CURRENT_LEADER: Odds = OneIn(2);
const VICTIM_MISSES_EARLIER_WRITE: Odds = OneIn(2);
const CUT_OFF_OUTSIDERS: Odds = AllButOneIn(4);
const STALL_DISK_BEFORE_CAMPAIGN: Odds = OneIn(2);
const LIMIT_REACH_OF_FORGETFUL_LEADER: Odds = OneIn(2);
const CUT_OFF_FIRST_MAJORITY: Odds = AllButOneIn(4);

// A late message.
const HELD_PERIOD_MILLIS: RangeInclusive<u64> = 2..=20;
const RESTART_RECEIVER: Odds = OneIn(2);

// Free stages.
const IMPAIR_TWICE: Odds = OneIn(4);
const RELEASED_PERCENT: u64 = 70;
const CHANGE_LEADER: Odds = AllButOneIn(3);
const ELECT_VICTIM: Odds = OneIn(5);
const LONG_WAIT_BEFORE_RECOVERY: Odds = OneIn(6);

#[derive(Clone, Copy, PartialEq, Eq)]
enum Plot {
    DeposedLeader,
    LaggingFollower,
    MinorityWrite,
    ForgottenWrite,
    TransferUnderFaults,
    LateMessage,
    ReturningLeader,
    Free,
}

/// What goes wrong while a lagging follower catches up.
#[derive(Clone, Copy)]
enum CatchUpFault {
    Any,
    Disk,
    LateEntries,
}

pub(super) fn write(script: &mut Script<'_>) {
    let plot = choose_plot(script);
    choose_cluster(script, plot);
    let is_diverged =
        matches!(plot, Plot::LaggingFollower | Plot::Free) && script.draw.happens(DIVERGED_LOGS);
    if is_diverged {
        script.diverge_logs();
    }
    if plot == Plot::ForgottenWrite && script.draw.happens(FORGET_FIRST_ELECTION) {
        return script.forgotten_write(script.leader);
    }
    script.start_first_election();
    // The first impairment hits the election, the first entry, or a settled cluster.
    let must_settle = matches!(plot, Plot::DeposedLeader | Plot::ForgottenWrite | Plot::ReturningLeader);
    if !must_settle && (is_diverged || script.draw.happens(IMPAIR_BEFORE_SETTLING)) {
        script.wait_up_to_hops(3);
    } else {
        script.wait_until_settled();
    }
    match plot {
        Plot::DeposedLeader => script.deposed_leader(),
        Plot::LaggingFollower => script.lagging_follower(),
        Plot::MinorityWrite => script.minority_write(),
        Plot::ForgottenWrite => script.forgotten_write_in_settled_cluster(),
        Plot::TransferUnderFaults => script.transfer_under_faults(),
        Plot::LateMessage => script.late_message(),
        Plot::ReturningLeader => script.returning_leader(),
        Plot::Free => script.free_stages(),
    }
}

fn choose_plot(script: &mut Script<'_>) -> Plot {
    let mut plots = PLOTS.to_vec();
    plots.retain(|(plot, _)| {
        *plot != Plot::TransferUnderFaults || script.system.has(Feature::LeadershipTransfer)
    });
    let mut plot = script.draw.of(&plots);
    if script.chooses_variation(LATE_MESSAGE_PLOT) {
        plot = Plot::LateMessage;
    }
    if script.chooses_variation(RETURNING_LEADER_PLOT) {
        plot = Plot::ReturningLeader;
    }
    plot
}

fn choose_cluster(script: &mut Script<'_>, plot: Plot) {
    let system = script.system;
    let nodes = script.draw.of(match plot {
        // A minority of two needs five nodes.
        Plot::MinorityWrite => &[(3, 2), (5, 3)],
        Plot::ReturningLeader => &[(5, 1)],
        Plot::DeposedLeader | Plot::LaggingFollower | Plot::ForgottenWrite | Plot::LateMessage => {
            &[(3, 6), (4, 1), (5, 1)]
        }
        Plot::TransferUnderFaults | Plot::Free => &[(2, 2), (3, 5), (4, 3), (5, 1)],
    });
    // With the longer timeout, the leader mostly changes when the schedule says so.
    let weight_of_short = if plot == Plot::Free { 4 } else { 1 };
    let timeout = script.draw.of(&[(SHORT_TIMEOUT, weight_of_short), (LONG_TIMEOUT, 4)]);
    script.cluster_of(nodes, timeout);
    // A transfer is the one way to a new leader that does not wait for a lease to end.
    if plot == Plot::TransferUnderFaults
        && system.has(Feature::Leases)
        && script.draw.happens(LEASES_DURING_TRANSFER)
    {
        script.choose(&[CheckQuorum(Always), Leases(Always)]);
    }
    if plot == Plot::ReturningLeader {
        // Three of five voters must elect a leader at once.
        script.choose(&[Learner(Never), Leases(Never)]);
    }
    script.choose_victim_and_speeds();
}

impl Script<'_> {
    /// A leader is replaced without learning of it. While clients still ask it, it receives messages from its own term.
    pub(crate) fn deposed_leader(&mut self) {
        if self.draw.happens(DELAY_REPLIES_OF_VICTIM) {
            if self.draw.happens(DELAY_ALL_REPLIES) {
                self.delay_messages(Messages::to(self.leader), self.victim);
            }
            self.delay_messages(Messages::of_link(self.victim, self.leader), self.victim);
        }
        for activity in [Activity::Read, Activity::Write] {
            if self.draw.happens(EACH_REQUEST_BEFORE_DEPOSITION) {
                self.perform(activity);
            }
        }
        self.wait_one_of(&[SETTLE_TIME / 4, SETTLE_TIME, SETTLE_TIME, self.heartbeat_round()]);
        let old = self.leader;
        let next = self.any_bystander();
        self.depose(next);
        self.probe_for_stale_reads(old);
        // First release the hold on all senders, so that the old leader reacts to the other replies before it gets the victim's.
        self.schedule
            .release(&mut |impairment| matches!(impairment, Impairment::Hold(Messages { from: None, .. })));
        self.wait_up_to_hops(2);
        self.schedule.release_messages();
        self.schedule.wait_for_released();
        if self.draw.happens(RECOVER_AFTER_DEPOSITION) {
            self.release_and_recover();
        }
    }

    /// A node falls behind, or keeps entries that no other has. The others go on and compact their logs. It returns, and is
    /// disturbed while it catches up.
    pub(crate) fn lagging_follower(&mut self) {
        self.fall_behind();
        self.schedule.wait(SETTLE_TIME);
        self.write_at_leader();
        self.wait_one_of(&[SETTLE_TIME, self.heartbeat_round()]);
        self.perform(Activity::Snapshot);
        self.wait_up_to_hops(2);
        self.random_activities(0..=1);
        if self.draw.happens(CHANGE_LEADER_BEFORE_RETURN) {
            let next = self.any_bystander();
            self.change_leader(next);
        }
        self.release_all_impairments();
        if self.draw.happens(DISTURB_CATCH_UP) {
            self.wait_up_to_hops(3);
            match self.draw.of(CATCH_UP_FAULTS) {
                CatchUpFault::Any => self.impair_at_random(),
                CatchUpFault::Disk => self.impair_disk(self.victim),
                CatchUpFault::LateEntries => {
                    let within = Some(self.heartbeat_round());
                    self.delay_messages(
                        Messages { within, ..Messages::of_link(self.leader, self.victim) },
                        self.victim,
                    );
                }
            }
            // The longer waits leave time for retries.
            self.wait_one_of(&[SETTLE_TIME, self.heartbeat_round(), self.timeouts(2), self.timeouts(4)]);
            self.write_at_leader();
            self.wait_one_of(&[SETTLE_TIME, self.heartbeat_round()]);
        }
        self.release_and_recover();
    }

    /// An entry reaches only one follower, whose write or acknowledgement completes under a later leader.
    pub(crate) fn minority_write(&mut self) {
        let old = self.leader;
        let victim = self.victim;
        self.let_leader_reach_only(victim);
        if self.draw.happens(IMPAIR_DISK_INSTEAD_OF_REPLIES) {
            self.impair_disk(victim);
        } else {
            self.delay_messages(Messages::of_link(victim, old), victim);
        }
        for _ in 0..self.draw.count(MINORITY_WRITES) {
            self.write_at_leader();
        }
        self.wait_up_to_hops(2);
        self.schedule.wait(SETTLE_TIME / 5);
        let next = self.any_bystander();
        if self.draw.happens(VICTIM_MISSES_NEW_LEADER) {
            self.schedule.impair(Impairment::Drop(Messages::of_link(next, victim)));
        }
        if self.draw.happens(OLD_LEADER_MISSES_ELECTION) {
            // The old leader goes on with the victim, unaware of the election.
            self.schedule.impair(Impairment::Drop(Messages::of_link(next, old)));
            self.wait_for_election(next);
            return self.release_and_recover();
        }
        self.schedule.release_drops_from(old);
        self.elect(next);
        if self.draw.happens(WRITE_AT_NEW_LEADER) {
            self.write_at_leader();
            self.wait_up_to_hops(6);
        }
        self.perform(Activity::Read);
        if self.draw.happens(OLD_LEADER_LEADS_AGAIN) {
            self.lead_again(old, victim, next);
        }
        self.release_and_recover();
    }

    /// The `old` leader leads again, with the log that it has got from its `successor`. The `victim` has had its earlier entry.
    fn lead_again(&mut self, old: u64, victim: u64, successor: u64) {
        self.schedule.wait(SETTLE_TIME);
        if !self.system.shows_raft_state() && self.draw.happens(LEADERS_TAKE_TURNS) {
            // If the nodes take turns at leading, all others must lead first.
            let voters_yet_to_lead = self.voters.len().saturating_sub(2);
            for _ in 0..voters_yet_to_lead {
                let next = self.any_bystander();
                self.elect(next);
            }
        }
        self.elect(old);
        if self.draw.happens(LIMIT_REACH_IN_SECOND_TERM) {
            let reached = self.draw.any_of(&[old, victim, successor]);
            self.let_leader_reach_only(reached);
        }
        self.write_at_leader();
        self.wait_up_to_hops(3);
        if self.draw.happens(CHANGE_LEADER_AFTER_LATE_REPLIES) {
            self.schedule.release_messages();
            self.schedule.wait_for_released();
            self.schedule.wait(SETTLE_TIME);
            let next = self.any_bystander();
            self.change_leader(next);
        }
    }

    /// Plays [`Self::forgotten_write`] with the current leader or a new one.
    fn forgotten_write_in_settled_cluster(&mut self) {
        let leader = if self.draw.happens(KEEP_CURRENT_LEADER) { self.leader } else { self.any_bystander() };
        if self.draw.happens(VICTIM_MISSES_EARLIER_WRITE) {
            self.let_leader_reach_only(leader);
            self.write_at_leader();
            self.schedule.wait(SETTLE_TIME);
            self.release_all_impairments();
        }
        self.forgotten_write(leader);
    }

    /// `first` is elected and commits a write with a bare majority. One member of that majority crashes before its writes are
    /// durable, and it is the only member that the next majority has in common with this one.
    pub(crate) fn forgotten_write(&mut self, first: u64) {
        let needs_election = first != self.leader || self.schedule.now == Span::ZERO;
        self.assume_leader_is(first);
        let forgetful = self.draw.of(&[(self.victim, 3), (first, 2)]);
        let BareMajority { partners: mut majority, outsiders } = self.bare_majority();
        majority.extend([first, self.victim]);
        if self.draw.happens(CUT_OFF_OUTSIDERS) {
            self.schedule.cut_off(&outsiders);
        }
        // The disk stalls before the election, during it, or after it.
        let stalls_first = self.draw.happens(STALL_DISK_BEFORE_CAMPAIGN);
        if needs_election && !stalls_first {
            self.schedule.act(Action::Campaign(Target::Node(first)));
            self.wait_up_to_hops(6);
        }
        self.schedule
            .impair_with_first_supported(&[Impairment::LoseWrites(forgetful), Impairment::Down(forgetful)]);
        if needs_election && stalls_first {
            self.campaign(first);
        }
        self.schedule.wait(SETTLE_TIME);
        if forgetful == first && self.draw.happens(LIMIT_REACH_OF_FORGETFUL_LEADER) {
            self.limit_reach_of_leader();
        }
        self.write_at_leader();
        self.wait_one_of(&[SETTLE_TIME / 4, SETTLE_TIME, SETTLE_TIME]);
        self.release_all_impairments();
        majority.retain(|node| *node != forgetful);
        if self.draw.happens(CUT_OFF_FIRST_MAJORITY) {
            self.schedule.cut_off(&majority);
        }
        let mut next_majority = outsiders;
        next_majority.push(forgetful);
        let next = self.draw.any_of(&next_majority);
        self.wait_for_election(next);
        self.probe_for_stale_reads(first);
        self.release_and_recover();
    }

    /// A leader and a bare majority commit entries, while an earlier message of the same leader is held. It arrives, and its
    /// sender is lost at once, so that nothing repairs what it has done. The next majority depends on its receiver.
    fn late_message(&mut self) {
        let old = self.leader;
        let victim = self.victim;
        let BareMajority { partners, mut outsiders } = self.bare_majority();
        self.schedule.cut_off(&outsiders);
        let within = Span::millis(self.draw.in_range(HELD_PERIOD_MILLIS));
        self.delay_messages(Messages { within: Some(within), ..Messages::of_link(old, victim) }, victim);
        self.write_at_leader();
        self.schedule.wait(SETTLE_TIME);
        self.random_activities(0..=1);
        self.write_at_leader();
        self.wait_one_of(&[SETTLE_TIME, self.heartbeat_round()]);
        self.release_all_impairments();
        self.schedule.cut_off(&[old]);
        self.schedule.cut_off(&partners);
        self.schedule.wait_for_released();
        if self.draw.happens(RESTART_RECEIVER) {
            self.restart(Target::Node(victim));
        }
        outsiders.push(victim);
        let next = self.draw.any_of(&outsiders);
        self.wait_for_election(next);
        self.probe_for_stale_reads(old);
    }

    /// A node leads twice, and another leader replaces its entries in between. In its second term it gets the replies of its
    /// first, from a follower that has noticed nothing.
    fn returning_leader(&mut self) {
        let old = self.leader;
        let victim = self.victim;
        self.choose(&[HeartbeatMillis(&only(30))]);
        self.let_leader_reach_only(victim);
        self.delay_messages(Messages::of_link(victim, old), victim);
        self.write_at_leader();
        // Wait for a heartbeat, because some leaders send entries only then.
        self.schedule.wait(self.heartbeat_round());
        self.schedule.impair(Impairment::Drop(Messages::to(victim)));
        // If the nodes take turns at leading, all others must lead first.
        let in_turn = !self.system.shows_raft_state() && self.draw.happens(LEADERS_TAKE_TURNS);
        let others = if in_turn {
            Vec::from_iter(old + 1..=self.scenario.cluster.nodes)
        } else {
            vec![self.any_bystander()]
        };
        for next in others {
            self.force_election(next);
            self.victim = victim;
            self.schedule.release_drops_from(old);
        }
        self.write_at_leader();
        self.schedule.wait(self.heartbeat_round() * 2);
        self.elect_reliably(old);
        // With the old reply, one more follower may seem to make a majority.
        let reached = self.any_bystander();
        self.let_leader_reach_only(reached);
        self.write_at_leader();
        self.wait_up_to_hops(3);
        self.schedule.release_messages();
        self.schedule.wait(self.heartbeat_round());
        self.schedule.release_all_but_messages();
        self.schedule.cut_off(&[old, reached]);
        let next = self.any_bystander();
        self.wait_for_election(next);
        self.probe_for_stale_reads(old);
    }

    /// Goes through the stages with every move drawn freely.
    pub(crate) fn free_stages(&mut self) {
        self.impair_at_random();
        self.wait_one_of(&[Span::ZERO, Span::ZERO, SETTLE_TIME]);
        self.random_activities(1..=3);
        if self.draw.happens(IMPAIR_TWICE) {
            // The victim is impaired again while it recovers.
            self.release_percent(RELEASED_PERCENT);
            self.wait_up_to_hops(3);
            self.impair_at_random();
            self.random_activities(1..=2);
        }
        if self.draw.happens(CHANGE_LEADER) {
            let old = self.leader;
            let next = if self.draw.happens(ELECT_VICTIM) { self.victim } else { self.any_bystander() };
            self.change_leader(next);
            self.probe_for_stale_reads(old);
        }
        if self.draw.happens(LONG_WAIT_BEFORE_RECOVERY) {
            // This leaves time for timeouts and retries.
            self.wait_one_of(&[self.timeouts(2), self.timeouts(4)]);
            self.random_activities(1..=1);
        }
        self.release_and_recover();
    }
}
