//! Puts one node's storage through a random history. Its log is truncated, compacted or replaced by a snapshot. In between, the node
//! restarts, a write is interrupted, an operation fails, or a file is damaged.
//!
//! Each of these is simple alone. The bugs are in their combinations, where one leaves a state that the next does not expect. In the
//! end the node often leads, so that what it has stored matters.

use super::language::draw::Odds::{self, AllButOneIn, Never, OneIn};
use super::language::draw::{Weighted, only};
use super::language::schedule::{Impairment, Messages, SYNC};
use super::language::script::{LATENCY, SETTLE_TIME, Script};
use super::language::settings::Setting::*;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::interface::replica::MessageKind;
use seaworthy_engine::scenarios::model::{Action, CRASH_POINTS, FaultPointRule};
use seaworthy_engine::scenarios::scalar::Target;
use std::ops::RangeInclusive;

/// This is so long that the leader changes only when the schedule says so.
const ELECTION_TIMEOUT: Span = Span::millis(600);

// The rarer plots.
const REPLACED_ENTRIES_PLOT: Odds = OneIn(6);
const INTERRUPTED_TRANSFER_PLOT: Odds = OneIn(10);
const PASSED_ON_SNAPSHOT_PLOT: Odds = OneIn(6);

// The usual plot.
const NODES: Weighted<u64> = &[(3, 8), (4, 1), (5, 1)];
const DIVERGED_LOGS: Odds = OneIn(6);
const ABSENCES: Weighted<u64> = &[(1, 3), (2, 2), (3, 1)];
const LOSE_ACKNOWLEDGEMENTS_AT_END: Odds = OneIn(4);
const VICTIM_LEADS_AT_END: Odds = OneIn(2);
const SECOND_LEARNER: Odds = AllButOneIn(4);

// An interrupted transfer of a snapshot.
const TRANSFER_FAULT_COUNTS: RangeInclusive<u64> = 1..=3;
const TRANSFER_FAULTS: Weighted<TransferFault> =
    &[(TransferFault::ImpairedVictim, 1), (TransferFault::ImpairedReplies, 1), (TransferFault::Restart, 2)];

// Each absence of the victim.
const LEAVE_WITH_UNCOMMITTED_ENTRIES: Odds = OneIn(2);
const MISS_ENTRIES: Odds = AllButOneIn(4);
const LEADER_COMPACTS: Odds = AllButOneIn(3);
const SLOW_RETURN: Odds = OneIn(4);

// Lost acknowledgements.
const COMPACT_AT_VICTIM: Odds = OneIn(2);

// Uncommitted entries.
const VICTIM_STILL_LISTENS: Odds = OneIn(3);
const SLOW_DISK: Odds = OneIn(4);
const EXTRA_UNCOMMITTED_WRITES: Weighted<u64> = &[(0, 3), (10, 1)];
const RESTART_WITH_UNCOMMITTED_ENTRIES: Odds = OneIn(3);

// New entries.
const APPENDED_WRITES: RangeInclusive<u64> = 1..=3;
const CHANGE_MEMBERS: Odds = OneIn(3);
const CHANGE_MEMBERS_WITH_LEARNERS: Odds = AllButOneIn(3);
const CHANGE_ANY_ROLES: Odds = OneIn(2);

// Storage events.
const INTERRUPTIONS: Weighted<Interruption> =
    &[(Interruption::FailedSync, 1), (Interruption::Kill, 2), (Interruption::Crash, 2)];
const NTH_OPERATION_FAILS: Weighted<u64> = &[(1, 3), (2, 1), (3, 1)];

// The longest random waits, in hops. They let the next move hit any step of what is under way.
const HOPS_OF_TRANSFER: u64 = 10;
const HOPS_OF_CATCH_UP: u64 = 14;
const HOPS_BEFORE_SNAPSHOT: u64 = 10;

const SEGMENT_BYTES: [u64; 2] = [300, 4_096];
/// A value has up to 2 to the power of this many bytes.
const VALUE_LENGTH_BITS: u64 = 8;
/// A slow sync takes `SLOW_SYNC_MILLIS_MIN`, and up to 2 to the power of this many milliseconds more.
const SLOW_SYNC_EXTRA_BITS: u64 = 6;
const SLOW_SYNC_MILLIS_MIN: u64 = 8;
/// A fault point is chosen by a number below this, modulo the number of points.
const FAULT_POINT_CHOICES: u64 = 1 << 16;

#[derive(Clone, Copy)]
enum Event {
    Snapshot,
    Restart,
    SlowWrites,
    InterruptedWrite,
    FailedOperation,
    Damage,
    Write,
}

#[derive(Clone, Copy)]
enum TransferFault {
    ImpairedVictim,
    ImpairedReplies,
    Restart,
}

#[derive(Clone, Copy)]
enum Interruption {
    FailedSync,
    Kill,
    Crash,
}

pub(super) fn write(script: &mut Script<'_>) {
    if script.chooses_variation(REPLACED_ENTRIES_PLOT) {
        return super::replaced_entries::write(script);
    }
    if script.system.has(Feature::Snapshots) && script.chooses_variation(INTERRUPTED_TRANSFER_PLOT) {
        return interrupted_transfer(script);
    }
    let passes_snapshot_on = script.draw.happens(PASSED_ON_SNAPSHOT_PLOT);
    choose_cluster(script, passes_snapshot_on);
    if passes_snapshot_on {
        return script.pass_snapshot_on();
    }
    if script.draw.happens(DIVERGED_LOGS) {
        script.diverge_logs();
    }
    script.start_first_election();
    script.wait_until_settled();
    let loses_acknowledgements = script.draw.happens(LOSE_ACKNOWLEDGEMENTS_AT_END);
    let mut absences = script.draw.count_of(ABSENCES);
    if loses_acknowledgements {
        absences -= 1;
    }
    for _ in 0..absences {
        script.leave_and_return();
    }
    if loses_acknowledgements {
        // This comes last, because a new leader or a later snapshot would free a node that is stuck.
        return script.lose_acknowledgements();
    }
    if script.draw.happens(VICTIM_LEADS_AT_END) {
        let old = script.leader;
        // A learner is told to campaign too, and must refuse.
        if script.voters.contains(&script.victim) {
            script.elect_reliably(script.victim);
        } else {
            script.force_election(script.victim);
        }
        script.probe_for_stale_reads(old);
    }
}

fn choose_cluster(script: &mut Script<'_>, passes_snapshot_on: bool) {
    let nodes = if passes_snapshot_on { 5 } else { script.draw.of(NODES) };
    script.cluster_of(nodes, ELECTION_TIMEOUT);
    script.choose(&[CheckQuorum(Never), Leases(Never), HeartbeatMillis(&only(50))]);
    script.choose(&[Files(OneIn(2)), ChunkBytes(&[(65_536, 3), (64, 1)])]);
    script.scenario.disk.segment_size = script.draw.any_of(&SEGMENT_BYTES);
    if passes_snapshot_on {
        script.choose(&[
            Learner(Never),
            PreVote(Never),
            SnapshotInterval(&only(1_000)),
            BatchEntries(&only(1)),
            InflightMessages(&only(1)),
        ]);
    }
    if let [last_node] = script.scenario.cluster.learners[..] {
        // The node before it may become a second learner, so that one can miss the promotion of the other.
        let remaining_voters = last_node - 2;
        let can_spare_voter =
            script.system.declaration.supports_voters(remaining_voters) && 0 < remaining_voters;
        if can_spare_voter && script.draw.happens(SECOND_LEARNER) {
            script.scenario.cluster.learners.insert(0, last_node - 1);
        }
    }
    script.choose_victim_and_speeds();
    if let [_, second] = script.scenario.cluster.learners[..] {
        script.victim = second;
    }
}

/// The victim needs a snapshot of many chunks, whose transfer is interrupted. No new leader and no later snapshot starts it afresh.
fn interrupted_transfer(script: &mut Script<'_>) {
    script.cluster_of(3, ELECTION_TIMEOUT);
    script.choose(&[Leases(Never), HeartbeatMillis(&only(50)), SnapshotInterval(&only(1_000))]);
    script.choose(&[
        TrailingEntries(&only(0)),
        ChunkBytes(&[(4, 1), (8, 1)]),
        InflightMessages(&[(1, 3), (2, 1)]),
    ]);
    script.choose_victim_and_speeds();
    script.start_first_election();
    script.wait_until_settled();
    script.isolate_victim();
    script.commit_writes(2..=3);
    script.schedule.act(Action::TakeSnapshot(Target::Node(script.leader)));
    script.schedule.wait(SETTLE_TIME);
    script.release_all_impairments();
    for _ in 0..script.draw.count(TRANSFER_FAULT_COUNTS) {
        script.schedule.wait(script.scenario.cluster.heartbeat_interval);
        script.wait_up_to_hops(HOPS_OF_TRANSFER);
        match script.draw.of(TRANSFER_FAULTS) {
            TransferFault::ImpairedVictim => script.impair_victim(),
            TransferFault::ImpairedReplies => script.impair_replies(),
            TransferFault::Restart => script.restart(Target::Node(script.victim)),
        }
        script.wait_one_of(&[Span::ZERO, script.heartbeat_round()]);
        script.release_all_impairments();
    }
}

impl Script<'_> {
    /// The victim misses entries, and may keep uncommitted ones, while the leader may compact its log. Then the victim returns.
    fn leave_and_return(&mut self) {
        if self.voters.contains(&self.victim) && self.draw.happens(LEAVE_WITH_UNCOMMITTED_ENTRIES) {
            self.keep_uncommitted_entries();
        } else {
            self.isolate_victim();
        }
        self.storage_events(0..=1);
        if self.draw.happens(MISS_ENTRIES) {
            self.append_entries();
            self.schedule.wait(SETTLE_TIME);
        }
        if self.draw.happens(LEADER_COMPACTS) {
            self.schedule.act(Action::TakeSnapshot(Target::Node(self.leader)));
            self.schedule.wait(Span::millis(5));
        }
        self.storage_events(0..=1);
        // The victim returns, but its disk stays impaired.
        self.schedule
            .release(&mut |impairment| matches!(impairment, Impairment::Separate(..) | Impairment::Down(_)));
        if self.draw.happens(SLOW_RETURN) {
            self.slow_return();
        }
        self.wait_up_to_hops(HOPS_OF_CATCH_UP);
        self.storage_events(0..=3);
        self.wait_one_of(&[Span::ZERO, self.heartbeat_round()]);
        self.release_all_impairments();
        self.schedule.act(Action::Restart(vec![Target::Node(self.victim)]));
        self.schedule.wait(self.heartbeat_round());
    }

    /// The victim stores entries, but the leader does not learn that, and will send them again. Before it does, either of
    /// them compacts its log.
    fn lose_acknowledgements(&mut self) {
        self.choose(&[TrailingEntries(&[(0, 5), (1, 1)])]);
        if self.draw.happens(COMPACT_AT_VICTIM) {
            self.compact_at_victim()
        } else {
            self.compact_at_leader()
        }
        self.storage_events(0..=1);
    }

    fn compact_at_victim(&mut self) {
        let replies = Messages::from(self.victim);
        // Hold the first replies. A leader that waits for each reply then sends the later entries together with their commit.
        self.schedule.impair(Impairment::Hold(replies));
        self.append_entries();
        self.schedule.wait(SETTLE_TIME);
        self.schedule.release_messages();
        self.schedule.impair(Impairment::Drop(replies));
        self.append_entries();
        self.schedule.wait(self.heartbeat_round());
        self.schedule.act(Action::TakeSnapshot(Target::Node(self.victim)));
        self.schedule.wait(SETTLE_TIME);
    }

    /// The snapshot may end before the last entry of the victim, which has not learned of any commit.
    fn compact_at_leader(&mut self) {
        self.schedule.impair(Impairment::Drop(Messages::from(self.victim)));
        for _ in 0..2 {
            self.write_at_leader();
            self.schedule.wait(LATENCY);
        }
        let kind = self.system.shows_raft_state().then_some(MessageKind::AppendEntries);
        self.schedule.impair(Impairment::Drop(Messages { kind, ..Messages::to(self.victim) }));
        self.wait_up_to_hops(2);
        self.schedule.act(Action::TakeSnapshot(Target::Node(self.leader)));
        // The leader must have given up waiting for the replies.
        self.schedule.wait(self.timeouts(1) + self.heartbeat_round());
    }

    /// A round trip takes longer than a heartbeat, so that the leader may send everything twice, while clients write.
    fn slow_return(&mut self) {
        let delay = self.heartbeat_round() * self.draw.between(1, 2);
        let messages = Messages { within: Some(delay * 4), ..Messages::to(self.victim) };
        self.schedule.impair_for(&[Impairment::Hold(messages)], delay);
        self.write_at_leader();
        self.schedule.wait(delay * 2);
    }

    /// The victim leads, appends entries that reach no other node, and is replaced.
    fn keep_uncommitted_entries(&mut self) {
        let victim = self.victim;
        let voters = self.voters.clone();
        self.elect_reliably(victim);
        self.schedule.wait(SETTLE_TIME);
        // If it still hears the others, its entries are replaced at once, perhaps while it writes them.
        let listens = self.draw.happens(VICTIM_STILL_LISTENS);
        let isolation = Impairment::isolation_of(victim);
        if listens {
            self.schedule.impair_with_first_supported(&[Impairment::Drop(Messages::from(victim)), isolation]);
        } else {
            self.schedule.impair(isolation);
        }
        if listens || self.draw.happens(SLOW_DISK) {
            let sync = Span::millis(SLOW_SYNC_MILLIS_MIN + self.draw.any_magnitude(SLOW_SYNC_EXTRA_BITS));
            self.schedule.impair(Impairment::SlowDisk(victim, sync));
        }
        self.append_entries();
        // Its log may be longer than the one that replaces it.
        for _ in 0..self.draw.count_of(EXTRA_UNCOMMITTED_WRITES) {
            self.schedule.write_other_key(Target::Node(victim));
        }
        let next = self.any_bystander();
        self.wait_for_election(next);
        if self.draw.happens(RESTART_WITH_UNCOMMITTED_ENTRIES) {
            self.restart(Target::Node(victim));
        }
        // The elections have swapped the roles, and no change of the membership that the victim accepted was committed.
        self.victim = victim;
        self.voters = voters;
    }

    /// The leader gets writes of any size, or a change of the membership.
    fn append_entries(&mut self) {
        let leader = Target::Node(self.leader);
        let has_learners = !self.scenario.cluster.learners.is_empty();
        let odds = if has_learners { CHANGE_MEMBERS_WITH_LEARNERS } else { CHANGE_MEMBERS };
        // The membership stays after the loss of a disk, because a smaller configuration may have no quorum.
        if !self.wanted.lost_disk && self.draw.happens(odds) {
            if self.draw.happens(CHANGE_ANY_ROLES) {
                self.change_roles(leader)
            } else {
                self.ask_once_to_change_a_vote()
            }
        }
        for _ in 0..self.draw.count(APPENDED_WRITES) {
            let length = self.draw.any_magnitude(VALUE_LENGTH_BITS);
            self.schedule.write_bytes(leader, length);
            self.wait_up_to_hops(1);
        }
    }

    fn storage_events(&mut self, counts: RangeInclusive<u64>) {
        for _ in 0..self.draw.count(counts) {
            let has_files = self.scenario.disk.files;
            let may_damage = has_files
                && self.may_lose_disk()
                && 2 < self.voters.len()
                && self.system.supports(FaultKind::CorruptDisk);
            let event = self.draw.of(&[
                (Event::Snapshot, if self.system.has(Feature::Snapshots) { 4 } else { 0 }),
                (Event::Restart, 4),
                (Event::SlowWrites, 3),
                (Event::InterruptedWrite, if has_files { 4 } else { 1 }),
                (Event::FailedOperation, 2),
                (Event::Damage, if may_damage { 2 } else { 0 }),
                (Event::Write, 2),
            ]);
            self.storage_event(event);
            self.wait_up_to_hops(3);
        }
    }

    fn storage_event(&mut self, event: Event) {
        let node = Target::Node(self.victim);
        match event {
            Event::Snapshot => self.schedule.act(Action::TakeSnapshot(node)),
            Event::Restart => self.restart(node),
            Event::SlowWrites => self.impair_disk(self.victim),
            Event::InterruptedWrite if self.scenario.disk.files => {
                let point = self.draw.any_of(&CRASH_POINTS);
                self.schedule.act(match self.draw.of(INTERRUPTIONS) {
                    Interruption::FailedSync => Action::FailSync(node),
                    Interruption::Kill => Action::KillAt { node, point },
                    Interruption::Crash => Action::CrashAt { node, point },
                });
            }
            Event::InterruptedWrite => self.schedule.act(Action::CrashMidStep(node)),
            Event::FailedOperation => {
                // A system without fault points makes the same draws, and so gets the same other events.
                let choice = self.draw.below(FAULT_POINT_CHOICES) as usize;
                let nth = self.draw.of(NTH_OPERATION_FAILS);
                let points = self.system.fault_points;
                if !points.is_empty() {
                    let mut rule = FaultPointRule::named(points[choice % points.len()]);
                    rule.nth = Some(nth);
                    rule.after = Some(self.schedule.now);
                    self.scenario.fault_points.push(rule);
                }
            }
            Event::Damage => {
                // Don't check liveness: a node that refuses its damaged disk stays down, and the others may be no quorum.
                self.scenario.liveness.check = false;
                self.wanted.lost_disk = true;
                self.schedule.act(Action::CorruptDisk(node));
            }
            Event::Write => self.write_at_leader(),
        }
    }

    /// One node is away from the start. Another stores a snapshot at any point of its own catch-up, becomes the leader, and
    /// brings the first one up to date.
    fn pass_snapshot_on(&mut self) {
        let next_leader = self.any_bystander();
        let entries = self.diverge_logs_with_outvoted_victim(next_leader);
        self.isolate_victim();
        let time_per_entry = LATENCY * 2 + SYNC;
        let catch_up_time = self.heartbeat_round() + time_per_entry * entries;
        self.start_first_election();
        // The next leader votes, but learns of commits before it has stored all entries.
        self.schedule.wait(LATENCY * 2);
        let slow = Impairment::SlowDisk(next_leader, Span::millis(self.draw.between(40, 80)));
        self.schedule.impair(self.draw.of(&[(slow, 1), (Impairment::StallDisk(next_leader), 2)]));
        self.schedule.wait(catch_up_time);
        self.wait_up_to_hops(HOPS_BEFORE_SNAPSHOT);
        self.schedule.act(Action::TakeSnapshot(Target::Node(next_leader)));
        self.schedule.release(&mut |impairment| {
            matches!(impairment, Impairment::SlowDisk(..) | Impairment::StallDisk(_))
        });
        self.schedule.wait(catch_up_time);
        self.elect_reliably(next_leader);
        self.release_all_impairments();
        self.wait_up_to_hops(HOPS_OF_CATCH_UP);
        self.storage_events(0..=2);
    }
}
