//! The system file keys that the Linux host acts on, and how they are passed to it.
//!
//! Each key's doc comment becomes its description in the system file schema, and its example is suggested when the key
//! is used incorrectly. The manual's table of keys shows the first paragraph, and the others follow below the table.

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
use seaworthy_shared_types::STALL_POINTS;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::PathBuf;

/// The environment variable that passes the [`Commands`] to a host, as JSON or as the absolute path of a temporary JSON
/// file. The host never reads the system file, so editing it does not affect a sweep in progress.
pub const COMMANDS_VARIABLE: &str = "SEAWORTHY_HOST_COMMANDS";

/// The environment variable that gives the first process its answer to `hello`. That process adds the command that
/// starts a host.
pub const HELLO_VARIABLE: &str = "SEAWORTHY_HOST_HELLO";

/// If this environment variable is set, the host logs every system call.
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
    ///
    /// A string runs in `/bin/sh`, which an image must then contain. The node ends when the script exits with a nonzero code, or
    /// when the node's last process exits, so a server may daemonize. Until then, any single process may exit or be killed, but
    /// must not crash. The stop signal goes to every process that the script launched.
    ///
    /// A list runs directly, and its variables are not expanded. With a list or an entrypoint, the node behaves like a container:
    /// only its first process receives the stop signal, and the node ends when that process exits.
    ///
    /// A file with only `name` and `start` describes a program that tests itself, and a run passes when the program exits with 0.
    /// Faults may still kill and restart it. A run in which it never finishes checks nothing, so look for the mark `the program
    /// has finished`, or require it to finish with an `eventually` entry in `properties`.
    ///
    /// If all threads of such a program wait and nothing can wake them, the run violates `no_panic.deadlock`, and the report
    /// shows their stacks. Waiting for a timer, a client or SIGTERM is not a deadlock. Seaworthy does not look for deadlocks if
    /// the file sets `properties`, `leads` or `value`, before `ready` has succeeded, or on a node with test commands, because
    /// those commands could wake the program. In an application, it looks for them only in jobs.
    #[schemars(extend("examples" = ["my-server --dir /data --listen $IP"]))]
    pub start: Option<CommandLine>,
    /// A command that prepares a blank disk before `start` runs. Everything that it writes is immediately durable. By default, the
    /// disk starts out empty.
    #[schemars(length(min = 1), extend("examples" = ["cp server.conf /data"]))]
    pub install: Option<String>,
    /// Groups of nodes that do the same job. Nodes are numbered in the order of the roles, and every role except the last needs a
    /// `count`. Programs can use a role's name as a hostname, which resolves to the addresses of the role's nodes.
    ///
    /// If every role has a `count`, the file describes an application, and each role is a service. An application can have up to
    /// 15 nodes. Reports, pages and `--on` call them `db` or `api-2`, whereas scenarios, JSON and `--trace` use `n1`, `n2` and so
    /// on. The report shows which is which.
    ///
    /// A service's `name`, `aliases` and `hostname` resolve to all its nodes, and `api-2` to one of them. `n2` is node 2, unless
    /// a service uses that name. In an application named `shop`, Compose's names also work: `shop-api-1`, and any name followed
    /// by `.shop_default`. Every host has a name server at 127.0.0.11, which network faults do not affect. It answers A and PTR
    /// queries over UDP, and shuffles the addresses in each answer. A query over TCP makes the run undecided.
    ///
    /// In an application, the `container_dns` host fault is enabled by default, and makes names follow Docker's rules. A name
    /// resolves to those of its nodes that are running, even if they are paused, cut off or not ready, and is NXDOMAIN if none
    /// is. Nodes that start at the same instant can resolve each other, but use `after` or a retry instead of relying on that. A
    /// service with neither `restart` nor `job` still resolves after it exits with 0, because it may have left a daemon running.
    /// A reverse lookup returns a name such as `shop-api-1.shop_default`, and `/etc/hosts` lists only the node itself. `n1`, `n2`
    /// and so on always resolve.
    ///
    /// Without `container_dns`, names also resolve while their nodes are down, and a reverse lookup returns the hostname.
    /// `/etc/hosts` then lists every name, except that an application omits Compose's names and those that several nodes share.
    #[schemars(length(min = 1))]
    #[schemars(extend("examples" = [[{"name": "proxy", "count": 1, "start": "my-proxy"}, {"name": "server", "clients": false}]]))]
    pub roles: Vec<Role>,
    /// Environment variables to set for all commands. Values can refer to $PWD, $PATH and the other variables that Seaworthy sets.
    #[schemars(extend("examples" = [{"PATH": "$PWD/bin:$PATH"}]))]
    pub variables: BTreeMap<String, String>,
    /// Environment variables that vary from run to run, for example to make a limit tiny in some runs. Each random scenario picks
    /// one value from each list, and uses it on all hosts. The first value is the default.
    ///
    /// `variables` can refer to a setting, and Seaworthy warns you if a role's `variables` or a `start` command overwrites one. A
    /// run keeps its values across restarts. A scenario stores them as `"settings": {"SNAPSHOT_COUNT": "10"}`.
    ///
    /// A sweep tries up to six combinations in its first dozen or so runs, and six more in every 100 runs. It lists the values
    /// and pairs that it did not reach as not tested, together with the combinations of undecided runs. With more than eight
    /// settings, it leaves the search for the ones that a failure needs to `shrink`.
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
    ///
    /// A failed command that sent no data still has an unknown outcome if another process could send its request: one that the
    /// command left running, or a `subscribe` on the same host. Exit codes 126 and 127 end the run with an error.
    ///
    /// Fields are never run as shell code. If one contains whitespace, a wildcard or a backslash, the shell does not split words
    /// or expand wildcards for that operation. A `transaction` is exempt, so that it can split $ACCESSES, which contains lines
    /// such as `append list1 7` and `read list2`. It prints one line per read, with spaces between the values.
    ///
    /// For yes, a command prints `true` or 1, or `OK` for a lock. For no, it prints `false` or 0, or nothing for a lock. If
    /// `confirm` needs a receipt, `take` can store it in /run, in a file named after the value.
    ///
    /// `subscribe` prints `POSITION VALUE` as each entry arrives, or only `POSITION` for a tombstone. `trimmed POSITION` gives
    /// the lowest position that is still available. The command runs until it exits, prints `trimmed`, or its client subscribes
    /// again. It writes to a small pipe, so it blocks when the simulated subscriber falls behind.
    ///
    /// Without `workloads`, an operation can have any name, such as `order`. Clients run it repeatedly against every node except
    /// jobs and roles with `clients = false`, and only your assertions and `properties` check the result. Operations run on the
    /// clients' hosts, so they see only the top-level `variables`. The names `write` and `cas` make Seaworthy check the system as
    /// a register. So does `read`, if it is the only operation or another one looks like a misspelled `write`. Set `guarantee =
    /// "none"` if these names mean something else.
    #[schemars(extend("minProperties" = 1))]
    #[schemars(extend("examples" = [{"read": "my-client $IP get $KEY", "write": "my-client $IP set $KEY $VALUE"}]))]
    pub operations: BTreeMap<String, Task>,
    /// Settings that apply to all requests. Note that requests do not support TLS.
    ///
    /// A request can use its operation's fields, $ID, $IP, $IDS, $IPS, $BUGS and your `variables`. Operations can also use
    /// $CLIENT and $SEQUENCE, and a `take` can use $WAIT_SECONDS, which is at least 0.001. Seaworthy expands them itself: write
    /// `$KEY` or `${KEY}` for a value, `$base64(log/$KEY)` to encode a text, and `${$}` for a dollar sign. A dollar sign before a
    /// lowercase letter, as in `$set`, needs no escape. Values go into a `body` or a header unchanged, and a line break in a
    /// header ends the run with an error.
    ///
    /// A client keeps one idle connection per node, and opens a new one after a failure or a timeout, so it never reads a late
    /// reply. If the idle connection turns out to be dead, it resends a read, but not an update. It may retry a refused operation
    /// with the same $SEQUENCE, but never resends an update whose outcome is unknown.
    ///
    /// Reads follow up to five redirects to other nodes: Redis's `MOVED`, and the statuses 301, 302, 303, 307 and 308 with an
    /// absolute or relative `Location`. An update follows one only if `refused` lists its code. Only a `GET` follows a 303, and
    /// `leads` follows no redirect.
    ///
    /// Requests do not support HTTP/2, gRPC, compressed replies, cookies, answers in headers, RESP3, Redis Cluster's `ASK`, or
    /// PostgreSQL's `COPY` from or to the client. PostgreSQL logins must use `trust`, `password`, `md5` or `scram-sha-256`.
    /// Replies can be up to 64 MiB, and values must be UTF-8. A request cannot `subscribe`, or use part of an earlier reply, such
    /// as a receipt.
    #[schemars(extend("examples" = [{"port": 8080, "refused": [503]}]))]
    pub connection: Connection,
    /// A command that starts a long-running client, which reads one JSON operation per line and prints one line in response. By
    /// default, clients use `operations` instead. You cannot set both.
    ///
    /// The client receives every value as a string, and answers `null` or `""` if a read finds no value. Lines that do not begin
    /// with `{` go to the log, like stderr. Besides `answer`, a line can contain `marks`, `versions`, `facts` such as
    /// `[{"key":"revision 93","value":"b=7"}]`, and `assertions` such as `[{"name":"sorted","holds":false,"text":"2 before 1"}]`.
    ///
    /// For the log workload, the client implements `subscribe` and `receive` as in revision 3 of the server protocol. A restart
    /// of the client ends its subscription, and a later `confirm` of a message that it took before counts as refused.
    #[schemars(length(min = 1), extend("examples" = ["python3 client.py"]))]
    pub client: Option<String>,
    /// The time limit for an operation. If the operation has a `wait_ms`, as a `take` does, that time is added to the limit. When
    /// the time is up, Seaworthy kills the operation's command or the `client`, or abandons the request. The default is twice
    /// `election_timeout_max`, and at least 1s. If you set this key, it overrides any shorter timeouts in the scenario's
    /// `workload`.
    ///
    /// Without this key, clients give up at the scenario's timeouts: 600ms for an update, which random runs scale to your
    /// `timeouts`. Set it if slower answers matter, such as a lock that is granted after a long wait. After the last fault,
    /// clients need time to retry, so they wait at most the scenario's timeout plus an eighth of `liveness.within`.
    ///
    /// Seaworthy also kills a `leads`, `value` or `properties` command that takes longer than this limit.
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
    ///
    /// The operator waits until every node has started, and then runs the command for all members in parallel, from its own host.
    /// Repair a node's files in `start` instead. The command must also succeed when there is nothing to repair. The final reads
    /// wait for it, and the time to recover then starts over. If it never succeeds for a running node, the run violates
    /// `liveness.operators`.
    #[schemars(length(min = 1), extend("examples" = ["my-admin $IP rejoin"]))]
    pub after_faults: Option<String>,
    /// The commands that change the membership. They can use $NODE_ID and $NODE_IP for the node that is joining or leaving, $ID
    /// and $IP for a member to contact, and $MEMBER_IDS and $MEMBER_IPS for the other members. Each command is retried until it
    /// exits with 0. By default, the membership never changes.
    ///
    /// The operator sends each step to one member after another, from its own host. A step must exit with 0 within
    /// `client_timeout`, even if an earlier attempt already made the change. A new node starts on a blank disk, between `add` and
    /// `promote`. After a `wipe`, the operator removes the node and adds it again, unless the server declares
    /// `survives_lost_disk`. A node that exits while it is joining or leaving is restarted, and does not fail the run.
    ///
    /// The operator makes one change at a time, and reverses a change only once no request for it can still arrive. The cluster
    /// shrinks below the smallest of `cluster_sizes` only while a node is being replaced, and never from two members to one. A
    /// `wipe` does nothing during another change, or with fewer than three members.
    ///
    /// After the last fault, each step must succeed within `liveness.within`, or the run violates `liveness.operators`. Once per
    /// run, a joining node that is still stuck after half of that time is removed and added again. The run then lists the rule as
    /// not judged.
    #[schemars(extend("examples" = [{"add": "my-admin $IP add $NODE_IP", "remove": "my-admin $IP remove $NODE_IP"}]))]
    pub members: Option<Members>,

    /// A readiness check, which runs on each node after it starts, and is retried until it exits with 0. Random scenarios hold
    /// off their faults until all nodes are ready, except in a few runs that test the first start. By default, there is no check,
    /// and the faults wait until the nodes answer clients.
    ///
    /// A node with an image runs the image's health check, whose intervals and retries are ignored. `ready`
    /// replaces only its command, and `ready_timeout` only its timeout. `ready = []` disables it. If the check never succeeds on
    /// a node, the sweep warns you and shows how the command ended.
    #[schemars(extend("examples" = ["my-client $IP status | grep -q 'members: 3'"]))]
    pub ready: Option<CommandLine>,
    /// How long the `ready` command may run before it is killed and counts as failed. The default is the timeout of the image's
    /// health check. If neither is set, the limit starts at `client_timeout`, and doubles after each timeout, up to 30s.
    #[schemars(with = "String", extend("format" = "time", "examples" = ["5s"]))]
    pub ready_timeout: Option<u64>,
    /// A command or a request that checks whether a node is the leader, so that faults can target it. Seaworthy runs it
    /// periodically on every node, and treats exit code 0 or the answer true as a yes. By default, faults that target the leader
    /// hit the node that most recently answered an update.
    ///
    /// Seaworthy waits for `election_timeout_min`, and at least 250ms, between two runs of `ready`, `leads`, `value` or a
    /// property's `check`, so it can take that long to notice a change.
    ///
    /// With `host_shortcuts`, as in random scenarios, it waits eight times as long between two runs of `leads`, and also runs it
    /// 100ms before each action that targets the leader or a follower. The trace may then show a new leader late. The usual pace
    /// applies until the faults end if the scenario has `nemesis` or `wait_until`, and throughout if it has `expect`, changes the
    /// members, or the server declares `detects_damage`.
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
    ///
    /// The folder must contain the commands before the service starts. A command is an executable file, or a link to one, with a
    /// name of at most 100 bytes. It runs without arguments, with the same files, user and variables as the service's main
    /// process, which may sleep or exit with 0.
    ///
    /// Seaworthy stops with an error if a command is not executable or is nested too deeply, or if a program has no known
    /// prefix, because a check might otherwise be left out. Begin the names of other programs and folders with `helper_`. Documents,
    /// data, hidden files, editors' backups, and scripts that have no prefix and are not executable are ignored.
    ///
    /// A run uses one template, and reports call its commands `TEMPLATE/FILE`. Subfolders of the same name in several services
    /// form one template. If a template has no driver, its `anytime_` commands act as drivers. If it has none of those either,
    /// its `first_` command must signal a service's main process to begin testing, for example by creating a file.
    #[schemars(extend("examples" = ["tests"]))]
    pub tests: Option<String>,
    /// Your own properties. Seaworthy runs each `check` periodically on every node. Exit code 0 means true, 1 means false, and any
    /// other code leaves the result unchanged.
    #[schemars(extend("examples" = [[{"name": "it is ready", "holds": "eventually", "check": "test -e /run/ready"}]]))]
    pub properties: Vec<Property>,
    /// Text that must never be logged, as a table that maps an assertion name to a pattern. The assertion fails if any line in a
    /// node's stdout, stderr or `log_files` contains the pattern. In a pattern, `*` matches any text, and every other character
    /// matches itself.
    ///
    /// Seaworthy cannot see logs that are written through `mmap`. The verdict is `UNCHECKED` if a pattern looks like a regular
    /// expression, if the nodes write text only to other files, or if no node logs anything in a sweep of random scenarios.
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
    /// Whether the file defines clients that send operations to the nodes.
    pub fn has_clients(&self) -> bool {
        self.client.is_some() || !self.operations.is_empty()
    }

    /// The names of the variables that the file gives to all commands.
    pub fn declared_variables(&self) -> impl Iterator<Item = &String> {
        self.variables.keys().chain(self.settings.keys())
    }

    /// The [`STALL_POINTS`] that neither the file nor this role rules out. Ruling out `stall` disables both.
    pub fn stall_points(&self, role: Option<&Role>) -> &'static [&'static str] {
        let ruled_out_by_role = role.map_or(&[][..], |role| &role.service.unsupported_faults);
        let is_ruled_out =
            |point: &str| self.unsupported_faults.iter().chain(ruled_out_by_role).any(|name| name == point);
        let allowed = STALL_POINTS.iter().take_while(|point| !is_ruled_out(point)).count();
        &STALL_POINTS[..allowed]
    }

    /// Whether the operations are custom ones, whose names mean nothing to the simulator.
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
