//! Lists the test commands in a node's folder. A file that is meant as a command but cannot run is an error, because the sweep would
//! pass without that check.

use super::shell::Shell;
use crate::io::{self, EntryKind};
use crate::kernel::Kernel;
use seaworthy_shared_types::TestKind;
use seaworthy_shared_types::{NAME_RULE, is_name};
use seaworthy_wire::commands::Commands;

/// The default folder for an image's test templates, which are subfolders of commands.
const USUAL_FOLDER: &str = "/opt/antithesis/test/v1";

/// A file with any other extension is data, documentation or source code.
const PROGRAM_EXTENSIONS: &str = "sh bash zsh py pl rb js mjs cjs ts php lua exs exe bin test";

/// The name suffixes of the backup copies that editors and `patch` make.
const COPY_SUFFIXES: [&str; 7] = ["~", "#", ".bak", ".orig", ".rej", ".swp", ".save"];

/// Files without an extension that aren't programs, even if a mount or an archive made them executable.
const DOCUMENTS: &str =
    "readme license licence copying notice changelog makefile dockerfile containerfile gemfile";

/// Parts of the commands' prefixes that usually survive a misspelling.
const PREFIX_PARTS: [&str; 8] = ["first", "paral", "serial_", "singl", "driver", "anyt", "eventu", "final"];

pub(super) struct TestFolder {
    /// The folder's absolute path.
    pub(super) path: String,
    pub(super) commands: Vec<String>,
}

impl TestFolder {
    /// Lists a role's test commands. Returns `None` if it has none.
    pub(super) fn of_role(
        kernel: &mut Kernel,
        commands: &Commands,
        role: &str,
        shell: &Shell,
    ) -> Result<Option<Self>, String> {
        let container = commands.container_of(role);
        let role = commands.roles.iter().find(|it| it.name == role);
        let named = role.and_then(|role| role.tests.as_deref()).or(commands.tests.as_deref());
        let path = match named {
            None if container.root.is_some() || container.mounts.is_some() => USUAL_FOLDER.to_owned(),
            None | Some("") => return Ok(None),
            Some(path) => shell.absolute(path),
        };
        let mut folder = Self { path, commands: Vec::new() };
        folder.add(kernel, "")?;
        let path = &folder.path;
        match named {
            _ if !folder.commands.is_empty() => Ok(Some(folder)),
            None => Ok(None),
            Some(_) if io::list_folder(kernel, path).is_none() => {
                Err(format!("`tests` names {path}, which is no folder"))
            }
            Some(_) => Err(format!("`tests` names {path}, which has no command: {}", TestKind::rule())),
        }
    }

    /// Adds the commands in a subfolder. `template` is empty for the top folder, and otherwise ends with a slash.
    fn add(&mut self, kernel: &mut Kernel, template: &str) -> Result<(), String> {
        let entries = self.entries(kernel, template);
        let commands = Vec::from_iter(entries.iter().filter(|entry| is_command(entry)).map(|(file, _)| file));
        for (file, kind) in &entries {
            let name = format!("{template}{file}");
            let path = format!("{}/{name}", self.path);
            // A command may run a script with the same stem, and a subfolder without commands may hold arbitrary tools.
            let is_part_of_command = commands.iter().any(|command| stem(command) == stem(file));
            let is_among_tools = !template.is_empty() && commands.is_empty() && !resembles_command(file);
            match (kind, TestKind::of_file(file)) {
                (EntryKind::Folder, _) if template.is_empty() => self.add(kernel, &format!("{name}/"))?,
                (EntryKind::Folder, _) => {
                    if let Some((inner, _)) = self.entries(kernel, &name).into_iter().find(is_command) {
                        return Err(format!(
                            "the test command {path}/{inner} is nested too deeply to run. Move it to {}/{template}, or begin the name \
                             of its folder with helper_",
                            self.path
                        ));
                    }
                }
                (EntryKind::Program, Some(_)) if is_name(&name) => self.commands.push(name),
                (EntryKind::Program, Some(_)) => {
                    return Err(format!("the test command {name:?} needs another name: {NAME_RULE}"));
                }
                (EntryKind::Program, None) if may_be_program(file) && !is_among_tools => {
                    return Err(format!(
                        "the program {path} would never run: {}. Rename it, or begin its name with helper_ if it is no command",
                        TestKind::rule()
                    ));
                }
                (EntryKind::Other, Some(_)) if may_be_program(file) && !is_part_of_command => {
                    return Err(format!(
                        "the test command {path} is not an executable file. Run `chmod +x` on it, or begin its name with helper_ if it \
                         is no command"
                    ));
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// The entries of a subfolder, except for helpers, hidden files and backup copies.
    fn entries(&self, kernel: &mut Kernel, subfolder: &str) -> Vec<(String, EntryKind)> {
        let mut entries = io::list_folder(kernel, &format!("{}/{subfolder}", self.path)).unwrap_or_default();
        entries.retain(|(name, _)| {
            !["helper_", ".", "__"].iter().any(|start| name.starts_with(start))
                && !COPY_SUFFIXES.iter().any(|end| name.ends_with(end))
        });
        entries
    }
}

fn is_command((file, kind): &(String, EntryKind)) -> bool {
    matches!(kind, EntryKind::Program) && TestKind::of_file(file).is_some()
}

fn resembles_command(file: &str) -> bool {
    PREFIX_PARTS.iter().any(|part| file.to_lowercase().contains(part))
}

fn may_be_program(file: &str) -> bool {
    match file.rsplit_once('.').filter(|(_, end)| end.starts_with(char::is_alphabetic)) {
        Some((_, extension)) => PROGRAM_EXTENSIONS.split(' ').any(|known| known == extension),
        None => !file.contains(".so.") && !DOCUMENTS.split(' ').any(|known| known.eq_ignore_ascii_case(file)),
    }
}

fn stem(file: &str) -> &str {
    file.rsplit_once('.').map_or(file, |(stem, _)| stem)
}
