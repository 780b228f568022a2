//! The functions that read a released `Scenario`.

use crate::scenarios::model;
use crate::scenarios::model::frozen::{Scenario, ScenarioExt};
use crate::scenarios::{Diagnostics, Problem, SystemDescription};
use std::path::Path;

/// Parses a scenario for the built-in system. `name` is the file name to show in messages. For your own system, use
/// [`Sweep::json`](crate::Sweep::json) or [`SystemDescription::parse`].
///
/// # Errors
/// Returns the first JSON syntax error, or else up to 100 problems with the scenario's structure and values. It is also
/// an error if [`Scenario`] can't represent the scenario.
pub fn parse(name: &str, text: &str) -> Result<Scenario, Diagnostics> {
    parse_with_warnings(name, text).map(|(scenario, _)| scenario)
}

/// Like [`parse`], but also returns warnings about things that still work but should be changed, such as old field
/// names.
///
/// # Errors
/// Fails in the same cases as [`parse`].
pub fn parse_with_warnings(name: &str, text: &str) -> Result<(Scenario, Diagnostics), Diagnostics> {
    SystemDescription::default().parse(name, text).map_err(with_way_for_own_system)
}

/// Reads a scenario for the built-in system from a file.
///
/// # Errors
/// Fails in the same cases as [`parse`], or if the file is missing, is a directory, exceeds 4 MiB or isn't text.
pub fn load(path: &Path) -> Result<Scenario, Diagnostics> {
    SystemDescription::default().load(path).map(|(scenario, _)| scenario).map_err(with_way_for_own_system)
}

/// Adds to each mistake that another system may accept how to read the scenario for that one.
fn with_way_for_own_system(mut all: Diagnostics) -> Diagnostics {
    // Commands, injected bugs, features and fault points.
    const OF_SYSTEM: [&str; 4] = ["E0203", "E0214", "E0220", "E0221"];
    for problem in all.problems.iter_mut().filter(|problem| OF_SYSTEM.contains(&problem.code)) {
        problem.help += " (this function reads a scenario for the built-in Raft; for your own system, use \
                         `Sweep::json(text)`, or `simulator().system().parse(name, text)`)";
    }
    all
}

/// Validates a scenario that was built in Rust, with the same checks that [`parse`] applies to files.
///
/// # Errors
/// Returns up to 100 problems.
pub fn validate(scenario: &Scenario) -> Result<(), Vec<Problem>> {
    SystemDescription::default().validate(scenario)
}

impl SystemDescription {
    /// Like [`parse_with_warnings`], for this system.
    ///
    /// # Errors
    /// Fails in the same cases as [`parse`].
    pub fn parse(&self, name: &str, text: &str) -> Result<(Scenario, Diagnostics), Diagnostics> {
        let (scenario, file) = self.parse_scenario(name, text)?;
        Ok((frozen(&scenario, Some(&file))?, file))
    }

    /// Like [`load`], for this system. It also returns any warnings.
    ///
    /// # Errors
    /// Fails in the same cases as [`load`].
    pub fn load(&self, path: &Path) -> Result<(Scenario, Diagnostics), Diagnostics> {
        let (scenario, file) = self.load_scenario(path)?;
        Ok((frozen(&scenario, Some(&file))?, file))
    }

    /// Like [`validate`], for this system.
    ///
    /// # Errors
    /// Returns up to 100 problems.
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

/// Reports that the released `Scenario` can't represent `part`, when there is no file to point to.
pub(super) fn inexpressible(name: &str, part: &str) -> Diagnostics {
    Diagnostics::unread(name, CODE, message(part), HELP)
}

const CODE: &str = "E0222";
const HELP: &str = "the command line and `Sweep` run it";

fn message(part: &str) -> String {
    format!("the type `Scenario` cannot express `{part}`")
}
