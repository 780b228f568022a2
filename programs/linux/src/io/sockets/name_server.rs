//! Answers DNS queries for the names of all hosts (RFC 1035 §4.1). The name server is part of the host, so network
//! faults don't affect it.

use crate::kernel::Kernel;
use crate::machine::boot::HostFault;
use crate::machine::host_names::LOCALHOST;
use seaworthy_wire::host::machine::MachineChange;
use std::net::{Ipv4Addr, SocketAddr};

const PORT: u16 = 53;
const HEADER_SIZE: usize = 12;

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
    // The header says that the answer is authoritative, echoes the request for recursion, and offers recursion.
    let mut reply =
        vec![id_high, id_low, 0x84 | flags & 1, 0x80 | code, 0, 1, 0, records.len() as u8, 0, 0, 0, 0];
    reply.extend(&body[..body.len() - rest.len()]);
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
            has_left_out = host.is_some_and(|it| it.is_absent);
            let present = host.iter().filter(|it| !it.is_absent);
            (POINTER, present.map(|it| encode_name(&it.name_of_address)).collect())
        }
        _ => {
            let hosts = names.hosts_named(name).filter(|host| {
                has_left_out |= !host.resolves_as(name);
                host.resolves_as(name)
            });
            (ADDRESS, hosts.map(|host| host.address.octets().into()).collect())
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
        let (length, rest) = bytes.split_first().filter(|(length, _)| **length < 64)?;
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
