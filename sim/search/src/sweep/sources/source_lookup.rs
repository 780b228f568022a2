//! Resolves a command-line argument to scenarios: a generator, a file, a folder, or a bundled scenario or topic.

use super::crash_points::CRASH_POINT;
use super::scenario_folder::{ScenarioFolder, SkippedPath};
use super::scenario_names::{
    advice_for_folder, all_names, bare, name_in_path, names_in_topic, nearest, parse_if_it_holds, stem,
    topic_of,
};
use super::scenario_source::{INJECT, Source, WITHOUT_BUGS};
use crate::generators::{GENERATORS, Generator, SINGLE_WINDOWS, UPGRADES};
use crate::scenarios::{Bundled, Diagnostics, SystemDescription, bundled};
use seaworthy_engine::base::text::safe_text::portable_path;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::Expectation;
use std::path::Path;

/// Why an argument selects no scenario.
#[derive(Debug, thiserror::Error)]
pub enum SourceError {
    /// The scenario is not valid.
    #[error(transparent)]
    Invalid(#[from] Diagnostics),
    /// No file and no bundled scenario has this name.
    #[error("there is no file and no bundled scenario {argument:?}{}", suggestion(near.as_deref()))]
    Unknown {
        /// The argument.
        argument: String,
        /// The bundled scenario with the most similar name, if one is similar.
        near: Option<String>,
    },
    /// The argument is a folder, of files or of bundled scenarios.
    #[error("{argument:?} is a folder, not a scenario: {right}")]
    Folder {
        /// The argument.
        argument: String,
        /// A suggestion for what to pass instead.
        right: String,
    },
    /// The system is not meant to survive this class of faults.
    #[error("{system} {}", why_unsupported(argument))]
    Unsupported {
        /// The argument.
        argument: &'static str,
        /// The name of the system.
        system: String,
    },
    /// The scenario has no injected bugs that could be left out.
    #[error("{argument:?} has no injected bugs: name it without {WITHOUT_BUGS}")]
    NoBugs {
        /// The argument before `#without-bugs`.
        argument: String,
    },
    /// Bundled scenarios in different folders have this name.
    #[error("{argument:?} is ambiguous: write one of {}", .candidates.join(", "))]
    Ambiguous {
        /// The argument.
        argument: String,
        /// The unambiguous names.
        candidates: Vec<String>,
    },
}

fn suggestion(near: Option<&str>) -> String {
    near.map_or_else(String::new, |near| format!("; did you mean {near:?}?"))
}

fn why_unsupported(argument: &str) -> String {
    if argument == UPGRADES.name {
        return "has only one version: name the old one with --upgrade-from, or in Rust declare `Design::upgrades`".into();
    }
    let instead = format!("sweep {}", topic_of(argument));
    format!("does not support the faults of {argument}; `{}` runs those that it does", instead.trim_end())
}

impl Source {
    /// Finds what `argument` names: random scenarios, a file, or a bundled scenario by its name, with or without its topic.
    /// `#without-bugs` after it leaves out its injected bugs, `#inject=NAME` adds one, and `#crash=N` adds a crash.
    /// `-` is the standard input.
    pub fn find(argument: &str, system: &SystemDescription) -> Result<Self, SourceError> {
        // The argument ends up in results and saved failures, which are also read on other systems.
        let argument = &*portable_path(argument);
        if let Some(argument) = argument.strip_suffix(WITHOUT_BUGS) {
            let control = Self::find(argument, system)?.without_bugs();
            return control.ok_or_else(|| SourceError::NoBugs { argument: argument.to_owned() });
        }
        if let Some((argument, bug)) = argument.rsplit_once(INJECT)
            && system.bug(bug).is_some()
        {
            return Ok(Self::find(argument, system)?.with_bug(bug));
        }
        if let Some((rest, number)) = argument.rsplit_once(CRASH_POINT)
            && let Ok(nth @ 1..) = number.parse()
            && let Ok(source) = Self::find(rest, system)?.with_crash_point(nth, system)
        {
            return Ok(source);
        }
        let path = Path::new(argument);
        let is_hidden_by_file = |generator: &Generator| generator.yields_to_file() && path.is_file();
        if let Some(generator) = Generator::named(argument)
            && !is_hidden_by_file(generator)
        {
            if !generator.suits(system) {
                return Err(SourceError::Unsupported {
                    argument: generator.name,
                    system: system.name.clone(),
                });
            }
            return Ok(Self::of_generator(generator, system));
        }
        let (parsed, file) = if argument == "-" {
            crate::files::note_input(Path::new("/dev/stdin"));
            (system.read("standard input", std::io::stdin())?, None)
        } else if path.exists() && !path.is_dir() {
            (system.load(path)?, Some(argument.to_owned()))
        } else if name_in_path(argument) == argument {
            return Self::bundled(argument, system);
        } else {
            return Err(not_found(argument, system));
        };
        Ok(Self::parsed(argument, file, parsed))
    }

    /// Like [`Source::find`], but a folder stands for all scenarios in it and in the folders below, and a topic such as
    /// `elections` for those of its scenarios that the system must pass.
    pub fn find_all(argument: &str, system: &SystemDescription) -> Result<Vec<Self>, SourceError> {
        let files = folder_of(argument).files;
        if !files.is_empty() {
            return files.iter().map(|file| Self::find(&file.to_string_lossy(), system)).collect();
        }
        let names = names_in_topic(argument, system).unwrap_or_default();
        // A file takes precedence over a topic of the same name.
        if names.is_empty() || Path::new(argument).is_file() {
            return Ok(vec![Self::find(argument, system)?]);
        }
        names.iter().map(|name| Self::find(name, system)).collect()
    }

    /// The bundled scenario that `argument` names, with or without `scenarios/` before it and `.json` after it.
    pub fn bundled(argument: &str, system: &SystemDescription) -> Result<Self, SourceError> {
        match bundled_with_name(bare(argument)).as_slice() {
            [(_, entry)] => Ok(Self::of_bundled(entry, system.parse(entry.path, entry.text)?, system)),
            [] => Err(not_found(argument, system)),
            several => {
                let candidates = several.iter().map(|(name, _)| (*name).to_owned()).collect();
                Err(SourceError::Ambiguous { argument: argument.to_owned(), candidates })
            }
        }
    }

    fn of_bundled(entry: &Bundled, parsed: (Scenario, Diagnostics), system: &SystemDescription) -> Self {
        let (mut scenario, diagnostics) = parsed;
        system.declaration.design.scale(&mut scenario);
        Self::parsed(bare(entry.path), Some(format!("scenarios/{}", entry.path)), (scenario, diagnostics))
    }

    /// Like [`Source::find`], but accepts only generators.
    pub fn find_generator(argument: &str, system: &SystemDescription) -> Result<Self, String> {
        let name = argument.split_once(INJECT).map_or(argument, |(name, _)| name);
        if Generator::named(name).is_none() {
            let applying = GENERATORS.iter().filter(|generator| generator.suits(system));
            let names = Vec::from_iter(applying.map(|generator| generator.name)).join(", ");
            return Err(format!("there is no generator {name:?}; {} has: {names}", system.name));
        }
        Self::find(argument, system).map_err(|error| error.to_string())
    }

    /// Whether the scenario expects the checkers to find its injected bugs.
    fn expects_violation(&self) -> bool {
        matches!(self, Self::Fixed { scenario, .. } if scenario.expect.iter().any(Expectation::is_violation))
    }
}

/// The bundled scenarios with this name, each with its full name.
fn bundled_with_name(wanted: &str) -> Vec<(&'static str, &'static Bundled)> {
    let names = bundled().iter().map(|entry| (bare(entry.path), entry));
    names.filter(|(name, _)| [*name, stem(name)].contains(&wanted)).collect()
}

/// The error for an argument that is neither a file nor the name of a scenario.
fn not_found(argument: &str, system: &SystemDescription) -> SourceError {
    if let Some(right) = advice_for_folder(argument, system) {
        return SourceError::Folder { argument: argument.to_owned(), right };
    }
    let wanted = name_in_path(argument);
    let topics = all_names().map(topic_of).filter(|topic| !topic.is_empty());
    let windows =
        SINGLE_WINDOWS.iter().map(|window| window.name).filter(|name| topic_of(name) == topic_of(wanted));
    let near = match bundled_with_name(wanted).first() {
        Some((name, _)) => Some((*name).to_owned()),
        None => nearest(wanted, windows.chain(all_names()).chain(topics)),
    };
    SourceError::Unknown { argument: argument.to_owned(), near }
}

/// Reads the folder that `argument` names. As in [`Source::find`], a generator's name takes precedence over a path.
fn folder_of(argument: &str) -> ScenarioFolder {
    // Only the generators for protocols do so, because any other project may have a folder `servers` or `upgrades`.
    let is_random = GENERATORS
        .iter()
        .filter(|generator| generator.is_for_protocols())
        .any(|generator| [generator.name, topic_of(generator.name)].contains(&argument));
    if is_random { ScenarioFolder::default() } else { ScenarioFolder::read(Path::new(argument)) }
}

/// What [`Source::find_all`] has left out, if `argument` is a folder.
pub fn skipped_paths(argument: &str) -> Vec<SkippedPath> {
    let ScenarioFolder { files, mut skipped } = folder_of(argument);
    if files.is_empty() && Path::new(argument).is_dir() {
        let reason = "this name selects the built-in scenarios, and not the folder".to_owned();
        skipped.push(SkippedPath { path: argument.into(), reason, may_be_scenario: true });
    }
    skipped
}

/// Converts the repository path of bundled scenarios to their name, unless that path exists here.
pub fn bundled_name(argument: &str) -> String {
    let (path, changes) = argument.split_at(argument.find('#').unwrap_or(argument.len()));
    if Path::new(path).exists() { argument.to_owned() } else { format!("{}{changes}", name_in_path(path)) }
}

/// Returns an error if `path`, which the caller meant as a file or folder, would select a bundled topic instead.
pub fn refuse_topic(path: &str, system: &SystemDescription) -> Result<(), String> {
    let has_own_scenarios = || !folder_of(path).files.is_empty() || Path::new(path).is_file();
    if names_in_topic(path, system).is_some() && !has_own_scenarios() {
        return Err(format!("there is no scenario file in {path:?}; did you mean Sweep::bundled({path:?})?"));
    }
    Ok(())
}

/// All bundled scenarios that hold for a system.
///
/// # Errors
/// If one is not valid.
pub fn bundled_sources(system: &SystemDescription) -> Result<Vec<Source>, SourceError> {
    let source = |entry| Some(Source::of_bundled(entry, parse_if_it_holds(entry, system)?, system));
    Ok(with_controls(bundled().iter().filter_map(source).collect()))
}

/// What a sweep of `argument` runs: the scenarios of [`Source::find_all`], and those that test the checkers also without
/// their injected bugs.
///
/// # Errors
/// If it names no scenario, or one that is not valid.
pub fn find_sources(argument: &str, system: &SystemDescription) -> Result<Vec<Source>, SourceError> {
    Source::find_all(argument, system).map(with_controls)
}

/// Follows each scenario that tests the checkers with a copy without its injected bugs, in which the checkers must find
/// nothing.
fn with_controls(sources: Vec<Source>) -> Vec<Source> {
    let with_control = |source: Source| {
        let control = if source.expects_violation() { source.without_bugs() } else { None };
        [Some(source), control].into_iter().flatten()
    };
    sources.into_iter().flat_map(with_control).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::built_in::{generate, generators};
    use crate::sweep::built_in_names;

    #[test]
    fn a_bundled_scenario_is_found_by_its_path_its_name_and_its_file() {
        for entry in bundled() {
            let name = bare(entry.path);
            for argument in [entry.path, name, &format!("scenarios/{name}.json")] {
                let source = Source::bundled(argument, &Default::default()).unwrap();
                assert_eq!(source.argument(), name);
                assert_eq!(source.file(), Some(format!("scenarios/{}", entry.path).as_str()));
            }
        }
    }

    #[test]
    fn our_raft_must_pass_every_bundled_scenario_and_gets_random_ones_as_they_are_drawn() {
        let system = SystemDescription::default();
        assert_eq!(built_in_names(&system).count(), generators().count() + bundled().len());
        // `late-messages` first observes the system, which `generate` does not do. It is a parent of `mutants`.
        for name in generators().filter(|name| !["late-messages", "mutants"].contains(name)) {
            let source = Source::find(name, &system).unwrap();
            for seed in 0..200 {
                let mut ours = source.scenario(seed).into_owned();
                let general = generate(name, seed);
                if name == "storage-histories" {
                    // Not every Raft has our fault points.
                    ours.fault_points = Vec::new();
                    ours.claim = general.claim.clone();
                }
                assert_eq!(ours, general);
            }
        }
    }

    #[test]
    fn a_misspelt_name_is_answered_with_the_nearest() {
        let names = ["elections/first-election", "partitions/minority"];
        assert_eq!(nearest("frist-election", names.into_iter()).as_deref(), Some(names[0]));
        assert_eq!(nearest("partition/minorty", names.into_iter()).as_deref(), Some(names[1]));
        assert_eq!(nearest("clock-jump", names.into_iter()), None);
        let error = Source::find("no/such-thing-at-all", &Default::default()).unwrap_err().to_string();
        assert_eq!(error, "there is no file and no bundled scenario \"no/such-thing-at-all\"");
    }

    #[test]
    fn random_scenarios_are_found_by_their_name() {
        for name in ["swarm", "message-orders"] {
            assert_eq!(
                Source::find(name, &Default::default()).unwrap().scenario(7).name,
                format!("{name}-7")
            );
        }
    }
}
