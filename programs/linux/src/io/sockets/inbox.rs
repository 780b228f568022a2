//! Queues the messages that have arrived at a socket and haven't been read yet.

use super::address::SocketAddress;
use crate::io::buffers::Buffers;
use crate::io::description::Description;
use crate::kernel::Kernel;
use crate::outcome::Result;
use crate::process::Pid;
use std::collections::VecDeque;
use std::net::IpAddr;
use std::rc::Rc;

/// The metadata of a message.
#[derive(Clone, Default)]
pub(super) struct Envelope {
    /// The source address of a datagram.
    pub(super) from: Option<SocketAddress>,
    pub(super) destination: Option<IpAddr>,
    /// The open files passed between Unix sockets. They must be either installed or released.
    pub(super) descriptions: Vec<Rc<Description>>,
    pub(super) sender: Pid,
}

struct Message {
    bytes: Vec<u8>,
    /// How many of the bytes have been read.
    start: usize,
    envelope: Envelope,
}

#[derive(Default)]
pub(super) struct Inbox {
    messages: VecDeque<Message>,
    unread: usize,
}

/// The result of a read, apart from the bytes in its buffers.
#[derive(Default)]
pub(super) struct Receipt {
    pub(super) envelope: Envelope,
    /// The length of a datagram, which may be more than the buffers have taken.
    pub(super) whole_length: usize,
}

impl Envelope {
    pub(super) fn discard(self, kernel: &mut Kernel) {
        self.descriptions.into_iter().for_each(|description| description.release(kernel));
    }
}

impl Inbox {
    pub(super) fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }

    pub(super) fn unread(&self) -> usize {
        self.unread
    }

    pub(super) fn next_length(&self) -> usize {
        self.messages.front().map_or(0, |message| message.bytes.len())
    }

    pub(super) fn push(&mut self, bytes: Vec<u8>, envelope: Envelope) {
        self.unread += bytes.len();
        self.messages.push_back(Message { bytes, start: 0, envelope });
    }

    pub(super) fn append_to(self, bytes: &mut Vec<u8>) {
        self.messages.iter().for_each(|message| bytes.extend_from_slice(&message.bytes[message.start..]));
    }

    /// Reads bytes across message boundaries, but stops after a message that passes descriptions.
    pub(super) fn read_stream(
        &mut self,
        kernel: &mut Kernel,
        buffers: &mut Buffers,
        peeks: bool,
    ) -> Result<Receipt> {
        let mut receipt = Receipt::default();
        let mut index = 0;
        while buffers.left() > 0
            && receipt.envelope.descriptions.is_empty()
            && let Some(message) = self.messages.get_mut(index)
        {
            let count = buffers.fill(kernel, &message.bytes[message.start..])?;
            if peeks {
                receipt.envelope = message.envelope.clone();
                index += 1;
                continue;
            }
            receipt.envelope.sender = message.envelope.sender;
            receipt.envelope.descriptions = std::mem::take(&mut message.envelope.descriptions);
            message.start += count;
            self.unread -= count;
            self.messages.pop_front_if(|message| message.start == message.bytes.len());
        }
        Ok(receipt)
    }

    /// Reads one message, and drops what the buffers cannot take. As on Linux, a bad buffer loses the message.
    pub(super) fn read_message(
        &mut self,
        kernel: &mut Kernel,
        buffers: &mut Buffers,
        peeks: bool,
    ) -> Result<Receipt> {
        let Some(message) = self.messages.front() else { return Ok(Receipt::default()) };
        let filled = buffers.fill(kernel, &message.bytes);
        let receipt = Receipt { envelope: message.envelope.clone(), whole_length: message.bytes.len() };
        if !peeks {
            self.unread -= receipt.whole_length;
            self.messages.pop_front();
        }
        if let Err(stop) = filled {
            receipt.envelope.discard(kernel);
            return Err(stop);
        }
        Ok(receipt)
    }

    pub(super) fn discard(self, kernel: &mut Kernel) {
        self.messages.into_iter().for_each(|message| message.envelope.discard(kernel));
    }
}
