//! Resolves host names and addresses on the simulated network, like tokio's `ToSocketAddrs` and `lookup_host`.

use crate::kernel::SharedKernel;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4, SocketAddrV6};

/// An address, or the name of a host with a port. A lookup takes no time.
pub trait ToSocketAddrs {
    #[doc(hidden)]
    fn addresses(&self) -> io::Result<Vec<SocketAddr>>;
}

/// Resolves an address. The known names are `localhost` and those of the nodes: `n1`, `n2` and so on.
pub async fn lookup_host<T: ToSocketAddrs>(host: T) -> io::Result<impl Iterator<Item = SocketAddr>> {
    host.addresses().map(Vec::into_iter)
}

/// Calls `attempt` with each address in turn, and returns the first success or the last error.
pub(super) fn try_each<T>(
    addresses: impl ToSocketAddrs,
    mut attempt: impl FnMut(SocketAddr) -> io::Result<T>,
) -> io::Result<T> {
    let mut result = Err(no_address());
    for address in addresses.addresses()? {
        result = result.or_else(|_| attempt(address));
    }
    result
}

pub(super) fn no_address() -> io::Error {
    invalid("could not resolve to any address")
}

fn invalid(message: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, message)
}

/// Implements [`ToSocketAddrs`] for types that need no lookup.
macro_rules! numeric {
    ($($type:ty),*) => {$(
        impl ToSocketAddrs for $type {
            fn addresses(&self) -> io::Result<Vec<SocketAddr>> {
                Ok(vec![(*self).into()])
            }
        }
    )*};
}

numeric!(SocketAddr, SocketAddrV4, SocketAddrV6, (IpAddr, u16), (Ipv4Addr, u16), (Ipv6Addr, u16));

impl ToSocketAddrs for (&str, u16) {
    fn addresses(&self) -> io::Result<Vec<SocketAddr>> {
        let (name, port) = *self;
        let kernel = SharedKernel::current()?;
        match name.parse().ok().or_else(|| kernel.lock().look_up(name)) {
            Some(ip) => Ok(vec![SocketAddr::new(ip, port)]),
            None => Err(io::Error::other(format!(
                "failed to lookup address information: no host is named {name:?}"
            ))),
        }
    }
}

impl ToSocketAddrs for (String, u16) {
    fn addresses(&self) -> io::Result<Vec<SocketAddr>> {
        (self.0.as_str(), self.1).addresses()
    }
}

impl ToSocketAddrs for str {
    fn addresses(&self) -> io::Result<Vec<SocketAddr>> {
        if let Ok(address) = self.parse() {
            return Ok(vec![address]);
        }
        let (name, port) = self.rsplit_once(':').ok_or_else(|| invalid("invalid socket address"))?;
        (name, port.parse().map_err(|_| invalid("invalid port value"))?).addresses()
    }
}

impl ToSocketAddrs for String {
    fn addresses(&self) -> io::Result<Vec<SocketAddr>> {
        self.as_str().addresses()
    }
}

impl ToSocketAddrs for [SocketAddr] {
    fn addresses(&self) -> io::Result<Vec<SocketAddr>> {
        Ok(self.to_vec())
    }
}

impl<T: ToSocketAddrs + ?Sized> ToSocketAddrs for &T {
    fn addresses(&self) -> io::Result<Vec<SocketAddr>> {
        (**self).addresses()
    }
}
