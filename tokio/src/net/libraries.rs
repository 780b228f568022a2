//! Implements the traits through which axum, hyper and tonic accept sockets. Users can't do that themselves, because of
//! Rust's orphan rule.

#[cfg(feature = "hyper")]
pub use hyper_client::HttpConnector;

#[cfg(feature = "axum")]
impl axum::serve::Listener for super::listener::TcpListener {
    type Io = super::stream::TcpStream;
    type Addr = std::net::SocketAddr;

    async fn accept(&mut self) -> (Self::Io, Self::Addr) {
        Self::accept(self).await.expect("a simulated listener has no errors")
    }

    fn local_addr(&self) -> std::io::Result<Self::Addr> {
        Self::local_addr(self)
    }
}

#[cfg(feature = "hyper")]
mod hyper_client {
    use crate::net::stream::TcpStream;
    use hyper::Uri;
    use hyper_util::client::legacy::connect::{Connected, Connection};
    use hyper_util::rt::TokioIo;
    use std::io;
    use std::pin::Pin;
    use std::task::{Context, Poll};

    /// Connects to the host and port of an address, for the client of `hyper_util` and for tonic's `connect_with_connector`.
    #[derive(Clone, Debug, Default)]
    #[non_exhaustive]
    pub struct HttpConnector;

    impl HttpConnector {
        /// Creates a connector that has no timeout.
        pub fn new() -> Self {
            Self
        }
    }

    impl tower_service::Service<Uri> for HttpConnector {
        type Response = TokioIo<TcpStream>;
        type Error = io::Error;
        type Future = Pin<Box<dyn Future<Output = io::Result<Self::Response>> + Send>>;

        fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            Poll::Ready(Ok(()))
        }

        fn call(&mut self, uri: Uri) -> Self::Future {
            let port = uri.port_u16().unwrap_or(if uri.scheme_str() == Some("https") { 443 } else { 80 });
            Box::pin(async move {
                TcpStream::connect((uri.host().unwrap_or_default(), port)).await.map(TokioIo::new)
            })
        }
    }

    impl Connection for TcpStream {
        fn connected(&self) -> Connected {
            Connected::new()
        }
    }
}

#[cfg(feature = "tonic")]
mod tonic_server {
    use crate::net::listener::TcpListener;
    use crate::net::stream::TcpStream;
    use std::io;
    use std::pin::Pin;
    use std::task::{Context, Poll};
    use tonic::transport::server::{Connected, TcpConnectInfo};

    /// Lets you pass a listener to tonic's `serve_with_incoming`.
    impl futures_core::Stream for TcpListener {
        type Item = io::Result<TcpStream>;

        fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
            self.poll_accept(context).map_ok(|(stream, _)| stream).map(Some)
        }
    }

    impl Connected for TcpStream {
        type ConnectInfo = TcpConnectInfo;

        fn connect_info(&self) -> TcpConnectInfo {
            TcpConnectInfo { local_addr: self.local_addr().ok(), remote_addr: self.peer_addr().ok() }
        }
    }
}
