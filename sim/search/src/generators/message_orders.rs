//! Small scenarios in which messages arrive in any order.
//!
//! Some bugs need a certain order of a few messages and faults. The long runs of the swarm hardly ever have it, because
//! their latencies are short compared with the election timeout, and most of their steps are routine. Here a cluster is
//! small, has few operations, and a message may take so long that it arrives before or after any other. Faults come in
//! bursts, and in most scenarios leaders change only when the schedule says so. Such a run takes some hundred steps.

use super::language::draw::Odds::{AllButOneIn, OneIn};
use super::language::lasting_faults::LastingFault;
use super::language::schedule::{millis, rule_for_all};
use super::language::script::Script;
use super::language::settings::Setting::*;
use super::language::timed_runs::Operations;
use crate::base::time::Span;
use crate::interface::replica::MessageKind;
use crate::scenarios::model::{Action, Distribution, Lasting, Rule, Verdict};
use crate::scenarios::scalar::Target;

/// When leaders change.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Elections {
    /// When the schedule says so. Election timeouts are longer than the run.
    Scheduled,
    /// Also when election timeouts pass.
    AtTimeouts,
    /// When election timeouts pass. One fault lasts so long that a cluster which stands still is noticed.
    UnderLastingFault,
    /// When a rival, which campaigns again and again, wins against a leader that is losing its links.
    Contested,
}

/// The times of the moves so far, in milliseconds.
type Moments = Vec<u64>;

pub(super) fn write(script: &mut Script<'_>) {
    let contested = if script.allows_contested_election() { 4 } else { 0 };
    let elections = script.draw.of(&[
        (Elections::Scheduled, 6),
        (Elections::AtTimeouts, 4),
        (Elections::UnderLastingFault, 2),
        (Elections::Contested, contested),
    ]);
    match elections {
        Elections::Scheduled | Elections::AtTimeouts => script.bursts(elections),
        Elections::UnderLastingFault => script.elections_under_lasting_fault(),
        Elections::Contested => return script.contested_election(),
    }
    script.choose(&[SurvivingQuorum(OneIn(3))]);
    script.prompt_network();
    script.small_disks();
}

impl Script<'_> {
    /// Campaigns, requests of operators and faults, half of which happen shortly after another one.
    fn bursts(&mut self, elections: Elections) {
        self.choose(if elections == Elections::Scheduled {
            // With CheckQuorum, voters that hear a leader ignore scheduled campaigns.
            &[TimeoutMillis(3_000), HeartbeatMillis(&[(20, 1), (100, 2), (500, 1)]), CheckQuorum(OneIn(4))]
        } else {
            &[TimeoutMillis(120), HeartbeatMillis(&[(10, 1), (40, 2)]), CheckQuorum(AllButOneIn(3))]
        });
        self.choose(&[Nodes(&[(3, 12), (2, 4), (4, 1), (5, 1)]), Learner(OneIn(5))]);
        self.small_limits(AllButOneIn(3));
        let end = self.draw.between(200, 1_000);
        self.end_at(Span::millis(end));
        self.start_from_any_logs(OneIn(3));
        let is_busy = elections == Elections::Scheduled && self.draw.one_in(6);
        self.few_clients(if is_busy { Operations::Many } else { Operations::Few });

        let moments = &mut Moments::new();
        let latency = self.draw.of(&[(5, 2), (20, 3), (50, 3), (150, 2)]);
        self.at_moment(moments, 0).reorder_messages(latency);
        if self.draw.one_in(6) {
            // It misses the first entries, and may hold others.
            let node = self.favoured_node();
            self.at_moment(moments, 0).fault_for_a_while(moments, Action::Isolate(node));
        }
        self.scattered_elections(moments, elections);
        for _ in 0..self.draw.count_of(&[(0, 3), (1, 2), (2, 2), (3, 1)]) {
            self.at_any_moment(moments).operator_request();
        }
        if self.wanted.learner.is_some() || self.draw.one_in(5) {
            self.interrupted_change(moments, latency);
        }
        for _ in 0..self.draw.count_of(&[(0, 1), (1, 2), (2, 2), (3, 1)]) {
            self.at_any_moment(moments).any_fault(moments);
        }
        if is_busy && !self.draw.one_in(4) {
            let delay = self.draw.between(20, 200);
            self.at(end).repeat_earlier_messages(None, delay);
        } else if self.draw.one_in(2) {
            self.exceptional_message();
        }
    }

    /// The fault often hits the leader, or the node that is to lead next: a cluster hardly depends on a minority of followers.
    fn elections_under_lasting_fault(&mut self) {
        use LastingFault::*;
        self.cluster_with_short_timeouts();
        self.end_at(self.time_to_notice(4));
        self.start_from_any_logs(OneIn(3));
        self.few_clients(Operations::ForEachVoter);
        let timeouts = self.draw.between(2, 8);
        self.schedule.wait(self.timeouts(timeouts));
        let fault =
            self.draw.of(&[(HangingDisks, 3), (SingleLink, 3), (MinorityDown, 1), (PartialPartition, 2)]);
        let hit = match self.lasting_fault(fault) {
            Some(Action::SlowDisk { node, .. }) => Some(node),
            Some(Action::Sever { between, .. }) => between.first().copied(),
            _ => None,
        };
        match hit {
            Some(node) if !self.draw.one_in(4) => self.campaign_first(node),
            _ => {
                let next = hit.unwrap_or_else(|| self.favoured_node());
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
        // With CheckQuorum, voters that hear a leader vote for no other node, unless the leader asks for it.
        let transfers = are_scheduled && self.scenario.cluster.check_quorum;
        for _ in 0..self.draw.count(0, if are_scheduled { 3 } else { 1 }) {
            let next = self.at_any_moment(moments).favoured_node();
            self.schedule.act(if transfers {
                Action::TransferLeadership(next)
            } else {
                Action::Campaign(next)
            });
        }
    }

    /// A change of the membership, and a crash of all nodes while only some of them know of it.
    fn interrupted_change(&mut self, moments: &mut Moments, latency: u64) {
        let add = Vec::from_iter(self.wanted.learner.map(Target::Node));
        let remove = if add.is_empty() || self.draw.one_in(3) { vec![Target::Leader] } else { Vec::new() };
        let change = Action::ChangeMembership { add, learn: Vec::new(), remove, node: Some(Target::Leader) };
        let end = millis(self.scenario.duration);
        let at = self.draw.between(end / 2, end - 60);
        let crash = at + 2 + self.draw.below(latency / 4);
        self.schedule.at(at).act(change);
        self.schedule.at(crash).act_until(Action::Crash(vec![Target::All]), crash + 20);
        moments.extend([at, crash, crash + 20]);
    }

    fn any_fault(&mut self, moments: &mut Moments) {
        let node = if self.draw.one_in(3) { Target::Leader } else { self.favoured_node() };
        let other = self.favoured_node();
        let fault = match self.draw.below(11) {
            0 | 1 => Action::Crash(vec![node]),
            2 => Action::CrashMidStep(node),
            3 => Action::Isolate(node),
            4 | 5 if node != other => Action::Sever { between: vec![node], and: vec![other] },
            6 if node != other => Action::Cut { from: vec![node], to: vec![other] },
            7 => Action::Pause(other),
            8 => {
                let max = Span::millis(self.draw.between(10, 200));
                Action::SlowDisk { node, sync: Distribution::Uniform { min: Span::ZERO, max } }
            }
            9 if self.may_lose_disk() => return self.lose_disk(other),
            _ => Action::TakeSnapshot(node),
        };
        self.fault_for_a_while(moments, fault);
    }

    /// A fault, and at a later moment its repair, if it has one.
    fn fault_for_a_while(&mut self, moments: &mut Moments, fault: Action) {
        let repair = fault.facts().begins.and_then(Lasting::repair);
        self.schedule.act(fault);
        if let Some(repair) = repair {
            let end = self.any_moment(moments).max(millis(self.schedule.now));
            self.at_moment(moments, end).schedule.act(repair);
        }
    }

    /// One message that is lost, late or duplicated, whatever happens to the others.
    fn exceptional_message(&mut self) {
        let kind = self.draw.of(&[
            (MessageKind::AppendEntries, 3),
            (MessageKind::AppendReply, 3),
            (MessageKind::RequestVote, 2),
            (MessageKind::VoteReply, 2),
            (MessageKind::TimeoutNow, 2),
            (MessageKind::InstallSnapshot, 2),
            (MessageKind::SnapshotReply, 1),
            (MessageKind::Stale, 1),
        ]);
        let end = self.scenario.duration;
        let late = Span::millis(self.draw.between(1, millis(end)));
        let verdict = match self.draw.below(3) {
            0 => Verdict::Drop,
            1 => Verdict::Delay(late),
            _ => Verdict::Duplicate(late),
        };
        let from = self.draw.one_in(2).then(|| self.any_node());
        let nth = Some(self.draw.between(1, 6));
        self.schedule.add_rule(Rule {
            from: from.map(Target::Node),
            kind: Some(kind),
            nth,
            ..rule_for_all(end, verdict)
        });
    }

    /// Any time of the run, or one shortly after another move.
    fn any_moment(&mut self, moments: &Moments) -> u64 {
        let end = millis(self.scenario.duration);
        let any = self.draw.below(end);
        let soon = self.draw.any_of(moments) + self.draw.below(40);
        if self.draw.one_in(2) && soon < end { soon } else { any }
    }

    fn at_any_moment(&mut self, moments: &mut Moments) -> &mut Self {
        let moment = self.any_moment(moments);
        self.at_moment(moments, moment)
    }

    fn at_moment(&mut self, moments: &mut Moments, moment: u64) -> &mut Self {
        moments.push(moment);
        self.at(moment)
    }
}
