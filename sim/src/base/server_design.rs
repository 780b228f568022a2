//! What a server declares besides that which every system does.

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
    pub(crate) revision: u32,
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
            revision: 1,
        }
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
