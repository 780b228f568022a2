//! The released `Scenario`, and the functions that read one.

use crate::base::fault::frozen::FaultKind;
use crate::scenarios::model;
use crate::scenarios::model::frozen::{Action, Scenario};
use crate::scenarios::scalar::Target;
use crate::scenarios::{Diagnostics, Problem, SystemDescription};
use std::collections::BTreeSet;
use std::fmt;
use std::path::Path;

/// Reads a scenario for the built-in system from the text of the file `name`, which is only used in messages.
///
/// # Errors
/// If the text is not valid: the first place that is not JSON, or else every place that does not have the form of a
/// scenario or makes no sense (up to 100 problems). Also if [`Scenario`] cannot express it.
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

/// Checks a scenario that was built in Rust, as [`parse`] does for files.
///
/// # Errors
/// All mistakes, at most 100.
pub fn validate(scenario: &Scenario) -> Result<(), Vec<Problem>> {
    SystemDescription::default().validate(scenario)
}

impl SystemDescription {
    /// As [`parse_with_warnings`], for this system.
    ///
    /// # Errors
    /// As [`parse`].
    pub fn parse(&self, name: &str, text: &str) -> Result<(Scenario, Diagnostics), Diagnostics> {
        let (scenario, file) = self.parse_scenario(name, text)?;
        Ok((frozen(&scenario, Some(&file))?, file))
    }

    /// As [`load`], for this system and with warnings.
    ///
    /// # Errors
    /// As [`load`].
    pub fn load(&self, path: &Path) -> Result<(Scenario, Diagnostics), Diagnostics> {
        let (scenario, file) = self.load_scenario(path)?;
        Ok((frozen(&scenario, Some(&file))?, file))
    }

    /// As [`validate`], for this system.
    ///
    /// # Errors
    /// All mistakes, at most 100.
    pub fn validate(&self, scenario: &Scenario) -> Result<(), Vec<Problem>> {
        self.validate_scenario(&scenario.current())
    }
}

/// The released form of a scenario, or an error at the place in its `file` that this cannot express.
pub(super) fn frozen(
    scenario: &model::Scenario,
    file: Option<&Diagnostics>,
) -> Result<Scenario, Diagnostics> {
    scenario.try_frozen().map_err(|path| match file {
        Some(file) => file.clone().with_problem(Problem {
            code: CODE,
            message: message(&path),
            path,
            help: HELP.into(),
        }),
        None => inexpressible(&scenario.name, &path),
    })
}

/// The same error for something that has no file.
pub(super) fn inexpressible(name: &str, part: &str) -> Diagnostics {
    Diagnostics::unread(name, CODE, message(part), HELP)
}

const CODE: &str = "E0222";
const HELP: &str = "the command line and `Sweep` run it";

fn message(part: &str) -> String {
    format!("the type `Scenario` cannot express `{part}`")
}

impl Scenario {
    /// A scenario with every default: three nodes, no clients, no faults.
    pub fn named(name: &str, claim: &str) -> Self {
        model::Scenario::named(name, claim).frozen()
    }

    /// The same scenario with correct code: without its injected bugs, and without the violations that it expects from
    /// them.
    #[must_use]
    pub fn without_bugs(&self) -> Self {
        self.current().without_bugs().frozen()
    }

    /// The kinds of faults that can happen in this scenario: by its nemeses, its timeline, its network and its rules.
    /// Consequences of faults, such as writes that a crash loses, are not included.
    pub fn enabled_faults(&self) -> BTreeSet<FaultKind> {
        self.current().enabled_faults().into_iter().filter_map(|kind| kind.frozen()).collect()
    }

    /// The scenario as formatted JSON with every field. [`parse`] reads it back.
    pub fn to_json(&self) -> String {
        self.current().to_json()
    }

    /// The scenario as formatted JSON without fields that have their default value. [`parse`] reads it back.
    pub fn to_short_json(&self) -> String {
        self.current().to_short_json()
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_json())
    }
}

impl Action {
    /// The same action with each target replaced by those that `aim` returns for it. An action with a single target
    /// becomes one action per new target. The result is empty if `aim` returns none for a target that the action needs.
    /// `aim` is called for the targets in the order of the fields.
    pub fn map_targets(&self, aim: &mut dyn FnMut(Target) -> Vec<Target>) -> Vec<Self> {
        model::Action::of_frozen(self).map_targets(aim).iter().filter_map(model::Action::frozen).collect()
    }
}
