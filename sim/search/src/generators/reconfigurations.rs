//! Changes of the membership, of which some nodes learn late or never. Then only a quorum survives, whose members may disagree
//! on who has a vote, or the old and the new quorum are separated.

use super::language::draw::Odds::{AllButOneIn, Always, Never, OneIn};
use super::language::moves::Act;
use super::language::schedule::{Impairment, Messages};
use super::language::script::{ROUNDS, Script};
use super::language::settings::Setting::*;
use crate::base::capabilities::Feature;
use crate::base::time::Span;
use crate::scenarios::model::Action;
use crate::scenarios::scalar::Target;

pub(super) fn write(script: &mut Script<'_>) {
    let system = script.system;
    if system.has(Feature::MembershipChanges)
        && (3..=5).all(|voters| system.declaration.supports_voters(voters))
        && script.draw.one_in(6)
    {
        return disjoint_quorums(script);
    }
    if script.varies(5) {
        return restart_after_change(script);
    }
    if system.has(Feature::Learners)
        && (3..=4).all(|voters| system.declaration.supports_voters(voters))
        && script.varies(12)
    {
        return split_joint_configuration(script);
    }
    let nodes = script.draw.of(&[(2, 1), (3, 5), (4, 4), (5, 1)]);
    script.cluster_of(nodes, 100);
    script.scenario.cluster.check_quorum |= script.draw.one_in(2);
    if nodes == 3 && system.has(Feature::Learners) && system.min_voters() < nodes && script.draw.one_in(3) {
        script.choose(&[Learner(Always)]);
    }
    if script.scenario.cluster.learners.is_empty() && system.has(Feature::MembershipChanges) && nodes < 5 {
        script.choose(&[Spares(&[(0, 1), (1, if nodes < 4 { 3 } else { 1 })])]);
    }
    script.prepare_moves();
    if 1 < script.voters.len() && script.draw.one_in(2) {
        script.victim = script.draw.any_of(&script.voters[1..]);
    }
    script.choose(&[SurvivingQuorum(AllButOneIn(4).only_if(system.has(Feature::MinorityDown)))]);
    script.start();
    script.schedule.wait(Span(2 * ROUNDS.0));
    let changes = script.draw.count_of(&[(1, 3), (2, 2), (3, 2)]);
    let missed_from = script.draw.of(&[(0, 2), (changes - 1, 1)]);
    for number in 0..changes {
        let is_last = number + 1 == changes;
        let once = is_last && script.draw.one_in(2);
        // An entry may be missed, or only that it is committed.
        let misses_entry = !script.draw.one_in(3);
        if number == missed_from && misses_entry {
            script.cut_off(is_last);
        }
        if is_last && missed_from < number && !script.scenario.cluster.pre_vote && script.draw.one_in(2) {
            // The term of a node that campaigns alone rises far above the others.
            script.schedule.wait(script.timeouts(8));
        }
        let voters = script.voters.len();
        script.change_membership(once);
        if number == missed_from && !misses_entry {
            script.wait_up_to(2);
            script.cut_off(is_last);
        }
        // An operator looks once per timeout. A new voter takes two changes, and a removed leader an election.
        let steps =
            1 + u64::from(voters < script.voters.len()) + u64::from(!script.voters.contains(&script.leader));
        let done = Span(script.timeouts(steps).0 + ROUNDS.0);
        if is_last {
            script.wait_one_of(&[Span::millis(3), ROUNDS, done])
        } else {
            script.schedule.wait(done)
        }
    }
    disturb_after_changes(script);
}

/// Elections, restarts and pauses, while the nodes may still disagree on the configuration.
fn disturb_after_changes(script: &mut Script<'_>) {
    if script.varies(3) {
        script.campaign_alone();
    }
    for _ in 0..script.draw.below(3) {
        match script.draw.below(6) {
            0 | 1 => script.restart(Target::Node(script.leader)),
            2 => script.act(Act::Campaign),
            3 => {
                let node = script.any_node();
                script.schedule.impair(&[Impairment::Pause(node)]);
                script.schedule.wait(script.timeouts(3));
            }
            _ => script.acts(1, 1),
        }
    }
    if script.draw.one_in(4) {
        script.recover();
    }
}

/// One change, which only the leader stores, or which is complete. Then nodes restart, and must tell from their disks who has
/// a vote. In a cluster of even size, the loss of a voter changes the size of a quorum.
fn restart_after_change(script: &mut Script<'_>) {
    let nodes = script.draw.of(&[(2, 2), (3, 1), (4, 2)]);
    script.cluster_of(nodes, 100);
    script.prepare_moves();
    script.choose(&[SurvivingQuorum(AllButOneIn(4))]);
    script.start();
    script.settle();
    let (leader, is_alone) = (script.leader, script.draw.one_in(2));
    if is_alone {
        script.schedule.impair(&[Impairment::Separate(leader, leader)]);
    }
    script.change_membership(is_alone);
    script.schedule.wait(if is_alone { ROUNDS } else { script.timeouts(3) });
    let node = script.draw.any_of(&[Target::Node(leader), Target::All]);
    script.restart(node);
}

/// A learner replaces a voter in one change, which needs a joint configuration. While that is in force, the leader keeps a
/// majority of only one of its halves, so it may neither commit, nor answer a read, nor extend its lease.
fn split_joint_configuration(script: &mut Script<'_>) {
    // The plot needs exactly these members.
    script.variations = None;
    script.cluster_of(4, 100);
    script.choose(&[Learner(Always), CheckQuorum(AllButOneIn(4)), Leases(AllButOneIn(3))]);
    script.prepare_moves();
    script.start();
    script.settle();
    let leader = script.leader;
    let [staying, leaving, joining] = [2, 3, 4];
    let add = vec![Target::Node(joining)];
    let remove = vec![Target::Node(leaving)];
    script.schedule.act(Action::ChangeMembership {
        add,
        learn: Vec::new(),
        remove,
        node: Some(Target::Node(leader)),
    });
    // Some systems switch to a configuration when they append it, and others when they apply it.
    script.wait_up_to(3);
    let partner = script.draw.of(&[(joining, 2), (leaving, 1)]);
    script.schedule.impair(&[Impairment::Separate(leader, partner)]);
    script.victim = partner;
    script.schedule.wait(ROUNDS);
    script.traffic(1, 3);
    script.wait_one_of(&[script.heartbeat(), script.timeouts(2)]);
    script.wait_for_election(staying);
    script.probe(leader);
}

/// The cluster grows from three voters to five, or shrinks from five to three, while the victim is away. It may learn a part of
/// that. Then it campaigns among a majority of the first voters, while the others take a write.
fn disjoint_quorums(script: &mut Script<'_>) {
    let system = script.system;
    // The plot needs exactly these members.
    script.variations = None;
    let grows = !script.draw.one_in(3);
    script.cluster_of(5, 600);
    script.choose(&[Learner(Never), CheckQuorum(Never), Leases(Never)]);
    // The victim must catch up in few writes, and its voters have just heard the leader.
    script.choose(&[BatchEntries(&[(64, 7), (1, 1)]), PreVote(OneIn(8))]);
    match (grows, system.has(Feature::Learners)) {
        (true, true) => script.scenario.cluster.learners = vec![4, 5],
        (true, false) => script.choose(&[Nodes(&[(3, 1)]), Spares(&[(2, 1)])]),
        (false, _) => {}
    }
    script.prepare_moves();
    let old_quorum = if grows { &[2, 3][..] } else { &[3, 4, 5] };
    let victim = old_quorum[0];
    script.victim = victim;
    script.start();
    script.settle();
    if script.draw.one_in(3) {
        script.cut_off(false)
    } else {
        script.isolate_victim()
    }
    for node in [4, 5] {
        let changed = vec![Target::Node(node)];
        let (add, remove) = if grows { (changed, Vec::new()) } else { (Vec::new(), changed) };
        let node = Some(Target::Node(script.leader));
        script.schedule.act(Action::ChangeMembership { add, learn: Vec::new(), remove, node });
        script.wait_one_of(&[ROUNDS, ROUNDS, script.heartbeat()]);
    }
    script.release(100);
    if !script.draw.one_in(4) {
        if script.draw.one_in(3) {
            script.impair_disk(victim)
        } else {
            script.schedule.impair(&[Impairment::LoseWrites(victim)])
        }
        script.schedule.wait(script.heartbeat());
        script.release(100);
    }
    for (from, to) in (1..=5).flat_map(|from| (1..=5).map(move |to| (from, to))) {
        if old_quorum.contains(&from) != old_quorum.contains(&to) {
            script.schedule.impair(&[Impairment::Drop(Messages::of_link(from, to))]);
        }
    }
    script.write();
    script.wait_one_of(&[Span::ZERO, ROUNDS]);
    let old = script.leader;
    script.wait_for_election(victim);
    script.probe(old);
}

impl Script<'_> {
    /// The victim, or before the last change perhaps all nodes but the leader, no longer learn of its entries.
    fn cut_off(&mut self, is_last: bool) {
        let (leader, victim) = (self.leader, self.victim);
        match self.draw.below(if is_last { 8 } else { 4 }) {
            0 | 1 => self.isolate_victim(),
            2 => self.schedule.impair(&[Impairment::Drop(Messages::of_link(leader, victim))]),
            3 => self.impair(),
            4 => self.limit_reach(),
            5 => self.impair_disk(victim),
            _ => self.schedule.impair(&[Impairment::Separate(leader, leader)]),
        }
    }

    /// The victim misses a write and campaigns alone, so that its term rises far above the others.
    fn campaign_alone(&mut self) {
        self.isolate_victim();
        self.write();
        for _ in 0..self.draw.stretched(10) {
            self.act(Act::Campaign);
            self.schedule.wait(Span::millis(3));
        }
    }
}
