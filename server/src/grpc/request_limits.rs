//! Limits the memory that incoming requests hold, and the time that they take to arrive. The limits apply before a
//! request is decoded, so they also cover requests that never end.

use super::OWN_STATUS;
use super::connections::{Connection, RequestInProgress};
use super::http_middleware::{HttpAnswer, HttpService};
use super::listen::Caller;
use crate::unpoisoned_lock::lock_unpoisoned;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::AbortHandle;
use tokio::time::{self, Sleep};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::{Bytes, http};

/// How long a caller may take to send a request.
const RECEIVE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a caller may take to receive a large answer. Then its connection is closed.
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(10);

/// The bytes that were received of a request. Handlers find it in the extensions of the request.
#[derive(Clone, Debug)]
pub(super) struct ReceivedBytes(Arc<Mutex<Option<Held>>>);

#[derive(Debug)]
struct Held {
    budget: Arc<Semaphore>,
    permits: Option<OwnedSemaphorePermit>,
}

/// A permit that is kept until the answer has been delivered. Handlers put it into the extensions of the response.
#[derive(Clone, Debug)]
pub(super) struct UntilDelivered(#[expect(dead_code, reason = "it is only dropped")] Arc<Undelivered>);

#[derive(Debug)]
struct Undelivered {
    _permit: OwnedSemaphorePermit,
    _timeout: DeliveryTimeout,
}

/// Closes the connection of a caller after [`DELIVERY_TIMEOUT`], unless it is dropped before.
#[derive(Debug)]
pub(super) struct DeliveryTimeout(AbortHandle);

impl DeliveryTimeout {
    pub(super) fn start(connection: Option<Connection>) -> Self {
        let timeout = tokio::spawn(async move {
            time::sleep(DELIVERY_TIMEOUT).await;
            connection.iter().for_each(Connection::close);
        });
        Self(timeout.abort_handle())
    }

    /// Restarts the timeout.
    pub(super) fn restart(&mut self, connection: Option<Connection>) {
        *self = Self::start(connection);
    }
}

impl Drop for DeliveryTimeout {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl ReceivedBytes {
    /// Lifts the limits for this request, because its caller is a peer, whose messages are handled one by one.
    pub(super) fn trust(&self) {
        *lock_unpoisoned(&self.0) = None;
    }

    /// Counts bytes. Returns whether there is room for them.
    fn add(&self, bytes: usize) -> bool {
        let mut held = lock_unpoisoned(&self.0);
        let Some(held) = &mut *held else { return true };
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX);
        let Ok(more) = Arc::clone(&held.budget).try_acquire_many_owned(bytes) else { return false };
        match &mut held.permits {
            Some(permits) => permits.merge(more),
            none => *none = Some(more),
        }
        true
    }

    fn is_limited(&self) -> bool {
        lock_unpoisoned(&self.0).is_some()
    }
}

impl UntilDelivered {
    /// Closes the connection of the caller if the answer is not delivered in time.
    pub(super) fn new(permit: OwnedSemaphorePermit, connection: Option<Connection>) -> Self {
        Self(Arc::new(Undelivered { _permit: permit, _timeout: DeliveryTimeout::start(connection) }))
    }
}

/// Passes a request on to the service, and limits it. `budget` has one permit per byte of requests in progress.
pub(super) fn limit_request(
    service: &mut impl HttpService,
    mut request: http::Request<Body>,
    budget: &Arc<Semaphore>,
) -> HttpAnswer {
    let connection = request.extensions().get::<Caller>().map(|caller| caller.connection.clone());
    let in_progress = connection.map(|connection| connection.begin_request());
    let held = Held { budget: Arc::clone(budget), permits: None };
    let received = ReceivedBytes(Arc::new(Mutex::new(Some(held))));
    request.extensions_mut().insert(received.clone());
    let request = request.map(|body| Body::new(RequestBody { body, received, timeout: None }));
    let answered = service.call(request);
    Box::pin(async move {
        let mut response = answered.await?;
        mark_status(response.headers_mut());
        let until_delivered = response.extensions_mut().remove::<UntilDelivered>();
        Ok(response.map(|body| {
            Body::new(ResponseBody { body, _in_progress: in_progress, _until_delivered: until_delivered })
        }))
    })
}

/// Adds [`OWN_STATUS`] to headers or trailers that have a status.
pub(super) fn mark_status(headers: &mut http::HeaderMap) {
    if headers.contains_key(Status::GRPC_STATUS) {
        headers.insert(OWN_STATUS, http::HeaderValue::from_static("true"));
    }
}

/// The body of a request, whose bytes count until it is dropped.
struct RequestBody {
    body: Body,
    received: ReceivedBytes,
    /// The receive timeout, which starts when the request first has to wait for more bytes.
    timeout: Option<Pin<Box<Sleep>>>,
}

impl tonic::codegen::Body for RequestBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<http_body::Frame<Bytes>, Status>>> {
        let this = &mut *self;
        if let Poll::Ready(frame) = Pin::new(&mut this.body).poll_frame(context) {
            let length = frame.as_ref().and_then(|frame| frame.as_ref().ok()?.data_ref().map(Bytes::len));
            if !this.received.add(length.unwrap_or(0)) {
                return Poll::Ready(Some(Err(Status::resource_exhausted("the server is overloaded"))));
            }
            return Poll::Ready(frame);
        }
        if this.received.is_limited() {
            let timeout = this.timeout.get_or_insert_with(|| Box::pin(time::sleep(RECEIVE_TIMEOUT)));
            ready!(timeout.as_mut().poll(context));
            let late = format!("the request was not complete within {RECEIVE_TIMEOUT:?}");
            return Poll::Ready(Some(Err(Status::deadline_exceeded(late))));
        }
        Poll::Pending
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }
}

/// The body of a response.
struct ResponseBody {
    body: Body,
    _in_progress: Option<RequestInProgress>,
    _until_delivered: Option<UntilDelivered>,
}

impl tonic::codegen::Body for ResponseBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<http_body::Frame<Bytes>, Status>>> {
        let mut frame = ready!(Pin::new(&mut self.body).poll_frame(context));
        if let Some(Ok(frame)) = &mut frame
            && let Some(trailers) = frame.trailers_mut()
        {
            mark_status(trailers);
        }
        Poll::Ready(frame)
    }

    /// Without this, an error response wouldn't be marked as having no body, and some clients wouldn't understand it.
    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }
}
