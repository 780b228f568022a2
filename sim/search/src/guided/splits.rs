//! Moves that put a cluster to the test after a node has broken a rule, or has done something rare.
//!
//! Most rules make sure that a later quorum knows what an earlier one has decided. So the cluster is split again and again,
//! mostly with a bare quorum on one side. Its members may restart, one of them campaigns, and clients ask both sides. The
//! first split comes at once, before any message or sync can repair what the node has done.

use super::cluster_summary::ClusterSummary;
use crate::generators::language::draw::Odds::{self, AllButOneIn, OneIn};
use crate::generators::language::draw::Weighted;
use crate::generators::language::moves::Activity;
use crate::generators::language::schedule::{Impairment, Messages};
use crate::generators::language::script::{LATENCY, SETTLE_TIME, Script};
use crate::scenarios::SystemDescription;
use seaworthy_engine::base::cluster::quorums::Quorum;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::interface::replica::MessageKind;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Action, ReadModeName};
use seaworthy_engine::scenarios::scalar::{Target, targets};
use std::ops::RangeInclusive;

// The whole continuation.
const STALL_DISK_AT_START: Odds = OneIn(4);
const OTHER_MOVES_INSTEAD_OF_SPLITS: Odds = OneIn(6);
const SPLIT_COUNTS: Weighted<u64> = &[(1, 2), (2, 4), (3, 4), (4, 2)];
const FAULTS: Weighted<SplitFault> = &[
    (SplitFault::LostEntries, 3),
    (SplitFault::ForgetfulLeader, 1),
    (SplitFault::ForgetfulPartner, 1),
    (SplitFault::Contest, 2),
    (SplitFault::LateOutsiders, 2),
    (SplitFault::Reads, 1),
    (SplitFault::Impairment, 1),
    (SplitFault::None, 3),
];

// Each split.
const MAIN_FAULT_IN_EARLIER_SPLIT: Odds = AllButOneIn(3);
const OTHER_FAULT: Odds = OneIn(4);
const RIVAL: Odds = OneIn(3);
const FORMER_LEADER_SKIPS_ELECTION: Odds = OneIn(2);
const STALE_LEADER_CHANGES_MEMBERS: Odds = OneIn(2);
const STALL_DURING_LAST_CAMPAIGN: Odds = OneIn(2);
const RELEASED_PERCENT: u64 = 90;

// The leader's partners.
const SHUFFLE_PARTNERS: Odds = OneIn(2);
const PREFER_UNAWARE_PARTNERS: Odds = AllButOneIn(4);
const PREFER_VOTERS_AS_PARTNERS: Odds = AllButOneIn(3);

// Elections.
const VOTERS_LOSE_WRITES_IN_CONTEST: Odds = OneIn(2);
const RESTART_VOTERS: Odds = OneIn(2);
const RESTART_VOTERS_WITH_CHECK_QUORUM: Odds = AllButOneIn(4);
const RESTART_FORMER_LEADER: Odds = AllButOneIn(6);
const WAIT_FOR_TIMEOUTS: Odds = AllButOneIn(3);
const CAMPAIGN_COUNTS: Weighted<u64> = &[(1, 2), (2, 3), (3, 1)];

// Changes of the membership. They are more likely if the scenario already has some.
const CHANGE_MEMBERS: Odds = OneIn(12);
const CHANGE_MEMBERS_AGAIN: Odds = OneIn(2);
const CHANGES_PER_SIDE: RangeInclusive<u64> = 0..=2;
const CHANGE_ANY_ROLES: Odds = OneIn(3);
const KEEP_ONLY_LEADER: Odds = OneIn(3);
const CHANGE_ONLY_SOME_NODES: Odds = OneIn(3);
const INCLUDE_EACH_NODE: Odds = OneIn(2);
const DEMOTE_INSTEAD_OF_REMOVE: Odds = OneIn(3);

// Clients.
const WRITE_AT_STALE_LEADER: Odds = AllButOneIn(3);
const REQUESTS: Weighted<Requests> =
    &[(Requests::NoWrite, 1), (Requests::UnfinishedWrite, 1), (Requests::WritesAndReads, 6)];
const READS_DURING_CATCH_UP: u64 = 6;
const PROBE_COUNTS: Weighted<u64> = &[(1, 2), (2, 1)];
const SNAPSHOT_AFTER_WRITES: Odds = OneIn(6);
const FINAL_READ_AT_EACH_NODE: Odds = OneIn(2);

/// What goes wrong on the side of the leader. A continuation mostly has one kind, but may have it in several splits.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SplitFault {
    /// The leader is elected, but its entries reach no node.
    LostEntries,
    /// The writes of the leader, or of a partner, are lost at the end of the split.
    ForgetfulLeader,
    ForgetfulPartner,
    /// Before the split, the voters hear a rival in the same term.
    Contest,
    /// The messages of the other side are not lost, but arrive after the split.
    LateOutsiders,
    /// Clients read at a partner while it catches up.
    Reads,
    /// Any of the generators' usual impairments.
    Impairment,
    None,
}

/// How far the clients get before the next split.
#[derive(Clone, Copy)]
enum Requests {
    NoWrite,
    UnfinishedWrite,
    WritesAndReads,
}

/// The state that carries over from one split to the next.
struct Splits<'a> {
    summary: &'a ClusterSummary,
    /// The nodes that may believe they lead, with the latest at the end.
    leaders: Vec<u64>,
    /// The nodes on the leader's side of the last split. It is empty before the first split.
    side: Vec<u64>,
    /// The node that loses its writes at the end of this split.
    forgetful: Option<u64>,
    /// The node that has lost its writes in the last split. It knows as little as those that were outside.
    has_forgotten: Option<u64>,
    changes_members: bool,
}

/// Makes the moves that continue a run of `scenario` from the moment of the `summary`.
pub(super) fn splits<'a>(
    seed: u64,
    system: &'a SystemDescription,
    scenario: &Scenario,
    summary: &ClusterSummary,
) -> Script<'a> {
    let mut script = Script::resuming(seed, system, scenario, summary.starting_point);
    let stalls_disk = script.draw.happens(STALL_DISK_AT_START);
    script.begin_after(summary.starting_point.node, stalls_disk);
    if script.draw.happens(OTHER_MOVES_INSTEAD_OF_SPLITS) {
        script.plot_or_moves(summary.starting_point.node, scenario.disk.files);
    } else {
        script.split_repeatedly(scenario, summary, stalls_disk);
    }
    script.reunite();
    script
}

/// Moves some of the `nodes` behind all others, and otherwise keeps their order.
fn move_to_back(nodes: &mut Vec<u64>, is_moved: impl Fn(&u64) -> bool) {
    let (back, front): (Vec<u64>, Vec<u64>) = nodes.iter().copied().partition(is_moved);
    *nodes = [front, back].concat();
}

impl Script<'_> {
    fn split_repeatedly(&mut self, scenario: &Scenario, summary: &ClusterSummary, stalls_disk: bool) {
        let has_changed =
            scenario.timeline.iter().any(|event| matches!(event.action, Action::ChangeMembership { .. }));
        let odds = if has_changed { CHANGE_MEMBERS_AGAIN } else { CHANGE_MEMBERS };
        let changes_members = self.system.has(Feature::MembershipChanges) && self.draw.happens(odds);
        let mut splits = Splits {
            summary,
            leaders: summary.contenders.clone(),
            side: Vec::new(),
            forgetful: stalls_disk.then_some(summary.starting_point.node),
            has_forgotten: None,
            changes_members,
        };
        let main_fault = self.draw.of(FAULTS);
        let count = self.draw.of(SPLIT_COUNTS);
        // The later splits don't have the main fault, so that they can show what it has done.
        let last_faulty = self.draw.between(1, (count - 1).max(1));
        for number in 1..=count {
            let has_main_fault = number == last_faulty
                || (number < last_faulty && self.draw.happens(MAIN_FAULT_IN_EARLIER_SPLIT));
            let other_fault =
                if self.draw.happens(OTHER_FAULT) { self.draw.of(FAULTS) } else { SplitFault::None };
            self.split(&mut splits, if has_main_fault { main_fault } else { other_fault });
        }
    }

    fn split(&mut self, splits: &mut Splits<'_>, fault: SplitFault) {
        let old = self.leader;
        let leader = self.next_leader(splits);
        let (side, outsiders) = self.side_of(leader, splits);
        splits.has_forgotten = None;
        self.assume_leader_is(leader);
        self.victim = side.iter().copied().find(|node| *node != leader).unwrap_or(self.victim);
        self.schedule.act(Action::Heal {});

        let is_contest = fault == SplitFault::Contest;
        let has_led = splits.leaders.contains(&leader);
        let has_rival = is_contest || self.draw.happens(RIVAL);
        let rival = if has_rival { Some(self.any_rival(&outsiders)) } else { None };
        if is_contest && let Some(rival) = rival {
            self.contest(rival, has_led || splits.leaders.contains(&rival));
        }
        if fault == SplitFault::LateOutsiders {
            for node in &outsiders {
                self.schedule
                    .impair_with_first_supported(&[Impairment::Clog(*node), Impairment::Pause(*node)]);
            }
        } else if !outsiders.is_empty() {
            self.schedule.act(Action::Partition { groups: vec![targets(&side)] });
        }
        let may_skip_election = has_led && fault != SplitFault::LostEntries;
        let is_elected = is_contest || (may_skip_election && self.draw.happens(FORMER_LEADER_SKIPS_ELECTION));
        if is_elected {
            // The fault's own moves don't delay the rest of the split.
            let now = self.schedule.now;
            self.begin_fault(fault);
            self.schedule.now = now;
        } else {
            self.forget_leaders(&side, has_led);
            self.campaign_under_fault(fault, rival);
        }

        // The rival and the leader move to the end of the list. Whoever may lead on the other side is stale.
        splits.leaders.retain(|node| *node != leader && Some(*node) != rival);
        splits.leaders.extend(rival);
        let stale = Vec::from_iter(splits.leaders.iter().copied().filter(|node| outsiders.contains(node)));
        splits.leaders.push(leader);
        if splits.changes_members {
            self.change_members_of(leader, &side);
            if let Some(node) = stale.last()
                && self.draw.happens(STALE_LEADER_CHANGES_MEMBERS)
            {
                self.change_members_of(*node, &outsiders);
            }
        }
        self.ask_both_sides(old, &stale);
        self.release_percent(RELEASED_PERCENT);
        if matches!(fault, SplitFault::LateOutsiders | SplitFault::Impairment) {
            self.wait_up_to_hops(2);
        }
        splits.side = side;
        let forgetful_leader = (fault == SplitFault::ForgetfulLeader).then_some(leader);
        if let Some(node) = splits.forgetful.take().or(forgetful_leader) {
            splits.leaders.retain(|other| *other != node);
            splits.has_forgotten = Some(node);
        }
    }

    fn any_rival(&mut self, outsiders: &[u64]) -> u64 {
        if outsiders.is_empty() { self.victim } else { self.draw.any_of(outsiders) }
    }

    /// Lets the leader campaign against a possible `rival`. The `fault` begins with the first campaign, or during the last one.
    fn campaign_under_fault(&mut self, fault: SplitFault, rival: Option<u64>) {
        let begin = self.schedule.now;
        self.campaigns_with(rival);
        let end = self.schedule.now;
        let stalls_disk = matches!(fault, SplitFault::ForgetfulLeader | SplitFault::ForgetfulPartner);
        if stalls_disk && self.draw.happens(STALL_DURING_LAST_CAMPAIGN) {
            self.schedule.now = end - self.election_time();
            self.wait_up_to_hops(2);
        } else {
            self.schedule.now = begin;
        }
        self.begin_fault(fault);
        self.schedule.now = end;
    }

    /// Mostly draws a node that has not heard the last leader, one that has led, or the one that has broken the rule.
    fn next_leader(&mut self, splits: &Splits<'_>) -> u64 {
        let weight = |node: u64| {
            let is_involved = node == splits.summary.starting_point.node || splits.leaders.contains(&node);
            let was_outside = !splits.side.is_empty() && !splits.side.contains(&node);
            let is_unaware = was_outside || splits.has_forgotten == Some(node);
            let weight = if is_involved {
                6
            } else if self.voters.contains(&node) {
                4
            } else {
                1
            };
            if is_unaware { 4 * weight } else { weight }
        };
        self.draw.of(&Vec::from_iter(splits.summary.by_log.iter().map(|&node| (node, weight(node)))))
    }

    /// Returns the side of `leader`, including itself, and the other side. The leader's partners mostly know as little as possible.
    fn side_of(&mut self, leader: u64, splits: &Splits<'_>) -> (Vec<u64>, Vec<u64>) {
        let mut others = Vec::from_iter(splits.summary.by_log.iter().copied().filter(|node| *node != leader));
        if self.draw.happens(SHUFFLE_PARTNERS) {
            for position in 1..others.len() {
                others.swap(position, self.draw.below(position as u64 + 1) as usize);
            }
        }
        // The partners will be taken from the front.
        if self.draw.happens(PREFER_UNAWARE_PARTNERS) {
            move_to_back(&mut others, |node| splits.side.contains(node));
            move_to_back(&mut others, |node| splits.leaders.contains(node));
        }
        if self.draw.happens(PREFER_VOTERS_AS_PARTNERS) {
            move_to_back(&mut others, |node| !self.voters.contains(node));
        }
        let quorum = self.system.declaration.design.quorums.size(Quorum::Both, self.voters.len());
        let just_enough = quorum.saturating_sub(1);
        let too_few = just_enough.saturating_sub(1);
        let any = self.draw.below(others.len() as u64 + 1) as usize;
        let weight_of_any = if splits.changes_members { 6 } else { 1 };
        let partners = self.draw.of(&[(just_enough, 6), (too_few, 1), (any, weight_of_any)]);
        let outsiders = others.split_off(partners.min(others.len()));
        others.push(leader);
        (others, outsiders)
    }

    fn begin_fault(&mut self, fault: SplitFault) {
        let leader = self.leader;
        let partner = self.victim;
        match fault {
            SplitFault::LostEntries => self.drop_entries_of(leader),
            SplitFault::ForgetfulLeader => self.schedule.impair(Impairment::LoseWrites(leader)),
            SplitFault::ForgetfulPartner => self.schedule.impair(Impairment::LoseWrites(partner)),
            SplitFault::Reads => {
                for _ in 0..READS_DURING_CATCH_UP {
                    self.wait_up_to_hops(3);
                    self.schedule.read(Target::Node(partner), ReadModeName::Follower);
                }
            }
            SplitFault::Impairment => self.impair_at_random(),
            SplitFault::Contest | SplitFault::LateOutsiders | SplitFault::None => {}
        }
    }

    /// Drops the entries that `node` sends. This only works for a Raft, because other systems don't say which messages have entries.
    fn drop_entries_of(&mut self, node: u64) {
        if self.system.shows_raft_state() {
            let entries = Messages { kind: Some(MessageKind::AppendEntries), ..Messages::from(node) };
            self.schedule.impair(Impairment::Drop(entries));
        }
    }

    /// The leader and a `rival` campaign at once. The voters hear the rival later, perhaps after a restart.
    fn contest(&mut self, rival: u64, has_led: bool) {
        let leader = self.leader;
        let nodes = Vec::from_iter(1..=self.scenario.cluster.servers());
        if has_led {
            self.restart(Target::Node(rival));
        }
        self.forget_leaders(&nodes, has_led);
        let wait = self.election_time();
        // After its start, a voter must wait for any lease that it may have granted.
        let abstention = if self.uses_leases() { self.timeouts(1) } else { Span::ZERO };
        self.drop_entries_of(leader);
        let requests = Messages { within: Some(wait), ..Messages::from(rival) };
        let of_kind =
            Messages { kind: self.system.shows_raft_state().then_some(MessageKind::RequestVote), ..requests };
        self.schedule.impair_for(&[Impairment::Hold(of_kind), Impairment::Hold(requests)], wait + abstention);
        let voters = Vec::from_iter(nodes.into_iter().filter(|node| ![leader, rival].contains(node)));
        let voters_lose_writes = self.draw.happens(VOTERS_LOSE_WRITES_IN_CONTEST);
        if voters_lose_writes {
            for &node in &voters {
                self.schedule.impair_for(&[Impairment::LoseWrites(node)], wait);
            }
        }
        self.schedule.act(Action::Campaign(Target::Node(leader)));
        self.schedule.act(Action::Campaign(Target::Node(rival)));
        self.schedule.wait(wait);
        if !voters_lose_writes {
            for &node in &voters {
                self.restart(Target::Node(node));
            }
        }
        self.schedule.act(Action::Sever { between: targets(&[leader]), and: targets(&[rival]) });
        // Both may win, and take a write.
        self.schedule.write(Target::Node(leader));
        self.schedule.wait(abstention + wait);
        self.schedule.write(Target::Node(rival));
        self.schedule.wait(SETTLE_TIME);
        self.release_all_impairments();
    }

    /// Prepares an election among these `nodes`. A voter that has restarted or timed out knows no leader, so it is free to vote. A
    /// leader that `has_led` mostly restarts too, because it would not campaign otherwise.
    fn forget_leaders(&mut self, nodes: &[u64], has_led: bool) {
        let voters_ignore_campaigns = self.followers_ignore_campaigns();
        let has_leases = self.uses_leases();
        let voters_restart = self.draw.happens(RESTART_VOTERS)
            || (voters_ignore_campaigns && self.draw.happens(RESTART_VOTERS_WITH_CHECK_QUORUM));
        for &node in nodes {
            let restarts = if node == self.leader {
                has_led && self.draw.happens(RESTART_FORMER_LEADER)
            } else {
                voters_restart
            };
            if restarts {
                self.restart(Target::Node(node));
            }
        }
        let must_wait =
            has_leases || (voters_ignore_campaigns && !voters_restart) || !self.system.shows_raft_state();
        if must_wait && self.draw.happens(WAIT_FOR_TIMEOUTS) {
            self.wait_one_of(&[self.timeouts(1), self.timeouts(1), self.timeouts(2)]);
        }
    }

    /// The leader campaigns, and a `rival` at the same times. The first attempts may only tell it how far behind its term is.
    fn campaigns_with(&mut self, rival: Option<u64>) {
        for _ in 0..self.draw.of(CAMPAIGN_COUNTS) {
            for node in [self.leader].into_iter().chain(rival) {
                self.schedule.act(Action::Campaign(Target::Node(node)));
            }
            self.schedule.wait(self.election_time());
        }
    }

    fn election_time(&self) -> Span {
        let has_pre_vote = self.scenario.cluster.uses_pre_vote(&self.system.declaration.capabilities);
        if has_pre_vote { LATENCY * 5 } else { LATENCY * 3 }
    }

    /// Asks `leader` for changes that make it independent of the other side, or for any others.
    fn change_members_of(&mut self, leader: u64, side: &[u64]) {
        for _ in 0..self.draw.in_range(CHANGES_PER_SIDE) {
            self.wait_one_of(&[Span::ZERO, LATENCY * 3]);
            if self.draw.happens(CHANGE_ANY_ROLES) {
                self.change_roles(Target::Node(leader));
                continue;
            }
            let keeps_only_leader = self.draw.happens(KEEP_ONLY_LEADER);
            let is_kept = |node: &u64| *node == leader || (!keeps_only_leader && side.contains(node));
            let (mut kept, mut others): (Vec<_>, Vec<_>) =
                (1..=self.scenario.cluster.servers()).partition(is_kept);
            if self.draw.happens(CHANGE_ONLY_SOME_NODES) {
                for nodes in [&mut kept, &mut others] {
                    nodes.retain(|_| self.draw.happens(INCLUDE_EACH_NODE));
                }
            }
            let demotes = self.system.has(Feature::Learners) && self.draw.happens(DEMOTE_INSTEAD_OF_REMOVE);
            if !kept.is_empty() || !others.is_empty() {
                self.schedule.act(Action::ChangeMembership {
                    add: targets(&kept),
                    learn: if demotes { targets(&others) } else { Vec::new() },
                    remove: if demotes { Vec::new() } else { targets(&others) },
                    node: Some(Target::Node(leader)),
                });
            }
        }
    }

    /// Clients write at the leader, and ask the `stale` leaders too. The next split may come in the middle of a write.
    fn ask_both_sides(&mut self, old: u64, stale: &[u64]) {
        for node in stale {
            if self.draw.happens(WRITE_AT_STALE_LEADER) {
                self.schedule.write(Target::Node(*node));
            }
        }
        match self.draw.of(REQUESTS) {
            Requests::NoWrite => self.wait_up_to_hops(4),
            Requests::UnfinishedWrite => {
                self.write_at_leader();
                self.wait_up_to_hops(6);
            }
            Requests::WritesAndReads => {
                for _ in 0..self.draw.of(PROBE_COUNTS) {
                    let reader = if stale.is_empty() { old } else { self.draw.any_of(stale) };
                    self.probe_for_stale_reads(reader);
                }
                if self.system.has(Feature::Snapshots) && self.draw.happens(SNAPSHOT_AFTER_WRITES) {
                    self.perform(Activity::Snapshot);
                }
                self.wait_one_of(&[Span::ZERO, Span::ZERO, SETTLE_TIME, self.heartbeat_round()]);
            }
        }
    }

    /// All nodes reach each other, and clients read at some of them.
    fn reunite(&mut self) {
        self.release_all_impairments();
        self.schedule.act(Action::Heal {});
        self.schedule.write(Target::Node(self.leader));
        self.schedule.wait(self.heartbeat_round());
        for node in 1..=self.scenario.cluster.nodes {
            if self.draw.happens(FINAL_READ_AT_EACH_NODE) {
                self.schedule.read(Target::Node(node), ReadModeName::Follower);
            }
        }
        self.schedule.wait(SETTLE_TIME);
    }
}
