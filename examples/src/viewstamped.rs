//! Viewstamped Replication (Liskov and Cowling, 2012) as a system under test: a protocol that is not Raft. The argument
//! `bugs` searches for its deliberate mistakes.
//!
//! The primary of a view is the node at that position. View and log are on the disk, so there is no recovery protocol.

use seaworthy_sim::prelude::*;
use seaworthy_sim::replica::InjectedBug;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Each mistake by its name, with what a node does wrong.
const MISTAKES: [(&str, &str); 12] = [
    (
        "truncates_before_state_transfer",
        "a backup that learns of a later view drops its uncommitted entries at once",
    ),
    ("longest_log_wins", "a new primary takes the longest log, not that of the latest normal view"),
    ("view_change_not_durable", "a node forgets in a crash that it has left its view"),
    ("old_acknowledgement_counts", "a primary counts acknowledgements from an earlier view"),
    ("view_started_again", "a backup takes the log of a late StartView for the view that it is in"),
    (
        "old_lengths_kept",
        "a node that is primary again counts what its backups had stored in the earlier view",
    ),
    ("old_state_request_answered", "a node answers a GetState of an earlier view with the state of its own"),
    ("state_ends_view_change", "a node that has left a view returns to it for a late NewState"),
    (
        "state_enters_view_early",
        "a backup whose log does not grow by a state transfer acknowledges it before the sync",
    ),
    (
        "transfer_resumed_in_later_view",
        "a backup resumes a state transfer with the pieces of an earlier view",
    ),
    ("late_piece_spliced", "a backup with no transfer under way puts a last piece on top of its own log"),
    ("view_write_skipped", "a node does not write a view while its write of another is not durable"),
];

/// The most entries in one piece of a state transfer.
const PIECE: usize = 32;

/// A request, and the token by which its client gets the answer.
type Entry = (Token, Request<kv::Command>);

#[derive(Clone, Debug)]
pub enum Message {
    /// Entries from position `start` on. Without entries it is the paper's Commit.
    Prepare {
        view: u64,
        start: usize,
        entries: Vec<Entry>,
        commit: usize,
    },
    PrepareOk {
        view: u64,
        from: NodeId,
        length: usize,
    },
    StartViewChange {
        view: u64,
        from: NodeId,
    },
    DoViewChange {
        view: u64,
        from: NodeId,
        offer: Offer,
    },
    StartView {
        view: u64,
        log: Vec<Entry>,
        commit: usize,
    },
    GetState {
        view: u64,
        from: NodeId,
        start: usize,
        offset: usize,
    },
    NewState(Piece),
}

/// The entries of a state transfer that follow its first `offset` ones.
#[derive(Clone, Debug)]
pub struct Piece {
    part: Transfer,
    offset: usize,
    is_last: bool,
    commit: usize,
}

/// A state transfer of the log of `view` from position `start` on, with some of its entries.
#[derive(Clone, Debug, Default)]
pub struct Transfer {
    view: u64,
    start: usize,
    entries: Vec<Entry>,
}

/// What a node brings into a view change.
#[derive(Clone, Debug)]
pub struct Offer {
    normal_view: u64,
    log: Vec<Entry>,
    commit: usize,
}

#[derive(Clone, Debug)]
pub enum Write {
    View(u64),
    /// The node is normal in `view`, and its log continues with `entries` from position `start` on.
    Log {
        view: u64,
        start: usize,
        entries: Vec<Entry>,
    },
}

/// What a node keeps on its disk.
#[derive(Clone, Debug, Default)]
pub struct State {
    view: u64,
    /// The latest view in which the node has taken part. While it differs from `view`, the view is changing.
    normal_view: u64,
    log: Vec<Entry>,
}

pub struct Viewstamped {
    id: NodeId,
    nodes: Vec<NodeId>,
    state: State,
    service: Service<Store>,
    /// The length of each backup's log, as far as the primary knows.
    stored: BTreeMap<NodeId, usize>,
    /// The nodes that want to change to the present view.
    changing: BTreeSet<NodeId>,
    offers: BTreeMap<NodeId, Offer>,
    /// The pieces that have arrived so far.
    transfer: Transfer,
    /// The last write of a view, until it is durable.
    view_write: Option<WriteSeq>,
    heartbeat: Duration,
    timeout: Duration,
    deadline: Instant,
    injected: Vec<String>,
}

impl Viewstamped {
    fn has_bug(&self, name: &str) -> bool {
        self.injected.iter().any(|injected| injected == name)
    }

    fn primary_of(&self, view: u64) -> NodeId {
        self.nodes[view as usize % self.nodes.len()]
    }

    fn is_normal(&self) -> bool {
        self.state.view == self.state.normal_view
    }

    fn is_primary(&self) -> bool {
        self.is_normal() && self.primary_of(self.state.view) == self.id
    }

    fn quorum(&self) -> usize {
        self.nodes.len() / 2 + 1
    }

    fn others(&self) -> impl Iterator<Item = NodeId> {
        self.nodes.iter().copied().filter(|node| *node != self.id)
    }

    fn offer(&self) -> Offer {
        Offer {
            normal_view: self.state.normal_view,
            log: self.state.log.clone(),
            commit: self.service.applied(),
        }
    }

    /// Changes the state. Each later message leaves only when the change is durable.
    fn write(&mut self, write: Write, effects: &mut Effects<Self>) -> WriteSeq {
        Self::persist(&mut self.state, write.clone());
        effects.write(write)
    }

    fn apply(&mut self, commit: usize, effects: &mut Effects<Self>) {
        for (token, request) in self.state.log.iter().take(commit).skip(self.service.applied()) {
            self.service.apply(*token, request, effects);
        }
    }

    fn prepare(&self, to: NodeId, start: usize, effects: &mut Effects<Self>) {
        let entries = self.state.log.iter().skip(start).take(64).cloned().collect();
        effects.send(
            to,
            Message::Prepare { view: self.state.view, start, entries, commit: self.service.applied() },
        );
    }

    fn acknowledge(&mut self, commit: usize, effects: &mut Effects<Self>) {
        self.apply(commit, effects);
        let State { view, log, .. } = &self.state;
        effects.send(
            self.primary_of(*view),
            Message::PrepareOk { view: *view, from: self.id, length: log.len() },
        );
    }

    /// Appends the `entries` that the log lacks. The first of `entries` belongs at position `start`.
    fn extend(&mut self, start: usize, mut entries: Vec<Entry>, effects: &mut Effects<Self>) {
        let view = self.state.view;
        let length = self.state.log.len();
        if length < start + entries.len() {
            self.write(
                Write::Log { view, start: length, entries: entries.split_off(length - start) },
                effects,
            );
        }
    }

    fn enter_view(
        &mut self,
        now: Instant,
        view: u64,
        start: usize,
        entries: Vec<Entry>,
        effects: &mut Effects<Self>,
    ) {
        self.write(Write::Log { view, start, entries }, effects);
        if !self.has_bug("old_lengths_kept") {
            self.stored.clear();
        }
        self.deadline = now + if self.is_primary() { self.heartbeat } else { self.timeout };
    }

    /// Begins the change to `view`, if that is a later one.
    fn change_view(&mut self, now: Instant, view: u64, effects: &mut Effects<Self>) {
        if view <= self.state.view {
            return;
        }
        let is_skipped = self.view_write.is_some() && self.has_bug("view_write_skipped");
        if is_skipped || self.has_bug("view_change_not_durable") {
            self.state.view = view;
        } else {
            self.view_write = Some(self.write(Write::View(view), effects));
        }
        self.changing = BTreeSet::from([self.id]);
        self.offers.clear();
        self.deadline = now + self.timeout;
        self.others().for_each(|to| effects.send(to, Message::StartViewChange { view, from: self.id }));
    }

    /// As the primary of the new view: starts it when a quorum has offered its logs.
    fn start_view(&mut self, now: Instant, effects: &mut Effects<Self>) {
        self.offers.insert(self.id, self.offer());
        if self.offers.len() < self.quorum() {
            return;
        }
        let ignores_views = self.has_bug("longest_log_wins");
        let rank = |offer: &&Offer| (if ignores_views { 0 } else { offer.normal_view }, offer.log.len());
        let log = self.offers.values().max_by_key(rank).expect("there is a quorum").log.clone();
        let commit = self.offers.values().map(|offer| offer.commit).max().unwrap_or(0);
        let view = self.state.view;
        self.enter_view(now, view, 0, log.clone(), effects);
        self.others().for_each(|to| effects.send(to, Message::StartView { view, log: log.clone(), commit }));
        self.apply(commit, effects);
    }

    fn count_acknowledgement(&mut self, from: NodeId, length: usize, effects: &mut Effects<Self>) {
        let stored = self.stored.entry(from).or_default();
        *stored = length.max(*stored);
        // A Prepare leaves only when its entries are on the primary's disk, so the primary counts, too.
        let mut lengths = Vec::from_iter(self.stored.values().copied());
        lengths.sort_unstable();
        if let Some(commit) = lengths.into_iter().rev().nth(self.quorum() - 2) {
            self.apply(commit, effects);
        }
    }

    /// Begins a state transfer, or resumes it.
    fn ask_for_state(&mut self, view: u64, start: usize, effects: &mut Effects<Self>) {
        let is_same_view = self.transfer.view == view || self.has_bug("transfer_resumed_in_later_view");
        if !is_same_view || self.transfer.start != start {
            self.transfer.entries.clear();
        }
        self.transfer.view = view;
        self.transfer.start = start;
        let offset = self.transfer.entries.len();
        effects.send(self.primary_of(view), Message::GetState { view, from: self.id, start, offset });
    }

    fn send_state(&self, asked: u64, to: NodeId, start: usize, offset: usize, effects: &mut Effects<Self>) {
        let State { view, ref log, .. } = self.state;
        let is_current = asked == view || (asked < view && self.has_bug("old_state_request_answered"));
        if is_current
            && self.is_normal()
            && let Some(rest) = log.get(start + offset..)
        {
            let part = Transfer { view, start, entries: rest.iter().take(PIECE).cloned().collect() };
            let is_last = rest.len() <= PIECE;
            let commit = self.service.applied();
            effects.send(to, Message::NewState(Piece { part, offset, is_last, commit }));
        }
    }

    /// Returns the whole state with its last piece, and asks for the next one after any other.
    fn collect(&mut self, piece: Piece, effects: &mut Effects<Self>) -> Option<Transfer> {
        let Piece { part, offset, is_last, .. } = piece;
        let Transfer { view, start, ref mut entries } = self.transfer;
        if (view, start, entries.len()) != (part.view, part.start, offset) {
            let start = part.start + offset;
            let splices =
                entries.is_empty() && start <= self.state.log.len() && self.has_bug("late_piece_spliced");
            return (is_last && (offset == 0 || splices)).then_some(Transfer { start, ..part });
        }
        entries.extend(part.entries);
        if is_last {
            return Some(std::mem::take(&mut self.transfer));
        }
        self.ask_for_state(view, start, effects);
        None
    }

    fn take_state(&mut self, now: Instant, state: Transfer, commit: usize, effects: &mut Effects<Self>) {
        let Transfer { view, start, entries } = state;
        let is_new_view = self.state.normal_view < view;
        if view < self.state.view && !(is_new_view && self.has_bug("state_ends_view_change")) {
            return;
        }
        let length = start + entries.len();
        if is_new_view {
            if length <= self.state.log.len() && self.has_bug("state_enters_view_early") {
                effects.send_now(self.primary_of(view), Message::PrepareOk { view, from: self.id, length });
            }
            self.enter_view(now, view, start, entries, effects);
        } else {
            self.extend(start, entries, effects);
        }
        self.acknowledge(commit, effects);
    }

    fn receive(&mut self, now: Instant, message: Message, effects: &mut Effects<Self>) {
        let own_view = self.state.view;
        let normal_view = self.state.normal_view;
        let length = self.state.log.len();
        match message {
            Message::Prepare { view, start, entries, commit } if own_view <= view => {
                if normal_view < view {
                    // Only the committed entries are known to be in the log of that view. The others must stay until
                    // the state has arrived: one of them may be committed, and the next view change may need this copy.
                    self.ask_for_state(view, self.service.applied(), effects);
                    if self.has_bug("truncates_before_state_transfer") {
                        self.enter_view(now, view, self.service.applied(), Vec::new(), effects);
                    }
                } else if length < start {
                    self.ask_for_state(view, length, effects);
                } else {
                    self.extend(start, entries, effects);
                    self.acknowledge(commit, effects);
                }
                self.deadline = now + self.timeout;
            }
            Message::PrepareOk { view, from, length }
                if self.is_primary() && (view == own_view || self.has_bug("old_acknowledgement_counts")) =>
            {
                self.count_acknowledgement(from, length, effects);
            }
            Message::StartViewChange { view, from } if own_view <= view => {
                self.change_view(now, view, effects);
                self.changing.insert(from);
                let primary = self.primary_of(view);
                if !self.is_normal() && self.quorum() <= self.changing.len() && primary != self.id {
                    effects.send(primary, Message::DoViewChange { view, from: self.id, offer: self.offer() });
                }
            }
            Message::DoViewChange { view, from, offer } if own_view <= view => {
                self.change_view(now, view, effects);
                if !self.is_normal() {
                    self.offers.insert(from, offer);
                    self.start_view(now, effects);
                }
            }
            Message::StartView { view, log, commit }
                if own_view <= view && (normal_view < view || self.has_bug("view_started_again")) =>
            {
                self.enter_view(now, view, 0, log, effects);
                self.acknowledge(commit, effects);
            }
            Message::GetState { view, from, start, offset } => {
                self.send_state(view, from, start, offset, effects)
            }
            Message::NewState(piece @ Piece { commit, .. }) if piece.part.start <= length => {
                if let Some(state) = self.collect(piece, effects) {
                    self.take_state(now, state, commit, effects);
                }
            }
            _ => {}
        }
    }
}

impl Replica for Viewstamped {
    const SYSTEM: &'static str = "viewstamped";
    const CAPABILITIES: Capabilities =
        Capabilities { min_voters: 3, features: &[Feature::MinorityDown], ..Capabilities::BASIC };
    const DEBUG_FORMS: DebugForms<Self> = DebugForms::ALL;

    type Application = Store;
    type Message = Message;
    type Write = Write;
    type DurableState = State;

    fn declared_bugs() -> Vec<InjectedBug> {
        MISTAKES.map(|(name, wrong)| InjectedBug { wrong, ..InjectedBug::named(name) }).into()
    }

    fn boot(boot: &Boot<'_>, now: Instant, state: &State, _: &mut Effects<Self>) -> Self {
        let mut node = Self {
            id: boot.config.id,
            nodes: boot.founders.nodes().collect(),
            state: state.clone(),
            service: Service::new(boot),
            stored: BTreeMap::new(),
            changing: BTreeSet::new(),
            offers: BTreeMap::new(),
            transfer: Transfer::default(),
            view_write: None,
            heartbeat: boot.config.heartbeat_interval,
            timeout: boot.config.election_timeout_max,
            deadline: now,
            injected: boot.injected.to_vec(),
        };
        if !node.is_primary() {
            node.deadline = now + node.timeout;
        }
        node
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        let view = self.state.view;
        let length = self.state.log.len();
        match input {
            Input::Request { token, request, .. } if self.is_primary() => {
                self.extend(length, vec![(token, request)], effects);
                self.others().for_each(|to| self.prepare(to, length, effects));
            }
            Input::Request { token, .. } => {
                let leader = self.is_normal().then(|| self.primary_of(view));
                effects.reply(token, Err(Refusal::NotLeader { leader }));
            }
            Input::Timeout if self.is_primary() => {
                self.deadline = now + self.heartbeat;
                for to in self.others() {
                    self.prepare(to, self.stored.get(&to).copied().unwrap_or(length), effects);
                }
            }
            Input::Timeout => self.change_view(now, view + 1, effects),
            Input::Persisted { seq } => self.view_write = self.view_write.filter(|write| seq < *write),
            Input::Message(message) => self.receive(now, message, effects),
            _ => {}
        }
    }

    fn deadline(&self) -> Instant {
        self.deadline
    }

    fn persist(state: &mut State, write: Write) {
        match write {
            Write::View(view) => state.view = view,
            Write::Log { view, start, entries } => {
                state.view = view;
                state.normal_view = view;
                state.log.truncate(start);
                state.log.extend(entries);
            }
        }
    }

    fn service(&self) -> Option<&Service<Store>> {
        Some(&self.service)
    }

    fn state_text(&self) -> Option<String> {
        let status = match (self.is_normal(), self.is_primary()) {
            (true, true) => "primary",
            (true, false) => "backup",
            (false, _) => "changing the view",
        };
        let State { view, normal_view, log } = &self.state;
        Some(format!("view {view}, {status}, normal view {normal_view}, log length {}", log.len()))
    }
}
