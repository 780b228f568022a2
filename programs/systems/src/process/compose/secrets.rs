//! Keeps the values that the compose files don't show out of the system file, which is meant to be committed.
//!
//! Compose fills in values from `.env`, `env_file` and the environment, and its output doesn't say which ones. So a value counts as a
//! secret unless it appears in the text of a compose file.

use super::model::Project;
use super::toml_text::{key, quoted};
use seaworthy_search::files::{self, Readers};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

const VALUES: &str = "values.toml";

/// How a reference to a secret begins in a system file.
const REFERENCE_START: &str = "{{secret:";

/// The values that were moved out of a project, by their names.
pub(super) struct Secrets {
    /// The text of the compose files, without the characters that quote or escape. `None` if the user has only given us Compose's output.
    source: Option<String>,
    /// The values of the variables that the project's `secrets` and `configs` come from.
    declared: Vec<String>,
    values: BTreeMap<String, String>,
}

impl Secrets {
    /// Replaces each secret in the project with a reference.
    pub(super) fn extract(project: &mut Project) -> Self {
        let mut secrets = Self {
            source: project.source.as_deref().map(unquoted),
            declared: project.variables.values().filter(|value| !value.is_empty()).cloned().collect(),
            values: BTreeMap::new(),
        };
        for (name, value) in &mut project.variables {
            *value = secrets.reference(name, value);
        }
        for (name, service) in &mut project.services {
            let hooks = service.post_start.iter_mut().map(|hook| (&mut hook.environment, &mut hook.command));
            let (of_hooks, hook_commands): (Vec<_>, Vec<_>) = hooks.unzip();
            for (variable, value) in [&mut service.environment].into_iter().chain(of_hooks).flatten() {
                if let Some(value) = value.as_mut().filter(|value| secrets.is_secret_variable(value)) {
                    *value = secrets.reference(&format!("{name}.{variable}"), value);
                }
            }
            // The first word of a health check is CMD or CMD-SHELL, which Compose may have added.
            let check = service.healthcheck.test.iter_mut().skip(1);
            let commands =
                [&mut service.entrypoint, &mut service.command].into_iter().flatten().chain(hook_commands);
            for argument in commands.flatten().chain(check) {
                *argument = secrets.without_secret_words(&format!("{name}.argument"), argument);
            }
        }
        for kind in ["secrets", "configs"] {
            let declared = project.resources.get_mut(kind).and_then(|all| all.as_object_mut());
            for (name, keys) in declared.into_iter().flatten() {
                if let Some(serde_json::Value::String(content)) = keys.get_mut("content") {
                    *content = match kind {
                        "secrets" => secrets.reference(name, content),
                        _ => secrets.without_secret_words(name, content),
                    };
                }
            }
        }
        secrets
    }

    /// The text of the file with the values; `None` if there are none.
    pub(super) fn text(&self) -> Option<String> {
        let lines = self.values.iter().map(|(name, value)| format!("{} = {}\n", key(name), quoted(value)));
        (!self.values.is_empty()).then(|| lines.collect())
    }

    /// In Compose's output alone, any variable may have come from `.env`.
    fn is_secret_variable(&self, value: &str) -> bool {
        self.source.is_none() && !value.is_empty()
            || self.contains_declared(value)
            || value.split_whitespace().any(|word| self.is_secret_word(word))
    }

    fn is_secret_word(&self, word: &str) -> bool {
        // Text that only looks like a reference must not be taken for one.
        word.contains(REFERENCE_START)
            || self.contains_declared(word)
            || self.source.as_ref().is_some_and(|source| !source.contains(&unquoted(word)))
    }

    fn contains_declared(&self, text: &str) -> bool {
        self.declared.iter().any(|value| text.contains(value))
    }

    /// Replaces single words, so that the rest of a script stays readable.
    fn without_secret_words(&mut self, name: &str, text: &str) -> String {
        if self.declared.iter().any(|value| value.contains(char::is_whitespace) && text.contains(value)) {
            return self.reference(name, text);
        }
        let mut replace = |piece: &str| {
            let (word, space) = piece.split_at(piece.trim_end().len());
            if self.is_secret_word(word) { self.reference(name, word) + space } else { piece.to_owned() }
        };
        text.split_inclusive(char::is_whitespace).map(&mut replace).collect()
    }

    /// Stores a value under `name`, or under a numbered name if that is taken.
    fn reference(&mut self, name: &str, value: &str) -> String {
        let name = name.replace(['{', '}', '$'], "-");
        let mut names = [name.clone()].into_iter().chain((2_u64..).map(|number| format!("{name}-{number}")));
        let name = names.find(|name| self.values.get(name).is_none_or(|known| known == value));
        let name = name.expect("the names never end");
        self.values.insert(name.clone(), value.to_owned());
        format!("{REFERENCE_START}{name}}}}}")
    }
}

/// YAML, Compose and the shell each quote and escape in their own way, so texts are compared without those characters.
fn unquoted(text: &str) -> String {
    text.replace(['"', '\'', '\\', '$'], "")
}

/// The file with the values, relative to the folder of the system file.
pub(super) fn file_for(system_file: &Path) -> PathBuf {
    let name = system_file.file_stem().filter(|name| *name != "-").unwrap_or("seaworthy".as_ref());
    Path::new(name).with_added_extension("secrets").join(VALUES)
}

/// Creates the file in a new folder that only the user can enter, and that Git ignores. It succeeds if an earlier attempt has already
/// written the same text.
pub fn write(path: &Path, text: &str) -> io::Result<()> {
    if fs::read(path).is_ok_and(|saved| saved == text.as_bytes()) {
        return Ok(());
    }
    files::create_folder(path.parent().expect("the file has its own folder"), |folder| {
        for (name, text) in [(VALUES, text), (".gitignore", "*\n")] {
            files::write_draft(&folder.join(name), |file| file.write_all(text.as_bytes()))?;
        }
        Readers::Owner.restrict(&folder.join(VALUES))?;
        Readers::Owner.restrict(folder)
    })
}
