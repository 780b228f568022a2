//! The keys with which a role is a service of an application. `docs/services.md` is the guide.

use super::{CommandLine, Commands, RestartPolicy, Role};
use crate::host_id::{HostId, HostIdExt};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;

/// The mark of a node that has ended with 0 and never starts again, because it is a job or its `restart` says so.
pub const JOB_FINISHED: &str = "a job has finished";

/// The microseconds that Docker gives a health check by default.
pub const READY_TIMEOUT: u64 = 30_000_000;

/// How the nodes of a role are deployed.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Service {
    /// The environment variables of its nodes. They override the `variables` of the file, and a value may use those. `$$` is a
    /// dollar sign. Without it, its nodes have only the variables of the file.
    #[schemars(extend("examples" = [{"DATABASE": "postgres://db"}]))]
    pub variables: BTreeMap<String, String>,
    /// The environment variables that its nodes do not get, even if the image, the file or Seaworthy sets them. $HOME then comes
    /// from /etc/passwd. By default, there are none.
    #[schemars(extend("examples" = [["DEBUG"]]))]
    pub unset_variables: Vec<String>,
    /// After which ends its nodes start again, as in a compose file: `no`, `always`, `unless-stopped`, `on-failure` or
    /// `on-failure:N`. With `no` and `on-failure`, a node that exits with 0 stays ended. Without it, `supervised` decides.
    #[schemars(with = "String", extend("format" = "restart-policy", "examples" = ["on-failure:3"]))]
    pub restart: Option<RestartPolicy>,
    /// Whether a supervisor starts its nodes again after an exit. `true` means `restart = "always"`. Unlike the key of the file, it
    /// also allows an uncaught exception or a panic during a fault. The default is the `supervised` of the file.
    #[schemars(example = true)]
    pub supervised: Option<bool>,
    /// The faults that its nodes never get, besides those of the whole file. `network` stands for all faults of their links.
    /// Without it, they get all faults that the file allows.
    #[schemars(extend("examples" = [["kill", "crash", "network"]]))]
    pub unsupported_faults: Vec<String>,
    /// The command that exits with 0 once a node of this role is ready. An empty list means none. The default is the
    /// `ready` of the file, except for a job.
    #[schemars(extend("examples" = ["pg_isready"]))]
    pub ready: Option<CommandLine>,
    /// The time after which its command `ready` is killed, and counts as failed. The default is the `ready_timeout` of the file,
    /// or else the timeout of its image's health check.
    #[schemars(with = "String", extend("format" = "time", "examples" = ["5s"]))]
    pub ready_timeout: Option<u64>,
    /// The commands that run one after the other beside its first start, as in a compose file. A node counts as started once all
    /// have exited with 0. By default, there are none.
    #[schemars(extend("examples" = [[{"command": ["mkdir", "/bucket"], "user": "root"}]]))]
    pub post_start: Vec<Hook>,
    /// The roles that its first start waits for, each with the state that all its nodes must have reached. Without it, its nodes
    /// start at once.
    #[schemars(extend("examples" = [{"db": "ready", "migrate": "finished", "cache": "started"}]))]
    pub after: BTreeMap<String, Milestone>,
    /// Whether its command may end with 0. The node then never starts again. It implies `clients = false` and `state = false`.
    #[schemars(example = true)]
    pub job: bool,
    /// The command of an ordinary test suite, which runs inside its node. It must pass before the faults and after them, and is the
    /// load while they last. With `true`, the role's own command is the suite, and the role has no server. By default, it has none.
    #[schemars(extend("examples" = ["pytest tests/integration"]))]
    pub suite: Option<SuiteCommand>,
    /// Further names that resolve to its nodes, as `name` does. By default, there are none.
    #[schemars(extend("examples" = [["postgres"]]))]
    pub aliases: Vec<String>,
    /// The name that its nodes have for themselves. It resolves too. The default is n1, n2 and so on.
    #[schemars(extend("examples" = ["db1"]))]
    pub hostname: Option<String>,
    /// The address of its only node. A host that would have it gets another one. The default is 10.0.0.$ID.
    #[schemars(extend("examples" = ["10.20.20.2"]))]
    pub address: Option<Ipv4Addr>,
}

/// A command that runs inside a node.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Hook {
    /// A script for the shell, or a program with its arguments.
    #[schemars(extend("examples" = [["mkdir", "/bucket"]]))]
    pub command: CommandLine,
    /// It runs as this user. The default is the user of the role.
    #[schemars(length(min = 1), extend("examples" = ["root"]))]
    pub user: Option<String>,
    /// It begins in this directory. The default is that of the role.
    #[schemars(length(min = 1), extend("examples" = ["/app"]))]
    pub working_dir: Option<String>,
    /// Its environment variables, besides those of the role. No variable in a value is expanded.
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
    /// It runs beside the command of the role.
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
    /// Whether its nodes run a test suite.
    pub fn has_suite(&self) -> bool {
        !matches!(self.suite, None | Some(SuiteCommand::OfRole(false)))
    }

    /// Whether its own command is that suite.
    pub fn is_suite(&self) -> bool {
        matches!(self.suite, Some(SuiteCommand::OfRole(true)))
    }

    /// `None` if the role leaves it to the file.
    pub fn restart_policy(&self) -> Option<RestartPolicy> {
        self.restart.or((self.supervised == Some(true)).then_some(RestartPolicy::Always))
    }
}

/// How far a node has come in a run. Each includes those before it.
#[allow(missing_docs, reason = "with comments, the schema would not be a plain list of names")]
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Milestone {
    Started,
    Ready,
    Finished,
}

/// The name of the node at this position of its role, from 0: `db` if the role has one node, and otherwise `worker-1` and so on.
pub fn name_in_role(role: &str, position: u64, count: u64) -> String {
    if count == 1 { role.to_owned() } else { format!("{role}-{}", position + 1) }
}

impl Commands {
    /// The role of the host with this number; `None` for a client, for the operator, and in a file without roles.
    pub fn role_of_host(&self, host: u64) -> Option<&Role> {
        let mut last = 0;
        let role = self.roles.iter().find(|role| {
            last = role.count.map_or(host, |count| last + count);
            host <= last
        });
        role.filter(|_| host < HostId::OPERATOR.number())
    }

    /// The command that tells whether a node is ready. That of the whole file does not apply to a job.
    pub fn ready_of<'a>(&'a self, role: Option<&'a Role>) -> Option<&'a CommandLine> {
        let of_file = self.ready.as_ref().filter(|_| !role.is_some_and(|role| role.service.job));
        role.and_then(|role| role.service.ready.as_ref())
            .or(of_file)
            .filter(|line| !matches!(line, CommandLine::Arguments(words) if words.is_empty()))
    }

    /// Whether each node states the mark [`READY`](super::READY). One without such a command does so when it starts.
    pub fn shows_readiness(&self) -> bool {
        self.ready.is_some()
            || self
                .roles
                .iter()
                .map(|role| &role.service)
                .any(|it| it.ready.is_some() || !it.after.is_empty() || !it.post_start.is_empty())
    }

    /// The volumes of a role that more than one node may mount.
    pub fn shared_volumes<'a>(&self, role: &'a Role) -> Vec<&'a str> {
        fn volumes(role: &Role) -> impl Iterator<Item = &str> {
            let mounts = role.container.mounts.iter().flatten();
            mounts.filter(|mount| !mount.per_node).filter_map(|mount| mount.volume.as_deref())
        }
        let users = |name: &str| self.roles.iter().filter(|it| volumes(it).any(|own| own == name)).count();
        volumes(role).filter(|name| role.count != Some(1) || 1 < users(name)).collect()
    }

    /// Whether its roles are services, each with its own number of nodes.
    pub fn is_application(&self) -> bool {
        !self.roles.is_empty() && self.roles.iter().all(|role| role.count.is_some())
    }

    /// Whether the exit code 0 of this role means that its program has passed.
    pub fn can_pass(&self, role: Option<&Role>) -> bool {
        let is_awaited = |role: &Role| {
            self.roles.iter().any(|other| other.service.after.get(&role.name) == Some(&Milestone::Finished))
        };
        self.tests_itself()
            && role.is_none_or(|role| match role.service.job {
                true => !is_awaited(role),
                false => role.service.restart_policy().is_none(),
            })
    }
}
