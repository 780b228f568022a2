//! Reads a scenario from text or a file, by running the stages that the [parent module](super) describes.

mod json_syntax;
mod schema_tree;
mod short_forms;
mod old_names;
mod old_defaults;
mod normalize;
mod node_roles;
mod cluster_size;
mod hints;
mod resemblance;
mod structure;
mod repair;
pub(super) mod schema;
pub(super) mod expectation_place;
pub(super) mod unused;

use super::diagnostic::json_path;
use super::{Diagnostics, Problem, SystemDescription, bundled, validation};
use crate::files::note_input;
use seaworthy_engine::scenarios::Scenario;
use std::fs::File;
use std::io::Read;
use std::path::Path;

impl SystemDescription {
    /// Parses a scenario for this system. `name` is the file name to show in messages. The diagnostics beside the scenario
    /// are warnings about things that still work but should be changed, such as old field names.
    ///
    /// # Errors
    /// Returns the first JSON syntax error, or else up to 100 problems with the scenario's structure and values.
    pub fn parse(&self, name: &str, text: &str) -> Result<(Scenario, Diagnostics), Diagnostics> {
        const BYTE_ORDER_MARK: char = '\u{feff}';
        let text = text.strip_prefix(BYTE_ORDER_MARK).unwrap_or(text);
        let mut tree = json_syntax::tree(name, text)?;
        let mut diagnostics = Diagnostics::new(name, text);
        normalize::normalize(&mut tree, schema_tree::scenario(), &mut diagnostics);
        // A bundled scenario is written for a particular cluster size, so that must not be adapted.
        let is_bundled = bundled().iter().any(|entry| entry.text == text);
        if !is_bundled {
            cluster_size::fill_in(&mut tree, &self.declaration);
        }
        node_roles::replace(&mut tree, schema_tree::scenario(), self.declaration.roles, &mut diagnostics);
        structure::check(&tree, schema_tree::scenario(), &json_path::Path::ROOT, &mut diagnostics);
        if !diagnostics.problems.is_empty() {
            repair::validate_rest(&mut tree, self, &mut diagnostics);
            return Err(diagnostics);
        }
        let mut scenario: Scenario = match serde_json::from_str(&normalize::to_text(&tree)) {
            Ok(scenario) => scenario,
            Err(error) => {
                diagnostics.add(unexpected_problem(&error), json_path::opening(&tree));
                return Err(diagnostics);
            }
        };
        if is_bundled {
            self.fit_bundled_expectations(&mut scenario);
        }
        let (problems, omitted) = validation::problems(&scenario, self);
        if problems.is_empty() {
            if self.declaration.server.is_some() && old_defaults::was_saved(text, &scenario) {
                self.declaration.rule_out_defaults(&mut scenario);
            }
            old_defaults::keep_time_to_recover(text, &mut scenario);
            return Ok((self.declaration.with_defaults(&scenario).into_owned(), diagnostics));
        }
        for problem in problems {
            let span = json_path::locate(&tree, &problem.path);
            diagnostics.add(problem, span);
        }
        diagnostics.omit(omitted);
        Err(diagnostics)
    }

    /// Like [`parse`](Self::parse), but reads the text from a file.
    ///
    /// # Errors
    /// Also fails if the file is missing, is a directory, exceeds 4 MiB or isn't text.
    pub fn load(&self, path: &Path) -> Result<(Scenario, Diagnostics), Diagnostics> {
        let name = path.display().to_string();
        let unread = |error| unreadable(&name, &error);
        // Windows refuses to open a directory, with an error about permissions.
        if path.is_dir() {
            let help = "specify a file inside it";
            return Err(Diagnostics::unread(&name, "E0002", "this is a directory".into(), help));
        }
        let file = File::open(path).map_err(unread)?;
        note_input(path);
        let metadata = file.metadata().map_err(unread)?;
        if metadata.len() > json_syntax::MAX_BYTES {
            return Err(json_syntax::too_large(&name, metadata.len()));
        }
        self.read(&name, file)
    }

    /// Like [`load`](Self::load), but reads from an open file or pipe. `name` is used only in messages.
    pub(crate) fn read(&self, name: &str, file: impl Read) -> Result<(Scenario, Diagnostics), Diagnostics> {
        // Read one byte beyond the limit to detect an excess, since the length of a device or a pipe is not known in advance.
        let mut bytes = Vec::new();
        file.take(json_syntax::MAX_BYTES + 1)
            .read_to_end(&mut bytes)
            .map_err(|error| unreadable(name, &error))?;
        if bytes.len() as u64 > json_syntax::MAX_BYTES {
            return Err(json_syntax::too_large(name, bytes.len() as u64));
        }
        let text = seaworthy_history::formats::decode_text(&bytes).map_err(|error| {
            Diagnostics::unread(
                name,
                "E0004",
                error.to_string(),
                "if the file is compressed, unpack it first",
            )
        })?;
        self.parse(name, &text)
    }
}

/// The problem for a file that has passed the check of its structure, but that serde refuses.
fn unexpected_problem(error: &serde_json::Error) -> Problem {
    // Drop serde's position, which refers to the normalized text and not to the file.
    let message = error.to_string();
    let message = message.split(" at line ").next().unwrap_or(&message).into();
    let help = "an earlier check should have caught this: please report it, and include the file".into();
    Problem { code: "E0111", message, path: String::new(), help }
}

fn unreadable(name: &str, error: &std::io::Error) -> Diagnostics {
    let message = format!("the file cannot be read: {error}");
    Diagnostics::unread(name, "E0001", message, "check the path and the permissions")
}
