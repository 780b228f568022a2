//! TCP and UDP on the simulated network, with the names and methods of `tokio::net`.
//!
//! Node 2 is `n2` at 10.0.0.2. There is no IPv6 and no multicast. The Unix sockets are those of tokio, which a host refuses.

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
