//! Scenario files: a cluster, its faults and operations, and what must hold, in JSON.
//!
//! [`parse`] has four stages:
//!
//! 1. `syntax`: the text is JSON, perhaps with comments and trailing commas, and within the limits of size and depth.
//! 2. `structure`: the JSON tree matches the schema. Before, `normalize` replaces short forms and old names.
//! 3. serde reads the text into a [`Scenario`].
//! 4. `validation`: the values fit together.
//!
//! Only an error of syntax stops it: after errors of structure, `repair` has the rest validated.
//! Every error names the file, the line and the column,
//! shows the line with a caret, and says what would be right. A scenario never refers to another file.
//!
//! `seaworthy explain` lists the error codes. A new code needs a section in `cli/error_codes.txt`.

pub mod evaluate_expectations;
pub mod model;
pub mod scalar;

mod bundle;
mod structure;
mod diagnostic;
mod possible_faults;
mod schema_tree;
mod json_format;
mod json_path;
mod expectation_place;
mod old_names;
mod short_forms;
mod normalize;
mod node_roles;
mod schema;
mod validation;
mod json_syntax;
mod template;
mod system_description;
mod restrictions;
mod repair;
mod unused;
pub(crate) mod json_text;
pub(crate) mod message_wording;

pub use bundle::{Bundled, bundled, index};
pub use diagnostic::{Diagnostic, Diagnostics, Problem};
pub(crate) use expectation_place::line_of_expectation;
pub(crate) use message_wording::shown;
pub use model::Scenario;
pub use schema::schema;
pub(crate) use system_description::CommandText;
pub use system_description::SystemDescription;
pub use template::{name_for, schema_for, template, template_for_any_system};
pub(crate) use unused::{Unused, UnusedPart, instead_of};
pub(crate) use validation::MAX_CLIENT;
pub use validation::validate;

#[doc(hidden)]
pub use crate::released::items::scenario::*;

use std::fs::File;
use std::io::Read;
use std::path::Path;

/// Reads a scenario for the built-in system from the text of the file `name`, which is only used in messages.
///
/// # Errors
/// If the text is not valid: the first place that is not JSON, or else every place that does not have the form of a
/// scenario or makes no sense (up to 100 problems).
pub fn parse(name: &str, text: &str) -> Result<Scenario, Diagnostics> {
    parse_with_warnings(name, text).map(|(scenario, _)| scenario)
}

/// As [`parse`], with what should be changed in the text although it still works, such as old names of fields.
///
/// # Errors
/// As [`parse`].
pub fn parse_with_warnings(name: &str, text: &str) -> Result<(Scenario, Diagnostics), Diagnostics> {
    SystemDescription::default().parse(name, text)
}

/// Reads a scenario for the built-in system from a file.
///
/// # Errors
/// As [`parse`]; or if the file is missing, a directory, larger than 4 MiB, or no text.
pub fn load(path: &Path) -> Result<Scenario, Diagnostics> {
    SystemDescription::default().load(path).map(|(scenario, _)| scenario)
}

impl SystemDescription {
    /// As [`parse_with_warnings`], for this system.
    ///
    /// # Errors
    /// As [`parse`].
    pub fn parse(&self, name: &str, text: &str) -> Result<(Scenario, Diagnostics), Diagnostics> {
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        let mut tree = json_syntax::tree(name, text)?;
        let mut diagnostics = Diagnostics::new(name, text);
        normalize::normalize(&mut tree, schema_tree::scenario(), &mut diagnostics);
        node_roles::replace(&mut tree, schema_tree::scenario(), self.contract.roles, &mut diagnostics);
        structure::check(&tree, schema_tree::scenario(), &json_path::Path::ROOT, &mut diagnostics);
        if !diagnostics.problems.is_empty() {
            repair::validate_rest(&mut tree, self, &mut diagnostics);
            return Err(diagnostics);
        }
        let text = normalize::to_text(&tree);
        let scenario: Scenario = match serde_json::from_str(&text) {
            Ok(scenario) => scenario,
            Err(error) => {
                let (path, span) = (String::new(), json_path::opening(&tree));
                let message = error.to_string();
                let message = message.split(" at line ").next().unwrap_or(&message).into();
                let help = "this should have been found earlier: please report it with the file".into();
                diagnostics.add(Problem { code: "E0111", message, path, help }, span);
                return Err(diagnostics);
            }
        };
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

    /// As [`load`], for this system and with warnings.
    ///
    /// # Errors
    /// As [`load`].
    pub fn load(&self, path: &Path) -> Result<(Scenario, Diagnostics), Diagnostics> {
        let name = path.display().to_string();
        let unread = |error| unreadable(&name, &error);
        let file = File::open(path).map_err(unread)?;
        let metadata = file.metadata().map_err(unread)?;
        if metadata.is_dir() {
            let help = "name a file in it";
            return Err(Diagnostics::unread(&name, "E0002", "this is a directory".into(), help));
        }
        if metadata.len() > json_syntax::MAX_BYTES {
            return Err(json_syntax::too_large(&name, metadata.len()));
        }
        self.read(&name, file)
    }

    /// As [`SystemDescription::load`], from a file or a pipe that is open. `name` is only used in messages.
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
            Ok(text) if text.contains('\0') => Err(not_text(name, "the file is not a text".into())),
            Ok(text) => self.parse(name, &text),
            Err(error) => Err(not_text(name, error.to_string())),
        }
    }
}

fn unreadable(name: &str, error: &std::io::Error) -> Diagnostics {
    let message = format!("the file cannot be read: {error}");
    Diagnostics::unread(name, "E0001", message, "check the path and the permissions")
}

fn not_text(name: &str, message: String) -> Diagnostics {
    Diagnostics::unread(name, "E0004", message, "save the file as UTF-8; is it compressed?")
}

impl Scenario {
    /// The scenario as formatted JSON with every field. [`parse`] reads it back.
    pub fn to_json(&self) -> String {
        json_format::format_json(&self.flat_json())
    }

    /// The scenario as formatted JSON without fields that have their default value. [`parse`] reads it back.
    pub fn to_short_json(&self) -> String {
        let mut defaults = Self::named("", "");
        // The default is no workload, so that a workload with default values must still have a field.
        let none = model::Workload { clients: 0, ..model::Workload::default() };
        defaults.workload = self.workload.as_ref().map(|_| none);
        json_format::format_json(&json_format::without_defaults(&self.flat_json(), &defaults.flat_json()))
    }

    fn flat_json(&self) -> String {
        serde_json::to_string(self).expect("a scenario is plain data with text keys")
    }
}

impl std::fmt::Display for Scenario {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.to_json())
    }
}
