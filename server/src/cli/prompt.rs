//! The prompt: reads commands line by line, and prints their answers in the same order.

use super::prompt_backend::Backend;
use super::prompt_commands::{OPERATOR_COMMANDS, OperatorCommand};
use super::{Result, USAGE};
use rustyline::completion::Completer;
use rustyline::error::ReadlineError;
use rustyline::history::MemHistory;
use rustyline::{Editor, Helper, Highlighter, Hinter, Validator};
use seaworthy_core::kv::{Command, ParseError, SYNOPSES};
use seaworthy_history::safe_text::with_escapes;
use std::io::{self, BufRead, IsTerminal, Read, Write};
use std::process::ExitCode;
use tokio::runtime::Runtime;

/// The maximum length of a line, in bytes. It fits the largest command with every byte escaped as `\xHH`.
const LINE_MAX: u64 = 16 << 20;

/// The source of the command lines.
pub(super) enum LineSource {
    Terminal(Box<Editor<CommandCompleter, MemHistory>>),
    Stdin,
    Lines(Vec<String>),
}

impl LineSource {
    /// Reads from stdin. On a terminal, prints the greeting and offers line editing.
    pub(super) fn stdin(greeting: &str) -> Result<Self> {
        if !io::stdin().is_terminal() {
            return Ok(Self::Stdin);
        }
        let mut editor = Editor::with_history(rustyline::Config::default(), MemHistory::new())?;
        editor.set_helper(Some(CommandCompleter));
        writeln!(io::stdout(), "{greeting}")?;
        Ok(Self::Terminal(Box::new(editor)))
    }

    /// The next line; `None` at the end.
    fn next(&mut self) -> Result<Option<String>> {
        match self {
            Self::Terminal(editor) => match editor.readline("> ") {
                Ok(line) => {
                    editor.add_history_entry(&line)?;
                    Ok(Some(line))
                }
                Err(ReadlineError::Eof) => Ok(None),
                // Ctrl-C discards the line, as in a shell.
                Err(ReadlineError::Interrupted) => Ok(Some(String::new())),
                Err(error) => Err(error.into()),
            },
            Self::Stdin => {
                let mut line = Vec::new();
                let read = io::stdin().lock().take(LINE_MAX + 1).read_until(b'\n', &mut line)?;
                if LINE_MAX < read as u64 {
                    return Err(format!("a line on stdin is longer than {LINE_MAX} bytes").into());
                }
                let line = String::from_utf8(line)
                    .map_err(|_| "a line on stdin is not UTF-8: write other bytes as \\xHH")?;
                Ok((read != 0).then_some(line))
            }
            Self::Lines(lines) => Ok((!lines.is_empty()).then(|| lines.remove(0))),
        }
    }
}

/// A prompt that runs its commands on a [`Backend`].
pub(super) struct Prompt<'a> {
    runtime: &'a Runtime,
    backend: Backend,
    /// Whether all commands so far have succeeded.
    succeeded: bool,
}

impl<'a> Prompt<'a> {
    pub(super) fn new(runtime: &'a Runtime, backend: Backend) -> Self {
        Self { runtime, backend, succeeded: true }
    }

    pub(super) fn into_backend(self) -> Backend {
        self.backend
    }

    /// Runs the commands of all lines. On a terminal the exit code is 0, since the user has seen the errors; otherwise
    /// it tells whether a command has failed.
    pub(super) fn run(&mut self, mut source: LineSource) -> Result<ExitCode> {
        loop {
            let line = match source.next() {
                Ok(Some(line)) => line,
                Ok(None) => break,
                Err(error) => {
                    eprintln!("error: {error}");
                    return Ok(ExitCode::from(USAGE));
                }
            };
            let answer = match OperatorCommand::parse(&line) {
                Some(Ok(OperatorCommand::Exit)) => break,
                Some(Ok(command)) => self.runtime.block_on(self.backend.execute_operator_command(&command)),
                Some(Err(usage)) => Err(usage),
                None if line.trim().is_empty() => continue,
                None => self.execute(&line),
            };
            if !self.print(answer)? {
                break;
            }
        }
        let failed = !self.succeeded && !matches!(source, LineSource::Terminal(_));
        Ok(if failed { ExitCode::FAILURE } else { ExitCode::SUCCESS })
    }

    /// Runs one operator command.
    pub(super) fn run_one(&mut self, command: &OperatorCommand) -> Result<ExitCode> {
        let answer = self.runtime.block_on(self.backend.execute_operator_command(command));
        self.print(answer)?;
        Ok(if self.succeeded { ExitCode::SUCCESS } else { ExitCode::FAILURE })
    }

    fn execute(&mut self, line: &str) -> std::result::Result<String, String> {
        let command = Command::parse_typed(line).map_err(|error| match error {
            // The error of the key-value store would list only its own commands.
            ParseError::UnknownCommand { word, nearest: None } => {
                format!("unknown command {word}: HELP lists all commands")
            }
            error => error.to_string(),
        })?;
        let answer = self.runtime.block_on(self.backend.execute(command));
        answer.map(|answer| answer.to_string()).map_err(|error| error.to_string())
    }

    /// Prints an answer. Returns `false` if the reader of stdout has closed it.
    fn print(&mut self, answer: std::result::Result<String, String>) -> Result<bool> {
        self.succeeded &= answer.is_ok();
        for address in self.backend.take_strangers() {
            eprintln!("warning: {} belongs to another cluster, and was left alone", escaped(&address));
        }
        let text = match answer {
            Ok(text) => escaped(&text),
            Err(reason) => format!("(error) {}", escaped(&reason)),
        };
        let mut out = io::stdout().lock();
        match writeln!(out, "{text}").and_then(|()| out.flush()) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(false),
            written => Ok(written.map(|()| true)?),
        }
    }
}

/// Escapes sequences that a terminal or a CI service would interpret, because values and errors may come from other
/// users.
fn escaped(text: &str) -> String {
    with_escapes(text, |character| character.escape_unicode().to_string()).replace('\t', r"\u{9}")
}

/// Completes the names of commands when the user presses Tab.
#[derive(Helper, Highlighter, Hinter, Validator)]
pub(super) struct CommandCompleter;

impl Completer for CommandCompleter {
    type Candidate = String;

    fn complete(
        &self,
        line: &str,
        position: usize,
        _: &rustyline::Context<'_>,
    ) -> rustyline::Result<(usize, Vec<String>)> {
        let typed = line.get(..position).unwrap_or(line).to_ascii_uppercase();
        let names = SYNOPSES.iter().chain(&OPERATOR_COMMANDS).map(|synopsis| synopsis.name);
        let matches = names.filter(|name| !typed.is_empty() && name.starts_with(&typed));
        Ok((0, matches.map(|name| format!("{name} ")).collect()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_escaped_except_line_ends() {
        assert_eq!(escaped("a\u{1b}[2Jb\nc\u{202e}"), "a\\u{1b}[2Jb\nc\\u{202e}");
    }

    #[test]
    fn an_answer_forms_no_workflow_command() {
        assert_eq!(escaped("::error::a ##[error]b"), r"\u{3a}:error::a ##\u{5b}error]b");
    }
}
