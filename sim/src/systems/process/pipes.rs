//! The three pipes of a child process. No call blocks beyond its deadline, and no buffer grows without a limit.

#![allow(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "only real time can tell that a process hangs"
)]

use super::debugger;
use std::io::{self, ErrorKind, Read, Write};
use std::process::{Child, ChildStderr, ChildStdin, ChildStdout, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

/// The most bytes in a line of stdout.
pub(super) const LINE_BYTES_MAX: usize = 16 << 20;

/// The most bytes of stderr that are taken at once. Older ones are dropped.
const STDERR_BYTES_MAX: usize = 16 << 10;

/// The most that are kept until then. The stacks of all threads may follow the message of a panic.
const KEPT_BYTES_MAX: usize = 256 << 10;

/// How long a process may take to exit after one of its pipes was closed.
const EXIT_TIME: Duration = Duration::from_secs(1);

pub(super) struct Pipes {
    child: Child,
    /// Kills the child and its children if the simulator is killed, which closes its stdin.
    watchdog: Child,
    /// Each pipe is `None` once it is closed.
    stdin: Option<ChildStdin>,
    stdout: Option<ChildStdout>,
    stderr: Option<ChildStderr>,
    /// Bytes of stdout that were not returned yet.
    unread: Vec<u8>,
    logged: Vec<u8>,
    buffer: Vec<u8>,
    /// Whether stderr goes to the user, because a debugger speaks there.
    pub(super) shows_stderr: bool,
}

/// Why there is no line.
pub(super) enum NoLine {
    /// Stdout was closed. Without a status, the process still runs.
    Closed(Option<ExitStatus>),
    TimedOut,
    TooLong,
    Io(io::Error),
}

impl Pipes {
    pub(super) fn spawn(command: &str, variable: Option<(&str, String)>) -> io::Result<Self> {
        let mut shell = Command::new("sh");
        shell.envs(variable);
        shell.args(["-c", command]).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        shell.envs(debugger::is_enabled().then_some((debugger::VARIABLE, "1")));
        let (mut child, watchdog) = system::spawn(&mut shell)?;
        let (stdin, stdout, stderr) = (child.stdin.take(), child.stdout.take(), child.stderr.take());
        Ok(Self {
            child,
            watchdog,
            stdin,
            stdout,
            stderr,
            unread: Vec::new(),
            logged: Vec::new(),
            buffer: vec![0; 64 << 10],
            shows_stderr: false,
        })
    }

    /// The id of the process group.
    pub(super) fn group(&self) -> u32 {
        self.watchdog.id()
    }

    /// Writes `lines`, and reads `count` lines. Returns them without the last line break.
    pub(super) fn exchange(
        &mut self,
        lines: &[u8],
        count: usize,
        timeout: Duration,
    ) -> Result<String, NoLine> {
        let started = Instant::now();
        let (mut unwritten, mut searched, mut missing, mut is_late) = (lines, 0, count, false);
        loop {
            self.write(&mut unwritten);
            while 0 < missing && searched < self.unread.len() {
                let offset = memchr::memchr(b'\n', &self.unread[searched..]);
                missing -= usize::from(offset.is_some());
                searched = offset.map_or(self.unread.len(), |offset| searched + offset + 1);
            }
            if missing == 0 && unwritten.is_empty() {
                let bytes = &self.unread[..searched - 1];
                let answer =
                    str::from_utf8(bytes).map_or_else(|_| String::from_utf8_lossy(bytes), Into::into);
                let answer = answer.into_owned();
                self.unread.drain(..searched);
                return Ok(answer);
            }
            if is_late {
                // Stdout stays open after the end of a process if one of its children holds it.
                let status = self.child.try_wait().map_err(NoLine::Io)?;
                return Err(if status.is_some() { NoLine::Closed(status) } else { NoLine::TimedOut });
            }
            if self.stdout.is_none() {
                return Err(NoLine::Closed(self.wait_for_exit()));
            }
            if LINE_BYTES_MAX < self.unread.len() {
                return Err(NoLine::TooLong);
            }
            let time_left = timeout.saturating_sub(started.elapsed());
            self.read(!unwritten.is_empty(), time_left).map_err(NoLine::Io)?;
            // The pipes were read once more, because it may be this process that was suspended.
            is_late = time_left.is_zero();
        }
    }

    /// The lines that the process has printed to stderr since the last call.
    pub(super) fn take_stderr(&mut self) -> Vec<String> {
        if self.logged.is_empty() {
            return Vec::new();
        }
        let last = &self.logged[self.logged.len().saturating_sub(STDERR_BYTES_MAX)..];
        let lines = String::from_utf8_lossy(last).lines().map(str::to_owned).collect();
        self.logged.clear();
        lines
    }

    /// The bytes of stderr that were not taken yet.
    pub(super) fn stderr(&self) -> &[u8] {
        &self.logged
    }

    /// Closes stdin, and gives the process a moment to exit, so that it can write a profile or its coverage.
    pub(super) fn wait_for_exit(&mut self) -> Option<ExitStatus> {
        self.stdin = None;
        self.wait_since(Instant::now())
    }

    /// The same for several processes, which share that moment.
    pub(super) fn wait_for_all(all: &mut [Self]) {
        all.iter_mut().for_each(|pipes| pipes.stdin = None);
        let started = Instant::now();
        for pipes in all {
            pipes.wait_since(started);
        }
    }

    fn wait_since(&mut self, started: Instant) -> Option<ExitStatus> {
        loop {
            let status = self.child.try_wait().ok()?;
            self.unread.clear();
            self.read(false, Duration::from_millis(1)).ok()?;
            if status.is_some() || EXIT_TIME <= started.elapsed() {
                return status;
            }
        }
    }

    /// Writes as much as the pipe takes. If the process has closed it, its stdout tells what happened.
    fn write(&mut self, unwritten: &mut &[u8]) {
        if unwritten.is_empty() {
            return;
        }
        match self.stdin.as_mut().map(|stdin| stdin.write(unwritten)) {
            Some(Ok(count)) => *unwritten = &unwritten[count..],
            Some(Err(error)) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => {}
            Some(Err(_)) | None => *unwritten = &[],
        }
    }

    /// Waits until a pipe is ready, and reads stdout and stderr.
    fn read(&mut self, wants_to_write: bool, timeout: Duration) -> io::Result<()> {
        let [stdout_is_ready, stderr_is_ready] = system::poll(self, wants_to_write, timeout)?;
        if stdout_is_ready {
            self.unread.extend(read_some(&mut self.stdout, &mut self.buffer)?);
        }
        if stderr_is_ready && self.shows_stderr {
            io::stderr().write_all(read_some(&mut self.stderr, &mut self.buffer)?)?;
        } else if stderr_is_ready {
            self.logged.extend(read_some(&mut self.stderr, &mut self.buffer)?);
            self.logged.drain(..self.logged.len().saturating_sub(KEPT_BYTES_MAX));
        }
        Ok(())
    }
}

impl Drop for Pipes {
    fn drop(&mut self) {
        system::kill_group(&self.watchdog);
        let _ = self.watchdog.wait();
        // An error means that it has ended already.
        let _ = self.child.kill().and_then(|()| self.child.wait());
    }
}

/// Reads from a pipe that is ready, and closes it at its end.
fn read_some<'a>(pipe: &mut Option<impl Read>, buffer: &'a mut [u8]) -> io::Result<&'a [u8]> {
    let count = pipe.as_mut().map_or(Ok(0), |pipe| pipe.read(buffer))?;
    pipe.take_if(|_| count == 0);
    Ok(&buffer[..count])
}

#[cfg(unix)]
mod system {
    use super::{Child, Command, Duration, Pipes, Stdio, io};
    use rustix::event::{PollFd, PollFlags};
    use rustix::process::{Pid, Signal, kill_process_group};
    use std::os::unix::process::CommandExt;

    /// The process and its watchdog, in a group of their own, which does not get the Ctrl-C of the terminal.
    pub(super) fn spawn(command: &mut Command) -> io::Result<(Child, Child)> {
        let watchdog = Command::new("sh")
            .args(["-c", "read -r line; kill -s KILL 0"])
            .stdin(Stdio::piped())
            .process_group(0)
            .spawn()?;
        let child = command.process_group(watchdog.id().cast_signed()).spawn()?;
        rustix::io::ioctl_fionbio(child.stdin.as_ref().expect("it is a pipe"), true)?;
        Ok((child, watchdog))
    }

    /// Whether stdout and stderr can be read. Stdout is polled first, so that stderr has all that was printed before it.
    pub(super) fn poll(pipes: &Pipes, wants_to_write: bool, timeout: Duration) -> io::Result<[bool; 2]> {
        let stdout = pipes.stdout.as_ref().map(|pipe| PollFd::new(pipe, PollFlags::IN));
        let stderr = pipes.stderr.as_ref().map(|pipe| PollFd::new(pipe, PollFlags::IN));
        let stdin =
            pipes.stdin.as_ref().filter(|_| wants_to_write).map(|pipe| PollFd::new(pipe, PollFlags::OUT));
        let mut open = Vec::from_iter([stdout, stderr, stdin].into_iter().flatten());
        match rustix::event::poll(&mut open, timeout.try_into().ok().as_ref()) {
            Ok(_) | Err(rustix::io::Errno::INTR) => {}
            Err(error) => return Err(error.into()),
        }
        let mut ready = open.iter().map(|pipe| !pipe.revents().is_empty());
        Ok([pipes.stdout.is_some(), pipes.stderr.is_some()]
            .map(|is_open| is_open && ready.next() == Some(true)))
    }

    pub(super) fn kill_group(child: &Child) {
        // An error means that the group is empty.
        let _ = kill_process_group(Pid::from_child(child), Signal::KILL);
    }
}

#[cfg(not(unix))]
mod system {
    use super::{Child, Command, Duration, Pipes, io};

    pub(super) fn spawn(_: &mut Command) -> io::Result<(Child, Child)> {
        Err(io::Error::other("systems in another process need Unix; on Windows, use WSL"))
    }

    pub(super) fn poll(_: &Pipes, _: bool, _: Duration) -> io::Result<[bool; 2]> {
        unreachable!("no process was started")
    }

    pub(super) fn kill_group(_: &Child) {}
}
