//! Chooses the address of a server before it starts.

use crate::randomness::random_below;
use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::ops::Range;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Ports below the system's ephemeral range. The system could give an ephemeral port to another socket before the
/// server starts, or while it is down.
const PORTS: Range<u16> = 10_000..32_000;

/// The position of the next port to try. Ports are taken in turn, so that the clusters of one process differ. The start
/// is random, so that different processes rarely collide.
static NEXT: LazyLock<AtomicUsize> = LazyLock::new(|| (random_below(PORTS.len() as u64) as usize).into());

/// An address on loopback with a port that is free.
///
/// # Errors
/// No port can be bound.
pub fn free_address() -> io::Result<String> {
    let next_port = |_| PORTS.start + (NEXT.fetch_add(1, Ordering::Relaxed) % PORTS.len()) as u16;
    let listener = PORTS.map(next_port).find_map(|port| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok());
    let listener = listener.ok_or_else(|| io::Error::other(format!("no port in {PORTS:?} is free")))?;
    Ok(listener.local_addr()?.to_string())
}
