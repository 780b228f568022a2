//! Answers DNS queries for the names of all hosts (RFC 1035 §4.1). The name server is part of the host, so network
//! faults don't affect it.

use crate::kernel::Kernel;
use crate::machine::boot::HostFault;
use crate::machine::host_names::LOCALHOST;
use seaworthy_wire::host::machine::MachineChange;
use std::net::{Ipv4Addr, SocketAddr};

const PORT: u16 = 53;
const HEADER_SIZE: usize = 12;
const LABEL_LENGTH_MAX: u8 = 63;

// The bits in the first byte of a header's flags, and the one in the second.
const IS_RESPONSE: u8 = 0x80;
const IS_AUTHORITATIVE: u8 = 0x04;
const WANTS_RECURSION: u8 = 0x01;
const OFFERS_RECURSION: u8 = 0x80;

// The record types that this server has: `A` and `PTR`.
const ADDRESS: u16 = 1;
const POINTER: u16 = 12;

/// The response code for an unknown name. Docker forwards such a name to its machine's name server, which answers this
/// way.
const NO_SUCH_NAME: u8 = 3;
const SECONDS_TO_LIVE: u32 = 600;

pub(super) fn is_at(kernel: &Kernel, address: SocketAddr) -> bool {
    kernel.machine.names.name_server.is_some_and(|ip| address == (ip, PORT).into())
}

/// The reply to a query, or `None` unless the message is a standard query with one question.
pub(super) fn reply(kernel: &mut Kernel, query: &[u8]) -> Option<Vec<u8>> {
    // Flags below 8 mean a query with the standard opcode, and `0, 1` is the number of questions.
    let (&[id_high, id_low, flags @ 0..8, _, 0, 1, ..], body) = query.split_first_chunk::<HEADER_SIZE>()?
    else {
        return None;
    };
    let (name, rest) = read_name(body)?;
    let (kind_and_class, rest) = rest.split_first_chunk::<4>()?;
    let (kind, mut records) = records_of(kernel, &name);
    let code = if records.is_empty() { NO_SUCH_NAME } else { 0 };
    if !kind_and_class.starts_with(&kind.to_be_bytes()) {
        records.clear();
    }
    // Docker shuffles the addresses of each answer, which spreads the clients of a service over its replicas.
    for last in (1..records.len()).rev() {
        records.swap(last, kernel.random.below(last as u64 + 1) as usize);
    }
    if let Some(position) = kernel.machine.names.take_preferred(&records) {
        records.swap(0, position);
    }
    let reply_flags = IS_RESPONSE | IS_AUTHORITATIVE | flags & WANTS_RECURSION;
    let mut reply = vec![id_high, id_low, reply_flags, OFFERS_RECURSION | code];
    // The numbers of questions, answers, authority records and additional records, in two bytes each.
    reply.extend([0, 1, 0, records.len() as u8, 0, 0, 0, 0]);
    let question = &body[..body.len() - rest.len()];
    reply.extend(question);
    for record in records {
        // This is a compressed name, which points to the one in the question.
        let name_of_question = [0xc0, HEADER_SIZE as u8];
        reply.extend(name_of_question);
        reply.extend(kind_and_class);
        reply.extend(SECONDS_TO_LIVE.to_be_bytes());
        reply.extend((record.len() as u16).to_be_bytes());
        reply.extend(record);
    }
    Some(reply)
}

/// The type and data of a name's records. A name never has records of more than one type.
fn records_of(kernel: &mut Kernel, name: &str) -> (u16, Vec<Vec<u8>>) {
    if name == LOCALHOST {
        return (ADDRESS, vec![Ipv4Addr::LOCALHOST.octets().into()]);
    }
    let names = &kernel.machine.names;
    let mut has_left_out = false;
    let (kind, records): (_, Vec<_>) = match name.strip_suffix(".in-addr.arpa").map(str::parse::<Ipv4Addr>) {
        Some(Ok(reversed)) => {
            let host = names.host_at(Ipv4Addr::from_bits(reversed.to_bits().swap_bytes()));
            has_left_out = host.is_some_and(|host| host.is_absent);
            let present = host.iter().filter(|host| !host.is_absent);
            (POINTER, present.map(|host| encode_name(&host.name_of_address)).collect())
        }
        _ => {
            let mut addresses: Vec<Vec<u8>> = Vec::new();
            for host in names.hosts_named(name) {
                if host.resolves_as(name) {
                    addresses.push(host.address.octets().into());
                } else {
                    has_left_out = true;
                }
            }
            (ADDRESS, addresses)
        }
    };
    if has_left_out {
        kernel.note_fault_effect(HostFault::ContainerDns);
        if records.is_empty() {
            kernel.report(MachineChange::FailedLookup);
        }
    }
    (kind, records)
}

/// Decodes a name into lowercase, and also returns the bytes after it.
fn read_name(mut bytes: &[u8]) -> Option<(String, &[u8])> {
    let mut labels = Vec::new();
    loop {
        let (length, rest) = bytes.split_first().filter(|(length, _)| **length <= LABEL_LENGTH_MAX)?;
        let (label, rest) = rest.split_at_checked((*length).into())?;
        if label.is_empty() {
            return Some((labels.join("."), rest));
        }
        labels.push(String::from_utf8_lossy(label).to_ascii_lowercase());
        bytes = rest;
    }
}

fn encode_name(name: &str) -> Vec<u8> {
    name.split('.')
        .chain([""])
        .flat_map(|label| [label.len() as u8].into_iter().chain(label.bytes()))
        .collect()
}
