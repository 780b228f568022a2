//! Saves the shortest run of each form of a known cause, so that a user can check whether it really is the listed bug.

use crate::sweep::failures::known_cause::KnownRun;
use crate::sweep::{ExaminedRun, Summary};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The examples get their own folder, so that `replay` without arguments still finds the last new failure.
const FOLDER: &str = "known";

/// The runs that are currently the shortest of a form, by their argument and seed.
#[derive(Default)]
pub struct KnownExamples<'a>(BTreeMap<(String, u64), ExaminedRun<'a>>);

impl<'a> KnownExamples<'a> {
    /// Keeps a run that `summary` has just counted, if it is now the shortest of its form, and drops the run that it
    /// replaces.
    pub fn add(&mut self, run: ExaminedRun<'a>, summary: &Summary) {
        self.0.insert((run.source.argument().to_owned(), run.seed), run);
        let forms = summary.known_causes.values().flat_map(|cause| &cause.forms);
        let examples = BTreeSet::from_iter(forms.map(|form| key_of(&form.shortest)));
        self.0.retain(|key, _| examples.contains(key));
    }

    /// The arguments and seeds of the examples that `summary` counted before the sweep was resumed.
    pub fn missing(&self, summary: &Summary) -> BTreeSet<(String, u64)> {
        let forms = summary.known_causes.values().flat_map(|cause| &cause.forms);
        forms.map(|form| key_of(&form.shortest)).filter(|key| !self.0.contains_key(key)).collect()
    }

    /// Calls `save` with each example and the examples' folder below `out`, and records in `summary` where each was
    /// saved.
    pub fn save(mut self, summary: &mut Summary, out: &Path, save: fn(&mut ExaminedRun<'a>, &Path)) {
        self.0.values_mut().for_each(|run| save(run, &out.join(FOLDER)));
        for cause in summary.known_causes.values_mut() {
            for run in cause.forms.iter_mut().map(|form| &mut form.shortest).chain(&mut cause.shortest) {
                run.artifact = self.0.get(&key_of(run)).and_then(ExaminedRun::folder).map(Path::to_owned);
            }
        }
    }
}

fn key_of(run: &KnownRun) -> (String, u64) {
    (run.argument.clone(), run.seed)
}
