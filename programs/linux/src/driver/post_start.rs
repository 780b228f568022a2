//! Runs the commands of a role's `post_start` one after another, alongside its server.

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

/// The delay before each command, in nanoseconds. A container engine takes about this long to start one, which gives a
/// small server time to begin listening.
const DELAY: u64 = 100_000_000;

#[derive(Default)]
pub(super) struct PostStart {
    /// The hooks that haven't succeeded yet.
    hooks: VecDeque<Hook>,
    /// When the first hook starts.
    due: Option<u64>,
    job: Option<Job>,
}

impl PostStart {
    /// As in Compose, the commands run only for a new container, and not when a container restarts.
    pub(super) fn new(start: &Start, role: Option<&Role>) -> Self {
        let is_owed = start.host.machine.as_ref().is_some_and(|machine| !machine.has_run_post_start);
        let hooks = role.filter(|_| is_owed).into_iter().flat_map(|role| role.service.post_start.clone());
        Self { hooks: hooks.collect(), ..Self::default() }
    }

    pub(super) fn is_over(&self) -> bool {
        self.hooks.is_empty()
    }

    /// Runs the next command when it is due, and returns the time of the next call. Fails with the exit status of a
    /// command that failed.
    pub(super) fn advance(&mut self, kernel: &mut Kernel, shell: &Shell) -> Result<Option<u64>, Exit> {
        match self.job.as_mut().map(|job| job.exit(kernel)) {
            None => {}
            Some(None) => return Ok(None),
            Some(Some(Exit::Code(0))) => {
                self.job = None;
                self.due = None;
                self.hooks.pop_front();
                if self.is_over() {
                    kernel.report(MachineChange::RanPostStart);
                }
            }
            Some(Some(exit)) => return Err(exit),
        }
        let Some(hook) = self.hooks.front() else { return Ok(None) };
        let now = kernel.clock.now();
        if *self.due.get_or_insert(now + DELAY) <= now {
            self.job = run(kernel, shell, hook);
            return Ok(None);
        }
        Ok(self.due)
    }

    /// Drops the remaining hooks and kills the running one, because the container has ended.
    pub(super) fn cancel(&mut self, kernel: &mut Kernel) {
        if let Some(job) = std::mem::take(self).job {
            job.signal(kernel, libc::SIGKILL);
        }
    }
}

/// Starts a hook. Returns `None` if its user is unknown, which ends the host.
fn run(kernel: &mut Kernel, shell: &Shell, hook: &Hook) -> Option<Job> {
    let mut shell = shell.clone();
    if let Some(folder) = &hook.working_dir {
        shell.enter(folder);
    }
    if let Some(name) = &hook.user {
        let (user, home) = io::account_of(kernel, name).ok()?;
        shell.replace_home(home);
        kernel.users.command_override = Some(Rc::new(user));
    }
    let job = shell.run_line(kernel, &hook.command, hook.variables.clone(), LOGGED);
    kernel.users.command_override = None;
    Some(job)
}
