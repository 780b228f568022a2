//! Manages a child's process group. The group is killed when it is dropped, and never outlives the simulator.

use std::io;
use std::process::{Child, ExitStatus};

pub(super) struct Group {
    id: u32,
    /// A shell that leads the group. If the simulator is killed, the shell's stdin closes, and it kills the group.
    watchdog: Option<Child>,
}

impl Group {
    /// A group that has only its watchdog so far. It doesn't receive the terminal's Ctrl-C.
    pub(super) fn with_watchdog() -> io::Result<Self> {
        let watchdog = system::spawn_watchdog()?;
        Ok(Self { id: watchdog.id(), watchdog: Some(watchdog) })
    }

    /// Adopts the group that the child `id` leads. It needs no watchdog, because that child ends by itself once its
    /// pipes close.
    pub(super) fn led_by(id: u32) -> Option<Self> {
        system::is_child(id).then_some(Self { id, watchdog: None })
    }

    pub(super) fn id(&self) -> u32 {
        self.id
    }

    /// The leader's exit status, or `None` if it is still running or is a watchdog.
    pub(super) fn status(&self) -> io::Result<Option<ExitStatus>> {
        if self.watchdog.is_some() { Ok(None) } else { system::status(self.id) }
    }

    /// Signals the processes to print where in their code they are. A process without a handler ignores this.
    pub(super) fn ask(&self) {
        system::ask(self.id);
    }

    pub(super) fn kill(&self) {
        system::kill(self.id);
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        self.kill();
        let _ = self.watchdog.as_mut().map(Child::wait);
        system::wait(self.id);
    }
}

#[cfg(unix)]
mod system {
    use super::{Child, ExitStatus, io};
    use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, WaitOptions};
    use rustix::process::{kill_process_group, waitid, waitpgid};
    use std::os::unix::process::{CommandExt, ExitStatusExt};
    use std::process::{Command, Stdio};

    pub(super) fn spawn_watchdog() -> io::Result<Child> {
        crate::host_traps::turn_off();
        let mut shell = Command::new("sh");
        shell.args(["-c", "read -r line; kill -s KILL 0"]).stdin(Stdio::piped()).process_group(0).spawn()
    }

    fn pid(id: u32) -> Pid {
        Pid::from_raw(id.cast_signed()).expect("a child has a positive id")
    }

    pub(super) fn is_child(id: u32) -> bool {
        0 < id.cast_signed() && status(id).is_ok()
    }

    /// Reads the exit status without reaping the process. It stays a zombie, so that no other group can get its id.
    pub(super) fn status(id: u32) -> io::Result<Option<ExitStatus>> {
        let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        let end = waitid(WaitId::Pid(pid(id)), options)?;
        let raw = end.and_then(|end| end.exit_status().map(|code| code << 8).or(end.terminating_signal()));
        Ok(raw.map(ExitStatus::from_raw))
    }

    pub(super) fn ask(id: u32) {
        let _ = kill_process_group(pid(id), Signal::WINCH);
    }

    pub(super) fn kill(id: u32) {
        // An error means that the group is empty.
        let _ = kill_process_group(pid(id), Signal::KILL);
    }

    /// Waits for the killed processes that the simulator has started or adopted.
    pub(super) fn wait(id: u32) {
        while waitpgid(pid(id), WaitOptions::empty()).is_ok() {}
    }
}

#[cfg(not(unix))]
mod system {
    use super::{Child, ExitStatus, io};

    pub(super) fn spawn_watchdog() -> io::Result<Child> {
        Err(io::Error::other("systems in another process need Unix; on Windows, use WSL"))
    }

    pub(super) fn is_child(_: u32) -> bool {
        false
    }

    pub(super) fn status(_: u32) -> io::Result<Option<ExitStatus>> {
        Ok(None)
    }

    pub(super) fn ask(_: u32) {}

    pub(super) fn kill(_: u32) {}

    pub(super) fn wait(_: u32) {}
}
