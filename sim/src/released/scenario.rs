//! The functions that read a released `Scenario`.

use crate::scenarios::model;
use crate::scenarios::model::frozen::{Scenario, ScenarioExt};
use crate::scenarios::{Diagnostics, Problem, SystemDescription};
use std::path::Path;

/// Reads a scenario for the built-in system from the text of the file `name`, which is only used in messages. For your own system,
/// use [`Sweep::json`](crate::Sweep::json) or [`SystemDescription::parse`].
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
    SystemDescription::default().parse(name, text).map_err(with_way_for_own_system)
}

/// Reads a scenario for the built-in system from a file.
///
/// # Errors
/// As [`parse`]; or if the file is missing, a directory, larger than 4 MiB, or no text.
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
