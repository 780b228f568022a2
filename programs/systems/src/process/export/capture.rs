//! The packets that have reached their hosts, as a pcap file of IPv4. Its times count from the beginning of the run.
//!
//! The simulator's streams have no sequence numbers and no acknowledgements, so these are made up to fit the data.

use seaworthy_engine::base::cluster::node_role::NodeRoles;
use seaworthy_engine::base::time::Time;
use seaworthy_servers::inspection::{Arrival, Content};
use seaworthy_terms::HostId;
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

/// The options of a SYN: the largest segment and the largest scale of the window, so that no window seems full.
const SYN_OPTIONS: [u8; 8] = [2, 4, 0xf0, 0, 1, 3, 3, 14];
const SEGMENT_MAX: usize = 0xf000;

/// The address and the port of the sender, and those of the receiver.
type Route = [(Ipv4Addr, u16); 2];

pub struct Capture {
    file: BufWriter<File>,
    roles: NodeRoles,
    /// By the number of an end of a stream.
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

    pub fn add(&mut self, now: Time, arrival: &Arrival<'_>) -> io::Result<()> {
        let fixed = |host: HostId| self.roles.deployment_of(host.node()?).address;
        let chosen = self.roles.chosen_addresses();
        let [from, to] = [arrival.from, arrival.to].map(|(host, port)| {
            (fixed(host).unwrap_or_else(|| free_address_of(host.number(), &chosen)), port)
        });
        let (end, route, back) = (arrival.sender, [from, to], [to, from]);
        let packets = match arrival.content {
            Content::Datagram(data) => vec![datagram(route, data)],
            Content::Refusal => {
                let port_unreachable = [&[3, 3, 0, 0, 0, 0, 0, 0], &datagram(back, &[])[..]].concat();
                vec![packet(route, ICMP, &with_checksum(port_unreachable, 2, &[]))]
            }
            Content::Reset => vec![self.segment(end, route, RST | ACK, &[])],
            _ if !self.is_new(arrival) => Vec::new(),
            Content::Connect => vec![self.segment(end, route, SYN, &[])],
            Content::Accept => {
                vec![self.segment(end, route, SYN | ACK, &[]), self.segment(end ^ 1, back, ACK, &[])]
            }
            Content::Data(data) => {
                data.chunks(SEGMENT_MAX).map(|part| self.segment(end, route, PSH | ACK, part)).collect()
            }
            Content::Window => Vec::new(),
            Content::Close => vec![self.segment(end, route, FIN | ACK, &[])],
        };
        for packet in packets {
            let header =
                [now.0 / 1_000_000_000, now.0 % 1_000_000_000, packet.len() as u64, packet.len() as u64];
            self.file.write_all(&header.map(|word| (word as u32).to_le_bytes()).concat())?;
            self.file.write_all(&packet)?;
        }
        Ok(())
    }

    fn is_new(&mut self, arrival: &Arrival<'_>) -> bool {
        let next = &mut self.sender(arrival.sender).next_position;
        std::mem::replace(next, (*next).max(arrival.position + 1)) <= arrival.position
    }

    fn sender(&mut self, end: usize) -> &mut Sender {
        // A reader tells connections with the same ports apart by their first numbers.
        self.senders
            .entry(end)
            .or_insert(Sender { next_position: 0, sequence: (end as u32 + 1).wrapping_mul(0x9e37_79b9) })
    }

    fn segment(&mut self, end: usize, route: Route, flags: u8, data: &[u8]) -> Vec<u8> {
        let acknowledged = if flags & ACK == 0 { 0 } else { self.sender(end ^ 1).sequence };
        let sequence = self.sender(end).sequence;
        self.sender(end).sequence =
            sequence.wrapping_add(data.len() as u32 + u32::from(flags & (SYN | FIN) != 0));
        let options = if flags & SYN == 0 { &[][..] } else { &SYN_OPTIONS };
        let mut bytes = route.map(|(_, port)| port.to_be_bytes()).concat();
        bytes.extend([sequence, acknowledged].map(u32::to_be_bytes).concat());
        bytes.extend([(5 + options.len() as u8 / 4) << 4, flags, 0xff, 0xff, 0, 0, 0, 0]);
        bytes.extend(options.iter().chain(data));
        let pseudo_header = [&addresses(route)[..], &[0, TCP], &(bytes.len() as u16).to_be_bytes()].concat();
        packet(route, TCP, &with_checksum(bytes, 16, &pseudo_header))
    }
}

/// UDP needs no checksum.
fn datagram(route: Route, data: &[u8]) -> Vec<u8> {
    let header = [route[0].1, route[1].1, (8 + data.len()) as u16, 0].map(u16::to_be_bytes).concat();
    packet(route, UDP, &[&header, data].concat())
}

fn packet(route: Route, protocol: u8, payload: &[u8]) -> Vec<u8> {
    let [high, low] = ((20 + payload.len()) as u16).to_be_bytes();
    let header = [&[0x45, 0, high, low, 0, 0, 0x40, 0, 64, protocol, 0, 0], &addresses(route)[..]].concat();
    [&with_checksum(header, 10, &[]), payload].concat()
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
