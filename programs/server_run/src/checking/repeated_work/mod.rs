//! Finds the nodes of a server that keep sending or writing the same data after the last fault.
//!
//! It sees only the calls on sockets and files, so a recorded and an unrecorded run agree. It also watches the time before the first
//! fault, which shows what is routine for this server.

mod chunks;
mod tally;

use super::ServerWorldView;
use seaworthy_core::Application;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::SortedSet;
use seaworthy_engine::base::history::{Completion, HistoryEvent};
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_log_parsers::printable;
use seaworthy_shared_types::HostId;
use std::collections::BTreeMap;
use std::rc::Rc;
use tally::{Output, Repetition, Rhythm, Tally};

/// Work is only mentioned once it was repeated this often without a client asking for it.
const REPETITIONS_MIN: u64 = 10;

/// A periodic job may have been this many times slower before the first fault, when the server was busy with its clients.
const ROUTINE_SLOWDOWN: u64 = 2;

/// Another channel does similar work unless it has this many times fewer repetitions.
const SIMILAR_COUNT_FACTOR: u64 = 2;

/// The time before the first fault reveals a periodic job if it lasts for this many of its periods.
const REVEALING_PERIODS: u64 = 2;

const PATH_MAX: usize = 120;

/// Where a node's data goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Channel {
    Link { from: NodeId, to: NodeId },
    Files(NodeId),
}

/// Records what nodes send and write, before the first fault and after the last.
#[derive(Default)]
pub(crate) struct WorkLog {
    before_faults: BTreeMap<Channel, Tally>,
    /// When nodes wrote files from their beginning before the first fault, by node and by path without digits. This
    /// also reveals a periodic job that saves a state which was still small or changing at that time.
    rewrites: BTreeMap<(NodeId, String), Rhythm>,
    /// The time of the last call before the first fault.
    calm_until: Time,
    after_faults: BTreeMap<Channel, Tally>,
    /// Counts the events that give a node a reason to work: an answered operation, an attempt at an update, or a request of the operator.
    prompts: u64,
    /// The hosts of the clients that are waiting for an update.
    updating: SortedSet<HostId>,
}

/// Work that a node is still repeating.
pub(super) struct RepeatedWork {
    pub(super) channel: Channel,
    repetition: Repetition,
    /// Whether it looks like a periodic job: nodes did it before the first fault too, or it is the same for all nodes.
    pub(super) is_routine: bool,
    /// Whether it is clearly not a periodic job: the time before the first fault was long enough to reveal one, and
    /// some other node is not involved.
    pub(super) is_unusual: bool,
}

impl WorkLog {
    pub(crate) fn on_client<A: Application>(&mut self, event: &HistoryEvent<A::Command, A::Answer>) {
        match event {
            HistoryEvent::Invoked { command, .. } if A::is_read(command) => {}
            HistoryEvent::Invoked { client, .. } => {
                self.updating.insert(HostId::of_client(client.0));
            }
            HistoryEvent::Completed { client, completion, .. } => {
                self.updating.remove(&HostId::of_client(client.0));
                self.prompts += u64::from(matches!(completion, Completion::Ok(_)));
            }
        }
    }

    /// Notes that the host of a client or of the operator sends something.
    pub(crate) fn on_request(&mut self, host: HostId) {
        self.prompts += u64::from(host == HostId::OPERATOR || self.updating.contains(&host));
    }

    /// Whether the nodes' output matters at this moment, which is before the first fault or after the last one.
    pub(crate) fn watches<R: Replica>(&mut self, run: &ServerWorldView<'_, R>) -> bool {
        if run.is_healed {
            return true;
        }
        let is_calm = run.counts.faults.keys().all(|kind| kind.facts().main_from_nodes.is_none());
        if is_calm {
            self.calm_until = run.now;
        }
        is_calm
    }

    /// Notes that a node sends data to another running node, on the stream with the number `flow`.
    pub(crate) fn on_send<R: Replica>(
        &mut self,
        run: &ServerWorldView<'_, R>,
        [from, to]: [NodeId; 2],
        flow: u64,
        data: &[u8],
    ) {
        let output = Output { at: run.now, flow, starts_over: false, path: None, data };
        self.add(run.is_healed, Channel::Link { from, to }, &output);
    }

    pub(crate) fn on_write<R: Replica>(
        &mut self,
        run: &ServerWorldView<'_, R>,
        node: NodeId,
        (file, path): (u64, &str),
        offset: u64,
        data: &[u8],
    ) {
        let starts_over = offset == 0;
        if starts_over && !run.is_healed {
            self.rewrites.entry((node, without_digits(path))).or_insert(Rhythm::new(run.now)).add(run.now);
        }
        let output = Output { at: run.now, flow: file, starts_over, path: Some(Rc::from(path)), data };
        self.add(run.is_healed, Channel::Files(node), &output);
    }

    fn add(&mut self, is_healed: bool, channel: Channel, output: &Output<'_>) {
        let tallies = if is_healed { &mut self.after_faults } else { &mut self.before_faults };
        tallies.entry(channel).or_default().add(output, self.prompts);
    }

    /// The work that nodes are repeating now, transfers first.
    pub(super) fn repeated<R: Replica>(&self, run: &ServerWorldView<'_, R>) -> Vec<RepeatedWork> {
        let current = self
            .after_faults
            .iter()
            .filter_map(|(channel, tally)| Some((*channel, tally.repetition(run.now)?)));
        let current = BTreeMap::from_iter(current);
        let running = Vec::from_iter(run.hosts.iter().filter(|it| it.replica.is_some()).map(|it| it.id));
        let mut found: Vec<RepeatedWork> = Vec::new();
        for (&channel, repetition) in current.iter().filter(|(_, it)| REPETITIONS_MIN <= it.unprompted) {
            let count = repetition.rhythm.count;
            let does_similar_work = |other: Channel| {
                current.get(&other).is_some_and(|it| count <= SIMILAR_COUNT_FACTOR * it.rhythm.count)
            };
            let siblings = channel.siblings(&running);
            let is_on_all_siblings =
                !siblings.is_empty() && siblings.iter().all(|other| does_similar_work(*other));
            let has_similar_channel = |node: &NodeId| {
                current.keys().any(|other| {
                    other.node() == *node && other.kind() == channel.kind() && does_similar_work(*other)
                })
            };
            let is_on_all_nodes = 1 < running.len() && running.iter().all(has_similar_channel);
            // A node that stores what it receives is only as unusual as that transfer. Links come first in the map.
            let source = found.iter().find(|work| {
                matches!(work.channel, Channel::Link { to, .. } if channel == Channel::Files(to))
                    && does_similar_work(work.channel)
            });
            let is_routine = is_on_all_siblings
                || is_on_all_nodes
                || source.is_some_and(|work| work.is_routine)
                || self.was_done_before_faults(channel, repetition);
            let was_calm_for_long =
                repetition.rhythm.period() * REVEALING_PERIODS <= self.calm_until.since_start();
            let is_unusual = !is_routine
                && was_calm_for_long
                && source.is_none_or(|work| work.is_unusual)
                && siblings.iter().any(|other| !does_similar_work(*other));
            found.push(RepeatedWork { channel, repetition: repetition.clone(), is_routine, is_unusual });
        }
        found
    }

    /// Whether similar work was going on before the first fault. Any node counts, because a job may move with the
    /// leader.
    fn was_done_before_faults(&self, channel: Channel, repetition: &Repetition) -> bool {
        let same_kind = self.before_faults.iter().filter(|(other, _)| other.kind() == channel.kind());
        let data_rhythms = same_kind.filter_map(|(_, tally)| Some(tally.repetition(self.calm_until)?.rhythm));
        let path = repetition.path.as_deref().map(without_digits);
        let same_path = self.rewrites.iter().filter(|((_, other), _)| Some(other) == path.as_ref());
        let longest_period = repetition.rhythm.period() * ROUTINE_SLOWDOWN;
        data_rhythms
            .chain(same_path.map(|(_, rhythm)| *rhythm))
            .any(|rhythm| rhythm.goes_on_at(self.calm_until) && rhythm.period() <= longest_period)
    }
}

fn without_digits(path: &str) -> String {
    path.replace(|character: char| character.is_ascii_digit(), "")
}

impl Channel {
    /// The node that does the work.
    pub(super) fn node(self) -> NodeId {
        let (Self::Link { from: node, .. } | Self::Files(node)) = self;
        node
    }

    pub(super) fn nodes(self) -> Vec<NodeId> {
        match self {
            Self::Link { from, to } => vec![from, to],
            Self::Files(node) => vec![node],
        }
    }

    /// What the channel's node does. The ids of suspects contain these words, so they must not change.
    pub(super) fn kind(self) -> &'static str {
        match self {
            Self::Link { .. } => "sends the same data again and again",
            Self::Files(_) => "writes the same data again and again",
        }
    }

    /// The channels that a periodic job would use too: the sender's links to the other running nodes, or those nodes' files.
    fn siblings(self, running: &[NodeId]) -> Vec<Self> {
        let others = running.iter().filter(|node| !self.nodes().contains(node));
        let sibling = |other: &NodeId| match self {
            Self::Link { from, .. } => Self::Link { from, to: *other },
            Self::Files(_) => Self::Files(*other),
        };
        others.map(sibling).collect()
    }
}

impl RepeatedWork {
    pub(super) fn since(&self) -> Time {
        self.repetition.rhythm.first
    }

    pub(super) fn count(&self) -> u64 {
        self.repetition.rhythm.count
    }

    /// How often it was repeated without a client asking for it and without new data beside it.
    pub(super) fn fruitless_count(&self) -> u64 {
        if self.repetition.is_dominant { self.repetition.unprompted } else { 0 }
    }

    pub(super) fn duration(&self) -> Span {
        self.repetition.rhythm.last - self.since()
    }

    pub(super) fn total_bytes(&self) -> u64 {
        self.count() * self.repetition.bytes
    }

    /// Describes the work, such as `n1 sent n3 the same 264 KiB 593 times in 12.4s`.
    pub(super) fn text<R: Replica>(&self, run: &ServerWorldView<'_, R>) -> String {
        let name = |node: NodeId| run.name_of(node.into());
        let rounded_kibibytes = (self.repetition.bytes + 512) / 1024;
        let data = format!("the same {} KiB", grouped(rounded_kibibytes));
        let duration = Span::millis(self.duration().0 / Span::millis(1).0);
        let times = format!("{} times in {duration}", grouped(self.count()));
        match self.channel {
            Channel::Link { from, to } => format!("{} sent {} {data} {times}", name(from), name(to)),
            Channel::Files(node) => {
                let path = printable(self.repetition.path.as_deref().unwrap_or_default(), PATH_MAX);
                format!("{} wrote {data} {times}, most recently to {path}", name(node))
            }
        }
    }
}
