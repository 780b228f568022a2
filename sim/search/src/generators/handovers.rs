//! The leadership and the roles change in a cluster that is mostly healthy, and clients act at each of these moments. Their
//! requests meet a leader that is new, is leaving, or leads for the second time.

use super::language::draw::Odds::{self, AllButOneIn, Always, Never, OneIn};
use super::language::draw::Weighted;
use super::language::schedule::{Impairment, Messages, millis};
use super::language::script::{LATENCY, SETTLE_TIME, Script};
use super::language::settings::Setting::*;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, Workload};
use seaworthy_engine::scenarios::scalar::Target;
use std::ops::RangeInclusive;

const ELECTION_TIMEOUT: Span = Span::millis(100);

// The cluster and its start.
const NODES: Weighted<u64> = &[(2, 3), (3, 6), (4, 2), (5, 1)];
const FORCE_PRE_VOTE: Odds = OneIn(2);
const FORCE_LEASES: Odds = OneIn(3);
const DIVERGED_LOGS: Odds = OneIn(4);
const CLIENTS_DURING_FIRST_ELECTION: Odds = OneIn(3);
const PATIENT_CLIENTS: Odds = OneIn(3);

// A plot in which transfers keep failing.
const FAILED_TRANSFERS_PLOT: Odds = OneIn(5);
const TRANSFER_ATTEMPTS: Weighted<u64> = &[(1, 1), (2, 3), (3, 1)];

// The handovers.
const HANDOVER_COUNTS: RangeInclusive<u64> = 1..=3;
const HANDOVERS: Weighted<Handover> = &[
    (Handover::RoleChange, 3),
    (Handover::StepDown, 1),
    (Handover::TransferDuringCampaign, 3),
    (Handover::LeaderRestart, 1),
    (Handover::LostAndRegained, 1),
    (Handover::ThereAndBack, 1),
    (Handover::FadingLeader, 2),
    (Handover::Election, 2),
];
const HAND_OVER_TO_VICTIM: Odds = OneIn(2);
const CLIENTS_DURING_HANDOVER: Odds = AllButOneIn(3);
const ONLY_LEADER_STORES_CHANGE: Odds = OneIn(2);
const RESTART_LEADER_AFTER_CHANGE: Odds = OneIn(2);
const CAMPAIGN_BEFORE_TRANSFER: Odds = OneIn(4);
const LATENCIES_PER_LATE_ANSWER: RangeInclusive<u64> = 4..=16;
const LOSE_LEADER_AFTER_TRANSFER: Odds = AllButOneIn(4);

#[derive(Clone, Copy)]
enum Handover {
    RoleChange,
    StepDown,
    TransferDuringCampaign,
    LeaderRestart,
    LostAndRegained,
    ThereAndBack,
    FadingLeader,
    Election,
}

pub(super) fn write(script: &mut Script<'_>) {
    let nodes = script.draw.of(NODES);
    script.cluster_of(nodes, ELECTION_TIMEOUT);
    script.scenario.cluster.pre_vote |= script.draw.happens(FORCE_PRE_VOTE);
    if script.system.has(Feature::Leases) && script.draw.happens(FORCE_LEASES) {
        script.choose(&[CheckQuorum(Always), Leases(Always)]);
    }
    script.choose_victim_and_speeds();
    if script.draw.happens(DIVERGED_LOGS) {
        script.diverge_logs();
        script.raise_term_of_victim();
    }
    script.start_first_election();
    if script.draw.happens(CLIENTS_DURING_FIRST_ELECTION) {
        script.add_concurrent_requests(&[Target::Node(script.leader)]);
    }
    script.wait_until_settled();
    let has_patient_clients = script.draw.happens(PATIENT_CLIENTS);
    if !has_patient_clients
        && script.system.has(Feature::LeadershipTransfer)
        && script.draw.happens(FAILED_TRANSFERS_PLOT)
    {
        return script.failed_transfers();
    }
    for _ in 0..script.draw.count(HANDOVER_COUNTS) {
        script.handover(has_patient_clients);
        script.wait_one_of(&[Span::millis(4), SETTLE_TIME, script.heartbeat_round(), script.timeouts(2)]);
    }
    // The last client needs this time to begin its request.
    script.schedule.wait(SETTLE_TIME * 2);
    if has_patient_clients {
        script.choose(&[SurvivingQuorum(Never)]);
        // One more client starts after the handovers.
        let start = script.schedule.now;
        script.scenario.workload = Some(Workload { clients: 1, keys: 1, start, ..Workload::default() });
        script.make_clients_patient();
    }
}

impl Script<'_> {
    /// Changes the leader or the roles once. Patient clients expect a reply to every request, so some faults are left out for them.
    fn handover(&mut self, has_patient_clients: bool) {
        let old = self.leader;
        let next = if self.draw.happens(HAND_OVER_TO_VICTIM) { self.victim } else { self.any_bystander() };
        if self.draw.happens(CLIENTS_DURING_HANDOVER) {
            self.add_concurrent_requests(&[Target::Node(old), Target::Node(next)]);
        }
        let may_cut_off_leader = !has_patient_clients && next != old;
        match self.draw.of(HANDOVERS) {
            Handover::RoleChange if self.system.has(Feature::MembershipChanges) => {
                self.change_roles_and_perhaps_restart(has_patient_clients)
            }
            Handover::StepDown if self.system.has(Feature::StepDown) => {
                self.schedule.act(Action::StepDown {})
            }
            Handover::TransferDuringCampaign if self.system.has(Feature::LeadershipTransfer) => {
                self.transfer_during_campaign(next)
            }
            Handover::LeaderRestart => {
                self.restart(Target::Node(old));
                self.wait_for_election(next);
            }
            Handover::LostAndRegained if may_cut_off_leader => self.lose_and_regain_leadership(next),
            Handover::ThereAndBack if may_cut_off_leader => self.hand_over_and_back(next),
            Handover::FadingLeader if may_cut_off_leader => self.fade_away(next),
            // An election also stands in for any handover that is not possible.
            _ => self.elect(next),
        }
    }

    /// The leader is asked to change some roles, and often restarts. If it is isolated first, only it stores the change.
    fn change_roles_and_perhaps_restart(&mut self, has_patient_clients: bool) {
        let leader = self.leader;
        let is_isolated = !has_patient_clients && self.draw.happens(ONLY_LEADER_STORES_CHANGE);
        if is_isolated {
            self.choose(&[SurvivingQuorum(Always)]);
            self.schedule.impair(Impairment::isolation_of(leader));
        }
        self.change_roles(Target::Node(leader));
        if is_isolated || self.draw.happens(RESTART_LEADER_AFTER_CHANGE) {
            self.wait_one_of(&[Span::millis(4), SETTLE_TIME, self.timeouts(3)]);
            self.restart(Target::Node(leader));
        }
        self.release_all_impairments();
    }

    /// A node campaigns just before a transfer, or while its message is under way. What that leaves behind may show only at
    /// the next election.
    fn transfer_during_campaign(&mut self, next: u64) {
        let candidate = self.draw.any_of(&[next, self.victim]);
        let campaign = Action::Campaign(Target::Node(candidate));
        let transfer = Action::TransferLeadership(Target::Node(next));
        let actions = if self.draw.happens(CAMPAIGN_BEFORE_TRANSFER) {
            [campaign, transfer]
        } else {
            [transfer, campaign]
        };
        for action in actions {
            self.schedule.act(action);
            self.schedule.wait(Span::millis(self.draw.below(millis(LATENCY))));
        }
        self.schedule.wait(self.heartbeat_round());
        if self.draw.happens(LOSE_LEADER_AFTER_TRANSFER) {
            self.schedule.impair_for(&[Impairment::Down(self.leader)], self.timeouts(4));
            self.schedule.wait(self.timeouts(4));
        }
        self.assume_leader_is(next);
    }

    /// An operator tries again and again to hand over to a node that does not answer. The leader is replaced in the middle of
    /// that, and then leads again with whatever the attempts have left behind.
    fn failed_transfers(&mut self) {
        let old = self.leader;
        let target = self.victim;
        self.choose(&[InflightMessages(&[(1, 1), (64, 1)])]);
        self.schedule.impair(Impairment::Drop(Messages::of_link(target, old)));
        self.write_at_leader();
        self.schedule.wait(LATENCY * 3);
        for attempt in 0..self.draw.count_of(TRANSFER_ATTEMPTS) {
            if 0 < attempt {
                self.schedule.wait(self.timeouts(1) + LATENCY);
            }
            self.schedule.act(Action::TransferLeadership(Target::Node(target)));
        }
        self.wait_up_to_hops(2);
        let next = self.any_bystander();
        self.force_election(next);
        self.release_all_impairments();
        self.schedule.wait(self.heartbeat_round());
        self.elect_reliably(old);
    }

    /// A leader takes a write that it cannot commit, is replaced, and leads again. The client keeps asking it.
    fn lose_and_regain_leadership(&mut self, next: u64) {
        let old = self.leader;
        self.schedule.impair(Impairment::isolation_of(old));
        self.schedule.write(Target::Node(old));
        self.schedule.insist();
        self.wait_for_election(next);
        self.wait_one_of(&[Span::ZERO, self.timeouts(2)]);
        self.release_all_impairments();
        self.schedule.wait(self.heartbeat_round());
        self.elect(old);
        self.schedule.wait(self.timeouts(3));
    }

    /// The leadership moves and returns. Then the messages of the first move arrive again, while the leader hears no node.
    fn hand_over_and_back(&mut self, next: u64) {
        let old = self.leader;
        self.schedule
            .impair(Impairment::Repeat(Messages { within: Some(SETTLE_TIME), ..Messages::from(old) }));
        for leader in [next, old] {
            self.elect(leader);
            self.schedule.wait(self.heartbeat_round());
        }
        self.schedule.release_messages();
        self.schedule.impair(Impairment::Drop(Messages::to(old)));
        self.schedule.wait_for_released();
        self.release_all_impairments();
    }

    /// The leader gets its answers late, and then reaches no node. A rival campaigns just when the timeouts end.
    fn fade_away(&mut self, next: u64) {
        let old = self.leader;
        let delay = LATENCY * self.draw.in_range(LATENCIES_PER_LATE_ANSWER);
        let answers = Messages { within: Some(self.timeouts(3)), ..Messages::to(old) };
        self.schedule.impair_for(&[Impairment::Hold(answers)], delay);
        self.schedule.wait(self.heartbeat_round());
        self.schedule.impair(Impairment::Drop(Messages::from(old)));
        self.schedule.wait(self.timeouts(1));
        self.wait_up_to_hops(2);
        self.wait_for_election(next);
        self.probe_for_stale_reads(old);
        self.release_all_impairments();
    }
}
