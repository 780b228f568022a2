//! The basic moves, which a plot makes one after the other. Each draws its details, targets the leader or the victim of a
//! [`Script`], and adds only what the system supports.

use super::draw::Odds::{self, AllButOneIn, OneIn};
use super::draw::Weighted;
use super::schedule::{Impairment, Messages};
use super::script::{LATENCY, SETTLE_TIME, Script};
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::interface::replica::MessageKind;
use seaworthy_engine::scenarios::model::{Action, ReadModeName};
use seaworthy_engine::scenarios::scalar::Target;
use std::ops::RangeInclusive;

// Impairments.
const IMPAIRMENTS_AT_ONCE: Weighted<u64> = &[(1, 4), (2, 3), (3, 1)];
const IMPAIRED_PARTS: Weighted<ImpairedPart> = &[
    (ImpairedPart::Victim, 4),
    (ImpairedPart::RepliesToLeader, 4),
    (ImpairedPart::ReachOfLeader, 2),
    (ImpairedPart::Disk, 3),
];
const VICTIM_FAULTS: Weighted<VictimFault> =
    &[(VictimFault::Down, 1), (VictimFault::Isolated, 1), (VictimFault::ImpairedMessages, 6)];
const DROP_INSTEAD_OF_DELAY: Odds = OneIn(3);
const REPEAT_INSTEAD_OF_HOLD: Odds = OneIn(3);
const IMPAIR_SINGLE_KIND: Odds = OneIn(4);
const SLOW_SYNC_MILLIS: RangeInclusive<u64> = 5..=60;

// Activities.
const GAPS: Weighted<Gap> = &[(Gap::FewHops, 2), (Gap::UntilSettled, 3), (Gap::Heartbeat, 1)];
const WRITTEN_KEY: &str = "a0";
const UNWRITTEN_KEY: &str = "a";
const READ_KEYS: Weighted<&str> = &[(WRITTEN_KEY, 3), (UNWRITTEN_KEY, 1)];
const READ_MODES: Weighted<ReadModeName> = &[(ReadModeName::Follower, 3), (ReadModeName::Stale, 1)];
const ASK_FOR_CHANGE_ONCE: Odds = OneIn(2);
const WRITES_AT_ONCE: Weighted<u64> = &[(1, 3), (2, 1)];
const REUSE_CLIENT: Odds = OneIn(3);

// Changes of the membership.
const GROW_INSTEAD_OF_SHRINK: Odds = AllButOneIn(5);
const DEMOTE_INSTEAD_OF_REMOVE: Odds = OneIn(6);
const REMOVE_LEADER: Odds = OneIn(2);
const REMOVE_VICTIM: Odds = OneIn(6);

// The probe for stale reads.
const READ_ON_LEASE: Odds = AllButOneIn(3);
const READ_AT_VICTIM: Odds = OneIn(2);
const WRITE_AT_OLD_LEADER: Odds = OneIn(5);

// The recovery.
const RELEASED_PERCENT: u64 = 90;
const WAIT_FOR_RELEASED_MESSAGES: Odds = OneIn(2);
const CHANGE_LEADER_AGAIN: Odds = OneIn(4);
const ELECT_VICTIM: Odds = OneIn(2);

/// A single event that needs no release: a request of a client or an operator, a campaign or a restart.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Activity {
    Write,
    Read,
    Snapshot,
    ChangeMembership,
    Transfer,
    Campaign,
    Restart,
}

/// Divides the voters other than the leader and the victim.
pub(crate) struct BareMajority {
    /// The voters that the leader and the victim need for a majority.
    pub(crate) partners: Vec<u64>,
    pub(crate) outsiders: Vec<u64>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ImpairedPart {
    Victim,
    RepliesToLeader,
    ReachOfLeader,
    Disk,
}

#[derive(Clone, Copy)]
enum VictimFault {
    Down,
    Isolated,
    ImpairedMessages,
}

/// How long to wait after an activity.
#[derive(Clone, Copy)]
enum Gap {
    FewHops,
    UntilSettled,
    Heartbeat,
}

impl Script<'_> {
    /// Impairs one to three of these: the victim, the replies to the leader, the leader's messages, and a disk.
    pub(crate) fn impair_at_random(&mut self) {
        let mut parts = IMPAIRED_PARTS.to_vec();
        for _ in 0..self.draw.of(IMPAIRMENTS_AT_ONCE) {
            let part = self.draw.of(&parts);
            parts.retain(|(other, _)| *other != part);
            match part {
                ImpairedPart::Victim => self.impair_victim(),
                ImpairedPart::RepliesToLeader => self.impair_replies(),
                ImpairedPart::ReachOfLeader => self.limit_reach_of_leader(),
                ImpairedPart::Disk => {
                    let node = self.draw.of(&[(self.victim, 3), (self.leader, 1)]);
                    self.impair_disk(node);
                }
            }
        }
    }

    /// The victim gets the leader's messages late, twice or not at all.
    pub(crate) fn impair_victim(&mut self) {
        use MessageKind::*;
        let victim = self.victim;
        match self.draw.of(VICTIM_FAULTS) {
            VictimFault::Down => self.schedule.impair(Impairment::Down(victim)),
            VictimFault::Isolated => self.schedule.impair(Impairment::isolation_of(victim)),
            VictimFault::ImpairedMessages => {
                let messages = self.maybe_narrow(
                    Messages::of_link(self.leader, victim),
                    &[AppendEntries, InstallSnapshot, RequestVote, TimeoutNow],
                );
                self.impair_messages(messages, victim);
            }
        }
    }

    /// The leader gets the messages of the victim, or of all nodes, late, twice or not at all.
    pub(crate) fn impair_replies(&mut self) {
        use MessageKind::*;
        let all = self.draw.any_of(&[Messages::of_link(self.victim, self.leader), Messages::to(self.leader)]);
        // `AppendReply` is listed twice, which doubles its chance.
        let messages = self.maybe_narrow(all, &[AppendReply, AppendReply, VoteReply, RequestVote]);
        self.impair_messages(messages, self.victim);
    }

    /// Drops, holds or repeats messages from or to `node`.
    pub(crate) fn impair_messages(&mut self, messages: Messages, node: u64) {
        if self.draw.happens(DROP_INSTEAD_OF_DELAY) {
            self.schedule
                .impair_with_first_supported(&[Impairment::Drop(messages), Impairment::isolation_of(node)]);
        } else {
            self.delay_messages(messages, node);
        }
    }

    /// Holds or repeats messages. If the system supports neither, all messages of `node` wait.
    pub(crate) fn delay_messages(&mut self, messages: Messages, node: u64) {
        use Impairment::*;
        let mut choices = vec![Hold(messages), Hold(Messages { kind: None, ..messages }), Clog(node)];
        if self.draw.happens(REPEAT_INSTEAD_OF_HOLD) {
            choices.insert(0, Repeat(messages));
        }
        self.schedule.impair_with_first_supported(&choices);
    }

    /// The leader's messages reach only the victim, or no node at all.
    pub(crate) fn limit_reach_of_leader(&mut self) {
        let reached = self.draw.of(&[(self.victim, 3), (self.leader, 1)]);
        self.let_leader_reach_only(reached);
    }

    /// The leader's messages reach no other node than `reached`. If that is the leader itself, they reach none.
    pub(crate) fn let_leader_reach_only(&mut self, reached: u64) {
        for to in (1..=self.scenario.cluster.servers()).filter(|node| ![self.leader, reached].contains(node))
        {
            let messages = Messages::of_link(self.leader, to);
            self.schedule
                .impair_with_first_supported(&[Impairment::Drop(messages), Impairment::Hold(messages)]);
        }
    }

    /// The writes of a node are lost in a crash at the release, become durable only then, or take several round trips.
    pub(crate) fn impair_disk(&mut self, node: u64) {
        let slow = Impairment::SlowDisk(node, Span::millis(self.draw.count(SLOW_SYNC_MILLIS)));
        let choices = [Impairment::LoseWrites(node), Impairment::StallDisk(node), slow];
        // The choices after the preferred one are fallbacks for a system that doesn't support it.
        let preferred = self.draw.below(choices.len() as u64) as usize;
        self.schedule.impair_with_first_supported(&choices[preferred..]);
    }

    /// May narrow `messages` down to one of the `kinds`, or to those that are sent soon.
    fn maybe_narrow(&mut self, messages: Messages, kinds: &[MessageKind]) -> Messages {
        let is_single_kind = self.system.shows_raft_state() && self.draw.happens(IMPAIR_SINGLE_KIND);
        let kind = if is_single_kind { Some(self.draw.any_of(kinds)) } else { None };
        let within = self.draw.any_of(&[Some(SETTLE_TIME), Some(self.heartbeat_round()), None, None]);
        Messages { kind, within: if is_single_kind { None } else { within }, ..messages }
    }

    pub(crate) fn release_all_impairments(&mut self) {
        self.release_percent(100);
    }

    /// Ends each impairment with a probability of `percent`.
    pub(crate) fn release_percent(&mut self, percent: u64) {
        self.schedule.release(&mut |_| self.draw.below(100) < percent);
    }

    pub(crate) fn any_activity(&mut self) -> Activity {
        let if_has = |feature, weight| if self.system.has(feature) { weight } else { 0 };
        self.draw.of(&[
            (Activity::Write, 8),
            (Activity::Read, 3),
            (Activity::Snapshot, if_has(Feature::Snapshots, 6)),
            (Activity::ChangeMembership, if_has(Feature::MembershipChanges, 2)),
            (Activity::Transfer, if_has(Feature::LeadershipTransfer, 2)),
            (Activity::Campaign, 1),
            (Activity::Restart, 2),
        ])
    }

    /// Performs some activities. The next one often begins before the last has taken effect.
    pub(crate) fn random_activities(&mut self, counts: RangeInclusive<u64>) {
        for _ in 0..self.draw.count(counts) {
            let activity = self.any_activity();
            self.perform(activity);
            match self.draw.of(GAPS) {
                Gap::FewHops => self.wait_up_to_hops(2),
                Gap::UntilSettled => self.schedule.wait(SETTLE_TIME),
                Gap::Heartbeat => self.schedule.wait(self.heartbeat_round()),
            }
        }
    }

    pub(crate) fn perform(&mut self, activity: Activity) {
        let leader = Target::Node(self.leader);
        let victim = Target::Node(self.victim);
        let any = Target::Node(self.any_node());
        match activity {
            Activity::Write => self.write_at_leader(),
            Activity::Read => {
                // The victim is listed twice, which doubles its chance.
                let node = self.draw.any_of(&[leader, victim, victim, any]);
                let key = self.draw.of(READ_KEYS);
                let mode = self.draw.of(READ_MODES);
                self.schedule.read_key(key, node, mode);
            }
            Activity::Snapshot => {
                let node = self.draw.any_of(&[leader, victim, Target::All]);
                self.schedule.act(Action::TakeSnapshot(node));
            }
            Activity::ChangeMembership => {
                if self.draw.happens(ASK_FOR_CHANGE_ONCE) {
                    self.ask_once_to_change_a_vote();
                } else {
                    self.keep_asking_to_change_a_vote();
                }
            }
            Activity::Transfer => self.schedule.act(Action::TransferLeadership(victim)),
            Activity::Campaign => self.schedule.act(Action::Campaign(victim)),
            Activity::Restart => {
                let node = self.draw.any_of(&[leader, victim, any, Target::All]);
                self.restart(node);
            }
        }
    }

    /// One or two clients write at the leader.
    pub(crate) fn write_at_leader(&mut self) {
        for _ in 0..self.draw.of(WRITES_AT_ONCE) {
            let leader = Target::Node(self.leader);
            if self.draw.happens(REUSE_CLIENT) {
                self.schedule.write_as_regular_client(leader)
            } else {
                self.schedule.write(leader)
            }
        }
    }

    pub(crate) fn restart(&mut self, node: Target) {
        self.schedule.act(Action::Crash(vec![node]));
        self.schedule.act(Action::Restart(vec![node]));
    }

    /// An operator sends the leader one request to add or remove a voter.
    pub(crate) fn ask_once_to_change_a_vote(&mut self) {
        self.change_one_vote(Some(Target::Node(self.leader)));
    }

    /// An operator asks to add or remove a voter, and retries until that succeeds.
    pub(crate) fn keep_asking_to_change_a_vote(&mut self) {
        self.change_one_vote(None);
    }

    /// Gives a vote to a node that has none, or takes one away. The operator sends one request to the `asked` node, or retries
    /// until it succeeds if that is `None`.
    pub(crate) fn change_one_vote(&mut self, asked: Option<Target>) {
        let voter_count = self.voters.len() as u64;
        let may_grow = self.system.declaration.supports_voters(voter_count + 1);
        let may_shrink = 0 < voter_count && self.system.declaration.supports_voters(voter_count - 1);
        let mut add = Vec::new();
        let mut learn = Vec::new();
        let mut remove = Vec::new();
        if may_grow
            && let Some(node) = self.next_newcomer()
            && (!may_shrink || self.draw.happens(GROW_INSTEAD_OF_SHRINK))
        {
            self.voters.push(node);
            add.push(Target::Node(node));
        } else if may_shrink {
            let node = self.voter_to_remove();
            self.voters.retain(|voter| *voter != node);
            if self.system.has(Feature::Learners) && self.draw.happens(DEMOTE_INSTEAD_OF_REMOVE) {
                learn.push(Target::Node(node));
            } else {
                remove.push(Target::Node(node));
            }
        } else {
            return;
        }
        self.schedule.act(Action::ChangeMembership { add, learn, remove, node: asked });
    }

    /// The first learner or spare that has no vote.
    fn next_newcomer(&self) -> Option<u64> {
        let cluster = &self.scenario.cluster;
        let spares = cluster.nodes + 1..=cluster.servers();
        cluster.learners.iter().copied().chain(spares).find(|node| !self.voters.contains(node))
    }

    fn voter_to_remove(&mut self) -> u64 {
        if self.voters.contains(&self.leader) && self.draw.happens(REMOVE_LEADER) {
            self.leader
        } else if self.draw.happens(REMOVE_VICTIM) {
            self.victim
        } else {
            self.any_bystander()
        }
    }

    /// Forms the smallest majority that includes the leader and the victim.
    pub(crate) fn bare_majority(&self) -> BareMajority {
        let mut outsiders = self.voters.clone();
        outsiders.retain(|node| ![self.leader, self.victim].contains(node));
        let largest_minority = self.voters.len().saturating_sub(1) / 2;
        let partners = outsiders.split_off(largest_minority.min(outsiders.len()));
        BareMajority { partners, outsiders }
    }

    /// Writes at the leader, and then reads at the `old` leader and often at the victim, which must not return the older value.
    pub(crate) fn probe_for_stale_reads(&mut self, old: u64) {
        let writer = self.schedule.next_client();
        self.schedule.write_as(writer, Target::Node(self.leader));
        self.schedule.wait(SETTLE_TIME);
        let mode = if self.uses_leases() && self.draw.happens(READ_ON_LEASE) {
            ReadModeName::Lease
        } else {
            ReadModeName::Leader
        };
        self.schedule.read(Target::Node(old), mode);
        if self.draw.happens(READ_AT_VICTIM) {
            self.schedule.read(Target::Node(self.victim), ReadModeName::Follower);
        }
        if self.chooses_variation(WRITE_AT_OLD_LEADER) {
            self.schedule.write_as(writer, Target::Node(old));
        }
        self.schedule.wait(LATENCY * 3 / 2);
    }

    /// Releases nearly all impairments, may perform an activity, and may change the leader once more.
    pub(crate) fn release_and_recover(&mut self) {
        self.release_percent(RELEASED_PERCENT);
        if self.draw.happens(WAIT_FOR_RELEASED_MESSAGES) {
            self.schedule.wait_for_released();
        }
        self.wait_one_of(&[Span::ZERO, SETTLE_TIME, self.heartbeat_round()]);
        self.random_activities(0..=1);
        if self.draw.happens(CHANGE_LEADER_AGAIN) {
            // What the victim has kept or lost decides the next recovery.
            let next = if self.draw.happens(ELECT_VICTIM) { self.victim } else { self.any_bystander() };
            self.change_leader(next);
        }
    }
}
