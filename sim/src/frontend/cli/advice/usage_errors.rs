//! Adds a tip to the error that clap reports for an invalid command line.

use super::edits::{COMMANDS, OPTIONS, synonyms, without_error};
use super::misplaced_arguments::corrected;
use super::typed_command::TypedCommand;
use crate::frontend::cli::arguments::definition::definition;
use crate::frontend::cli::arguments::examples::examples;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use seaworthy_engine::base::text::nearest_name::are_opposites;

/// Options of other tools that are keys in a file in Seaworthy, each with the tip to show.
const KEYS: [(&[&str], &str); 2] = [
    (
        &["--nodes", "--node-count", "--cluster-size", "--replicas"],
        "set `cluster_sizes` in a system file, or `cluster.nodes` in a scenario",
    ),
    (
        &["--faults", "--fault", "--nemesis"],
        "a system file rules out faults with `unsupported_faults`; a scenario lists its faults in `timeline`",
    ),
];

/// Adds the corrected command to the error, or else a tip that helps the user find it.
pub(crate) fn add_tips(error: &mut clap::Error, typed: &TypedCommand<'_>) {
    // Drop clap's suggestion of a similar option if it means the opposite.
    if let Some(given) = error.get(ContextKind::InvalidArg)
        && let Some(suggested) = error.get(ContextKind::SuggestedArg)
        && are_opposites(&given.to_string(), &suggested.to_string())
    {
        error.remove(ContextKind::SuggestedArg);
        error.remove(ContextKind::Usage);
    }
    let tip = match without_error(typed, error) {
        _ if let Some(tip) = only_in_full_command(error) => Some(tip),
        Some(valid) => Some(format!("try: {}", corrected(valid))),
        None if error.kind() == ErrorKind::UnknownArgument => place_of_option(typed, error),
        None if error.kind() == ErrorKind::InvalidSubcommand => our_command(error),
        None if error.kind() == ErrorKind::MissingRequiredArgument => examples_for_bare_command(typed),
        None => None,
    };
    if let Some(tip) = tip {
        // Our tip replaces clap's suggestions, which are only based on similar spelling.
        for kind in [ContextKind::SuggestedArg, ContextKind::SuggestedSubcommand, ContextKind::Usage] {
            error.remove(kind);
        }
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    } else if error.kind() == ErrorKind::UnknownArgument && error.get(ContextKind::SuggestedArg).is_none() {
        // Drop clap's suggestion of passing the option as a file name.
        error.remove(ContextKind::Suggested);
    }
}

/// Points to `seaworthy` if the error is about something that a build without the feature `cli` leaves out.
fn only_in_full_command(error: &clap::Error) -> Option<String> {
    const LEFT_OUT: [&str; 5] = ["--system", "process", "pack", "check", "go"];
    let unknown = match error.kind() {
        ErrorKind::UnknownArgument => error.get(ContextKind::InvalidArg)?.to_string(),
        ErrorKind::InvalidSubcommand => error.get(ContextKind::InvalidSubcommand)?.to_string(),
        _ => return None,
    };
    if cfg!(feature = "cli") || !LEFT_OUT.contains(&&*unknown) {
        return None;
    }
    Some(format!(
        "`{unknown}` needs the full command: use `seaworthy`, or `cargo run --` in the root of a clone"
    ))
}

/// Tells the user what Seaworthy calls the unknown command.
fn our_command(error: &clap::Error) -> Option<String> {
    let ours = synonyms(COMMANDS, &error.get(ContextKind::InvalidSubcommand)?.to_string()).next()?;
    Some(format!("the command for that is `{}`", ours.join(" ")))
}

/// Tells the user which commands or file keys provide the unknown option, or a synonym of it.
fn place_of_option(typed: &TypedCommand<'_>, error: &clap::Error) -> Option<String> {
    let root = definition();
    let (_, command) = typed.command()?;
    let unknown = error.get(ContextKind::InvalidArg)?.to_string();
    if let Some((_, keys)) = KEYS.iter().find(|(options, _)| options.contains(&unknown.as_str())) {
        return Some((*keys).to_owned());
    }
    let ours = Vec::from_iter(synonyms(OPTIONS, &unknown).flat_map(<[_]>::first).copied());
    [unknown.as_str()].into_iter().chain(ours).find_map(|option| {
        let long = option.strip_prefix("--")?;
        let has_option = |owner: &&clap::Command| {
            owner.get_arguments().any(|own| own.get_long() == Some(long) && !own.is_hide_set())
        };
        let owners = Vec::from_iter(root.get_subcommands().filter(has_option).map(clap::Command::get_name));
        if owners.contains(&command) {
            Some(format!("`{command}` has the option {option}"))
        } else if owners.is_empty() {
            None
        } else {
            Some(format!("{option} is an option of `{}`", owners.join("`, `")))
        }
    })
}

/// The examples of a command that was typed without any argument.
fn examples_for_bare_command(typed: &TypedCommand<'_>) -> Option<String> {
    let (at, command) = typed.command()?;
    let has_argument = typed.words[at + 1..].iter().any(|word| !word.starts_with('-'));
    let lines = examples(command, typed.program, typed.system);
    (!has_argument && !lines.is_empty()).then(|| format!("for example:\n    {}", lines.join("\n    ")))
}
