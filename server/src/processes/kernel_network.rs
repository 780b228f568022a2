//! A network of the Linux kernel: each server has its own network namespace with an interface and an address, and a
//! bridge connects them.
//!
//! To cut the link from one server to another, the sender gets a wrong MAC address for the receiver: no interface
//! accepts its packets. That silently drops every packet in one direction, including TCP acknowledgements, as a broken
//! switch does. Requires root and the program `ip`.

use super::namespace::{Namespace, NamespaceKind};
use super::tcp_proxy::LinkState;
use super::{NODES, run};
use crate::randomness;
use seaworthy_core::types::NodeId;
use std::collections::BTreeMap;
use std::io;
use std::process::Command;

/// The port of every server; their addresses differ.
const PORT: u16 = 7101;

/// The last part of this machine's own address in the network.
const HOST: u64 = 254;

/// How many networks can exist at once on this machine.
const NETWORKS: u64 = 250;

/// A network of three servers. It is removed when this value is dropped and the servers have ended.
#[derive(Debug)]
pub(crate) struct KernelNetwork {
    /// The number that distinguishes this network from others on the machine. It is part of every address.
    number: u64,
    namespaces: BTreeMap<NodeId, Namespace>,
    /// The namespace of the bridge. Dropping it also removes the interface of this machine.
    _switch: Namespace,
}

impl KernelNetwork {
    /// Creates a network without faults, and connects this machine to it.
    pub(crate) fn create() -> io::Result<Self> {
        let switch = Namespace::open(NamespaceKind::Network)?;
        switch.run(&ip("link add bridge type bridge"))?;
        switch.run(&ip("link set bridge up"))?;
        let number = connect_host(&switch)?;
        let mut namespaces = BTreeMap::new();
        for node in NODES {
            let namespace = Namespace::open(NamespaceKind::Network)?;
            let port = node.get();
            let keeper = namespace.keeper();
            let mac_address = mac_address(node);
            switch.run(&ip(&format!(
                "link add port{port} type veth peer name eth0 address {mac_address} netns {keeper}"
            )))?;
            switch.run(&ip(&format!("link set port{port} master bridge up")))?;
            namespace.run(&ip(&format!("address add {}/24 dev eth0", ip_address(number, node.get()))))?;
            namespace.run(&ip("link set lo up"))?;
            namespace.run(&ip("link set eth0 up"))?;
            namespaces.insert(node, namespace);
        }
        let kernel_network = Self { number, namespaces, _switch: switch };
        kernel_network.set(|_, _| LinkState::Healthy)?;
        Ok(kernel_network)
    }

    /// The address of a server, for itself and for all others.
    pub(super) fn address(&self, node: NodeId) -> String {
        format!("{}:{PORT}", ip_address(self.number, node.get()))
    }

    /// The network namespace of a server.
    pub(super) fn namespace(&self, node: NodeId) -> &Namespace {
        &self.namespaces[&node]
    }

    /// Sets the state of each link, from one server to another.
    pub(super) fn set(&self, state: impl Fn(NodeId, NodeId) -> LinkState) -> io::Result<()> {
        for (from, namespace) in &self.namespaces {
            for to in NODES.into_iter().filter(|to| to != from) {
                let mac_address = match state(*from, to) {
                    LinkState::Healthy => mac_address(to),
                    LinkState::Cut => UNUSED_MAC_ADDRESS.to_owned(),
                    LinkState::Slow(_) => {
                        return Err(io::Error::new(
                            io::ErrorKind::Unsupported,
                            "a kernel network cannot delay packets: use proxies",
                        ));
                    }
                };
                let to = ip_address(self.number, to.get());
                namespace.run(&ip(&format!(
                    "neighbor replace {to} lladdr {mac_address} dev eth0 nud permanent"
                )))?;
            }
        }
        Ok(())
    }
}

/// Connects this machine to the bridge. Returns a free number for the network.
fn connect_host(switch: &Namespace) -> io::Result<u64> {
    let first = randomness::random_below(NETWORKS);
    let mut numbers = (first..NETWORKS).chain(0..first);
    loop {
        let number = numbers.next().ok_or_else(|| {
            io::Error::other(format!("all {NETWORKS} numbers for test networks are in use"))
        })?;
        let name = format!("seaworthy{number}");
        let keeper = switch.keeper();
        match run(&mut ip(&format!("link add {name} type veth peer name host netns {keeper}"))) {
            Err(error) if error.to_string().contains("File exists") => continue,
            added => added?,
        }
        switch.run(&ip("link set host master bridge up"))?;
        run(&mut ip(&format!("address add {}/24 dev {name}", ip_address(number, HOST))))?;
        run(&mut ip(&format!("link set {name} up")))?;
        return Ok(number);
    }
}

/// The program `ip` with these arguments.
fn ip(arguments: &str) -> Command {
    let mut command = Command::new("ip");
    command.args(arguments.split(' '));
    command
}

/// An address from the range for benchmarks (RFC 2544), which no real network uses.
fn ip_address(network: u64, number: u64) -> String {
    format!("198.18.{network}.{number}")
}

/// The MAC address of a server's interface.
fn mac_address(node: NodeId) -> String {
    format!("02:00:00:00:00:{:02x}", node.get())
}

/// A MAC address that no interface has.
const UNUSED_MAC_ADDRESS: &str = "02:00:00:00:00:ff";
