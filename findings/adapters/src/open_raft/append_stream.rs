//! Pipelined replication. The library requires that the requests and responses of one stream keep their order, as in a
//! gRPC stream. Requests may still arrive twice, and those of other streams and heartbeats may overtake them.

use super::bugs;
use super::message::{Call, Response, StreamPosition};
use super::network::{CallResult, Connection};
use super::node::Node;
use super::types::Types;
use futures_util::{FutureExt, Stream, StreamExt, stream};
use openraft::base::{BoxFuture, BoxStream};
use openraft::network::{NetStreamAppend, RPCOption};
use openraft::raft::{AppendEntriesRequest, StreamAppendResult};
use openraft::rt::{WatchReceiver, WatchSender};
use seaworthy_executor::{timeout, watch, yield_now};
use std::collections::VecDeque;
use std::task::{Context, Poll, ready};

type AppendResult = CallResult<StreamAppendResult<Types>>;

/// The leader's end of a stream. The library drops it after the first error or refusal.
struct AppendStream<'a, S> {
    connection: &'a Connection,
    requests: stream::Fuse<S>,
    next: StreamPosition,
    in_flight: VecDeque<RequestInFlight>,
}

struct RequestInFlight {
    has_entries: bool,
    response: BoxFuture<'static, CallResult<Response>>,
}

impl NetStreamAppend<Types> for Connection {
    fn stream_append<'s, S>(
        &'s mut self,
        requests: S,
        _: RPCOption,
    ) -> BoxFuture<'s, CallResult<BoxStream<'s, AppendResult>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + Unpin + 'static,
    {
        let next = StreamPosition { stream: self.node.new_call_id(), position: 0 };
        let mut stream =
            AppendStream { connection: self, requests: requests.fuse(), next, in_flight: VecDeque::new() };
        // Yield before each response, so that the library handles one before it gets the next. Otherwise it could commit and
        // step down at once, and the storage, from which the checkers learn both, would see them in the opposite order.
        let responses = stream::poll_fn(move |context| stream.poll_response(context))
            .then(|result| yield_now().map(|()| result));
        Box::pin(async { Ok(responses.boxed_local()) })
    }
}

impl<S: Stream<Item = AppendEntriesRequest<Types>> + Unpin> AppendStream<'_, S> {
    fn poll_response(&mut self, context: &mut Context<'_>) -> Poll<Option<AppendResult>> {
        loop {
            self.fill_window(context);
            let Some(oldest) = self.in_flight.front_mut() else {
                return if self.requests.is_done() { Poll::Ready(None) } else { Poll::Pending };
            };
            let result = ready!(oldest.response.poll_unpin(context)).map(|response| match response {
                Response::Append(result) => result,
                other => unreachable!("{other:?} answers another call"),
            });
            self.in_flight.pop_front();
            // The library takes an acknowledgement for the answer to all requests with the same last entry, and confirms
            // reads by the time at which the newest was sent. So only the answer to the newest is reported.
            let is_acknowledgement = matches!(result, Ok(Ok(_)));
            let next_has_same_last_entry = self.in_flight.front().is_some_and(|next| !next.has_entries);
            let is_ambiguous = is_acknowledgement && next_has_same_last_entry;
            if !is_ambiguous || self.connection.node.state().has_bug(bugs::REPORTS_EVERY_ACKNOWLEDGEMENT) {
                return Poll::Ready(Some(result));
            }
        }
    }

    fn fill_window(&mut self, context: &mut Context<'_>) {
        let Connection { node, to, window } = self.connection;
        while self.in_flight.len() < *window
            && let Poll::Ready(Some(request)) = self.requests.poll_next_unpin(context)
        {
            let has_entries = !request.entries.is_empty();
            let is_pipelined = 1 < *window;
            let position = is_pipelined.then_some(self.next);
            let response = Box::pin(node.call(*to, Call::Append(request, position)));
            self.in_flight.push_back(RequestInFlight { has_entries, response });
            self.next.position += 1;
        }
    }
}

impl Node {
    /// The follower's end of a stream: waits until the library has got all earlier requests. `None` if one is lost.
    pub(super) async fn wait_for_turn(
        &self,
        StreamPosition { stream, position }: StreamPosition,
    ) -> Option<()> {
        let delivered = self.state().streams.entry(stream).or_insert_with(|| watch::channel(0).0).clone();
        let patience = self.state().settings.election_timeout_min;
        timeout(patience, delivered.subscribe().wait_until_ge(&position)).await.ok()?.ok()?;
        delivered.send_if_greater(position + 1);
        Some(())
    }
}
