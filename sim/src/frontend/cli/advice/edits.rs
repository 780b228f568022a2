//! Suggests a correction for a command line that clap rejects. Each candidate is parsed again, so only valid commands
//! are suggested.

use super::file_kind::FileKind;
use super::typed_command::TypedCommand;
use crate::frontend::cli::arguments::DEFAULT_FILE;
use crate::frontend::cli::arguments::definition::definition;
use crate::frontend::cli::arguments::values::seed;
use crate::frontend::cli::commands::{explain, list};
use clap::error::{ContextKind, ErrorKind};
use std::path::Path;

/// A command that needs more edits is unlikely to be the one that was meant.
const EDITS_MAX: u32 = 3;

/// Each row maps the names that other tools use to the words that replace them in Seaworthy.
type Synonyms = &'static [(&'static [&'static str], &'static [&'static str])];

pub(super) const COMMANDS: Synonyms = &[
    (&["test", "fuzz", "search", "simulate", "explore", "start"], &["sweep"]),
    (&["init", "create", "generate"], &["new"]),
    (&["compose", "convert", "import"], &["new", "--compose"]),
    (&["repro", "reproduce", "rerun", "debug", "show"], &["replay"]),
    (&["trace"], &["replay", "--trace"]),
    (&["minimize", "minimise", "reduce"], &["shrink"]),
    (&["doctor"], &["process", "check"]),
    (&["validate", "verify", "lint"], &["check"]),
    (&["ls"], &["list"]),
    (&["version"], &["--version"]),
];

/// An option may appear in several rows. The first row that produces a valid command wins.
pub(super) const OPTIONS: Synonyms = &[
    (&["--time", "--timeout", "--time-limit", "--max-time", "--duration", "-t"], &["--for"]),
    (&["--iterations", "--count", "--cases", "--max-runs", "--limit", "-n"], &["--runs"]),
    (&["--threads", "--workers", "--parallel"], &["--jobs"]),
    (&["--fail-fast", "-x"], &["--max-failures", "1"]),
    (&["--json"], &["--format", "json"]),
    (&["--junit"], &["--format", "junit"]),
    (&["--config", "--system-file", "-c"], &["--system"]),
    (&["--output", "--out-dir", "--output-dir", "-o"], &["--out"]),
    (&["--skip", "--ignore", "--disable"], &["--without"]),
    (&["--bug"], &["--inject"]),
    (&["--verbose", "--debug", "-v"], &["--trace"]),
    (&["--runs"], &["--candidates"]),
    (&["--template", "--type"], &["--kind"]),
    (&["--rust"], &["--language", "rust"]),
    (&["--python"], &["--language", "python"]),
    (&["--typescript"], &["--language", "typescript"]),
    (&["--go"], &["--language", "go"]),
    (&["--java"], &["--language", "java"]),
    // Seaworthy takes the values of these options as plain arguments.
    (&["--generator", "--scenario", "--file", "-f"], &[]),
];

/// The command itself if it is valid, or a valid one that is a few edits away.
pub(super) fn made_valid(typed: TypedCommand<'_>) -> Option<TypedCommand<'_>> {
    valid_within(typed, EDITS_MAX)
}

/// Finds a valid command within a few edits of one that was rejected with `error`.
pub(super) fn without_error<'a>(typed: &TypedCommand<'a>, error: &clap::Error) -> Option<TypedCommand<'a>> {
    after_edits(typed, error, EDITS_MAX)
}

fn valid_within(typed: TypedCommand<'_>, edits: u32) -> Option<TypedCommand<'_>> {
    match typed.usage_error() {
        Some(error) => after_edits(&typed, &error, edits),
        None => Some(typed),
    }
}

fn after_edits<'a>(typed: &TypedCommand<'a>, error: &clap::Error, edits: u32) -> Option<TypedCommand<'a>> {
    let edits_left = edits.checked_sub(1)?;
    let candidates = match error.kind() {
        ErrorKind::InvalidSubcommand => {
            command_corrections(typed, &error.get(ContextKind::InvalidSubcommand)?.to_string())
        }
        ErrorKind::UnknownArgument => {
            option_corrections(typed, &error.get(ContextKind::InvalidArg)?.to_string())
        }
        ErrorKind::InvalidValue => value_corrections(typed, error),
        ErrorKind::MissingSubcommand | ErrorKind::MissingRequiredArgument => {
            missing_command_corrections(typed)
        }
        _ => None,
    };
    candidates?.into_iter().find_map(|candidate| valid_within(candidate, edits_left))
}

pub(super) fn synonyms(table: Synonyms, word: &str) -> impl Iterator<Item = &'static [&'static str]> {
    table.iter().filter(move |(names, _)| names.contains(&word)).map(|(_, ours)| *ours)
}

/// The candidate corrections for an unknown subcommand.
fn command_corrections<'a>(typed: &TypedCommand<'a>, word: &str) -> Option<Vec<TypedCommand<'a>>> {
    let at = typed.position(word)?;
    let word_before = |distance| at.checked_sub(distance).map(|earlier| typed.words[earlier].as_str());
    let is_list = list::titles().any(|title| title == word);
    let mut edits = Vec::from_iter(synonyms(COMMANDS, word).map(|ours| typed.replace(at, ours)));
    let follows_help = word_before(1) == Some("help");
    let may_be_system = || FileKind::of(word, typed.system).is_some() || word.contains(' ');
    if follows_help && is_list {
        edits.push(typed.replace(at - 1, &["list"]));
    } else if follows_help && explain::knows(typed.system, word) {
        edits.push(typed.replace(at - 1, &["explain"]));
    } else if word_before(1) == Some("process") && may_be_system() {
        edits.push(typed.insert(at, &["check"]));
    } else if word_before(2) == Some("--system")
        && let Some((command_at, _)) = typed.command()
        && at < command_at
        && FileKind::of(&typed.words[at - 1], typed.system) != Some(FileKind::SystemFile)
    {
        // The shell command after `--system` is missing its quotes, so join its words into one.
        let shell_command = typed.words[at - 1..command_at].join(" ");
        edits.push(typed.splice(at - 1..command_at, &[&shell_command]));
    } else if is_list {
        edits.push(typed.insert(at, &["list"]));
    } else if let Some(kind) = FileKind::of(word, typed.system) {
        edits.push(typed.replace(at, &kind.words(word)));
    }
    Some(edits)
}

/// The candidate corrections for an option that the command does not accept.
fn option_corrections<'a>(typed: &TypedCommand<'a>, option: &str) -> Option<Vec<TypedCommand<'a>>> {
    let typed = &typed.with_separate_value(option);
    let at = typed.position(option)?;
    if !option.starts_with('-') {
        // `schema redis.toml` asks for the schema of system files.
        let (_, command) = typed.command()?;
        let is_about_system =
            command == "schema" && FileKind::of(option, typed.system) == Some(FileKind::SystemFile);
        return is_about_system.then(|| vec![typed.replace(at, &["--system"])]);
    }
    let Some((command_at, command)) = typed.command() else {
        let edited =
            if option == "-v" { typed.replace_all(&["--version"]) } else { typed.insert(at, &["sweep"]) };
        return Some(vec![edited]);
    };
    if at < command_at {
        // Move the subcommand in front of its option.
        return Some(vec![typed.remove(command_at).insert(at, &[command])]);
    }
    let mut edits = Vec::from_iter(synonyms(OPTIONS, option).map(|ours| typed.replace(at, ours)));
    match (command, option) {
        (_, "--version" | "-V") => edits.push(typed.replace_all(&["--version"])),
        ("run", "--seeds" | "--runs" | "--for" | "--budget") => {
            edits.push(typed.replace(command_at, &["sweep"]));
        }
        ("sweep", "--seed") => {
            let first = seed(typed.words.get(at + 1)?).ok()?;
            edits.push(typed.replace(command_at, &["run"]));
            let range = format!("{first}..{}", first.checked_add(1)?);
            edits.push(typed.splice(at..at + 2, &["--seeds", &range, "--swarm-seeds", &range]));
        }
        _ => {}
    }
    Some(edits)
}

/// The candidate corrections for a value that belongs to a different option of the command.
fn value_corrections<'a>(typed: &TypedCommand<'a>, error: &clap::Error) -> Option<Vec<TypedCommand<'a>>> {
    let root = definition();
    let (_, command) = typed.command()?;
    let value = error.get(ContextKind::InvalidValue)?.to_string();
    let option_at = typed.position(&value)?.checked_sub(1)?;
    if !typed.words[option_at].starts_with("--") {
        return None;
    }
    let ignore_case = false;
    let accepts_value = |option: &&clap::Arg| {
        option.get_possible_values().iter().any(|possible| possible.matches(&value, ignore_case))
    };
    let options =
        root.find_subcommand(command)?.get_arguments().filter(accepts_value).filter_map(clap::Arg::get_long);
    Some(options.map(|long| typed.replace(option_at, &[&format!("--{long}")])).collect())
}

/// The candidate corrections for a command line that names a system, but is missing its subcommand or an argument.
fn missing_command_corrections<'a>(typed: &TypedCommand<'a>) -> Option<Vec<TypedCommand<'a>>> {
    let typed = &typed.with_separate_value("--system");
    let system = match typed.position("--system") {
        Some(at) => typed.words.get(at + 1)?,
        None if typed.system.program.is_some() && Path::new(DEFAULT_FILE).is_file() => DEFAULT_FILE,
        None => return None,
    };
    let names_only_system =
        |at: usize| typed.words[at + 1..].iter().all(|word| word == "--system" || word == system);
    Some(match typed.command() {
        None => vec![typed.append(&["sweep"])],
        Some((at, "check")) if names_only_system(at) => vec![typed.insert(at, &["process"])],
        Some((_, "process")) => vec![typed.append(&["check"])],
        Some((at, "run")) => {
            let is_server = FileKind::of(system, typed.system) == Some(FileKind::SystemFile);
            let one_run = typed.insert(at + 1, &[if is_server { "servers" } else { "swarm" }]);
            let has_seed = typed.with_separate_value("--seed").position("--seed").is_some();
            if has_seed { vec![one_run] } else { vec![typed.replace(at, &["sweep"]), one_run] }
        }
        Some(_) => Vec::new(),
    })
}
