//! A fault burst: dozens of small faults and requests that overlap, while messages are late enough to race with the timers.
//!
//! A plot makes a few events happen in one order, and waits for each to take effect. A burst plans nothing. Its events come so
//! quickly that each finds the earlier ones unfinished, so one run tries many combinations that no plot has. All its times are
//! relative to the election timeout.

use super::draw::Odds::{self, AllButOneIn, OneIn};
use super::draw::{Weighted, whole_micros};
use super::schedule::{Impairment, Messages};
use super::script::Script;
use super::traffic::KEYS;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::interface::replica::MessageKind;
use seaworthy_engine::scenarios::model::{Action, Distribution, ReadModeName};
use seaworthy_engine::scenarios::scalar::Target;

/// The usual longest latency, in percent of the election timeout.
const LATENCY_PERCENTAGES: [u64; 4] = [15, 40, 100, 250];

/// The mean time between two events, in percent of that latency.
const PAUSE_PERCENTAGES: [u64; 3] = [20, 50, 120];

const EVENT_COUNTS: [u64; 3] = [10, 30, 60];

/// The shortest fault, in percent of the election timeout.
const SHORTEST_FAULT_PERCENTAGES: [u64; 2] = [4, 12];

/// How often the length of the shortest fault may double.
const FAULT_DOUBLINGS_MAX: u64 = 5;

/// A write that is not from a new client comes from one of this many.
const REUSED_CLIENTS: u64 = 3;

/// The shortest time that a message or a sync takes.
const FASTEST: Span = Span::micros(100);

/// Each burst multiplies the usual weight of each kind of event by one of these.
const WEIGHT_FACTORS: [u32; 3] = [0, 1, 3];

/// The longest sync of a slow disk, in percent of the latency.
const SYNC_PERCENTAGES: [u64; 2] = [30, 100];

// The odds of a whole burst.
const UNIFORM_LATENCY: Odds = OneIn(2);
const SLOW_DISKS: Odds = OneIn(2);

// The odds of each event.
const NEW_VICTIM: Odds = OneIn(10);
const ISOLATE_LEADER_AFTER_HEALING: Odds = AllButOneIn(3);
const CHANGE_ONLY_ONE_VOTE: Odds = OneIn(2);
const NEW_CLIENT: Odds = OneIn(2);
const READER_STAYS_WITH_NODE: Odds = OneIn(2);
const SCOPES: Weighted<Scope> =
    &[(Scope::OneKindOnLinks, 1), (Scope::OneKindEverywhere, 1), (Scope::AllKindsOnLinks, 3)];

/// The kinds of messages that a fault may single out in a Raft.
const KINDS: [MessageKind; 8] = [
    MessageKind::AppendEntries,
    MessageKind::AppendReply,
    MessageKind::InstallSnapshot,
    MessageKind::SnapshotReply,
    MessageKind::RequestVote,
    MessageKind::VoteReply,
    MessageKind::TimeoutNow,
    MessageKind::ReadIndexReply,
];

#[derive(Clone, Copy)]
enum Event {
    Write,
    Read,
    Restart,
    Outage,
    StalledDisk,
    DroppedMessages,
    HeldMessages,
    RepeatedMessages,
    CutOffNode,
    CutOffLeader,
    Campaign,
    Transfer,
    MembershipChange,
    Snapshot,
    Episode,
}

/// Which messages a fault affects.
#[derive(Clone, Copy)]
enum Scope {
    OneKindOnLinks,
    OneKindEverywhere,
    AllKindsOnLinks,
}

impl Script<'_> {
    pub(crate) fn fault_burst(&mut self) {
        let latency = percent(self.timeouts(1), self.draw.any_of(&LATENCY_PERCENTAGES));
        let pause = percent(latency, self.draw.any_of(&PAUSE_PERCENTAGES));
        let shortest_fault = percent(self.timeouts(1), self.draw.any_of(&SHORTEST_FAULT_PERCENTAGES));
        let events = self.weighted_events();
        self.slow_down(latency);
        for _ in 0..self.draw.any_of(&EVENT_COUNTS) {
            let event = self.draw.of(&events);
            let length = shortest_fault * self.draw.any_magnitude(FAULT_DOUBLINGS_MAX);
            self.cause_event(event, length);
            // On average, this wait is one `pause`.
            let wait = percent(pause, self.draw.below(200));
            self.schedule.wait(wait);
        }
        self.schedule.wait(latency);
    }

    /// Each burst leaves out some kinds of events and has many of others, so that some bursts repeat one kind often enough to reach
    /// a limit.
    fn weighted_events(&mut self) -> Vec<(Event, u32)> {
        let if_has = |feature, weight| if self.system.has(feature) { weight } else { 0 };
        let usual = [
            (Event::Write, 6),
            (Event::Read, 5),
            (Event::Restart, 2),
            (Event::Outage, 2),
            (Event::StalledDisk, 1),
            (Event::DroppedMessages, 4),
            (Event::HeldMessages, 5),
            (Event::RepeatedMessages, 4),
            (Event::CutOffNode, 2),
            (Event::CutOffLeader, 1),
            (Event::Campaign, 3),
            (Event::Transfer, if_has(Feature::LeadershipTransfer, 3)),
            (Event::MembershipChange, if_has(Feature::MembershipChanges, 4)),
            (Event::Snapshot, if_has(Feature::Snapshots, 3)),
            (Event::Episode, 2),
        ];
        let drawn = usual.map(|(event, weight)| (event, weight * self.draw.any_of(&WEIGHT_FACTORS)));
        // Some writes and reads are always possible, because few faults have any effect without clients.
        [(Event::Write, 2), (Event::Read, 1)].into_iter().chain(drawn).collect()
    }

    /// Messages take up to about `latency` and overtake each other. Syncs are often slow too.
    fn slow_down(&mut self, latency: Span) {
        let uniform = Distribution::Uniform { min: FASTEST, max: latency.max(FASTEST) };
        let skewed = Distribution::LogNormal { median: percent(latency, 25), p99: percent(latency, 300) };
        self.schedule.act(Action::Latency(if self.draw.happens(UNIFORM_LATENCY) { uniform } else { skewed }));
        if self.draw.happens(SLOW_DISKS) {
            let max = percent(latency, self.draw.any_of(&SYNC_PERCENTAGES)).max(FASTEST);
            let sync = Distribution::Uniform { min: FASTEST, max };
            self.schedule.act(Action::SlowDisk { node: Target::All, sync });
        }
    }

    /// Makes one event happen, mostly to the victim. A fault that lasts ends after `length`.
    fn cause_event(&mut self, event: Event, length: Span) {
        let servers = self.scenario.cluster.servers();
        if self.draw.happens(NEW_VICTIM) {
            self.victim = self.draw.between(1, servers);
        }
        let any = self.draw.between(1, servers);
        let node = self.draw.of(&[(self.victim, 3), (self.leader, 1), (any, 1)]);
        // `Target::Leader` is resolved during the run. It hits the real leader, which the script can only guess after a few events.
        let target = self.draw.of(&[(Target::Node(node), 3), (Target::Leader, 1)]);
        match event {
            Event::Write => self.write_any_key(),
            Event::Read => self.read_in_any_mode(target),
            Event::Restart => {
                self.schedule.act(Action::Crash(vec![target]));
                self.schedule.act(Action::Restart(vec![Target::All]));
            }
            Event::Outage => {
                let outage = self.draw.any_of(&[Impairment::Down(node), Impairment::Pause(node)]);
                self.schedule.impair_for(&[outage], length);
            }
            Event::StalledDisk => {
                let stall = self.draw.any_of(&[Impairment::LoseWrites(node), Impairment::StallDisk(node)]);
                self.schedule.impair_for(&[stall], length);
            }
            Event::DroppedMessages => {
                let messages = self.any_messages_of(node);
                self.schedule.impair_for(&[Impairment::Drop(messages)], length);
            }
            Event::HeldMessages => {
                let within = self.draw.any_of(&[None, Some(percent(length, 25))]);
                let messages = Messages { within, ..self.any_messages_of(node) };
                self.schedule.impair_for(&[Impairment::Hold(messages)], length);
            }
            Event::RepeatedMessages => {
                let within = Some(percent(self.timeouts(1), 25).min(length));
                let messages = Messages { within, ..self.any_messages_of(node) };
                self.schedule.impair_for(&[Impairment::Repeat(messages)], percent(length, 200));
            }
            Event::CutOffNode => {
                for messages in [Messages::to(node), Messages::from(node)] {
                    self.schedule.impair_for(&[Impairment::Drop(messages)], length);
                }
            }
            Event::CutOffLeader => {
                self.schedule.act(Action::Heal {});
                if self.draw.happens(ISOLATE_LEADER_AFTER_HEALING) {
                    self.schedule.act(Action::Isolate(Target::Leader));
                }
            }
            Event::Campaign => {
                self.schedule.act(Action::Campaign(Target::Node(node)));
                self.assume_leader_is(node);
            }
            Event::Transfer => self.schedule.act(Action::TransferLeadership(Target::Node(node))),
            Event::MembershipChange if self.draw.happens(CHANGE_ONLY_ONE_VOTE) => {
                self.change_one_vote(Some(Target::Leader))
            }
            Event::MembershipChange => self.change_roles(Target::Leader),
            Event::Snapshot => {
                let node = self.draw.any_of(&[target, Target::Leader, Target::All]);
                self.schedule.act(Action::TakeSnapshot(node));
            }
            Event::Episode => self.any_episode(&[]),
        }
    }

    /// A new or a reused client writes. One that has written before already has a session, so its write costs only one entry.
    fn write_any_key(&mut self) {
        let new = self.schedule.next_client();
        let client = if self.draw.happens(NEW_CLIENT) { new } else { self.draw.below(REUSED_CLIENTS) as u32 };
        let command = format!("SET a{} v{new}", self.draw.below(KEYS));
        self.schedule.ask_as(client, command, Target::Leader);
    }

    fn read_in_any_mode(&mut self, node: Target) {
        let mode = self.draw.of(&[
            (ReadModeName::Leader, 1),
            (ReadModeName::Follower, 2),
            (ReadModeName::Lease, if self.uses_leases() { 3 } else { 0 }),
        ]);
        self.schedule.read(node, mode);
        if self.draw.happens(READER_STAYS_WITH_NODE) {
            self.schedule.insist();
        }
    }

    /// Draws the messages of one or all links of `node`, or the messages of one kind.
    fn any_messages_of(&mut self, node: u64) -> Messages {
        let servers = self.scenario.cluster.servers();
        let other = self.draw.other_node(node, servers);
        let links = self.draw.any_of(&[
            Messages::to(node),
            Messages::from(node),
            Messages::of_link(node, other),
            Messages::of_link(other, node),
        ]);
        let kind = Some(self.draw.any_of(&KINDS));
        match self.draw.of(SCOPES) {
            Scope::OneKindOnLinks if self.system.shows_raft_state() => Messages { kind, ..links },
            Scope::OneKindEverywhere if self.system.shows_raft_state() => {
                Messages { from: None, to: None, kind, within: None }
            }
            _ => links,
        }
    }
}

/// A share of `span` in whole microseconds, and at least one.
fn percent(span: Span, percent: u64) -> Span {
    whole_micros(span / 100 * percent)
}
