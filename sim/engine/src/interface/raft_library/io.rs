//! Everything that a library can do to the world around it.

use super::clients::Clients;
use super::event::{Event, State};
use super::storage::{Record, Storage};
use super::ticks::Ticks;
use super::{Envelope, RaftLibrary, RaftNode};
use crate::base::declarations::capabilities::{Activation, Feature};
use crate::base::observation::View;
use crate::interface::replica::Effects;
use crate::interface::replica::disk_content::{Disk, Entry, HardState, Snapshot, Write};
use seaworthy_core::config::Config;
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, Instant, LogIndex, NodeId, Term, WriteSeq};
use std::any::Any;
use std::fmt::Display;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

/// A library's access to its disk, the network, the key-value store and the clock.
///
/// | to | call |
/// |---|---|
/// | read the disk | [`disk`](Self::disk), [`own_log`](Self::own_log), [`own_snapshot`](Self::own_snapshot) |
/// | write to it | [`save_vote`](Self::save_vote), [`append`](Self::append), [`save_log`](Self::save_log), [`save_snapshot`](Self::save_snapshot), [`write`](Self::write) |
/// | send a message | [`send`](Self::send), [`send_now`](Self::send_now) |
/// | update the store | [`apply`](Self::apply), [`apply_through`](Self::apply_through), [`restore`](Self::restore) |
/// | answer a client | [`confirm_read`](Self::confirm_read), [`refuse`](Self::refuse) |
/// | set timers | [`now`](Self::now), [`election_timeout`](Self::election_timeout), [`ticks`](Self::ticks), [`random`](Self::random) |
pub struct Io<'a, L: RaftLibrary> {
    pub(super) surroundings: &'a mut Surroundings,
    pub(super) effects: &'a mut Effects<RaftNode<L>>,
}

/// The parts of a running node that Seaworthy owns.
pub(super) struct Surroundings {
    pub(super) config: Config,
    pub(super) now: Instant,
    pub(super) ticks: Option<Ticks>,
    /// The ticks that this step has yet to deliver.
    pub(super) due_ticks: u64,
    /// The state of the random number generator.
    pub(super) randomness: u64,
    /// The result of all writes, durable or not.
    pub(super) written: Storage,
    pub(super) durable: WriteSeq,
    pub(super) clients: Clients,
    /// The leader that the library last reported, which refusals pass on to clients.
    pub(super) leader: Option<NodeId>,
    /// Whether a snapshot is due before its interval has passed.
    pub(super) wants_snapshot: bool,
}

impl<L: RaftLibrary> Io<'_, L> {
    /// Returns everything that the node has written, durable or not. The disk always contains a snapshot, which at
    /// first covers the empty log and lists the founding members.
    pub fn disk(&self) -> &Disk {
        &self.surroundings.written.disk
    }

    /// Returns the log in the library's own type `T`.
    ///
    /// # Panics
    /// Panics unless [`append`](Self::append) or [`save_log`](Self::save_log) wrote every entry as a `T`. That rules out
    /// [`Feature::InitialLogs`].
    pub fn own_log<T: Any + Clone>(&self) -> Vec<T> {
        let own = |entry: &Entry| self.surroundings.written.own_entry::<T>(entry.id.index).clone();
        self.disk().log().iter().map(own).collect()
    }

    /// Returns the library's own value from [`save_snapshot`](Self::save_snapshot), or `None` before the first call.
    ///
    /// # Panics
    /// Panics if that value isn't a `T`.
    pub fn own_snapshot<T: Any + Clone>(&self) -> Option<T> {
        self.surroundings.written.own_snapshot().cloned()
    }

    /// Writes the term and the vote, if either has changed.
    pub fn save_vote(&mut self, term: Term, vote: Option<NodeId>) {
        let stored = self.disk().written_hard_state();
        if (term, vote) != (stored.term, stored.vote) {
            self.write(Write::HardState(HardState { term, vote, ..stored }));
        }
    }

    /// Writes entries of the library's own type, replacing the log from the first one's index onwards. `describe`
    /// converts an entry for the checkers and the store. Without entries, nothing is written.
    pub fn append<T: Any>(&mut self, entries: impl IntoIterator<Item = T>, describe: impl Fn(&T) -> Entry) {
        let both = entries.into_iter().map(|own| (describe(&own), Rc::new(own) as Rc<dyn Any>));
        let (entries, own): (Vec<_>, _) = both.unzip();
        if !entries.is_empty() {
            self.write_records([Record { write: Write::Append(entries), own }]);
        }
    }

    /// Writes whatever has changed at the end of `log`, for a library that doesn't say what to write. Pass its whole
    /// log after each event, and after you have saved a new snapshot.
    pub fn save_log<'e, T: Any + Clone>(
        &mut self,
        log: impl IntoIterator<Item = &'e T, IntoIter: DoubleEndedIterator>,
        describe: impl Fn(&T) -> Entry,
    ) {
        let mut changed = Vec::new();
        let mut kept = self.surroundings.snapshot().last.index;
        // Go back from the end, up to the last entry that is already written or compacted.
        for own in log.into_iter().rev() {
            let entry = describe(own);
            let index = entry.id.index;
            if index <= self.disk().base().index || self.disk().entry(index) == Some(&entry) {
                kept = index;
                break;
            }
            changed.push(own);
        }
        if changed.is_empty() && kept < self.disk().last().index {
            self.write(Write::Truncate { after: kept });
        }
        self.append(changed.into_iter().rev().cloned(), describe);
    }

    /// Writes a snapshot together with the library's `own` description of it, and removes the log up to `compacted`. If
    /// the log doesn't contain the snapshot's last entry, the whole log is removed.
    pub fn save_snapshot(&mut self, snapshot: Snapshot, compacted: LogIndex, own: impl Any) {
        self.write_records([Record {
            write: Write::Snapshot { snapshot, compacted },
            own: vec![Rc::new(own)],
        }]);
    }

    /// Writes one record. Writes become durable in order.
    pub fn write(&mut self, write: Write) {
        self.write_atomically([write]);
    }

    /// Writes several records so that a crash keeps all of them or none. They count as one write.
    pub fn write_atomically(&mut self, writes: impl IntoIterator<Item = Write>) {
        self.write_records(writes.into_iter().map(Record::from));
    }

    fn write_records(&mut self, records: impl IntoIterator<Item = Record>) {
        let written = &mut self.surroundings.written;
        self.effects.write_atomically(records.into_iter().inspect(|record| written.write(record.clone())));
    }

    /// Returns the number of the node's last write. Numbering restarts with the node.
    pub fn last_write(&self) -> WriteSeq {
        self.effects.last_write()
    }

    /// Returns the number of the last write that the node knows to be durable.
    pub fn durable(&self) -> WriteSeq {
        self.surroundings.durable
    }

    /// Sends a message once all earlier writes are durable.
    pub fn send(&mut self, to: NodeId, message: L::Message) {
        self.effects.send(to, Envelope { from: self.surroundings.config.id, message });
    }

    /// Sends a message without waiting for the disk.
    pub fn send_now(&mut self, to: NodeId, message: L::Message) {
        self.effects.send_now(to, Envelope { from: self.surroundings.config.id, message });
    }

    /// Returns the index of the last entry that the store has applied.
    pub fn applied(&self) -> LogIndex {
        self.surroundings.clients.service.applied()
    }

    /// Applies the next entry to the store, and answers its client. The store needs every entry, including no-ops and
    /// configurations.
    pub fn apply(&mut self, entry: &Entry) {
        let applied = self.surroundings.clients.apply(entry, &mut self.effects.replies);
        self.effects.applied.push(applied);
    }

    /// Applies the entries that the node has written, up to `index` or the end of the log.
    pub fn apply_through(&mut self, index: LogIndex) {
        let Surroundings { clients, written, .. } = &mut *self.surroundings;
        while clients.service.applied() < index
            && let Some(entry) = written.disk.entry(clients.service.applied().next())
        {
            self.effects.applied.push(clients.apply(entry, &mut self.effects.replies));
        }
    }

    /// Replaces the store with a snapshot from another node. This writes nothing. If its bytes are damaged, the run fails.
    pub fn restore(&mut self, snapshot: &Snapshot) {
        if let Err(violation) = self.surroundings.clients.service.restore_if_intact(snapshot) {
            self.effects.violation.get_or_insert(violation);
        }
    }

    /// Answers a read as soon as `index` is applied. If it is the library's job to wait for that, pass
    /// [`LogIndex::ZERO`], so that a read which it releases too early is answered too early.
    pub fn confirm_read(&mut self, id: u64, index: LogIndex) {
        self.surroundings.clients.confirm_read(id, index);
    }

    /// Refuses a read, or a proposal that the library hasn't appended. The client then tries again.
    pub fn refuse(&mut self, id: u64) {
        self.surroundings.clients.refuse(id, self.surroundings.leader, &mut self.effects.replies);
    }

    /// Makes a snapshot due, for example because a new member needs one.
    pub fn request_snapshot(&mut self) {
        self.surroundings.wants_snapshot = true;
    }

    /// Passes [`Event::Compact`] to `library` if a snapshot is due, and returns whether one was. Seaworthy calls this
    /// after every step, so you only need it to take a snapshot between two entries.
    pub fn compact_if_due(&mut self, library: &mut L) -> bool {
        let Some((snapshot, compacted)) = self.surroundings.due_snapshot() else { return false };
        if !L::CAPABILITIES.has(Feature::Snapshots) {
            return false;
        }
        library.handle(Event::Compact { snapshot, compacted }, self);
        true
    }

    /// Shows the checkers a state in the middle of an event. Without this, a node that becomes leader, appends and
    /// steps down at once would appear to have appended as a follower.
    pub fn show(&mut self, state: &State) {
        let mut view = View::new(self.surroundings.config.id, Arc::default());
        self.surroundings.view(state, L::CAPABILITIES.activation, &mut view);
        self.effects.show(view);
    }

    /// Returns the time on the node's own clock.
    pub fn now(&self) -> Instant {
        self.surroundings.now
    }

    /// Returns the scenario's timeouts in ticks.
    ///
    /// # Panics
    /// Panics unless you have set [`RaftLibrary::TICKS_PER_HEARTBEAT`].
    pub fn ticks(&self) -> Ticks {
        self.surroundings.ticks.expect("`RaftLibrary::TICKS_PER_HEARTBEAT` is set")
    }

    /// Drops the ticks that are still due in this step, as a timer does that doesn't catch up after a pause.
    pub fn skip_late_ticks(&mut self) {
        self.surroundings.due_ticks = 0;
    }

    /// Draws an election timeout from the scenario's range.
    pub fn election_timeout(&mut self) -> Duration {
        let Config { election_timeout_min: min, election_timeout_max: max, .. } = self.surroundings.config;
        let thousandths = self.random(0..1_000) as u32;
        min + (max - min) * thousandths / 1_000
    }

    /// Draws a number from a range that isn't empty. Use this wherever the library would ask the operating system,
    /// so that runs repeat.
    pub fn random(&mut self, range: Range<u64>) -> u64 {
        range.start + self.surroundings.next_random() % (range.end - range.start)
    }

    /// Adds a note to this step in traces and reports.
    pub fn note(&mut self, text: impl Display) {
        self.effects.log_with(|| text.to_string());
    }

    /// See [`Effects::mark`].
    pub fn mark(&mut self, name: &'static str) {
        self.effects.mark(name);
    }

    /// See [`Effects::fault_point`].
    #[must_use]
    #[track_caller]
    pub fn fault_point(&mut self, name: &'static str) -> bool {
        self.effects.fault_point(name)
    }
}

impl Surroundings {
    /// Combines the library's state with what Seaworthy knows about its store and its disk.
    pub(super) fn view(&self, state: &State, activation: Activation, view: &mut View) {
        view.role = state.role;
        view.term = state.term;
        view.vote = state.vote;
        view.leader = state.leader;
        view.commit = state.commit;
        view.last = state.last;
        view.usage = state.usage;
        view.followers.clear();
        if state.role == Role::Leader {
            view.followers.extend(state.followers.iter().filter(|follower| follower.node != self.config.id));
            view.followers.sort_by_key(|follower| follower.node);
        }
        view.applied = self.clients.service.applied();
        view.state_hash = self.clients.service.hash();
        view.snapshot = Some(self.snapshot().last);
        view.show_membership(state.membership.as_ref().unwrap_or(&self.snapshot().membership));
        view.membership_index = match activation {
            Activation::WhenAppended => self.written.last_configuration,
            Activation::WhenApplied => view.applied,
        };
    }

    pub(super) fn snapshot(&self) -> &Snapshot {
        self.written.disk.snapshot().expect("a running node has a snapshot")
    }

    /// The snapshot to take now, if any, and the last entry to remove from the log.
    fn due_snapshot(&mut self) -> Option<(Snapshot, LogIndex)> {
        let index = self.clients.service.applied();
        let new_entries = index.0.saturating_sub(self.snapshot().last.index.0);
        let is_requested = std::mem::take(&mut self.wants_snapshot);
        let is_due = is_requested
            || self.config.snapshot_interval.is_some_and(|interval| interval.get() <= new_entries);
        if !is_due || new_entries == 0 {
            return None;
        }
        let disk = &self.written.disk;
        // Without a term, the node has applied an entry that it never wrote, which the checkers report.
        let last = EntryId { term: disk.term(index)?, index };
        let membership = disk.membership_before(index.next())?.clone();
        let compacted = LogIndex(index.0.saturating_sub(self.config.trailing_entries)).max(disk.base().index);
        Some((Snapshot { last, membership, data: self.clients.service.encode() }, compacted))
    }

    /// Draws the next number with the SplitMix64 generator.
    fn next_random(&mut self) -> u64 {
        self.randomness = self.randomness.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.randomness ^ (self.randomness >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }
}
