//! The moves of which patterns are made. Each adds actions and rules at the present moment of a [`Schedule`], for given nodes.

use crate::base::capabilities::Capabilities;
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::interface::replica::MessageKind;
use crate::scenario::model::{Action, Distribution, ReadModeName, Rule, TimelineEvent, Verdict};
use crate::scenario::scalar::Target;

/// How long a sync takes on a disk that is not slow.
pub(super) const SYNC: Span = Span::millis(1);

/// A timeline and its rules, written from the start to the end.
pub(super) struct Schedule<'a> {
    system: &'a Capabilities,
    pub(super) now: Span,
    events: Vec<TimelineEvent>,
    rules: Vec<Rule>,
    /// The impairments that have not ended, each with its start.
    open: Vec<(Span, Impairment)>,
    clients: u32,
}

/// Some of the messages between nodes.
#[derive(Clone, Copy)]
pub(super) struct Messages {
    /// `None` for all senders.
    pub(super) from: Option<u64>,
    pub(super) to: u64,
    pub(super) kind: Option<MessageKind>,
    /// Only those that are sent within this time after the impairment begins.
    pub(super) within: Option<Span>,
}

/// A fault that lasts until it is released.
#[derive(Clone, Copy)]
pub(super) enum Impairment {
    Drop(Messages),
    /// The messages arrive from the release on.
    Hold(Messages),
    /// The messages arrive as usual, and again from the release on.
    Repeat(Messages),
    /// All messages from and to a node wait in their order.
    Clog(u64),
    /// The writes of a node do not become durable before the release.
    StallDisk(u64),
    /// The same, but at the release the node crashes and restarts, and may have lost them.
    LoseWrites(u64),
    Down(u64),
    Pause(u64),
    /// Two nodes, which may be the same, reach only each other.
    Separate(u64, u64),
}

impl Messages {
    /// All messages of a link.
    pub(super) fn of_link(from: u64, to: u64) -> Self {
        Self { from: Some(from), to, kind: None, within: None }
    }
}

impl Impairment {
    fn is_supported(self, system: &Capabilities) -> bool {
        let all = |kinds: &[FaultKind]| kinds.iter().all(|kind| system.supports(*kind));
        let reorders = !system.assumes_ordered_links;
        match self {
            Self::Drop(_) => all(&[FaultKind::Rule, FaultKind::Drop]),
            Self::Hold(_) => reorders && all(&[FaultKind::Rule]),
            Self::Repeat(_) => reorders && all(&[FaultKind::Rule, FaultKind::Duplicate]),
            Self::Clog(_) => all(&[FaultKind::Clog]),
            Self::StallDisk(_) => all(&[FaultKind::SlowDisk]),
            Self::LoseWrites(_) => all(&[FaultKind::SlowDisk, FaultKind::Crash]),
            Self::Down(_) => all(&[FaultKind::Crash]),
            Self::Pause(_) => all(&[FaultKind::Pause]),
            Self::Separate(..) => all(&[FaultKind::Partition]),
        }
    }
}

impl<'a> Schedule<'a> {
    pub(super) fn new(system: &'a Capabilities) -> Self {
        Self { system, now: Span::ZERO, events: Vec::new(), rules: Vec::new(), open: Vec::new(), clients: 0 }
    }

    pub(super) fn wait(&mut self, span: Span) {
        self.now.0 += span.0;
    }

    /// Adds an action, unless the system does not support it.
    pub(super) fn act(&mut self, action: Action) {
        if action.fault_kind().is_none_or(|kind| self.system.supports(kind)) {
            self.add(self.now, action);
        }
    }

    /// A new client writes a new value.
    pub(super) fn write(&mut self, node: Target) {
        self.invoke(format!("SET a v{}", self.clients + 1), node, None);
    }

    /// A new client reads the value.
    pub(super) fn read(&mut self, node: Target, mode: ReadModeName) {
        self.invoke("GET a".into(), node, Some(mode));
    }

    /// Begins an impairment. Returns false if the system does not support it.
    pub(super) fn impair(&mut self, impairment: Impairment) -> bool {
        let is_supported = impairment.is_supported(self.system);
        if is_supported {
            self.open.push((self.now, impairment));
        }
        is_supported
    }

    /// Ends each open impairment for which `ends` says so.
    pub(super) fn release(&mut self, mut ends: impl FnMut() -> bool) {
        // No impairment is empty.
        self.wait(Span::millis(1));
        for (start, impairment) in std::mem::take(&mut self.open) {
            if ends() { self.add_impairment(start, impairment) } else { self.open.push((start, impairment)) }
        }
    }

    /// Ends all impairments, and returns the timeline in its order, the rules, and the time of the last event.
    pub(super) fn finish(mut self) -> (Vec<TimelineEvent>, Vec<Rule>, Span) {
        self.release(|| true);
        self.events.sort_by_key(|event| event.at);
        // The first rule that matches decides. So held messages reach a node that gets no others.
        self.rules.sort_by_key(|rule| rule.verdict == Verdict::Drop);
        let mut rules: Vec<Rule> = Vec::new();
        for rule in self.rules {
            if !rules.iter().any(|earlier| earlier.covers(&rule)) {
                rules.push(rule);
            }
        }
        (self.events, rules, self.now)
    }

    fn add(&mut self, at: Span, action: Action) {
        self.events.push(TimelineEvent { at, action });
    }

    fn invoke(&mut self, command: String, node: Target, read: Option<ReadModeName>) {
        self.clients += 1;
        let stay = matches!(node, Target::Node(_));
        self.add(self.now, Action::Invoke { client: self.clients, command, node: Some(node), stay, read });
    }

    /// Adds an impairment that lasts from `start` until now.
    fn add_impairment(&mut self, start: Span, impairment: Impairment) {
        let (end, length) = (self.now, Span(self.now.0 - start.0));
        let slow_disk =
            |node, sync| Action::SlowDisk { node: Target::Node(node), sync: Distribution::Constant(sync) };
        let nodes = |node| vec![Target::Node(node)];
        let (begin, ending) = match impairment {
            Impairment::Drop(messages) => return self.add_rule(start, messages, Verdict::Drop),
            Impairment::Hold(messages) => return self.add_rule(start, messages, Verdict::Delay(length)),
            Impairment::Repeat(messages) => {
                return self.add_rule(start, messages, Verdict::Duplicate(length));
            }
            Impairment::Clog(node) => (Action::Clog(Target::Node(node)), vec![Action::Unclog {}]),
            Impairment::StallDisk(node) => (slow_disk(node, length), vec![slow_disk(node, SYNC)]),
            Impairment::LoseWrites(node) => (
                slow_disk(node, Span(length.0 + SYNC.0)),
                vec![Action::Crash(nodes(node)), slow_disk(node, SYNC), Action::Restart(nodes(node))],
            ),
            Impairment::Down(node) => (Action::Crash(nodes(node)), vec![Action::Restart(nodes(node))]),
            Impairment::Pause(node) => {
                (Action::Pause(Target::Node(node)), vec![Action::Resume(Target::Node(node))])
            }
            Impairment::Separate(one, other) => {
                let mut group = [one, other].map(Target::Node).to_vec();
                group.dedup();
                (Action::Partition { groups: vec![group] }, vec![Action::Heal {}])
            }
        };
        self.add(start, begin);
        ending.into_iter().for_each(|action| self.add(end, action));
    }

    fn add_rule(&mut self, start: Span, Messages { from, to, kind, within }: Messages, verdict: Verdict) {
        let end = within.map_or(self.now, |within| self.now.min(Span(start.0 + within.0)));
        let (after, before) = (Some(start), Some(end));
        self.rules.push(Rule {
            from,
            to: Some(to),
            kind,
            term: None,
            with_entries: None,
            nth: None,
            after,
            before,
            verdict,
        });
    }
}
