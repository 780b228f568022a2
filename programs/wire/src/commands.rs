//! The system file keys that the Linux host acts on, and how they are passed to it.
//!
//! Each key's doc comment becomes its description in the system file schema, and its example is suggested when the key
//! is used incorrectly.

mod command_line;
pub mod containers;
pub mod memory_size;
mod setting_value;
pub mod services;

pub use command_line::CommandLine;
pub use setting_value::SettingValue;

use crate::requests::{Connection, Task};
use containers::Container;
use schemars::JsonSchema;
use seaworthy_terms::STALL_POINTS;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::PathBuf;

/// The variable in which a host gets the [`Commands`] as JSON, or the absolute path of a temporary file with that. So an edit of the
/// system file does not reach a sweep that has begun.
pub const COMMANDS_VARIABLE: &str = "SEAWORTHY_HOST_COMMANDS";

/// The variable in which the first process gets its output for `hello`. It adds the command that starts a host.
pub const HELLO_VARIABLE: &str = "SEAWORTHY_HOST_HELLO";

/// With this variable, each system call is a line of the log.
pub const TRACE_VARIABLE: &str = "SEAWORTHY_TRACE_CALLS";

/// The mark of a node on which the command `ready` has succeeded.
pub const READY: &str = "the command `ready` has succeeded";

/// The part of a system file that a host needs. Times are microseconds.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Commands {
    /// The real folder of the file, in which each command starts.
    #[schemars(skip)]
    pub folder: PathBuf,
    /// The `name` of the file, with which the default name of each container begins.
    #[schemars(skip)]
    pub project: String,
    /// The real path of the file.
    #[schemars(skip)]
    pub path: String,
    /// The file with the [`PackedInputs`](crate::inputs::PackedInputs) that take the place of all real files.
    #[schemars(skip)]
    pub packed_inputs: Option<PathBuf>,
    /// Whether the file has `workloads`.
    #[schemars(skip)]
    pub has_workloads: bool,

    /// The command that starts a node, both the first time and on every restart. The node's disk is mounted at /data, and the
    /// command can use $ID, $IP, $IDS, $IPS and $ROLE. To run a program without a shell, give a list of the program and its
    /// arguments. By default, nodes run `entrypoint` and `command`. If there is nothing to run at the top level, each role must
    /// say how its nodes start.
    #[schemars(extend("examples" = ["my-server --dir /data --listen $IP"]))]
    pub start: Option<CommandLine>,
    /// A command that prepares a blank disk before `start` runs. Everything that it writes is immediately durable. By default, the
    /// disk starts out empty.
    #[schemars(length(min = 1), extend("examples" = ["cp server.conf /data"]))]
    pub install: Option<String>,
    /// Groups of nodes that do the same job. Nodes are numbered in the order of the roles, and every role except the last needs a
    /// `count`. Programs can use a role's name as a hostname, which resolves to the addresses of the role's nodes.
    #[schemars(length(min = 1))]
    #[schemars(extend("examples" = [[{"name": "proxy", "count": 1, "start": "my-proxy"}, {"name": "server", "clients": false}]]))]
    pub roles: Vec<Role>,
    /// Environment variables to set for all commands. Values can refer to $PWD, $PATH and the other variables that Seaworthy sets.
    #[schemars(extend("examples" = [{"PATH": "$PWD/bin:$PATH"}]))]
    pub variables: BTreeMap<String, String>,
    /// Environment variables that vary from run to run, for example to make a limit tiny in some runs. Each random scenario picks
    /// one value from each list, and uses it on all hosts. The first value is the default.
    #[schemars(extend("additionalProperties" = {"type": "array", "minItems": 1, "items": {"type": ["string", "integer", "boolean"]}}))]
    #[schemars(extend("examples" = [{"SNAPSHOT_COUNT": [100_000, 10]}]))]
    pub settings: BTreeMap<String, Vec<SettingValue>>,
    /// The files and the user of each host.
    #[serde(flatten)]
    pub container: Container,
    /// The number of processors that the programs see. The default is 2.
    #[schemars(range(min = 1, max = 64), extend("examples" = [4]))]
    pub processors: Option<u32>,
    /// The date on which every run begins, from 1971 to 2099. Choose one on which your certificates are valid. Runs begin at 23:00
    /// UTC, so a certificate issued that day is already valid. By default, runs begin on 2030-07-23 at 01:20 UTC.
    #[schemars(with = "String", extend("format" = "date", "examples" = ["2027-01-31"]))]
    pub date: Option<u64>,
    /// The soft and hard limit on a process's open file descriptors. If a call fails because of this limit, the report mentions
    /// this key. By default, the soft limit is 4,096 and the hard limit is 65,536.
    #[schemars(range(min = 16, max = 1_048_576), extend("examples" = [100_000]))]
    pub max_descriptors: Option<u64>,

    /// A command or a request for each type of operation. It can use $IP and $ID for the node to contact, and the operation's
    /// fields, such as $KEY and $VALUE. A command prints the answer, or exits with 111 if the operation was refused. If a command
    /// fails in any other way, the outcome is unknown. The exception is a command that fails without sending any data, which also
    /// counts as refused.
    #[schemars(extend("minProperties" = 1))]
    #[schemars(extend("examples" = [{"read": "my-client $IP get $KEY", "write": "my-client $IP set $KEY $VALUE"}]))]
    pub operations: BTreeMap<String, Task>,
    /// Settings that apply to all requests. Note that requests do not support TLS.
    #[schemars(extend("examples" = [{"port": 8080, "refused": [503]}]))]
    pub connection: Connection,
    /// A command that starts a long-running client, which reads one JSON operation per line and prints one line in response. By
    /// default, clients use `operations` instead. You cannot set both.
    #[schemars(length(min = 1), extend("examples" = ["python3 client.py"]))]
    pub client: Option<String>,
    /// The time limit for an operation. If the operation has a `wait_ms`, as a `take` does, that time is added to the limit. When
    /// the time is up, Seaworthy kills the operation's command or the `client`, or abandons the request. The default is twice
    /// `election_timeout_max`, and at least 1s. If you set this key, it overrides any shorter timeouts in the scenario's
    /// `workload`.
    #[schemars(with = "String", extend("format" = "time", "examples" = ["5s"]))]
    pub client_timeout: Option<u64>,
    /// The consistency model to check the system against. With `none`, Seaworthy does not check the answers. For a file with
    /// clients but no workloads, the default is `linearizability`. However, if the file defines operations with custom names, and
    /// neither `write` nor `cas`, the default is `none`.
    #[schemars(extend("examples" = ["convergence"]))]
    pub guarantee: Option<Guarantee>,

    /// Named commands or requests that the operator runs at random times, for example to trigger a compaction. They can use $IP
    /// and $ID for the chosen node. If one fails, Seaworthy notes it in the trace and continues the run.
    #[schemars(extend("examples" = [{"compact": "my-client $IP compact"}]))]
    pub operator_commands: BTreeMap<String, Task>,
    /// A command that the operator runs for every running member once the faults end, for example to repair it. It can use $IP and
    /// $ID for that node, and is retried until it exits with 0. By default, the system must recover by itself.
    #[schemars(length(min = 1), extend("examples" = ["my-admin $IP rejoin"]))]
    pub after_faults: Option<String>,
    /// The commands that change the membership. They can use $NODE_ID and $NODE_IP for the node that is joining or leaving, $ID
    /// and $IP for a member to contact, and $MEMBER_IDS and $MEMBER_IPS for the other members. Each command is retried until it
    /// exits with 0. By default, the membership never changes.
    #[schemars(extend("examples" = [{"add": "my-admin $IP add $NODE_IP", "remove": "my-admin $IP remove $NODE_IP"}]))]
    pub members: Option<Members>,

    /// A readiness check, which runs on each node after it starts, and is retried until it exits with 0. Random scenarios hold
    /// off their faults until all nodes are ready, except in a few runs that test the first start. By default, there is no check,
    /// and the faults wait until the nodes answer clients.
    #[schemars(extend("examples" = ["my-client $IP status | grep -q 'members: 3'"]))]
    pub ready: Option<CommandLine>,
    /// How long the `ready` command may run before it is killed and counts as failed. The default is the timeout of the image's
    /// health check. If neither is set, the limit starts at `client_timeout`, and doubles after each timeout, up to 30s.
    #[schemars(with = "String", extend("format" = "time", "examples" = ["5s"]))]
    pub ready_timeout: Option<u64>,
    /// A command or a request that checks whether a node is the leader, so that faults can target it. Seaworthy runs it
    /// periodically on every node, and treats exit code 0 or the answer true as a yes. By default, faults that target the leader
    /// hit the node that most recently answered an update.
    #[schemars(extend("examples" = ["my-client $IP status | grep -q leader"]))]
    pub leads: Option<Task>,
    /// A command that prints the state that all nodes must converge on. Seaworthy runs it periodically on every node. It is
    /// required with the `convergence` guarantee, and not allowed with any other. There is no default.
    #[schemars(length(min = 1), extend("examples" = ["my-client $IP list | sort"]))]
    pub value: Option<String>,
    /// The folder that contains your test commands, as a path on the node. Each subfolder is a template: a set of commands that
    /// run together. The commands run inside the node, and report failure through their exit codes. Seaworthy never kills that
    /// node. Use "" to disable test commands. The default is /opt/antithesis/test/v1 if you set `root` or `mounts`, and no folder
    /// otherwise.
    #[schemars(extend("examples" = ["tests"]))]
    pub tests: Option<String>,
    /// Your own properties. Seaworthy runs each `check` periodically on every node. Exit code 0 means true, 1 means false, and any
    /// other code leaves the result unchanged.
    #[schemars(extend("examples" = [[{"name": "it is ready", "holds": "eventually", "check": "test -e /run/ready"}]]))]
    pub properties: Vec<Property>,
    /// Text that must never be logged, as a table that maps an assertion name to a pattern. The assertion fails if any line in a
    /// node's stdout, stderr or `log_files` contains the pattern. In a pattern, `*` matches any text, and every other character
    /// matches itself.
    #[schemars(extend("additionalProperties" = {"type": "string", "minLength": 1}))]
    #[schemars(extend("examples" = [{"no_damage": "checksum of * is wrong"}]))]
    pub forbidden_lines: BTreeMap<String, String>,
    /// The paths of your log files. Seaworthy searches them for `forbidden_lines`, and includes their lines when a sweep lists
    /// what was logged. `*` matches any text. The default is *.log.
    #[schemars(inner(length(min = 1)), extend("examples" = [["/data/logs/*"]]))]
    pub log_files: Option<Vec<String>>,

    /// Names for unusual but valid ways to start a node, such as with a tiny cache. $FAULT_POINTS lists the ones that the
    /// simulator chose for the current start.
    #[schemars(extend("items" = {"type": "string", "format": "word"}, "examples" = [["small_cache"]]))]
    pub fault_points: Vec<String>,
    /// The faults that the system is not designed to survive. Seaworthy never injects them.
    #[schemars(extend("examples" = [["corrupt_disk"]]))]
    pub unsupported_faults: Vec<String>,
}

/// A group of nodes that do the same job.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct Role {
    /// The role's name, which its nodes can read from $ROLE.
    #[schemars(length(min = 1))]
    pub name: String,
    /// The number of nodes with this role. Only the last role may omit this key. By default, that role gets all the remaining
    /// nodes.
    #[schemars(range(min = 1, max = 15))]
    pub count: Option<u64>,
    /// Whether the role's nodes keep their disks across restarts. With `false`, they always start with a blank disk. The default
    /// is `true`.
    #[schemars(extend("examples" = [false]))]
    pub disk: Option<bool>,
    /// Whether the role's nodes hold a copy of the replicated state. With `false`, they do not need to converge. The default is
    /// `true`.
    #[schemars(extend("examples" = [false]))]
    pub state: Option<bool>,
    /// Whether clients send operations to the role's nodes. The default is `true`.
    #[schemars(extend("examples" = [false]))]
    pub clients: Option<bool>,
    /// The files that the role's processes see, and the user that they run as.
    #[serde(flatten)]
    pub container: Container,
    /// The folder that contains the role's test commands, or "" for none. The default is the top-level `tests`.
    #[schemars(extend("examples" = ["tests"]))]
    pub tests: Option<String>,
    /// The command that starts a node with this role. The default is the top-level `start`.
    #[schemars(extend("examples" = ["my-proxy"]))]
    pub start: Option<CommandLine>,
    /// The command that prepares a blank disk for this role. The default is the top-level `install`.
    #[schemars(length(min = 1))]
    #[schemars(extend("examples" = ["cp proxy.conf /data"]))]
    pub install: Option<String>,
    #[allow(missing_docs, reason = "its keys have their own")]
    #[serde(flatten)]
    pub service: services::Service,
}

/// The command for each step of a membership change.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct Members {
    /// The command that announces a new node before the node starts. By default, this step is skipped.
    #[schemars(length(min = 1))]
    pub add: Option<String>,
    /// The command that makes a new node a full member after the node has started. By default, this step is skipped.
    #[schemars(length(min = 1))]
    #[schemars(extend("examples" = ["my-admin $IP promote $NODE_IP"]))]
    pub promote: Option<String>,
    /// The command that removes a node from the cluster. Seaworthy then kills the node and erases its disk.
    #[schemars(length(min = 1))]
    pub remove: String,
}

/// A property that a command checks.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct Property {
    /// The name to show for the property in reports.
    #[schemars(length(min = 1))]
    pub name: String,
    /// When the property must be true.
    #[schemars(extend("enum" = ["always", "eventually", "eventually_always", "at_end"]))]
    pub holds: String,
    /// The command that checks the property on one node.
    #[schemars(length(min = 1))]
    pub check: String,
}

/// What a system without workloads promises.
#[allow(missing_docs, reason = "with comments, the schema would not be a plain list of names")]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Guarantee {
    Linearizability,
    Convergence,
    None,
}

impl Commands {
    /// Whether the file says how to ask a node.
    pub fn has_clients(&self) -> bool {
        self.client.is_some() || !self.operations.is_empty()
    }

    /// The names of the variables that the file gives to all commands.
    pub fn declared_variables(&self) -> impl Iterator<Item = &String> {
        self.variables.keys().chain(self.settings.keys())
    }

    /// The [`STALL_POINTS`] that neither the file nor this role rules out. Ruling out `stall` disables both.
    pub fn stall_points(&self, role: Option<&Role>) -> &'static [&'static str] {
        let of_role = role.map_or(&[][..], |role| &role.service.unsupported_faults);
        let is_allowed =
            |point: &&&str| !self.unsupported_faults.iter().chain(of_role).any(|name| name == **point);
        &STALL_POINTS[..STALL_POINTS.iter().take_while(is_allowed).count()]
    }

    /// Whether the names of the operations mean nothing to the simulator.
    pub fn has_own_operations(&self) -> bool {
        !self.has_workloads && matches!(self.guarantee, Some(Guarantee::Convergence | Guarantee::None))
    }

    /// Whether the exit code of `start` can be the result of the test.
    pub fn tests_itself(&self) -> bool {
        self.guarantee.is_none() && !self.has_workloads
    }
}

impl Property {
    /// Whether the property counts as false until its check succeeds.
    pub fn is_eventual(&self) -> bool {
        self.holds.starts_with("eventually")
    }
}
