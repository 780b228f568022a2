//! Reads a scenario from its text, in the stages that [the layer](super) lists, and finds places in that text.

mod json_syntax;
mod other_formats;
mod schema_tree;
mod short_forms;
mod old_names;
mod normalize;
mod node_roles;
mod cluster_size;
mod hints;
mod structure;
mod repair;
pub(super) mod schema;
pub(super) mod expectation_place;
pub(super) mod unused;

use super::diagnostic::json_path;
use super::{Diagnostics, Problem, Scenario, SystemDescription, bundled, validation};
use std::fs::File;
use std::io::Read;
use std::path::Path;

impl SystemDescription {
    /// Reads a scenario from the text of the file `name`, with its warnings.
    pub(crate) fn parse_scenario(
        &self,
        name: &str,
        text: &str,
    ) -> Result<(Scenario, Diagnostics), Diagnostics> {
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        let mut tree = json_syntax::tree(name, text)?;
        let mut diagnostics = Diagnostics::new(name, text);
        normalize::normalize(&mut tree, schema_tree::scenario(), &mut diagnostics);
        // A bundled scenario is written for its size.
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
                let (path, span) = (String::new(), json_path::opening(&tree));
                let message = error.to_string();
                let message = message.split(" at line ").next().unwrap_or(&message).into();
                let help =
                    "an earlier check should have caught this: please report it, and include the file".into();
                diagnostics.add(Problem { code: "E0111", message, path, help }, span);
                return Err(diagnostics);
            }
        };
        if is_bundled {
            self.fit_bundled_expectations(&mut scenario);
        }
        let (problems, omitted) = validation::problems(&scenario, self);
        if problems.is_empty() {
            return Ok((scenario, diagnostics));
        }
        for problem in problems {
            let span = json_path::locate(&tree, &problem.path);
            diagnostics.add(problem, span);
        }
        diagnostics.omit(omitted);
        Err(diagnostics)
    }

    /// Like `parse_scenario`, but reads the text from a file.
    pub(crate) fn load_scenario(&self, path: &Path) -> Result<(Scenario, Diagnostics), Diagnostics> {
        let name = path.display().to_string();
        let unread = |error| unreadable(&name, &error);
        // Windows refuses to open a directory, with an error about permissions.
        if path.is_dir() {
            let help = "specify a file inside it";
            return Err(Diagnostics::unread(&name, "E0002", "this is a directory".into(), help));
        }
        let file = File::open(path).map_err(unread)?;
        let metadata = file.metadata().map_err(unread)?;
        if metadata.len() > json_syntax::MAX_BYTES {
            return Err(json_syntax::too_large(&name, metadata.len()));
        }
        self.read(&name, file)
    }

    /// As [`SystemDescription::load_scenario`], from a file or a pipe that is open. `name` is only used in messages.
    pub(crate) fn read(&self, name: &str, file: impl Read) -> Result<(Scenario, Diagnostics), Diagnostics> {
        // The length of a device or a pipe is not known in advance.
        let mut bytes = Vec::new();
        file.take(json_syntax::MAX_BYTES + 1)
            .read_to_end(&mut bytes)
            .map_err(|error| unreadable(name, &error))?;
        if bytes.len() as u64 > json_syntax::MAX_BYTES {
            return Err(json_syntax::too_large(name, bytes.len() as u64));
        }
        match seaworthy_history::formats::decode_text(&bytes) {
            Ok(text) if text.contains('\0') => Err(not_text(name, "this is not a text file".into())),
            Ok(text) => self.parse_scenario(name, &text),
            Err(error) => Err(not_text(name, error.to_string())),
        }
    }
}

impl Diagnostics {
    /// Adds an error at its path in a text that has been read as JSON.
    pub(crate) fn with_problem(mut self, problem: Problem) -> Self {
        let (name, text) = self.file();
        let span = json_syntax::tree(name, text).map_or(0..0, |tree| json_path::locate(&tree, &problem.path));
        self.add(problem, span);
        self
    }
}

fn unreadable(name: &str, error: &std::io::Error) -> Diagnostics {
    let message = format!("the file cannot be read: {error}");
    Diagnostics::unread(name, "E0001", message, "check the path and the permissions")
}

fn not_text(name: &str, message: String) -> Diagnostics {
    Diagnostics::unread(name, "E0004", message, "save the file as UTF-8; is it compressed?")
}
