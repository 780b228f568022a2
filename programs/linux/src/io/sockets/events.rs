//! Applies the simulator's network events, such as a new connection or received data, to the host's sockets.

use super::address::own_ip;
use super::connections::on_accepted;
use super::datagrams::{deliver_udp, on_refused};
use super::inbox::Envelope;
use super::socket::{Socket, State};
use crate::io::wait_queue::{ANY_CHANGE, WRITABLE};
use crate::kernel::Kernel;
use crate::outcome::Errno;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::{Call, HostEvent, StreamError};
use std::net::SocketAddr;

pub(in crate::io) fn on_event(kernel: &mut Kernel, event: HostEvent) {
    let own_ip = own_ip(kernel);
    let at = |kernel: &Kernel, host: HostId, port: u16| {
        SocketAddr::from((kernel.machine.names.address_of(host.number()), port))
    };
    match event {
        HostEvent::Accepted { stream, port, from, from_port } => {
            on_accepted(kernel, stream, at(kernel, from, from_port), port)
        }
        HostEvent::Connected { stream } => on_stream(kernel, stream, |socket, kernel| {
            socket.state.set(State::Connected);
            socket.queue.wake(kernel, ANY_CHANGE);
        }),
        HostEvent::Received { stream, data } => {
            on_stream(kernel, stream, |socket, kernel| socket.deliver(kernel, data, Envelope::default()));
        }
        HostEvent::Writable { stream, bytes } => on_stream(kernel, stream, |socket, kernel| {
            let was_full = socket.room(kernel) == 0;
            socket.unconfirmed.update(|unconfirmed| unconfirmed - bytes as usize);
            socket.on_read_by_peer(kernel);
            if was_full {
                socket.queue.wake(kernel, WRITABLE);
            }
        }),
        HostEvent::Ended { stream } => on_stream(kernel, stream, Socket::on_ended),
        HostEvent::Failed { stream, error } => {
            #[deny(clippy::wildcard_enum_match_arm)]
            let error = match error {
                StreamError::Refused => Errno::CONNREFUSED,
                StreamError::Reset => Errno::CONNRESET,
                StreamError::TimedOut => Errno::TIMEDOUT,
                _ => unreachable!("the lint demands an arm for each variant"),
            };
            on_stream(kernel, stream, |socket, kernel| socket.fail(kernel, error));
        }
        HostEvent::Datagram { port, from, from_port, data } => {
            let is_taken = deliver_udp(kernel, at(kernel, from, from_port), (own_ip, port).into(), data);
            if !is_taken && kernel.io.network.faults.refused_datagram {
                kernel.output.call(&Call::RefuseDatagram { to: from, port: from_port, from_port: port });
            }
        }
        HostEvent::DatagramRefused { port, to, to_port } => {
            on_refused(kernel, (own_ip, port).into(), at(kernel, to, to_port))
        }
        other => unreachable!("{other:?} is no event of the network"),
    }
}

/// Calls `handle` with a stream's socket, if it still exists. An earlier event in the same step may have reset the
/// stream.
fn on_stream(kernel: &mut Kernel, stream: u64, handle: impl FnOnce(&Socket, &mut Kernel)) {
    if let Some(socket) = kernel.io.network.streams.get(&stream).cloned() {
        handle(&socket, kernel);
    }
}
