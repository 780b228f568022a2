//! Advice for a command that has refused an argument which belongs elsewhere, such as a system file in place of a scenario.

use super::file_kind::FileKind;
use super::typed_command::TypedCommand;
use super::usage_errors::made_valid;
use crate::base::safe_text::path_argument;
use crate::frontend::cli::arguments::definition::{definition, systems};
use crate::frontend::cli::commands::list;
use clap::ArgMatches;
use std::path::Path;

/// Says what a positional argument is, and which command takes it; `None` if each is in its place.
pub(crate) fn for_argument(typed: &TypedCommand<'_>, matches: &ArgMatches) -> Option<String> {
    let (command, own_matches) = matches.subcommand().filter(|(command, _)| *command != "go")?;
    let root = definition();
    let positional = root.find_subcommand(command)?.get_positionals().next()?;
    own_matches.get_raw(positional.get_id().as_str())?.find_map(|argument| {
        let argument = argument.to_str()?;
        let at = typed.words.iter().rposition(|word| word == argument)?;
        match FileKind::of(argument, typed.system) {
            Some(kind) => advice(argument, kind.name(), for_file(typed, command, at, &kind)?),
            None if Path::new(argument).exists() => None,
            None => for_word(typed, command, at),
        }
    })
}

/// The same for the value of `--system`, or the argument of `process check`.
pub(crate) fn for_system(typed: &TypedCommand<'_>, matches: &ArgMatches) -> Option<String> {
    let typed = &typed.with_separate_value("--system");
    let checked = || {
        let (_, own_matches) = matches.subcommand().filter(|(command, _)| *command == "process")?;
        own_matches.subcommand()?.1.try_get_one::<String>("words").ok()?
    };
    let value = systems(matches).next().or_else(checked)?;
    let is_value = |pair: &[String]| ["--system", "check"].contains(&&*pair[0]) && pair[1] == *value;
    let at = typed.words.windows(2).position(is_value)? + 1;
    let Some(kind) = FileKind::of(value, typed.system) else {
        // The shell command lacks its quotes, so that its script has become a scenario.
        let script = typed.words.get(at + 1).filter(|_| typed.words[at - 1] == "--system")?;
        let kind = FileKind::of(script, typed.system).filter(|kind| matches!(kind, FileKind::Program(_)))?;
        return advice(
            script,
            kind.name(),
            typed.splice(at..at + 2, &[&format!("{value} {}", path_argument(script))]),
        );
    };
    let right = match &kind {
        FileKind::SystemFile | FileKind::Pack => return None,
        FileKind::Program(command) if *command == path_argument(value) => return None,
        FileKind::Program(command) => typed.replace(at, &[command]),
        FileKind::ComposeFile | FileKind::Scenario | FileKind::History => typed.other(&kind.words(value)),
    };
    advice(value, kind.name(), right)
}

fn advice(argument: &str, kind: &str, right: TypedCommand<'_>) -> Option<String> {
    Some(format!("{} is {kind}; try: {}", path_argument(argument), made_valid(right)?))
}

/// The command for the file at this position; `None` if `command` takes it.
fn for_file<'a>(
    typed: &TypedCommand<'a>,
    command: &str,
    at: usize,
    kind: &FileKind,
) -> Option<TypedCommand<'a>> {
    let file = &typed.words[at];
    match (kind, command) {
        (FileKind::ComposeFile, _) | (FileKind::Scenario, "check" | "merge") => {
            Some(typed.other(&kind.words(file)))
        }
        (_, "new") | (FileKind::Scenario, _) | (FileKind::History, "check" | "merge") => None,
        (FileKind::Pack, "replay") => None,
        (FileKind::SystemFile, "check") => Some(typed.other(&["process", "check", file])),
        (FileKind::Program(program), "check") => Some(typed.other(&["process", "check", program])),
        (FileKind::SystemFile | FileKind::Program(_), _) => {
            Some(typed.replace(at, &[]).insert(0, &kind.words(file)))
        }
        (FileKind::History | FileKind::Pack, _) => Some(typed.other(&kind.words(file))),
    }
}

/// The advice for the word at this position, which names no file.
fn for_word(typed: &TypedCommand<'_>, command: &str, at: usize) -> Option<String> {
    let word = typed.words[at].as_str();
    let (kind, right) = match (command, word) {
        (_, "help") => ("no argument", typed.other(&[command, "--help"])),
        ("replay" | "shrink" | "keep" | "harm" | "pack", "last" | "latest")
        | ("sweep" | "list" | "bugs", "all") => ("the default", typed.replace(at, &[])),
        ("new", _)
            if word.ends_with(".toml")
                && typed.position("--system").or(typed.position("--program")).is_some() =>
        {
            let project = Path::new(word).file_stem()?.to_str()?;
            ("a name for a system file", typed.other(&["new", "--program", project]))
        }
        ("explain", _) if list::titles().any(|title| title == word) => {
            ("a list", typed.other(&["list", word]))
        }
        ("explain", _) if definition().find_subcommand(word).is_some() => {
            ("a command", typed.other(&[word, "--help"]))
        }
        _ => return None,
    };
    advice(word, kind, right)
}
