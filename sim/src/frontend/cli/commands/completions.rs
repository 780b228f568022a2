//! `seaworthy completions`: prints a shell script that completes commands, options, and the names that `list` shows.

use super::{explain, list};
use crate::frontend::cli::arguments::definition::definition;
use crate::frontend::cli::{Error, Exit, Output};
use clap_complete::Shell;
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_search::sweep::built_in_names;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// A list of words to complete, and the arguments that accept them.
struct Names {
    /// Pairs of a command and the id of one of its arguments.
    arguments: &'static [(&'static str, &'static str)],
    words: Vec<&'static str>,
    takes_files: bool,
}

/// Prints the script. For PowerShell and Elvish, clap completes only commands and options.
pub(crate) fn completions(
    system: &SystemDescription,
    shell: Shell,
    output: &mut Output,
) -> Result<Exit, Error> {
    let path = PathBuf::from(std::env::args_os().next().unwrap_or_default());
    let program = path.file_stem().and_then(|name| name.to_str()).unwrap_or("seaworthy");
    let all = all_names(system);
    let mut root = definition();
    for Names { arguments, words, .. } in &all {
        for (command, id) in *arguments {
            root = root.mut_subcommand(command, |command| {
                command.mut_arg(id, |argument| argument.value_parser(words.clone()))
            });
        }
    }
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut root, program, &mut script);
    let script = String::from_utf8_lossy(&script).into_owned();
    let script = all.iter().fold(script, |script, names| amended(script, shell, program, names));
    output.text(script.as_bytes())?;
    output.flush()?;
    Ok(Exit::Ok)
}

fn all_names(system: &SystemDescription) -> [Names; 4] {
    let scenarios: Vec<&str> = built_in_names(system).collect();
    let topics: BTreeSet<&str> = tree_of(scenarios.iter().filter_map(|name| Some(name.rsplit_once('/')?.0)));
    // The system chooses the names of its bugs and properties, so skip any with characters that a shell may interpret.
    let plain = |name: String| {
        let is_plain = name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
        is_plain.then(|| &*name.leak())
    };
    [
        Names {
            arguments: &[
                ("run", "scenarios"),
                ("sweep", "scenarios"),
                ("replay", "target"),
                ("shrink", "target"),
                ("harm", "target"),
                ("keep", "target"),
                #[cfg(feature = "process")]
                ("pack", "target"),
            ],
            words: topics.iter().copied().chain(scenarios).collect(),
            takes_files: true,
        },
        Names {
            arguments: &[("list", "lists")],
            words: list::titles().chain(topics).collect(),
            takes_files: true,
        },
        Names {
            arguments: &[("bugs", "names"), ("new", "inject")],
            words: list::bugs(system).into_iter().filter_map(|bug| plain(bug.name)).collect(),
            takes_files: false,
        },
        Names {
            arguments: &[("explain", "name")],
            words: explain::names(system).into_iter().filter_map(plain).collect(),
            takes_files: false,
        },
    ]
}

/// Adds what clap's scripts lack. For bash and zsh, it completes file names alongside our words. For fish, it completes
/// positional arguments.
fn amended(script: String, shell: Shell, program: &str, names: &Names) -> String {
    let words = names.words.join(" ");
    match shell {
        Shell::Bash if names.takes_files => {
            // This line appears twice in a command's code, after its list of words.
            const NAMES: &str = r#"COMPREPLY=( $(compgen -W "${opts}" -- "${cur}") )"#;
            const FILES: &str = r#"compopt -o filenames 2>/dev/null; local IFS=$'\n'; COMPREPLY+=( $(compgen -f -- "${cur}") )"#;
            let mut parts: Vec<String> = script.split(&words).map(str::to_owned).collect();
            for part in &mut parts[1..] {
                *part = part.replacen(NAMES, &format!("{NAMES}; {FILES}"), 2);
            }
            parts.join(&words)
        }
        Shell::Zsh if names.takes_files => {
            script.replace(&format!(":({words})"), &format!(":{{compadd {words}; _files}}"))
        }
        Shell::Fish => {
            let positional = names.arguments.iter().filter(|(_, id)| *id != "inject");
            let commands = Vec::from_iter(positional.map(|(command, _)| *command)).join(" ");
            let files = if names.takes_files { "" } else { " -f" };
            script
                + &format!(
                    "complete -c {program} -n '__fish_seen_subcommand_from {commands}'{files} -a '{words}'\n"
                )
        }
        _ => script,
    }
}
