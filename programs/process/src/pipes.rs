//! Reads and writes the three pipes of a child process. No call blocks beyond its deadline, and no buffer grows without
//! limit.

use super::debugger;
use super::group::Group;
use super::host_traps::Moment;
use super::stopwatch::{Stopwatch, TimeLimit, Timeout};
use super::usage::Usage;
use std::io::{self, ErrorKind, Read, Write};
use std::process::{Child, ChildStderr, ChildStdin, ChildStdout, Command, ExitStatus, Stdio};
use std::time::Duration;

/// How many bytes of stderr are returned at once. Older ones are dropped.
const STDERR_BYTES_MAX: usize = 16 << 10;

/// How many bytes of stderr are buffered. This is larger because the stacks of all threads may follow a panic's
/// message.
const KEPT_BYTES_MAX: usize = 256 << 10;

/// How long a process may take to exit after one of its pipes was closed.
const EXIT_TIME: TimeLimit = TimeLimit { time: Duration::from_secs(1), allows_all_cores: true };

/// The time that a process may spend in fast steps between two samples of its memory.
const MEMORY_PERIOD: Duration = Duration::from_millis(500);

/// The prefix of the stderr line in which a process says where in its code it is.
const PLACE_PREFIX: &[u8] = b"seaworthy: at ";
/// How long the process may take to print that line.
const PLACE_TIME: TimeLimit = TimeLimit { time: Duration::from_secs(1), allows_all_cores: false };

/// The most bytes that one read takes from a pipe.
const READ_BYTES_MAX: usize = 64 << 10;

/// The simulator's ends of the three pipes.
struct Streams {
    stdin: Option<ChildStdin>,
    stdout: Option<ChildStdout>,
    stderr: Option<ChildStderr>,
}

/// What a process may use besides time.
#[derive(Clone, Copy)]
pub(super) struct Allowance {
    /// The size limit for a line of stdout.
    pub(super) line: u64,
    /// The limit on resident memory, in bytes.
    pub(super) memory: Option<u64>,
    /// See [`Usage::of_group`].
    pub(super) launcher: Option<u32>,
}

pub struct Pipes {
    /// The process handle. This is `None` for a copy of a host, which the original host started.
    child: Option<Child>,
    group: Group,
    /// Each pipe is `None` once it is closed.
    stdin: Option<ChildStdin>,
    stdout: Option<ChildStdout>,
    stderr: Option<ChildStderr>,
    /// Bytes of stdout that were not returned yet.
    unread: Vec<u8>,
    /// Bytes of stderr that were not taken yet.
    logged: Vec<u8>,
    buffer: Vec<u8>,
    pub(super) allowance: Allowance,
    /// The time that the process has spent in steps since its memory was sampled.
    unsampled: Duration,
    /// Whether stderr is passed through to the user, because a debugger prints there.
    pub(super) shows_stderr: bool,
}

/// The pipes for the copy of a host. The simulator holds both ends until the copy has opened its own.
pub(super) struct NewPipes {
    streams: Streams,
    ends: system::Ends,
}

impl NewPipes {
    pub(super) fn create() -> io::Result<Self> {
        system::prepare_copy().map(|(streams, ends)| Self { streams, ends })
    }

    /// Where the copy opens its stdin, stdout and stderr.
    pub(super) fn paths(&self) -> [String; 3] {
        system::paths(&self.ends)
    }

    pub(super) fn connected_to(self, group: Group, allowance: Allowance) -> Pipes {
        Pipes::new(None, group, self.streams, allowance)
    }
}

/// Why there is no line.
pub(super) enum NoLine {
    /// Stdout was closed. Without a status, the process is still running.
    Closed(Option<ExitStatus>),
    TimedOut(Timeout),
    OutOfMemory,
    TooLong,
    Io(io::Error),
}

impl Pipes {
    pub(super) fn spawn(
        command: &str,
        variables: Vec<(&str, String)>,
        allowance: Allowance,
    ) -> io::Result<Self> {
        let mut shell = Command::new("sh");
        shell.envs(variables);
        shell.args(["-c", command]).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        if debugger::is_enabled() {
            shell.env(debugger::VARIABLE, "1");
        }
        let group = Group::with_watchdog()?;
        let mut child = system::spawn(&mut shell, &group)?;
        let streams =
            Streams { stdin: child.stdin.take(), stdout: child.stdout.take(), stderr: child.stderr.take() };
        Ok(Self::new(Some(child), group, streams, allowance))
    }

    fn new(
        child: Option<Child>,
        group: Group,
        Streams { stdin, stdout, stderr }: Streams,
        allowance: Allowance,
    ) -> Self {
        Self {
            child,
            group,
            stdin,
            stdout,
            stderr,
            unread: Vec::new(),
            logged: Vec::new(),
            buffer: vec![0; READ_BYTES_MAX],
            allowance,
            unsampled: Duration::ZERO,
            shows_stderr: false,
        }
    }

    fn try_wait(&mut self) -> io::Result<Option<ExitStatus>> {
        self.child.as_mut().map_or_else(|| self.group.status(), Child::try_wait)
    }

    /// The id of the process group.
    pub(super) fn group(&self) -> u32 {
        self.group.id()
    }

    /// Writes `lines`, and reads `count` lines. Returns them without the last line break.
    pub(super) fn exchange(
        &mut self,
        lines: &[u8],
        count: usize,
        stopwatch: &mut Stopwatch,
    ) -> Result<String, NoLine> {
        let mut last_sample = Moment::now();
        let mut unwritten = lines;
        let mut searched_bytes = 0;
        let mut missing_lines = count;
        let mut timeout = None;
        loop {
            self.write(&mut unwritten);
            while 0 < missing_lines && searched_bytes < self.unread.len() {
                match memchr::memchr(b'\n', &self.unread[searched_bytes..]) {
                    Some(offset) => {
                        missing_lines -= 1;
                        searched_bytes += offset + 1;
                    }
                    None => searched_bytes = self.unread.len(),
                }
            }
            if missing_lines == 0 && unwritten.is_empty() {
                self.watch_memory(last_sample)?;
                return Ok(self.take_lines(searched_bytes));
            }
            if let Some(timeout) = timeout {
                // Stdout stays open after the end of a process if one of its children holds it.
                let status = self.try_wait().map_err(NoLine::Io)?;
                return Err(if status.is_some() {
                    NoLine::Closed(status)
                } else {
                    NoLine::TimedOut(timeout)
                });
            }
            if self.stdout.is_none() {
                return Err(NoLine::Closed(self.wait_for_exit()));
            }
            if self.allowance.line < self.unread.len() as u64 {
                return Err(NoLine::TooLong);
            }
            let time_left = stopwatch.period().saturating_sub(last_sample.elapsed());
            if time_left.is_zero() {
                timeout = stopwatch.add(last_sample.elapsed(), self.sample()?);
                last_sample = Moment::now();
            }
            // After a timeout, the pipes are read once more: the output may have come during the sample.
            let wants_to_write = !unwritten.is_empty();
            self.read(wants_to_write, time_left).map_err(NoLine::Io)?;
        }
    }

    /// Takes the first `length` bytes of stdout, and drops the line break at their end.
    fn take_lines(&mut self, length: usize) -> String {
        let bytes = &self.unread[..length - 1];
        let lines =
            str::from_utf8(bytes).map_or_else(|_| String::from_utf8_lossy(bytes), Into::into).into_owned();
        self.unread.drain(..length);
        self.unread.shrink_to(4 * self.buffer.len());
        lines
    }

    /// Samples the memory now and then, to catch growth in steps that are each too fast for a sample of their own.
    fn watch_memory(&mut self, last_sample: Moment) -> Result<(), NoLine> {
        if self.allowance.memory.is_some() {
            self.unsampled += last_sample.elapsed();
        }
        if MEMORY_PERIOD <= self.unsampled { self.sample().map(drop) } else { Ok(()) }
    }

    fn sample(&mut self) -> Result<Usage, NoLine> {
        self.unsampled = Duration::ZERO;
        let usage = Usage::of_group(self.group(), self.allowance.launcher);
        if self.allowance.memory.is_some_and(|max| super::memory_use::exceeds(&usage.processes, max)) {
            Err(NoLine::OutOfMemory)
        } else {
            Ok(usage)
        }
    }

    /// Asks the process where in the system's code it is. It must get no further input afterwards.
    pub(super) fn ask_for_place(&mut self) -> Option<String> {
        self.group.ask();
        let mut stopwatch = Stopwatch::new(PLACE_TIME);
        let mut last_sample = Moment::now();
        while self.stderr.is_some() {
            self.unread = Vec::new();
            self.read_without_input(stopwatch.period().saturating_sub(last_sample.elapsed())).ok()?;
            if let Some(start) = memchr::memmem::rfind(&self.logged, PLACE_PREFIX)
                && let Some(length) = memchr::memchr(b'\n', &self.logged[start..])
            {
                let line = Vec::from_iter(self.logged.drain(start..=start + length));
                return Some(String::from_utf8_lossy(&line[PLACE_PREFIX.len()..length]).into_owned());
            }
            if self.has_run_out_of_time(&mut stopwatch, &mut last_sample) {
                break;
            }
        }
        None
    }

    /// The lines that the process has printed to stderr since the last call.
    pub fn take_stderr(&mut self) -> Vec<String> {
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
        let mut stopwatch = Stopwatch::new(EXIT_TIME);
        let mut last_sample = Moment::now();
        loop {
            let status = self.poll_exit().ok()?;
            if status.is_some() || self.has_run_out_of_time(&mut stopwatch, &mut last_sample) {
                return status;
            }
        }
    }

    /// Like `wait_for_exit`, for several processes that share one grace period. No verdict depends on whether they exit
    /// in time.
    pub(super) fn wait_for_all(all: &mut [Self]) {
        all.iter_mut().for_each(|pipes| pipes.stdin = None);
        let started = Moment::now();
        for pipes in all {
            while matches!(pipes.poll_exit(), Ok(None)) && started.elapsed() < EXIT_TIME.time {}
        }
    }

    fn poll_exit(&mut self) -> io::Result<Option<ExitStatus>> {
        let status = self.try_wait()?;
        self.unread.clear();
        self.read_without_input(Duration::from_millis(1))?;
        Ok(status)
    }

    /// Takes a sample if one is due, and says whether the time has run out.
    fn has_run_out_of_time(&self, stopwatch: &mut Stopwatch, last_sample: &mut Moment) -> bool {
        let elapsed = last_sample.elapsed();
        if elapsed < stopwatch.period() {
            return false;
        }
        *last_sample = Moment::now();
        stopwatch.add(elapsed, Usage::of_group(self.group(), self.allowance.launcher)).is_some()
    }

    /// Writes as much as the pipe accepts. If the process has closed the pipe, its stdout will show what happened.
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

    /// Like `read`, when there is no input to write.
    fn read_without_input(&mut self, timeout: Duration) -> io::Result<()> {
        self.read(false, timeout)
    }

    /// Waits until a pipe is ready, and reads stdout and stderr. Stdin counts only if the caller `wants_to_write`.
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
        self.group.kill();
        // An error means that it has ended already.
        let _ = self.child.as_mut().map(|child| child.kill().and_then(|()| child.wait()));
    }
}

/// Reads from a pipe that is ready, and closes it at its end.
fn read_some<'a>(pipe: &mut Option<impl Read>, buffer: &'a mut [u8]) -> io::Result<&'a [u8]> {
    let count = pipe.as_mut().map_or(Ok(0), |pipe| pipe.read(buffer))?;
    if count == 0 {
        *pipe = None;
    }
    Ok(&buffer[..count])
}

#[cfg(unix)]
mod system {
    use super::{Child, Command, Duration, Group, Pipes, Streams, io};
    use rustix::event::{PollFd, PollFlags};
    use std::os::fd::{AsRawFd, OwnedFd};
    use std::os::unix::process::CommandExt;

    pub(super) type Ends = [OwnedFd; 3];

    /// Makes the simulator the parent of orphaned processes, such as every copy of a host. [`Usage`](super::Usage) can
    /// then find them, and they get reaped even in a container whose first process reaps nothing.
    fn adopt_orphans() -> io::Result<()> {
        #[cfg(target_os = "linux")]
        rustix::process::set_child_subreaper(Some(rustix::process::getpid()))?;
        Ok(())
    }

    pub(super) fn spawn(command: &mut Command, group: &Group) -> io::Result<Child> {
        // An emulator may refuse this. The only consequence is that an orphan escapes the limits.
        let _ = adopt_orphans();
        crate::host_traps::turn_off();
        let child = command.process_group(group.id().cast_signed()).spawn()?;
        rustix::io::ioctl_fionbio(child.stdin.as_ref().expect("it is a pipe"), true)?;
        Ok(child)
    }

    pub(super) fn prepare_copy() -> io::Result<(Streams, Ends)> {
        adopt_orphans()?;
        let (input, stdin) = io::pipe()?;
        let (stdout, output) = io::pipe()?;
        let (stderr, errors) = io::pipe()?;
        let [stdin, stdout, stderr]: [OwnedFd; 3] = [stdin.into(), stdout.into(), stderr.into()];
        rustix::io::ioctl_fionbio(&stdin, true)?;
        let streams =
            Streams { stdin: Some(stdin.into()), stdout: Some(stdout.into()), stderr: Some(stderr.into()) };
        Ok((streams, [input.into(), output.into(), errors.into()]))
    }

    pub(super) fn paths(ends: &Ends) -> [String; 3] {
        ends.each_ref().map(|end| format!("/proc/{}/fd/{}", std::process::id(), end.as_raw_fd()))
    }

    /// Whether stdout and stderr can be read. Stdout is polled first, so that stderr has all that was printed before it.
    pub(super) fn poll(pipes: &Pipes, wants_to_write: bool, timeout: Duration) -> io::Result<[bool; 2]> {
        let stdout = pipes.stdout.as_ref().map(|pipe| PollFd::new(pipe, PollFlags::IN));
        let stderr = pipes.stderr.as_ref().map(|pipe| PollFd::new(pipe, PollFlags::IN));
        let stdin = match &pipes.stdin {
            Some(pipe) if wants_to_write => Some(PollFd::new(pipe, PollFlags::OUT)),
            _ => None,
        };
        let mut open = Vec::from_iter([stdout, stderr, stdin].into_iter().flatten());
        match rustix::event::poll(&mut open, timeout.try_into().ok().as_ref()) {
            Ok(_) | Err(rustix::io::Errno::INTR) => {}
            Err(error) => return Err(error.into()),
        }
        let mut ready = open.iter().map(|pipe| !pipe.revents().is_empty());
        // A closed pipe has no entry in `open`.
        let stdout_is_ready = pipes.stdout.is_some() && ready.next() == Some(true);
        let stderr_is_ready = pipes.stderr.is_some() && ready.next() == Some(true);
        Ok([stdout_is_ready, stderr_is_ready])
    }
}

#[cfg(not(unix))]
mod system {
    use super::{Child, Command, Duration, Group, Pipes, Streams, io};

    pub(super) type Ends = std::convert::Infallible;

    pub(super) fn spawn(_: &mut Command, _: &Group) -> io::Result<Child> {
        unreachable!("there is no group")
    }

    pub(super) fn poll(_: &Pipes, _: bool, _: Duration) -> io::Result<[bool; 2]> {
        unreachable!("no process was started")
    }

    pub(super) fn prepare_copy() -> io::Result<(Streams, Ends)> {
        unreachable!("no process was started")
    }

    pub(super) fn paths(ends: &Ends) -> [String; 3] {
        match *ends {}
    }
}
