//! The command line: its commands and options, and their help.

use super::Result;
use super::extended_help;
use super::prompt_commands::{OperatorCommand, node};
#[cfg(feature = "simulator")]
use super::torture_arguments::Torture;
use crate::grpc::Tls;
use clap::{Args, Parser, Subcommand, ValueEnum};
use seaworthy_core::kv::ANSWER_MAX;
use seaworthy_core::types::NodeId;
use seaworthy_history::formats::parse_duration;
use std::net::Ipv6Addr;
use std::num::NonZeroU64;
use std::path::PathBuf;
use std::time::Duration;

/// Run a Seaworthy cluster, a replicated key-value store built on Raft
#[derive(Debug, Parser)]
#[command(version, after_help = extended_help::PROGRAM, args_override_self = true)]
pub(super) struct Arguments {
    #[command(subcommand)]
    pub(super) task: Option<Task>,
}

#[derive(Debug, Subcommand)]
pub(super) enum Task {
    /// Start a cluster in this process, and open a prompt
    Start(Start),
    /// Run one server of a cluster
    #[command(after_help = extended_help::SERVE, args_override_self = true)]
    Serve(Box<Serve>),
    /// Open a prompt for a running cluster
    Client {
        #[command(flatten)]
        connection: ConnectionOptions,
        /// Run this command instead of opening a prompt; can be repeated. Exits with code 1 if a command fails
        #[arg(long, short, value_name = "LINE")]
        command: Vec<String>,
    },
    #[command(flatten)]
    Operator(OperatorTask),
    /// Inject faults into real servers under load, and check the answers that clients receive
    #[cfg(feature = "simulator")]
    #[command(after_help = extended_help::TORTURE)]
    Torture(Torture),
    /// Not available: this program was built without the simulator
    #[cfg(not(feature = "simulator"))]
    #[command(disable_help_flag = true)]
    Torture {
        #[arg(allow_hyphen_values = true, hide = true)]
        _options: Vec<String>,
    },
    /// Measure the throughput and latency of a cluster on this machine
    #[command(after_help = extended_help::BENCH)]
    Bench(Bench),
}

// The commands that the programs of all applications have.
#[derive(Debug, Subcommand)]
pub(super) enum OperatorTask {
    /// Show the servers of a cluster
    Status {
        #[command(flatten)]
        connection: ConnectionOptions,
    },
    /// Add, remove or promote members of a cluster
    Member {
        #[command(flatten)]
        connection: ConnectionOptions,
        #[command(subcommand)]
        change: MemberChange,
    },
    /// Transfer leadership to another server
    Transfer {
        #[command(flatten)]
        connection: ConnectionOptions,
        /// Id of the new leader
        #[arg(value_parser = node)]
        node: NodeId,
    },
    /// Make a server take a snapshot and compact its log
    Snapshot {
        #[command(flatten)]
        connection: ConnectionOptions,
        /// Id of the server
        #[arg(value_parser = node)]
        node: NodeId,
    },
    /// Turn a copy of a stopped cluster into a cluster of its own. Run it on every server's directory before you start the copy
    NewIdentity {
        /// Name of the copy, such as staging. Use the same for all its servers, and a different one for each copy
        #[arg(value_parser = cluster_name)]
        name: String,
        /// Data directory of the copy; can be repeated
        #[arg(long, required = true, value_name = "DIR")]
        data: Vec<PathBuf>,
    },
    /// Save or check a backup, or start a new cluster from one
    #[command(after_help = extended_help::BACKUP)]
    Backup {
        #[command(subcommand)]
        task: BackupTask,
    },
}

impl Default for Task {
    fn default() -> Self {
        Self::Start(Start { protocol: Protocol::Memory, servers: 3, data: None, storage: None })
    }
}

#[derive(Clone, Copy, Debug, Subcommand)]
pub(super) enum MemberChange {
    /// Add a server that was started with --join, first as a learner and then as a voter
    Add {
        /// Id of the server
        #[arg(value_parser = node)]
        node: NodeId,
    },
    /// Remove a server from the cluster
    Remove {
        /// Id of the server
        #[arg(value_parser = node)]
        node: NodeId,
    },
    /// Promote a learner to a voter
    Promote {
        /// Id of the learner
        #[arg(value_parser = node)]
        node: NodeId,
    },
}

impl MemberChange {
    pub(super) fn command(self) -> OperatorCommand {
        match self {
            Self::Add { node } => OperatorCommand::Add(node),
            Self::Remove { node } => OperatorCommand::Remove(node),
            Self::Promote { node } => OperatorCommand::Promote(node),
        }
    }
}

#[derive(Debug, Subcommand)]
pub(super) enum BackupTask {
    /// Save a backup of a running cluster to a new file
    Save {
        #[command(flatten)]
        connection: ConnectionOptions,
        /// Backup file to create
        file: PathBuf,
    },
    /// Check a backup, and show what it contains
    Status {
        /// Backup file to read
        file: PathBuf,
    },
    /// Create the data directory for the first server of a new cluster
    Restore {
        /// Backup file to read
        file: PathBuf,
        /// Id of the server in the new cluster
        #[arg(long, value_parser = node, value_name = "N")]
        id: NodeId,
        /// Name of the new cluster. It may reuse the old cluster's name
        #[arg(long, default_value = "seaworthy", value_parser = cluster_name, value_name = "NAME")]
        cluster: String,
        /// Data directory, which must be empty or not exist yet
        #[arg(long, value_name = "DIR")]
        data: PathBuf,
        /// Storage format
        #[arg(long, default_value = "files", ignore_case = true)]
        storage: StorageKind,
    },
    /// Create a backup from a surviving server's data directory, after losing a majority
    Recover {
        /// Backup file to create
        file: PathBuf,
        /// Id of the surviving server
        #[arg(long, value_parser = node, value_name = "N")]
        id: NodeId,
        /// Name of the server's cluster
        #[arg(long, default_value = "seaworthy", value_parser = cluster_name, value_name = "NAME")]
        cluster: String,
        /// The server's data directory, which is not modified. Stop the server first
        #[arg(long, value_name = "DIR")]
        data: PathBuf,
        /// Ids of the servers whose data is permanently lost
        #[arg(long, required = true, value_delimiter = ',', value_parser = node, value_name = "N")]
        lost: Vec<NodeId>,
    },
}

#[derive(Debug, Args)]
pub(super) struct Start {
    /// How the servers communicate and store their data
    #[arg(default_value = "memory", ignore_case = true)]
    pub(super) protocol: Protocol,
    /// Number of servers, at most 15 with memory and 99 with rpc. A cluster that --data already contains keeps its servers
    #[arg(default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..=99), value_name = "N")]
    pub(super) servers: u64,
    /// Directory for all servers' data, with rpc [default: a temporary directory]
    #[arg(long, value_name = "DIR")]
    pub(super) data: Option<PathBuf>,
    /// Storage format, with rpc [default: files]
    #[arg(long, ignore_case = true)]
    pub(super) storage: Option<StorageKind>,
}

impl Start {
    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        (1..=self.servers).map(NodeId::new)
    }

    pub(super) fn server_count_text(&self) -> String {
        if self.servers == 1 { "one server".to_owned() } else { format!("{} servers", self.servers) }
    }

    pub(super) fn location_text(&self) -> String {
        match (self.protocol, &self.data) {
            (Protocol::Memory, _) => "in the simulator".to_owned(),
            (Protocol::Rpc, None) => "on loopback, with temporary data".to_owned(),
            (Protocol::Rpc, Some(data)) => format!("on loopback, with data in {}", data.display()),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Protocol {
    /// Simulated network and disks, in real time
    Memory,
    /// gRPC on loopback, and files
    Rpc,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(super) enum StorageKind {
    /// Segments of a checksummed log
    #[default]
    Files,
    /// One readable JSON file, for learning and debugging; slow
    Json,
}

#[derive(Debug, Args)]
pub(super) struct Bench {
    /// Numbers of concurrent clients to measure with
    #[arg(long, value_delimiter = ',', default_value = "1,16,64,256", value_parser = clap::value_parser!(u32).range(1..=1024), value_name = "N")]
    pub(super) clients: Vec<u32>,
    /// Number of rounds; each round takes every measurement once
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=100), value_name = "N")]
    pub(super) rounds: u32,
    /// Duration of each measurement
    #[arg(long, default_value_t = 2_000, value_parser = clap::value_parser!(u64).range(10..=60_000), value_name = "MS")]
    pub(super) duration: u64,
    /// Directory for temporary data; use a real disk, because syncs are free in memory [default: the system's temporary directory]
    #[arg(long, value_name = "DIR")]
    pub(super) data: Option<PathBuf>,
    /// Also measure this running etcd cluster under the same load, given its members' addresses
    #[arg(long, value_delimiter = ',', value_parser = address, value_name = "ADDRESS")]
    pub(super) etcd: Vec<String>,
    /// In addition to the nearly empty clusters, measure one that starts with this many keys
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=100_000_000), value_name = "N")]
    pub(super) keys: Option<u64>,
    /// Finish by reading from and writing to the --keys cluster for this long, and report pauses, leader changes, memory use and
    /// restart time
    #[arg(long, requires = "keys", default_value_t = 0, value_name = "SECONDS")]
    pub(super) mixed: u64,
    /// Output format
    #[arg(long, default_value = "human")]
    pub(super) format: Format,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Format {
    Human,
    Json,
}

/// How to reach a cluster.
#[derive(Debug, Args)]
pub(super) struct ConnectionOptions {
    /// Addresses of one or more servers, such as 10.0.0.1:7101; the rest are discovered through them
    #[arg(long, value_delimiter = ',', required = true, env = "SEAWORTHY_ENDPOINTS", value_parser = address, value_name = "ADDRESS")]
    pub(super) endpoints: Vec<String>,
    /// Name of the cluster, as it appears in the certificates
    #[arg(long, default_value = "seaworthy", env = "SEAWORTHY_CLUSTER", value_parser = cluster_name, value_name = "NAME")]
    pub(super) cluster: String,
    #[command(flatten)]
    pub(super) tls: TlsFiles,
}

#[derive(Clone, Debug, Args)]
pub(super) struct TlsFiles {
    /// Certificate of the cluster's certificate authority, in PEM format
    #[arg(long, env = "SEAWORTHY_TLS_CA", requires_all = ["tls_cert", "tls_key"], value_name = "FILE")]
    tls_ca: Option<PathBuf>,
    /// Certificate to present, in PEM format
    #[arg(long, env = "SEAWORTHY_TLS_CERT", requires = "tls_ca", value_name = "FILE")]
    tls_cert: Option<PathBuf>,
    /// Private key for --tls-cert, in PEM format; the file must be accessible only to its owner and group
    #[arg(long, env = "SEAWORTHY_TLS_KEY", requires = "tls_ca", value_name = "FILE")]
    tls_key: Option<PathBuf>,
}

impl TlsFiles {
    pub(super) fn read(&self, cluster: &str) -> Result<Option<Tls>> {
        match (&self.tls_ca, &self.tls_cert, &self.tls_key) {
            (Some(authority), Some(certificate), Some(key)) => {
                Ok(Some(Tls::read(cluster, authority, certificate, key)?))
            }
            _ => Ok(None),
        }
    }
}

#[derive(Debug, Args)]
pub(super) struct Serve {
    /// Id of this server: a positive number that no other server in the cluster has ever used
    #[arg(long, env = "SEAWORTHY_ID", value_parser = node, value_name = "N")]
    pub(super) id: NodeId,
    /// Address and port to listen on
    #[arg(long, env = "SEAWORTHY_LISTEN", value_parser = address, value_name = "ADDRESS")]
    pub(super) listen: String,
    /// Address that other machines use to reach this server [default: its address in --peers, or else the --listen address]
    #[arg(long, env = "SEAWORTHY_ADVERTISE", value_parser = address, value_name = "ADDRESS")]
    pub(super) advertise: Option<String>,
    /// Ids and addresses of the servers, such as 1=10.0.0.1:7101,2=10.0.0.2:7101. On their first start, the servers form a new
    /// cluster once all of them are running. Without this option, the server forms a cluster by itself, which can grow only after
    /// a restart with --join
    #[arg(long, value_delimiter = ',', env = "SEAWORTHY_PEERS", value_parser = peer, value_name = "N=ADDRESS")]
    pub(super) peers: Vec<(NodeId, String)>,
    /// Name of the cluster; must be the same on all of its servers
    #[arg(long, default_value = "seaworthy", env = "SEAWORTHY_CLUSTER", value_parser = cluster_name, value_name = "NAME")]
    pub(super) cluster: String,
    /// Data directory; must not be shared with another server
    #[arg(long, env = "SEAWORTHY_DATA", value_name = "DIR")]
    pub(super) data: PathBuf,
    /// Storage format
    #[arg(long, default_value = "files", ignore_case = true, env = "SEAWORTHY_STORAGE")]
    pub(super) storage: StorageKind,
    /// If the data directory is empty, wait for an operator to add this server to an existing cluster instead of creating a new
    /// one
    #[arg(long)]
    pub(super) join: bool,
    /// Accept connections from other machines without TLS, which lets anyone who can connect read and change all data
    #[arg(long)]
    pub(super) insecure: bool,
    /// Exit when stdin closes, so that the server stops together with its parent process
    #[arg(long)]
    pub(super) until_stdin_ends: bool,
    /// Serve Prometheus metrics at this address
    #[arg(long, env = "SEAWORTHY_METRICS", value_parser = address, value_name = "ADDRESS")]
    pub(super) metrics: Option<String>,
    #[command(flatten)]
    pub(super) tls: TlsFiles,
    /// Cluster name to expect in certificates [default: the value of --cluster]. This lets a restored cluster keep using the old
    /// cluster's certificates under its new name
    #[arg(long, env = "SEAWORTHY_TLS_CLUSTER", value_parser = cluster_name, requires = "tls_ca", value_name = "NAME")]
    tls_cluster: Option<String>,
    /// Minimum election timeout; each timeout is chosen at random between this value and twice this value
    #[arg(long, default_value = "1000", env = "SEAWORTHY_ELECTION_TIMEOUT", value_parser = milliseconds, value_name = "MS")]
    pub(super) election_timeout: Duration,
    /// Interval between the leader's heartbeats [default: 100, or half the election timeout if the timeout is 100 or less]
    #[arg(long, env = "SEAWORTHY_HEARTBEAT", value_parser = milliseconds, value_name = "MS")]
    heartbeat: Option<Duration>,
    /// Take a snapshot when the log reaches this percentage of the last snapshot's size, and at least 16 MiB. Higher values write
    /// less to disk, but use more memory and slow down starts
    #[arg(long, default_value_t = 30, env = "SEAWORTHY_SNAPSHOT_LOG_PERCENT", value_name = "N")]
    pub(super) snapshot_log_percent: u64,
    /// Maximum number of log entries between snapshots
    #[arg(long, env = "SEAWORTHY_SNAPSHOT_INTERVAL", value_name = "N")]
    pub(super) snapshot_interval: Option<NonZeroU64>,
    /// Maximum bytes of log entries between snapshots; also limits how many bytes of older entries are kept
    #[arg(long, env = "SEAWORTHY_SNAPSHOT_BYTES", value_name = "N")]
    pub(super) snapshot_bytes: Option<NonZeroU64>,
    /// Largest snapshot to accept from the leader, in bytes. A server that needs a larger one cannot catch up
    #[arg(long, default_value_t = 1 << 30, env = "SEAWORTHY_MAX_SNAPSHOT_BYTES", value_name = "N")]
    pub(super) max_snapshot_bytes: u64,
    /// Largest single answer, in bytes, for key-value clients that cannot read a HASH or SET in pieces. Up to eight such answers
    /// can be in memory at once [default: 4 MiB]
    #[arg(long, env = "SEAWORTHY_MAX_ANSWER_BYTES", value_parser = clap::value_parser!(u32).range(ANSWER_MAX as i64..=1 << 30), value_name = "N")]
    pub(super) max_answer_bytes: Option<u32>,
    /// Number of threads, in addition to the disk thread. More than one helps only if that thread is always busy while other cores
    /// are idle
    #[arg(long, default_value_t = 1, env = "SEAWORTHY_THREADS", value_parser = clap::value_parser!(u16).range(1..=1_024), value_name = "N")]
    pub(super) threads: u16,
    /// Read options from this JSON file
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
}

impl Serve {
    /// The interval of the leader's heartbeats. Its default is always below the election timeout.
    pub(super) fn heartbeat(&self) -> Duration {
        const USUAL: Duration = Duration::from_millis(100);
        let default = if USUAL < self.election_timeout { USUAL } else { self.election_timeout / 2 };
        self.heartbeat.unwrap_or(default)
    }

    /// The certificates; `None` without TLS.
    pub(super) fn read_certificates(&self) -> Result<Option<Tls>> {
        self.tls.read(self.tls_cluster.as_ref().unwrap_or(&self.cluster))
    }
}

fn peer(text: &str) -> std::result::Result<(NodeId, String), String> {
    let (number, address) =
        text.split_once('=').ok_or("a peer is a server id and an address, such as 1=10.0.0.1:7101")?;
    Ok((node(number)?, self::address(address)?))
}

fn address(text: &str) -> std::result::Result<String, String> {
    let valid = text.rsplit_once(':').is_some_and(|(host, port)| {
        let ipv6 = host.strip_prefix('[').and_then(|host| host.strip_suffix(']'));
        let plain = !host.is_empty() && !host.contains([':', '/', '[', ']', ' ']);
        (plain || ipv6.is_some_and(|host| host.parse::<Ipv6Addr>().is_ok())) && port.parse::<u16>().is_ok()
    });
    if valid {
        Ok(text.to_owned())
    } else {
        Err("an address is a host and a port, such as 10.0.0.1:7101 or [::1]:7101".to_owned())
    }
}

fn cluster_name(text: &str) -> std::result::Result<String, String> {
    let plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    let valid = (1..=40).contains(&text.len())
        && text.bytes().all(plain)
        && !text.starts_with('-')
        && !text.ends_with('-');
    if valid {
        Ok(text.to_owned())
    } else {
        Err("a cluster name has 1 to 40 of the characters a-z, 0-9 and -, and neither begins nor ends with -"
            .to_owned())
    }
}

fn milliseconds(text: &str) -> std::result::Result<Duration, String> {
    let duration = text.parse().ok().map(Duration::from_millis).or_else(|| parse_duration(text));
    duration
        .filter(|duration| (Duration::from_millis(1)..=Duration::from_secs(600)).contains(duration))
        .ok_or_else(|| "a duration is a number of milliseconds from 1 to 600000, such as 150".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory;

    #[test]
    fn clap_accepts_the_definition_of_the_command_line() {
        Arguments::command().debug_assert();
    }

    #[test]
    fn the_default_heartbeat_is_below_the_election_timeout() {
        for (options, microseconds) in [
            ("", 100_000),
            ("--election-timeout 101", 100_000),
            ("--election-timeout 100", 50_000),
            ("--election-timeout 1", 500),
            ("--election-timeout 100 --heartbeat 200", 200_000),
        ] {
            let line = format!("seaworthy-server serve --id 1 --listen a:1 --data d {options}");
            let arguments =
                Arguments::try_parse_from(line.split_whitespace()).expect("the options are valid");
            let Some(Task::Serve(serve)) = arguments.task else { panic!("the command is serve") };
            assert_eq!(serve.heartbeat(), Duration::from_micros(microseconds), "{options}");
        }
    }

    #[test]
    fn a_usage_error_says_what_is_expected() {
        let cases: &[(&[&str], &str)] = &[
            (&["start", "memory", "0"], "1..=99"),
            (&["start", "memory", "100"], "1..=99"),
            (&["start", "telex"], "memory"),
            (&["client"], "--endpoints"),
            (&["client", "--endpoints", "7101"], "a host and a port"),
            (&["client", "--endpoints", "http://a:1"], "a host and a port"),
            (&["client", "--endpoints", "::1:7101"], "a host and a port"),
            (&["serve", "--peers", "2=b"], "a host and a port"),
            (&["transfer", "--endpoints", "a:1", "0"], "from 1"),
            #[cfg(feature = "simulator")]
            (&["torture", "--faults", "rain"], "kill-leader, "),
            (&["status", "--endpoints", "a:1", "--tls-ca", "f"], "--tls-cert"),
        ];
        for &(words, hint) in cases {
            let line = ["seaworthy-server"].iter().chain(words);
            let error = Arguments::try_parse_from(line).expect_err("the usage is wrong").to_string();
            assert!(error.contains(hint), "{words:?}: {error}");
        }
        for words in [["start", "RPC", "5"], ["status", "--endpoints", "[::1]:7101,localhost:7102"]] {
            assert!(
                Arguments::try_parse_from(["seaworthy-server"].iter().chain(&words)).is_ok(),
                "{words:?}"
            );
        }
    }
}
