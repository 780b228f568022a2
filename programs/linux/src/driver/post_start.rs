//! The commands of a role's `post_start`, which run one after the other beside its server.

use super::shell::{Job, LOGGED, Shell};
use crate::io;
use crate::kernel::Kernel;
use crate::process::Exit;
use crate::simulator::protocol::Start;
use seaworthy_wire::commands::Role;
use seaworthy_wire::commands::services::Hook;
use seaworthy_wire::host::machine::MachineChange;
use std::collections::VecDeque;
use std::rc::Rc;

/// The nanoseconds before each command. An engine needs about as long to begin one, in which a small server has begun to listen.
const DELAY: u64 = 100_000_000;

#[derive(Default)]
pub(super) struct PostStart {
    /// The hooks that haven't succeeded yet.
    hooks: VecDeque<Hook>,
    /// When the first of them begins.
    due: Option<u64>,
    job: Option<Job>,
}

impl PostStart {
    /// Compose runs the commands for a new container. The engine does not repeat them when it restarts that.
    pub(super) fn new(start: &Start, role: Option<&Role>) -> Self {
        let is_owed = start.host.machine.as_ref().is_some_and(|machine| !machine.has_run_post_start);
        let hooks = role.filter(|_| is_owed).into_iter().flat_map(|role| role.service.post_start.clone());
        Self { hooks: hooks.collect(), ..Self::default() }
    }

    pub(super) fn is_over(&self) -> bool {
        self.hooks.is_empty()
    }

    /// Returns when it must be called again. The error is the end of a command that has failed.
    pub(super) fn advance(&mut self, kernel: &mut Kernel, shell: &Shell) -> Result<Option<u64>, Exit> {
        match self.job.as_mut().map(|job| job.exit(kernel)) {
            None => {}
            Some(None) => return Ok(None),
            Some(Some(Exit::Code(0))) => {
                (self.job, self.due) = (None, None);
                self.hooks.pop_front();
                if self.is_over() {
                    kernel.report(MachineChange::RanPostStart);
                }
            }
            Some(Some(exit)) => return Err(exit),
        }
        let (Some(hook), now) = (self.hooks.front(), kernel.clock.now()) else { return Ok(None) };
        if *self.due.get_or_insert(now + DELAY) <= now {
            self.job = run(kernel, shell, hook);
            return Ok(None);
        }
        Ok(self.due)
    }

    /// The container has ended, and with it the command that runs.
    pub(super) fn cancel(&mut self, kernel: &mut Kernel) {
        if let Some(job) = std::mem::take(self).job {
            job.signal(kernel, libc::SIGKILL);
        }
    }
}

/// `None` if the host ends, because the user is unknown.
fn run(kernel: &mut Kernel, shell: &Shell, hook: &Hook) -> Option<Job> {
    let mut shell = shell.clone();
    if let Some(folder) = &hook.working_dir {
        shell.enter(folder);
    }
    if let Some(name) = &hook.user {
        let (user, home) = io::account_of(kernel, name).ok()?;
        shell.replace_home(home);
        kernel.users.of_command = Some(Rc::new(user));
    }
    let job = shell.run_line(kernel, &hook.command, hook.variables.clone(), LOGGED);
    kernel.users.of_command = None;
    Some(job)
}
