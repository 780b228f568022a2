//! Functions that the test suites of this package share. The suites test several crates together.

use seaworthy_sim::internal::built_in::parse;
use seaworthy_sim::internal::scenarios::bundled;
use seaworthy_sim::property::Property;
use seaworthy_sim::scenario::Scenario;
use seaworthy_sim::scenario::model::Predicate;
use std::path::{Path, PathBuf};

/// The root folder of the repository.
pub fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .parent()
        .expect("the package is a folder of the workspace")
        .to_path_buf()
}

/// Every file below `folder` whose name ends with `ending`, sorted.
///
/// # Panics
/// If the folder cannot be read.
pub fn files(folder: &Path, ending: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let entries = std::fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    for entry in entries {
        let path = entry.expect("an open folder can be listed").path();
        if path.is_dir() {
            found.extend(files(&path, ending));
        } else if path.to_string_lossy().ends_with(ending) {
            found.push(path);
        }
    }
    found.sort();
    found
}

/// The bundled scenarios of one topic, each with its path.
///
/// # Panics
/// If one is not valid.
pub fn topic(name: &str) -> Vec<(&'static str, Scenario)> {
    let entries = bundled().iter().filter(|entry| entry.topic() == name);
    entries.map(|entry| (entry.path, valid(entry.path, entry.text))).collect()
}

/// The bundled scenario at `path`, such as `injected/votes-twice.json`.
///
/// # Panics
/// If there is none, or it is not valid.
pub fn scenario(path: &str) -> Scenario {
    let entry = bundled().iter().find(|entry| entry.path == path);
    let entry = entry.unwrap_or_else(|| panic!("there is no scenarios/{path}"));
    valid(entry.path, entry.text)
}

fn valid(path: &str, text: &str) -> Scenario {
    parse(path, text).unwrap_or_else(|problems| panic!("scenarios/{path} is not valid\n{problems}"))
}

/// The property that must be violated according to `scenario`; `None` if there is none.
pub fn expected_violation(scenario: &Scenario) -> Option<Property> {
    scenario.expect.iter().find_map(|expected| match expected.that {
        Predicate::Violated(property) => Some(property),
        _ => None,
    })
}
