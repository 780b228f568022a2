//! The system file keys that make a role a service of an application. See `docs/compose.md#services` for the guide.

use super::{CommandLine, Commands, Role};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use seaworthy_shared_types::{HostId, Milestone, RestartPolicy};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;

/// The mark of a node that exited with 0 and never starts again, because it is a job or its `restart` policy says so.
pub const JOB_FINISHED: &str = "a job has finished";

/// The microseconds that Docker gives a health check by default.
pub const READY_TIMEOUT: u64 = 30_000_000;

/// How the nodes of a role are deployed.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Service {
    /// Environment variables for the role's nodes. They override the top-level `variables`, and their values can refer to those.
    /// Write `$$` for a literal dollar sign. By default, the nodes receive only the top-level variables.
    #[schemars(extend("examples" = [{"DATABASE": "postgres://db"}]))]
    pub variables: BTreeMap<String, String>,
    /// Environment variables to remove from the role's nodes, even if the image, the system file or Seaworthy sets them. If you
    /// remove $HOME, it is taken from /etc/passwd instead. By default, none are removed.
    #[schemars(extend("examples" = [["DEBUG"]]))]
    pub unset_variables: Vec<String>,
    /// When to restart the role's nodes after they exit, as in a compose file: `no`, `always`, `unless-stopped`, `on-failure` or
    /// `on-failure:N`. With `no` or `on-failure`, a node that exits with 0 is not restarted. By default, `supervised` decides.
    #[schemars(with = "String", extend("format" = "restart-policy", "examples" = ["on-failure:3"]))]
    pub restart: Option<RestartPolicy>,
    /// Whether a supervisor restarts the role's nodes after they exit. `true` is the same as `restart = "always"`. Setting this
    /// key on a role also allows an uncaught exception or a panic that a fault explains, which the top-level `supervised` does not. The
    /// default is the top-level `supervised`.
    #[schemars(example = true)]
    pub supervised: Option<bool>,
    /// Faults to never inject into the role's nodes, in addition to the top-level list. Use `network` to rule out all faults on
    /// their links. By default, the nodes are subject to every fault that the top level allows.
    #[schemars(extend("examples" = [["kill", "crash", "network"]]))]
    pub unsupported_faults: Vec<String>,
    /// A command that exits with 0 once a node with this role is ready. Use an empty list to disable the check. The default is
    /// the top-level `ready`, but a job does not inherit that check.
    #[schemars(extend("examples" = ["pg_isready"]))]
    pub ready: Option<CommandLine>,
    /// How long the role's `ready` command may run before it is killed and counts as failed. The default is the top-level
    /// `ready_timeout`, or otherwise the timeout of the image's health check.
    #[schemars(with = "String", extend("format" = "time", "examples" = ["5s"]))]
    pub ready_timeout: Option<u64>,
    /// Commands that run in order alongside a node's first start, as in a compose file. The node counts as started once all of
    /// them have exited with 0. By default, there are none.
    ///
    /// Each command starts after a delay of 100ms, so it must wait for a slow server itself. If one fails, the node exits with
    /// that code. `ready` begins once all have succeeded. They run again from the first one only if the node goes down before
    /// that, or loses its disk.
    #[schemars(extend("examples" = [[{"command": ["mkdir", "/bucket"], "user": "root"}]]))]
    pub post_start: Vec<Hook>,
    /// The roles to wait for before this role first starts, each with the state that all of its nodes must reach. By default, the
    /// nodes start immediately.
    #[schemars(extend("examples" = [{"db": "ready", "migrate": "finished", "cache": "started"}]))]
    pub after: BTreeMap<String, Milestone>,
    /// Whether the role is a one-off job, such as a migration. A job's command may exit with 0, after which its node is never
    /// restarted. This implies `clients = false` and `state = false`.
    ///
    /// A finished job receives no more faults. A job that exits with another code is treated like any server that exits.
    ///
    /// In an application without clients or tests, an exit code can be the run's verdict in two cases: a job exits that no other
    /// service waits for, or every node exits with 0 and at least one service sets neither `restart` nor `job`. Otherwise the
    /// sweep reports that nothing was checked.
    #[schemars(example = true)]
    pub job: bool,
    /// A command that runs an ordinary test suite inside the role's node. The suite must pass before and after the faults, and
    /// generates load during them. With `true`, the role's own command is the suite, and the role runs no server. By default,
    /// there is no suite.
    #[schemars(extend("examples" = ["pytest tests/integration"]))]
    pub suite: Option<SuiteCommand>,
    /// Additional names that resolve to the role's nodes, just like `name`. By default, there are none.
    #[schemars(extend("examples" = [["postgres"]]))]
    pub aliases: Vec<String>,
    /// The hostname that the role's nodes see for themselves, which also resolves to them. The default is n1, n2 and so on.
    #[schemars(extend("examples" = ["db1"]))]
    pub hostname: Option<String>,
    /// The IP address of the role's only node. If this is another host's default address, Seaworthy moves that other host to a
    /// different one. The default is 10.0.0.$ID.
    #[schemars(extend("examples" = ["10.20.20.2"]))]
    pub address: Option<Ipv4Addr>,
}

/// A command that runs inside a node.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Hook {
    /// A shell script, or a list of a program and its arguments.
    #[schemars(extend("examples" = [["mkdir", "/bucket"]]))]
    pub command: CommandLine,
    /// The user to run the command as. The default is the role's user.
    #[schemars(length(min = 1), extend("examples" = ["root"]))]
    pub user: Option<String>,
    /// The directory to run the command in. The default is the role's working directory.
    #[schemars(length(min = 1), extend("examples" = ["/app"]))]
    pub working_dir: Option<String>,
    /// Environment variables to set in addition to the role's. Variables in the values are not expanded.
    #[serde(default)]
    #[schemars(extend("examples" = [{"BUCKET": "uploads"}]))]
    pub variables: BTreeMap<String, String>,
}

/// The value of the key `suite`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub enum SuiteCommand {
    /// Whether the command of the role is the suite.
    OfRole(bool),
    /// A separate command that runs alongside the role's own.
    Beside(CommandLine),
}

impl JsonSchema for SuiteCommand {
    fn schema_name() -> Cow<'static, str> {
        "SuiteCommand".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": ["string", "array", "boolean"], "minLength": 1, "minItems": 1, "items": {"type": "string"}})
    }
}

impl Service {
    /// Whether the service's nodes run a test suite.
    pub fn has_suite(&self) -> bool {
        !matches!(self.suite, None | Some(SuiteCommand::OfRole(false)))
    }

    /// Whether the service's own command is the test suite.
    pub fn is_suite(&self) -> bool {
        matches!(self.suite, Some(SuiteCommand::OfRole(true)))
    }

    /// The role's restart policy, or `None` if the top level decides.
    pub fn restart_policy(&self) -> Option<RestartPolicy> {
        match self.restart {
            None if self.supervised == Some(true) => Some(RestartPolicy::Always),
            policy => policy,
        }
    }
}

impl Commands {
    /// The role of the host with this number; `None` for a client, for the operator, and in a file without roles.
    pub fn role_of_host(&self, host: u64) -> Option<&Role> {
        if HostId::OPERATOR.number() <= host {
            return None;
        }
        let mut last_host = 0;
        for role in &self.roles {
            // A role without a count gets all remaining nodes.
            let Some(count) = role.count else { return Some(role) };
            last_host += count;
            if host <= last_host {
                return Some(role);
            }
        }
        None
    }

    /// The command that checks whether a node is ready. The top-level one does not apply to a job.
    pub fn ready_of<'a>(&'a self, role: Option<&'a Role>) -> Option<&'a CommandLine> {
        let is_job = role.is_some_and(|role| role.service.job);
        let inherited = if is_job { None } else { self.ready.as_ref() };
        let own = role.and_then(|role| role.service.ready.as_ref());
        own.or(inherited).filter(|line| !line.is_empty())
    }

    /// Whether every node reports the [`READY`](super::READY) mark. A node without a `ready` command does so when it
    /// starts.
    pub fn shows_readiness(&self) -> bool {
        let needs_readiness = |service: &Service| {
            service.ready.is_some() || !service.after.is_empty() || !service.post_start.is_empty()
        };
        self.ready.is_some() || self.roles.iter().any(|role| needs_readiness(&role.service))
    }

    /// The volumes of a role that more than one node may mount.
    pub fn shared_volumes<'a>(&self, role: &'a Role) -> Vec<&'a str> {
        fn volumes(role: &Role) -> impl Iterator<Item = &str> {
            let mounts = role.container.mounts.iter().flatten();
            mounts.filter(|mount| !mount.per_node).filter_map(|mount| mount.volume.as_deref())
        }
        let roles_mounting = |name: &str| {
            self.roles.iter().filter(|other| volumes(other).any(|volume| volume == name)).count()
        };
        let has_one_node = role.count == Some(1);
        volumes(role).filter(|name| !has_one_node || 1 < roles_mounting(name)).collect()
    }

    /// Whether the file describes an application, meaning that every role is a service with its own number of nodes.
    pub fn is_application(&self) -> bool {
        !self.roles.is_empty() && self.roles.iter().all(|role| role.count.is_some())
    }

    /// Whether exiting with 0 means that this role's program has passed its test.
    pub fn can_pass(&self, role: Option<&Role>) -> bool {
        let is_awaited = |role: &Role| {
            self.roles.iter().any(|other| other.service.after.get(&role.name) == Some(&Milestone::Finished))
        };
        let has_verdict = |role: &Role| {
            if role.service.job { !is_awaited(role) } else { role.service.restart_policy().is_none() }
        };
        self.tests_itself() && role.is_none_or(has_verdict)
    }
}
