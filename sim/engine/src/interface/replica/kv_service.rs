//! A ready-made key-value service for adapting a Raft library. It manages the sessions, the store and the waiting
//! clients.

use super::Boot;
use super::disk_content::{Entry, Snapshot};
use crate::base::collections::sorted_map::SortedMap;
use crate::base::property::{About, Violation, rule};
use seaworthy_core::config::Config as Settings;
use seaworthy_core::kv::state_machine::{Operation, Outcome, Request, StateMachine};
use seaworthy_core::kv::{Command, Store};
use seaworthy_core::raft::{AppliedEntry, ReadMode, Refusal};
use seaworthy_core::types::{Bytes, EntryId, Instant, LogIndex, NodeId, Term, Token};

/// A reply, paired with the token of the request that it answers.
pub type Reply = (Token, Result<Outcome, Refusal>);

/// The operations that [`KvService`] needs from a consensus library.
pub trait Consensus {
    /// Whether this node is the leader.
    fn leads(&self) -> bool;

    /// Returns the current leader, if this node knows it.
    fn leader(&self) -> Option<NodeId>;

    /// Whether this leader has committed an entry of its own term. If you declare
    /// [`no_early_reads`](crate::base::declarations::design::Design::no_early_reads), [`KvService`] refuses reads until then.
    fn has_committed_in_own_term(&self) -> bool;

    /// Appends data to this leader's log. Returns the new entry's id, or `None` if the library refuses.
    ///
    /// If you declare [`late_proposals`](crate::base::declarations::design::Design::late_proposals) and use [`KvService::start`], the
    /// library may append the data in a later step. In that case, return the next free index with the current term.
    fn propose(&mut self, data: Bytes) -> Option<EntryId>;

    /// Asks a majority to confirm a read. Pass `context` to [`KvService::confirm`] when the confirmation arrives.
    ///
    /// A follower is asked too if the client wants a follower read. If the library has none, call [`KvService::refuse_read`].
    fn read_index(&mut self, context: Vec<u8>);
}

/// A key-value state machine, together with the clients that are waiting for replies.
#[derive(Debug)]
pub struct KvService {
    settings: Settings,
    machine: StateMachine,
    applied: LogIndex,
    /// The waiting write for each log index.
    writers: SortedMap<LogIndex, Writer>,
    /// Replaces `writers` if the library may append a proposal in a later step.
    late_writers: Option<Vec<LateWriter>>,
    /// Reads that are not confirmed yet, by their number.
    unconfirmed: SortedMap<u64, Read>,
    /// Confirmed reads that wait until this index is applied.
    ready: SortedMap<(LogIndex, u64), Read>,
    /// The number of the last read.
    reads: u64,
    passed_reads: PassedReads,
}

/// Which reads the service passes on to the library. A read that the service refuses by itself can't reveal a
/// bug in the library, so passing more of them finds more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PassedReads {
    /// A leader gets reads only once it has committed an entry of its own term.
    AfterFirstCommit,
    /// A leader gets reads before that too.
    EarlyToo,
    /// The library also decides when a read has failed.
    All,
}

/// A client that waits for the entry at a known index.
#[derive(Debug)]
struct Writer {
    /// The term of its entry.
    term: Term,
    token: Token,
}

/// A client that waits for an entry with its data, at an index that isn't known yet.
#[derive(Debug)]
struct LateWriter {
    /// The earliest entry that the write could become.
    earliest: EntryId,
    data: Bytes,
    token: Token,
}

#[derive(Debug)]
struct Read {
    token: Token,
    command: Command,
    /// When the client sent it.
    at: Instant,
}

impl KvService {
    /// Creates the service from a snapshot, or with an empty state if there is none.
    ///
    /// # Panics
    /// Like [`restore`](Self::restore).
    #[track_caller]
    pub fn new(settings: &Settings, snapshot: Option<&Snapshot>) -> Self {
        let mut service = Self {
            settings: settings.clone(),
            machine: StateMachine::default(),
            applied: LogIndex::ZERO,
            writers: SortedMap::new(),
            late_writers: None,
            unconfirmed: SortedMap::new(),
            ready: SortedMap::new(),
            reads: 0,
            passed_reads: PassedReads::EarlyToo,
        };
        if let Some(snapshot) = snapshot {
            service.restore(snapshot);
        }
        service
    }

    /// Like [`KvService::new`], but also follows the system's [design](crate::base::declarations::design::Design).
    #[track_caller]
    pub fn start(boot: &Boot<'_>, snapshot: Option<&Snapshot>) -> Self {
        let mut service = Self::new(boot.config, snapshot);
        service.late_writers = boot.design.late_proposals.then(Vec::new);
        if boot.design.no_early_reads {
            service.passed_reads = PassedReads::AfterFirstCommit;
        }
        service
    }

    /// Passes reads to a leader even before it has committed an entry of its term. This is the default, so the call only
    /// matters if the design declares [`no_early_reads`](crate::base::declarations::design::Design::no_early_reads).
    #[must_use]
    pub fn passing_early_reads(self) -> Self {
        Self { passed_reads: PassedReads::EarlyToo, ..self }
    }

    /// Passes every linearizable read to the library, whatever the node's role is, and waits for the result without a timeout.
    /// Use this if the library promises to confirm or refuse each read, and call [`refuse_read`](Self::refuse_read) when it refuses one.
    #[must_use]
    pub fn passing_all_reads(self) -> Self {
        Self { passed_reads: PassedReads::All, ..self }
    }

    /// Finds each write's entry by its data, as with late proposals, so that `propose` need not know the entry's id.
    #[doc(hidden)]
    #[must_use]
    pub fn finding_writes_by_data(self) -> Self {
        Self { late_writers: Some(Vec::new()), ..self }
    }

    /// The index of the last applied entry.
    pub fn applied(&self) -> LogIndex {
        self.applied
    }

    /// Returns the keys and values as of the last applied entry.
    pub fn store(&self) -> &Store {
        self.machine.application()
    }

    /// A hash of the state.
    pub fn hash(&self) -> u64 {
        self.machine.hash()
    }

    /// The encoded state, for a snapshot.
    pub fn encode(&self) -> Bytes {
        self.machine.encode()
    }

    /// Replaces the state with the contents of a snapshot.
    ///
    /// # Panics
    /// Panics at the line of your call if the snapshot's bytes are damaged, so that they no longer encode a store.
    #[track_caller]
    pub fn restore(&mut self, snapshot: &Snapshot) {
        if let Err(violation) = self.restore_if_intact(snapshot) {
            panic!("{}", violation.detail);
        }
    }

    /// Like [`restore`](Self::restore), but returns a violation instead of panicking. All nodes of a run encode
    /// snapshots in the same way, so if decoding fails, the system has damaged the bytes.
    pub(crate) fn restore_if_intact(&mut self, snapshot: &Snapshot) -> Result<(), Violation> {
        self.machine = StateMachine::decode(&snapshot.data).map_err(|_| {
            let node = self.settings.id;
            let last = snapshot.last;
            let size = snapshot.data.len();
            let detail = format!(
                "{node} restored a snapshot whose bytes no node took: it ends at {last}, and the store cannot read its {size}-byte data"
            );
            rule::SNAPSHOT_IS_INTACT.violation(node, detail.about(&[&node, &last]))
        })?;
        self.applied = snapshot.last.index;
        Ok(())
    }

    /// Applies the next entry. The sessions of the state machine ensure that a request runs once, even if the log
    /// contains it twice.
    pub fn apply(&mut self, entry: &Entry, replies: &mut Vec<Reply>) -> AppliedEntry {
        let index = entry.id.index;
        let is_request = entry.membership.is_none() && !entry.data.is_empty();
        let applied = is_request.then(|| self.machine.apply(index, &entry.data));
        self.applied = index;
        if let Some(Writer { term, token }) = self.writers.remove(&index) {
            let result = match &applied {
                Some(applied) if term == entry.id.term => Ok(applied.outcome.clone()),
                // Another entry has replaced the proposal, which can never be committed now.
                _ => Err(Refusal::NotLeader { leader: None }),
            };
            replies.push((token, result));
        }
        if let (Some(writers), Some(applied)) = (&mut self.late_writers, &applied) {
            let proposers =
                writers.extract_if(.., |writer| writer.earliest <= entry.id && writer.data == entry.data);
            replies.extend(proposers.map(|writer| (writer.token, Ok(applied.outcome.clone()))));
        }
        AppliedEntry {
            id: entry.id,
            request: applied.as_ref().and_then(|applied| applied.request),
            executed: applied.is_some_and(|applied| applied.executed),
            state_hash: self.machine.hash(),
        }
    }

    /// Handles a client request. Returns the answer if it is already known.
    pub fn on_request(
        &mut self,
        raft: &mut impl Consensus,
        now: Instant,
        token: Token,
        request: &Request,
        mode: ReadMode,
    ) -> Option<Result<Outcome, Refusal>> {
        match &request.operation {
            Operation::Command(command) if command.is_read() => self.on_read(raft, now, token, command, mode),
            Operation::Command(_) | Operation::Register => self.on_write(raft, token, request.encode()),
        }
    }

    fn on_write(
        &mut self,
        raft: &mut impl Consensus,
        token: Token,
        data: Bytes,
    ) -> Option<Result<Outcome, Refusal>> {
        if !raft.leads() {
            return Some(Err(Refusal::NotLeader { leader: raft.leader() }));
        }
        let Some(id) = raft.propose(data.clone()) else { return Some(Err(Refusal::Overloaded)) };
        if let Some(writers) = &mut self.late_writers {
            writers.push(LateWriter { earliest: id, data, token });
        } else {
            self.writers.insert(id.index, Writer { term: id.term, token });
        }
        None
    }

    fn on_read(
        &mut self,
        raft: &mut impl Consensus,
        now: Instant,
        token: Token,
        command: &Command,
        mode: ReadMode,
    ) -> Option<Result<Outcome, Refusal>> {
        let leads = raft.leads();
        let leader = raft.leader();
        if mode == ReadMode::Stale {
            return Some(Ok(self.query(command)));
        }
        let is_at_wrong_node = !leads && (mode != ReadMode::Follower || leader.is_none());
        if is_at_wrong_node && self.passed_reads != PassedReads::All {
            return Some(Err(Refusal::NotLeader { leader }));
        }
        if self.passed_reads == PassedReads::AfterFirstCommit && leads && !raft.has_committed_in_own_term() {
            return Some(Err(Refusal::Busy));
        }
        if self.settings.max_pending_reads <= self.pending_reads() {
            return Some(Err(Refusal::Overloaded));
        }
        self.reads += 1;
        self.unconfirmed.insert(self.reads, Read { token, command: command.clone(), at: now });
        raft.read_index(self.context(self.reads));
        None
    }

    /// The context that identifies a read. It must be unique in the cluster, also after restarts: otherwise an
    /// answer to an earlier read could confirm a later one. It is unique because the seed differs for each start of a
    /// node.
    fn context(&self, number: u64) -> Vec<u8> {
        let parts = [self.settings.id.get(), self.settings.seed, number];
        parts.iter().flat_map(|part| part.to_le_bytes()).collect()
    }

    /// The number of waiting reads.
    pub fn pending_reads(&self) -> usize {
        self.unconfirmed.len() + self.ready.len()
    }

    /// Confirms the read with this context: it may be answered once `index` is applied. If it is the library's job to wait for
    /// that, pass [`LogIndex::ZERO`], so that a read which it releases too early is answered too early.
    pub fn confirm(&mut self, context: &[u8], index: LogIndex) {
        if let Some((number, read)) = self.take_unconfirmed(context) {
            self.ready.insert((index, number), read);
        }
    }

    /// Refuses the read with this context, unless it is already confirmed or refused.
    pub fn refuse_read(&mut self, context: &[u8], refusal: Refusal, replies: &mut Vec<Reply>) {
        if let Some((_, read)) = self.take_unconfirmed(context) {
            replies.push((read.token, Err(refusal)));
        }
    }

    fn take_unconfirmed(&mut self, context: &[u8]) -> Option<(u64, Read)> {
        let number = u64::from_le_bytes(*context.last_chunk()?);
        if context != self.context(number) {
            return None;
        }
        Some((number, self.unconfirmed.remove(&number)?))
    }

    /// Answers a read from the current state.
    fn query(&self, command: &Command) -> Outcome {
        Outcome::Answer(self.machine.query(command).expect("the command only reads"))
    }

    /// Answers the confirmed reads whose index is applied. Refuses reads that are not confirmed within an election
    /// timeout, since the messages that should confirm them may be lost. With [`passing_all_reads`](Self::passing_all_reads),
    /// it refuses none.
    pub fn answer_reads(&mut self, now: Instant, replies: &mut Vec<Reply>) {
        let timeout = self.settings.election_timeout_max;
        while let Some((_, read)) = self.ready.pop_first_if(|(index, _), _| *index <= self.applied) {
            replies.push((read.token, Ok(self.query(&read.command))));
        }
        if self.passed_reads == PassedReads::All {
            return;
        }
        while let Some((_, read)) = self.unconfirmed.pop_first_if(|_, read| read.at + timeout <= now) {
            replies.push((read.token, Err(Refusal::NotLeader { leader: None })));
        }
    }

    /// Tells the clients with a waiting write that its outcome is unknown, after a change of the leader. Reads keep waiting, so
    /// a library that still confirms them is found out.
    pub fn fail_waiting_writes(&mut self, leader: Option<NodeId>, replies: &mut Vec<Reply>) {
        let writers = std::mem::take(&mut self.writers).into_values();
        let late = self.late_writers.iter_mut().flat_map(|writers| writers.drain(..));
        let tokens = writers.map(|writer| writer.token).chain(late.map(|writer| writer.token));
        replies.extend(tokens.map(|token| (token, Err(Refusal::Unknown { leader }))));
    }

    /// Refuses the confirmed reads whose index is not applied yet, because the next leader's log may never reach it.
    #[doc(hidden)]
    pub fn fail_reads_of_unapplied_entries(&mut self, leader: Option<NodeId>, replies: &mut Vec<Reply>) {
        for (key @ (index, _), read) in std::mem::take(&mut self.ready) {
            if self.applied < index {
                replies.push((read.token, Err(Refusal::NotLeader { leader })));
            } else {
                self.ready.insert(key, read);
            }
        }
    }

    /// Answers all waiting clients after a change of the leader: the outcome of their writes is unknown, and they must
    /// send their reads again. If it is the library's job to drop those reads, use
    /// [`fail_waiting_writes`](Self::fail_waiting_writes).
    pub fn fail_waiting_clients(&mut self, leader: Option<NodeId>, replies: &mut Vec<Reply>) {
        self.fail_waiting_writes(leader, replies);
        let unconfirmed = std::mem::take(&mut self.unconfirmed).into_values();
        let reads = unconfirmed.chain(std::mem::take(&mut self.ready).into_values());
        replies.extend(reads.map(|read| (read.token, Err(Refusal::NotLeader { leader }))));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::execution::catch_panic::catch_panic;
    use seaworthy_core::types::SessionId;

    /// A library that has committed nothing, and only notes the contexts of its reads.
    struct Library {
        leads: bool,
        contexts: Vec<Vec<u8>>,
    }

    impl Consensus for Library {
        fn leads(&self) -> bool {
            self.leads
        }

        fn leader(&self) -> Option<NodeId> {
            None
        }

        fn has_committed_in_own_term(&self) -> bool {
            false
        }

        fn propose(&mut self, _: Bytes) -> Option<EntryId> {
            None
        }

        fn read_index(&mut self, context: Vec<u8>) {
            self.contexts.push(context);
        }
    }

    fn service() -> KvService {
        KvService::new(&Settings::new(NodeId::new(1), 0), None)
    }

    /// Returns the context with which a read reaches the library, or why the service refuses it.
    fn read(service: &mut KvService, leads: bool) -> Result<Vec<u8>, Refusal> {
        let operation = Operation::Command(Command::parse("GET a").unwrap());
        let request = Request { session: SessionId::ZERO, sequence: 0, operation };
        let mut library = Library { leads, contexts: Vec::new() };
        service.on_request(&mut library, Instant(0), Token(1), &request, ReadMode::Leader).transpose()?;
        Ok(library.contexts.remove(0))
    }

    #[test]
    fn a_read_reaches_a_new_leader_by_default_and_a_follower_only_on_request() {
        let refusals = |mut service: KvService| [true, false].map(|leads| read(&mut service, leads).err());
        let not_leader = Some(Refusal::NotLeader { leader: None });
        let holding_back = || KvService { passed_reads: PassedReads::AfterFirstCommit, ..service() };
        assert_eq!(refusals(service()), [None, not_leader]);
        assert_eq!(refusals(holding_back()), [Some(Refusal::Busy), not_leader]);
        assert_eq!(refusals(holding_back().passing_early_reads()), [None, not_leader]);
        assert_eq!(refusals(service().passing_all_reads()), [None, None]);
    }

    #[test]
    fn a_damaged_snapshot_is_blamed_on_the_line_that_restores_it() {
        let snapshot = Snapshot {
            last: EntryId::new(1, 4),
            membership: Default::default(),
            data: Bytes::new(&[255; 3]),
        };
        let settings = Settings::new(NodeId::new(2), 0);
        let line = line!() + 1;
        let panic = catch_panic(|| KvService::new(&settings, Some(&snapshot))).unwrap_err();
        assert!(panic.message.starts_with("n2 restored a snapshot whose bytes no node took"), "{panic}");
        assert!(panic.location.contains(&format!(".rs:{line}:")), "{panic}");
    }

    #[test]
    fn with_all_reads_passed_on_only_the_library_ends_a_read() {
        let mut service = service().passing_all_reads();
        let mut replies = Vec::new();
        let [refused, confirmed] = [(); 2].map(|()| read(&mut service, true).unwrap());
        let much_later = Instant(0) + 100 * service.settings.election_timeout_max;
        service.fail_waiting_writes(None, &mut replies);
        service.answer_reads(much_later, &mut replies);
        assert_eq!(replies, []);
        service.refuse_read(&refused, Refusal::Busy, &mut replies);
        service.confirm(&refused, LogIndex::ZERO);
        service.confirm(&confirmed, LogIndex::ZERO);
        service.answer_reads(much_later, &mut replies);
        assert!(matches!(replies[..], [(_, Err(Refusal::Busy)), (_, Ok(_))]), "{replies:?}");
    }
}
