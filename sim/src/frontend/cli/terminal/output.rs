//! Output of results to stdout, in colour only on a terminal.

use anstream::AutoStream;
use anstyle::{AnsiColor, Style};
use serde::Serialize;
use std::fmt;
use std::io::{self, BufWriter, Write};
use std::sync::atomic::{AtomicBool, Ordering};

/// Style of a success.
pub(crate) const GOOD: Style = AnsiColor::Green.on_default().bold();
/// Style of a failure.
pub(crate) const BAD: Style = AnsiColor::Red.on_default().bold();
/// Style of a warning, or of a result that is neither a success nor a failure.
pub(crate) const UNSURE: Style = AnsiColor::Yellow.on_default().bold();
/// Style of less important text.
pub(crate) const FAINT: Style = Style::new().dimmed();

/// The output of a command. If the reader closes the pipe, nothing more is written, but the command continues: its exit
/// code must not depend on how much is read.
pub(crate) struct Output {
    stream: Option<BufWriter<Box<dyn Write>>>,
}

impl Output {
    /// The output for results.
    pub(crate) fn stdout() -> Self {
        Self::to(AutoStream::auto(io::stdout()))
    }

    /// The output for text that must not be mixed with results in JSON or XML.
    pub(crate) fn stderr() -> Self {
        Self::to(AutoStream::auto(io::stderr()))
    }

    fn to(stream: impl Write + 'static) -> Self {
        Self { stream: Some(BufWriter::new(Box::new(stream))) }
    }

    /// Writes one line.
    pub(crate) fn line(&mut self, line: impl fmt::Display) -> io::Result<()> {
        self.attempt(|stream| writeln!(stream, "{line}"))
    }

    /// Writes text as it is, without a line end.
    pub(crate) fn text(&mut self, text: &[u8]) -> io::Result<()> {
        self.attempt(|stream| stream.write_all(text))
    }

    /// Writes one JSON object as one line.
    pub(crate) fn json(&mut self, value: &impl Serialize) -> io::Result<()> {
        let line = serde_json::to_string(value)?;
        self.line(line)
    }

    /// Writes everything that is buffered.
    pub(crate) fn flush(&mut self) -> io::Result<()> {
        self.attempt(|stream| stream.flush())
    }

    fn attempt(&mut self, write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> io::Result<()> {
        let Some(stream) = &mut self.stream else { return Ok(()) };
        match write(stream) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => {
                // Dropping the writer would write its buffer once more.
                if let Some(stream) = self.stream.take() {
                    drop(stream.into_parts());
                }
                Ok(())
            }
            result => result,
        }
    }
}

static QUIET: AtomicBool = AtomicBool::new(false);

/// Applies `--quiet` to both outputs of the process.
pub(crate) fn set_quiet(quiet: bool) {
    QUIET.store(quiet, Ordering::Relaxed);
}

/// Whether progress, counts, tables and explanations are left out.
pub(crate) fn is_quiet() -> bool {
    QUIET.load(Ordering::Relaxed)
}

static RAFT: AtomicBool = AtomicBool::new(true);

/// Says whether the system under test shows the state of a Raft.
pub(crate) fn set_raft(is_raft: bool) {
    RAFT.store(is_raft, Ordering::Relaxed);
}

/// Whether elections, terms and roles are printed.
pub(crate) fn is_raft() -> bool {
    RAFT.load(Ordering::Relaxed)
}

/// Prints a line to stderr that is neither a result nor a warning.
pub(crate) fn note(line: impl fmt::Display) {
    if !is_quiet() {
        anstream::eprintln!("{line}");
    }
}

/// Whether stderr shows colours.
pub(crate) fn stderr_is_styled() -> bool {
    AutoStream::choice(&io::stderr()) != anstream::ColorChoice::Never
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use std::sync::{Arc, Mutex};

    #[derive(Clone, Default)]
    struct Shared(Arc<Mutex<Vec<u8>>>);

    impl Write for Shared {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.lock().unwrap().extend_from_slice(bytes);
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    /// What `print` prints, without colours.
    pub(crate) fn printed(print: impl FnOnce(&mut Output) -> io::Result<()>) -> String {
        let shared = Shared::default();
        let mut output = Output::to(anstream::StripStream::new(Box::new(shared.clone()) as Box<dyn Write>));
        print(&mut output).unwrap();
        output.flush().unwrap();
        let bytes = shared.0.lock().unwrap().clone();
        String::from_utf8(bytes).unwrap()
    }

    /// A stream on which every write fails with this error.
    struct Failing(io::ErrorKind);

    impl Write for Failing {
        fn write(&mut self, _: &[u8]) -> io::Result<usize> {
            Err(self.0.into())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn a_closed_pipe_is_no_error_but_a_full_disk_is() {
        let long = "x".repeat(1 << 16);
        let mut closed = Output::to(Failing(io::ErrorKind::BrokenPipe));
        for _ in 0..3 {
            closed.line(&long).unwrap();
        }
        closed.flush().unwrap();
        let mut full = Output::to(Failing(io::ErrorKind::StorageFull));
        assert!(full.line(&long).is_err());
    }
}
