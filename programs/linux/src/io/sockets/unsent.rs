//! Models the bytes that stay with a TCP sender while its peer isn't reading, and the options that depend on them:
//! `TCP_USER_TIMEOUT` and `SO_LINGER`.
//!
//! A simulated stream really delivers all bytes at once. The ones that exceed the peer's buffer count as unsent.

use super::options::USER_TIMEOUT;
use super::socket::{Closing, Socket, State};
use crate::kernel::Kernel;
use crate::outcome::{Errno, Result, Wait};
use crate::process::scheduler::{Alarm, Channel};
use crate::time::clock::SECOND;
use seaworthy_wire::host::WINDOW;

/// Linux's default size for a receive buffer.
const BUFFER_OF_PEER: usize = WINDOW as usize / 2;

/// `TCP_USER_TIMEOUT` counts from the first probe of a closed window, which comes after this time.
const FIRST_PROBE: u64 = SECOND / 5;

impl Socket {
    /// The answer to `SIOCOUTQ`.
    pub(in crate::io) fn outgoing_bytes(&self, kernel: &mut Kernel) -> usize {
        if self.stream().is_some() {
            kernel.does_without("the bytes in transit in `SIOCOUTQ`");
        }
        self.unsent_bytes()
    }

    /// The answer to `SIOCOUTQNSD`.
    pub(in crate::io) fn unsent_bytes(&self) -> usize {
        match self.state.get() {
            _ if !self.family.is_internet() => self.unread_by_peer(),
            State::Connected if self.is_tcp() => self.unread_by_peer().saturating_sub(BUFFER_OF_PEER),
            _ => 0,
        }
    }

    /// Starts the `TCP_USER_TIMEOUT` timer if there are unsent bytes, unless it is already running.
    pub(super) fn start_user_timeout(&self, kernel: &mut Kernel) {
        let channel = self.queue.channel;
        let milliseconds = self.option(USER_TIMEOUT) as u64;
        if 0 < milliseconds
            && 0 < self.unsent_bytes()
            && !kernel.io.network.user_timeouts.contains_key(&channel)
        {
            let due = kernel.clock.now() + FIRST_PROBE + milliseconds * 1_000_000;
            kernel.io.network.user_timeouts.insert(channel, (due, self.shared()));
            kernel.scheduler.set_alarm(due, Alarm::Socket(channel));
        }
    }

    pub(super) fn stop_user_timeout(&self, kernel: &mut Kernel) {
        if let Some((due, _)) = kernel.io.network.user_timeouts.remove(&self.queue.channel) {
            kernel.scheduler.cancel_alarm(due, Alarm::Socket(self.queue.channel));
        }
    }

    pub(super) fn on_read_by_peer(&self, kernel: &mut Kernel) {
        self.stop_user_timeout(kernel);
        self.start_user_timeout(kernel);
        if self.options.borrow().linger.is_some() {
            kernel.scheduler.wake(self.queue.channel);
        }
    }

    /// With `SO_LINGER`, makes the last `close` wait for the unsent bytes, even on a nonblocking socket.
    pub(in crate::io) fn await_linger(&self, kernel: &Kernel) -> Result<()> {
        // The cast makes a negative time effectively unlimited.
        let seconds = self.options.borrow().linger.unwrap_or(0) as u32;
        let end = kernel.attempt().began + u64::from(seconds) * SECOND;
        // With unread bytes, the close is a reset, which sends nothing more.
        let sends_rest = self.is_tcp() && 0 < self.unsent_bytes() && self.inbox.borrow().is_empty();
        if sends_rest && kernel.clock.now() < end && !kernel.is_interrupted() {
            return Err(Wait::on(self.queue.channel).until(end).into());
        }
        Ok(())
    }
}

/// Handles the expiry of a socket's `TCP_USER_TIMEOUT`.
pub(crate) fn on_alarm(kernel: &mut Kernel, channel: Channel) {
    let (due, socket) =
        kernel.io.network.user_timeouts.remove(&channel).expect("an alarm ends with its entry");
    if due + FIRST_PROBE < kernel.clock.now() {
        // The alarm is late, so the host was paused. Start over, because it may not have heard yet that the peer has read.
        socket.start_user_timeout(kernel);
    } else if 0 < socket.unsent_bytes() {
        socket.disconnect(kernel, Closing::Reset);
        socket.fail(kernel, Errno::TIMEDOUT);
    }
}
