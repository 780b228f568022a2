//! The facets of a run: small aspects of its steps, which tell a fuzzer of situations that no branch of the code stands for.
//!
//! Each is counted on its own. Their product would make nearly every run a new one.

use crate::base::time::Time;
use crate::engine::host::position;
use crate::engine::report::RunReport;
use crate::engine::trace::Record;
use crate::interface::replica::MessageFacts;
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The number of different facets. Most systems have a few thousand, so that few of them share a number.
pub const FACETS: usize = 1 << 15;

/// Sizes up to this one are told apart, since a limit in the code may be any of them. Of larger ones, the order of magnitude.
const EXACT_SIZES: u64 = 72;

/// The same for the number of times that a run reaches a mark.
const EXACT_COUNTS: u64 = 8;

#[derive(Clone, Copy)]
enum Facet {
    /// An input, the role before and after it, and the kinds of messages that it caused.
    Reaction,
    /// An input and the one before it at the same node.
    Order,
    /// An input, and how far its node is behind the others.
    Standing,
    /// A message, and what has happened while it was under way.
    Journey,
    /// The role, the last input and the pending writes of a node that crashes.
    Crash,
    EntriesInMessage,
    EntriesApplied,
    WritesSynced,
    EqualInputs,
    Lag,
    Starts,
}

/// The kinds of inputs that are no messages. Those of messages are below them.
#[derive(Clone, Copy)]
enum Input {
    Start = 1 << 12,
    Timeout,
    Request,
    Synced,
    Instruction,
    Campaign,
}

#[derive(Clone, Default)]
struct Node {
    /// `None` until it changes after a start.
    role: Option<Role>,
    term: u64,
    last: u64,
    applied: u64,
    synced: u64,
    starts: u64,
    started_at: Time,
    /// When it last changed its role or term.
    changed_at: Time,
    input: u64,
    /// How often in a row it has had that input.
    equal_inputs: u64,
}

/// The messages under way from one node to another.
#[derive(Clone, Default)]
struct Link {
    /// When each was sent, and when it is due.
    messages: Vec<(Time, Time)>,
    /// When the newest one that has arrived was sent.
    newest: Time,
}

struct Step {
    node: usize,
    role: Option<Role>,
    /// A set of the kinds of its messages.
    sent: u64,
    applied: u64,
}

struct Reader<F> {
    nodes: Vec<Node>,
    links: Vec<Link>,
    highest_term: u64,
    highest_applied: u64,
    step: Option<Step>,
    /// The time and the node of the last step or crash.
    moment: Option<(Time, NodeId)>,
    visit: F,
}

/// Calls `visit` with each facet in a run of so many `nodes`, and with the time and the node of its step. Marks have no step.
pub(super) fn read(
    report: &RunReport,
    records: &[(Time, Record)],
    nodes: u64,
    mut visit: impl FnMut(usize, Option<(Time, NodeId)>),
) {
    report.reached.marks.iter().for_each(|(name, count)| visit(of_mark(name, *count), None));
    let nodes = nodes as usize;
    let mut reader = Reader {
        nodes: vec![Node::default(); nodes],
        links: vec![Link::default(); nodes * nodes],
        highest_term: 0,
        highest_applied: 0,
        step: None,
        moment: None,
        visit,
    };
    for (at, record) in records {
        if record.is_input() || matches!(record, Record::Booted { .. } | Record::Crashed { .. }) {
            reader.end_step();
            reader.moment = record.node().map(|node| (*at, node));
        }
        reader.read(*at, record);
    }
    reader.end_step();
}

/// The facet of a mark that a run has reached so often. A count may be the way to a bug, so small ones are told apart.
pub(super) fn of_mark(name: &str, count: u64) -> usize {
    let class = if count <= EXACT_COUNTS { count } else { EXACT_COUNTS + u64::from(count.ilog2()) };
    xxh3_64_with_seed(name.as_bytes(), class) as usize % FACETS
}

fn number(role: Option<Role>) -> u64 {
    role.unwrap_or(Role::Follower) as u64
}

impl<F: FnMut(usize, Option<(Time, NodeId)>)> Reader<F> {
    fn read(&mut self, at: Time, record: &Record) {
        match *record {
            Record::Delivered { ref message } => self.deliver(at, message),
            Record::Timeout { node } => self.begin_step(node, Input::Timeout as u64),
            Record::Campaign { node } => self.begin_step(node, Input::Campaign as u64),
            Record::RequestDelivered { node, .. } => self.begin_step(node, Input::Request as u64),
            Record::Instructed { node, instruction } => {
                self.begin_step(node, Input::Instruction as u64 | (instruction as u64) << 8);
            }
            Record::Synced { node, seq } => {
                self.begin_step(node, Input::Synced as u64);
                let before = std::mem::replace(&mut self.nodes[position(node)].synced, seq.0);
                self.size(Facet::WritesSynced, 0, seq.0.saturating_sub(before));
            }
            Record::Booted { node, last, .. } => {
                self.begin_step(node, Input::Start as u64);
                let node = &mut self.nodes[position(node)];
                let (starts, last) = (node.starts + 1, last.index.0);
                *node = Node { starts, last, started_at: at, input: node.input, ..Node::default() };
                self.size(Facet::Starts, 0, starts);
            }
            Record::Crashed { node, pending } => {
                let Node { role, input, .. } = self.nodes[position(node)];
                self.facet(Facet::Crash, [number(role), input, pending.min(2)]);
            }
            Record::Sent { ref message, arrival } => self.send(at, message, arrival),
            Record::Duplicated { ref message, arrival } => self.link(message).messages.push((at, arrival)),
            Record::Became { node: id, term, role } => {
                let node = &mut self.nodes[position(id)];
                (node.role, node.term, node.changed_at) = (Some(role), term.0, at);
                self.highest_term = self.highest_term.max(term.0);
            }
            Record::Applied { node, id, .. } => {
                self.nodes[position(node)].applied = id.index.0;
                self.step.iter_mut().for_each(|step| step.applied += 1);
                self.highest_applied = self.highest_applied.max(id.index.0);
            }
            Record::Stepped { node, last, .. } => self.nodes[position(node)].last = last.index.0,
            _ => {}
        }
    }

    fn deliver(&mut self, at: Time, message: &MessageFacts) {
        let kind = u64::from(message.kind.whole_number());
        let input = kind | u64::from(message.granted) << 8 | u64::from(0 < message.entries) << 9;
        self.begin_step(message.to, input);
        self.size(Facet::EntriesInMessage, 0, u64::from(message.entries));
        let link = self.link(message);
        // A message that is not due now has waited at its receiver.
        let sent_at = link.messages.iter().find(|(_, due)| *due == at).map(|(sent_at, _)| *sent_at);
        link.messages.retain(|(_, due)| at <= *due);
        let is_overtaken = sent_at.is_some_and(|sent_at| sent_at < link.newest);
        link.newest = link.newest.max(sent_at.unwrap_or_default());
        let [from, to] = [message.from, message.to].map(|node| &self.nodes[position(node)]);
        let outlived =
            [from.started_at, to.started_at, to.changed_at].map(|time| sent_at.is_some_and(|at| at < time));
        let journey =
            outlived.into_iter().chain([is_overtaken]).fold(0, |set, is_so| set << 1 | u64::from(is_so));
        let age = message.term.0.cmp(&to.term) as i8 as u64;
        self.facet(Facet::Journey, [input, if sent_at.is_some() { journey } else { u64::MAX }, age]);
    }

    fn send(&mut self, at: Time, message: &MessageFacts, arrival: Time) {
        self.link(message).messages.push((at, arrival));
        self.step.iter_mut().for_each(|step| step.sent |= 1 << (message.kind.whole_number() % 64));
    }

    fn begin_step(&mut self, id: NodeId, input: u64) {
        let node = &mut self.nodes[position(id)];
        let before = std::mem::replace(&mut node.input, input);
        node.equal_inputs = if before == input { node.equal_inputs + 1 } else { 1 };
        let Node { role, term, last, applied, equal_inputs, .. } = *node;
        let lag = self.highest_applied.saturating_sub(applied);
        let standing =
            [(self.highest_term - term).min(2), lag.min(2), last.cmp(&self.highest_applied) as i8 as u64 % 4];
        self.facet(Facet::Order, [before, input, u64::from(role == Some(Role::Leader))]);
        self.facet(
            Facet::Standing,
            [input, number(role), standing.iter().fold(0, |all, part| all * 4 + part)],
        );
        self.size(Facet::EqualInputs, u64::from(input == Input::Request as u64), equal_inputs);
        self.size(Facet::Lag, 0, lag);
        self.step = Some(Step { node: position(id), role, sent: 0, applied: 0 });
    }

    fn end_step(&mut self) {
        let Some(Step { node, role, sent, applied }) = self.step.take() else { return };
        let roles = number(role) << 8 | number(self.nodes[node].role);
        self.facet(Facet::Reaction, [self.nodes[node].input, roles, sent]);
        self.size(Facet::EntriesApplied, 0, applied);
    }

    fn link(&mut self, message: &MessageFacts) -> &mut Link {
        &mut self.links[position(message.from) * self.nodes.len() + position(message.to)]
    }

    fn size(&mut self, facet: Facet, variant: u64, size: u64) {
        let class = if size <= EXACT_SIZES { size } else { EXACT_SIZES + u64::from(size.ilog2()) };
        self.facet(facet, [variant, class, 0]);
    }

    fn facet(&mut self, facet: Facet, parts: [u64; 3]) {
        let mix = |hash: u64, part: u64| (hash.rotate_left(29) ^ part).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let hash = parts.into_iter().fold(mix(1, facet as u64), mix);
        (self.visit)((hash >> (u64::BITS - FACETS.ilog2())) as usize, self.moment);
    }
}
