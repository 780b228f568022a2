//! Everything besides its command that a sweep's runs depend on. If any of it changes, the earlier runs say nothing about the system
//! that is tested now.

use super::command::TestedSystem;
use super::system_files::FileHashes;
use crate::base::short_text::{first_items, printable};
use crate::base::time::Span;
use crate::frontend::cli::arguments::SweepArguments;
use crate::scenarios::UsedImage;
use crate::search::sweep::{KnownFile, PlannedBatch};
use crate::simulator::Simulator;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Roughly the most characters of a list of names.
const NAMES_WIDTH: usize = 400;

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Setup {
    pub(crate) budget: Budget,
    pub(super) batches: Vec<PlannedBatch>,
    known_ids: BTreeSet<String>,
    images: BTreeSet<UsedImage>,
    /// Incomplete until the first save, because finding all the files takes a run.
    pub(super) files: FileHashes,
}

/// The limits with which a sweep first started. They decide its default seeds, which must stay the same when it is resumed.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Budget {
    /// Whether it had `--for` or `--runs`.
    pub(crate) is_set: bool,
    pub(crate) time_limit: Option<Span>,
}

impl Budget {
    pub(crate) fn of(arguments: &SweepArguments) -> Self {
        Self { is_set: arguments.has_budget(), time_limit: arguments.time_limit }
    }
}

impl Setup {
    pub(crate) fn of(
        simulator: &Simulator,
        tested: &TestedSystem,
        budget: Budget,
        batches: Vec<PlannedBatch>,
        known: &KnownFile,
    ) -> Self {
        let images = simulator.system().images.clone();
        Self {
            budget,
            batches,
            known_ids: known.ids().cloned().collect(),
            images,
            files: FileHashes::of_system_files(tested),
        }
    }

    /// A line for each way in which this setup and the present files differ from the `earlier` ones.
    pub(super) fn changes_since(
        &self,
        earlier: &Self,
        is_upgrade: bool,
        tested: &TestedSystem,
    ) -> Vec<String> {
        let files = earlier.files.compare(tested, is_upgrade);
        let mut lines = Vec::new();
        lines.extend(line("changed files", files.changed.iter()));
        lines.extend(line("missing files", files.missing.iter()));
        lines
            .extend(line("changed images", self.images.difference(&earlier.images).map(|image| &image.name)));
        // Each version has its own bundled scenarios and generators, and may hash the same file differently.
        if !is_upgrade {
            lines.extend(self.changes_of_scenarios(earlier));
        }
        lines.extend(line("new known causes", self.known_ids.difference(&earlier.known_ids)));
        lines.extend(line("removed known causes", earlier.known_ids.difference(&self.known_ids)));
        lines
    }

    fn changes_of_scenarios(&self, earlier: &Self) -> Vec<String> {
        let arguments =
            |setup: &Self| BTreeSet::from_iter(setup.batches.iter().map(|batch| batch.argument.clone()));
        let [now, before] = [self, earlier].map(arguments);
        let differing =
            self.batches.iter().filter(|batch| !earlier.batches.contains(batch)).map(|batch| &batch.argument);
        let mut lines = Vec::new();
        lines.extend(line(
            "scenarios with other content or seeds",
            differing.filter(|name| before.contains(*name)),
        ));
        lines.extend(line("new scenarios", now.difference(&before)));
        lines.extend(line("removed scenarios", before.difference(&now)));
        if lines.is_empty() && self.batches != earlier.batches {
            lines.push("the scenarios are in another order".to_owned());
        }
        lines
    }
}

/// Such as `new scenarios: a.json, b.json`; `None` without any name.
fn line<'a>(what: &str, names: impl Iterator<Item = &'a String>) -> Option<String> {
    let names = Vec::from_iter(names.map(|name| printable(name, NAMES_WIDTH)));
    (!names.is_empty()).then(|| format!("{what}: {}", first_items(&names, NAMES_WIDTH, "")))
}
