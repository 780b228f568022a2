//! Defines all keys of a system file. A key's doc comment becomes its description in the schema, and its example is
//! suggested after a mistake. All times are in microseconds.

use super::workloads;
use schemars::JsonSchema;
use seaworthy_wire::commands::Commands;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Describes how to run a Linux program as the nodes of a cluster, and how clients talk to it. Commands run with `sh -ec`, in the
/// folder that contains this file.
#[derive(Deserialize, JsonSchema)]
#[schemars(title = "A Seaworthy system file")]
pub(super) struct Keys {
    #[serde(flatten)]
    pub(super) host: Commands,
    #[serde(flatten)]
    pub(super) hello: HelloKeys,
    #[serde(flatten)]
    pub(super) server: ServerKeys,

    /// The workloads to run, which determine what clients request and how the answers are checked. Give a list of names, or a
    /// table that maps names to options. By default, clients run `commands` instead.
    #[serde(default)]
    #[schemars(schema_with = "workloads::schema")]
    #[schemars(extend("examples" = [{"register": {"stale_reads": true}, "counter": {}}, ["register", "counter"]]))]
    pub(super) workloads: Value,
    /// The operations that clients choose from if the file sets no `workloads`. Each one is read, write, cas, or a table with a
    /// `type`, which can use the placeholders $key, $small and $random. The default is every operation that `operations` defines,
    /// or read and write if it defines none.
    #[schemars(length(min = 1), extend("examples" = [["read", "write", "cas"]]))]
    #[schemars(extend("items" = {
        "type": ["string", "object"], "required": ["type"], "additionalProperties": {},
        "properties": {"type": {"description": "The name of the operation. Every type except `read` counts as an update.", "type": "string", "examples": ["add"]}}
    }))]
    pub(super) commands: Option<Vec<Value>>,
    /// The names of the assertions that your programs report. A sweep lists any that no run reached.
    #[serde(default)]
    #[schemars(extend("examples" = [["a lease has one owner"]]))]
    pub(super) assertions: Vec<String>,
    /// Whether a sweep with `--coverage`, `--lcov` or `--html` sets breakpoints in your programs to see which code they reach. Set
    /// it to `false` for a program that checks or modifies its own code. The default is `true`.
    ///
    /// Breakpoints can change a program that verifies its own code, such as Go with `GODEBUG=fips140=on`. The sweep therefore
    /// repeats a short trial run, and each failing run, without them. If the result differs, it says so, uses the result without
    /// breakpoints, and continues without code coverage.
    #[schemars(example = false)]
    pub(super) code_coverage: Option<bool>,
    /// Dependencies that code coverage should treat as your own code, such as a Raft library. Name a Go module or
    /// package by its import path, a Rust crate by its name, and C or C++ sources by their folder. A sweep reports any name that
    /// matches no code.
    ///
    /// A Go import path includes the packages below it. For a crate at the top of a Git repository, write the repository's name.
    /// A C or C++ folder or file must be in `vendor`, `third_party` or /usr/include. Link the dependency statically, and build it
    /// with debug information if your program has any. Generated files stay excluded.
    #[serde(default)]
    #[schemars(extend("examples" = [["github.com/hashicorp/raft", "openraft", "third_party/raft"]]))]
    pub(super) covered_dependencies: Vec<String>,
    /// A TOML file with values that must stay out of the system file, relative to the system file. Each of its lines has the form
    /// `NAME = "value"`. Write `{{secret:NAME}}` in a command, a variable, a request or a mounted `file` to use a value. Without it,
    /// that text has no special meaning.
    #[schemars(length(min = 1), extend("examples" = ["seaworthy.secrets/values.toml"]))]
    pub(super) secrets: Option<String>,
}

/// The keys that `hello` has under the same names.
#[derive(Serialize, Deserialize, JsonSchema)]
pub(super) struct HelloKeys {
    /// The name to show for the system in reports and saved failures.
    #[schemars(length(min = 1), extend("examples" = ["redis"]))]
    pub(super) name: String,
    /// The cluster sizes that the system supports. A scenario that does not specify a size uses the one closest to 3. If every
    /// role sets a `count`, the only size is their sum. Otherwise, a file with clients or a `guarantee` must set this key. A
    /// program that tests itself runs on one node by default.
    #[schemars(length(min = 1), inner(range(min = 1, max = 15)), extend("examples" = [[3]]))]
    pub(super) cluster_sizes: Option<Vec<u64>>,
    /// How clients send updates. With `retried`, they resend an update until they receive an answer, and the system must apply it
    /// only once. $CLIENT and $SEQUENCE identify the update. The default is `at_most_once`.
    #[schemars(extend("enum" = ["at_most_once", "retried"], "examples" = ["retried"]))]
    requests: Option<String>,
    /// The session guarantees that the system promises in addition to `convergence`. They require a `client` that includes
    /// `versions` in its answers.
    #[schemars(extend("items" = {"type": "string", "enum": ["read_your_writes", "monotonic_reads"]}))]
    #[schemars(extend("examples" = [["read_your_writes"]]))]
    session_guarantees: Option<Vec<String>>,
    /// Whether a system with `convergence` promises that no two acknowledged updates have the same `versions`. This catches a
    /// system that loses an update and then assigns its version to another one. It requires a `client`.
    #[schemars(example = true)]
    unique_versions: Option<bool>,
    /// The timeouts that your server is configured with, each from 1ms to 120s. The heartbeat interval must be shorter than
    /// `election_timeout_min`, which must not exceed `election_timeout_max`. Seaworthy scales its faults and deadlines to
    /// match. By default, random scenarios assume a heartbeat every 100ms and an election timeout of 1s to 2s. A scenario file
    /// that sets no timeouts of its own assumes 50ms, and 150ms to 300ms. The defaults for `client_timeout` and `recovery_time`
    /// are derived from these timeouts.
    #[schemars(extend("examples" = [{"heartbeat_interval": "100ms", "election_timeout_min": "1s", "election_timeout_max": "2s"}]))]
    timeouts: Option<Timeouts>,
    /// Additional promises that the system makes. With `minority_down`, it must make progress while a minority of its nodes is
    /// down.
    #[schemars(extend("items" = {"type": "string", "enum": ["minority_down"]}, "examples" = [["minority_down"]]))]
    features: Option<Vec<String>>,
    /// What the system assumes about its UDP datagrams: that they arrive in order, or at most once. They can still be lost.
    #[schemars(extend("items" = {"type": "string", "enum": ["ordered_links", "no_duplicates"]}))]
    #[schemars(extend("examples" = [["no_duplicates"]]))]
    assumes: Option<Vec<String>>,
    /// Properties or individual rules that the system does not promise. Seaworthy never checks them.
    #[schemars(extend("examples" = [["requests_answered"]]))]
    pub(super) unchecked: Option<Vec<String>>,
    /// Whether a node may be rolled back to the old version after an upgrade.
    #[schemars(example = true)]
    downgrades: Option<bool>,
    /// Whether every node promises to reply to every request. Seaworthy cannot check this for a server, so it makes the
    /// verdict `UNCHECKED`.
    #[schemars(example = true)]
    answers_every_request: Option<bool>,
    /// Whether the system promises to return to roughly its earlier speed soon after the faults end. Seaworthy cannot
    /// check this for a server, so it makes the verdict `UNCHECKED`.
    #[schemars(example = true)]
    recovers_answer_rate: Option<bool>,
    /// The names of deliberate bugs that the program can enable, so that you can test the checks. $BUGS lists the ones that a run
    /// injects.
    #[schemars(extend("items" = {"type": "string", "format": "word"}, "examples" = [["no_sync"]]))]
    bugs: Option<Vec<String>>,
    /// The names of the marks that your programs report. A mark, also known as a "sometimes" assertion, describes a situation that
    /// at least one run should reach. A sweep lists any marks that no run reached.
    #[schemars(extend("examples" = [["redirected"]]))]
    pub(super) marks: Option<Vec<String>>,
}

/// The keys that the field `server` of `hello` has under the same names.
#[derive(Serialize, Deserialize, JsonSchema)]
pub(super) struct ServerKeys {
    /// The maximum size of a workload's values, in bytes. The default is 60000. With 0, all values are numbers below 2^31.
    ///
    /// If your operations are shell commands, the limit is 130,000 bytes, because Linux limits the size of an environment
    /// variable.
    #[schemars(range(min = 0, max = 8_388_608), example = 1000)]
    pub(super) max_value_size: Option<u64>,
    /// Whether a supervisor restarts a node that exits. A panic or a crash is still a violation, and so is a node that keeps
    /// exiting after the last fault.
    #[schemars(example = true)]
    supervised: Option<bool>,
    /// Whether the server promises to detect damaged files. It may then refuse to start or to answer, but must not make up a
    /// value. Without this promise, a sweep damages a node's disk only if the cluster can spare that node. With it, a sweep may
    /// damage any node's disk.
    #[schemars(example = true)]
    detects_damage: Option<bool>,
    /// Whether a node may restart with a blank disk. A random run then wipes the disk of at most one node.
    #[schemars(example = true)]
    survives_lost_disk: Option<bool>,
    /// The maximum number of nodes that may lose power in one run. By default, there is no limit.
    #[schemars(range(min = 1), example = 1)]
    nodes_losing_power: Option<u64>,
    /// Whether a power loss may destroy the most recent acknowledged updates, as long as all earlier ones survive. A kill must
    /// still not lose any. This key requires `workloads`.
    ///
    /// All keys and workloads must roll back to the same moment, which may be as early as the empty state. If an update is
    /// missing and a later one survived, the run violates a rule such as `register.lost`. A clean stop must lose nothing, and
    /// locks must never roll back. On a single node, an update that survived one power loss must survive the next.
    ///
    /// In a cluster, a power loss on one node allows all nodes to roll back, but not past an update that a read has returned
    /// since. If the cluster also allows stale reads, Seaworthy does not notice a read that misses one update and returns a later
    /// one.
    ///
    /// A run that lost updates lists the rules about lost data as not judged (`last_updates_lost`). This can hide a bug: if the
    /// server loses its latest updates for another reason before the power fails, Seaworthy notices only if a client read the
    /// data in between.
    #[schemars(example = true)]
    power_loss_keeps_prefix: Option<bool>,
    /// The maximum number of nodes that a random run takes down at once. A restarted node counts as down until its `recovery_time`
    /// has passed. By default, there is no limit.
    ///
    /// At the limit, random runs skip every kill, stop, power loss and upgrade, and every failed, full or lost disk. Pauses,
    /// partitions and removals of members are not limited. A scenario file keeps all its faults, unless it sets
    /// `"limits_nodes_down": true`. A running node also counts as down if its disk is faulty, if it is joining or leaving, or if
    /// a fault such as `crash_at` is armed on it.
    #[schemars(range(min = 1), example = 1)]
    max_nodes_down: Option<u64>,
    /// How long a restarted node must run without faults before `max_nodes_down` counts it as up. This key requires
    /// `max_nodes_down`. The default is three times `election_timeout_max`.
    ///
    /// Use the time that your server needs to start and copy its data. If it is too short, a sweep blames your server for a loss
    /// that it could not prevent. If it is too long, few runs restart two nodes in a row. A pause, a cut link, a delayed sync or
    /// delayed data anywhere in the cluster resets the timer.
    #[schemars(with = "Option<String>", extend("format" = "time", "examples" = ["10s"]))]
    recovery_time: Option<u64>,
    /// The capacity of a node's disk, in bytes. The default is 8 GiB.
    #[schemars(range(min = 4096, max = 1_u64 << 50), example = 1 << 30)]
    disk_size: Option<u64>,
    /// Whether a new directory entry becomes durable only after its directory is synced, which is all that POSIX promises. The
    /// default is what ext4 promises. That is a stronger guarantee.
    #[schemars(example = true)]
    posix_names: Option<bool>,
}

#[derive(Serialize, Deserialize, JsonSchema)]
struct Timeouts {
    /// The time between the server's heartbeats.
    #[schemars(with = "String", extend("format" = "time"))]
    heartbeat_interval: u64,
    /// The shortest time that a node waits before it suspects that a silent peer has failed.
    #[schemars(with = "String", extend("format" = "time"))]
    election_timeout_min: u64,
    /// The longest time that a node waits before it suspects that a silent peer has failed.
    #[schemars(with = "String", extend("format" = "time"))]
    election_timeout_max: u64,
}
