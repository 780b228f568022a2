//! All keys of a system file. The comment of a key is its description in the schema, and its example is the remedy for a mistake.
//! Times are microseconds.

use super::workloads;
use schemars::JsonSchema;
use seaworthy_protocol::commands::Commands;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Says how to run a Linux program as the nodes of a cluster, and how to ask it. Commands run in `sh -ec`, in the folder of this file.
#[derive(Deserialize, JsonSchema)]
#[schemars(title = "A system file of Seaworthy")]
pub(super) struct Keys {
    #[serde(flatten)]
    pub(super) host: Commands,
    #[serde(flatten)]
    pub(super) hello: HelloKeys,
    #[serde(flatten)]
    pub(super) server: ServerKeys,

    /// The workloads, which decide what clients ask and how the answers are judged: a list of names, or a table from names to
    /// options. Without it, clients carry out `commands`.
    #[serde(default)]
    #[schemars(schema_with = "workloads::schema")]
    #[schemars(extend("examples" = [{"register": {"stale_reads": true}, "counter": {}}, ["register", "counter"]]))]
    pub(super) workloads: Value,
    /// For a file without `workloads`: the operations from which clients choose. Each is read, write, cas, or a table with a `type`
    /// and the placeholders $key, $small and $random. The default is the keys of `operations`, or else read and write.
    #[schemars(length(min = 1), extend("examples" = [["read", "write", "cas"]]))]
    #[schemars(extend("items" = {
        "type": ["string", "object"], "required": ["type"], "additionalProperties": {},
        "properties": {"type": {"description": "The name of the operation. Every type but `read` is an update.", "type": "string", "examples": ["add"]}}
    }))]
    pub(super) commands: Option<Vec<Value>>,
    /// The names of the assertions that programs state. A sweep lists those that no run has reached.
    #[serde(default)]
    #[schemars(extend("examples" = [["a lease has one owner"]]))]
    pub(super) assertions: Vec<String>,
    /// Whether a sweep with `--coverage`, `--lcov` or `--html` puts breakpoints into the programs, to see which code they reach. Write
    /// `false` for a program that checks or changes its own code. The default is `true`.
    #[schemars(example = false)]
    pub(super) code_coverage: Option<bool>,
}

/// The keys that `hello` has under the same names.
#[derive(Serialize, Deserialize, JsonSchema)]
pub(super) struct HelloKeys {
    /// The name of the system in reports and saved failures.
    #[schemars(length(min = 1), extend("examples" = ["redis"]))]
    pub(super) name: String,
    /// The numbers of nodes with which the system works. A scenario that states no size gets the one that is nearest to 3. If each
    /// role has a `count`, the only size is their sum. A program that tests itself has one node by default.
    #[schemars(length(min = 1), inner(range(min = 1, max = 15)), extend("examples" = [[3]]))]
    pub(super) cluster_sizes: Option<Vec<u64>>,
    /// How clients send an update. With `retried`, they repeat it until they have an answer, and the system must let it take effect
    /// only once. $CLIENT and $SEQUENCE identify the update. The default is `at_most_once`.
    #[schemars(extend("enum" = ["at_most_once", "retried"], "examples" = ["retried"]))]
    requests: Option<String>,
    /// The session guarantees that the system promises beside `convergence`. They need a `client` that answers with `versions`.
    #[schemars(extend("items" = {"type": "string", "enum": ["read_your_writes", "monotonic_reads"]}))]
    #[schemars(extend("examples" = [["read_your_writes"]]))]
    session_guarantees: Option<Vec<String>>,
    /// With `convergence`: whether the system promises that no two acknowledged updates have the same `versions`. This finds a lost
    /// update whose version is used again.
    #[schemars(example = true)]
    unique_versions: Option<bool>,
    /// The timeouts with which the server is configured, each from 1ms to 120s. Seaworthy scales its faults and deadlines to them.
    /// Without it, random scenarios use 100ms, 1s and 2s, and a scenario file uses 50ms, 150ms and 300ms unless it sets others.
    /// The defaults of `client_timeout` and `recovery_time` follow from these.
    #[schemars(extend("examples" = [{"heartbeat_interval": "100ms", "election_timeout_min": "1s", "election_timeout_max": "2s"}]))]
    timeouts: Option<Timeouts>,
    /// Further promises of the system. With `minority_down`, it must make progress while a minority of its nodes is down.
    #[schemars(extend("items" = {"type": "string", "enum": ["minority_down"]}, "examples" = [["minority_down"]]))]
    features: Option<Vec<String>>,
    /// What the system needs of the network for its UDP datagrams: that they arrive in order, or at most once. They can still be
    /// lost.
    #[schemars(extend("items" = {"type": "string", "enum": ["ordered_links", "no_duplicates"]}))]
    #[schemars(extend("examples" = [["no_duplicates"]]))]
    assumes: Option<Vec<String>>,
    /// The properties, or single rules, that the system does not claim to keep. No run is judged by them.
    #[schemars(extend("examples" = [["requests_answered"]]))]
    pub(super) unchecked: Option<Vec<String>>,
    /// Whether a node may go back to the old version after an upgrade.
    #[schemars(example = true)]
    downgrades: Option<bool>,
    /// Whether every node promises to reply to every request. This makes the property `requests_answered` stricter.
    #[schemars(example = true)]
    answers_every_request: Option<bool>,
    /// Whether the system promises to be about as fast soon after its faults as before them. This switches on the property
    /// `answer_rate`.
    #[schemars(example = true)]
    recovers_answer_rate: Option<bool>,
    /// The names of deliberate bugs that the program can switch on, to test the checks. $BUGS lists those that a run injects.
    #[schemars(extend("items" = {"type": "string", "format": "word"}, "examples" = [["no_sync"]]))]
    bugs: Option<Vec<String>>,
    /// The names of the marks that programs state. A mark, or "sometimes" assertion, names a situation that some run should reach.
    /// A sweep lists the marks that no run has reached.
    #[schemars(extend("examples" = [["redirected"]]))]
    pub(super) marks: Option<Vec<String>>,
}

/// The keys that the field `server` of `hello` has under the same names.
#[derive(Serialize, Deserialize, JsonSchema)]
pub(super) struct ServerKeys {
    /// The size of the longest value of a workload, in bytes. The default is 60000. With 0, all values are numbers below 2^31.
    #[schemars(range(min = 0, max = 8_388_608), example = 1000)]
    pub(super) max_value_size: Option<u64>,
    /// Whether a supervisor restarts a node that has exited. A panic or a crash is still a violation, and so is a node that keeps
    /// exiting after the last fault.
    #[schemars(example = true)]
    supervised: Option<bool>,
    /// Whether the server promises to detect a damaged file. It may then refuse to start or to answer, but must not invent a value.
    /// With this promise, a sweep damages disks in any cluster, also one that cannot spare a node.
    #[schemars(example = true)]
    detects_damage: Option<bool>,
    /// Whether a node may restart with a blank disk. A random run then wipes the disk of at most one node.
    #[schemars(example = true)]
    survives_lost_disk: Option<bool>,
    /// The largest number of nodes that may lose power in one run. By default, there is no limit.
    #[schemars(range(min = 1), example = 1)]
    nodes_losing_power: Option<u64>,
    /// Whether a power loss may destroy the latest acknowledged updates, provided that all earlier ones remain. A kill must still
    /// lose none.
    #[schemars(example = true)]
    power_loss_keeps_prefix: Option<bool>,
    /// The largest number of nodes that a random run takes down at once. A restarted node counts as down until its `recovery_time`
    /// has passed. By default, there is no limit.
    #[schemars(range(min = 1), example = 1)]
    max_nodes_down: Option<u64>,
    /// With `max_nodes_down`: the time without faults that a node needs after a restart. The default is three times
    /// `election_timeout_max`.
    #[schemars(with = "Option<String>", extend("format" = "time", "examples" = ["10s"]))]
    recovery_time: Option<u64>,
    /// The capacity of a node's disk, in bytes. The default is 8 GiB.
    #[schemars(range(min = 4096, max = 1_u64 << 50), example = 1 << 30)]
    disk_size: Option<u64>,
    /// Whether a new directory entry is durable only after a sync of its directory, which is all that POSIX promises. The default
    /// is what ext4 promises.
    #[schemars(example = true)]
    posix_names: Option<bool>,
}

#[derive(Serialize, Deserialize, JsonSchema)]
struct Timeouts {
    /// The time between two heartbeats of the server.
    #[schemars(with = "String", extend("format" = "time"))]
    heartbeat_interval: u64,
    /// The shortest time after which a node suspects that a silent peer has failed.
    #[schemars(with = "String", extend("format" = "time"))]
    election_timeout_min: u64,
    /// The longest time after which a node suspects that a silent peer has failed.
    #[schemars(with = "String", extend("format" = "time"))]
    election_timeout_max: u64,
}
