//! The virtual machine that a program sees, including its hostname, processors and root directory.

pub(crate) mod boot;
pub(crate) mod host_names;
pub(crate) mod shown_folder;
pub(crate) mod random;

use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome};
use crate::process::attributes::Limit;
use crate::simulator::protocol::Start;
use crate::time::clock::SECOND;
use host_names::HostNames;
use std::net::Ipv4Addr;
use std::path::PathBuf;

/// The default user and group id, unless the system file or an image names others.
pub(crate) const USER: u32 = 1000;
/// The bytes of memory that the machine claims to have.
pub(crate) const MEMORY_SIZE: u64 = 4 << 30;
/// The version of Linux that the machine claims to run.
pub(crate) const RELEASE: &str = "5.10.0";

/// The default date, in July 2030, which is later than the timestamps of installed files.
const DATE: u64 = 1_911_000_000 * SECOND;
/// The soft limit is modest because some programs close every possible descriptor before they start another program.
const DESCRIPTOR_LIMIT: Limit = Limit { soft: 4096, hard: 65_536 };

/// The number of the operator's host. Nodes are below it, and clients above.
pub(crate) const OPERATOR: u64 = 100;

#[derive(Debug)]
pub(crate) struct Machine {
    /// This host's number. For example, node 3 is 3, client 3 is 103, and the operator is 100.
    pub(crate) host: u64,
    pub(crate) nodes: Vec<u64>,
    pub(crate) names: HostNames,
    /// The number of processors, from 1 to 64.
    pub(crate) processors: u32,
    /// The real folder that programs see as `/`.
    pub(crate) root: PathBuf,
    /// Whether the whole root can be changed, in which case its files can have different owners.
    pub(crate) has_writable_root: bool,
    /// The wall clock at the beginning of a run.
    pub(crate) date: u64,
    /// The limit on descriptors that every command starts with.
    pub(crate) descriptor_limit: Limit,
    /// The bytes that the server may use. Only a node can have a limit.
    pub(crate) memory_limit: Option<u64>,
}

impl Machine {
    pub(crate) fn new(start: &Start) -> Self {
        Self {
            host: start.node,
            nodes: start.nodes.clone(),
            names: HostNames::default(),
            processors: 2,
            root: "/".into(),
            has_writable_root: false,
            date: DATE,
            descriptor_limit: DESCRIPTOR_LIMIT,
            memory_limit: None,
        }
    }

    pub(crate) fn name(&self) -> String {
        self.names.name_of(self.host)
    }

    pub(crate) fn address(&self) -> Ipv4Addr {
        self.names.address_of(self.host)
    }

    pub(crate) fn processor_mask(&self) -> u64 {
        u64::MAX >> (64 - self.processors.clamp(1, 64))
    }
}

pub(crate) fn uname(kernel: &mut Kernel, address: Address) -> Outcome {
    let mut fields = [[0_u8; 65]; 6];
    let texts = ["Linux", &kernel.machine.name(), RELEASE, "#1 SMP", "x86_64", "(none)"];
    for (field, text) in fields.iter_mut().zip(texts) {
        field[..text.len()].copy_from_slice(text.as_bytes());
    }
    kernel.memory.write(address, &fields)?;
    Ok(0)
}

pub(crate) fn sysinfo(kernel: &mut Kernel, address: Address) -> Outcome {
    let uptime = kernel.clock.uptime() / SECOND;
    let free = MEMORY_SIZE / 4 * 3;
    let threads = kernel.threads.len();
    // The zeros are the load, shared memory, buffers, swap and high memory. The last word is the unit of the sizes.
    kernel
        .memory
        .write(address, &[uptime, 0, 0, 0, MEMORY_SIZE, free, 0, 0, 0, 0, threads as u64, 0, 0, 1])?;
    Ok(0)
}

pub(crate) fn getrandom(kernel: &mut Kernel, buffer: Address, count: usize, flags: u32) -> Outcome {
    const BYTES_MAX: usize = (32 << 20) - 1;
    if flags & !(libc::GRND_NONBLOCK | libc::GRND_RANDOM | libc::GRND_INSECURE) != 0 {
        return Err(Errno::INVAL.into());
    }
    let mut bytes = vec![0; count.min(BYTES_MAX)];
    kernel.random.fill(&mut bytes);
    kernel.memory.write_bytes(buffer, &bytes)?;
    Ok(bytes.len() as u64)
}

/// Only one thread runs at a time, so every memory barrier already holds.
pub(crate) fn membarrier(_: &mut Kernel, command: i32, flags: u32) -> Outcome {
    const COMMANDS: i32 = 0x7f;
    const QUERY: i32 = 0;
    let is_supported = command.count_ones() == 1 && command & COMMANDS != 0;
    match command {
        QUERY if flags == 0 => Ok(COMMANDS as u64),
        _ if flags == 0 && is_supported => Ok(0),
        _ => Err(Errno::INVAL.into()),
    }
}
