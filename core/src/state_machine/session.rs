//! Client sessions (thesis §6.3): a request that arrives twice runs once.
//!
//! A client numbers its requests and has one pending at a time, so that a session needs to remember only the newest.
//! The session table is part of the replicated state: only log entries change it, and the hash of the state includes
//! it.
//!
//! **Guarantee.** While a session is open, each of its requests runs at most once, however often it arrives. After
//! the session has expired, its requests no longer run, and each is refused: a retry that opened the session again
//! could run a second time. The cluster no longer knows whether such a request ran before; the client must find out.
//!
//! **Expiry.** A session expires when it has not been used for longer than [`Limits::session_lifetime`], or when it
//! is the least recently used one and another is opened above [`Limits::max_sessions`]. Opening a session is its first
//! use. Each of its requests that is applied is another, whatever the outcome, because a client that retries is alive.
//! Time is the index of the applied entry: replicas agree on it, unlike on clocks.
//!
//! **Origins.** Under that rule alone, a client that keeps opening sessions ends those of all others. So a session can
//! have an origin, such as the address of its client. An origin that has [`Limits::max_sessions_per_origin`] ends
//! its own least recently used session when it opens another.

mod injected_bugs;

use crate::copy_on_write_map::CopyOnWriteMap;
use crate::digest::{Digest, Item};
use crate::encoding::{Encoding, put_varint};
use crate::types::{LogIndex, SessionId};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::mem;
use core::num::{NonZeroU32, NonZeroU64};

/// The limits of the session table. They are part of the replicated state: replicas with different limits have
/// different hashes, and a snapshot contains its limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The maximum number of open sessions. When one more is opened, the least recently used one expires.
    pub max_sessions: NonZeroU32,
    /// How many log entries of any kind a session stays open for after its last use. The next entry expires it.
    pub session_lifetime: NonZeroU64,
    /// The maximum number of open sessions per origin. When an origin opens one too many, its own least recently used
    /// session expires, so other origins aren't affected. `None` ignores origins. See
    /// [`Operation::Register`](super::Operation::Register).
    pub max_sessions_per_origin: Option<NonZeroU32>,
}

impl Limits {
    /// Returns the default limits, except that a single origin must leave a quarter of the sessions for others.
    pub fn for_servers() -> Self {
        let limits = Self::default();
        Self { max_sessions_per_origin: NonZeroU32::new(limits.max_sessions.get() / 4 * 3), ..limits }
    }

    fn item(self) -> Item {
        let item = Item::limits().number(self.max_sessions.get().into()).number(self.session_lifetime.get());
        self.max_sessions_per_origin.map_or(item, |sessions| item.number(sessions.get().into()))
    }
}

impl Default for Limits {
    /// 4,096 sessions, 1,000,000 entries, no origins.
    fn default() -> Self {
        Self {
            max_sessions: const { NonZeroU32::new(4_096).expect("it is not zero") },
            session_lifetime: const { NonZeroU64::new(1_000_000).expect("it is not zero") },
            max_sessions_per_origin: None,
        }
    }
}

/// The open sessions, with answers of the type `R`. A clone takes constant time, whatever their number.
///
/// * There are at most `limits.max_sessions`.
/// * `recency` holds each session of `open` with the index of its last use, and nothing else.
/// * `digest` is the hash of the limits, and for each session, of its origin, its last use and its newest answer.
#[derive(Clone, Debug)]
pub(crate) struct Sessions<R: Clone> {
    limits: Limits,
    open: CopyOnWriteMap<SessionId, Session<R>>,
    recency: CopyOnWriteMap<(LogIndex, SessionId), ()>,
    digest: Digest,
}

/// The state of one session.
#[derive(Clone, Debug)]
pub(super) struct Session<R> {
    /// `None` exactly if the limits ignore origins.
    pub(super) origin: Option<u64>,
    /// The index of the last entry that used the session.
    pub(super) last_use: LogIndex,
    /// The newest request that ran; `None` if none did. Shared, because its answer may be large.
    pub(super) last: Option<Arc<LastRequest<R>>>,
}

/// A request that ran.
#[derive(Clone, Debug)]
pub(super) struct LastRequest<R> {
    sequence: u64,
    answer: R,
    /// The item of this request in the table's hash.
    item: Item,
}

/// The decision about a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Admission<R> {
    /// Run the request, and [`Sessions::record`] its answer.
    Run,
    /// Do nothing: the request has run already, with this answer.
    Answered(R),
    /// Do nothing: a later request of the session has run already.
    Superseded,
    /// Do nothing: there is no such session.
    Unknown,
}

impl<R: Clone + Encoding> Sessions<R> {
    /// No sessions yet.
    pub(crate) fn new(limits: Limits) -> Self {
        let mut digest = Digest::default();
        digest.add(limits.item());
        Self { limits, open: CopyOnWriteMap::default(), recency: CopyOnWriteMap::default(), digest }
    }

    pub(super) fn limits(&self) -> Limits {
        self.limits
    }

    /// The open sessions, in order of their ids.
    pub(super) fn iter(&self) -> impl ExactSizeIterator<Item = (SessionId, &Session<R>)> {
        self.open.iter().map(|(id, session)| (*id, session))
    }

    /// Expires the sessions whose lifetime has passed at the entry `now`. The cost depends only on their number.
    pub(crate) fn expire_unused(&mut self, now: LogIndex) {
        let lifetime = self.limits.session_lifetime.get();
        while let Some(((last_use, _), ())) = self.recency.first()
            && now.0.saturating_sub(last_use.0) > lifetime
        {
            self.expire_least_recently_used();
        }
    }

    /// Opens the session `id` at the entry `now`.
    pub(crate) fn open(&mut self, id: SessionId, origin: u64, now: LogIndex) {
        let origin = self.limits.max_sessions_per_origin.and(Some(origin));
        if let Some(own) = self.session_to_give_up(origin) {
            self.remove(own);
        } else if self.is_full() {
            self.expire_least_recently_used();
        }
        self.insert(id, Session { origin, last_use: now, last: None });
    }

    /// The least recently used session of an origin that has reached its limit. Examines all sessions: an index by
    /// origin would have to be updated for every request, and sessions are opened far less often.
    fn session_to_give_up(&self, origin: Option<u64>) -> Option<SessionId> {
        let limit = self.limits.max_sessions_per_origin?.get() as usize;
        if self.open.len() < limit {
            return None;
        }
        let own = self.iter().filter(|(_, session)| session.origin == origin);
        let own: Vec<_> = own.map(|(id, session)| (session.last_use, id)).collect();
        own.iter().min().filter(|_| limit <= own.len()).map(|(_, id)| *id)
    }

    /// Decides about the request `sequence` of the session `id` in the entry `now`, which counts as a use of the
    /// session if it is open. A client may give up on a request and send the next, so that the numbers may have gaps.
    pub(crate) fn admit(&mut self, id: SessionId, sequence: u64, now: LogIndex) -> Admission<R> {
        let Some(session) = self.open.get_mut(&id) else {
            return Admission::Unknown;
        };
        let last_use = mem::replace(&mut session.last_use, now);
        self.forget_use(id, last_use);
        self.note_use(id, now);
        match self.open.get(&id).and_then(|session| session.last.as_deref()) {
            Some(last) if sequence == last.sequence => Admission::Answered(last.answer.clone()),
            Some(last) if sequence < last.sequence => Admission::Superseded,
            _ => Admission::Run,
        }
    }

    /// Records the answer of the request `sequence` of the open session `id`, in place of the previous one.
    pub(crate) fn record(&mut self, id: SessionId, sequence: u64, answer: R) {
        let session = self.open.get_mut(&id).expect("only requests of open sessions run");
        let last = LastRequest::new(id, sequence, answer);
        self.digest.add(last.item);
        if let Some(before) = session.last.replace(Arc::new(last)) {
            self.digest.remove(before.item);
        }
    }

    /// The hash of the table, which is part of the hash of the state.
    #[inline]
    pub(crate) fn hash(&self) -> u64 {
        self.digest.get()
    }

    pub(super) fn is_full(&self) -> bool {
        self.open.len() as u64 >= u64::from(self.limits.max_sessions.get())
    }

    /// Inserts a session, in place of one with the same id.
    pub(super) fn insert(&mut self, id: SessionId, session: Session<R>) {
        self.remove(id);
        self.note_use(id, session.last_use);
        session.items(id).for_each(|item| self.digest.add(item));
        self.open.insert(id, session);
    }

    /// Removes a session. Returns whether it existed.
    fn remove(&mut self, id: SessionId) -> bool {
        let Some(session) = self.open.remove(&id) else {
            return false;
        };
        self.forget_use(id, session.last_use);
        session.items(id).for_each(|item| self.digest.remove(item));
        true
    }

    fn expire_least_recently_used(&mut self) {
        if let Some((&(_, id), ())) = self.recency.first() {
            let removed = self.remove(id);
            assert!(removed, "`recency` contains open sessions only");
        }
    }

    fn note_use(&mut self, id: SessionId, at: LogIndex) {
        self.recency.insert((at, id), ());
        self.digest.add(Item::session(id.0).number(at.0));
    }

    fn forget_use(&mut self, id: SessionId, at: LogIndex) {
        self.recency.remove(&(at, id));
        self.digest.remove(Item::session(id.0).number(at.0));
    }
}

impl<R> Session<R> {
    /// The items of the session `id` in the table's hash, besides that of its last use.
    fn items(&self, id: SessionId) -> impl Iterator<Item = Item> {
        let origin = self.origin.map(|origin| Item::origin(id.0).number(origin));
        origin.into_iter().chain(self.last.as_ref().map(|last| last.item))
    }
}

/// Initial capacity in bytes. Most answers fit, so that the buffer does not grow.
const SMALL_ANSWER: usize = 64;

impl<R: Clone + Encoding> LastRequest<R> {
    /// The newest request of the session `id`.
    pub(super) fn new(id: SessionId, sequence: u64, answer: R) -> Self {
        let mut bytes = Vec::with_capacity(SMALL_ANSWER);
        encode_last(sequence, &answer, &mut bytes);
        Self { sequence, answer, item: Item::answered(id.0).part(&bytes) }
    }

    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        encode_last(self.sequence, &self.answer, out);
    }
}

/// Appends the number and the answer of a request, as encoded in a snapshot.
fn encode_last(sequence: u64, answer: &impl Encoding, out: &mut Vec<u8>) {
    put_varint(out, sequence);
    answer.encode(out);
}
