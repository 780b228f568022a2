//! Everything that a sweep's runs depend on, other than its command line. If any of it changes, the saved runs say
//! nothing about the system that is being tested now, so the sweep can't be resumed.

use super::old_files::OldFiles;
use crate::frontend::cli::arguments::SweepArguments;
use seaworthy_engine::base::time::Span;
use seaworthy_search::files::tested::TestedProgram;
use seaworthy_search::scenarios::{SystemDescription, UsedImage};
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{
    KnownFile, PlannedBatch, image_differences, named_list, program_differences, tested_programs,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Setup {
    pub(crate) budget: Budget,
    pub(super) batches: Vec<PlannedBatch>,
    known_ids: BTreeSet<String>,
    images: BTreeSet<UsedImage>,
    /// Empty until the first save, because each run can add files.
    #[serde(default)]
    pub(super) programs: Vec<TestedProgram>,
    #[serde(default, skip_serializing, rename = "files")]
    old_files: Option<OldFiles>,
}

/// The limits with which a sweep first started. They decide its default seeds, which must stay the same when it is resumed.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Budget {
    /// Whether the sweep was started with `--for` or `--runs`.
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
            programs: Vec::new(),
            old_files: None,
        }
    }

    /// The programs that the saved runs have tested.
    pub(super) fn saved_programs(&self, system: &SystemDescription) -> Vec<TestedProgram> {
        match &self.old_files {
            Some(files) => files.clone().into_programs(system),
            None => self.programs.clone(),
        }
    }

    /// A line for each way in which this setup and the present files differ from the `earlier` ones.
    pub(super) fn changes_since(
        &self,
        earlier: &Self,
        is_upgrade: bool,
        system: &SystemDescription,
    ) -> Vec<String> {
        let mut lines = changes_of_programs(earlier.saved_programs(system), is_upgrade, system);
        lines.extend(image_differences(&earlier.images, &self.images));
        // Each version has its own bundled scenarios and generators, and may hash the same file differently.
        if !is_upgrade {
            lines.extend(self.changes_of_scenarios(earlier));
        }
        lines.extend(named_list("new known causes", self.known_ids.difference(&earlier.known_ids)));
        lines.extend(named_list("removed known causes", earlier.known_ids.difference(&self.known_ids)));
        lines
    }

    fn changes_of_scenarios(&self, earlier: &Self) -> Vec<String> {
        let arguments =
            |setup: &Self| BTreeSet::from_iter(setup.batches.iter().map(|batch| batch.argument.clone()));
        let now = arguments(self);
        let before = arguments(earlier);
        let differing =
            self.batches.iter().filter(|batch| !earlier.batches.contains(batch)).map(|batch| &batch.argument);
        let mut lines = Vec::new();
        lines.extend(named_list(
            "scenarios with other content or seeds",
            differing.filter(|name| before.contains(*name)),
        ));
        lines.extend(named_list("new scenarios", now.difference(&before)));
        lines.extend(named_list("removed scenarios", before.difference(&now)));
        if lines.is_empty() && self.batches != earlier.batches {
            lines.push("the scenarios are in another order".to_owned());
        }
        lines
    }
}

fn changes_of_programs(
    mut saved: Vec<TestedProgram>,
    is_upgrade: bool,
    system: &SystemDescription,
) -> Vec<String> {
    let mut present = tested_programs(system);
    for ((files, saved), present) in system.files.iter().zip(&saved).zip(&mut present) {
        *present = files.counterpart_of(saved);
    }
    // After an upgrade, ignore the change of the running executable, which a `--system` command may name too.
    if is_upgrade {
        let own = TestedProgram::hash_of_executable();
        for (saved, present) in saved.iter_mut().zip(&present) {
            for (saved_part, present_part) in saved.parts.iter_mut().zip(&present.parts) {
                if present_part.hash == own {
                    saved_part.clone_from(present_part);
                }
            }
        }
    }
    program_differences(&saved, &present)
}
