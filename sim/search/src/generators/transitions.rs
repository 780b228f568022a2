//! Small scenarios around one transition of a cluster: a node that has fallen behind returns, or a rival replaces the
//! leader.
//!
//! Most of the protocol runs only in the few round trips of such a transition. The swarm draws the times of its faults
//! independently, so that a second fault rarely happens in those round trips. Here all faults do.

use super::language::absences::Absence;
use super::language::draw::Odds::{AllButOneIn, Always, OneIn};
use super::language::schedule::{FIRST_CLIENT, millis};
use super::language::script::Script;
use super::language::settings::Setting::*;
use super::language::timed_runs::Operations;
use crate::base::time::Span;
use crate::scenarios::model::{Action, CRASH_POINTS, Distribution, InitialDisk, ReadModeName};
use crate::scenarios::scalar::{Ppm, Target};

pub(super) fn write(script: &mut Script<'_>) {
    // With a first draw like that of `message-orders`, some seeds would have the same scenario in both generators.
    script.draw.below(2);
    if script.draw.one_in(2) || !script.allows_contested_election() {
        script.disturbed_catch_up();
    } else {
        script.contested_election();
    }
}

impl Script<'_> {
    /// The other nodes continue without a follower, and usually compact the entries that it lacks. Its snapshot takes a few
    /// round trips. In those, messages are lost, old ones arrive again, a disk is slow, a node crashes, or the leader changes.
    fn disturbed_catch_up(&mut self) {
        self.cluster_with_short_timeouts();
        self.choose(&[
            Nodes(&[(3, 7), (5, 1)]),
            PreVote(AllButOneIn(3)),
            Leases(Always),
            SnapshotInterval(&[(1, 2), (2, 2), (4, 3), (1_000, 1)]),
            ChunkBytes(&[(32, 2), (64, 2), (65_536, 1)]),
        ]);
        // Leaders often serve their followers in the order of the numbers, so the first one can delay all others.
        self.victim = if self.draw.one_in(2) { 1 } else { self.any_node() };
        self.leader = if self.victim == 2 { 1 } else { 2 };
        // Even the longest of these is no reason for a change of leader, so that leader stability is checked.
        let latency = self.draw.any_of(&[2, 6, 12]);
        let absence @ Absence { node, from, until, catch_up_time } = self.plan_absence(latency);
        // The run ends during the transition, soon after it, or so late that a cluster which stands still is noticed.
        let (soon, late) = (millis(self.timeouts(6)), millis(self.time_to_notice(0)));
        let rest = self.draw.of(&[(0, 1), (catch_up_time, 1), (soon, 2), (late, 1)]);
        let is_long = rest == late;
        self.end_at(Span::millis(until + rest));

        self.reorder_messages(latency);
        self.campaign_first(Target::Node(self.leader));
        self.at(from).outage(node, until);
        self.operations_around_absence(absence);
        if is_long {
            self.lasting_fault_around_return(absence);
        }
        for _ in 0..if is_long { self.draw.below(2) } else { self.draw.count(1, 3) } {
            self.fault_around_return(absence);
        }
        let delay = until - from.max(100) + self.draw.below(catch_up_time);
        // With a rule, the network counts as disturbed, and leader stability is not checked.
        if !is_long && self.draw.one_in(2) {
            self.at(until).repeat_earlier_messages(None, delay);
        }
        self.few_clients(Operations::ForEachVoter);
        self.small_disks();
        self.prompt_network();
        self.choose(&[SurvivingQuorum(OneIn(2))]);
    }

    /// The victim is away from the start, or leaves after the first election.
    fn plan_absence(&mut self, latency: u64) -> Absence {
        let from = if self.draw.one_in(2) { 0 } else { self.draw.between(120, 200) };
        let until = self.draw.between(260, 360);
        if from == 0 && !self.draw.one_in(3) {
            // It has campaigned alone, so it is behind in its log but ahead in its term.
            let term = self.draw.count(1, 8);
            self.start_from(vec![InitialDisk { node: self.victim, term, vote: None, log: Vec::new() }]);
        }
        let catch_up_time = millis(self.scenario.cluster.heartbeat_interval) + 4 * latency;
        Absence { node: Target::Node(self.victim), from, until, catch_up_time }
    }

    /// Writes that the follower misses, and reads that it gets shortly before it leaves and after it has returned.
    fn operations_around_absence(&mut self, Absence { node, from, until, catch_up_time }: Absence) {
        for client in (FIRST_CLIENT..).take(self.draw.count(3, 8) as usize) {
            let command = format!("SET a0 {client}");
            self.at_any(from.max(100), until + 2 * catch_up_time);
            self.schedule.act(Action::Invoke { client, command, node: None, stay: false, read: None });
        }
        if from == 0 {
            return;
        }
        let (node, read) = (Some(node), Some(ReadModeName::Follower));
        for client in (FIRST_CLIENT + 10..).take(self.draw.between(4, 12) as usize) {
            let offset = self.draw.below(catch_up_time);
            self.schedule.at(if self.draw.one_in(2) { from - offset } else { until + offset });
            self.schedule.act(Action::Invoke { client, command: "GET a0".into(), node, stay: true, read });
        }
    }

    fn fault_around_return(&mut self, Absence { node, until, catch_up_time, .. }: Absence) {
        let before = until - self.draw.between(1, catch_up_time);
        let during = until + self.draw.below(catch_up_time);
        let end = during + self.draw.below(millis(self.timeouts(6)));
        let cut = |from, to| Action::Cut { from: vec![from], to: vec![to] };
        match self.draw.below(12) {
            0 => self.at(during).outage(node, end),
            1 => self.at(during).outage(Target::Leader, end),
            2 => self.at_any(before, during).schedule.act(Action::Crash(vec![Target::Leader])),
            3 | 4 => {
                let loss = Ppm::new(self.draw.any_of(&[200_000, 400_000]));
                self.schedule.at(until).act_until(Action::Loss(loss), end);
            }
            5 => {
                let sync = Distribution::Constant(Span::millis(catch_up_time));
                self.schedule.at(before).act(Action::SlowDisk { node, sync });
            }
            6 | 7 => {
                let point = self.draw.any_of(&CRASH_POINTS);
                self.choose(&[Files(Always)]);
                self.schedule.at(before).act_until(Action::CrashAt { node, point }, end);
            }
            8 => self.at_any(before, during).schedule.act(Action::TransferLeadership(Target::AFollower)),
            9 => {
                // The leader does not learn how its transfer ends.
                self.schedule.at(during).act(Action::TransferLeadership(Target::AFollower));
                self.schedule.act_until(cut(Target::Followers, Target::Leader), end);
            }
            10 => {
                // Links become slow before those from the leader fail.
                let slow = self.draw.between(15, 40);
                self.at(before - catch_up_time).set_latency(slow);
                self.at(during).set_latency(1);
                self.schedule.act_until(cut(Target::Leader, Target::Followers), end);
            }
            _ => self.at(during).operator_request(),
        }
    }
}
