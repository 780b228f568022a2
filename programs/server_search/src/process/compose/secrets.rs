//! Keeps the values that the compose files don't show out of the system file, which is meant to be committed.
//!
//! Compose fills in values from `.env`, `env_file` and the environment, and its output doesn't say which ones. So a
//! text is kept only where the compose files contain it in the same place. Everything else becomes a reference to a
//! separate, private file.

use super::model::{Project, Service};
use super::source::{FirstWord, HOLE, Source, filled_holes, presumed_templates};
use super::toml_text::{key, quoted};
use seaworthy_search::files::{self, Readers};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

const VALUES: &str = "values.toml";

/// How a reference to a secret begins in a system file.
const REFERENCE_START: &str = "{{secret:";

/// The keys of a service whose texts the conversion still has to interpret. Their secrets are replaced only when they
/// are written out.
const NAMING_KEYS: [&str; 8] =
    ["image", "user", "working_dir", "hostname", "container_name", "networks", "volumes", "tmpfs"];

/// The values that were moved out of a project, by their names.
pub(super) struct Secrets {
    /// The values of the variables that the project's `secrets` and `configs` come from.
    declared: Vec<String>,
    values: BTreeMap<String, String>,
}

impl Secrets {
    /// Replaces each secret in the project's variables, commands and files with a reference.
    pub(super) fn extract(project: &mut Project) -> Self {
        let mut secrets = Self {
            declared: project.variables.values().filter(|value| !value.is_empty()).cloned().collect(),
            values: BTreeMap::new(),
        };
        for (name, value) in &mut project.variables {
            *value = secrets.reference(name, value);
        }
        let source = project.source.as_ref();
        for (name, service) in &mut project.services {
            secrets.extract_from_service(name, service, source);
            service.filled_in = source.map_or_else(Vec::new, |source| values_in_names(source, name));
        }
        for kind in ["secrets", "configs"] {
            let declared = project.resources.get_mut(kind).and_then(|all| all.as_object_mut());
            for (name, keys) in declared.into_iter().flatten() {
                if let Some(Value::String(content)) = keys.get_mut("content") {
                    let template = source
                        .filter(|_| kind == "configs")
                        .and_then(|source| source.template(&source.model[kind][name]["content"]));
                    *content = secrets.with_references(name, content, template.as_deref());
                }
            }
        }
        secrets
    }

    /// Formats a name or a path of a service as TOML, or a reference if it contains a value that Compose has filled in.
    pub(super) fn quoted_name(&mut self, name: &str, service: &Service, text: &str) -> String {
        if service.filled_in.iter().any(|value| text.contains(value)) {
            quoted(&self.reference(&format!("{name}.name"), text))
        } else {
            quoted(text)
        }
    }

    /// The text of the file that holds the secret values, or `None` if there are none.
    pub(super) fn text(&self) -> Option<String> {
        let lines = self.values.iter().map(|(name, value)| format!("{} = {}\n", key(name), quoted(value)));
        (!self.values.is_empty()).then(|| lines.collect())
    }

    /// Replaces the secret values in a service's environment and commands with references to the secrets file.
    fn extract_from_service(&mut self, name: &str, service: &mut Service, source: Option<&Source>) {
        let written = source.map_or(&Value::Null, |source| &source.model["services"][name]);
        // Each environment and each command is paired with what the compose files say in its place.
        let mut environments = vec![(&mut service.environment, &written["environment"])];
        let mut commands = Vec::new();
        for (position, hook) in service.post_start.iter_mut().enumerate() {
            environments.push((&mut hook.environment, &written["post_start"][position]["environment"]));
            commands.push((
                &mut hook.command[..],
                &written["post_start"][position]["command"],
                FirstWord::Program,
            ));
        }
        // Unless the entrypoint is empty, the command may hold only its arguments. The image may have one too.
        let has_empty_entrypoint = service.entrypoint.as_ref().is_some_and(Vec::is_empty);
        let first_word = if has_empty_entrypoint { FirstWord::Program } else { FirstWord::Unknown };
        if let Some(entrypoint) = service.entrypoint.as_deref_mut() {
            commands.push((entrypoint, &written["entrypoint"], FirstWord::Program));
        }
        if let Some(command) = service.command.as_deref_mut() {
            commands.push((command, &written["command"], first_word));
        }
        // The first word of a health check is CMD or CMD-SHELL, which Compose adds to a string.
        let check = match &written["healthcheck"]["test"] {
            Value::Array(words) => json!(words.get(1..)),
            script => json!([script]),
        };
        if let Some(words) = service.healthcheck.test.get_mut(1..) {
            commands.push((words, &check, FirstWord::Program));
        }
        for (environment, written) in environments {
            for (variable, value) in environment {
                let Some(value) = value.as_mut().filter(|value| !value.is_empty()) else { continue };
                let template = source.and_then(|source| source.variable(written, variable));
                if template.as_ref() != Some(value) || self.is_secret_text(value) {
                    *value = self.reference(&format!("{name}.{variable}"), value);
                }
            }
        }
        for (arguments, written, first_word) in commands {
            let templates = match source {
                Some(source) => source.arguments(written).unwrap_or_default(),
                None => presumed_templates(arguments, first_word),
            };
            let templates = aligned(templates, arguments.len());
            for (argument, template) in arguments.iter_mut().zip(templates) {
                *argument = self.with_references(&format!("{name}.argument"), argument, template.as_deref());
            }
        }
    }

    /// Replaces only what Compose has filled in, so that the rest of a script stays readable. A text that doesn't fit its template
    /// is replaced as a whole.
    fn with_references(&mut self, name: &str, text: &str, template: Option<&str>) -> String {
        let Some(template) = template else { return self.reference(name, text) };
        let Some(values) = filled_holes(template, text) else { return self.reference(name, text) };
        let mut values = values.into_iter();
        let mut result = String::new();
        for literal in template.split(HOLE) {
            result += &self.without_secret_words(name, literal);
            if let Some(value) = values.next() {
                result += &self.reference(name, value);
            }
        }
        result
    }

    fn is_secret_text(&self, text: &str) -> bool {
        // Text that only looks like a reference must not be taken for one.
        text.contains(REFERENCE_START) || self.declared.iter().any(|value| text.contains(value))
    }

    fn without_secret_words(&mut self, name: &str, text: &str) -> String {
        if self.declared.iter().any(|value| value.contains(char::is_whitespace) && text.contains(value)) {
            return self.reference(name, text);
        }
        let mut replace = |piece: &str| {
            let (word, space) = piece.split_at(piece.trim_end().len());
            if self.is_secret_text(word) { self.reference(name, word) + space } else { piece.to_owned() }
        };
        text.split_inclusive(char::is_whitespace).map(&mut replace).collect()
    }

    /// Stores a value under `name`, or under a numbered name if that is taken, and returns a reference to it.
    fn reference(&mut self, name: &str, value: &str) -> String {
        let name = name.replace(['{', '}', '$'], "-");
        let mut names = [name.clone()].into_iter().chain((2_u64..).map(|number| format!("{name}-{number}")));
        let name = names.find(|name| self.values.get(name).is_none_or(|known| known == value));
        let name = name.expect("the names never end");
        self.values.insert(name.clone(), value.to_owned());
        format!("{REFERENCE_START}{name}}}}}")
    }
}

/// Matches the `templates` to `count` arguments. If a filled-in value has become several arguments, only the literal
/// ones at the start and the end get a template.
fn aligned(templates: Vec<String>, count: usize) -> Vec<Option<String>> {
    if templates.len() == count {
        return templates.into_iter().map(Some).collect();
    }
    let is_literal = |template: &&String| !template.contains(HOLE);
    let mut known = Vec::from_iter(templates.iter().take_while(is_literal).cloned().map(Some));
    known.resize(count, None);
    for (place, template) in known.iter_mut().rev().zip(templates.iter().rev().take_while(is_literal)) {
        place.get_or_insert_with(|| template.clone());
    }
    known
}

/// The values that Compose fills into the names and paths of a service.
fn values_in_names(source: &Source, name: &str) -> Vec<String> {
    let written = &source.model["services"][name];
    if written.is_null() {
        // Without the source, every name counts as a secret. The empty value achieves that, because every text contains
        // it.
        return vec![String::new()];
    }
    let hooks = written["post_start"].as_array().into_iter().flatten();
    let hook_parts = hooks.flat_map(|hook| [&hook["user"], &hook["working_dir"]]);
    let shared = [("services", "links"), ("secrets", "file"), ("configs", "file")].into_iter().flat_map(
        |(table, key)| source.model[table].as_object().into_iter().flatten().map(move |(_, keys)| &keys[key]),
    );
    let parts = NAMING_KEYS.iter().map(|key| &written[key]).chain(hook_parts).chain(shared);
    parts.flat_map(|part| source.values_in(part)).collect()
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
