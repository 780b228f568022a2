//! For each rule, steps or a run that break it. A new rule fails here until it has a row.

use super::progress::SETTINGS;
use super::scripted_cluster::{ScriptedCluster, Write, limits};
use crate::base::declarations::capabilities::{Capabilities, Shows};
use crate::base::declarations::declaration::Declaration;
use crate::base::health::Grades;
use crate::base::observation::{EntryFact, Promise, RequestKind, SnapshotFact};
use crate::base::property::rule::RULES;
use crate::base::property::{Property, PropertyRule};
use crate::base::time::Time;
use crate::checking::Limits;
use crate::checking::Observation;
use crate::testing::{RULES_OF_OUTPUTS, RULES_OF_RUNS};
use seaworthy_core::journal::File;
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, SessionId, Term};
use std::num::NonZeroU64;

/// Steps after those of [`ScriptedCluster::after`].
type Steps = fn(&mut ScriptedCluster);

/// Each row is the name of a rule, and steps that break it. They may also break rules that no checker relies on.
#[rustfmt::skip]
const STEPS: &[(&str, Steps)] = &[
    ("election_safety.one_leader", |it| it.lead(2)),
    ("election_safety.elected_once", |it| { it.crash(1, 0); it.boot(1); it.lead(1) }),
    ("vote_once.granted", |it| it.send_vote(2, 3)),
    ("vote_once.stored", |it| { it.adopt(2, 1, Some(3)); it.sync(2) }),
    ("leader_quorum.votes", |it| { it.campaign(2); it.lead(2) }),
    ("leader_quorum.messages", |it| it.release(2, 3, 1, Promise::Lead)),
    ("leader_append_only", |it| it.invent(1, 1, 2)),
    ("log_matching.same_prefix", |it| it.invent(2, 1, 2)),
    ("log_matching.created_by_leader", |it| it.invent(2, 1, 3)),
    ("log_matching.terms_ascend", |it| it.invent(2, 0, 3)),
    ("log_matching.no_later_term", |it| it.invent(2, 2, 3)),
    ("log_matching.no_gap", |it| it.invent(2, 1, 9)),
    ("leader_completeness.leader", |it| { it.commit_without_n3_at(0); it.elect(3, &[2]) }),
    ("leader_completeness.log", |it| { it.commit_without_n3_at(0); it.elect(3, &[2]) }),
    ("leader_completeness.transfer", |it| {
        it.commit_without_n3_at(0);
        it.hand_over(1, 3);
        it.campaign(3);
        let request = it.post(3, 2, Promise::Campaign { last: EntryId::new(1, 2) });
        it.arrive(request);
        it.adopt(2, 2, Some(3));
    }),
    ("state_machine_safety.applied", |it| { it.invent(3, 1, 2); it.commit(1, 2); it.commit(3, 2) }),
    ("state_machine_safety.committed", |it| { it.commit(1, 2); it.node(3).commit = 2; it.invent(3, 1, 2) }),
    ("state_machine_safety.from_log", |it| { it.node(2).log[1].id.term = Term(5); it.apply(2, true) }),
    ("state_machine_safety.leader_first", |it| it.commit(2, 2)),
    ("commit_justified.own_term", |it| { it.elect(2, &[3]); it.commit(2, 2) }),
    ("commit_justified.latest_term", |it| {
        it.elect(2, &[3]);
        it.commit(2, 3);
        let later = it.node(2).log[2];
        it.append(1, &[later]);
        it.propose(1);
        it.commit(1, 4);
    }),
    ("commit_justified.quorum", |it| { it.propose(1); it.commit(1, 3) }),
    ("monotonicity.term", |it| it.adopt(2, 0, None)),
    ("monotonicity.stored_term", |it| { it.adopt(2, 0, None); it.sync(2) }),
    ("monotonicity.vote", |it| it.adopt(2, 1, None)),
    ("monotonicity.leader", |it| { it.node(2).leader = Some(NodeId::new(3)); it.step(2) }),
    ("monotonicity.commit", |it| it.commit(2, 0)),
    ("monotonicity.applied", |it| { it.node(2).applied = 0; it.step(2) }),
    ("monotonicity.match_index", |it| it.receive_ack(1, 2, 1)),
    ("monotonicity.snapshot", |it| {
        it.take_snapshot(1);
        let older = it.node(1).queue[0].clone();
        it.commit(1, 2);
        it.take_snapshot(1);
        it.node(1).queue.push_back(older);
        it.sync(1);
    }),
    ("monotonicity.snapshot_in_use", |it| {
        it.take_snapshot(1);
        it.sync(1);
        it.step(1);
        let mut view = it.view(1);
        view.snapshot = Some(EntryId::ZERO);
        it.observe(&Observation::Stepped { at: it.now, view: &view });
    }),
    ("order.applied_in_order", |it| { it.node(2).applied = 2; it.step(2) }),
    ("order.log_written", |it| { it.node(2).log.push(entry(1, 3)); it.step(2) }),
    ("order.truncation_written", |it| { it.node(2).log.pop(); it.step(2) }),
    ("order.indices", |it| { it.node(2).commit = 9; it.step(2) }),
    ("order.match_below_next", |it| {
        let mut view = it.view(1);
        view.followers[0].next = view.followers[0].matched;
        it.observe(&Observation::Stepped { at: it.now, view: &view });
    }),
    ("order.match_within_log", |it| it.receive_ack(1, 2, 9)),
    ("persist_before_send.vote", |it| { it.adopt(2, 2, Some(3)); it.send_vote(2, 3) }),
    ("persist_before_send.campaign_log", |it| { it.propose(1); it.campaign(1); it.request_votes(1) }),
    ("persist_before_send.term", |it| { it.adopt(2, 2, None); it.send_ack(2, 1, 2) }),
    ("persist_before_send.entries", |it| it.send_ack(2, 1, 3)),
    ("persist_before_send.checked", |it| {
        it.elect(2, &[3]);
        let heartbeat = it.post(2, 3, Promise::Lead);
        it.deliver(heartbeat);
        it.send_ack(3, 2, 2);
    }),
    ("match_soundness.term", |it| {
        let late = it.post(3, 1, Promise::Acknowledge { matched: LogIndex(2) });
        it.elect(1, &[2]);
        it.arrive(late);
        it.receive_ack(1, 3, 2);
    }),
    ("match_soundness", |it| { it.propose(1); it.receive_ack(1, 2, 3) }),
    ("crash_consistency.in_order", |it| { it.adopt(2, 2, None); it.adopt(2, 3, None); it.node(2).queue.swap(0, 1); it.sync(2) }),
    ("crash_consistency.no_gap", |it| { it.node(2).queue.push_back(Write::Append(vec![entry(1, 9)])); it.sync(2) }),
    ("crash_consistency.restart", |it| it.restart_without_log(2)),
    ("durability.committed", |it| { it.restart_without_log(2); it.restart_without_log(3) }),
    ("durability.acknowledged", |it| { it.propose(1); it.catch_up(1, 2); let kept = it.node(2).log[1]; it.append(2, &[kept]); it.step(2) }),
    ("durability.commit_first", |it| it.observe(&Observation::Acknowledged { session: SessionId(1), sequence: 2 })),
    ("durability.lost_disk", |it| { it.wipe(2); it.adopt(2, 2, Some(3)); it.send_vote(2, 3) }),
    ("lost_disks", |it| { it.node(1).given_up = Some(2); it.step(1) }),
    ("membership_safety.in_use", |it| { it.node(2).wrong_membership = Some(voters(&[1, 2])); it.step(2) }),
    ("membership_safety.one_change", |it| { it.reconfigure(1, &voters(&[1, 2])); it.reconfigure(1, &voters(&[1])) }),
    ("membership_safety.own_commit_first", |it| { it.elect(2, &[3]); it.reconfigure(2, &voters(&[1, 2])) }),
    ("membership_safety.overlap", |it| it.reconfigure(1, &voters(&[1]))),
    ("membership_safety.valid", |it| it.reconfigure(1, &with_learner_n3(&[1, 2, 3]))),
    ("membership_safety.steps_down", |it| it.commit_change(&voters(&[2, 3]))),
    ("membership_safety.no_campaign", |it| { it.commit_change(&voters(&[1, 2])); it.campaign(3) }),
    ("membership_safety.only_voters", |it| { it.commit_change(&with_learner_n3(&[1, 2])); it.campaign(3) }),
    ("snapshot_matches_log.committed", |it| it.invent_snapshot(9, &[1, 2, 3])),
    ("snapshot_matches_log.applied", |it| it.invent_snapshot(2, &[1, 2, 3])),
    ("snapshot_matches_log.members", |it| it.invent_snapshot(1, &[1, 2])),
    ("snapshot_matches_log.equal", |it| { it.take_snapshot(1); it.invent_snapshot(1, &[1, 2, 3]) }),
    ("snapshot_matches_log.state", |it| { it.take_snapshot(2); it.crash(2, 1); it.boot_with(2, |node| node.state += 1) }),
    ("lease_exclusivity.election", |it| { it.take_lease(); it.elect(2, &[3]) }),
    ("lease_exclusivity.extension", |it| { it.elect(2, &[3]); it.take_lease() }),
    ("lease_exclusivity.read", |it| { it.request(1, 1, RequestKind::Read(ReadMode::Lease)); it.reply(1, 1, true); it.step(1) }),
    ("lease_exclusivity.length", |it| it.extend_lease(1, 1_000)),
    ("lease_exclusivity.transfer", |it| { it.take_lease(); it.hand_over(1, 2) }),
    ("lease_exclusivity.vote", |it| { it.pass(&[1, 2, 1]); it.take_lease(); it.adopt(2, 2, Some(3)) }),
    ("lease_exclusivity.restart", |it| { it.pass(&[1, 2, 1]); it.take_lease(); it.crash(2, 0); it.boot(2); it.adopt(2, 2, Some(3)) }),
    ("linearizability.read_quorum", |it| { it.begin_read(1, 1); it.answer_read(1, 1) }),
    ("linearizability.read_index", |it| { it.commit(1, 2); (1..=2).for_each(|node| { it.begin_read(node, node); it.answer_read(node, node) }) }),
    ("bounded_resources.message_size", |it| {
        it.append(1, &[EntryFact { bytes: 1 << 30, ..entry(1, 3) }]);
        it.step(1);
        it.send(1, 2, 1, 3);
    }),
    ("bounded_resources.inflight", |it| { it.node(1).usage.inflight_messages = 1 << 30; it.step(1) }),
    ("bounded_resources.pending_reads", |it| { it.node(1).usage.pending_reads = 1 << 30; it.step(1) }),
    ("bounded_resources.uncommitted", |it| { it.node(1).usage.uncommitted_bytes = 1 << 30; it.step(1) }),
    ("bounded_resources.snapshot_due", |it| it.commit(1, 2)),
    ("bounded_resources.log_size", |it| { it.node(1).usage.log_entries = 9; it.step(1) }),
    ("bounded_resources.reported", |it| { it.node(1).underreports_usage = true; it.step(1) }),
    ("bounded_resources.files", |it| it.observe(&Observation::Recovered { node: NodeId::new(1), unneeded_files: &[File::Temporary(1)] })),
    ("liveness.leader", |it| { it.crash(1, 0); it.end_after_faults() }),
    ("liveness.answers", |it| { it.observe(&Observation::OperationBegan); it.end_after_faults() }),
    ("liveness.caught_up", |it| it.end_after_faults()),
    ("liveness.no_storm", |it| (0..110_000).for_each(|_| it.release(1, 2, 1, Promise::Nothing))),
    ("catch_up.standstill", |it| { it.watch_progress(); (0..20).for_each(|timeouts| it.commit_without_n3_at(100 * timeouts)) }),
    ("catch_up.search", |it| {
        it.watch_progress();
        it.send(1, 3, 2, 2);
        (0..40).for_each(|_| it.commit_without_n3_at(0));
        for timeouts in 0..40 {
            it.commit_without_n3_at(100 * timeouts);
            it.send(1, 3, 42 - timeouts, 42 - timeouts);
        }
    }),
];

/// Like `STEPS`, for a system that exposes only the entries that it applies.
const STEPS_WITHOUT_RAFT_STATE: &[(&str, Steps)] = &[("durability.answered", |it| {
    it.commit(1, 2);
    it.observe(&Observation::Acknowledged { session: SessionId(1), sequence: 2 });
    it.node(2).log[1].payload = 99;
    it.commit(2, 2);
})];

fn named(name: &str) -> &'static PropertyRule {
    RULES.iter().find(|rule| rule.name == name).unwrap_or_else(|| panic!("there is no rule {name}"))
}

#[test]
fn every_rule_has_a_row() {
    let steps = STEPS.iter().chain(STEPS_WITHOUT_RAFT_STATE).map(|row| row.0);
    let rows = Vec::from_iter(
        steps.chain(RULES_OF_RUNS.iter().map(|row| row.0)).chain(RULES_OF_OUTPUTS.iter().map(|row| row.0)),
    );
    let missing = Vec::from_iter(RULES.iter().map(|rule| rule.name).filter(|name| !rows.contains(name)));
    assert!(missing.is_empty(), "no test breaks {missing:?}");
}

#[test]
fn steps_break_their_rule_and_pass_with_all_rules_off() {
    for (shows, rows) in [(Shows::RaftState, STEPS), (Shows::AppliedEntries, STEPS_WITHOUT_RAFT_STATE)] {
        for (name, steps) in rows {
            let rule = named(name);
            let alone =
                ScriptedCluster::after(shows, |other| other != rule && other.leaves.is_none(), *steps);
            assert_eq!(alone.found().and_then(|found| found.rule), Some(rule), "{:?}", alone.found());

            let unchecked = ScriptedCluster::after(shows, |_| true, *steps);
            assert_eq!(unchecked.found(), None, "{name}");
            let abandoned_after = unchecked.checkers.abandoned().map(|(rule, _)| rule);
            assert_eq!(abandoned_after == Some(rule), rule.leaves.is_some(), "{name}");
        }
    }
}

/// An entry that no leader has created.
fn entry(term: u64, index: u64) -> EntryFact {
    EntryFact { id: EntryId::new(term, index), payload: 99, bytes: 0 }
}

fn voters(numbers: &[u64]) -> Membership {
    Membership::new(numbers.iter().copied().map(NodeId::new))
}

fn with_learner_n3(numbers: &[u64]) -> Membership {
    Membership { learners: vec![NodeId::new(3)], ..voters(numbers) }
}

impl ScriptedCluster {
    /// n1 leads term 1 with the vote of n2. All three nodes have two entries on disk, and have applied one. Then `steps` follow.
    fn after(shows: Shows, is_off: impl Fn(&PropertyRule) -> bool, steps: Steps) -> Self {
        let mut declaration = Declaration::new(Capabilities { shows, ..Capabilities::FULL_RAFT });
        declaration.unchecked.rules.extend(RULES.iter().copied().filter(|rule| is_off(rule)));
        // It has no rules, and would report the state of a wrong snapshot again.
        declaration.unchecked.by_user.push(Property::ReplicasAgree);
        let mut cluster = Self::limited(3, Limits { snapshot_interval: NonZeroU64::new(1), ..limits() })
            .map_checkers(|checkers| checkers.for_system(&declaration))
            .hearing();
        cluster.elect(1, &[2]);
        cluster.propose(1);
        cluster.replicate_and_commit(&[2, 3], 1);
        cluster.assert_no_violation();
        steps(&mut cluster);
        cluster
    }

    fn replicate_and_commit(&mut self, followers: &[u64], index: u64) {
        self.sync(1);
        followers.iter().for_each(|follower| self.catch_up(1, *follower));
        [1].iter().chain(followers).for_each(|node| self.commit(*node, index));
    }

    fn commit_without_n3_at(&mut self, at: u64) {
        self.now = Time(at);
        self.propose(1);
        let index = self.last(1).index.0;
        self.replicate_and_commit(&[2], index);
    }

    /// From here on, healthy nodes must make progress. A timeout is 100 ns.
    fn watch_progress(&mut self) {
        let declaration = Declaration::new(Capabilities::FULL_RAFT);
        *self = std::mem::replace(self, Self::new(1))
            .map_checkers(|checkers| checkers.with_progress_checks(SETTINGS, &declaration));
        self.checkers.on_grades(self.now, &Grades::healthy());
    }

    fn commit_change(&mut self, membership: &Membership) {
        self.reconfigure(1, membership);
        self.replicate_and_commit(&[2, 3], 3);
    }

    fn invent(&mut self, node: u64, term: u64, index: u64) {
        self.append(node, &[entry(term, index)]);
        self.step(node);
    }

    /// n2 writes a snapshot of a state that no node has had.
    fn invent_snapshot(&mut self, index: u64, members: &[u64]) {
        let last = EntryId::new(1, index);
        let snapshot = SnapshotFact { last, membership: &voters(members), data: 99 };
        self.observe(&Observation::SnapshotWritten { node: NodeId::new(2), snapshot, compacted: last.index });
        self.step(2);
    }

    fn restart_without_log(&mut self, node: u64) {
        self.crash(node, 0);
        self.node(node).disk.log.clear();
        self.boot(node);
    }

    fn take_lease(&mut self) {
        self.node(1).lease_until = Some(Time(100));
        self.step(1);
    }

    fn end_after_faults(&mut self) {
        self.observe(&Observation::Healed);
        self.observe(&Observation::Ended);
    }
}
