//! Assembles the clap definition of the whole command line, including the shared options and the short and long help.

use super::Arguments;
use super::examples::examples;
use super::headings::OUTPUT;
use super::sweep::SWEEP_GROUPS;
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Command, CommandFactory, FromArgMatches};
use seaworthy_search::scenarios::SystemDescription;
use std::ffi::OsString;

/// Defines all commands. Each also accepts the top-level options, unless it has its own option of the same name.
pub(crate) fn definition() -> Command {
    let help = Arg::new("help")
        .short('h')
        .long("help")
        .action(ArgAction::Help)
        .help("Print help; -h omits details and examples")
        .display_order(101);
    let root = Arguments::command().arg(help);
    let shared = Vec::from_iter(root.get_arguments().cloned());
    root.mut_subcommands(|command| {
        let name = command.get_name().to_owned();
        let shared = shared.iter().map(|option| option.clone().hide(!is_shown(option, &name)));
        match name.as_str() {
            // `go` forwards all its arguments, including `--help`.
            "go" => command,
            "sweep" => in_groups(with_shared_options(command, &Vec::from_iter(shared))),
            _ => with_shared_options(command, &Vec::from_iter(shared)),
        }
    })
}

/// Sorts the options of `sweep` under their headings. This relies on clap ordering headings by their first option, and
/// on `mut_arg` moving an option to the end.
fn in_groups(mut sweep: Command) -> Command {
    for (heading, names) in SWEEP_GROUPS {
        for (position, name) in names.iter().enumerate() {
            // A build without the feature `process` lacks some of them.
            let option = sweep.get_arguments().find(|option| option.get_long() == Some(name));
            if let Some(id) = option.map(|option| option.get_id().clone()) {
                sweep = sweep.mut_arg(id, |option| option.help_heading(heading).display_order(position));
            }
        }
    }
    sweep
}

fn with_shared_options(mut command: Command, shared: &[Arg]) -> Command {
    let has_output =
        command.get_arguments().filter_map(Arg::get_help_heading).any(|heading| heading == OUTPUT);
    for option in shared {
        if command.get_arguments().all(|own| own.get_id() != option.get_id()) {
            let is_output = has_output && option.get_help_heading().is_none();
            let option = option.clone();
            command = command.arg(if is_output { option.help_heading(OUTPUT) } else { option });
        }
    }
    command.mut_subcommands(|command| with_shared_options(command, shared))
}

/// Whether a command's help lists a shared option. Clap accepts global options with every command, even if hidden.
fn is_shown(option: &Arg, command: &str) -> bool {
    match (option.get_id().as_str(), command) {
        ("quiet" | "help", _) => true,
        (_, "check") => false,
        ("system", _) => true,
        ("system_timeout", _) | (_, "explain" | "schema" | "completions") => false,
        // The generator `upgrades` needs two versions.
        (id, "new") => id == "upgrade_from",
        _ => true,
    }
}

/// The help for `--help`, which ends with examples for this program.
pub(crate) fn with_examples(command: Command, program: &str, system: &SystemDescription) -> Command {
    let with_own = |command: Command, name: &str| {
        let lines = examples(name, program, system);
        if lines.is_empty() {
            return command;
        }
        let details = command.get_after_help().map_or_else(String::new, |details| format!("{details}\n\n"));
        command.after_help(format!("{details}Examples:\n  {}", lines.join("\n  ")))
    };
    with_own(command, "").mut_subcommands(|command| {
        let name = command.get_name().to_owned();
        with_own(command, &name)
    })
}

/// The help for `-h`. We don't use clap's own long help for `--help`, because it takes three lines per option.
pub(crate) fn with_short_help(command: Command) -> Command {
    if command.get_name() != "sweep" {
        return command.after_help(None).mut_subcommands(with_short_help);
    }
    let (common, _) = SWEEP_GROUPS[0];
    let hide_uncommon = |option: Arg| {
        let is_hidden = !option.is_positional() && option.get_help_heading() != Some(common);
        option.hide(is_hidden)
    };
    command.mut_args(hide_uncommon).after_help("For all options and some examples, use --help.")
}

/// Reads a command line, which begins with the name of the program.
pub(crate) fn parse(
    command: Command,
    words: impl IntoIterator<Item = OsString>,
) -> Result<(Arguments, ArgMatches), clap::Error> {
    let matches = command.try_get_matches_from(words)?;
    reject_simulation_options(&matches)?;
    let mut arguments = Arguments::from_arg_matches(&matches)?;
    let given = Vec::from_iter(systems(&matches));
    if 1 < given.len() {
        let message =
            "--system is given twice; to test an upgrade, name the old version with --upgrade-from\n";
        return Err(clap::Error::raw(clap::error::ErrorKind::ArgumentConflict, message));
    }
    arguments.system.system = given.first().copied().cloned();
    Ok((arguments, matches))
}

/// `check` simulates nothing, so it rejects the global options that change a run instead of silently ignoring them.
fn reject_simulation_options(matches: &ArgMatches) -> Result<(), clap::Error> {
    let is_given = |id: &&clap::Id| matches.value_source(id.as_str()) == Some(ValueSource::CommandLine);
    let option = matches.ids().filter(|id| *id == "harms_only" || *id == "upgrade_from").find(is_given);
    match (matches.subcommand_name(), option) {
        (Some("check"), Some(id)) => {
            let message = format!("--{} does not apply to `check`\n", id.as_str().replace('_', "-"));
            Err(clap::Error::raw(clap::error::ErrorKind::ArgumentConflict, message))
        }
        _ => Ok(()),
    }
}

/// The values of `--system`, before and after the subcommand. It can't be a global clap option, because `new` and
/// `schema` have a flag of the same name.
pub(crate) fn systems(matches: &ArgMatches) -> impl Iterator<Item = &String> {
    let levels = std::iter::successors(Some(matches), |level| Some(level.subcommand()?.1));
    levels.filter_map(|level| level.try_get_one("system").ok().flatten())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clap_accepts_the_definitions() {
        definition().debug_assert();
    }

    #[test]
    fn each_option_of_sweep_is_in_one_of_its_groups() {
        let definition = definition();
        let options = definition.find_subcommand("sweep").unwrap().get_arguments();
        for name in options.filter(|option| !option.is_hide_set()).filter_map(Arg::get_long) {
            assert_eq!(SWEEP_GROUPS.iter().filter(|(_, names)| names.contains(&name)).count(), 1, "{name}");
        }
    }
}
