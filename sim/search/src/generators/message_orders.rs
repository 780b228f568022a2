//! Small scenarios in which messages arrive in any order.
//!
//! Some bugs need a certain order of a few messages and faults. The long runs of the swarm hardly ever have it, because
//! their latencies are short compared with the election timeout, and most of their steps are routine. Here a cluster is
//! small, has few operations, and a message may take so long that it arrives before or after any other. Faults come in
//! bursts, and in most scenarios leaders change only when the schedule says so. Such a run takes a few hundred steps.

use super::language::draw::Odds::{self, AllButOneIn, OneIn};
use super::language::draw::Weighted;
use super::language::lasting_faults::LastingFault;
use super::language::schedule::{millis, rule_for_all};
use super::language::script::Script;
use super::language::settings::Setting::*;
use super::language::timed_runs::Operations;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::interface::replica::MessageKind;
use seaworthy_engine::scenarios::model::{Action, Distribution, OngoingFault, Rule, Verdict};
use seaworthy_engine::scenarios::scalar::Target;
use std::ops::RangeInclusive;

const ELECTIONS: Weighted<Elections> = &[
    (Elections::Scheduled, 6),
    (Elections::AtTimeouts, 4),
    (Elections::UnderLastingFault, 2),
    (Elections::Contested, 4),
];

// A run with bursts.
const LENGTH_MILLIS: RangeInclusive<u64> = 200..=1_000;
const BUSY_CLIENTS: Odds = OneIn(6);
const LONGEST_LATENCY_MILLIS: Weighted<u64> = &[(5, 2), (20, 3), (50, 3), (150, 2)];
const ISOLATE_NODE_AT_START: Odds = OneIn(6);
const SCHEDULED_ELECTIONS: RangeInclusive<u64> = 0..=3;
const ELECTIONS_BESIDE_TIMEOUTS: RangeInclusive<u64> = 0..=1;
const OPERATOR_REQUESTS: Weighted<u64> = &[(0, 3), (1, 2), (2, 2), (3, 1)];
const INTERRUPTED_CHANGE: Odds = OneIn(5);
const FAULT_COUNTS: Weighted<u64> = &[(0, 1), (1, 2), (2, 2), (3, 1)];
const REPEAT_ALL_MESSAGES: Odds = AllButOneIn(4);
const REPETITION_DELAY_MILLIS: RangeInclusive<u64> = 20..=200;
const EXCEPTIONAL_MESSAGE: Odds = OneIn(2);

// A run with a lasting fault.
const LASTING_FAULTS: Weighted<LastingFault> = &[
    (LastingFault::HangingDisks, 3),
    (LastingFault::SingleLink, 3),
    (LastingFault::MinorityDown, 1),
    (LastingFault::PartialPartition, 2),
];
const AFFECTED_NODE_LEADS_FIRST: Odds = AllButOneIn(4);

// The moves within bursts.
const CHANGE_REMOVES_LEADER: Odds = OneIn(3);
const CHANGE_MILLIS_BEFORE_END_MIN: u64 = 60;
const CRASH_MILLIS_AFTER_CHANGE_MIN: u64 = 2;
const DOWNTIME_MILLIS_AFTER_CHANGE: u64 = 20;
const LONGEST_SLOW_SYNC_MILLIS: RangeInclusive<u64> = 10..=200;
const FAULT_HITS_LEADER: Odds = OneIn(3);
const FAULTS: Weighted<FaultChoice> = &[
    (FaultChoice::Crash, 2),
    (FaultChoice::CrashMidStep, 1),
    (FaultChoice::Isolation, 1),
    (FaultChoice::SeveredLink, 2),
    (FaultChoice::OneWayCut, 1),
    (FaultChoice::Pause, 1),
    (FaultChoice::SlowDisk, 1),
    (FaultChoice::LostDisk, 1),
    (FaultChoice::Snapshot, 1),
];
const EXCEPTIONAL_KINDS: Weighted<MessageKind> = &[
    (MessageKind::AppendEntries, 3),
    (MessageKind::AppendReply, 3),
    (MessageKind::RequestVote, 2),
    (MessageKind::VoteReply, 2),
    (MessageKind::TimeoutNow, 2),
    (MessageKind::InstallSnapshot, 2),
    (MessageKind::SnapshotReply, 1),
    (MessageKind::Stale, 1),
];
const EXCEPTION_HAS_ONE_SENDER: Odds = OneIn(2);
const EXCEPTION_HITS_NTH_MESSAGE: RangeInclusive<u64> = 1..=6;
const SOON_MILLIS: u64 = 40;
const SOON_AFTER_ANOTHER_MOVE: Odds = OneIn(2);

/// When leaders change.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Elections {
    /// When the schedule says so. Election timeouts are longer than the run.
    Scheduled,
    /// Also when election timeouts pass.
    AtTimeouts,
    /// When election timeouts pass. One fault lasts so long that a stalled cluster is detected.
    UnderLastingFault,
    /// When a rival, which campaigns again and again, wins against a leader that is losing its links.
    Contested,
}

#[derive(Clone, Copy)]
enum FaultChoice {
    Crash,
    CrashMidStep,
    Isolation,
    SeveredLink,
    OneWayCut,
    Pause,
    SlowDisk,
    LostDisk,
    Snapshot,
}

/// The times of the moves so far, in milliseconds.
type Moments = Vec<u64>;

pub(super) fn write(script: &mut Script<'_>) {
    let mut choices = ELECTIONS.to_vec();
    choices.retain(|(choice, _)| *choice != Elections::Contested || script.allows_contested_election());
    let elections = script.draw.of(&choices);
    match elections {
        Elections::Scheduled | Elections::AtTimeouts => script.bursts(elections),
        Elections::UnderLastingFault => script.elections_under_lasting_fault(),
        Elections::Contested => return script.contested_election(),
    }
    script.choose(&[SurvivingQuorum(OneIn(3))]);
    script.fast_network();
    script.small_disks();
}

impl Script<'_> {
    /// Adds campaigns, operators' requests and faults. About half of them happen shortly after another one.
    fn bursts(&mut self, elections: Elections) {
        self.choose(if elections == Elections::Scheduled {
            // CheckQuorum is rare here, because voters that hear a leader would ignore scheduled campaigns.
            &[TimeoutMillis(3_000), HeartbeatMillis(&[(20, 1), (100, 2), (500, 1)]), CheckQuorum(OneIn(4))]
        } else {
            &[TimeoutMillis(120), HeartbeatMillis(&[(10, 1), (40, 2)]), CheckQuorum(AllButOneIn(3))]
        });
        self.choose(&[Nodes(&[(3, 12), (2, 4), (4, 1), (5, 1)]), Learner(OneIn(5))]);
        self.small_limits(AllButOneIn(3));
        let end = self.draw.in_range(LENGTH_MILLIS);
        self.end_at(Span::millis(end));
        self.start_from_any_logs(OneIn(3));
        let is_busy = elections == Elections::Scheduled && self.draw.happens(BUSY_CLIENTS);
        self.few_clients(if is_busy { Operations::Many } else { Operations::Few });

        let moments = &mut Moments::new();
        let latency = self.draw.of(LONGEST_LATENCY_MILLIS);
        self.at_moment(moments, 0).reorder_messages(latency);
        if self.draw.happens(ISOLATE_NODE_AT_START) {
            // This node misses the first entries, and may hold others.
            let node = self.favoured_node();
            self.at_moment(moments, 0).fault_for_a_while(moments, Action::Isolate(node));
        }
        self.scattered_elections(moments, elections);
        for _ in 0..self.draw.count_of(OPERATOR_REQUESTS) {
            self.at_any_moment(moments).operator_request();
        }
        if self.wanted.learner.is_some() || self.draw.happens(INTERRUPTED_CHANGE) {
            self.interrupted_change(moments, latency);
        }
        for _ in 0..self.draw.count_of(FAULT_COUNTS) {
            self.at_any_moment(moments).any_fault(moments);
        }
        if is_busy && self.draw.happens(REPEAT_ALL_MESSAGES) {
            let delay = self.draw.in_range(REPETITION_DELAY_MILLIS);
            self.at(end).repeat_earlier_messages(None, delay);
        } else if self.draw.happens(EXCEPTIONAL_MESSAGE) {
            self.exceptional_message();
        }
    }

    /// The fault often hits the leader, or the node that is to lead next: a cluster hardly depends on a minority of followers.
    fn elections_under_lasting_fault(&mut self) {
        self.cluster_with_short_timeouts();
        self.end_at(self.time_to_detect_stall_plus_timeouts(4));
        self.start_from_any_logs(OneIn(3));
        self.few_clients(Operations::ForEachVoter);
        let timeouts = self.draw.between(2, 8);
        self.schedule.wait(self.timeouts(timeouts));
        let fault = self.draw.of(LASTING_FAULTS);
        let affected = match self.lasting_fault(fault) {
            Some(Action::SlowDisk { node, .. }) => Some(node),
            Some(Action::Sever { between, .. }) => between.first().copied(),
            _ => None,
        };
        match affected {
            Some(node) if self.draw.happens(AFFECTED_NODE_LEADS_FIRST) => self.campaign_first(node),
            _ => {
                let next = affected.unwrap_or_else(|| self.favoured_node());
                self.schedule.act(Action::TransferLeadership(next));
            }
        }
    }

    fn scattered_elections(&mut self, moments: &mut Moments, elections: Elections) {
        let are_scheduled = elections == Elections::Scheduled;
        if are_scheduled {
            let first = self.favoured_node();
            self.at_moment(moments, 0).schedule.act(Action::Campaign(first));
        }
        // Use transfers with CheckQuorum, because voters that hear a leader then vote for another node only if the leader asks
        // for it.
        let transfers = are_scheduled && self.scenario.cluster.check_quorum;
        let counts = if are_scheduled { SCHEDULED_ELECTIONS } else { ELECTIONS_BESIDE_TIMEOUTS };
        for _ in 0..self.draw.count(counts) {
            let next = self.at_any_moment(moments).favoured_node();
            self.schedule.act(if transfers {
                Action::TransferLeadership(next)
            } else {
                Action::Campaign(next)
            });
        }
    }

    /// Changes the membership, and crashes all nodes while only some of them know of the change.
    fn interrupted_change(&mut self, moments: &mut Moments, latency: u64) {
        let add = Vec::from_iter(self.wanted.learner.map(Target::Node));
        let remove = if add.is_empty() || self.draw.happens(CHANGE_REMOVES_LEADER) {
            vec![Target::Leader]
        } else {
            Vec::new()
        };
        let change = Action::ChangeMembership { add, learn: Vec::new(), remove, node: Some(Target::Leader) };
        let end = millis(self.scenario.duration);
        let at = self.draw.between(end / 2, end - CHANGE_MILLIS_BEFORE_END_MIN);
        let crash = at + CRASH_MILLIS_AFTER_CHANGE_MIN + self.draw.below(latency / 4);
        let restart = crash + DOWNTIME_MILLIS_AFTER_CHANGE;
        self.schedule.at(at).act(change);
        self.schedule.at(crash).act_until(Action::Crash(vec![Target::All]), restart);
        moments.extend([at, crash, restart]);
    }

    fn any_fault(&mut self, moments: &mut Moments) {
        let node = if self.draw.happens(FAULT_HITS_LEADER) { Target::Leader } else { self.favoured_node() };
        let other = self.favoured_node();
        let fault = match self.draw.of(FAULTS) {
            FaultChoice::Crash => Action::Crash(vec![node]),
            FaultChoice::CrashMidStep => Action::CrashMidStep(node),
            FaultChoice::Isolation => Action::Isolate(node),
            FaultChoice::SeveredLink if node != other => {
                Action::Sever { between: vec![node], and: vec![other] }
            }
            FaultChoice::OneWayCut if node != other => Action::Cut { from: vec![node], to: vec![other] },
            FaultChoice::Pause => Action::Pause(other),
            FaultChoice::SlowDisk => {
                let max = Span::millis(self.draw.in_range(LONGEST_SLOW_SYNC_MILLIS));
                Action::SlowDisk { node, sync: Distribution::Uniform { min: Span::ZERO, max } }
            }
            FaultChoice::LostDisk if self.may_lose_disk() => return self.lose_disk(other),
            // A snapshot also stands in for any fault that is not possible.
            _ => Action::TakeSnapshot(node),
        };
        self.fault_for_a_while(moments, fault);
    }

    /// Adds a fault, and at a later moment its repair, if it has one.
    fn fault_for_a_while(&mut self, moments: &mut Moments, fault: Action) {
        let repair = fault.facts().begins.and_then(OngoingFault::repair);
        self.schedule.act(fault);
        if let Some(repair) = repair {
            let end = self.any_moment(moments).max(millis(self.schedule.now));
            self.at_moment(moments, end).schedule.act(repair);
        }
    }

    /// Adds a rule that drops, delays or duplicates a single message.
    fn exceptional_message(&mut self) {
        let kind = self.draw.of(EXCEPTIONAL_KINDS);
        let end = self.scenario.duration;
        let late = Span::millis(self.draw.between(1, millis(end)));
        let verdicts = [Verdict::Drop, Verdict::Delay(late), Verdict::Duplicate(late)];
        let verdict = self.draw.any_of(&verdicts.each_ref()).clone();
        let from = if self.draw.happens(EXCEPTION_HAS_ONE_SENDER) { Some(self.any_node()) } else { None };
        let nth = Some(self.draw.in_range(EXCEPTION_HITS_NTH_MESSAGE));
        self.schedule.add_rule(Rule {
            from: from.map(Target::Node),
            kind: Some(kind),
            nth,
            ..rule_for_all(end, verdict)
        });
    }

    /// Draws a time that is either anywhere in the run, or shortly after another move.
    fn any_moment(&mut self, moments: &Moments) -> u64 {
        let end = millis(self.scenario.duration);
        let any = self.draw.below(end);
        let soon = self.draw.any_of(moments) + self.draw.below(SOON_MILLIS);
        if self.draw.happens(SOON_AFTER_ANOTHER_MOVE) && soon < end { soon } else { any }
    }

    fn at_any_moment(&mut self, moments: &mut Moments) -> &mut Self {
        let moment = self.any_moment(moments);
        self.at_moment(moments, moment)
    }

    /// The next move happens at this `moment`, which is noted so that later moves can follow it closely.
    fn at_moment(&mut self, moments: &mut Moments, moment: u64) -> &mut Self {
        moments.push(moment);
        self.at(moment)
    }
}
