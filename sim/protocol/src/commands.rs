//! The keys of a system file that the host of Linux programs carries out, and the way in which it gets them.
//!
//! The comment of a key is its description in the schema of system files, and its example is the remedy for a mistake.

mod command_line;
pub mod containers;
mod restart_policy;
mod setting_value;
pub mod services;

pub use command_line::CommandLine;
pub use restart_policy::RestartPolicy;
pub use setting_value::SettingValue;

use crate::requests::{Connection, Task};
use containers::Container;
use schemars::JsonSchema;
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

/// The fault point at which a host stalls threads. `unsupported_faults` can name it.
pub const STALL: &str = "stall";

/// The fault point that holds up a thread only until the other threads have done some work.
pub const SHORT_STALL: &str = "short_stall";

/// The fault points of the host itself.
pub const STALL_POINTS: [&str; 2] = [STALL, SHORT_STALL];

/// The mark of a node on which the command `ready` has succeeded.
pub const READY: &str = "the command `ready` has succeeded";

/// What the simulator demands of the name of an assertion or a mark.
pub const NAME_RULE: &str = "a name is one line of 1 to 100 bytes";

/// Whether a name keeps the [`NAME_RULE`].
pub fn is_name(name: &str) -> bool {
    (1..=100).contains(&name.len()) && !name.contains(char::is_control)
}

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

    /// The command that runs a node, at its first start and at each restart. The node's disk is /data. The command has the
    /// environment variables $ID, $IP, $IDS, $IPS and $ROLE. A list is a program with its arguments, and needs no shell. Without it,
    /// `entrypoint` and `command` run, or each role must say how its nodes start.
    #[schemars(extend("examples" = ["my-server --dir /data --listen $IP"]))]
    pub start: Option<CommandLine>,
    /// The command that prepares a blank disk, before `start`. All that it writes is durable at once. Without it, the disk begins
    /// empty.
    #[schemars(length(min = 1), extend("examples" = ["cp server.conf /data"]))]
    pub install: Option<String>,
    /// Groups of nodes with the same job, in the order of their numbers. All but the last need a `count`. The name of a role
    /// resolves to its nodes.
    #[schemars(length(min = 1))]
    #[schemars(extend("examples" = [[{"name": "proxy", "count": 1, "start": "my-proxy"}, {"name": "server", "clients": false}]]))]
    pub roles: Vec<Role>,
    /// The environment variables of all commands. A value may use $PWD, $PATH and the other variables that Seaworthy sets.
    #[schemars(extend("examples" = [{"PATH": "$PWD/bin:$PATH"}]))]
    pub variables: BTreeMap<String, String>,
    /// Environment variables whose values vary between runs, such as a limit that is tiny in some. Each random scenario draws one
    /// value of each list for all its hosts. The first value is the default.
    #[schemars(extend("additionalProperties" = {"type": "array", "minItems": 1, "items": {"type": ["string", "integer", "boolean"]}}))]
    #[schemars(extend("examples" = [{"SNAPSHOT_COUNT": [100_000, 10]}]))]
    pub settings: BTreeMap<String, Vec<SettingValue>>,
    /// The files and the user of each host.
    #[serde(flatten)]
    pub container: Container,
    /// The number of processors that the programs see. The default is 2.
    #[schemars(range(min = 1, max = 64), extend("examples" = [4]))]
    pub processors: Option<u32>,
    /// The day on which each run begins, from 1971 to 2099. Choose one on which your certificates are valid. The run begins at
    /// 23:00 UTC, so that a certificate issued on that day is valid already. Without it, a run begins on 2030-07-23 at 01:20 UTC.
    #[schemars(with = "String", extend("format" = "date", "examples" = ["2027-01-31"]))]
    pub date: Option<u64>,
    /// The soft and the hard limit on the open file descriptors of a process. If a call fails at this limit, the report names this
    /// key. By default, the soft limit is 4,096 and the hard limit is 65,536.
    #[schemars(range(min = 16, max = 1_048_576), extend("examples" = [100_000]))]
    pub max_descriptors: Option<u64>,

    /// A command or a request for each type of operation. It has $IP and $ID of the node to ask, and the fields of the operation,
    /// such as $KEY and $VALUE. A command prints the answer. Its exit code 111 means refused. Any other failure has an unknown
    /// outcome, unless the client has sent no data: then it is refused too.
    #[schemars(extend("minProperties" = 1))]
    #[schemars(extend("examples" = [{"read": "my-client $IP get $KEY", "write": "my-client $IP set $KEY $VALUE"}]))]
    pub operations: BTreeMap<String, Task>,
    /// The settings that all requests share. Requests do not support TLS.
    #[schemars(extend("examples" = [{"port": 8080, "refused": [503]}]))]
    pub connection: Connection,
    /// The command of a long-running client, which reads one operation per line of JSON and answers with one line. Without it,
    /// clients use `operations`. A file cannot have both.
    #[schemars(length(min = 1), extend("examples" = ["python3 client.py"]))]
    pub client: Option<String>,
    /// The time limit of an operation. After it, the operation's command or the `client` is killed, or the request is abandoned.
    /// The `wait_ms` of an operation is added to it. The default is twice `election_timeout_max`, and at least 1s. If you set it,
    /// clients wait that long for an answer, even if the timeouts of a scenario's `workload` are shorter.
    #[schemars(with = "String", extend("format" = "time", "examples" = ["5s"]))]
    pub client_timeout: Option<u64>,
    /// The consistency model by which the system is judged. With `none`, no answer is judged. Operations with names of your own
    /// imply it, unless the file has `write` or `cas`. With clients and without workloads, the default is `linearizability`.
    #[schemars(extend("examples" = ["convergence"]))]
    pub guarantee: Option<Guarantee>,

    /// Named commands or requests that the operator runs at random times, such as a compaction. Each has $IP and $ID of the chosen
    /// node. If one fails, the trace says so, and the run goes on.
    #[schemars(extend("examples" = [{"compact": "my-client $IP compact"}]))]
    pub operator_commands: BTreeMap<String, Task>,
    /// The command that the operator runs for each running member once the faults have ended, such as a repair. It has $IP and $ID
    /// of that node, and is repeated until it exits with 0. Without it, the system must recover by itself.
    #[schemars(length(min = 1), extend("examples" = ["my-admin $IP rejoin"]))]
    pub after_faults: Option<String>,
    /// The commands for membership changes. Each has $NODE_ID and $NODE_IP of the node that joins or leaves, $ID and $IP of a
    /// member to ask, and $MEMBER_IDS and $MEMBER_IPS of the other members. It is repeated until it exits with 0. Without it, the
    /// membership never changes.
    #[schemars(extend("examples" = [{"add": "my-admin $IP add $NODE_IP", "remove": "my-admin $IP remove $NODE_IP"}]))]
    pub members: Option<Members>,

    /// A command that runs on each node after its start, until it exits with 0. The faults of random scenarios wait until
    /// it has done so on all nodes, except in a few runs that test the first start. Without it, they wait for the nodes to answer.
    #[schemars(extend("examples" = ["my-client $IP status | grep -q 'members: 3'"]))]
    pub ready: Option<CommandLine>,
    /// The time after which the command `ready` is killed, and counts as failed. The default is the timeout of the image's health
    /// check. Without either, the limit grows from `client_timeout` to 30s.
    #[schemars(with = "String", extend("format" = "time", "examples" = ["5s"]))]
    pub ready_timeout: Option<u64>,
    /// A command or a request that tells whether a node is the leader, so that faults can aim at it. It runs on each node from time
    /// to time. The exit code 0, or the answer true, means that the node leads. Without it, such faults hit the last node that has
    /// answered an update.
    #[schemars(extend("examples" = ["my-client $IP status | grep -q leader"]))]
    pub leads: Option<Task>,
    /// A command that runs on each node from time to time, and prints the state that must become equal on all nodes. The guarantee
    /// `convergence` requires it, and no other allows it. It has no default.
    #[schemars(length(min = 1), extend("examples" = ["my-client $IP list | sort"]))]
    pub value: Option<String>,
    /// A folder of test commands, or of templates with them, as a node sees it. They run inside the node, which is never killed, and
    /// fail by their exit codes. "" means none. The default is /opt/antithesis/test/v1 with `root` or `mounts`, and else none.
    #[schemars(extend("examples" = ["tests"]))]
    pub tests: Option<String>,
    /// Properties of your own. Each `check` runs on each node from time to time. The exit code 0 means true, 1 means false, and any
    /// other changes nothing.
    #[schemars(extend("examples" = [[{"name": "it is ready", "holds": "eventually", "check": "test -e /run/ready"}]]))]
    pub properties: Vec<Property>,
    /// Assertions about logs: a table from the name of an assertion to a text that no line of a node's stdout, stderr or
    /// `log_files` may contain. In the text, `*` matches any characters, and every other character matches itself.
    #[schemars(extend("additionalProperties" = {"type": "string", "minLength": 1}))]
    #[schemars(extend("examples" = [{"no_damage": "checksum of * is wrong"}]))]
    pub forbidden_lines: BTreeMap<String, String>,
    /// The paths of the log files, in which `forbidden_lines` are searched and whose lines a sweep lists. `*` stands for any text. The
    /// default is *.log.
    #[schemars(inner(length(min = 1)), extend("examples" = [["/data/logs/*"]]))]
    pub log_files: Option<Vec<String>>,

    /// The names of rare but legal ways to start a node, such as with a tiny cache. $FAULT_POINTS lists those that the simulator
    /// has chosen for this start.
    #[schemars(extend("items" = {"type": "string", "format": "word"}, "examples" = [["small_cache"]]))]
    pub fault_points: Vec<String>,
    /// The faults that the system does not claim to survive. No run has them.
    #[schemars(extend("examples" = [["corrupt_disk"]]))]
    pub unsupported_faults: Vec<String>,
}

/// A group of nodes with the same job.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct Role {
    /// The name of the role, which its nodes get in $ROLE.
    #[schemars(length(min = 1))]
    pub name: String,
    /// The number of nodes with this role. Without it, the role takes all remaining nodes, which only the last role may do.
    #[schemars(range(min = 1, max = 15))]
    pub count: Option<u64>,
    /// Whether its nodes keep their disks. With `false`, each start has a blank disk. The default is `true`.
    #[schemars(extend("examples" = [false]))]
    pub disk: Option<bool>,
    /// Whether its nodes hold a copy of the replicated state. With `false`, they need not converge. The default is `true`.
    #[schemars(extend("examples" = [false]))]
    pub state: Option<bool>,
    /// Whether clients send operations to its nodes. The default is `true`.
    #[schemars(extend("examples" = [false]))]
    pub clients: Option<bool>,
    /// Its files and its user.
    #[serde(flatten)]
    pub container: Container,
    /// Its folder of test commands, or "" for none. The default is the `tests` of the file.
    #[schemars(extend("examples" = ["tests"]))]
    pub tests: Option<String>,
    /// The command that runs a node of this role. The default is the `start` of the file.
    #[schemars(extend("examples" = ["my-proxy"]))]
    pub start: Option<CommandLine>,
    /// The command that prepares a blank disk of this role. The default is the `install` of the file.
    #[schemars(length(min = 1))]
    #[schemars(extend("examples" = ["cp proxy.conf /data"]))]
    pub install: Option<String>,
    #[allow(missing_docs, reason = "its keys have their own")]
    #[serde(flatten)]
    pub service: services::Service,
}

/// The commands for the steps of a change of the members.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct Members {
    /// The command that announces a new node, before that node starts. Without it, this step is skipped.
    #[schemars(length(min = 1))]
    pub add: Option<String>,
    /// The command that makes a new node a full member, after that node has started. Without it, this step is skipped.
    #[schemars(length(min = 1))]
    #[schemars(extend("examples" = ["my-admin $IP promote $NODE_IP"]))]
    pub promote: Option<String>,
    /// The command that removes a node from the cluster. The node is then killed, and its disk is erased.
    #[schemars(length(min = 1))]
    pub remove: String,
}

/// A property that a command checks.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct Property {
    /// The name of the property in reports.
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

    /// Those of [`STALL_POINTS`] that are not ruled out, by the file or by this role. `stall` rules out both.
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
    /// Whether it counts as false until its check succeeds.
    pub fn is_eventual(&self) -> bool {
        self.holds.starts_with("eventually")
    }
}
