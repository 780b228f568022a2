//! Writes the packets that reached their hosts as a pcap file of IPv4 traffic. Its times count from the beginning of
//! the run.
//!
//! The simulator's streams have no sequence numbers and no acknowledgements, so these are made up to fit the data.

use seaworthy_engine::base::cluster::node_role::NodeRoles;
use seaworthy_engine::base::time::Time;
use seaworthy_server_run::inspection::{Arrival, Content};
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::machine::free_address_of;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::net::Ipv4Addr;
use std::path::Path;

/// The magic number for nanoseconds, version 2.4, two unused words, the largest packet, and the link type for raw IP.
const FILE_HEADER: [u32; 6] = [0xa1b2_3c4d, 0x0004_0002, 0, 0, 0xffff, 101];

const ICMP: u8 = 1;
const TCP: u8 = 6;
const UDP: u8 = 17;

const FIN: u8 = 1;
const SYN: u8 = 2;
const RST: u8 = 4;
const PSH: u8 = 8;
const ACK: u8 = 16;

/// The options of a SYN. They announce the largest segment size and window scale, so that no window ever seems full.
const SYN_OPTIONS: [u8; 8] = [2, 4, 0xf0, 0, 1, 3, 3, 14];
const SEGMENT_MAX: usize = 0xf000;

const IP_HEADER_BYTES: usize = 20;
const UDP_HEADER_BYTES: usize = 8;
/// The length of a TCP header without options, in words of four bytes.
const TCP_HEADER_WORDS: u8 = 5;

/// Where each header has its checksum.
const IP_CHECKSUM_OFFSET: usize = 10;
const ICMP_CHECKSUM_OFFSET: usize = 2;
const TCP_CHECKSUM_OFFSET: usize = 16;

/// The ICMP header with type 3 and code 3.
const PORT_UNREACHABLE: [u8; 8] = [3, 3, 0, 0, 0, 0, 0, 0];

const NANOSECONDS_PER_SECOND: u64 = 1_000_000_000;

/// The address and the port of the sender, and those of the receiver.
type Route = [(Ipv4Addr, u16); 2];

pub struct Capture {
    file: BufWriter<File>,
    roles: NodeRoles,
    /// The state of each end of a stream, by its number. The two ends of one stream differ in the lowest bit.
    senders: BTreeMap<usize, Sender>,
}

struct Sender {
    next_position: u64,
    sequence: u32,
}

impl Capture {
    pub fn create(path: &Path, roles: NodeRoles) -> io::Result<Self> {
        let mut file = BufWriter::new(File::create_new(path)?);
        file.write_all(&FILE_HEADER.map(u32::to_le_bytes).concat())?;
        Ok(Self { file, roles, senders: BTreeMap::new() })
    }

    pub fn finish(mut self) -> io::Result<()> {
        self.file.flush()
    }

    /// Writes the IP packets that stand for one arrival.
    pub fn add(&mut self, now: Time, arrival: &Arrival<'_>) -> io::Result<()> {
        let fixed = |host: HostId| self.roles.deployment_of(host.node()?).address;
        let chosen = self.roles.chosen_addresses();
        let [from, to] = [arrival.from, arrival.to].map(|(host, port)| {
            (fixed(host).unwrap_or_else(|| free_address_of(host.number(), &chosen)), port)
        });
        let end = arrival.sender;
        let route = [from, to];
        let back = [to, from];
        let packets = match arrival.content {
            Content::Datagram(data) => vec![datagram(route, data)],
            Content::Refusal => {
                let port_unreachable = [&PORT_UNREACHABLE[..], &datagram(back, &[])[..]].concat();
                vec![packet(route, ICMP, &with_checksum(port_unreachable, ICMP_CHECKSUM_OFFSET, &[]))]
            }
            Content::Reset => vec![self.segment(end, route, RST | ACK, &[])],
            _ if !self.is_new(arrival) => Vec::new(),
            Content::Connect => vec![self.segment(end, route, SYN, &[])],
            Content::Accept => {
                vec![self.segment(end, route, SYN | ACK, &[]), self.segment(other_end(end), back, ACK, &[])]
            }
            Content::Data(data) => {
                data.chunks(SEGMENT_MAX).map(|part| self.segment(end, route, PSH | ACK, part)).collect()
            }
            Content::Window => Vec::new(),
            Content::Close => vec![self.segment(end, route, FIN | ACK, &[])],
        };
        for packet in packets {
            // The time, the captured length and the original length.
            let length = packet.len() as u64;
            let header = [now.0 / NANOSECONDS_PER_SECOND, now.0 % NANOSECONDS_PER_SECOND, length, length];
            self.file.write_all(&header.map(|word| (word as u32).to_le_bytes()).concat())?;
            self.file.write_all(&packet)?;
        }
        Ok(())
    }

    /// Notes an arrival, and returns whether it is the first at its position in the stream.
    fn is_new(&mut self, arrival: &Arrival<'_>) -> bool {
        let sender = self.sender(arrival.sender);
        let is_new = sender.next_position <= arrival.position;
        sender.next_position = sender.next_position.max(arrival.position + 1);
        is_new
    }

    fn sender(&mut self, end: usize) -> &mut Sender {
        // Each end gets a different first sequence number, by which tools tell apart connections with the same ports.
        self.senders
            .entry(end)
            .or_insert(Sender { next_position: 0, sequence: (end as u32 + 1).wrapping_mul(0x9e37_79b9) })
    }

    /// Builds a TCP packet, and advances the sender's sequence number.
    fn segment(&mut self, end: usize, route: Route, flags: u8, data: &[u8]) -> Vec<u8> {
        let acknowledged = if flags & ACK == 0 { 0 } else { self.sender(other_end(end)).sequence };
        let sequence = self.sender(end).sequence;
        self.sender(end).sequence =
            sequence.wrapping_add(data.len() as u32 + u32::from(flags & (SYN | FIN) != 0));
        let options = if flags & SYN == 0 { &[][..] } else { &SYN_OPTIONS };
        let mut bytes = route.map(|(_, port)| port.to_be_bytes()).concat();
        bytes.extend([sequence, acknowledged].map(u32::to_be_bytes).concat());
        // The header's length in words, the flags, the largest window, and room for the checksum and the urgent
        // pointer.
        bytes.extend([(TCP_HEADER_WORDS + options.len() as u8 / 4) << 4, flags, 0xff, 0xff, 0, 0, 0, 0]);
        bytes.extend(options.iter().chain(data));
        let pseudo_header = [&addresses(route)[..], &[0, TCP], &(bytes.len() as u16).to_be_bytes()].concat();
        packet(route, TCP, &with_checksum(bytes, TCP_CHECKSUM_OFFSET, &pseudo_header))
    }
}

fn other_end(end: usize) -> usize {
    end ^ 1
}

/// Builds a UDP packet. It needs no checksum.
fn datagram(route: Route, data: &[u8]) -> Vec<u8> {
    let header =
        [route[0].1, route[1].1, (UDP_HEADER_BYTES + data.len()) as u16, 0].map(u16::to_be_bytes).concat();
    packet(route, UDP, &[&header, data].concat())
}

/// Puts an IPv4 header before the payload.
fn packet(route: Route, protocol: u8, payload: &[u8]) -> Vec<u8> {
    let [high, low] = ((IP_HEADER_BYTES + payload.len()) as u16).to_be_bytes();
    // Version 4 with a 20-byte header, the total length, "don't fragment", and a time to live of 64.
    let header = [&[0x45, 0, high, low, 0, 0, 0x40, 0, 64, protocol, 0, 0], &addresses(route)[..]].concat();
    [&with_checksum(header, IP_CHECKSUM_OFFSET, &[]), payload].concat()
}

fn addresses(route: Route) -> Vec<u8> {
    route.map(|(address, _)| address.octets()).concat()
}

/// Stores the checksum of RFC 1071 at `place`. It also covers `prefix`.
fn with_checksum(mut bytes: Vec<u8>, place: usize, prefix: &[u8]) -> Vec<u8> {
    let words = prefix
        .chunks(2)
        .chain(bytes.chunks(2))
        .map(|pair| u16::from_be_bytes([pair[0], *pair.get(1).unwrap_or(&0)]));
    let sum = words.fold(0_u16, |sum, word| {
        let (sum, carry) = sum.overflowing_add(word);
        sum + u16::from(carry)
    });
    bytes[place..place + 2].copy_from_slice(&(!sum).to_be_bytes());
    bytes
}
