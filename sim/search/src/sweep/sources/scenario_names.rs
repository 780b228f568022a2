//! Handles the names that select scenarios on the command line: those of bundled scenarios, generators and topics.

use super::scenario_folder::ScenarioFolder;
use crate::generators::{GENERATORS, Generator};
use crate::output::artifact::{RESULT, program_of, system_of};
use crate::scenarios::{Bundled, Diagnostics, SystemDescription, bundled};
use seaworthy_engine::base::text::nearest_name;
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::scenarios::Scenario;
use std::path::Path;

/// Whether a system supports a bundled scenario, and must pass it.
pub(crate) fn holds_for(entry: &Bundled, system: &SystemDescription) -> bool {
    parse_if_it_holds(entry, system).is_some()
}

/// Parses a bundled scenario, if the system supports it and must pass it.
pub(crate) fn parse_if_it_holds(
    entry: &Bundled,
    system: &SystemDescription,
) -> Option<(Scenario, Diagnostics)> {
    system.parse(entry.path, entry.text).ok().filter(|(scenario, _)| system.must_pass(scenario))
}

/// The names of the generators and bundled scenarios that the predicates select.
pub(crate) fn names_where(
    is_wanted_random: impl Fn(&Generator) -> bool,
    is_wanted_bundled: impl Fn(&Bundled) -> bool,
) -> impl Iterator<Item = &'static str> {
    let fixed = bundled().iter().filter(move |entry| is_wanted_bundled(entry));
    GENERATORS
        .iter()
        .filter(move |random| is_wanted_random(random))
        .map(|random| random.name)
        .chain(fixed.map(|entry| bare(entry.path)))
}

/// The names of all generators and bundled scenarios.
pub(crate) fn all_names() -> impl Iterator<Item = &'static str> {
    names_where(|_| true, |_| true)
}

/// The names of the random and the bundled scenarios that a system must pass.
pub fn built_in_names(system: &SystemDescription) -> impl Iterator<Item = &'static str> {
    names_where(|random| random.suits(system), |entry| holds_for(entry, system))
}

/// The built-in names in the topic that `argument` names, or `None` if it isn't a topic.
pub(crate) fn names_in_topic(argument: &str, system: &SystemDescription) -> Option<Vec<&'static str>> {
    let is_topic = !argument.is_empty() && all_names().any(|name| topic_of(name) == argument);
    if !is_topic {
        return None;
    }
    let names = names_where(
        |random| topic_of(random.name) == argument && random.suits(system),
        |entry| topic_of(entry.path) == argument && holds_for(entry, system),
    );
    Some(names.collect())
}

/// Suggests what to pass instead, if `argument` is a folder or a topic of bundled scenarios. Returns `None` if it is
/// neither.
pub(crate) fn advice_for_folder(argument: &str, system: &SystemDescription) -> Option<String> {
    let path = Path::new(argument);
    if path.join(RESULT).is_file() {
        let argument = argument.trim_end_matches('/');
        let is_own = system_of(path).is_none_or(|name| name == system.name);
        let other_program = if is_own { None } else { program_of(path) };
        let program = other_program.unwrap_or_else(|| program().to_string());
        return Some(format!("it holds a saved failure: {program} replay {}", path_argument(argument)));
    }
    if path.is_dir() {
        let name = |entry: std::io::Result<std::fs::DirEntry>| entry.ok()?.file_name().into_string().ok();
        let files = path.read_dir().into_iter().flatten().filter_map(name);
        if let Some(first) = files.filter(|name| name.ends_with(".json")).min() {
            return Some(format!("name a file in it, such as {}", path_argument(path.join(first))));
        }
        let skipped = ScenarioFolder::read(path).skipped;
        let skipped = String::from_iter(skipped.iter().map(|skipped| format!("\n  {skipped}")));
        return Some(format!("name a scenario file; this folder contains no .json file{skipped}"));
    }
    Some(match names_in_topic(argument, system)?.first() {
        Some(first) => format!("name a scenario in it, such as {first}"),
        None => format!("no scenario in it is meant for {}", system.name),
    })
}

/// The bundled name that a path such as `./scenarios/clocks/` resembles, for use in hints. The path itself never
/// selects a bundled scenario, because a test of a user's missing file would then pass.
pub(crate) fn name_in_path(path: &str) -> &str {
    bare(path.trim_end_matches('/'))
}

/// Turns a path such as `scenarios/elections/first-election.json` into the name `elections/first-election`.
pub(crate) fn bare(path: &str) -> &str {
    let path = path.strip_prefix("./").unwrap_or(path);
    let path = path.strip_prefix("scenarios/").unwrap_or(path);
    path.strip_suffix(".json").unwrap_or(path)
}

/// The topic of a name: `elections` for `elections/first-election`, and empty for `swarm`.
pub(crate) fn topic_of(name: &str) -> &str {
    name.rsplit_once('/').map_or("", |(topic, _)| topic)
}

pub(crate) fn stem(name: &str) -> &str {
    name.rsplit('/').next().unwrap_or(name)
}

/// The name whose last part is most similar to that of `wanted`, if one is similar.
pub(crate) fn nearest<'a>(wanted: &str, names: impl Iterator<Item = &'a str>) -> Option<String> {
    let names: Vec<&str> = names.collect();
    let near = nearest_name::nearest(stem(wanted), names.iter().map(|name| stem(name)))?;
    names.into_iter().find(|name| stem(name) == near).map(str::to_owned)
}
