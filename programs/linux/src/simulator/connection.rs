//! Exchanges lines of JSON with the simulator: one input and one output for each step.

use super::protocol::{Input, InputKind, Inspect};
use crate::io;
use crate::kernel::Kernel;
use crate::real::turns;
use rustix::io::Errno;
use seaworthy_wire::host::HostEvent;
use seaworthy_wire::inspection::ACCEPTED;
use serde::Deserialize;
use serde_json::{Value, json};

const READ_SIZE_MIN: usize = 64 << 10;

/// The pipes to the simulator. If one closes, the host ends.
#[derive(Default)]
pub(crate) struct Connection {
    /// The received bytes, starting with the current line.
    received: Vec<u8>,
    line_length: usize,
    unsent: Vec<u8>,
}

impl Connection {
    /// Drops the current line, and waits until the next one is complete.
    pub(crate) fn receive(&mut self) {
        let [input, _] = turns::standard_streams();
        self.received.drain(..self.line_length);
        let mut searched = 0;
        loop {
            if let Some(position) = memchr::memchr(b'\n', &self.received[searched..]) {
                self.line_length = searched + position + 1;
                return;
            }
            searched = self.received.len();
            self.received.reserve(READ_SIZE_MIN);
            match rustix::io::read(input, rustix::buffer::spare_capacity(&mut self.received)) {
                Ok(1..) | Err(Errno::INTR) => {}
                _ => turns::quit(),
            }
        }
    }

    pub(crate) fn parse<'a, T: Deserialize<'a>>(&'a self) -> T {
        serde_json::from_slice(&self.received[..self.line_length]).expect("the simulator sends valid inputs")
    }

    /// Shrinks the buffers, which would otherwise dominate a checkpoint's memory after a large step.
    pub(crate) fn free_buffers(&mut self) {
        self.received.drain(..std::mem::take(&mut self.line_length));
        self.received.shrink_to_fit();
        self.unsent.shrink_to_fit();
    }

    pub(crate) fn send_value(&mut self, value: &Value) {
        self.unsent = format!("{value}\n").into_bytes();
        self.send();
    }

    pub(crate) fn accept_order(&mut self) {
        self.unsent = format!("{ACCEPTED}\n").into_bytes();
        self.send();
    }

    fn send(&mut self) {
        let [_, output] = turns::standard_streams();
        let mut sent = 0;
        while sent < self.unsent.len() {
            match rustix::io::write(output, &self.unsent[sent..]) {
                Ok(count) => sent += count,
                Err(Errno::INTR) => {}
                Err(_) => turns::quit(),
            }
        }
        self.unsent.clear();
    }
}

impl Kernel {
    /// Sends the step's output, and asks for the next step to begin no later than `deadline`.
    pub(crate) fn end_step(&mut self, deadline: Option<u64>) {
        io::before_output(self);
        self.inspect_step();
        for point in self.stalls.asked() {
            self.output.push("asked", point);
        }
        // The simulator counts microseconds, and the next step must be later than this one.
        let microseconds = deadline.map(|time| time.max(self.step_began + 1).div_ceil(1_000));
        self.send_output(if self.output.has_ended() { None } else { microseconds });
        self.scheduler.release_current();
        self.awaits_input = true;
    }

    /// Receives the next input, which begins a step, a checkpoint, an inspection order or a reset.
    pub(crate) fn take_input(&mut self) {
        self.connection.receive();
        let input: Input = self.connection.parse();
        if input.kind == InputKind::Reset {
            self.is_reset = true;
            return self.linked.set_aside();
        } else if self.output.has_ended() {
            return self.connection.send_value(&json!({"deadline": null}));
        } else if input.kind == InputKind::Checkpoint {
            return self.on_checkpoint(self.connection.parse());
        } else if input.kind == InputKind::Inspect {
            self.inspection.owes_output = true;
            return self.on_inspect(self.connection.parse::<Inspect>().order);
        }
        self.awaits_input = false;
        self.output.keeps_log = input.keeps_log.unwrap_or(self.output.keeps_log);
        self.stalls.begin_step(self.step_began, &input);
        self.step_began = input.now * 1_000;
        self.clock.advance_to(self.step_began);
        self.holds_timers = false;
        self.has_made_awaited_call = false;
        if input.kind == InputKind::Request {
            self.hooks.on_request(self, self.connection.parse());
        }
        for event in input.events {
            self.on_event(event);
        }
    }

    fn send_output(&mut self, deadline: Option<u64>) {
        self.trace.flush();
        let blocks = self.blocks.take_reports();
        self.output.finish(deadline, self.memory.fingerprint.0, &blocks, &mut self.connection.unsent);
        self.connection.send();
    }

    #[deny(clippy::wildcard_enum_match_arm)]
    fn on_event(&mut self, event: HostEvent) {
        match event {
            HostEvent::Terminate
            | HostEvent::Operate { .. }
            | HostEvent::Test { .. }
            | HostEvent::PollLeaderRarely
            | HostEvent::PollLeader
            | HostEvent::ChangeMembers { .. }
            | HostEvent::AfterFaults { .. } => self.hooks.on_order(self, event),
            HostEvent::Reseed { seed } => self.reseed(seed),
            HostEvent::Absent { nodes } => self.machine.names.set_absent(&nodes),
            HostEvent::Preferred { nodes } => self.machine.names.set_preferred(&nodes),
            HostEvent::LateTimers => self.holds_timers = true,
            HostEvent::Continued => self.on_continued(),
            HostEvent::WallClock { offset } => {
                self.clock.set_wall_offset(offset);
                // Wake every thread, so that calls that wait for a wall-clock time recompute their deadlines.
                self.scheduler.wake_all();
            }
            HostEvent::Accepted { .. }
            | HostEvent::Connected { .. }
            | HostEvent::Received { .. }
            | HostEvent::Ended { .. }
            | HostEvent::Failed { .. }
            | HostEvent::Writable { .. }
            | HostEvent::Withheld { .. }
            | HostEvent::Datagram { .. }
            | HostEvent::DatagramRefused { .. }
            | HostEvent::Synced { .. }
            | HostEvent::FailRead { .. }
            | HostEvent::Volume { .. }
            | HostEvent::Disk { .. } => io::on_event(self, event),
            _ => unreachable!("the lint demands an arm for each variant"),
        }
    }
}
