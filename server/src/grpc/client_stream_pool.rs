//! The client's side of `ExecuteStream`. It sends each request over an idle stream, and then keeps that stream for the
//! next request.

use super::cluster_mark::MarkedChannel;
use super::proto::execute_reply::Reply;
use super::proto::store_client::StoreClient;
use super::proto::{ExecuteReply, ExecuteRequest, ExecuteStreamReply};
use super::whole_answer::READS_PIECES;
use super::{OWN_STATUS, REPLY_MAX};
use crate::unpoisoned_lock::lock_unpoisoned;
use prost::Message as _;
use std::collections::VecDeque;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::{Semaphore, mpsc};
use tokio_stream::wrappers::UnboundedReceiverStream;
use tonic::metadata::MetadataValue;
use tonic::{Code, Status, Streaming};

/// A stream older than this is not reused. The server times streams out much later, so no request runs into that
/// timeout.
const AGE_MAX: Duration = Duration::from_secs(1);

/// The limit on streams per connection. Further requests use unary calls, for which idle streams must leave room.
const STREAMS_MAX: usize = 64;

/// A larger request uses a unary call, because its stream would end at once.
const REQUEST_BYTES_MAX: usize = 2 << 10;

/// A connection to a server, with its streams.
#[derive(Debug)]
pub(super) struct RequestStreams {
    channel: MarkedChannel,
    /// The streams whose requests were all answered. A stream whose caller stops waiting is dropped, so that no other
    /// caller gets its reply.
    idle: Mutex<VecDeque<RequestStream>>,
    /// One permit for each request on a stream.
    in_use: Semaphore,
    /// Whether the server has an earlier version, without streams.
    unsupported: AtomicBool,
}

#[derive(Debug)]
struct RequestStream {
    requests: mpsc::UnboundedSender<ExecuteRequest>,
    replies: Streaming<ExecuteStreamReply>,
    opened: Instant,
}

impl RequestStreams {
    pub(super) fn new(channel: MarkedChannel) -> Self {
        Self {
            channel,
            idle: Mutex::default(),
            in_use: Semaphore::new(STREAMS_MAX),
            unsupported: false.into(),
        }
    }

    pub(super) fn channel(&self) -> MarkedChannel {
        self.channel.clone()
    }

    /// Sends a request, and waits for its reply. If the server turns out not to support streams, the request is sent
    /// again as a unary call.
    pub(super) async fn execute(&self, request: ExecuteRequest) -> Result<ExecuteReply, Status> {
        let fits = request.encoded_len() <= REQUEST_BYTES_MAX && !self.unsupported.load(Ordering::Relaxed);
        let Some(_permit) = self.in_use.try_acquire().ok().filter(|_| fits) else {
            return self.call(request).await;
        };
        let mut stream = match self.take_idle() {
            Some(stream) => {
                // If the stream has ended, its replies have the reason.
                let _ = stream.requests.send(request);
                stream
            }
            None => match self.open(request.clone()).await {
                Err(status) if status.code() == Code::Unimplemented => {
                    self.unsupported.store(true, Ordering::Relaxed);
                    let may_have_run = request.session != 0 && !status.metadata().contains_key(OWN_STATUS);
                    let second = self.call(request).await;
                    // A proxy may have passed the first attempt on, so the second cannot show that a write had no effect.
                    let answered = matches!(second, Ok(ExecuteReply { reply: Some(Reply::Answer(_)) }));
                    return if may_have_run && !answered { Err(status) } else { second };
                }
                opened => opened?,
            },
        };
        let reply = stream.replies.message().await?;
        let reply = reply.ok_or_else(|| Status::unavailable("the stream ended without a reply"))?;
        if reply.last {
            stream.close();
        } else {
            lock_unpoisoned(&self.idle).push_back(stream);
        }
        Ok(reply.reply.unwrap_or_default())
    }

    fn take_idle(&self) -> Option<RequestStream> {
        loop {
            let stream = lock_unpoisoned(&self.idle).pop_front()?;
            if stream.opened.elapsed() < AGE_MAX {
                return Some(stream);
            }
            stream.close();
        }
    }

    async fn open(&self, first: ExecuteRequest) -> Result<RequestStream, Status> {
        let opened = Instant::now();
        let (requests, queue) = mpsc::unbounded_channel();
        requests.send(first).expect("the queue is open");
        let replies = self.client().execute_stream(UnboundedReceiverStream::new(queue)).await?.into_inner();
        Ok(RequestStream { requests, replies, opened })
    }

    async fn call(&self, request: ExecuteRequest) -> Result<ExecuteReply, Status> {
        // Ask the server not to join the pieces of a large answer, which could exceed `REPLY_MAX`.
        let mut request = tonic::Request::new(request);
        request.metadata_mut().insert(READS_PIECES, MetadataValue::from_static("true"));
        Ok(self.client().execute(request).await?.into_inner())
    }

    fn client(&self) -> StoreClient<MarkedChannel> {
        StoreClient::new(self.channel()).max_decoding_message_size(REPLY_MAX)
    }
}

impl RequestStream {
    /// Ends the stream, and reads the server's end of it. Dropping it would reset it, and HTTP/2 libraries close a
    /// connection with many late frames of streams that were reset.
    fn close(self) {
        let mut replies = self.replies;
        tokio::spawn(async move { drop(replies.message().await) });
    }
}
