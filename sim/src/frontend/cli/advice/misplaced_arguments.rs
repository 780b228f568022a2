//! Suggests the right command when an argument is in the wrong place, such as a system file given as a scenario.

use super::edits::made_valid;
use super::file_kind::FileKind;
use super::meant_file::{meant_by, systems_in};
use super::typed_command::TypedCommand;
use crate::frontend::cli::arguments::DEFAULT_FILE;
use crate::frontend::cli::arguments::definition::{definition, systems};
use crate::frontend::cli::commands::list;
use clap::ArgMatches;
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_search::output::artifact::program_of;
use seaworthy_search::sweep::{Source, SourceError};
use std::fmt;
use std::path::Path;

/// Files of other tools that no command accepts, each with a hint about what to do instead.
const OTHER_FILES: [(&[&str], &str); 2] = [
    (&["Cargo.toml"], "is a crate manifest; in a starter's folder, try: cargo run -- sweep"),
    (
        &["Dockerfile", "Containerfile"],
        "builds an image, but a system file runs a saved image; see `seaworthy explain compose`",
    ),
];

/// Tells the user what kind of thing an argument is, and which command accepts it.
pub(crate) struct Advice<'a> {
    argument: String,
    kind: &'static str,
    suggestion: TypedCommand<'a>,
}

impl fmt::Display for Advice<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} is {}; try: {}", path_argument(&self.argument), self.kind, self.suggestion)
    }
}

fn advice<'a>(argument: &str, kind: &'static str, suggestion: TypedCommand<'a>) -> Option<Advice<'a>> {
    Some(Advice { argument: argument.to_owned(), kind, suggestion: made_valid(suggestion)? })
}

/// Moves any misplaced argument of a valid command to where it belongs.
pub(super) fn corrected(typed: TypedCommand<'_>) -> TypedCommand<'_> {
    let advice = typed.matches().and_then(|matches| for_any(&typed, &matches));
    advice.map_or(typed, |advice| advice.suggestion)
}

/// The advice for the first value that is in the wrong place; `None` if there is none.
pub(crate) fn for_any<'a>(typed: &TypedCommand<'a>, matches: &ArgMatches) -> Option<Advice<'a>> {
    for_system(typed, matches)
        .or_else(|| for_compose(typed, matches))
        .or_else(|| for_argument(typed, matches))
}

/// A subcommand's name, and the values of its positional argument.
struct Positionals<'a> {
    command: &'a str,
    values: Vec<&'a str>,
}

fn positionals(matches: &ArgMatches) -> Option<Positionals<'_>> {
    // The arguments of `go` belong to the Go tool.
    let (command, own_matches) = matches.subcommand().filter(|(command, _)| *command != "go")?;
    let root = definition();
    let positional = root.find_subcommand(command)?.get_positionals().next()?;
    let values = own_matches.get_raw(positional.get_id().as_str()).into_iter().flatten();
    Some(Positionals { command, values: values.filter_map(|value| value.to_str()).collect() })
}

/// The advice for a positional argument.
pub(crate) fn for_argument<'a>(typed: &TypedCommand<'a>, matches: &ArgMatches) -> Option<Advice<'a>> {
    let Positionals { command, values } = positionals(matches)?;
    values.into_iter().find_map(|argument| {
        let names_nothing = || {
            let found = Source::find_all(argument, typed.system);
            matches!(found, Err(SourceError::Folder { .. } | SourceError::Unknown { .. }))
        };
        // Only guess a different file if the argument names no scenarios, because a folder of scenarios may contain a
        // system file too. Never guess for `new`, whose new file may be named like an existing one.
        let is_meant =
            |file: &str| file == argument || (!["new", "explain"].contains(&command) && names_nothing());
        match meant_by(argument, typed.system).filter(|(file, _)| is_meant(file)) {
            Some((file, kind)) => {
                advice(&file, kind.name(), for_file(typed, command, argument, &file, &kind)?)
            }
            None if Path::new(argument).exists() => None,
            None => for_word(typed, command, typed.last_position(argument)?),
        }
    })
}

/// A hint for a positional argument that is a well-known file of another tool, such as `Cargo.toml`.
pub(crate) fn for_other_file(matches: &ArgMatches) -> Option<String> {
    positionals(matches)?.values.into_iter().find_map(|argument| {
        let is_named = |name: &&str| Path::new(argument).ends_with(name);
        let (_, text) = OTHER_FILES.iter().find(|(names, _)| names.iter().any(is_named))?;
        Some(format!("{} {text}", path_argument(argument)))
    })
}

/// The advice for the value of `--system`, or the argument of `process check`.
fn for_system<'a>(typed: &TypedCommand<'a>, matches: &ArgMatches) -> Option<Advice<'a>> {
    let typed = &typed.with_separate_value("--system");
    let value = systems(matches).next().or_else(|| argument_of_process_check(matches))?;
    let introduces_value = |pair: &[String]| ["--system", "check"].contains(&&*pair[0]) && pair[1] == *value;
    let at = typed.words.windows(2).position(introduces_value)? + 1;
    let Some((file, kind)) = meant_by(value, typed.system) else { return for_missing_quotes(typed, at) };
    let suggestion = match &kind {
        // Don't guess at a scenario that the user didn't name, because the command may have failed for another reason.
        FileKind::Scenario if file != *value => return None,
        FileKind::SystemFile if file != *value => typed.replace(at, &[&file]),
        FileKind::SystemFile | FileKind::Pack => return None,
        FileKind::Program(command) if *command == path_argument(value) => return None,
        FileKind::Program(command) => typed.replace(at, &[command]),
        _ => typed.replace_all(&kind.words(&file)),
    };
    advice(&file, kind.name(), suggestion)
}

fn argument_of_process_check(matches: &ArgMatches) -> Option<&String> {
    let (_, check_matches) = matches.subcommand_matches("process")?.subcommand()?;
    check_matches.try_get_one::<String>("words").ok()?
}

/// The advice for a shell command without its quotes, as in `--system python3 raft.py`, whose script was taken for a
/// scenario. The shell command begins at position `at`.
fn for_missing_quotes<'a>(typed: &TypedCommand<'a>, at: usize) -> Option<Advice<'a>> {
    if typed.words[at - 1] != "--system" {
        return None;
    }
    let script = typed.words.get(at + 1)?;
    let kind @ FileKind::Program(_) = FileKind::of(script, typed.system)? else { return None };
    let shell_command = format!("{} {}", typed.words[at], path_argument(script));
    advice(script, kind.name(), typed.splice(at..at + 2, &[&shell_command]))
}

/// The advice for a value of `--compose` that is a folder, or that does not exist.
fn for_compose<'a>(typed: &TypedCommand<'a>, matches: &ArgMatches) -> Option<Advice<'a>> {
    matches.subcommand_matches("new")?;
    let typed = &typed.with_separate_value("--compose");
    let at = typed.position("--compose")? + 1;
    let value = Path::new(typed.words.get(at)?);
    let names_file = value.exists() && !value.is_dir();
    if names_file || value == "-" {
        return None;
    }
    let files = systems_in(if value.is_dir() { value } else { value.parent()? }, typed.system);
    let (file, kind) = files.iter().find(|(_, kind)| *kind == FileKind::ComposeFile)?;
    advice(file, kind.name(), typed.replace(at, &[file]))
}

/// If a sweep is about to test the built-in system, suggests the command for a system in the current folder instead.
pub(crate) fn for_unused_system<'a>(typed: &TypedCommand<'a>, matches: &ArgMatches) -> Option<Advice<'a>> {
    let has_system = typed.system.program.is_none()
        || systems(matches).next().is_some()
        || Path::new(DEFAULT_FILE).is_file();
    if has_system || matches.subcommand_name() != Some("sweep") || !positionals(matches)?.values.is_empty() {
        return None;
    }
    let (file, kind) = systems_in(Path::new(""), typed.system).into_iter().next()?;
    let words = kind.words(&file);
    let suggestion =
        if kind == FileKind::SystemFile { typed.insert(0, &words) } else { typed.replace_all(&words) };
    advice(&file, kind.name(), suggestion)
}

/// Suggests the same command with the program that saved this failure. Returns `None` if a test saved it.
pub(crate) fn for_other_program(typed: &TypedCommand<'_>, failure: &Path) -> Option<String> {
    let program = program_of(failure)?;
    let typed = typed.without_system();
    let (command_at, _) = typed.command()?;
    let without_leading_options = typed.splice(0..command_at, &[]);
    Some(format!("try: {}", TypedCommand { program: &program, ..without_leading_options }))
}

/// The right command for the file that `argument` stands for. Returns `None` if `command` already accepts the file.
fn for_file<'a>(
    typed: &TypedCommand<'a>,
    command: &str,
    argument: &str,
    file: &str,
    kind: &FileKind,
) -> Option<TypedCommand<'a>> {
    match (kind, command) {
        (FileKind::ComposeFile, _)
        | (FileKind::Scenario, "check" | "merge")
        | (FileKind::SavedFailure, "explain") => Some(typed.replace_all(&kind.words(file))),
        (FileKind::Scenario, _) if file != argument => {
            Some(typed.replace(typed.last_position(argument)?, &[file]))
        }
        (_, "new") | (FileKind::Scenario | FileKind::SavedFailure, _) => None,
        (FileKind::History, "check" | "merge") | (FileKind::Pack, "replay") => None,
        (FileKind::SystemFile, "check") => Some(typed.replace_all(&["process", "check", file])),
        (FileKind::Program(program), "check") => Some(typed.replace_all(&["process", "check", program])),
        (FileKind::SystemFile | FileKind::Program(_), _) => {
            let typed = typed.without_system();
            Some(typed.remove(typed.last_position(argument)?).insert(0, &kind.words(file)))
        }
        (FileKind::History | FileKind::Pack, _) => Some(typed.replace_all(&kind.words(file))),
    }
}

/// The advice for the word at position `at`, which is not the name of a file.
fn for_word<'a>(typed: &TypedCommand<'a>, command: &str, at: usize) -> Option<Advice<'a>> {
    let word = typed.words[at].as_str();
    let (kind, suggestion) = match (command, word) {
        (_, "help") => ("not an argument", typed.replace_all(&[command, "--help"])),
        ("replay" | "shrink" | "keep" | "harm" | "pack", "last" | "latest")
        | ("sweep" | "list" | "bugs", "all") => ("the default", typed.remove(at)),
        ("new", _)
            if word.ends_with(".toml")
                && typed.position("--system").or(typed.position("--program")).is_some() =>
        {
            let project = Path::new(word).file_stem()?.to_str()?;
            ("a name for a system file", typed.replace_all(&["new", "--program", project]))
        }
        ("explain", _) if list::titles().any(|title| title == word) => {
            ("a list", typed.replace_all(&["list", word]))
        }
        ("explain", _) if definition().find_subcommand(word).is_some() => {
            ("a command", typed.replace_all(&[word, "--help"]))
        }
        _ => return None,
    };
    advice(word, kind, suggestion)
}
