//! Aliases for the names that this crate had in release 6d33db6, when it was called `seaworthy-node`, so that programs
//! written against it still compile.
//!
//! The aliases for `storage`, `grpc`, `torture` and `bench` are defined at the end of those modules, because defining
//! them here would create an import cycle.
//!
//! Enums and traits are re-exported without a deprecation warning, because a type alias can't fully replace them.

#![allow(missing_docs, non_upper_case_globals)]

use crate::client::{Client, ClientError, Transport};
use crate::driver::ServerHandle;
use crate::faulty_network::NetworkFaults;
use crate::in_process_network::{InProcessNetwork, InProcessSender};
use crate::processes::LaunchOptions;
use crate::storage::{FileStorage, JsonStorage, StorageError};
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::journal::Identity;
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::NodeId;
use std::path::Path;
use std::time::Duration;

#[doc(hidden)]
pub mod scratch {
    #[deprecated = "use `temporary_directory::TemporaryDirectory`"]
    pub type Scratch = crate::temporary_directory::TemporaryDirectory;
}

#[doc(hidden)]
pub mod network {
    pub use crate::driver::Network;

    #[deprecated = "use `faulty_network::NetworkFaults`"]
    pub type Faults = crate::faulty_network::NetworkFaults;
    #[deprecated = "use `faulty_network::FaultyNetwork`"]
    pub type Faulty<N> = crate::faulty_network::FaultyNetwork<N>;
    #[deprecated = "use `in_process_network::InProcessSender`"]
    pub type Outlet = crate::in_process_network::InProcessSender;
    #[deprecated = "use `in_process_network::InProcessNetwork`"]
    pub type Switch = crate::in_process_network::InProcessNetwork;
}

#[doc(hidden)]
pub mod server {
    use crate::driver;
    pub use crate::driver::{RequestError, ServerError};
    use std::num::NonZeroU64;

    #[deprecated = "snapshots follow the size of the state, see `Config::snapshot_log_percent`"]
    pub const SNAPSHOT_BYTES: NonZeroU64 = NonZeroU64::new(64 << 20).expect("it is not zero");

    #[deprecated = "use `driver::Server`"]
    pub type Server = driver::Server;
    #[deprecated = "use `driver::ServerHandle`"]
    pub type Handle = driver::ServerHandle;
    #[deprecated = "use `driver::Status`"]
    pub type Status = driver::Status;
    #[deprecated = "use `driver::FollowerStatus`"]
    pub type FollowerStatus = driver::FollowerStatus;
}

#[doc(hidden)]
pub mod fleet {
    pub use crate::processes::NetworkKind as Wiring;

    #[deprecated = "use `processes::LaunchOptions`"]
    pub type Launch = crate::processes::LaunchOptions;

    #[deprecated = "use `processes::wait_for_stdin_end`"]
    pub fn abandoned() -> std::io::Result<impl Future<Output = ()>> {
        crate::processes::wait_for_stdin_end()
    }
}

#[doc(hidden)]
impl FileStorage {
    #[deprecated = "use `create`"]
    pub fn found(path: &Path, identity: Identity, state: DurableState) -> Result<(), StorageError> {
        Self::create(path, identity, state)
    }
}

#[doc(hidden)]
impl JsonStorage {
    #[deprecated = "use `create`"]
    pub fn found(path: &Path, identity: Identity, state: DurableState) -> Result<(), StorageError> {
        Self::create(path, identity, state)
    }
}

#[doc(hidden)]
impl NetworkFaults {
    #[deprecated = "use `set_delay`"]
    pub fn delay(&self, delay: Duration) {
        self.set_delay(delay);
    }

    #[deprecated = "use `set_loss`"]
    pub fn lose(&self, percent: u32) {
        self.set_loss(percent);
    }
}

#[doc(hidden)]
impl InProcessNetwork {
    #[deprecated = "use `sender`"]
    pub fn outlet(&self) -> InProcessSender {
        self.sender()
    }

    #[deprecated = "use `connect`"]
    pub fn plug(&self, handle: ServerHandle) {
        self.connect(handle);
    }

    #[deprecated = "use `disconnect`"]
    pub fn unplug(&self, node: NodeId) {
        self.disconnect(node);
    }
}

#[doc(hidden)]
impl ServerHandle {
    #[deprecated = "use `failover_timeout`"]
    pub fn patience(&self) -> Duration {
        self.failover_timeout()
    }
}

#[doc(hidden)]
impl<T: Transport> Client<T> {
    #[deprecated = "use `execute_with_mode`"]
    pub async fn execute_by(&mut self, command: Command, mode: ReadMode) -> Result<Answer, ClientError> {
        self.execute_with_mode(command, mode).await
    }
}

#[doc(hidden)]
impl LaunchOptions {
    #[deprecated = "use `serve_command`"]
    pub fn serve(&self, program: &Path) -> std::process::Command {
        self.serve_command(program)
    }
}

#[cfg(feature = "simulator")]
#[doc(hidden)]
impl crate::torture::Fault {
    #[deprecated = "use `IsolateLeader`"]
    pub const CutLeader: Self = Self::IsolateLeader;
    #[deprecated = "use `IsolateFollower`"]
    pub const CutFollower: Self = Self::IsolateFollower;
    #[deprecated = "use `CutLink`"]
    pub const CutPair: Self = Self::CutLink;
    #[deprecated = "use `SlowNetwork`"]
    pub const Slow: Self = Self::SlowNetwork;
}

#[cfg(feature = "simulator")]
#[doc(hidden)]
impl crate::torture::OverloadReport {
    #[deprecated = "use `passed`"]
    pub fn withstood(&self) -> bool {
        self.passed()
    }
}
