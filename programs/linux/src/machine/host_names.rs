//! Assigns each host of a run its names and its address, for `/etc/hosts` and the name server.

use super::boot::HostFault;
use crate::simulator::protocol::Start;
use seaworthy_shared_types::name_in_role;
use seaworthy_shared_types::{HostId, host_with_number};
use seaworthy_wire::commands::{Commands, Role};
use seaworthy_wire::host::machine::free_address_of;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;

/// How many clients have a name on each host.
const NAMED_CLIENTS: u64 = 32;

/// The address of Docker's name server, which proxy configurations often hard-code.
const NAME_SERVER: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 11);

/// Docker Compose appends this to a project's name to name its network.
const NETWORK_SUFFIX: &str = "_default";

/// The maximum length of one label of a DNS name.
const LABEL_MAX: usize = 63;

pub(crate) const LOCALHOST: &str = "localhost";

#[derive(Clone, Debug, Default)]
pub(crate) struct HostNames {
    hosts: BTreeMap<u64, NamedHost>,
    /// The `address` of each role that has one.
    chosen_addresses: Vec<Ipv4Addr>,
    /// An application's project name in lowercase. It is `None` for any other kind of system file.
    project: Option<String>,
    /// Whether the run has [`HostFault::ContainerDns`].
    has_container_dns: bool,
    /// The addresses that the name server still has to put first in an answer.
    preferred: Vec<Ipv4Addr>,
    /// The name server's address, or `None` if the system file has no roles.
    pub(crate) name_server: Option<Ipv4Addr>,
}

#[derive(Clone, Debug)]
pub(crate) struct NamedHost {
    pub(crate) address: Ipv4Addr,
    /// The host's names, starting with its own hostname.
    pub(crate) names: Vec<String>,
    /// The Docker Compose names, such as `shop-web-1`, which only the name server knows.
    container_names: Vec<String>,
    /// The default name, such as `n1`, unless a role has taken it. Docker has no such name, so it resolves even while
    /// the node is absent.
    default_name: Option<String>,
    /// The answer to a reverse lookup.
    pub(crate) name_of_address: String,
    /// Whether the host is a node that isn't running, in a run with [`HostFault::ContainerDns`].
    pub(crate) is_absent: bool,
}

impl NamedHost {
    /// Whether the name server currently has a record for `name`, which is one of this host's names.
    pub(crate) fn resolves_as(&self, name: &str) -> bool {
        !self.is_absent || self.default_name.as_deref() == Some(name)
    }
}

impl HostNames {
    /// The names and addresses as the starting host sees them.
    pub(crate) fn new(commands: &Commands, start: &Start) -> Self {
        let nodes = &start.nodes;
        let has_container_dns = HostFault::ContainerDns.is_in(start);
        let chosen = |host: u64| chosen_names(commands, nodes, host);
        let taken = Vec::from_iter(nodes.iter().copied().flat_map(chosen));
        let is_taken = |name: &str| taken.iter().any(|taken| taken.eq_ignore_ascii_case(name));
        let operator = HostId::OPERATOR.number();
        let chosen_addresses = Vec::from_iter(commands.roles.iter().filter_map(|role| role.service.address));
        let project = commands.is_application().then(|| commands.project.to_ascii_lowercase());
        let named = |host: u64| {
            let service = commands.role_of_host(host).map(|role| &role.service);
            // A host loses its default name, such as `n1` or `operator`, if a service has taken it.
            let default = Some(default_name(host)).filter(|name| !is_taken(name));
            let mut names = Vec::new();
            let hostname = service.and_then(|service| service.hostname.clone());
            for name in hostname.into_iter().chain(default.clone()).chain(chosen(host)) {
                if !names.contains(&name) && name != LOCALHOST {
                    names.push(name);
                }
            }
            let address = service
                .and_then(|service| service.address)
                .unwrap_or(free_address_of(host, &chosen_addresses));
            let container_names = match &project {
                Some(project) => container_names(commands, nodes, host, project),
                None => Vec::new(),
            };
            let network_name = match (container_names.first(), &project) {
                (Some(name), Some(project)) if has_container_dns => name_in_network(name, project),
                _ => None,
            };
            let name_of_address = network_name.or_else(|| names.first().cloned())?;
            let is_absent = start.host.absent.contains(&host_with_number(host));
            let named = NamedHost {
                address,
                names,
                container_names,
                default_name: default,
                name_of_address,
                is_absent,
            };
            Some((host, named))
        };
        let hosts = nodes.iter().copied().chain(operator..=start.node.max(operator + NAMED_CLIENTS));
        Self {
            hosts: hosts.filter_map(named).filter(|(_, host)| !host.names.is_empty()).collect(),
            chosen_addresses,
            project,
            has_container_dns,
            preferred: Vec::new(),
            name_server: (!commands.roles.is_empty()).then_some(NAME_SERVER),
        }
    }

    pub(crate) fn set_absent(&mut self, nodes: &[HostId]) {
        for (number, host) in &mut self.hosts {
            host.is_absent = nodes.contains(&host_with_number(*number));
        }
    }

    pub(crate) fn set_preferred(&mut self, nodes: &[HostId]) {
        self.preferred = Vec::from_iter(nodes.iter().map(|node| self.address_of(node.number())));
    }

    /// The position of the address record that should come first in this answer.
    pub(crate) fn take_preferred(&mut self, records: &[Vec<u8>]) -> Option<usize> {
        let position_of = |address: &Ipv4Addr| records.iter().position(|record| *record == address.octets());
        let place = self.preferred.iter().position(|address| position_of(address).is_some())?;
        position_of(&self.preferred.remove(place))
    }

    pub(crate) fn host_at(&self, address: Ipv4Addr) -> Option<&NamedHost> {
        self.hosts.values().find(|host| host.address == address)
    }

    pub(crate) fn name_of(&self, host: u64) -> String {
        self.hosts.get(&host).map_or_else(|| default_name(host), |named| named.names[0].clone())
    }

    pub(crate) fn address_of(&self, host: u64) -> Ipv4Addr {
        self.hosts
            .get(&host)
            .map_or_else(|| free_address_of(host, &self.chosen_addresses), |named| named.address)
    }

    /// The hosts that have this name, including absent ones.
    pub(crate) fn hosts_named(&self, name: &str) -> impl Iterator<Item = &NamedHost> {
        // Docker also knows each name in the domain of its network.
        let short = self
            .project
            .as_ref()
            .and_then(|project| name.strip_suffix(&format!(".{project}{NETWORK_SUFFIX}")));
        let is_asked =
            move |own: &String| [name].into_iter().chain(short).any(|asked| own.eq_ignore_ascii_case(asked));
        self.hosts.values().filter(move |host| host.names.iter().chain(&host.container_names).any(is_asked))
    }

    /// Whether programs ask the name server for the names that `/etc/hosts` lacks.
    pub(crate) fn needs_name_server(&self) -> bool {
        self.project.is_some()
    }

    /// The text of `/etc/hosts` on the host `own`.
    ///
    /// It omits the names that a service's replicas share, because the file would return them in the same order every
    /// time. With [`HostFault::ContainerDns`], it omits all other nodes, as in a container.
    pub(crate) fn hosts_file(&self, own: u64) -> String {
        let own_name = self.name_of(own);
        let line = |(number, host): (&u64, &NamedHost)| {
            let is_listed = |name: &&str| {
                if !self.needs_name_server() {
                    true
                } else if *name == own_name {
                    *number == own
                } else if self.has_container_dns {
                    HostId::OPERATOR.number() <= *number
                } else {
                    self.hosts_named(name).count() == 1
                }
            };
            let names = Vec::from_iter(host.names.iter().map(String::as_str).filter(is_listed));
            (!names.is_empty()).then(|| format!("{} {}\n", host.address, names.join(" ")))
        };
        format!("127.0.0.1 {LOCALHOST}\n{}", String::from_iter(self.hosts.iter().filter_map(line)))
    }
}

/// A container's name in the domain of its project's network, or `None` if that isn't a valid DNS name.
fn name_in_network(name: &str, project: &str) -> Option<String> {
    let full_name = format!("{name}.{project}{NETWORK_SUFFIX}");
    let is_valid = full_name.split('.').all(|label| (1..=LABEL_MAX).contains(&label.len()));
    is_valid.then_some(full_name)
}

/// The names that a host gets from its role.
fn chosen_names(commands: &Commands, nodes: &[u64], host: u64) -> Vec<String> {
    let Some(role) = commands.role_of_host(host) else { return Vec::new() };
    let (position, count) = place_in_role(commands, nodes, host, role);
    let own = name_in_role(&role.name, position, count);
    [&own, &role.name]
        .into_iter()
        .chain(&role.service.hostname)
        .chain(&role.service.aliases)
        .cloned()
        .collect()
}

/// The Docker Compose names of a host. Aliases count too, because an alias holds the service's name when that isn't a
/// valid role name.
fn container_names(commands: &Commands, nodes: &[u64], host: u64, project: &str) -> Vec<String> {
    let Some(role) = commands.role_of_host(host) else { return Vec::new() };
    let (position, _) = place_in_role(commands, nodes, host, role);
    let number = position + 1;
    [&role.name]
        .into_iter()
        .chain(&role.service.aliases)
        .map(|name| format!("{project}-{name}-{number}"))
        .collect()
}

/// A host's zero-based position among the nodes of its role, and the number of those nodes.
fn place_in_role(commands: &Commands, nodes: &[u64], host: u64, role: &Role) -> (u64, u64) {
    let peers = nodes
        .iter()
        .filter(|node| commands.role_of_host(**node).is_some_and(|other| other.name == role.name));
    let position = peers.clone().filter(|node| **node < host).count() as u64;
    (position, peers.count() as u64)
}

fn default_name(host: u64) -> String {
    match host_with_number(host) {
        HostId::OPERATOR => "operator".to_owned(),
        other => other.to_string(),
    }
}
