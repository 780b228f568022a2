//! Where a scenario comes from: a file, the bundled scenarios, or the swarm.

use super::scenario_names::{
    bare, folder, holds_for, names_in_topic, names_where, nearest, scenario_files, stem, topic_of,
};
use crate::scenario::model::Expectation;
use crate::scenario::{Diagnostics, Scenario, SystemDescription, bundled, line_of_expectation};
use crate::search::generators::Pattern;
use crate::search::generators::language::claim::describe_for;
use crate::search::swarm::RandomScenarios;
use std::borrow::Cow;
use std::path::Path;

/// The argument that selects the swarm.
pub const SWARM: &str = RandomScenarios::SWARM.argument;

/// The argument that selects small random scenarios, in which messages arrive in any order.
pub const MESSAGE_ORDERS: &str = RandomScenarios::MESSAGE_ORDERS.argument;

/// After the name of a scenario with injected bugs, this selects the same scenario without them.
const WITHOUT_BUGS: &str = "#without-bugs";

/// After the name of any scenario, and before that of a bug, this selects the scenario with the bug injected.
const INJECT: &str = "#inject=";

/// The scenario for each seed.
#[derive(Clone, Debug)]
pub enum Source {
    /// The same for every seed.
    Fixed {
        /// The argument that selects it: a path, or the name of a bundled scenario.
        argument: String,
        /// The file that it was read from. For a bundled scenario, its path in the repository.
        file: Option<String>,
        /// The scenario.
        scenario: Box<Scenario>,
        /// The text that it was read from, with its warnings; `None` for a scenario made in code.
        diagnostics: Option<Diagnostics>,
    },
    /// Generated from the seed.
    Generated {
        /// The argument that selects it.
        argument: &'static str,
        /// The scenario of a seed.
        generate: fn(u64) -> Scenario,
        /// The system that the scenario is changed to suit; `None` for the scenario as it is drawn.
        system: Option<Box<SystemDescription>>,
    },
}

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
        /// What would be right.
        right: String,
    },
    /// The system is not meant to survive this class of faults.
    #[error(
        "{system} does not support the faults of {argument}; `sweep {}` runs those that it does",
        topic_of(argument)
    )]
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

impl Source {
    /// The swarm: a random scenario for each seed.
    pub const SWARM: Self = Self::random(RandomScenarios::SWARM);

    /// A small random scenario for each seed, in which messages arrive in any order.
    pub const MESSAGE_ORDERS: Self = Self::random(RandomScenarios::MESSAGE_ORDERS);

    /// A small random scenario for each seed, with faults while a node catches up or the leader changes.
    pub const TRANSITIONS: Self = Self::random(RandomScenarios::TRANSITIONS);

    pub(super) const fn random(RandomScenarios { argument, generate, .. }: RandomScenarios) -> Self {
        Self::Generated { argument, generate, system: None }
    }

    /// Finds what `argument` names: random scenarios, a file, or a bundled scenario by its path or name, with or without
    /// `scenarios/` before it and `.json` after it. `#without-bugs` after it leaves out its injected bugs, and
    /// `#inject=NAME` adds one. `-` is the standard input.
    pub fn find(argument: &str, system: &SystemDescription) -> Result<Self, SourceError> {
        if let Some(argument) = argument.strip_suffix(WITHOUT_BUGS) {
            let control = Self::find(argument, system)?.without_bugs();
            return control.ok_or_else(|| SourceError::NoBugs { argument: argument.to_owned() });
        }
        if let Some((argument, bug)) =
            argument.rsplit_once(INJECT).filter(|(_, bug)| system.bug(bug).is_some())
        {
            return Ok(Self::find(argument, system)?.with_bug(bug));
        }
        if let Some(random) = RandomScenarios::find(argument) {
            if !(random.applies_to)(&system.capabilities) {
                return Err(SourceError::Unsupported {
                    argument: random.argument,
                    system: system.name.clone(),
                });
            }
            return Ok(Self::random(random).for_system(system));
        }
        let path = Path::new(argument);
        let (parsed, file) = if argument == "-" {
            (system.read("standard input", std::io::stdin())?, None)
        } else if path.exists() && !path.is_dir() {
            (system.load(path)?, Some(argument.to_owned()))
        } else {
            return Self::bundled(argument, system);
        };
        Ok(Self::parsed(argument, file, parsed))
    }

    /// As [`Source::find`], but a folder stands for all scenarios in it and in the folders below, and a topic such as
    /// `elections` for those of its scenarios that the system must pass.
    pub fn find_all(argument: &str, system: &SystemDescription) -> Result<Vec<Self>, SourceError> {
        // As in `find`, the names of random scenarios come before those of files.
        let is_random = RandomScenarios::all()
            .any(|random| [random.argument, topic_of(random.argument)].contains(&argument));
        let files = if is_random { Vec::new() } else { scenario_files(Path::new(argument)) };
        if !files.is_empty() {
            return files.iter().map(|file| Self::find(&file.to_string_lossy(), system)).collect();
        }
        match names_in_topic(argument, system).as_deref() {
            None | Some([]) => Ok(vec![Self::find(argument, system)?]),
            Some(names) => names.iter().map(|name| Self::find(name, system)).collect(),
        }
    }

    /// The bundled scenario that `argument` names.
    pub fn bundled(argument: &str, system: &SystemDescription) -> Result<Self, SourceError> {
        let wanted = bare(argument);
        let names = || bundled().iter().map(|entry| (bare(entry.path), entry));
        let mut found: Vec<_> = names().filter(|(name, _)| *name == wanted).collect();
        if found.is_empty() {
            found = names().filter(|(name, _)| stem(name) == wanted).collect();
        }
        if found.is_empty() {
            let current = crate::scenario::bundle::former_names::current(wanted);
            found = names().filter(|(name, _)| Some(*name) == current).collect();
        }
        match found.as_slice() {
            [(name, entry)] => {
                let file = Some(format!("scenarios/{}", entry.path));
                Ok(Self::parsed(name, file, system.parse(entry.path, entry.text)?))
            }
            [] => {
                if let Some(right) = folder(argument, system) {
                    return Err(SourceError::Folder { argument: argument.to_owned(), right });
                }
                let near = nearest(wanted, names_where(|_| true, |_| true));
                Err(SourceError::Unknown { argument: argument.to_owned(), near })
            }
            several => {
                let candidates = several.iter().map(|(name, _)| (*name).to_owned()).collect();
                Err(SourceError::Ambiguous { argument: argument.to_owned(), candidates })
            }
        }
    }

    /// Random scenarios that keep to what a system supports.
    #[must_use]
    pub fn for_system(mut self, description: &SystemDescription) -> Self {
        if let Self::Generated { system, .. } = &mut self {
            *system = Some(Box::new(description.clone()));
        }
        self
    }

    /// A scenario that `argument` selects.
    pub fn fixed(argument: &str, scenario: Scenario) -> Self {
        let (argument, scenario) = (argument.to_owned(), Box::new(scenario));
        Self::Fixed { argument, file: None, scenario, diagnostics: None }
    }

    /// A scenario that was read from text.
    pub(crate) fn parsed(
        argument: &str,
        file: Option<String>,
        (scenario, diagnostics): (Scenario, Diagnostics),
    ) -> Self {
        Self::Fixed {
            argument: argument.to_owned(),
            file,
            scenario: Box::new(scenario),
            diagnostics: Some(diagnostics),
        }
    }

    /// The same scenario without its injected bugs; `None` if it has none.
    pub fn without_bugs(&self) -> Option<Self> {
        match self {
            Self::Fixed { argument, file, scenario, diagnostics } if !scenario.injected.is_empty() => {
                let mut scenario = Box::new(scenario.control());
                scenario.name.push_str("-without-bugs");
                let argument = format!("{argument}{WITHOUT_BUGS}");
                // The scenario with its bugs has shown the warnings.
                let mut diagnostics = diagnostics.clone();
                diagnostics.iter_mut().for_each(|found| found.warnings.clear());
                Some(Self::Fixed { argument, file: file.clone(), scenario, diagnostics })
            }
            Self::Fixed { .. } | Self::Generated { .. } => None,
        }
    }

    /// The same scenarios with one more injected bug. The argument says so, so that it repeats their runs.
    #[must_use]
    pub(crate) fn with_bug(mut self, bug: &str) -> Self {
        match &mut self {
            Self::Fixed { argument, scenario, .. } => {
                *argument = format!("{argument}{INJECT}{bug}");
                inject(scenario, bug);
            }
            Self::Generated { argument, .. } => *argument = format!("{argument}{INJECT}{bug}").leak(),
        }
        self
    }

    /// Whether the scenario has injected bugs, or is the control of one that has.
    #[cfg(feature = "system-cli")]
    pub(crate) fn tests_checkers(&self) -> bool {
        matches!(self, Self::Fixed { argument, scenario, .. } if !scenario.injected.is_empty() || argument.ends_with(WITHOUT_BUGS))
    }

    /// Whether the scenario expects the checkers to find its injected bugs.
    fn expects_violation(&self) -> bool {
        matches!(self, Self::Fixed { scenario, .. } if scenario.expect.iter().any(Expectation::is_violation))
    }

    /// Name of the scenario, or of the kind of random scenarios, such as `"swarm"`.
    pub fn name(&self) -> &str {
        match self {
            Self::Fixed { scenario, .. } => &scenario.name,
            Self::Generated { argument, .. } => argument,
        }
    }

    /// The argument that selects it again.
    pub fn argument(&self) -> &str {
        match self {
            Self::Fixed { argument, .. } => argument,
            Self::Generated { argument, .. } => argument,
        }
    }

    /// Its file; `None` for random scenarios, and for a scenario made in code.
    pub fn file(&self) -> Option<&str> {
        match self {
            Self::Fixed { file, .. } => file.as_deref(),
            Self::Generated { .. } => None,
        }
    }

    /// What should be changed in the file although it still works, if anything.
    pub fn warnings(&self) -> Option<&Diagnostics> {
        match self {
            Self::Fixed { diagnostics, .. } => {
                diagnostics.as_ref().filter(|found| !found.warnings.is_empty())
            }
            Self::Generated { .. } => None,
        }
    }

    /// `file:line` of one of its expectations; `None` if it was not read from text.
    pub(crate) fn place_of(&self, expectation: &Expectation) -> Option<String> {
        let Self::Fixed { file, diagnostics: Some(diagnostics), .. } = self else { return None };
        let (name, text) = diagnostics.file();
        Some(format!("{}:{}", file.as_deref().unwrap_or(name), line_of_expectation(text, expectation)?))
    }

    /// The seeds at which the scenario is known to have failed.
    pub fn listed_seeds(&self) -> &[u64] {
        match self {
            Self::Fixed { scenario, .. } => &scenario.seeds,
            Self::Generated { .. } => &[],
        }
    }

    /// The first of them, or 0.
    pub fn first_seed(&self) -> u64 {
        self.listed_seeds().first().copied().unwrap_or(0)
    }

    /// The scenario for `seed`.
    pub fn scenario(&self, seed: u64) -> Cow<'_, Scenario> {
        let (argument, generate, system) = match self {
            Self::Fixed { scenario, .. } => return Cow::Borrowed(scenario),
            Self::Generated { argument, generate, system } => (argument, *generate, system),
        };
        let mut scenario = match system {
            None => generate(seed),
            Some(system) => generate_for(system, (argument, generate), seed)
                .unwrap_or_else(|| panic!("no scenario of {argument} suits the capabilities of {system:?}")),
        };
        argument.split(INJECT).skip(1).for_each(|bug| inject(&mut scenario, bug));
        Cow::Owned(scenario)
    }

    /// Whether there is a scenario for each seed. A generator of small clusters has none for a system that needs more nodes.
    pub(super) fn has_scenarios(&self) -> bool {
        match self {
            Self::Generated { argument, generate, system: Some(system) } => {
                let applies = |random: RandomScenarios| (random.applies_to)(&system.capabilities);
                RandomScenarios::find(kind_of(argument)).is_none_or(applies)
                    && generate_for(system, (argument, *generate), 0).is_some()
            }
            Self::Generated { system: None, .. } | Self::Fixed { .. } => true,
        }
    }
}

/// The name of a kind of random scenarios, without the bugs that `argument` injects.
pub(super) fn kind_of(argument: &str) -> &str {
    argument.split_once(INJECT).map_or(argument, |(kind, _)| kind)
}

fn inject(scenario: &mut Scenario, bug: &str) {
    if !scenario.injected.iter().any(|name| name == bug) {
        scenario.injected.push(bug.to_owned());
    }
}

/// The scenario of `seed` without what a system does not support. If that is not valid, as with too few nodes, another one
/// is drawn.
fn generate_for(
    system: &SystemDescription,
    (argument, generate): (&str, fn(u64) -> Scenario),
    seed: u64,
) -> Option<Scenario> {
    let pattern = Pattern::find(kind_of(argument));
    let generate =
        |seed| pattern.map_or_else(|| generate(seed), |pattern| pattern.generate(seed, &system.capabilities));
    let drawn = generate(seed);
    let again = |attempt: u64| system.adapt(generate(seed ^ attempt << 48), seed);
    let adapted = system.adapt(drawn.clone(), seed).or_else(|| (1..1_000).find_map(again))?;
    if adapted == drawn && system.capabilities.shows_raft_state() {
        return Some(drawn);
    }
    let claim = format!("All properties hold with {}.", describe_for(system, &adapted));
    Some(Scenario { name: drawn.name, claim, ..adapted })
}

/// All bundled scenarios that hold for a system.
///
/// # Errors
/// If one is not valid.
pub fn bundled_sources(system: &SystemDescription) -> Result<Vec<Source>, SourceError> {
    let sources = bundled()
        .iter()
        .filter(|entry| holds_for(entry, system))
        .map(|entry| Source::bundled(entry.path, system))
        .collect::<Result<Vec<_>, _>>()?;
    Ok(with_controls(sources))
}

/// What a sweep of `argument` runs: the scenarios of [`Source::find_all`], and those that test the checkers also without
/// their injected bugs.
///
/// # Errors
/// If it names no scenario, or one that is not valid.
pub fn find_sources(argument: &str, system: &SystemDescription) -> Result<Vec<Source>, SourceError> {
    Source::find_all(argument, system).map(with_controls)
}

/// After each scenario that tests the checkers, the same without its injected bugs: there the checkers must find nothing.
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
    use crate::search::sweep::built_in_names;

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
        assert_eq!(built_in_names(&system).count(), RandomScenarios::all().count() + bundled().len());
        for random in RandomScenarios::all() {
            let source = Source::find(random.argument, &system).unwrap();
            for seed in 0..200 {
                assert_eq!(*source.scenario(seed), (random.generate)(seed));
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
