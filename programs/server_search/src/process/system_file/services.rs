//! Validates the roles of a system file, and describes each to the simulator as a service.

use super::Mistake;
use super::document::Document;
use seaworthy_engine::base::cluster::deployment::{Deployment, NETWORK};
use seaworthy_engine::base::cluster::quorums::MAX_NODES;
use seaworthy_engine::base::fault::FAULT_KINDS;
use seaworthy_engine::base::text::nearest_name::right_spelling;
use seaworthy_shared_types::{Milestone, RestartPolicy, STALL_POINTS};
use seaworthy_wire::commands::services::Service;
use seaworthy_wire::commands::{Commands, Role};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The longest host name in Linux, and the longest name in DNS.
const HOSTNAME_MAX: usize = 64;
const NAME_MAX: usize = 253;
/// The longest part of a name between two dots.
const LABEL_MAX: usize = 63;

/// The number of nodes, if each role has a `count`.
pub(super) fn fixed_size(host: &Commands) -> Option<u64> {
    host.roles.iter().map(|role| role.count).sum::<Option<u64>>().filter(|size| 0 < *size)
}

/// Describes a role for `hello`. Its commands are left out, because they may differ between two versions of a system.
pub(super) fn declared(host: &Commands, role: &Role) -> Value {
    // The simulator gives all remaining nodes to the last role. It also needs at least one role with clients and one
    // with state, so a job lacks them only if another role has them.
    let is_last = host.roles.last().is_some_and(|last| std::ptr::eq(last, role));
    let unless_job = |key: fn(&Role) -> Option<bool>| {
        let has_other = host.roles.iter().any(|other| key(other).unwrap_or(!other.service.job));
        key(role).or((role.service.job && has_other).then_some(false))
    };
    let may_lack_clients = host.has_clients() || host.roles.iter().any(|other| other.clients != Some(false));
    let count = if is_last { None } else { role.count };
    let clients = if may_lack_clients { unless_job(|role| role.clients) } else { None };
    json!({
        "name": role.name,
        "count": count,
        "disk": role.disk,
        "state": unless_job(|role| role.state),
        "clients": clients,
        "deployment": Some(deployment(host, role)).filter(|deployment| *deployment != Deployment::default()),
    })
}

/// The faults that every role rules out. A sweep spends no run on them.
pub(super) fn faults_of_no_role(host: &Commands) -> Vec<&'static str> {
    let all = Vec::from_iter(host.roles.iter().map(|role| deployment(host, role)));
    let kinds = FAULT_KINDS
        .iter()
        .filter(|kind| !all.is_empty() && all.iter().all(|deployment| deployment.rules_out(**kind)));
    kinds.map(|kind| kind.name()).collect()
}

fn deployment(host: &Commands, role: &Role) -> Deployment {
    let service = &role.service;
    Deployment {
        supervised: service.restart.map(|policy| policy != RestartPolicy::No).or(service.supervised),
        restart: service.restart,
        unsupported_faults: service.unsupported_faults.clone(),
        after: service.after.clone().into_iter().collect(),
        checks_readiness: host.ready_of(Some(role)).is_some(),
        ready_timeout: service.ready_timeout,
        stop_grace_period: role.container.stop_grace_period,
        has_post_start: !service.post_start.is_empty(),
        is_job: service.job,
        address: service.address,
        shared_volumes: host.shared_volumes(role).into_iter().map(str::to_owned).collect(),
    }
}

pub(super) fn check(document: &Document<'_>) -> Vec<Mistake> {
    let host = &document.keys.host;
    let mut mistakes = Vec::new();
    for (position, role) in host.roles.iter().enumerate() {
        let mut rules = RoleRules { document, host, position, role, mistakes: &mut mistakes };
        rules.count();
        rules.restart();
        rules.names();
        rules.address();
        rules.faults();
        rules.order();
        rules.hooks();
        rules.suite();
    }
    if let Some((size, listed)) = fixed_size(host).zip(document.keys.hello.cluster_sizes.as_ref())
        && *listed != [size]
    {
        let message = format!("the counts of the roles add up to {size}");
        let help = "remove `cluster_sizes`, or the `count` of the last role";
        mistakes.push(Mistake::at(document.key(&["cluster_sizes"]), message, help));
    }
    if let Some(size) = fixed_size(host).filter(|size| MAX_NODES < *size) {
        let help = format!("a cluster can have at most {MAX_NODES}");
        mistakes.push(Mistake::at(document.key(&["roles"]), format!("the roles have {size} nodes"), help));
    }
    mistakes
}

struct RoleRules<'a> {
    document: &'a Document<'a>,
    host: &'a Commands,
    position: usize,
    role: &'a Role,
    mistakes: &'a mut Vec<Mistake>,
}

impl RoleRules<'_> {
    fn count(&mut self) {
        if self.role.count.is_none() && self.position + 1 < self.host.roles.len() {
            self.add(&["name"], "only the last role may omit `count`", "add: count = 1");
        }
    }

    fn restart(&mut self) {
        if self.role.service.restart.is_some() && self.role.service.supervised.is_some() {
            self.add(&["supervised"], "the role has both `restart` and `supervised`", "remove `supervised`");
        }
    }

    /// Checks the role's host names, and the names of its variables.
    fn names(&mut self) {
        let Service { aliases, hostname, variables, .. } = &self.role.service;
        let own_name = hostname.iter().map(|name| ("hostname", name, HOSTNAME_MAX));
        for (key, name, most) in aliases.iter().map(|name| ("aliases", name, NAME_MAX)).chain(own_name) {
            let is_label = |label: &str| {
                (1..=LABEL_MAX).contains(&label.len())
                    && label.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
            };
            if most < name.len() || !name.split('.').all(is_label) {
                let help = format!(
                    "use up to {most} letters, digits, `-`, `_` and dots, with 1 to 63 characters between dots"
                );
                self.add(&[key], format!("{name:?} is not a valid host name"), help);
            }
        }
        for name in variables.keys().filter(|name| name.is_empty() || name.contains(['=', '\0'])) {
            self.add(
                &["variables", name],
                format!("{name:?} is not a valid variable name"),
                "use letters, digits and underscores",
            );
        }
    }

    fn address(&mut self) {
        let Some(address) = self.role.service.address else { return };
        let earlier = &self.host.roles[..self.position];
        let owner =
            earlier.iter().find(|other| other.service.address == Some(address)).map(|other| &other.name);
        let (message, help) = match (address.octets(), owner) {
            _ if self.role.count != Some(1) => {
                ("`address` requires a role with exactly one node".into(), "write: count = 1")
            }
            // The zero network, loopback, multicast and above, and broadcast.
            ([0 | 127 | 224.., ..] | [.., 255, 255], _) => {
                (format!("no host can have the address {address}"), "use an address such as 10.20.20.2")
            }
            (_, Some(other)) => (
                format!("the role {other:?} already has the address {address}"),
                "give one of them a different `address`",
            ),
            (_, None) => return,
        };
        self.add(&["address"], message, help);
    }

    fn faults(&mut self) {
        let kinds = FAULT_KINDS.iter().filter(|kind| kind.facts().can_spare_a_role()).map(|kind| kind.name());
        let known = Vec::from_iter(kinds.chain(STALL_POINTS).chain([NETWORK]));
        for (position, name) in self.role.service.unsupported_faults.iter().enumerate() {
            let path = ["unsupported_faults", &position.to_string()];
            if known.contains(&name.as_str()) {
                continue;
            }
            if FAULT_KINDS.iter().any(|kind| kind.name() == name) {
                self.add(
                    &path,
                    format!("`{name}` cannot be ruled out for a single role"),
                    "move it to the top-level `unsupported_faults`",
                );
            } else {
                self.add(
                    &path,
                    format!("unknown fault `{name}`"),
                    format!("write one of {}", known.join(", ")),
                );
            }
        }
    }

    /// Checks that each role in `after` exists, can reach its milestone, and does not wait for this role.
    fn order(&mut self) {
        let names = Vec::from_iter(self.host.roles.iter().map(|role| role.name.as_str()));
        for (name, milestone) in &self.role.service.after {
            let Some(other) = self.host.roles.iter().find(|other| other.name == *name) else {
                let help = right_spelling(name, &names).map_or_else(
                    || format!("the roles are: {}", names.join(", ")),
                    |meant| format!("write `{meant}`"),
                );
                self.add(&["after", name], format!("there is no role {name:?}"), help);
                continue;
            };
            let (message, help) = match milestone {
                _ if awaited_roles(self.host, other).contains(self.role.name.as_str()) => (
                    format!("the role {:?} waits for itself through {name:?}", self.role.name),
                    "remove one `after` to break the cycle",
                ),
                Milestone::Finished if !other.service.job => {
                    (format!("the role {name:?} never finishes"), "add to that role: job = true")
                }
                Milestone::Ready if self.host.ready_of(Some(other)).is_none() => (
                    format!("there is no way to tell when the role {name:?} is ready"),
                    "give it a `ready` command, or write \"started\"",
                ),
                _ => continue,
            };
            self.add(&["after", name], message, help);
        }
    }

    fn hooks(&mut self) {
        for (position, hook) in self.role.service.post_start.iter().enumerate() {
            let is_invalid_name = |name: &String| name.is_empty() || name.contains(['=', '\0']);
            let (key, message, help) = if hook.command.is_empty() {
                ("command", "`command` is empty", "write a script, or a program with its arguments")
            } else if hook.working_dir.as_ref().is_some_and(|path| !path.starts_with('/')) {
                ("working_dir", "this path is not absolute", "start it with /")
            } else if hook.user.is_some() && !self.role.container.is_writable() {
                ("user", "the nodes of this role have only one user", "give the role a `user` or an image")
            } else if hook.variables.keys().any(is_invalid_name) {
                (
                    "variables",
                    "one of these is not a valid variable name",
                    "use letters, digits and underscores",
                )
            } else {
                continue;
            };
            self.add(&["post_start", &position.to_string(), key], message, help);
        }
    }

    fn suite(&mut self) {
        let service = &self.role.service;
        let earlier = self.host.roles[..self.position].iter().find(|other| other.service.has_suite());
        let (message, help) = match earlier {
            _ if !service.has_suite() => return,
            Some(other) => (
                format!("the role {:?} already has a `suite`", other.name),
                "run both suites from one command",
            ),
            None if service.job => {
                ("a job exits, so it cannot run a suite repeatedly".into(), "remove `job`")
            }
            None if self.role.count != Some(1) => {
                ("`suite` requires a role with exactly one node".into(), "write: count = 1")
            }
            None => return,
        };
        self.add(&["suite"], message, help);
    }

    fn add(&mut self, path: &[&str], message: impl Into<String>, help: impl Into<String>) {
        let span = self.document.value(&[&["roles", &self.position.to_string()], path].concat());
        self.mistakes.push(Mistake::at(span, message, help));
    }
}

/// The names of the roles that must start before this one, directly or indirectly.
fn awaited_roles<'a>(host: &'a Commands, role: &'a Role) -> BTreeSet<&'a str> {
    let mut found = BTreeSet::new();
    let mut open = vec![role];
    while let Some(role) = open.pop() {
        for name in role.service.after.keys() {
            if found.insert(name.as_str()) {
                open.extend(host.roles.iter().find(|other| other.name == *name));
            }
        }
    }
    found
}
