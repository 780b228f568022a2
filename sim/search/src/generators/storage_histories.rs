//! The history of one node's storage: its log is truncated, compacted or replaced by a snapshot, and in between it restarts, a
//! write is interrupted, an operation fails, or a file is damaged. Each of these is simple alone. The bugs are in their orders,
//! where one leaves a state that the next does not expect. In the end the node leads, so that what it has stored counts.

use super::language::draw::Odds::{AllButOneIn, Never, OneIn};
use super::language::schedule::{Impairment, Messages, SYNC};
use super::language::script::{LATENCY, ROUNDS, Script};
use super::language::settings::Setting::*;
use crate::base::capabilities::Feature;
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::interface::replica::MessageKind;
use crate::scenarios::model::{Action, CRASH_POINTS, FaultPointRule};
use crate::scenarios::scalar::Target;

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

pub(super) fn write(script: &mut Script<'_>) {
    if script.varies(6) {
        return super::replaced_entries::write(script);
    }
    if script.system.has(Feature::Snapshots) && script.varies(10) {
        return interrupted_transfer(script);
    }
    let is_passed_on = script.draw.one_in(6);
    let nodes = if is_passed_on { 5 } else { script.draw.of(&[(3, 8), (4, 1), (5, 1)]) };
    script.cluster_of(nodes, 600);
    script.choose(&[CheckQuorum(Never), Leases(Never), HeartbeatMillis(&[(50, 1)])]);
    script.choose(&[Files(OneIn(2)), ChunkBytes(&[(65_536, 3), (64, 1)])]);
    script.scenario.disk.segment_size = script.draw.any_of(&[300, 4_096]);
    if is_passed_on {
        script.choose(&[
            Learner(Never),
            PreVote(Never),
            SnapshotInterval(&[(1_000, 1)]),
            BatchEntries(&[(1, 1)]),
            InflightMessages(&[(1, 1)]),
        ]);
    }
    if let [learner] = script.scenario.cluster.learners[..]
        && script.system.declaration.supports_voters(learner - 2)
        && 2 < learner
        && !script.draw.one_in(4)
    {
        // One of them can miss the promotion of the other.
        script.scenario.cluster.learners.insert(0, learner - 1);
    }
    script.prepare_moves();
    if let [_, second] = script.scenario.cluster.learners[..] {
        script.victim = second;
    }
    if is_passed_on {
        return script.pass_storage_on();
    }
    if script.draw.one_in(6) {
        script.diverge_logs();
    }
    script.start();
    script.settle();
    let loses_acknowledgements = script.draw.one_in(4);
    for _ in u64::from(loses_acknowledgements)..script.draw.count_of(&[(1, 3), (2, 2), (3, 1)]) {
        script.leave_and_return();
    }
    if loses_acknowledgements {
        // This comes last, because a new leader or a later snapshot would free a node that is stuck.
        return script.lose_acknowledgements();
    }
    if script.draw.one_in(2) {
        let old = script.leader;
        // A learner is told to campaign too, and must refuse.
        if script.voters.contains(&script.victim) {
            script.appoint(script.victim)
        } else {
            script.overthrow(script.victim)
        }
        script.probe(old);
    }
}

/// The victim needs a snapshot of many chunks, whose transfer is interrupted. No new leader and no later snapshot starts it afresh.
fn interrupted_transfer(script: &mut Script<'_>) {
    script.cluster_of(3, 600);
    script.choose(&[Leases(Never), HeartbeatMillis(&[(50, 1)]), SnapshotInterval(&[(1_000, 1)])]);
    script.choose(&[
        TrailingEntries(&[(0, 1)]),
        ChunkBytes(&[(4, 1), (8, 1)]),
        InflightMessages(&[(1, 3), (2, 1)]),
    ]);
    script.prepare_moves();
    script.start();
    script.settle();
    script.isolate_victim();
    script.writes(2, 3);
    script.schedule.act(Action::TakeSnapshot(Target::Node(script.leader)));
    script.schedule.wait(ROUNDS);
    script.release(100);
    for _ in 0..script.draw.count(1, 3) {
        script.schedule.wait(script.scenario.cluster.heartbeat_interval);
        script.wait_up_to(10);
        match script.draw.below(4) {
            0 => script.impair_victim(),
            1 => script.impair_replies(),
            _ => script.restart(Target::Node(script.victim)),
        }
        script.wait_one_of(&[Span::ZERO, script.heartbeat()]);
        script.release(100);
    }
}

impl Script<'_> {
    /// The victim misses entries, and may keep others. The rest of the cluster may compact its logs.
    fn leave_and_return(&mut self) {
        if self.voters.contains(&self.victim) && self.draw.one_in(2) {
            self.keep_uncommitted_entries();
        } else {
            self.isolate_victim();
        }
        self.storage_events(0, 1);
        if !self.draw.one_in(4) {
            self.append_entries();
            self.schedule.wait(ROUNDS);
        }
        if !self.draw.one_in(3) {
            self.schedule.act(Action::TakeSnapshot(Target::Node(self.leader)));
            self.schedule.wait(Span::millis(5));
        }
        self.storage_events(0, 1);
        self.schedule
            .release(&mut |impairment| matches!(impairment, Impairment::Separate(..) | Impairment::Down(_)));
        if self.draw.one_in(4) {
            self.slow_return();
        }
        self.wait_up_to(14);
        self.storage_events(0, 3);
        self.wait_one_of(&[Span::ZERO, self.heartbeat()]);
        self.release(100);
        self.schedule.act(Action::Restart(vec![Target::Node(self.victim)]));
        self.schedule.wait(self.heartbeat());
    }

    /// The victim stores entries, but the leader does not learn that, and will send them again. Before it does, either of
    /// them compacts its log.
    fn lose_acknowledgements(&mut self) {
        self.choose(&[TrailingEntries(&[(0, 5), (1, 1)])]);
        if self.draw.one_in(2) {
            self.compact_at_victim()
        } else {
            self.compact_at_leader()
        }
        self.storage_events(0, 1);
    }

    fn compact_at_victim(&mut self) {
        let replies = Messages::from(self.victim);
        // A leader that waits for each reply then sends the later entries together with their commit.
        self.schedule.impair(&[Impairment::Hold(replies)]);
        self.append_entries();
        self.schedule.wait(ROUNDS);
        self.schedule.release_messages();
        self.schedule.impair(&[Impairment::Drop(replies)]);
        self.append_entries();
        self.schedule.wait(self.heartbeat());
        self.schedule.act(Action::TakeSnapshot(Target::Node(self.victim)));
        self.schedule.wait(ROUNDS);
    }

    /// The snapshot may end before the last entry of the victim, which has not learned of any commit.
    fn compact_at_leader(&mut self) {
        self.schedule.impair(&[Impairment::Drop(Messages::from(self.victim))]);
        for _ in 0..2 {
            self.write();
            self.schedule.wait(LATENCY);
        }
        let kind = self.system.shows_raft_state().then_some(MessageKind::AppendEntries);
        self.schedule.impair(&[Impairment::Drop(Messages { kind, ..Messages::to(self.victim) })]);
        self.wait_up_to(2);
        self.schedule.act(Action::TakeSnapshot(Target::Node(self.leader)));
        // Until the leader has given up waiting for the replies.
        self.schedule.wait(Span(self.timeouts(1).0 + self.heartbeat().0));
    }

    /// A round trip takes longer than a heartbeat, so that the leader may send everything twice, while clients write.
    fn slow_return(&mut self) {
        let delay = Span(self.draw.between(1, 2) * self.heartbeat().0);
        let messages = Messages { within: Some(Span(4 * delay.0)), ..Messages::to(self.victim) };
        self.schedule.impair_for(&[Impairment::Hold(messages)], delay);
        self.write();
        self.schedule.wait(Span(2 * delay.0));
    }

    /// The victim leads, appends entries that reach no other node, and is replaced.
    fn keep_uncommitted_entries(&mut self) {
        let (victim, voters) = (self.victim, self.voters.clone());
        self.appoint(victim);
        self.schedule.wait(ROUNDS);
        // If it still hears the others, its entries are replaced at once, perhaps while it writes them.
        let listens = self.draw.one_in(3);
        let choices = [Impairment::Drop(Messages::from(victim)), Impairment::Separate(victim, victim)];
        self.schedule.impair(&choices[usize::from(!listens)..]);
        if listens || self.draw.one_in(4) {
            let sync = Span::millis(8 + self.draw.any_magnitude(6));
            self.schedule.impair(&[Impairment::SlowDisk(victim, sync)]);
        }
        self.append_entries();
        // Its log may be longer than the one that replaces it.
        (0..self.draw.count_of(&[(0, 3), (10, 1)]))
            .for_each(|_| self.schedule.write_other_key(Target::Node(victim)));
        let next = self.bystander();
        self.wait_for_election(next);
        if self.draw.one_in(3) {
            self.restart(Target::Node(victim));
        }
        (self.victim, self.voters) = (victim, voters);
    }

    /// The leader gets writes of any size, or a change of the membership.
    fn append_entries(&mut self) {
        let leader = Target::Node(self.leader);
        // With a lost disk, a smaller configuration may have no quorum.
        let has_learners = !self.scenario.cluster.learners.is_empty();
        if !self.wanted.lost_disk && self.draw.happens(if has_learners { AllButOneIn(3) } else { OneIn(3) }) {
            if self.draw.one_in(2) { self.change_roles(leader) } else { self.change_membership(true) }
        }
        for _ in 0..self.draw.count(1, 3) {
            let length = self.draw.any_magnitude(8);
            self.schedule.write_bytes(leader, length);
            self.wait_up_to(1);
        }
    }

    fn storage_events(&mut self, least: u64, most: u64) {
        for _ in 0..self.draw.count(least, most) {
            let files = u32::from(self.scenario.disk.files);
            let may_damage =
                self.may_lose_disk() && 2 < self.voters.len() && self.system.supports(FaultKind::CorruptDisk);
            let event = self.draw.of(&[
                (Event::Snapshot, 4 * u32::from(self.system.has(Feature::Snapshots))),
                (Event::Restart, 4),
                (Event::SlowWrites, 3),
                (Event::InterruptedWrite, 1 + 3 * files),
                (Event::FailedOperation, 2),
                (Event::Damage, 2 * files * u32::from(may_damage)),
                (Event::Write, 2),
            ]);
            self.storage_event(event);
            self.wait_up_to(3);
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
                self.schedule.act(match self.draw.below(5) {
                    0 => Action::FailSync(node),
                    1 | 2 => Action::KillAt { node, point },
                    _ => Action::CrashAt { node, point },
                });
            }
            Event::InterruptedWrite => self.schedule.act(Action::CrashMidStep(node)),
            Event::FailedOperation => {
                // A system without fault points makes the same draws, and so gets the same other events.
                let (points, any) = (self.system.fault_points, self.draw.below(1 << 16) as usize);
                let (nth, after) = (Some(self.draw.of(&[(1, 3), (2, 1), (3, 1)])), Some(self.schedule.now));
                let rule = |place: usize| {
                    let mut rule = FaultPointRule::named(points[place]);
                    (rule.nth, rule.after) = (nth, after);
                    rule
                };
                self.scenario.fault_points.extend(any.checked_rem(points.len()).map(rule));
            }
            Event::Damage => {
                // A node that refuses its disk stays down, and the others may be no quorum.
                (self.wanted.lost_disk, self.scenario.liveness.check) = (true, false);
                self.schedule.act(Action::CorruptDisk(node));
            }
            Event::Write => self.write(),
        }
    }

    /// One node is away from the start. Another stores a snapshot at any point of its own catch-up, becomes the leader, and
    /// brings the first one up to date.
    fn pass_storage_on(&mut self) {
        let heir = self.bystander();
        let entries = self.diverge_logs_with_outvoted_victim(heir);
        self.isolate_victim();
        let catch_up = Span(self.heartbeat().0 + entries * (2 * LATENCY.0 + SYNC.0));
        self.start();
        // It votes, but learns of commits before it has stored all entries.
        self.schedule.wait(Span(2 * LATENCY.0));
        let slow = Impairment::SlowDisk(heir, Span::millis(self.draw.between(40, 80)));
        self.schedule.impair(&[self.draw.of(&[(slow, 1), (Impairment::StallDisk(heir), 2)])]);
        self.schedule.wait(catch_up);
        self.wait_up_to(10);
        self.schedule.act(Action::TakeSnapshot(Target::Node(heir)));
        self.schedule.release(&mut |impairment| {
            matches!(impairment, Impairment::SlowDisk(..) | Impairment::StallDisk(_))
        });
        self.schedule.wait(catch_up);
        self.appoint(heir);
        self.release(100);
        self.wait_up_to(14);
        self.storage_events(0, 2);
    }
}
