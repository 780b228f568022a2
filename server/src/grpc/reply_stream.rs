//! The server's side of `ExecuteStream`, which answers a stream's requests one after another.
//!
//! For the limits of `request_limits`, a stream is one request: all its bytes count until it ends, and they must arrive in
//! time. That is why a stream ends after a few kilobytes. The client closes its side first, or HTTP/2 would reset it.

use super::proto::{ExecuteReply, ExecuteRequest, ExecuteStreamReply};
use super::request_limits::UntilDelivered;
use prost::Message as _;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tokio_stream::Stream;
use tonic::codegen::BoxFuture;
use tonic::{Status, Streaming};

/// A stream ends once its requests and replies have this number of bytes.
const STREAM_BYTES: usize = 8 << 10;

/// A reply, and its permit if it is large.
pub(super) type LimitedReply = (ExecuteReply, Option<UntilDelivered>);

/// Runs one request.
type Execute = Box<dyn Fn(ExecuteRequest) -> BoxFuture<LimitedReply, Status> + Send>;

/// The replies to a stream of requests.
pub(super) struct ReplyStream {
    /// `None` once the stream has ended.
    requests: Option<Streaming<ExecuteRequest>>,
    execute: Execute,
    running: Option<BoxFuture<LimitedReply, Status>>,
    /// Completes when the server has stopped. An idle stream would otherwise delay the end of the process.
    stopped: Pin<Box<dyn Future<Output = Status> + Send>>,
    bytes: usize,
    /// A large reply is the last one, and keeps its permit until the stream is dropped.
    _until_delivered: Option<UntilDelivered>,
}

impl ReplyStream {
    pub(super) fn new(
        requests: Streaming<ExecuteRequest>,
        execute: Execute,
        stopped: impl Future<Output = Status> + Send + 'static,
    ) -> Self {
        Self {
            requests: Some(requests),
            execute,
            running: None,
            stopped: Box::pin(stopped),
            bytes: 0,
            _until_delivered: None,
        }
    }

    fn poll_reply(&mut self, context: &mut Context<'_>) -> Poll<Option<Result<ExecuteStreamReply, Status>>> {
        loop {
            if let Some(running) = &mut self.running {
                let (reply, until_delivered) = ready!(running.as_mut().poll(context))?;
                self.bytes += if until_delivered.is_some() { STREAM_BYTES } else { reply.encoded_len() };
                self.running = None;
                self._until_delivered = until_delivered;
                return Poll::Ready(Some(Ok(ExecuteStreamReply {
                    reply: Some(reply),
                    last: STREAM_BYTES <= self.bytes,
                })));
            }
            let Some(requests) = &mut self.requests else { return Poll::Ready(None) };
            let request = match Pin::new(requests).poll_next(context)? {
                Poll::Ready(Some(request)) => request,
                Poll::Ready(None) => return Poll::Ready(None),
                Poll::Pending => return self.stopped.as_mut().poll(context).map(|status| Some(Err(status))),
            };
            if STREAM_BYTES <= self.bytes {
                return Poll::Ready(Some(Err(Status::resource_exhausted(
                    "the stream has had its last reply",
                ))));
            }
            self.bytes += request.encoded_len();
            self.running = Some((self.execute)(request));
        }
    }
}

impl Stream for ReplyStream {
    type Item = Result<ExecuteStreamReply, Status>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let reply = ready!(self.poll_reply(context));
        if !matches!(reply, Some(Ok(_))) {
            self.requests = None;
            self.running = None;
        }
        Poll::Ready(reply)
    }
}
