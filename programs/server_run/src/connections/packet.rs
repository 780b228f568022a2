//! The packets that travel between two hosts.

use crate::requests::wording::readable;
use seaworthy_engine::interface::replica::MessageFacts;
use seaworthy_shared_types::HostId;

/// The memory in bytes that a packet, an event or the end of a connection is assumed to take besides its data.
pub(crate) const ITEM_BYTES: usize = 100;

/// The data in one packet of TCP on Ethernet. Linux splits no smaller write.
pub(crate) const SEGMENT: usize = 1_448;

/// The most characters that a line shows of the data.
pub(crate) const TEXT_MAX: usize = 70;

/// A part of a stream, or a datagram. Rules, faults and traces treat it as a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Packet {
    /// The sender's host and port.
    pub(crate) from: (HostId, u16),
    pub(crate) to: (HostId, u16),
    /// The kind of message, such as `Data`, by which rules and traces name the packet.
    pub(crate) kind: &'static str,
    /// How many bytes of the program's data the packet carries.
    pub(crate) bytes: usize,
    pub(crate) payload: Payload,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Payload {
    /// A range of the items in the sending end's queue.
    Items {
        sender: EndId,
        first: u64,
        end: u64,
    },
    Reset {
        sender: EndId,
    },
    Datagram(Vec<u8>),
    /// The answer to a datagram that has found no socket: ICMP's "port unreachable".
    Refusal,
}

/// The index of one end of a connection. The end that connected has an even index, and its peer has the next one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EndId(pub(super) usize);

impl EndId {
    pub(super) fn peer(self) -> Self {
        Self(self.0 ^ 1)
    }
}

impl Packet {
    /// The end that sent the packet, or `None` for a datagram or its refusal.
    pub(super) fn sender(&self) -> Option<EndId> {
        match self.payload {
            Payload::Items { sender, .. } | Payload::Reset { sender } => Some(sender),
            Payload::Datagram(_) | Payload::Refusal => None,
        }
    }

    /// The memory that the packet takes. A stream's data doesn't count, because it stays with its sender.
    pub(crate) fn held_bytes(&self) -> usize {
        ITEM_BYTES + if self.sender().is_none() { self.bytes } else { 0 }
    }

    /// The packet as a message between nodes, or `None` if a client is involved.
    pub(crate) fn facts(&self) -> Option<MessageFacts> {
        Some(MessageFacts::named(self.from.0.node()?, self.to.0.node()?, self.kind))
    }

    /// Describes the packet, as in `:40001 to :2380, 52 bytes: SET a 7`. `data` is the beginning of its content.
    pub(crate) fn text(&self, data: &[u8]) -> String {
        let ports = format!(":{} to :{}", self.from.1, self.to.1);
        match (self.bytes, readable(data, TEXT_MAX)) {
            (0, _) => ports,
            (bytes, text) if text.is_empty() => format!("{ports}, {bytes} bytes"),
            (bytes, text) => format!("{ports}, {bytes} bytes: {text}"),
        }
    }
}
