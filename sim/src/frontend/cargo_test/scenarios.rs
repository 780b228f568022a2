//! Turns a test's choice of scenarios and seeds into the batches that a sweep runs.

use super::assertions::print_now;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{
    Batch, Mix, Origin, Seeds, Source, bundled_name, bundled_sources, find_sources, refuse_topic,
    skipped_paths,
};
use std::ops::Range;

/// Where a sweep gets its scenarios. They are only loaded when it runs, because the system can change until then.
pub(super) enum Scenarios {
    Mix,
    Generator(String),
    InCode(Box<Scenario>),
    /// The text of a scenario file.
    Json(String),
    /// A file or a folder.
    Path(String),
    /// A bundled scenario or a topic.
    Bundled(String),
    AllBundled,
    Corpus(std::path::PathBuf),
}

/// The seeds that a test must run.
pub(super) struct Selection {
    pub(super) seeds: Range<u64>,
    /// A seed that replaces all others, including those that scenarios list.
    pub(super) only_seed: Option<u64>,
    /// Whether the mix includes a batch of mutants. That batch ignores `seeds`, so it only runs with a time limit or
    /// with `only_seed`.
    pub(super) has_mutants: bool,
}

/// Loads the scenarios, and pairs each with its seeds. The error is the message for the test.
pub(super) fn batches(
    simulator: &Simulator,
    scenarios: Scenarios,
    &Selection { ref seeds, only_seed, has_mutants }: &Selection,
) -> Result<Vec<Batch>, String> {
    let system = simulator.system();
    let batch = |(source, seeds): (Source, Range<u64>)| match only_seed {
        Some(seed) => Batch { source, seeds: Seeds::only(seed) },
        None => Batch::new(source, &seeds, None),
    };
    let sources = match scenarios {
        Scenarios::Mix => {
            let mix = if has_mutants { Mix::with_mutants(system) } else { Mix::random(system) };
            // No run of a mutant is required, so their range is empty.
            let required = |(source, seeds): (Source, Range<u64>)| match source.origin() {
                Origin::Mutant => (source, seeds.start..seeds.start),
                Origin::Fresh | Origin::Guided => (source, seeds),
            };
            return Ok(mix.into_parts(seeds.clone()).map(required).map(batch).collect());
        }
        Scenarios::Corpus(path) => {
            let mut batches = crate::frontend::fuzz::fuzz_target::corpus::batches(&path, system)?;
            batches.retain(|batch| only_seed.is_none_or(|seed| batch.seeds.at(0) == seed));
            return Ok(batches);
        }
        Scenarios::Generator(name) => Ok(vec![Source::find_generator(&name, system)?]),
        Scenarios::Path(path) => {
            refuse_topic(&path, system)?;
            let sources = find_sources(&path, system);
            if sources.is_ok() {
                for skipped in skipped_paths(&path) {
                    print_now(&skipped.to_string());
                }
            }
            sources
        }
        Scenarios::Bundled(name) => find_sources(&bundled_name(&name), system),
        Scenarios::AllBundled => bundled_sources(system),
        Scenarios::Json(text) => {
            let (scenario, file) = system.parse("Sweep::json", &text).map_err(|all| all.to_string())?;
            Ok(vec![Source::parsed(&scenario.name.clone(), None, (scenario, file))])
        }
        Scenarios::InCode(scenario) => {
            system.validate(&scenario).map_err(|problems| {
                let first = &problems[0];
                format!("{}: {}; {}", first.path, first.message, first.help)
            })?;
            Ok(vec![Source::fixed(&scenario.name, system.declaration.with_defaults(&scenario).into_owned())])
        }
    };
    let sources = sources.map_err(|error| error.to_string())?;
    Ok(sources.into_iter().map(|source| batch((source, seeds.clone()))).collect())
}

/// Injects the named bugs into every batch.
pub(super) fn with_bugs(
    simulator: &Simulator,
    batches: Vec<Batch>,
    bugs: &[String],
) -> Result<Vec<Batch>, String> {
    bugs.iter().try_fold(batches, |batches, name| {
        let bug = simulator.system().find_bug(name)?.name;
        Ok(batches.into_iter().map(|batch| Batch { source: batch.source.with_bug(bug), ..batch }).collect())
    })
}
