//! A command line as the user typed it, with the edits from which corrections are built.

use crate::frontend::cli::arguments::definition::{definition, parse};
use clap::ArgMatches;
use seaworthy_engine::base::text::safe_text::shell_quoted;
use seaworthy_search::scenarios::SystemDescription;
use std::ffi::OsString;
use std::fmt;
use std::ops::Range;

/// A command line. It is displayed so that it can be pasted into a shell.
#[derive(Clone)]
pub(crate) struct TypedCommand<'a> {
    /// The program name that suggested commands begin with.
    pub(crate) program: &'a str,
    /// The system that is compiled into the program.
    pub(crate) system: &'a SystemDescription,
    /// The arguments after the name of the program.
    pub(crate) words: Vec<String>,
}

impl TypedCommand<'_> {
    /// The reason why clap rejects the command. Returns `None` if the command is valid, or asks for help.
    pub(super) fn usage_error(&self) -> Option<clap::Error> {
        self.parsed().err().filter(clap::Error::use_stderr)
    }

    pub(super) fn matches(&self) -> Option<ArgMatches> {
        self.parsed().ok()
    }

    fn parsed(&self) -> Result<ArgMatches, clap::Error> {
        let words = [self.program].into_iter().chain(self.words.iter().map(String::as_str));
        Ok(parse(definition(), words.map(OsString::from))?.1)
    }

    pub(super) fn last_position(&self, word: &str) -> Option<usize> {
        self.words.iter().rposition(|typed| typed == word)
    }

    /// Removes `--system` and its value from the command.
    pub(super) fn without_system(&self) -> Self {
        let typed = self.with_separate_value("--system");
        match typed.position("--system") {
            Some(at) if at + 1 < typed.words.len() => typed.splice(at..at + 2, &[]),
            _ => typed,
        }
    }

    pub(super) fn position(&self, word: &str) -> Option<usize> {
        self.words.iter().position(|typed| typed == word)
    }

    /// The position and the name of the subcommand.
    pub(super) fn command(&self) -> Option<(usize, &str)> {
        let root = definition();
        let takes_value = |word: &str| {
            let mut options = root.get_arguments().filter(|option| option.get_action().takes_values());
            word.strip_prefix("--").is_some_and(|long| options.any(|option| option.get_long() == Some(long)))
        };
        self.words.iter().map(String::as_str).enumerate().find(|(at, word)| {
            let is_option_value = || 0 < *at && takes_value(&self.words[at - 1]);
            root.find_subcommand(word).is_some() && !is_option_value()
        })
    }

    /// Splits `--option=value` into two words.
    pub(super) fn with_separate_value(&self, option: &str) -> Self {
        let value = |word: &'_ String| Some(word.strip_prefix(option)?.strip_prefix('=')?.to_owned());
        match self.words.iter().enumerate().find_map(|(at, word)| Some((at, value(word)?))) {
            Some((at, value)) => self.splice(at..at + 1, &[option, &value]),
            None => self.clone(),
        }
    }

    pub(super) fn splice(&self, range: Range<usize>, words: &[&str]) -> Self {
        let mut edited = self.clone();
        edited.words.splice(range, words.iter().map(|word| (*word).to_owned()));
        edited
    }

    pub(super) fn replace(&self, at: usize, words: &[&str]) -> Self {
        self.splice(at..at + 1, words)
    }

    pub(super) fn remove(&self, at: usize) -> Self {
        self.replace(at, &[])
    }

    pub(super) fn insert(&self, at: usize, words: &[&str]) -> Self {
        self.splice(at..at, words)
    }

    pub(super) fn append(&self, words: &[&str]) -> Self {
        self.insert(self.words.len(), words)
    }

    /// A command for the same program, with entirely different arguments.
    pub(super) fn replace_all(&self, words: &[&str]) -> Self {
        self.splice(0..self.words.len(), words)
    }
}

impl fmt::Display for TypedCommand<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.program)?;
        self.words.iter().try_for_each(|word| write!(f, " {}", shell_quoted(word)))
    }
}
