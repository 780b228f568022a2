//! What a server declares besides that which every system does.

use super::workloads::{SIZE_MAX, Workload};

/// The argument of [`Design::server`](crate::Design::server). `docs/hosts.md` is the guide.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[must_use]
pub struct ServerDesign {
    pub(crate) operator_commands: Vec<String>,
    /// The names of the kinds of faults that it does not claim to survive.
    pub(crate) unsupported_faults: Vec<String>,
    pub(crate) disk_size: u64,
    pub(crate) posix_names: bool,
    pub(crate) is_supervised: bool,
    pub(crate) survives_lost_disk: bool,
    /// The most nodes that may lose power in one run; `None` for all.
    pub(crate) nodes_losing_power: Option<u64>,
    pub(crate) revision: u32,
    pub(crate) workloads: Vec<Workload>,
    pub(crate) max_value_size: u64,
    pub(crate) assertions: Vec<String>,
    pub(crate) changes_members: bool,
    /// Whether its hosts are processes that handle `copy` and `reseed`.
    pub(crate) can_be_copied: bool,
    /// Whether a client needs much more real time for an operation than the server does.
    pub(crate) has_costly_operations: bool,
    /// The path at which its programs see the root of the disk; empty for `/`.
    pub(crate) mount: String,
}

impl ServerDesign {
    /// A server without operator commands, on a disk of 8 GiB with ext4.
    pub fn new() -> Self {
        Self {
            operator_commands: Vec::new(),
            unsupported_faults: Vec::new(),
            disk_size: 8 << 30,
            posix_names: false,
            is_supervised: false,
            survives_lost_disk: false,
            nodes_losing_power: None,
            revision: 1,
            workloads: Vec::new(),
            max_value_size: 60_000,
            assertions: Vec::new(),
            changes_members: false,
            can_be_copied: false,
            has_costly_operations: false,
            mount: String::new(),
        }
    }

    /// Clients ask for the operations of this workload. The application must be [`Workloads`](crate::workloads::Workloads).
    pub fn workload(mut self, workload: Workload) -> Self {
        self.workloads.retain(|other| other.kind != workload.kind);
        self.workloads.insert(self.workloads.partition_point(|other| other.kind < workload.kind), workload);
        self
    }

    /// The most bytes of a value of a workload, up to 8 MiB. The default is 60,000. With 0, all values are numbers below 2³¹.
    pub fn max_value_size(self, bytes: u64) -> Self {
        Self { max_value_size: bytes.min(SIZE_MAX), ..self }
    }

    /// The name of an assertion, which a sweep lists if no run reaches it.
    pub fn assertion(mut self, name: &str) -> Self {
        self.assertions.push(name.to_owned());
        self
    }

    /// The operator can add and remove nodes, and so replace one that has lost its disk.
    pub fn changes_members(self) -> Self {
        Self { changes_members: true, ..self }
    }

    /// A command that an operator may give at any time, such as `"compact"`.
    pub fn operator_command(mut self, name: &str) -> Self {
        self.operator_commands.push(name.to_owned());
        self
    }

    /// The server does not claim to survive this kind of fault, by its name in reports, such as `"crash"` or `"kill"`.
    pub fn without_fault(mut self, name: &str) -> Self {
        self.unsupported_faults.push(name.to_owned());
        self
    }

    /// The bytes that the files of a node may take.
    pub fn disk_size(self, bytes: u64) -> Self {
        Self { disk_size: bytes, ..self }
    }

    /// A new name is durable only after a sync of its directory. On ext4, most syncs of any file will do.
    pub fn posix_names(self) -> Self {
        Self { posix_names: true, ..self }
    }

    /// A supervisor starts a node again after it has exited. A panic stays a violation.
    pub fn supervised(self) -> Self {
        Self { is_supervised: true, ..self }
    }

    /// A node may lose its disk, and start with a blank one under its old number.
    pub fn survives_lost_disk(self) -> Self {
        Self { survives_lost_disk: true, ..self }
    }

    /// For the author of an SDK: the revision of `docs/server-protocol.md` that the program follows. The default is 1.
    pub fn revision(self, revision: u32) -> Self {
        Self { revision: revision.max(1), ..self }
    }
}

impl Default for ServerDesign {
    fn default() -> Self {
        Self::new()
    }
}
