//! Runs the `subscribe` command from `operations`, which keeps running and prints a line for each log entry.
//!
//! The command's pipe is small, and only a `receive` reads from it. A slow subscriber therefore applies backpressure to
//! the command, and through it to the server.

use super::answer::Attempt;
use super::shell::{Job, Shell};
use crate::io::DriverPipe;
use crate::kernel::Kernel;
use serde_json::{Value, json};

/// A `receive` answers once it has this many entries, even if more are coming.
const ENTRIES_MAX: usize = 100;
/// How much of an invalid line an error quotes.
const QUOTED_BYTES_MAX: usize = 100;

pub(super) struct Subscription {
    job: Job,
    stdout: DriverPipe,
    /// Output that doesn't form a complete line yet.
    unread: Vec<u8>,
    /// The `subscribe` or `receive` that waits for entries.
    waiting: Option<Attempt>,
    /// The entries collected for the answer to `waiting`.
    entries: Vec<Value>,
    /// The position from the command's `trimmed POSITION` line.
    trimmed: Option<u64>,
    has_ended: bool,
}

impl Subscription {
    /// Tracks a `job` that writes to `stdout`.
    pub(super) fn new(job: Job, stdout: DriverPipe, subscribe: Attempt) -> Self {
        Self {
            job,
            stdout,
            unread: Vec::new(),
            waiting: Some(subscribe),
            entries: Vec::new(),
            trimmed: None,
            has_ended: false,
        }
    }

    pub(super) fn receive(&mut self, kernel: &mut Kernel, receive: Attempt) {
        // If an earlier operation is still waiting, the simulator has given up on it, and therefore on the
        // subscription.
        if self.waiting.is_some() {
            self.end(kernel);
        }
        if self.has_ended {
            receive.answer_ended(kernel);
        } else {
            self.waiting = Some(receive);
        }
    }

    pub(super) fn end(&mut self, kernel: &mut Kernel) {
        self.has_ended = true;
        self.job.signal(kernel, libc::SIGKILL);
        if let Some(attempt) = self.waiting.take() {
            attempt.answer_ended(kernel);
        }
    }

    pub(super) fn has_processes(&self, kernel: &Kernel) -> bool {
        self.job.has_processes(kernel)
    }

    /// Reads new entries, and answers the waiting operation when it is complete. Returns the time of the next call.
    pub(super) fn advance(&mut self, kernel: &mut Kernel, shell: &Shell) -> Option<u64> {
        let attempt = self.waiting.take()?;
        let bytes = self.stdout.take(kernel);
        let exit = self.job.exit(kernel);
        let missing = exit.and_then(|exit| shell.missing_command(kernel, exit));
        if let Some(mistake) = self.take_lines(&bytes).err().or(missing) {
            attempt.blame(kernel, &mistake);
            return None;
        }
        let now = kernel.clock.now();
        // The command may have been blocked on the full pipe, so keep reading until no more bytes arrive.
        let is_complete = ENTRIES_MAX <= self.entries.len() || !self.entries.is_empty() && bytes.is_empty();
        let may_get_more = self.trimmed.is_none() && exit.is_none();
        if !is_complete && may_get_more && now < attempt.wait_ends {
            let deadline = if self.entries.is_empty() { attempt.wait_ends } else { now };
            self.waiting = Some(attempt);
            return Some(deadline);
        }
        let mut answer = json!({"entries": std::mem::take(&mut self.entries)});
        if let Some(position) = self.trimmed {
            answer["trimmed"] = position.into();
            self.end(kernel);
        } else if let Some(exit) = exit {
            // An unfinished line is dropped, because its value may be incomplete.
            let cut = if self.unread.is_empty() { "" } else { "; its last line has no line break" };
            kernel.output.print(format!("the subscription has ended: {exit}{cut}\n").as_bytes());
            answer["ended"] = true.into();
            self.end(kernel);
        }
        attempt.answer(kernel, answer, None);
        None
    }

    fn take_lines(&mut self, bytes: &[u8]) -> Result<(), String> {
        self.unread.extend_from_slice(bytes);
        while self.trimmed.is_none()
            && let Some(length) = memchr::memchr(b'\n', &self.unread)
        {
            let line = Vec::from_iter(self.unread.drain(..=length));
            let line = String::from_utf8_lossy(line.trim_ascii());
            let (first, rest) = line.split_once([' ', '\t']).unwrap_or((&line, ""));
            let value = Some(rest.trim_start()).filter(|value| !value.is_empty());
            match (first, first.parse::<u64>()) {
                ("", _) => {}
                (_, Ok(position)) => self.entries.push(json!({"position": position, "value": value})),
                ("trimmed", _) if let Ok(position) = rest.trim_start().parse() => {
                    self.trimmed = Some(position)
                }
                _ => {
                    let start = &line[..line.floor_char_boundary(QUOTED_BYTES_MAX)];
                    return Err(format!(
                        "`subscribe` has printed {start:?}, and a line must be `POSITION VALUE`, `POSITION` or `trimmed POSITION`"
                    ));
                }
            }
        }
        Ok(())
    }
}
