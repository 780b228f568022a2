//! Changes the membership while some nodes learn of the changes late or never. Then either only a quorum survives, whose members may
//! disagree on who has a vote, or the old and the new quorum are separated.

use super::language::draw::Odds::{self, AllButOneIn, Always, Never, OneIn};
use super::language::draw::{Weighted, only};
use super::language::moves::Activity;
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

// The rarer plots.
const DISJOINT_QUORUMS_PLOT: Odds = OneIn(6);
const RESTART_AFTER_CHANGE_PLOT: Odds = OneIn(5);
const SPLIT_JOINT_CONFIGURATION_PLOT: Odds = OneIn(12);

// The cluster of the usual plot.
const NODES: Weighted<u64> = &[(2, 1), (3, 5), (4, 4), (5, 1)];
const FORCE_CHECK_QUORUM: Odds = OneIn(2);
const FORCE_LEARNER: Odds = OneIn(3);
const VOTER_AS_VICTIM: Odds = OneIn(2);

// The changes.
const CHANGES: Weighted<u64> = &[(1, 3), (2, 2), (3, 2)];
const ASK_FOR_LAST_CHANGE_ONCE: Odds = OneIn(2);
const MISS_ENTRY_OF_CHANGE: Odds = AllButOneIn(3);
const WAIT_FOR_TERM_TO_RISE: Odds = OneIn(2);
const OBSTACLES: Weighted<Obstacle> =
    &[(Obstacle::IsolatedVictim, 2), (Obstacle::DroppedEntries, 1), (Obstacle::AnyImpairment, 1)];
const OBSTACLES_TO_LAST_CHANGE: Weighted<Obstacle> =
    &[(Obstacle::LimitedReach, 1), (Obstacle::ImpairedDisk, 1), (Obstacle::IsolatedLeader, 2)];

// After the changes.
const VICTIM_CAMPAIGNS_ALONE: Odds = OneIn(3);
const CAMPAIGNS_ALONE: u64 = 10;
const DISTURBANCE_COUNTS: RangeInclusive<u64> = 0..=2;
const DISTURBANCES: Weighted<Disturbance> = &[
    (Disturbance::LeaderRestart, 2),
    (Disturbance::Campaign, 1),
    (Disturbance::Pause, 1),
    (Disturbance::AnyActivity, 2),
];
const RECOVER_EARLY: Odds = OneIn(4);

// A restart after a change.
const MOSTLY_EVEN_NODES: Weighted<u64> = &[(2, 2), (3, 1), (4, 2)];
const ONLY_LEADER_STORES_CHANGE: Odds = OneIn(2);

// Disjoint quorums.
/// The two of the five nodes that join or leave.
const CHANGED_NODES: [u64; 2] = [4, 5];
const GROW_INSTEAD_OF_SHRINK: Odds = AllButOneIn(3);
const OBSTRUCT_INSTEAD_OF_ISOLATE: Odds = OneIn(3);
const VICTIM_LEARNS_ONLY_PART: Odds = AllButOneIn(4);
const ANY_DISK_FAULT: Odds = OneIn(3);

/// How nodes come to miss a change.
#[derive(Clone, Copy)]
enum Obstacle {
    IsolatedVictim,
    DroppedEntries,
    AnyImpairment,
    LimitedReach,
    ImpairedDisk,
    IsolatedLeader,
}

/// The nodes that miss a change. All followers may miss the last one, because no later change depends on it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Affected {
    MostlyVictim,
    AnyNodes,
}

#[derive(Clone, Copy)]
enum Disturbance {
    LeaderRestart,
    Campaign,
    Pause,
    AnyActivity,
}

pub(super) fn write(script: &mut Script<'_>) {
    let system = script.system;
    if system.has(Feature::MembershipChanges)
        && (3..=5).all(|voters| system.declaration.supports_voters(voters))
        && script.draw.happens(DISJOINT_QUORUMS_PLOT)
    {
        return disjoint_quorums(script);
    }
    if script.chooses_variation(RESTART_AFTER_CHANGE_PLOT) {
        return restart_after_change(script);
    }
    if system.has(Feature::Learners)
        && (3..=4).all(|voters| system.declaration.supports_voters(voters))
        && script.chooses_variation(SPLIT_JOINT_CONFIGURATION_PLOT)
    {
        return split_joint_configuration(script);
    }
    choose_cluster(script);
    script.start_first_election();
    script.schedule.wait(SETTLE_TIME * 2);
    make_changes(script);
    disturb_after_changes(script);
}

fn choose_cluster(script: &mut Script<'_>) {
    let system = script.system;
    let nodes = script.draw.of(NODES);
    script.cluster_of(nodes, SHORT_TIMEOUT);
    script.scenario.cluster.check_quorum |= script.draw.happens(FORCE_CHECK_QUORUM);
    if nodes == 3
        && system.has(Feature::Learners)
        && system.min_voters() < nodes
        && script.draw.happens(FORCE_LEARNER)
    {
        script.choose(&[Learner(Always)]);
    }
    if script.scenario.cluster.learners.is_empty() && system.has(Feature::MembershipChanges) && nodes < 5 {
        let weight_of_spare = if nodes < 4 { 3 } else { 1 };
        script.choose(&[Spares(&[(0, 1), (1, weight_of_spare)])]);
    }
    script.choose_victim_and_speeds();
    if 1 < script.voters.len() && script.draw.happens(VOTER_AS_VICTIM) {
        let followers = &script.voters[1..];
        script.victim = script.draw.any_of(followers);
    }
    script.choose(&[SurvivingQuorum(AllButOneIn(4).only_if(system.has(Feature::MinorityDown)))]);
}

/// Makes a few changes in a row. The victim misses either all of them, or only the last.
fn make_changes(script: &mut Script<'_>) {
    let changes = script.draw.count_of(CHANGES);
    let first_missed = script.draw.of(&[(0, 2), (changes - 1, 1)]);
    for number in 0..changes {
        let is_last = number + 1 == changes;
        let asks_once = is_last && script.draw.happens(ASK_FOR_LAST_CHANGE_ONCE);
        // The victim misses either the entry itself, or only that it is committed.
        let misses_entry = script.draw.happens(MISS_ENTRY_OF_CHANGE);
        let affected = if is_last { Affected::AnyNodes } else { Affected::MostlyVictim };
        if number == first_missed && misses_entry {
            script.obstruct_replication(affected);
        }
        let has_missed_earlier_change = first_missed < number;
        if is_last
            && has_missed_earlier_change
            && !script.scenario.cluster.pre_vote
            && script.draw.happens(WAIT_FOR_TERM_TO_RISE)
        {
            // Let the victim campaign alone for a while, so that its term rises far above the others.
            script.schedule.wait(script.timeouts(8));
        }
        let voters_before = script.voters.len();
        if asks_once {
            script.ask_once_to_change_a_vote();
        } else {
            script.keep_asking_to_change_a_vote();
        }
        if number == first_missed && !misses_entry {
            script.wait_up_to_hops(2);
            script.obstruct_replication(affected);
        }
        // An operator retries once per timeout. A new voter takes two changes, and a removed leader takes an election.
        let adds_voter = voters_before < script.voters.len();
        let removes_leader = !script.voters.contains(&script.leader);
        let steps = 1 + u64::from(adds_voter) + u64::from(removes_leader);
        let time_to_finish = script.timeouts(steps) + SETTLE_TIME;
        if is_last {
            script.wait_one_of(&[Span::millis(3), SETTLE_TIME, time_to_finish]);
        } else {
            script.schedule.wait(time_to_finish);
        }
    }
}

/// Adds elections, restarts and pauses, while the nodes may still disagree on the configuration.
fn disturb_after_changes(script: &mut Script<'_>) {
    if script.chooses_variation(VICTIM_CAMPAIGNS_ALONE) {
        script.campaign_alone();
    }
    for _ in 0..script.draw.in_range(DISTURBANCE_COUNTS) {
        match script.draw.of(DISTURBANCES) {
            Disturbance::LeaderRestart => script.restart(Target::Node(script.leader)),
            Disturbance::Campaign => script.perform(Activity::Campaign),
            Disturbance::Pause => {
                let node = script.any_node();
                script.schedule.impair(Impairment::Pause(node));
                script.schedule.wait(script.timeouts(3));
            }
            Disturbance::AnyActivity => script.random_activities(1..=1),
        }
    }
    if script.draw.happens(RECOVER_EARLY) {
        script.release_and_recover();
    }
}

/// Makes one change, which either completes or is stored only by the leader. Then nodes restart, and must tell from their disks who
/// has a vote. The cluster mostly has an even size, because then the loss of a voter changes the size of a quorum.
fn restart_after_change(script: &mut Script<'_>) {
    let nodes = script.draw.of(MOSTLY_EVEN_NODES);
    script.cluster_of(nodes, SHORT_TIMEOUT);
    script.choose_victim_and_speeds();
    script.choose(&[SurvivingQuorum(AllButOneIn(4))]);
    script.start_first_election();
    script.wait_until_settled();
    let leader = script.leader;
    if script.draw.happens(ONLY_LEADER_STORES_CHANGE) {
        script.schedule.impair(Impairment::isolation_of(leader));
        script.ask_once_to_change_a_vote();
        script.schedule.wait(SETTLE_TIME);
    } else {
        script.keep_asking_to_change_a_vote();
        script.schedule.wait(script.timeouts(3));
    }
    let node = script.draw.any_of(&[Target::Node(leader), Target::All]);
    script.restart(node);
}

/// A learner replaces a voter in one change, which needs a joint configuration. While that is in force, the leader keeps a
/// majority of only one of its halves, so it may neither commit, nor answer a read, nor extend its lease.
fn split_joint_configuration(script: &mut Script<'_>) {
    // The plot needs exactly these members.
    script.disable_variations();
    script.cluster_of(4, SHORT_TIMEOUT);
    script.choose(&[Learner(Always), CheckQuorum(AllButOneIn(4)), Leases(AllButOneIn(3))]);
    script.choose_victim_and_speeds();
    script.start_first_election();
    script.wait_until_settled();
    let leader = script.leader;
    let staying = 2;
    let leaving = 3;
    let joining = 4;
    let add = vec![Target::Node(joining)];
    let remove = vec![Target::Node(leaving)];
    script.schedule.act(Action::ChangeMembership {
        add,
        learn: Vec::new(),
        remove,
        node: Some(Target::Node(leader)),
    });
    // The wait is random, because some systems switch to a configuration when they append it, and others when they apply it.
    script.wait_up_to_hops(3);
    let partner = script.draw.of(&[(joining, 2), (leaving, 1)]);
    script.schedule.impair(Impairment::Separate(leader, partner));
    script.victim = partner;
    script.schedule.wait(SETTLE_TIME);
    script.traffic(1..=3);
    script.wait_one_of(&[script.heartbeat_round(), script.timeouts(2)]);
    script.wait_for_election(staying);
    script.probe_for_stale_reads(leader);
}

/// The cluster grows from three voters to five, or shrinks from five to three, while the victim is away. It may learn a part of
/// that. Then it campaigns among a majority of the first voters, while the others take a write.
fn disjoint_quorums(script: &mut Script<'_>) {
    let system = script.system;
    // The plot needs exactly these members.
    script.disable_variations();
    let grows = script.draw.happens(GROW_INSTEAD_OF_SHRINK);
    script.cluster_of(5, LONG_TIMEOUT);
    script.choose(&[Learner(Never), CheckQuorum(Never), Leases(Never)]);
    // The victim must catch up in few writes, and its voters have just heard the leader.
    script.choose(&[BatchEntries(&[(64, 7), (1, 1)]), PreVote(OneIn(8))]);
    if grows && system.has(Feature::Learners) {
        script.scenario.cluster.learners = CHANGED_NODES.to_vec();
    } else if grows {
        script.choose(&[Nodes(&only(3)), Spares(&only(2))]);
    }
    script.choose_victim_and_speeds();
    // These nodes are a majority of the first voters, but a minority of the last.
    let old_quorum = if grows { &[2, 3][..] } else { &[3, 4, 5] };
    let victim = old_quorum[0];
    script.victim = victim;
    script.start_first_election();
    script.wait_until_settled();
    if script.draw.happens(OBSTRUCT_INSTEAD_OF_ISOLATE) {
        script.obstruct_replication(Affected::MostlyVictim)
    } else {
        script.isolate_victim()
    }
    for node in CHANGED_NODES {
        let changed = vec![Target::Node(node)];
        let asked = Some(Target::Node(script.leader));
        let change = |add, remove| Action::ChangeMembership { add, learn: vec![], remove, node: asked };
        script.schedule.act(if grows { change(changed, vec![]) } else { change(vec![], changed) });
        script.wait_one_of(&[SETTLE_TIME, SETTLE_TIME, script.heartbeat_round()]);
    }
    script.release_all_impairments();
    if script.draw.happens(VICTIM_LEARNS_ONLY_PART) {
        if script.draw.happens(ANY_DISK_FAULT) {
            script.impair_disk(victim)
        } else {
            script.schedule.impair(Impairment::LoseWrites(victim))
        }
        script.schedule.wait(script.heartbeat_round());
        script.release_all_impairments();
    }
    // Separate the old quorum from the other nodes.
    for from in 1..=5 {
        for to in 1..=5 {
            if old_quorum.contains(&from) != old_quorum.contains(&to) {
                script.schedule.impair(Impairment::Drop(Messages::of_link(from, to)));
            }
        }
    }
    script.write_at_leader();
    script.wait_one_of(&[Span::ZERO, SETTLE_TIME]);
    let old = script.leader;
    script.wait_for_election(victim);
    script.probe_for_stale_reads(old);
}

impl Script<'_> {
    /// Keeps the leader's next entries from the `affected` nodes.
    fn obstruct_replication(&mut self, affected: Affected) {
        let leader = self.leader;
        let victim = self.victim;
        let mut obstacles = OBSTACLES.to_vec();
        if affected == Affected::AnyNodes {
            obstacles.extend(OBSTACLES_TO_LAST_CHANGE);
        }
        match self.draw.of(&obstacles) {
            Obstacle::IsolatedVictim => self.isolate_victim(),
            Obstacle::DroppedEntries => {
                self.schedule.impair(Impairment::Drop(Messages::of_link(leader, victim)))
            }
            Obstacle::AnyImpairment => self.impair_at_random(),
            Obstacle::LimitedReach => self.limit_reach_of_leader(),
            Obstacle::ImpairedDisk => self.impair_disk(victim),
            Obstacle::IsolatedLeader => self.schedule.impair(Impairment::isolation_of(leader)),
        }
    }

    /// The victim misses a write and campaigns alone, so that its term rises far above the others.
    fn campaign_alone(&mut self) {
        self.isolate_victim();
        self.write_at_leader();
        for _ in 0..self.draw.rarely_stretch(CAMPAIGNS_ALONE) {
            self.perform(Activity::Campaign);
            self.schedule.wait(Span::millis(3));
        }
    }
}
