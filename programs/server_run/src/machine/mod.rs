//! The machine under one node: its process, the supervisor that restarts it, and its files.

pub mod process;
pub mod failed_calls;
pub mod files;
pub mod countdown;
pub mod limits;

use countdown::Countdown;
use files::ServerFiles;
use process::{Process, Supervisor};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::engine::host::Host;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_shared_types::Milestone;
use seaworthy_wire::test_commands::FailedCheck;

/// The state that a server's host has in addition to the engine's `Host`. It outlives the process.
pub(crate) struct Machine {
    pub(crate) process: Process,
    pub(crate) supervisor: Supervisor,
    pub(crate) files: ServerFiles,
    /// The fault that waits for a file operation.
    pub(crate) countdown: Option<Countdown>,
    /// The microseconds by which the wall clock is ahead of the host's clock.
    pub(crate) wall_offset: i64,
    /// The furthest milestone that the node has reached in this run.
    pub(crate) milestone: Option<Milestone>,
    /// Whether the node is a self-testing program that has exited with 0 at some point. The host stays up, and a fault
    /// may restart the program.
    pub(crate) has_passed: bool,
    /// How the `ready` command last failed, unless it has succeeded since.
    pub(crate) failed_check: Option<Box<FailedCheck>>,
}

impl Machine {
    pub(crate) fn new(node: NodeId, scenario: &Scenario, declaration: &Declaration) -> Self {
        let design = declaration.server.as_ref().expect("a server must declare `Design::server`");
        let deployment = declaration.roles.deployment_of(node);
        let faults = scenario.host_faults.iter().copied().filter(|fault| !deployment.rules_out(fault.kind()));
        Self {
            process: Process::default(),
            supervisor: Supervisor::default(),
            files: ServerFiles::new(design.posix_names, &Vec::from_iter(faults))
                .mounted_at(&design.mount)
                .for_linux(declaration.has_machine()),
            countdown: None,
            wall_offset: 0,
            milestone: None,
            has_passed: false,
            failed_check: None,
        }
    }

    /// Whether the program runs only once, and has exited with 0. Such a node serves nothing, but doesn't count as down.
    pub(crate) fn is_done<R: Replica>(&self, host: &Host<R>) -> bool {
        self.has_passed || host.has_finished
    }

    /// Cancels a fault that waits for a file operation, unless it also counts the operations of later starts.
    pub(crate) fn disarm(&mut self) {
        self.countdown.take_if(|countdown| !countdown.counts_all);
    }

    /// See [`Countdown::failing_read`].
    pub(crate) fn failing_read(&self) -> Option<u32> {
        self.countdown.as_ref()?.failing_read()
    }

    pub(crate) fn erase_files(&mut self) {
        self.files = self.files.blank();
    }
}
