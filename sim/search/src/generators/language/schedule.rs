//! The timeline and the rules of a scenario while they are being written, usually from the start to the end.
//!
//! An impairment is begun by one move and released by a later one. It becomes actions or a rule only in [`Schedule::finish`],
//! when its length is known.

mod period;

use period::Period;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::interface::replica::MessageKind;
use seaworthy_engine::scenarios::model::{
    Action, OngoingFault, Purpose, ReadModeName, Rule, TimelineEvent, Verdict,
};
use seaworthy_engine::scenarios::random_operations::COLD_KEY;
use seaworthy_engine::scenarios::scalar::Target;
use std::collections::BTreeSet;

/// How long a sync takes on a disk that is not slow.
pub(crate) const SYNC: Span = Span::millis(1);

/// A release takes this long, so that no impairment is empty.
const SHORTEST_IMPAIRMENT: Span = Span::millis(1);

/// The most clients that a schedule uses. Further operations reuse a client, and wait for its earlier ones.
const CLIENTS: u32 = 100;

/// The number of the schedule's first client. The lower numbers are left to a workload.
pub(crate) const FIRST_CLIENT: u32 = 10;

/// The client that is used again and again, so that it mostly has a session already. It counts from [`FIRST_CLIENT`].
pub(crate) const REGULAR_CLIENT: u32 = 0;

/// All appends of a run may be open at once, and the search for their order takes time that is exponential in their number.
const APPENDS_MAX: u32 = 6;

pub struct Schedule<'a> {
    system: &'a Declaration,
    pub now: Span,
    /// The end of the faults, if it is set in advance. Actions from then on are left out.
    pub end: Option<Span>,
    pub(super) events: Vec<TimelineEvent>,
    rules: Vec<Rule>,
    /// The rules that apply only if no rule of an impairment matches.
    last_rules: Vec<Rule>,
    impairments: Vec<Period>,
    /// How many operations there are so far. This also numbers new clients and values.
    operation_count: u32,
    append_count: u32,
}

/// A filter that selects some of the messages between nodes.
#[derive(Clone, Copy)]
pub struct Messages {
    /// `None` for all senders.
    pub from: Option<u64>,
    /// `None` for all receivers.
    pub to: Option<u64>,
    pub kind: Option<MessageKind>,
    /// Selects only the messages that are sent within this time after the impairment begins. With `None`, it selects all that are
    /// sent until the impairment ends.
    pub within: Option<Span>,
}

/// A fault that lasts until it is released.
#[derive(Clone, Copy)]
pub enum Impairment {
    Drop(Messages),
    /// The messages are delayed, so that the first arrives at the release.
    Hold(Messages),
    /// The messages arrive as usual, and their copies begin to arrive at the release.
    Repeat(Messages),
    /// All messages from and to a node wait in their order.
    Clog(u64),
    /// Each sync of a node takes this long.
    SlowDisk(u64, Span),
    /// The writes of a node do not become durable before the release.
    StallDisk(u64),
    /// Like `StallDisk`, but at the release the node crashes and restarts, so it may lose those writes.
    LoseWrites(u64),
    Down(u64),
    Pause(u64),
    /// Two nodes reach only each other. Naming one node twice isolates it. The release heals all partitions.
    Separate(u64, u64),
}

impl Messages {
    pub fn of_link(from: u64, to: u64) -> Self {
        Self { from: Some(from), ..Self::to(to) }
    }

    pub fn to(node: u64) -> Self {
        Self { from: None, to: Some(node), kind: None, within: None }
    }

    pub fn from(node: u64) -> Self {
        Self { from: Some(node), to: None, kind: None, within: None }
    }

    fn is_loop(self) -> bool {
        self.from.is_some() && self.from == self.to
    }

    /// The time at which the filter stops selecting messages, if its impairment lasts from `start` to `end`.
    fn sent_before(self, start: Span, end: Span) -> Span {
        self.within.map_or(end, |within| start + within)
    }
}

impl Impairment {
    /// The node reaches no other, and no other reaches it.
    pub(crate) fn isolation_of(node: u64) -> Self {
        Self::Separate(node, node)
    }

    fn delays_messages(self) -> bool {
        matches!(self, Self::Hold(_) | Self::Repeat(_) | Self::Clog(_))
    }

    fn is_supported(self, system: &Declaration) -> bool {
        let supports_all = |kinds: &[FaultKind]| kinds.iter().all(|kind| system.supports(*kind));
        let may_reorder = !system.capabilities.assumes_ordered_links;
        match self {
            // A node sends nothing to itself. Moves ask for such a link if one node has two roles, as in a small cluster.
            Self::Drop(link) | Self::Hold(link) | Self::Repeat(link) if link.is_loop() => false,
            Self::Drop(_) => supports_all(&[FaultKind::Rule, FaultKind::Drop]),
            Self::Hold(messages) => {
                (may_reorder || messages.kind.is_none()) && supports_all(&[FaultKind::Rule])
            }
            Self::Repeat(_) => may_reorder && supports_all(&[FaultKind::Rule, FaultKind::Duplicate]),
            Self::Clog(_) => supports_all(&[FaultKind::Clog]),
            Self::SlowDisk(..) | Self::StallDisk(_) => supports_all(&[FaultKind::SlowDisk]),
            Self::LoseWrites(_) => supports_all(&[FaultKind::SlowDisk, FaultKind::Crash]),
            Self::Down(_) => supports_all(&[FaultKind::Crash]),
            Self::Pause(_) => supports_all(&[FaultKind::Pause]),
            Self::Separate(..) => supports_all(&[FaultKind::Partition]),
        }
    }
}

impl<'a> Schedule<'a> {
    pub fn new(system: &'a Declaration) -> Self {
        Self {
            system,
            now: Span::ZERO,
            end: None,
            events: Vec::new(),
            rules: Vec::new(),
            last_rules: Vec::new(),
            impairments: Vec::new(),
            operation_count: 0,
            append_count: 0,
        }
    }

    /// A schedule that begins `now`, in a run that already has this `timeline`. It uses new clients until it runs out of them.
    pub fn within(system: &'a Declaration, timeline: &[TimelineEvent], now: Span) -> Self {
        let operations =
            timeline.iter().filter(|event| matches!(event.action, Action::Invoke { .. })).count();
        Self { now, operation_count: operations as u32, ..Self::new(system) }
    }

    /// A new client issues a command, and asks `node` first.
    pub(crate) fn ask(&mut self, command: String, node: Target) {
        self.ask_as(self.next_client(), command, node);
    }

    /// The `client` issues a command after its earlier operations, and asks `node` first.
    pub fn ask_as(&mut self, client: u32, command: String, node: Target) {
        self.invoke(client, command, node, None);
    }

    pub fn wait(&mut self, span: Span) {
        self.now.0 += span.0;
    }

    /// Goes back in time by up to `span`, but not to before the last action or impairment.
    pub(crate) fn rewind(&mut self, span: Span) {
        let impairment_times = self.impairments.iter().map(|period| period.end.unwrap_or(period.start));
        let last_move =
            self.events.iter().map(|event| event.at).chain(impairment_times).max().unwrap_or_default();
        let earliest = last_move.min(self.now);
        self.now = (self.now - span).max(earliest);
    }

    /// The time of the last action or release so far, or the current time if that is later.
    pub fn last_time(&self) -> Span {
        let ends = self.impairments.iter().filter_map(|period| period.end);
        self.events.iter().map(|event| event.at).chain(ends).fold(self.now, Span::max)
    }

    pub fn faults_and_repairs(&self) -> impl Iterator<Item = &TimelineEvent> {
        self.events
            .iter()
            .filter(|event| !matches!(event.action.facts().purpose, Purpose::Load | Purpose::Wait))
    }

    /// The clients that have an operation.
    pub fn clients(&self) -> BTreeSet<u32> {
        let client = |event: &TimelineEvent| match event.action {
            Action::Invoke { client, .. } => Some(client),
            _ => None,
        };
        self.events.iter().filter_map(client).collect()
    }

    /// Adds events as [`Self::act`] does, but before all others of the same time.
    pub fn precede_with(&mut self, mut events: Vec<TimelineEvent>) {
        events.retain(|event| self.admits(event.at, &event.action));
        self.events.splice(..0, events);
    }

    /// Goes to this time of the run, forward or back.
    pub(crate) fn at(&mut self, millis: u64) -> &mut Self {
        self.now = Span::millis(millis);
        self
    }

    /// Adds an action, unless the system does not support it.
    pub fn act(&mut self, action: Action) {
        if self.admits(self.now, &action) {
            self.events.push(TimelineEvent { at: self.now, action });
        }
    }

    fn admits(&self, at: Span, action: &Action) -> bool {
        self.system.supports_action(action) && self.end.is_none_or(|end| at < end)
    }

    /// Adds a fault, goes to the time `millis` of the run, and adds the fault's repair there.
    pub(crate) fn act_until(&mut self, fault: Action, millis: u64) {
        let repair = fault
            .facts()
            .begins
            .and_then(OngoingFault::repair)
            .expect("only a fault with a repair is given an end");
        self.act(fault);
        self.at(millis).act(repair);
    }

    /// Adds a rule, unless the system does not support it. It takes precedence over the impairments.
    pub(crate) fn add_rule(&mut self, rule: Rule) {
        if self.system.supports_rule(&rule) {
            self.rules.push(rule);
        }
    }

    /// Adds a rule for the messages that no other rule or impairment affects, unless the system does not support it.
    pub(crate) fn add_last_rule(&mut self, rule: Rule) {
        if self.system.supports_rule(&rule) {
            self.last_rules.push(rule);
        }
    }

    /// A new client writes a new value, and asks `node` first.
    pub(crate) fn write(&mut self, node: Target) {
        self.write_as(self.next_client(), node);
    }

    /// The number of a new client.
    pub(crate) fn next_client(&self) -> u32 {
        self.operation_count + 1
    }

    /// The `client` writes a new value. If it already has a session, the write is its only new entry in the log.
    pub fn write_as(&mut self, client: u32, node: Target) {
        self.ask_as(client, format!("SET a0 v{}", self.operation_count + 1), node);
    }

    pub(crate) fn write_as_regular_client(&mut self, node: Target) {
        self.write_as(REGULAR_CLIENT, node);
    }

    /// The `client` writes a key that no other write uses.
    pub fn write_cold_as(&mut self, client: u32, node: Target) {
        self.ask_as(client, format!("SET {COLD_KEY}{0} v{0}", self.operation_count + 1), node);
    }

    /// A new client appends to the value, so that every later read shows whether the write is lost.
    pub(crate) fn append(&mut self, node: Target) {
        self.append_count += 1;
        if self.append_count <= APPENDS_MAX {
            self.ask(format!("APPEND a0 v{}", self.operation_count + 1), node);
        } else {
            self.write_other_key(node);
        }
    }

    /// A new client writes a key of its own.
    pub(crate) fn write_other_key(&mut self, node: Target) {
        self.ask(format!("SET a{0} v{0}", self.operation_count + 1), node);
    }

    /// A new client writes a value of about this length.
    pub(crate) fn write_bytes(&mut self, node: Target, length: u64) {
        self.ask(format!("SET a0 {}{}", "v".repeat(length as usize), self.operation_count + 1), node);
    }

    /// Makes the client of the last operation stay with the node that it asks first.
    pub fn insist(&mut self) {
        if let Some(TimelineEvent { action: Action::Invoke { stay, .. }, .. }) = self.events.last_mut() {
            *stay = true;
        }
    }

    /// A new client reads the value, and asks `node` first.
    pub(crate) fn read(&mut self, node: Target, mode: ReadModeName) {
        self.read_key("a0", node, mode);
    }

    /// The `client` reads the value after its earlier operations, and asks `node` first.
    pub fn read_as(&mut self, client: u32, node: Target) {
        self.ask_as(client, "GET a0".into(), node);
    }

    pub(crate) fn read_key(&mut self, key: &str, node: Target, mode: ReadModeName) {
        self.invoke(self.operation_count + 1, format!("GET {key}"), node, Some(mode));
    }

    /// Begins an impairment, unless the system does not support it.
    pub(crate) fn impair(&mut self, impairment: Impairment) {
        self.impair_with_first_supported(&[impairment]);
    }

    /// Begins the first of these impairments that the system supports.
    pub(crate) fn impair_with_first_supported(&mut self, choices: &[Impairment]) {
        if let Some(&impairment) = choices.iter().find(|impairment| impairment.is_supported(self.system)) {
            self.impairments.push(Period { impairment, start: self.now, end: None });
        }
    }

    /// Begins the first of these impairments that the system supports. It ends by itself after `length`, which is also the delay
    /// of the messages that it holds.
    pub fn impair_for(&mut self, choices: &[Impairment], length: Span) {
        let next_position = self.impairments.len();
        self.impair_with_first_supported(choices);
        if let Some(added) = self.impairments.get_mut(next_position) {
            added.end = Some(added.start + length);
        }
    }

    /// Isolates each of `nodes`, so that it neither sends nor receives messages.
    pub(crate) fn cut_off(&mut self, nodes: &[u64]) {
        for node in nodes {
            self.impair_with_first_supported(&[
                Impairment::Drop(Messages::to(*node)),
                Impairment::Down(*node),
            ]);
            self.impair(Impairment::Drop(Messages::from(*node)));
        }
    }

    /// Ends each open impairment for which `ends` returns true.
    pub(crate) fn release(&mut self, ends: &mut dyn FnMut(&Impairment) -> bool) {
        self.wait(SHORTEST_IMPAIRMENT);
        for period in self.impairments.iter_mut().filter(|period| period.end.is_none()) {
            if ends(&period.impairment) {
                period.end_at(self.now);
            }
        }
    }

    /// Releases the messages that are held or repeated.
    pub(crate) fn release_messages(&mut self) {
        self.release(&mut |impairment| impairment.delays_messages());
    }

    pub(crate) fn release_all_but_messages(&mut self) {
        self.release(&mut |impairment| !impairment.delays_messages());
    }

    pub(crate) fn release_drops_from(&mut self, node: u64) {
        self.release(
            &mut |impairment| matches!(impairment, Impairment::Drop(messages) if messages.from == Some(node)),
        );
    }

    /// Waits until the messages that were released have arrived.
    pub(crate) fn wait_for_released(&mut self) {
        for Period { impairment, start, end } in &self.impairments {
            if let (Impairment::Hold(messages) | Impairment::Repeat(messages), Some(end)) = (impairment, end)
            {
                let delay = *end - *start;
                self.now = self.now.max(messages.sent_before(*start, *end) + delay);
            }
        }
    }

    /// Releases all impairments. Returns the sorted timeline, the rules, and the time at which the faults end.
    pub fn finish(mut self) -> (Vec<TimelineEvent>, Vec<Rule>, Span) {
        if let Some(end) = self.end {
            // The release below takes this long, and so brings the time to exactly `end`.
            self.now = end - SHORTEST_IMPAIRMENT;
        }
        self.release(&mut |_| true);
        let mut rules = self.rules;
        let mut events = Vec::new();
        // The first rule that matches decides, so the latest impairment comes first.
        let impairment_rules = self.impairments.iter().rev().filter_map(|period| period.rule(self.now));
        for rule in impairment_rules.chain(self.last_rules) {
            if !rules.iter().any(|earlier| earlier.covers(&rule)) {
                rules.push(rule);
            }
        }
        for period in &self.impairments {
            period.add_actions(self.now, &mut events);
        }
        events.retain(|event| self.system.supports_action(&event.action));
        events.append(&mut self.events);
        events.sort_shared_by_key(|event| event.at);
        (events, rules, self.now)
    }

    fn invoke(&mut self, client: u32, command: String, node: Target, read: Option<ReadModeName>) {
        self.operation_count += 1;
        let client = FIRST_CLIENT + client % CLIENTS;
        self.act(Action::Invoke { client, command, node: Some(node), stay: false, read });
    }
}

/// A rule for all messages that are sent before a time.
pub(crate) fn rule_for_all(before: Span, verdict: Verdict) -> Rule {
    let before = Some(before);
    Rule {
        from: None,
        to: None,
        kind: None,
        term: None,
        with_entries: None,
        nth: None,
        after: None,
        before,
        verdict,
    }
}

/// The whole milliseconds of `span`.
pub fn millis(span: Span) -> u64 {
    span.0 / 1_000_000
}
