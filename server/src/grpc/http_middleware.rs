//! Handles HTTP requests before they reach the gRPC services.

use std::convert::Infallible;
use std::task::{Context, Poll};
use tonic::body::Body;
use tonic::codegen::{BoxFuture, Service, http};

/// The answer to an HTTP request.
pub(super) type HttpAnswer = BoxFuture<http::Response<Body>, Infallible>;

/// The service behind a filter.
pub(super) trait HttpService:
    Service<http::Request<Body>, Response = http::Response<Body>, Error = Infallible, Future: Send + 'static>
{
}

impl<S> HttpService for S where
    S: Service<
            http::Request<Body>,
            Response = http::Response<Body>,
            Error = Infallible,
            Future: Send + 'static,
        >
{
}

/// A service that gives each request to `filter`, which answers it or passes it on to `inner`.
#[derive(Clone, Debug)]
pub(super) struct Filtered<S, F> {
    pub(super) inner: S,
    pub(super) filter: F,
}

impl<S, F> Service<http::Request<Body>> for Filtered<S, F>
where
    S: HttpService,
    F: Fn(&mut S, http::Request<Body>) -> HttpAnswer,
{
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = HttpAnswer;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: http::Request<Body>) -> HttpAnswer {
        (self.filter)(&mut self.inner, request)
    }
}
