//! TCP and UDP on the simulated network. The API mirrors `tokio::net`.
//!
//! Node 2, for example, is `n2` at 10.0.0.2. IPv6 and multicast aren't supported. The Unix socket types are tokio's
//! own, and fail inside a host.

mod stream;
pub mod tcp;
mod listener;
mod udp;
mod lookup;
#[cfg(any(feature = "axum", feature = "hyper"))]
mod libraries;

#[cfg(feature = "hyper")]
pub use libraries::HttpConnector;
pub use listener::{TcpListener, TcpSocket};
pub use lookup::{ToSocketAddrs, lookup_host};
pub use stream::TcpStream;
#[cfg(unix)]
pub use tokio::net::{UnixDatagram, UnixListener, UnixSocket, UnixStream, unix};
pub use udp::UdpSocket;
