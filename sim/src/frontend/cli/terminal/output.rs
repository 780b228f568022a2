//! All of the command line's output goes through this module. It adds colour only on a terminal, and escapes control
//! characters in text that came from the user.

use super::screen_size::rows_of;
use super::style::rendered;
pub(crate) use super::style::{BAD, FAINT, GOOD, Style, UNSURE};
use anstream::AutoStream;
use seaworthy_engine::base::text::safe_text::safe_text;
use seaworthy_search::scenarios::Diagnostics;
use serde::Serialize;
use std::fmt;
use std::io::{self, BufWriter, Write};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

/// The output of a command. If the reader closes the pipe, nothing more is written, but the command continues: its exit
/// code must not depend on how much is read.
pub(crate) struct Output {
    stream: Option<BufWriter<Box<dyn Write>>>,
    /// Whether text was written since the last blank line.
    is_in_paragraph: bool,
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
        Self { stream: Some(BufWriter::new(Box::new(stream))), is_in_paragraph: false }
    }

    /// Writes one line.
    pub(crate) fn line(&mut self, line: impl fmt::Display) -> io::Result<()> {
        let line = line.to_string();
        self.is_in_paragraph = !line.is_empty() && !line.ends_with('\n');
        self.attempt(|stream| writeln!(stream, "{}", rendered(&line)))
    }

    /// Writes a blank line, unless the last line was blank.
    pub(crate) fn end_paragraph(&mut self) -> io::Result<()> {
        if self.is_in_paragraph { self.line("") } else { Ok(()) }
    }

    /// Writes text that already includes its line endings.
    pub(crate) fn text(&mut self, text: &[u8]) -> io::Result<()> {
        self.attempt(|stream| stream.write_all(safe_text(&String::from_utf8_lossy(text)).as_bytes()))
    }

    /// Writes a line that GitHub Actions is meant to obey. `command` follows its `::`.
    pub(crate) fn workflow_command(&mut self, command: &str) -> io::Result<()> {
        self.attempt(|stream| writeln!(stream, "::{}", safe_text(command)))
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
                // Take the writer apart, because dropping it whole would write its buffer once more.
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
        print_to_stderr(format_args!("{line}"));
    }
}

/// Like `eprintln!`, but renders styles, and escapes text that came from the user.
macro_rules! stderr_line {
    ($($arguments:tt)*) => {
        $crate::frontend::cli::terminal::output::print_to_stderr(format_args!($($arguments)*))
    };
}
pub(crate) use stderr_line;

pub(crate) fn print_to_stderr(line: fmt::Arguments<'_>) {
    let line = line.to_string();
    end_dots();
    ROWS_ON_STDERR.fetch_add(rows_of(&line), Ordering::Relaxed);
    anstream::eprintln!("{}", rendered(&line));
}

static ROWS_ON_STDERR: AtomicUsize = AtomicUsize::new(0);

/// How many rows of a screen the notes and warnings have taken.
pub(crate) fn rows_on_stderr() -> usize {
    ROWS_ON_STDERR.load(Ordering::Relaxed)
}

/// The dots in the unfinished last line of stderr.
static DOTS: AtomicUsize = AtomicUsize::new(0);

const BEFORE_DOTS: &str = "still running ";

/// Shows that the command is alive, without taking a line each time.
pub(crate) fn note_dot() {
    if !is_quiet() {
        let is_first = DOTS.fetch_add(1, Ordering::Relaxed) == 0;
        anstream::eprint!("{}.", if is_first { BEFORE_DOTS } else { "" });
    }
}

pub(crate) fn end_dots() {
    let dots = DOTS.swap(0, Ordering::Relaxed);
    if 0 < dots {
        ROWS_ON_STDERR.fetch_add(rows_of(&(BEFORE_DOTS.to_owned() + &".".repeat(dots))), Ordering::Relaxed);
        anstream::eprintln!();
    }
}

/// Prints a file's errors or warnings to stderr. They have their own colours, which we keep unless the text needs escaping.
pub(crate) fn print_diagnostics(diagnostics: &Diagnostics) {
    let styled = diagnostics.render(true);
    let plain = anstream::adapter::strip_str(&styled).to_string();
    let safe = safe_text(&plain);
    end_dots();
    ROWS_ON_STDERR.fetch_add(rows_of(plain.strip_suffix('\n').unwrap_or(&plain)), Ordering::Relaxed);
    anstream::eprint!("{}", if safe == plain { styled.into() } else { safe });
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
