//! The declarations that apply only to servers.

use crate::base::excuse::Excuse;
use crate::base::text::safe_text::Shell;
use crate::base::time::Span;
use crate::base::workloads::{SIZE_MAX, Workload};
use seaworthy_log_parsers::printable;
use std::collections::BTreeMap;

const DEFAULT_DISK_SIZE: u64 = 8 << 30;
const DEFAULT_MAX_VALUE_SIZE: u64 = 60_000;

/// How many characters of a setting's value a report shows.
pub const SETTING_VALUE_MAX: usize = 100;

/// Describes what a server supports and which faults it should survive. Pass it to
/// [`Design::server`](crate::base::declarations::design::Design::server), and see `docs/faults.md` for a guide.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
#[must_use]
pub struct ServerDesign {
    declared: DeclaredServer,
}

/// What the methods of a [`ServerDesign`] have set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeclaredServer {
    pub operator_commands: Vec<String>,
    /// The names of the fault kinds that the server does not claim to survive.
    pub unsupported_faults: Vec<String>,
    pub disk_size: u64,
    pub detects_damage: bool,
    pub posix_names: bool,
    pub is_supervised: bool,
    pub survives_lost_disk: bool,
    /// The most nodes that may lose power in one run; `None` for all.
    pub nodes_losing_power: Option<u64>,
    /// Whether a power loss may destroy the most recent updates.
    pub power_loss_keeps_prefix: bool,
    /// The most nodes that may be down or recovering at once; `None` for all.
    pub max_nodes_down: Option<u64>,
    /// The time without faults that a node needs after a restart; `None` for the default.
    pub recovery_time: Option<Span>,
    /// How long a client's host may take to finish a request, or `None` if the server declares no limit.
    pub client_timeout: Option<Span>,
    /// How long a node may take to stop; `None` for the default.
    pub stop_grace_period: Option<Span>,
    pub revision: u32,
    pub workloads: Vec<Workload>,
    pub max_value_size: u64,
    pub assertions: Vec<String>,
    pub changes_members: bool,
    /// Whether the operator runs a command for each member once the faults have ended.
    pub operates_after_faults: bool,
    /// Whether each node reports the `READY` mark.
    pub has_ready_command: bool,
    /// Whether the hosts are processes that support `copy` and `reseed`.
    pub has_checkpoints: bool,
    /// Whether this is a system file whose nodes are asked from time to time whether they lead.
    pub has_leads_command: bool,
    /// Whether the hosts accept file contents by reference.
    pub has_shared_extents: bool,
    /// Whether a client needs much more real time for an operation than the server does.
    pub has_costly_operations: bool,
    /// The path at which the server's programs see the root of the disk. Empty means `/`.
    pub mount: String,
    /// The values of each variable that varies between runs. The first is the default.
    pub settings: BTreeMap<String, Vec<String>>,
    /// For each of those variables, the parts of the system file that replace its value, such as ``the `variables` of `db` ``.
    pub overridden_settings: BTreeMap<String, Vec<String>>,
    /// The assertions that are forbidden lines, which any output is enough to check.
    pub forbidden_lines: Vec<String>,
    /// The checks in a system file that cannot fail as they are written, each with the reason.
    pub idle_checks: BTreeMap<String, Excuse>,
}

impl Default for DeclaredServer {
    fn default() -> Self {
        Self {
            operator_commands: Vec::new(),
            unsupported_faults: Vec::new(),
            disk_size: DEFAULT_DISK_SIZE,
            detects_damage: false,
            posix_names: false,
            is_supervised: false,
            survives_lost_disk: false,
            nodes_losing_power: None,
            power_loss_keeps_prefix: false,
            max_nodes_down: None,
            recovery_time: None,
            client_timeout: None,
            stop_grace_period: None,
            revision: 1,
            workloads: Vec::new(),
            max_value_size: DEFAULT_MAX_VALUE_SIZE,
            assertions: Vec::new(),
            changes_members: false,
            operates_after_faults: false,
            has_ready_command: false,
            has_checkpoints: false,
            has_leads_command: false,
            has_shared_extents: false,
            has_costly_operations: false,
            mount: String::new(),
            settings: BTreeMap::new(),
            overridden_settings: BTreeMap::new(),
            forbidden_lines: Vec::new(),
            idle_checks: BTreeMap::new(),
        }
    }
}

impl ServerDesign {
    /// Creates the default design: a server with no operator commands, on an 8 GiB ext4 disk.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a workload for the clients to run, replacing any earlier one of the same kind. The replica's application
    /// must be [`Workloads`](crate::base::workloads::Workloads).
    pub fn workload(mut self, workload: Workload) -> Self {
        let workloads = &mut self.declared.workloads;
        workloads.retain(|other| other.kind != workload.kind);
        workloads.insert(workloads.partition_point(|other| other.kind < workload.kind), workload);
        self
    }

    /// Sets the maximum size of a workload's values, up to 8 MiB. The default is 60,000 bytes. Pass 0 to limit values
    /// to numbers below 2³¹.
    pub fn max_value_size(mut self, bytes: u64) -> Self {
        self.declared.max_value_size = bytes.min(SIZE_MAX);
        self
    }

    /// Declares an assertion by name, so that a sweep can report it if no run reaches it.
    pub fn assertion(mut self, name: &str) -> Self {
        self.declared.assertions.push(name.to_owned());
        self
    }

    /// Lets the operator add and remove nodes, for example to replace a node that has lost its disk.
    pub fn changes_members(mut self) -> Self {
        self.declared.changes_members = true;
        self
    }

    /// Declares a command, such as `"compact"`, that the operator may run at any time.
    pub fn operator_command(mut self, name: &str) -> Self {
        self.declared.operator_commands.push(name.to_owned());
        self
    }

    /// Excludes a kind of fault that the server isn't designed to survive. Use the name that appears in reports, such
    /// as `"crash"` or `"kill"`.
    pub fn without_fault(mut self, name: &str) -> Self {
        self.declared.unsupported_faults.push(name.to_owned());
        self
    }

    /// Sets the capacity of each node's disk.
    pub fn disk_size(mut self, bytes: u64) -> Self {
        self.declared.disk_size = bytes;
        self
    }

    /// Makes a new file name durable only once its directory is synced, which is all that POSIX guarantees. By default
    /// the disk behaves like ext4, where syncing almost any file is enough.
    pub fn posix_names(mut self) -> Self {
        self.declared.posix_names = true;
        self
    }

    /// Restarts a node after it exits, as a service manager would. A panic still counts as a violation.
    pub fn supervised(mut self) -> Self {
        self.declared.is_supervised = true;
        self
    }

    /// Declares that a node can lose its disk, and rejoin with a blank one under the same id.
    pub fn survives_lost_disk(mut self) -> Self {
        self.declared.survives_lost_disk = true;
        self
    }

    /// Sets the revision of `docs/process-protocol.md` that the program implements. The default is 1. You only need this
    /// if you're writing an SDK.
    pub fn revision(mut self, revision: u32) -> Self {
        self.declared.revision = revision.max(1);
        self
    }
}

impl From<ServerDesign> for DeclaredServer {
    fn from(design: ServerDesign) -> Self {
        design.declared
    }
}

impl DeclaredServer {
    /// Converts the declarations back into a builder, so that more can be added.
    pub fn builder(self) -> ServerDesign {
        ServerDesign { declared: self }
    }
}

/// Formats one value of a [setting](DeclaredServer::settings) as `NAME=value`.
pub fn named_setting(name: &str, value: &str) -> String {
    format!("{name}={}", printable(&Shell::Posix.word(value), SETTING_VALUE_MAX))
}
