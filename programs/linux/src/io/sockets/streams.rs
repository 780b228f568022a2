//! Transfers bytes over a connection with flow control, and handles its shutdown, reset and failure.

use super::address::Family;
use super::inbox::{Envelope, Receipt};
use super::options::{IDLE_SECONDS, KEEPS_ALIVE, PROBE_COUNT, PROBE_SECONDS, SEND_BUFFER, USER_TIMEOUT};
use super::socket::{Closing, Kind, Link, Socket, State};
use crate::io::buffers::Buffers;
use crate::io::errors::require;
use crate::io::files::mappings::report_mapped_writes;
use crate::io::wait_queue::{ANY_CHANGE, WRITABLE};
use crate::kernel::Kernel;
use crate::machine::boot::HostFault;
use crate::outcome::{Errno, Result};
use seaworthy_wire::host::Call;

/// The most bytes that one send transfers under the `short_write` fault.
const SHORT_WRITE: usize = 32 << 10;

/// How many bytes a TCP connection buffers with Linux's default settings, if the peer doesn't read.
const TCP_BUFFERS: usize = 3_840 << 10;

/// How many of the bytes that were read from another host are collected before they are reported.
fn report_threshold(window: usize) -> usize {
    window / 4
}

impl Socket {
    /// How many bytes this socket has sent that the peer hasn't read.
    pub(super) fn unread_by_peer(&self) -> usize {
        self.local_peer().map_or(self.unconfirmed.get(), |peer| peer.inbox.borrow().unread())
    }

    /// How many bytes this socket may send before the peer reads any. `SO_SNDBUF` fixes the size, which Linux otherwise
    /// tunes.
    fn capacity(&self, kernel: &Kernel) -> usize {
        let window = kernel.io.network.window;
        // A TCP peer has a buffer too. It must hold more than `report_threshold`, or its reads would never be
        // reported.
        let peer_buffer = if self.is_tcp() { window / 2 } else { 0 };
        let chosen_size = self.options.borrow().numbers.get(&SEND_BUFFER).copied();
        let has_default_buffers = self.is_tcp()
            && kernel.boot.has(HostFault::RealMachine)
            && !kernel.boot.has(HostFault::SmallBuffers);
        let most = if has_default_buffers { TCP_BUFFERS } else { window };
        chosen_size.map_or(most, |size| most.min(size as usize + peer_buffer))
    }

    /// How many more bytes it may send.
    pub(super) fn room(&self, kernel: &Kernel) -> usize {
        self.capacity(kernel).saturating_sub(self.unread_by_peer())
    }

    pub(super) fn receive_from_peer(
        &self,
        kernel: &mut Kernel,
        buffers: &mut Buffers,
        peeks: bool,
    ) -> Result<Receipt> {
        let state = self.state.get();
        if self.inbox.borrow().is_empty() {
            // Once a TCP peer has finished sending, a read returns the end of the stream and not a later error.
            let is_at_end = self.is_tcp() && self.peer_has_ended.get();
            if !is_at_end {
                self.check_error()?;
            }
            if matches!(state, State::Unconnected | State::Listening) {
                let is_unix_stream = self.family == Family::Unix && self.kind == Kind::Stream;
                return Err(if is_unix_stream { Errno::INVAL } else { Errno::NOTCONN }.into());
            }
            require(self.receives_no_more.get(), Errno::AGAIN)?;
            return Ok(Receipt::default());
        }
        let mut inbox = self.inbox.borrow_mut();
        let unread_before = inbox.unread();
        let receipt = match self.kind {
            Kind::Stream => inbox.read_stream(kernel, buffers, peeks),
            _ => inbox.read_message(kernel, buffers, peeks),
        };
        let count = unread_before - inbox.unread();
        drop(inbox);
        self.confirm(kernel, count, unread_before);
        receipt
    }

    /// Gives the peer room for `count` more bytes.
    pub(super) fn confirm(&self, kernel: &mut Kernel, count: usize, unread_before: usize) {
        let window = kernel.io.network.window;
        if let Some(stream) = self.stream() {
            self.unreported.update(|unreported| unreported + count);
            if report_threshold(window) <= self.unreported.get() {
                kernel.output.call(&Call::Consume { stream, bytes: self.unreported.take() as u64 });
            }
        } else if count > 0
            && let Some(peer) = self.local_peer()
        {
            peer.on_read_by_peer(kernel);
            let was_full = peer.capacity(kernel) <= unread_before;
            if was_full {
                peer.queue.wake(kernel, WRITABLE);
            }
        }
    }

    /// Sends as much as there is room for. The descriptions in `envelope` travel with the first bytes.
    pub(super) fn send_to_peer(
        &self,
        kernel: &mut Kernel,
        buffers: &mut Buffers,
        envelope: &mut Envelope,
    ) -> Result<()> {
        // A call that has sent something returns that count, and leaves the error to the next one.
        let is_broken = self.error.get().is_some() || self.sends_no_more.get();
        if is_broken && buffers.done() > 0 {
            return Ok(());
        }
        if self.is_tcp() {
            self.check_error()?;
        }
        match self.state.get() {
            State::Connecting => return Err(Errno::AGAIN.into()),
            State::Connected => require(!self.sends_no_more.get(), Errno::PIPE)?,
            _ => return Err(if self.is_tcp() { Errno::PIPE } else { Errno::NOTCONN }.into()),
        }
        if buffers.left() == 0 && self.kind == Kind::Stream {
            return Ok(());
        }
        let room = self.room(kernel);
        require(self.kind == Kind::Stream || buffers.left() <= kernel.io.network.window, Errno::MSGSIZE)?;
        if self.is_tcp() && room <= buffers.left() {
            kernel.note_fault_effect(HostFault::SmallBuffers);
        }
        require(room > 0, Errno::AGAIN)?;
        let is_short_write =
            self.is_tcp() && kernel.io.network.faults.short_write && SHORT_WRITE < room.min(buffers.left());
        let most = if is_short_write {
            SHORT_WRITE
        } else if self.kind == Kind::Stream {
            room
        } else {
            // A packet is never split.
            usize::MAX
        };
        let bytes = buffers.take(kernel, most)?;
        if is_short_write {
            // There is still room, so no read by the peer would announce that the socket is writable.
            self.queue.wake(kernel, WRITABLE);
        }
        if let Some(stream) = self.stream() {
            // The data may depend on earlier writes through mappings, so the simulator must see those first.
            report_mapped_writes(kernel)?;
            self.unconfirmed.update(|unconfirmed| unconfirmed + bytes.len());
            kernel.output.call(&Call::Send { stream, data: bytes });
        } else if let Some(peer) = self.local_peer() {
            peer.deliver(kernel, bytes, Envelope { sender: kernel.pid(), ..std::mem::take(envelope) });
        } else {
            // A TCP peer that has closed its socket answers with a reset.
            self.fail(kernel, Errno::CONNRESET);
        }
        self.start_user_timeout(kernel);
        Ok(())
    }

    /// Reports the keep-alive options and `TCP_USER_TIMEOUT` to the simulator.
    pub(super) fn report_timeouts(&self, kernel: &mut Kernel) {
        let Some(stream) = self.stream() else { return };
        // The simulator takes microseconds, and 0 turns a timeout off.
        let from_seconds = |option| self.option(option) as u64 * 1_000_000;
        let from_milliseconds = |option| self.option(option) as u64 * 1_000;
        let keep_alive = if self.has_option(KEEPS_ALIVE) { from_seconds(IDLE_SECONDS) } else { 0 };
        if keep_alive > 0 && kernel.io.network.faults.keep_alive_probes {
            let interval = from_seconds(PROBE_SECONDS);
            let count = self.option(PROBE_COUNT) as u32;
            kernel.output.call(&Call::SetProbes { stream, interval, count });
        }
        kernel.output.call(&Call::SetTimeouts {
            stream,
            keep_alive,
            user_timeout: from_milliseconds(USER_TIMEOUT),
        });
    }

    /// Records that the peer has finished sending.
    pub(super) fn on_ended(&self, kernel: &mut Kernel) {
        self.peer_has_ended.set(true);
        self.receives_no_more.set(true);
        self.on_direction_ended(kernel);
    }

    /// Ends a TCP connection with an error.
    pub(super) fn fail(&self, kernel: &mut Kernel, error: Errno) {
        if let Link::Remote(stream) = self.link.take() {
            kernel.io.network.streams.remove(&stream);
        }
        if self.state.replace(State::Gone) == State::Gone {
            return;
        }
        self.receives_no_more.set(true);
        self.sends_no_more.set(true);
        self.has_ended_first.set(false);
        let was_closed_by_peer = error == Errno::CONNRESET && self.peer_has_ended.get();
        self.set_error(kernel, if was_closed_by_peer { Errno::PIPE } else { error });
    }

    /// Wakes the waiters after one direction has ended. A TCP connection is gone once both have.
    fn on_direction_ended(&self, kernel: &mut Kernel) {
        if self.is_tcp() && self.peer_has_ended.get() && self.sends_no_more.get() {
            self.state.set(State::Gone);
        }
        self.queue.wake(kernel, ANY_CHANGE);
    }

    pub(super) fn shut_down(&self, kernel: &mut Kernel, receiving: bool, sending: bool) {
        let peer = if self.has_connections() { self.local_peer() } else { None };
        if receiving {
            self.receives_no_more.set(true);
            if self.family == Family::Unix
                && let Some(peer) = &peer
            {
                peer.sends_no_more.set(true);
                peer.queue.wake(kernel, ANY_CHANGE);
            }
        }
        if sending && !self.sends_no_more.get() {
            self.sends_no_more.set(true);
            self.has_ended_first.set(self.is_tcp() && !self.peer_has_ended.get());
            if let Some(stream) = self.stream() {
                kernel.output.call(&Call::Shutdown { stream });
            } else if let Some(peer) = peer {
                peer.on_ended(kernel);
            }
        }
        self.on_direction_ended(kernel);
    }

    /// Closes the connection, if there is one. As on Linux, unread data turns the close into a reset.
    pub(super) fn disconnect(&self, kernel: &mut Kernel, closing: Closing) {
        self.stop_user_timeout(kernel);
        let resets = closing == Closing::Reset || !self.inbox.borrow().is_empty();
        if resets {
            self.has_ended_first.set(false);
        } else if self.is_tcp() && self.state.get() == State::Connected && !self.peer_has_ended.get() {
            self.has_ended_first.set(true);
        }
        let peer = self.local_peer();
        if let Link::Remote(stream) = self.link.take() {
            kernel.io.network.streams.remove(&stream);
            kernel.output.call(&if resets { Call::Reset { stream } } else { Call::Close { stream } });
        }
        let Some(peer) = peer else { return };
        peer.link.take();
        if !self.is_tcp() {
            // Unlike a TCP peer, a Unix one knows at once that it can't send any more.
            peer.sends_no_more.set(true);
            peer.error.set(resets.then_some(Errno::CONNRESET));
        } else if resets {
            return peer.fail(kernel, Errno::CONNRESET);
        }
        peer.on_ended(kernel);
    }
}
