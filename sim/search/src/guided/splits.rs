//! Moves that put a cluster to the test after a node has broken a rule, or has done something rare.
//!
//! Most rules make sure that a later quorum knows what an earlier one has decided. So the cluster is split again and again,
//! mostly with a bare quorum on one side. Its members may restart, one of them campaigns, and clients ask both sides. The
//! first split comes at once, before any message or sync can repair what the node has done.

use super::danger::Danger;
use crate::base::capabilities::Feature;
use crate::base::quorums::Quorum;
use crate::base::time::Span;
use crate::generators::language::moves::Act;
use crate::generators::language::schedule::{Impairment, Messages};
use crate::generators::language::script::{LATENCY, ROUNDS, Script};
use crate::interface::replica::MessageKind;
use crate::scenarios::model::{Action, ReadModeName};
use crate::scenarios::scalar::{Target, targets};
use crate::scenarios::{Scenario, SystemDescription};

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
    /// Any that the generators know.
    Impairment,
    None,
}

const FAULTS: [(SplitFault, u32); 8] = [
    (SplitFault::LostEntries, 3),
    (SplitFault::ForgetfulLeader, 1),
    (SplitFault::ForgetfulPartner, 1),
    (SplitFault::Contest, 2),
    (SplitFault::LateOutsiders, 2),
    (SplitFault::Reads, 1),
    (SplitFault::Impairment, 1),
    (SplitFault::None, 3),
];

/// What the splits of one continuation share.
struct Splits<'a> {
    danger: &'a Danger,
    /// The nodes that may take themselves for leaders, the latest last.
    leaders: Vec<u64>,
    /// The side of the last split; empty before the first.
    side: Vec<u64>,
    /// The node that loses its writes at the end of this split.
    forgetful: Option<u64>,
    /// The node that has lost its writes in the last split. It knows as little as those that were outside.
    has_forgotten: Option<u64>,
    changes_members: bool,
}

/// Moves for a run of `scenario`, from the moment of the `danger` on.
pub(super) fn splits<'a>(
    seed: u64,
    system: &'a SystemDescription,
    scenario: &Scenario,
    danger: &Danger,
) -> Script<'a> {
    let mut script = Script::within(seed, system, scenario, danger.aim);
    let stalls = script.draw.one_in(4);
    script.begin_after(danger.aim.node, stalls);
    if script.draw.one_in(6) {
        script.plot_or_moves(danger.aim.node, scenario.disk.files);
    } else {
        let has_changed =
            scenario.timeline.iter().any(|event| matches!(event.action, Action::ChangeMembership { .. }));
        let changes_members =
            system.has(Feature::MembershipChanges) && script.draw.one_in(if has_changed { 2 } else { 12 });
        let (leaders, forgetful) = (danger.contenders.clone(), stalls.then_some(danger.aim.node));
        let mut splits =
            Splits { danger, leaders, side: Vec::new(), forgetful, has_forgotten: None, changes_members };
        let (fault, count) = (script.draw.of(&FAULTS), script.draw.of(&[(1, 2), (2, 4), (3, 4), (4, 2)]));
        // The splits without a fault show what it has done.
        let faulty = script.draw.between(1, (count - 1).max(1));
        for number in 0..count {
            let has_fault = number < faulty && (number + 1 == faulty || !script.draw.one_in(3));
            let other = if script.draw.one_in(4) { script.draw.of(&FAULTS) } else { SplitFault::None };
            script.split(&mut splits, if has_fault { fault } else { other });
        }
    }
    script.reunite();
    script
}

impl Script<'_> {
    fn split(&mut self, splits: &mut Splits<'_>, fault: SplitFault) {
        let (old, leader) = (self.leader, self.next_leader(splits));
        let (side, outsiders) = self.side_of(leader, splits);
        splits.has_forgotten = None;
        self.make_leader(leader);
        self.victim = side.iter().copied().find(|node| *node != leader).unwrap_or(self.victim);
        self.schedule.act(Action::Heal {});
        let has_rival = fault == SplitFault::Contest || self.draw.one_in(3);
        let rival =
            has_rival.then(|| if outsiders.is_empty() { self.victim } else { self.draw.any_of(&outsiders) });
        if let Some(rival) = rival.filter(|_| fault == SplitFault::Contest) {
            self.contest(rival, splits.leaders.contains(&leader) || splits.leaders.contains(&rival));
        }
        if fault == SplitFault::LateOutsiders {
            for node in &outsiders {
                self.schedule.impair(&[Impairment::Clog(*node), Impairment::Pause(*node)]);
            }
        } else if !outsiders.is_empty() {
            self.schedule.act(Action::Partition { groups: vec![targets(&side)] });
        }
        let has_led = splits.leaders.contains(&leader);
        let is_elected = fault == SplitFault::Contest
            || has_led && fault != SplitFault::LostEntries && self.draw.one_in(2);
        if !is_elected {
            self.forget_leaders(&side, has_led);
        }
        let begin = self.schedule.now;
        if !is_elected {
            self.campaigns_with(rival);
        }
        let end = std::mem::replace(&mut self.schedule.now, begin);
        if !is_elected
            && matches!(fault, SplitFault::ForgetfulLeader | SplitFault::ForgetfulPartner)
            && self.draw.one_in(2)
        {
            // The disk stalls in the middle of the last campaign.
            self.schedule.now = Span(end.0 - self.election_time().0);
            self.wait_up_to(2);
        }
        self.begin_fault(fault);
        self.schedule.now = end;
        splits.leaders.retain(|node| *node != leader && Some(*node) != rival);
        splits.leaders.extend(rival);
        let stale = Vec::from_iter(splits.leaders.iter().copied().filter(|node| outsiders.contains(node)));
        splits.leaders.push(leader);
        if splits.changes_members {
            self.change_members_of(leader, &side);
            if let Some(node) = stale.last().filter(|_| self.draw.one_in(2)) {
                self.change_members_of(*node, &outsiders);
            }
        }
        self.ask_both_sides(old, &stale);
        self.release(90);
        if matches!(fault, SplitFault::LateOutsiders | SplitFault::Impairment) {
            self.wait_up_to(2);
        }
        splits.side = side;
        if let Some(node) =
            splits.forgetful.take().or((fault == SplitFault::ForgetfulLeader).then_some(leader))
        {
            splits.leaders.retain(|other| *other != node);
            splits.has_forgotten = Some(node);
        }
    }

    /// Mostly a node that has not heard the last leader, one that has led, or the one that has broken the rule.
    fn next_leader(&mut self, splits: &Splits<'_>) -> u64 {
        let weight = |node: &u64| {
            let is_involved = *node == splits.danger.aim.node || splits.leaders.contains(node);
            let is_member = is_involved || self.voters.contains(node);
            let is_unaware =
                !splits.side.is_empty() && !splits.side.contains(node) || splits.has_forgotten == Some(*node);
            (
                *node,
                (if is_member { 4 } else { 1 } + 2 * u32::from(is_involved)) * if is_unaware { 4 } else { 1 },
            )
        };
        self.draw.of(&Vec::from_iter(splits.danger.by_log.iter().map(weight)))
    }

    /// The nodes that `leader` reaches, with itself, and the others. Its partners mostly know as little as possible.
    fn side_of(&mut self, leader: u64, splits: &Splits<'_>) -> (Vec<u64>, Vec<u64>) {
        let mut others = Vec::from_iter(splits.danger.by_log.iter().copied().filter(|node| *node != leader));
        if self.draw.one_in(2) {
            for position in 1..others.len() {
                others.swap(position, self.draw.below(position as u64 + 1) as usize);
            }
        }
        let mut move_back = |is_behind: &dyn Fn(&u64) -> bool| {
            let (back, front): (Vec<_>, Vec<_>) = others.iter().partition(|node| is_behind(node));
            others = [front, back].concat();
        };
        if !self.draw.one_in(4) {
            move_back(&|node| splits.side.contains(node));
            move_back(&|node| splits.leaders.contains(node));
        }
        if !self.draw.one_in(3) {
            move_back(&|node| !self.voters.contains(node));
        }
        let bare =
            self.system.declaration.design.quorums.size(Quorum::Both, self.voters.len()).saturating_sub(1);
        let any = self.draw.below(others.len() as u64 + 1) as usize;
        let of_any = if splits.changes_members { 6 } else { 1 };
        let partners = self.draw.of(&[(bare, 6), (bare.saturating_sub(1), 1), (any, of_any)]);
        let outsiders = others.split_off(partners.min(others.len()));
        others.push(leader);
        (others, outsiders)
    }

    fn begin_fault(&mut self, fault: SplitFault) {
        let (leader, partner) = (self.leader, self.victim);
        match fault {
            SplitFault::LostEntries => self.drop_entries_of(leader),
            SplitFault::ForgetfulLeader => self.schedule.impair(&[Impairment::LoseWrites(leader)]),
            SplitFault::ForgetfulPartner => self.schedule.impair(&[Impairment::LoseWrites(partner)]),
            SplitFault::Reads => {
                for _ in 0..6 {
                    self.wait_up_to(3);
                    self.schedule.read(Target::Node(partner), ReadModeName::Follower);
                }
            }
            SplitFault::Impairment => self.impair(),
            SplitFault::Contest | SplitFault::LateOutsiders | SplitFault::None => {}
        }
    }

    /// Only a Raft says which messages have entries.
    fn drop_entries_of(&mut self, node: u64) {
        if self.system.shows_raft_state() {
            let entries = Messages { kind: Some(MessageKind::AppendEntries), ..Messages::from(node) };
            self.schedule.impair(&[Impairment::Drop(entries)]);
        }
    }

    /// The leader and a `rival` campaign at once. The voters hear the rival later, perhaps after a restart.
    fn contest(&mut self, rival: u64, has_led: bool) {
        let (leader, nodes) = (self.leader, Vec::from_iter(1..=self.scenario.cluster.servers()));
        if has_led {
            self.restart(Target::Node(rival));
        }
        self.forget_leaders(&nodes, has_led);
        let wait = self.election_time();
        // After its start, a voter must wait for any lease that it may have granted.
        let abstention =
            if self.scenario.cluster.lease_drift.is_some() { self.timeouts(1) } else { Span::ZERO };
        self.drop_entries_of(leader);
        let requests = Messages { within: Some(wait), ..Messages::from(rival) };
        let of_kind =
            Messages { kind: self.system.shows_raft_state().then_some(MessageKind::RequestVote), ..requests };
        self.schedule.impair_for(
            &[Impairment::Hold(of_kind), Impairment::Hold(requests)],
            Span(wait.0 + abstention.0),
        );
        let voters = Vec::from_iter(nodes.into_iter().filter(|node| ![leader, rival].contains(node)));
        let is_forgetful = self.draw.one_in(2);
        for node in voters.iter().filter(|_| is_forgetful) {
            self.schedule.impair_for(&[Impairment::LoseWrites(*node)], wait);
        }
        [leader, rival].into_iter().for_each(|node| self.schedule.act(Action::Campaign(Target::Node(node))));
        self.schedule.wait(wait);
        voters.iter().filter(|_| !is_forgetful).for_each(|node| self.restart(Target::Node(*node)));
        self.schedule.act(Action::Sever { between: targets(&[leader]), and: targets(&[rival]) });
        // Both may win, and take a write.
        self.schedule.write(Target::Node(leader));
        self.schedule.wait(Span(abstention.0 + wait.0));
        self.schedule.write(Target::Node(rival));
        self.schedule.wait(ROUNDS);
        self.release(100);
    }

    /// Prepares an election among these `nodes`. After a restart or a timeout, a voter is loyal to no leader. A leader that
    /// `has_led` restarts, because it would not campaign.
    fn forget_leaders(&mut self, nodes: &[u64], has_led: bool) {
        let cluster = &self.scenario.cluster;
        let (are_loyal, has_leases) =
            (cluster.uses_check_quorum(&self.system.declaration.capabilities), cluster.lease_drift.is_some());
        let voters_restart = self.draw.one_in(2) || are_loyal && !self.draw.one_in(4);
        for node in nodes {
            if if *node == self.leader { has_led && !self.draw.one_in(6) } else { voters_restart } {
                self.restart(Target::Node(*node));
            }
        }
        let must_wait = has_leases || are_loyal && !voters_restart || !self.system.shows_raft_state();
        if must_wait && !self.draw.one_in(3) {
            self.wait_one_of(&[self.timeouts(1), self.timeouts(1), self.timeouts(2)]);
        }
    }

    /// The leader campaigns, and a `rival` at the same times. The first attempts may only tell it how far behind its term is.
    fn campaigns_with(&mut self, rival: Option<u64>) {
        for _ in 0..self.draw.of(&[(1, 2), (2, 3), (3, 1)]) {
            for node in [self.leader].into_iter().chain(rival) {
                self.schedule.act(Action::Campaign(Target::Node(node)));
            }
            self.schedule.wait(self.election_time());
        }
    }

    fn election_time(&self) -> Span {
        let has_pre_vote = self.scenario.cluster.uses_pre_vote(&self.system.declaration.capabilities);
        Span(if has_pre_vote { 5 } else { 3 } * LATENCY.0)
    }

    /// Asks `leader` for changes that make it independent of the other side, or for any others.
    fn change_members_of(&mut self, leader: u64, side: &[u64]) {
        for _ in 0..self.draw.below(3) {
            self.wait_one_of(&[Span::ZERO, Span(3 * LATENCY.0)]);
            if self.draw.one_in(3) {
                self.change_roles(Target::Node(leader));
                continue;
            }
            let is_alone = self.draw.one_in(3);
            let (mut add, mut out): (Vec<_>, Vec<_>) = (1..=self.scenario.cluster.servers())
                .partition(|node| *node == leader || !is_alone && side.contains(node));
            let has_few = self.draw.one_in(3);
            for nodes in [&mut add, &mut out] {
                nodes.retain(|_| !has_few || self.draw.one_in(2));
            }
            let stay = self.system.has(Feature::Learners) && self.draw.one_in(3);
            let (learn, remove) =
                if stay { (targets(&out), Vec::new()) } else { (Vec::new(), targets(&out)) };
            if !add.is_empty() || !out.is_empty() {
                let (add, node) = (targets(&add), Some(Target::Node(leader)));
                self.schedule.act(Action::ChangeMembership { add, learn, remove, node });
            }
        }
    }

    /// Clients write at the leader, and ask the `stale` ones. The next split may come in the middle of a write.
    fn ask_both_sides(&mut self, old: u64, stale: &[u64]) {
        for node in stale {
            if !self.draw.one_in(3) {
                self.schedule.write(Target::Node(*node));
            }
        }
        match self.draw.below(8) {
            0 => self.wait_up_to(4),
            1 => {
                self.write();
                self.wait_up_to(6);
            }
            _ => {
                for _ in 0..self.draw.of(&[(1, 2), (2, 1)]) {
                    let reader = if stale.is_empty() { old } else { self.draw.any_of(stale) };
                    self.probe(reader);
                }
                if self.system.has(Feature::Snapshots) && self.draw.one_in(6) {
                    self.act(Act::Snapshot);
                }
                self.wait_one_of(&[Span::ZERO, Span::ZERO, ROUNDS, self.heartbeat()]);
            }
        }
    }

    /// All nodes reach each other, and clients read at some of them.
    fn reunite(&mut self) {
        self.release(100);
        self.schedule.act(Action::Heal {});
        self.schedule.write(Target::Node(self.leader));
        self.schedule.wait(self.heartbeat());
        for node in 1..=self.scenario.cluster.nodes {
            if self.draw.one_in(2) {
                self.schedule.read(Target::Node(node), ReadModeName::Follower);
            }
        }
        self.schedule.wait(ROUNDS);
    }
}
