//! Describes what a packet delivers to its host, for packet captures and for following exchanges.

use super::packet::{Packet, Payload};
use super::{Item, Streams};
use seaworthy_shared_types::HostId;

/// One part of a packet that reaches its host in order.
pub struct Arrival<'a> {
    /// The sender's host and port.
    pub from: (HostId, u16),
    pub to: (HostId, u16),
    /// The number of the stream's sending end, or 0 for a datagram. The other end's number differs in the lowest bit.
    pub sender: usize,
    /// The part's position among everything that this end has sent. A part that a host refuses may arrive again.
    pub position: u64,
    pub content: Content<'a>,
}

pub enum Content<'a> {
    Connect,
    Accept,
    Data(&'a [u8]),
    /// The reader has made room in its receive window.
    Window,
    Close,
    Reset,
    Datagram(&'a [u8]),
    /// The answer to a datagram that has found no socket.
    Refusal,
}

impl Streams {
    /// The parts that this packet will deliver. Call it before [`Streams::arrive`].
    pub(crate) fn arrivals<'a>(&'a self, packet: &'a Packet) -> Vec<Arrival<'a>> {
        let from = packet.from;
        let to = packet.to;
        let sender = packet.sender().map_or(0, |id| id.0);
        let arrival = |(position, content)| Arrival { from, to, sender, position, content };
        let content = match &packet.payload {
            Payload::Items { first, .. } if self.ends[sender].delivered < *first => return Vec::new(),
            Payload::Items { end, .. } => {
                let contents = self.ends[sender].queue.iter().map(|item| match item {
                    Item::Connect => Content::Connect,
                    Item::Accept => Content::Accept,
                    Item::Data(data) => Content::Data(data),
                    Item::Window(_) => Content::Window,
                    Item::Close => Content::Close,
                });
                return (self.ends[sender].delivered..*end).zip(contents).map(arrival).collect();
            }
            Payload::Reset { .. } => Content::Reset,
            Payload::Datagram(data) => Content::Datagram(data),
            Payload::Refusal => Content::Refusal,
        };
        vec![arrival((0, content))]
    }
}
