//! The part of the services that depends on the application: it runs the requests of clients, within their limits.

use super::answer_pieces::Pieces;
use super::application_codec::Codec;
use super::listen::Caller;
use super::reply_stream::LimitedReply;
use super::request_limits::UntilDelivered;
use super::session_rate::SessionRate;
use super::{Peers, REPLY_MAX, client_codec, proto, take_backup};
use crate::backup::Backup;
use crate::driver::counters::Counters;
use crate::driver::{self, RequestError, ServerHandle};
use prost::Message as _;
use seaworthy_core::Application;
use seaworthy_core::message::Message;
use seaworthy_core::raft::{Instruction, ReadMode, Refusal};
use seaworthy_core::state_machine::{Operation, Outcome, Request};
use seaworthy_core::types::SessionId;
use std::pin::Pin;
use std::sync::Arc;
use std::time::{Duration, Instant};
use std::{fmt, iter};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit, mpsc};
use tokio::task::spawn_blocking;
use tokio::time;
use tonic::Status;
use tonic::codegen::BoxFuture;

/// How long a call may take. A client with a longer timeout sends its request again.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(30);

/// The limit on the total bytes of large answers that await delivery. Further answers wait.
const UNDELIVERED_MAX: u32 = 64 << 20;

/// An answer with more bytes than this is large.
const LARGE_ANSWER: usize = 64 << 10;

/// The limit on concurrent long reads, such as those of whole hashes and sets. Each takes a few milliseconds, during
/// which the server sends no heartbeats.
const LONG_READS_MAX: usize = 16;

/// The limit on answers that are read in pieces concurrently. Further ones wait. Each keeps its value in memory, even
/// if the store has since changed it.
const ANSWERS_IN_PIECES_MAX: usize = 8;

/// The most bytes that a stream adds to a reply.
const STREAM_OVERHEAD: usize = 16;

type PendingCall<'a, T> = Pin<Box<dyn Future<Output = Result<T, RequestError>> + Send + 'a>>;

/// The replies to a read, with its permit for one of the [`ANSWERS_IN_PIECES_MAX`] slots. A refused read has no permit.
pub(super) type LimitedPieces = (Pieces<proto::ExecuteReply>, Option<OwnedSemaphorePermit>);

/// A decoded request, or its refusal.
type Decoded<A> = Result<(Request<<A as Application>::Command>, ReadMode), proto::Refusal>;

/// A running server, without the type of its application. Most methods are those of [`ServerHandle`].
pub(super) trait ApplicationService: fmt::Debug + Send + Sync {
    /// Answers a request of a client that has the permission.
    fn reply(
        self: Arc<Self>,
        request: proto::ExecuteRequest,
        caller: Option<Arc<Caller>>,
    ) -> BoxFuture<LimitedReply, Status>;
    /// Answers a read of a client that has the permission, in at least one reply.
    fn reply_in_pieces(self: Arc<Self>, request: proto::ExecuteRequest) -> BoxFuture<LimitedPieces, Status>;
    fn inbox(&self) -> &mpsc::Sender<Message>;
    fn counters(&self) -> &Counters;
    fn status(&self) -> PendingCall<'_, driver::Status>;
    fn instruct(&self, instruction: Instruction) -> PendingCall<'_, ()>;
    fn backup(&self) -> PendingCall<'_, Backup>;
}

/// The [`ApplicationService`] of one application.
pub(super) struct TypedService<A: Application> {
    handle: ServerHandle<A>,
    codec: Codec<A>,
    peers: Peers,
    /// One permit per byte of the requests in progress.
    in_progress: Arc<Semaphore>,
    /// One permit per byte, see [`UNDELIVERED_MAX`].
    undelivered: Arc<Semaphore>,
    long_reads: Semaphore,
    /// One permit per answer, see [`ANSWERS_IN_PIECES_MAX`].
    answers_in_pieces: Arc<Semaphore>,
    session_rate: SessionRate,
}

impl<A: Application> TypedService<A> {
    pub(super) fn new(handle: ServerHandle<A>, peers: Peers, in_progress: Arc<Semaphore>) -> Self {
        Self {
            handle,
            codec: Codec::new(),
            peers,
            in_progress,
            undelivered: Arc::new(Semaphore::new(UNDELIVERED_MAX as usize)),
            long_reads: Semaphore::new(LONG_READS_MAX),
            answers_in_pieces: Arc::new(Semaphore::new(ANSWERS_IN_PIECES_MAX)),
            session_rate: SessionRate::default(),
        }
    }

    /// Decodes a request. Its bytes count toward the limit on requests in progress until the permit is dropped.
    fn admit(&self, request: proto::ExecuteRequest) -> Result<(SemaphorePermit<'_>, Decoded<A>), Status> {
        let size = u32::try_from(request.encoded_len()).unwrap_or(u32::MAX);
        let permit = self.in_progress.try_acquire_many(size);
        let permit = permit.map_err(|_| Status::resource_exhausted("the server is overloaded"))?;
        Ok((permit, self.codec.decode_request(self.peers.application(), request)))
    }

    async fn execute(
        &self,
        request: proto::ExecuteRequest,
        caller: Option<&Caller>,
    ) -> Result<LimitedReply, Status> {
        let (_in_progress, decoded) = self.admit(request)?;
        let (mut request, mode) = match decoded {
            Ok(request) => request,
            Err(refusal) => return Ok((refuse(refusal), None)),
        };
        if matches!(request.operation, Operation::Register)
            && let Some(caller) = caller
        {
            let origin = caller.origin();
            if !self.session_rate.allows(origin, Instant::now()) {
                return Err(Status::resource_exhausted(
                    "this client opens too many sessions: try again later",
                ));
            }
            request.session = SessionId(origin.0);
        }
        let result = answer(self.request(request, mode)).await??;
        let Codec { answer_size, encode_answer, .. } = self.codec;
        let size = if let Ok(Outcome::Answer(answer)) = &result { answer_size(answer) } else { 0 };
        if size < LARGE_ANSWER {
            return Ok((
                client_codec::encode_reply(result, encode_answer, |node| self.peers.address(node)),
                None,
            ));
        }
        let size = u32::try_from(size).unwrap_or(u32::MAX).min(UNDELIVERED_MAX);
        let permit = answer(Arc::clone(&self.undelivered).acquire_many_owned(size)).await?;
        let permit = permit.expect("the semaphore is never closed");
        // Encode on a separate thread, because the runtime may have only one, which also runs the server.
        let encoded = spawn_blocking(move || encode_large(result, encode_answer)).await;
        let reply = encoded.map_err(|_| Status::internal("the answer cannot be encoded"))?;
        Ok((reply, Some(UntilDelivered::new(permit, caller.map(|caller| caller.connection.clone())))))
    }

    async fn execute_in_pieces(&self, request: proto::ExecuteRequest) -> Result<LimitedPieces, Status> {
        let refused = |refusal| -> LimitedPieces { (Box::new(iter::once(refuse(refusal))), None) };
        let (_in_progress, decoded) = self.admit(request)?;
        let (request, mode) = match decoded {
            Ok(request) => request,
            Err(refusal) => return Ok(refused(refusal)),
        };
        let (read_in_pieces, command) = match (self.codec.read_in_pieces, request.operation) {
            (Some(read_in_pieces), Operation::Command(command)) if A::is_read(&command) => {
                (read_in_pieces, command)
            }
            _ => {
                let text = "only reads of the key-value store are answered in pieces: use Execute";
                return Ok(refused(client_codec::invalid(text.to_owned())));
            }
        };
        let permit = answer(Arc::clone(&self.answers_in_pieces).acquire_owned()).await?;
        let permit = permit.expect("the semaphore is never closed");
        match answer(self.handle.freeze_after(self.codec.barrier_request(), mode)).await? {
            Ok(frozen) => {
                let encode_answer = self.codec.encode_answer;
                let reply = move |piece| {
                    client_codec::encode_reply(Ok(Outcome::Answer(piece)), encode_answer, |_| None)
                };
                Ok((Box::new(read_in_pieces(frozen.state.application(), &command).map(reply)), Some(permit)))
            }
            Err(RequestError::Refused(refusal)) => {
                Ok(refused(client_codec::encode_refusal(refusal, |node| self.peers.address(node))))
            }
            Err(RequestError::Stopped) => Err(stopped()),
        }
    }

    /// Runs a request of a client, once there is room for it.
    async fn request(
        &self,
        request: Request<A::Command>,
        mode: ReadMode,
    ) -> Result<Result<Outcome<A::Answer>, Refusal>, Status> {
        let _permit = match &request.operation {
            Operation::Command(command) if (self.codec.is_long_read)(command) => {
                Some(self.long_reads.acquire().await.expect("the semaphore is never closed"))
            }
            _ => None,
        };
        match self.handle.request(request, mode).await {
            Ok(outcome) => Ok(Ok(outcome)),
            Err(RequestError::Refused(refusal)) => Ok(Err(refusal)),
            Err(RequestError::Stopped) => Err(stopped()),
        }
    }
}

impl<A: Application> ApplicationService for TypedService<A> {
    fn reply(
        self: Arc<Self>,
        request: proto::ExecuteRequest,
        caller: Option<Arc<Caller>>,
    ) -> BoxFuture<LimitedReply, Status> {
        Box::pin(async move { self.execute(request, caller.as_deref()).await })
    }

    fn reply_in_pieces(self: Arc<Self>, request: proto::ExecuteRequest) -> BoxFuture<LimitedPieces, Status> {
        Box::pin(async move { self.execute_in_pieces(request).await })
    }

    fn inbox(&self) -> &mpsc::Sender<Message> {
        self.handle.inbox()
    }

    fn counters(&self) -> &Counters {
        self.handle.counters()
    }

    fn status(&self) -> PendingCall<'_, driver::Status> {
        Box::pin(self.handle.status())
    }

    fn instruct(&self, instruction: Instruction) -> PendingCall<'_, ()> {
        Box::pin(async move { self.handle.instruct(instruction).await.map(drop) })
    }

    fn backup(&self) -> PendingCall<'_, Backup> {
        Box::pin(take_backup::take(&self.handle, self.peers.application(), self.peers.identity().cluster))
    }
}

impl<A: Application> fmt::Debug for TypedService<A> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("TypedService").field("id", &self.handle.id()).finish_non_exhaustive()
    }
}

/// Encodes a large answer. A client would mistake a reply above its size limit for a refusal without effect, although
/// the command ran, so such a reply is replaced with an unknown outcome.
fn encode_large<R>(
    result: Result<Outcome<R>, Refusal>,
    encode_answer: fn(R) -> proto::Answer,
) -> proto::ExecuteReply {
    let reply = client_codec::encode_reply(result, encode_answer, |_| None);
    if reply.encoded_len() + STREAM_OVERHEAD <= REPLY_MAX {
        return reply;
    }
    refuse(proto::Refusal {
        reason: proto::refusal::Reason::Unknown.into(),
        text: format!("the command ran, but its answer exceeds the limit of {} MiB", REPLY_MAX >> 20),
        leader: String::new(),
    })
}

fn refuse(refusal: proto::Refusal) -> proto::ExecuteReply {
    proto::ExecuteReply { reply: Some(proto::execute_reply::Reply::Refusal(refusal)) }
}

/// Waits for an answer of the server, at most [`ANSWER_TIMEOUT`].
pub(super) async fn answer<T>(answer: impl Future<Output = T>) -> Result<T, Status> {
    let answer = time::timeout(ANSWER_TIMEOUT, answer).await;
    answer.map_err(|_| Status::deadline_exceeded(format!("no answer within {ANSWER_TIMEOUT:?}")))
}

pub(super) fn stopped() -> Status {
    Status::unavailable("the server has stopped")
}
