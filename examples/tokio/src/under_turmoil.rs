//! The store of the starter, on turmoil's sockets and files.

#[path = "../../../tokio/starter/store.rs"]
#[allow(clippy::duplicate_mod, reason = "this copy has another `tokio`")]
mod store;

use crate::{CLIENTS, DURATION, LATENCY, NODES};
use axum::http::{Method, StatusCode, Uri};
use hyper_util::client::legacy::connect::{Connected, Connection};
use hyper_util::rt::TokioIo;
use std::cell::Cell;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use turmoil::net::TcpStream;

mod tokio {
    pub use ::tokio::*;
    pub use turmoil::fs::shim::tokio::fs;
    pub mod net {
        pub use super::super::TcpListener;
    }
}

/// Returns the number of answers.
pub fn run(think_time: Duration, seed: u64) -> u64 {
    let mut builder = turmoil::Builder::new();
    builder
        .rng_seed(seed)
        .simulation_duration(2 * DURATION)
        .min_message_latency(LATENCY)
        .max_message_latency(LATENCY);
    let mut simulation = builder.build();
    let answers = Rc::new(Cell::new(0));
    let names = Vec::from_iter((1..=NODES).map(|node| format!("n{node}")));
    for name in names.clone() {
        let names = names.clone();
        simulation.host(name, move || {
            let names = names.clone();
            async move { Ok(store::run("/journal", names).await?) }
        });
    }
    for number in 0..CLIENTS {
        let answers = Rc::clone(&answers);
        simulation.client(format!("c{number}"), async move {
            let client = store::Client::default();
            while turmoil::elapsed() < DURATION {
                tokio::time::sleep(think_time).await;
                let url = format!("http://n{}/keys/{}", 1 + number % NODES, rand::random_range('a'..='c'));
                let (method, body) = match rand::random() {
                    true => (Method::GET, String::new()),
                    false => (Method::PUT, rand::random::<u32>().to_string()),
                };
                let result = client.send(method, url, body, 2_000).await;
                answers.set(answers.get() + u64::from(matches!(result, Ok((StatusCode::OK, _)))));
            }
            Ok(())
        });
    }
    simulation.run().expect("no host fails");
    answers.get()
}

pub struct TcpListener(turmoil::net::TcpListener);

impl TcpListener {
    async fn bind(address: &str) -> io::Result<Self> {
        turmoil::net::TcpListener::bind(address).await.map(Self)
    }
}

impl axum::serve::Listener for TcpListener {
    type Io = TcpStream;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (TcpStream, SocketAddr) {
        self.0.accept().await.expect("it has no errors")
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.local_addr()
    }
}

#[derive(Clone)]
struct HttpConnector;

impl HttpConnector {
    fn new() -> Self {
        Self
    }
}

impl tower_service::Service<Uri> for HttpConnector {
    type Response = TokioIo<Stream>;
    type Error = io::Error;
    type Future = Pin<Box<dyn Future<Output = io::Result<Self::Response>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        Box::pin(async move {
            Ok(TokioIo::new(Stream(TcpStream::connect((uri.host().unwrap_or(""), 80)).await?)))
        })
    }
}

struct Stream(TcpStream);

impl Connection for Stream {
    fn connected(&self) -> Connected {
        Connected::new()
    }
}

impl AsyncRead for Stream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_read(context, buffer)
    }
}

impl AsyncWrite for Stream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        data: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write(context, data)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(context)
    }
}
