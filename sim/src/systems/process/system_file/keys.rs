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

    /// What clients ask, and how the answers are judged: a list of names, or a table from names to options.
    #[serde(default)]
    #[schemars(schema_with = "workloads::schema")]
    #[schemars(extend("examples" = [{"register": {"stale_reads": true}, "counter": {}}, ["register", "counter"]]))]
    pub(super) workloads: Value,
    /// Without workloads, what the clients ask: read, write, cas, or a table with a `type` and the placeholders $key, $small and
    /// $random. The default is the keys of `operations`, or else read and write.
    #[schemars(length(min = 1), extend("examples" = [["read", "write", "cas"]]))]
    #[schemars(extend("items" = {
        "type": ["string", "object"], "required": ["type"], "properties": {"type": {"type": "string"}}, "additionalProperties": {}
    }))]
    pub(super) commands: Option<Vec<Value>>,
    /// The names of the assertions that programs state. A sweep lists those that no run has reached.
    #[serde(default)]
    #[schemars(extend("examples" = [["a lease has one owner"]]))]
    pub(super) assertions: Vec<String>,
}

/// The keys that `hello` has under the same names.
#[derive(Serialize, Deserialize, JsonSchema)]
pub(super) struct HelloKeys {
    /// The name in reports and saved failures.
    #[schemars(length(min = 1), extend("examples" = ["redis"]))]
    name: String,
    /// The numbers of nodes with which the system works. A program that tests itself has one node by default.
    #[schemars(length(min = 1), inner(range(min = 1, max = 15)), extend("examples" = [[3]]))]
    pub(super) cluster_sizes: Option<Vec<u64>>,
    /// `retried`: clients repeat an update, and the system lets it take effect only once. $CLIENT and $SEQUENCE name it.
    #[schemars(extend("enum" = ["at_most_once", "retried"], "examples" = ["retried"]))]
    requests: Option<String>,
    /// With `convergence`, and a client that answers with `versions`.
    #[schemars(extend("items" = {"type": "string", "enum": ["read_your_writes", "monotonic_reads"]}))]
    #[schemars(extend("examples" = [["read_your_writes"]]))]
    session_guarantees: Option<Vec<String>>,
    /// With `convergence`: no two acknowledged updates have the same `versions`.
    #[schemars(example = true)]
    unique_versions: Option<bool>,
    /// The timeouts of the server. Faults and deadlines are scaled to them.
    #[schemars(extend("examples" = [{"heartbeat_interval": "100ms", "election_timeout_min": "1s", "election_timeout_max": "2s"}]))]
    timeouts: Option<Timeouts>,
    /// `minority_down`: the system makes progress while a minority is down.
    #[schemars(extend("items" = {"type": "string", "enum": ["minority_down"]}, "examples" = [["minority_down"]]))]
    features: Option<Vec<String>>,
    /// What the system needs of the network for its datagrams.
    #[schemars(extend("items" = {"type": "string", "enum": ["ordered_links", "no_duplicates"]}))]
    #[schemars(extend("examples" = [["no_duplicates"]]))]
    assumes: Option<Vec<String>>,
    /// The properties, or single rules, that the system does not claim to keep.
    #[schemars(extend("examples" = [["requests_answered"]]))]
    pub(super) unchecked: Option<Vec<String>>,
    /// After an upgrade, a node may go back to the old version.
    #[schemars(example = true)]
    downgrades: Option<bool>,
    /// Every node replies to every request.
    #[schemars(example = true)]
    answers_every_request: Option<bool>,
    /// Soon after its faults, the system is about as fast as before them.
    #[schemars(example = true)]
    recovers_answer_rate: Option<bool>,
    /// Deliberate mistakes. $BUGS has those that a run injects.
    #[schemars(extend("items" = {"type": "string", "format": "word"}, "examples" = [["no_sync"]]))]
    bugs: Option<Vec<String>>,
    /// The names of the marks that programs state. A sweep lists those that no run has reached.
    #[schemars(extend("examples" = [["redirected"]]))]
    pub(super) marks: Option<Vec<String>>,
}

/// The keys that the field `server` of `hello` has under the same names.
#[derive(Serialize, Deserialize, JsonSchema)]
pub(super) struct ServerKeys {
    /// The bytes of the longest value of a workload. The default is 60000. With 0, all values are numbers below 2^31.
    #[schemars(range(min = 0, max = 8_388_608), example = 1000)]
    pub(super) max_value_size: Option<u64>,
    /// A supervisor starts a node again after it has exited. A crash stays a violation.
    #[schemars(example = true)]
    supervised: Option<bool>,
    /// A node with a damaged file may refuse to start or to answer, but invents nothing. A sweep then damages disks in any cluster.
    #[schemars(example = true)]
    detects_damage: Option<bool>,
    /// A node may start again with a blank disk.
    #[schemars(example = true)]
    survives_lost_disk: Option<bool>,
    /// The most nodes that may lose power in one run.
    #[schemars(range(min = 1), example = 1)]
    nodes_losing_power: Option<u64>,
    /// A power loss may take the last updates, but all before them remain. A kill loses none.
    #[schemars(example = true)]
    power_loss_keeps_prefix: Option<bool>,
    /// The most nodes that a random run takes down at once. A node counts until it has had its `recovery_time`.
    #[schemars(range(min = 1), example = 1)]
    max_nodes_down: Option<u64>,
    /// With `max_nodes_down`: the time without faults that a node needs after a restart. The default is three times
    /// `election_timeout_max`.
    #[schemars(with = "Option<String>", extend("format" = "time", "examples" = ["10s"]))]
    recovery_time: Option<u64>,
    /// The bytes that the files of a node may take. The default is 8 GiB.
    #[schemars(range(min = 4096, max = 1_u64 << 50), example = 1 << 30)]
    disk_size: Option<u64>,
    /// A new name is durable only after a sync of its directory. The default is what ext4 promises.
    #[schemars(example = true)]
    posix_names: Option<bool>,
}

#[derive(Serialize, Deserialize, JsonSchema)]
struct Timeouts {
    #[schemars(with = "String", extend("format" = "time"))]
    heartbeat_interval: u64,
    #[schemars(with = "String", extend("format" = "time"))]
    election_timeout_min: u64,
    #[schemars(with = "String", extend("format" = "time"))]
    election_timeout_max: u64,
}
