//! The names and the addresses of all hosts of a run.

use seaworthy_protocol::commands::Commands;
use seaworthy_protocol::commands::services::name_in_role;
use seaworthy_protocol::host::machine::address_of;
use seaworthy_protocol::host::{HostId, HostIdExt, host_with_number};
use std::collections::BTreeMap;
use std::net::Ipv4Addr;

/// So many clients have a name on each host.
const NAMED_CLIENTS: u64 = 32;

/// Where Docker has its name server, which the configuration of a proxy often names.
const NAME_SERVER: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 11);

pub(crate) const LOCALHOST: &str = "localhost";

#[derive(Clone, Debug, Default)]
pub(crate) struct HostNames {
    hosts: BTreeMap<u64, NamedHost>,
    /// `None` in a file without roles.
    pub(crate) name_server: Option<Ipv4Addr>,
}

#[derive(Clone, Debug)]
pub(crate) struct NamedHost {
    pub(crate) address: Ipv4Addr,
    /// The first is the one that it has for itself.
    pub(crate) names: Vec<String>,
}

impl HostNames {
    /// As the host with the number `own` sees them.
    pub(crate) fn new(commands: &Commands, nodes: &[u64], own: u64) -> Self {
        let chosen = |host: u64| chosen_names(commands, nodes, host);
        let (taken, operator) =
            (Vec::from_iter(nodes.iter().copied().flat_map(chosen)), HostId::OPERATOR.number());
        let named = |host: u64| {
            let service = commands.role_of_host(host).map(|role| &role.service);
            // A service may be named `n1` or `operator`, and yet be another host.
            let usual =
                Some(usual_name(host)).filter(|name| !taken.iter().any(|it| it.eq_ignore_ascii_case(name)));
            let mut names = Vec::new();
            for name in
                service.and_then(|it| it.hostname.clone()).into_iter().chain(usual).chain(chosen(host))
            {
                if !names.contains(&name) && name != LOCALHOST {
                    names.push(name);
                }
            }
            (
                host,
                NamedHost { address: service.and_then(|it| it.address).unwrap_or(address_of(host)), names },
            )
        };
        let hosts = nodes.iter().copied().chain(operator..=own.max(operator + NAMED_CLIENTS));
        Self {
            hosts: hosts.map(named).filter(|(_, host)| !host.names.is_empty()).collect(),
            name_server: (!commands.roles.is_empty()).then_some(NAME_SERVER),
        }
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &NamedHost> {
        self.hosts.values()
    }

    pub(crate) fn name_of(&self, host: u64) -> String {
        self.hosts.get(&host).map_or_else(|| usual_name(host), |named| named.names[0].clone())
    }

    pub(crate) fn address_of(&self, host: u64) -> Ipv4Addr {
        self.hosts.get(&host).map_or(address_of(host), |named| named.address)
    }

    pub(crate) fn resolve(&self, name: &str) -> impl Iterator<Item = Ipv4Addr> {
        self.all()
            .filter(move |host| host.names.iter().any(|own| own.eq_ignore_ascii_case(name)))
            .map(|host| host.address)
    }
}

/// Those that the role of a host gives it.
fn chosen_names(commands: &Commands, nodes: &[u64], host: u64) -> Vec<String> {
    let Some(role) = commands.role_of_host(host) else { return Vec::new() };
    let peers =
        nodes.iter().filter(|node| commands.role_of_host(**node).is_some_and(|it| it.name == role.name));
    let own = name_in_role(
        &role.name,
        peers.clone().filter(|node| **node < host).count() as u64,
        peers.count() as u64,
    );
    [&own, &role.name]
        .into_iter()
        .chain(&role.service.hostname)
        .chain(&role.service.aliases)
        .cloned()
        .collect()
}

fn usual_name(host: u64) -> String {
    match host_with_number(host) {
        HostId::OPERATOR => "operator".to_owned(),
        other => other.to_string(),
    }
}
