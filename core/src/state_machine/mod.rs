//! The replicated state machine, which wraps an application in client sessions so that each request runs at most once
//! (thesis §6.3).

mod session;
mod session_encoding;
mod injected_bugs;

pub use session::Limits;

use crate::application::Application;
use crate::encoding::{DecodeError, Encoding, PieceReader, Problem, Reader, put_varint};
use crate::types::{Bytes, LogIndex, SessionId};
use alloc::vec::Vec;
use core::iter;
use session::{Admission, Sessions};

/// A client's request, as log entries hold it. `C` is the type of commands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request<C> {
    /// The client's session, or [`SessionId::ZERO`] if it doesn't have one yet. In a request that opens a session, this
    /// holds the origin instead. See [`Operation::Register`].
    pub session: SessionId,
    /// The request's number within its session, counting up from 1. Repeating a number marks a retry.
    ///
    /// When opening a session, use a number that no other client will pick, such as a random one, so that retries are
    /// recognized while the first request is pending. Use 0 if you don't need that protection.
    pub sequence: u64,
    /// The operation.
    pub operation: Operation<C>,
}

/// The first byte of every request: the version of its encoding. Log entries on disk keep it, so its meaning never
/// changes.
const REQUEST_VERSION: u8 = 1;

const REGISTER: u8 = 0;
const COMMAND: u8 = 1;

/// Initial capacity in bytes. Most requests fit, so that the buffer does not grow.
const SMALL_REQUEST: usize = 256;

impl<C: Encoding> Request<C> {
    /// The bytes of a log entry's payload: version, session, sequence, kind of operation and the command.
    pub fn encode(&self) -> Bytes {
        let mut out = Vec::with_capacity(SMALL_REQUEST);
        out.push(REQUEST_VERSION);
        put_varint(&mut out, self.session.0);
        put_varint(&mut out, self.sequence);
        match &self.operation {
            Operation::Register => out.push(REGISTER),
            Operation::Command(command) => {
                out.push(COMMAND);
                command.encode(&mut out);
            }
        }
        out.into()
    }

    /// Decodes a request, or returns `None` unless `bytes` is exactly one valid request. This accepts arbitrary input,
    /// and takes time proportional to its length.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let request = Reader::versioned(bytes, REQUEST_VERSION, |reader| {
            let session = SessionId(reader.varint()?);
            let sequence = reader.varint()?;
            let unknown = reader.problem(Problem::Tag);
            let operation = match reader.byte()? {
                REGISTER => Operation::Register,
                COMMAND => Operation::Command(reader.value()?),
                _ => return Err(unknown),
            };
            Ok(Self { session, sequence, operation })
        });
        request.ok()
    }
}

/// The operation of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Operation<C> {
    /// Opens a session, whose id is the index of the entry.
    ///
    /// A server may set this request's [`Request::session`] to a number that identifies the sender, such as a hash of
    /// its address. That number becomes the session's *origin*. See [`Limits::max_sessions_per_origin`].
    Register,
    /// Runs a command.
    Command(C),
}

/// The outcome of a request. `R` is the type of answers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome<R> {
    /// The session is open.
    Registered(SessionId),
    /// The command ran, now or when it was first sent.
    Answer(R),
    /// There is no such session: it was never opened, or has expired. The request did not run now. Whether it ran while
    /// the session was open is no longer known.
    UnknownSession,
    /// A later request of the session has run already. This request did not run now, and its earlier answer is no
    /// longer known.
    Superseded,
    /// The entry isn't a valid request, and changed nothing.
    Malformed,
    /// An operator's instruction was carried out.
    Done,
}

/// The result of applying one entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApplyResult<R> {
    /// The outcome for the client.
    pub outcome: Outcome<R>,
    /// The session and sequence of the request, if the entry holds one.
    pub request: Option<(SessionId, u64)>,
    /// Whether a command ran now. False if it was refused or answered from the session table, and for a registration.
    pub executed: bool,
}

/// The client sessions and an application. Replicas that applied the same entries have equal hashes.
#[derive(Clone, Debug)]
pub struct StateMachine<A: Application> {
    sessions: Sessions<A::Answer>,
    application: A,
    /// The hash of `application`, which may be expensive to compute.
    application_hash: u64,
}

impl<A: Application> Default for StateMachine<A> {
    fn default() -> Self {
        Self::new(Limits::default())
    }
}

impl<A: Application> StateMachine<A> {
    /// The initial state. All members of a cluster start with the same limits.
    pub fn new(limits: Limits) -> Self {
        Self::of(Sessions::new(limits), A::default())
    }

    fn of(sessions: Sessions<A::Answer>, application: A) -> Self {
        Self { sessions, application_hash: application.state_hash(), application }
    }

    /// Applies the entry at `index` with the payload `data`. This is deterministic, and accepts any bytes in any state.
    /// Indexes must increase, because they determine when sessions expire, but they may have gaps, because no-op
    /// entries aren't applied.
    ///
    /// A command runs only in an open session, and each request runs at most once. The same goes for read-only
    /// commands, which clients may send through the log although [`query`](Self::query) is the better choice.
    pub fn apply(&mut self, index: LogIndex, data: &[u8]) -> ApplyResult<A::Answer> {
        self.sessions.expire_unused(index);
        let Some(request) = Request::decode(data) else {
            return ApplyResult { outcome: Outcome::Malformed, request: None, executed: false };
        };
        let mut executed = false;
        let outcome = match &request.operation {
            Operation::Register => {
                let session = SessionId(index.0);
                self.sessions.open(session, request.session.0, index);
                Outcome::Registered(session)
            }
            Operation::Command(command) => {
                match self.sessions.admit(request.session, request.sequence, index) {
                    Admission::Run => {
                        executed = true;
                        let answer = self.application.apply(command);
                        self.application_hash = self.application.state_hash();
                        self.sessions.record(request.session, request.sequence, answer.clone());
                        Outcome::Answer(answer)
                    }
                    Admission::Answered(answer) => Outcome::Answer(answer),
                    Admission::Superseded => Outcome::Superseded,
                    Admission::Unknown => Outcome::UnknownSession,
                }
            }
        };
        ApplyResult { outcome, request: Some((request.session, request.sequence)), executed }
    }

    /// Tells the application the commands in the payloads that are applied next, see [`Application::prefetch`].
    pub(crate) fn prefetch<'a>(&self, payloads: impl Iterator<Item = &'a Bytes>) {
        self.application.prefetch(payloads.filter_map(|data| match Request::decode(data)?.operation {
            Operation::Command(command) => Some(command),
            Operation::Register => None,
        }));
    }

    /// Answers a command that only reads, outside of any session. `None` if the command may change the state.
    pub fn query(&self, command: &A::Command) -> Option<A::Answer> {
        self.application.read(command)
    }

    /// The state of the application.
    pub fn application(&self) -> &A {
        &self.application
    }

    /// The whole state as bytes. Equal states have equal bytes, so that replicas' snapshots can be compared.
    pub fn encode(&self) -> Bytes {
        self.encode_in_pieces().collect::<Vec<_>>().concat().into()
    }

    /// Like [`encode`](Self::encode), but produces the bytes lazily, in pieces of a few hundred kilobytes. A single
    /// larger value isn't split.
    pub fn encode_in_pieces(&self) -> impl Iterator<Item = Vec<u8>> {
        let mut start = Vec::with_capacity(256);
        self.sessions.encode(&mut start);
        iter::once(start).chain(self.application.encode_in_pieces())
    }

    /// Decodes a state that behaves exactly like the one that was encoded. This accepts arbitrary input, and takes time
    /// proportional to its actual length, whatever lengths it claims to contain.
    ///
    /// # Errors
    /// Returns the first problem and its position.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        Self::decode_in_pieces(&mut bytes.chunks(1 << 16).map(<[u8]>::to_vec))
    }

    /// Like [`decode`](Self::decode), but reads from pieces of any size.
    ///
    /// # Errors
    /// Fails in the same cases as [`decode`](Self::decode).
    pub fn decode_in_pieces(pieces: &mut dyn Iterator<Item = Vec<u8>>) -> Result<Self, DecodeError> {
        let mut pieces = pieces.fuse();
        let mut pieces = PieceReader::new(&mut pieces);
        let state = Self::of(pieces.item(Sessions::decode)?, A::restore(&mut pieces)?);
        pieces.finish().map(|()| state)
    }

    /// A hash of the whole state: application, sessions and their limits. Takes constant time.
    pub fn hash(&self) -> u64 {
        self.application_hash.wrapping_add(self.sessions.hash())
    }
}
