//! Tells the user how thoroughly a regression test from `keep` was run when it passes. After a change to the program,
//! the seeds that it lists may pass by chance.

use super::human_output::counted;
use crate::frontend::cli::terminal::output::{UNSURE, note, stderr_line};
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_engine::scenarios::model::Expectation;
use seaworthy_search::sweep::{Batch, Source, Summary};

/// After a single passing run of a kept test, notes that the test has more seeds to try.
pub(crate) fn note_single_run(source: &Source, report: &RunReport) {
    if report.verdict == Verdict::Ok && is_kept(source) {
        let tried = u64::from(source.listed_seeds().contains(&report.seed));
        let listed = counted(source.listed_seeds().len() as u64, "seed");
        let file = path_argument(source.argument());
        stderr_line!(
            "{UNSURE}note:{UNSURE:#} this run tried {tried} of the {listed} that this test failed with; to try them \
             all, plus similar runs: {} sweep {file}",
            program()
        );
    }
}

/// A kept test whose runs all passed.
struct PassedTest<'a> {
    name: &'a str,
    /// The number of runs with a seed that the test lists.
    listed_seeds: u64,
    similar_runs: u64,
}

/// After a sweep, prints a note for each kept test whose runs all passed. With `fits_screen`, they share one line.
pub(crate) fn note_sweep(summary: &Summary, batches: &[Batch], fits_screen: bool) {
    let mut passed = Vec::new();
    for (figures, Batch { source, seeds }) in summary.scenarios.iter().zip(batches) {
        let runs = figures.tally.runs;
        if 0 < runs && figures.tally.ok == runs && is_kept(source) {
            let listed = seeds.iter().take(runs as usize).filter(|seed| source.listed_seeds().contains(seed));
            let listed_seeds = listed.count() as u64;
            passed.push(PassedTest {
                name: source.argument(),
                listed_seeds,
                similar_runs: runs - listed_seeds,
            });
        }
    }
    if fits_screen && 1 < passed.len() {
        let listed = counted(passed.iter().map(|test| test.listed_seeds).sum(), "seed");
        let similar = counted(passed.iter().map(|test| test.similar_runs).sum(), "similar run");
        let tests = counted(passed.len() as u64, "kept test");
        return note(format_args!(
            "{tests} pass with {listed} that they used to fail with, and in {similar}"
        ));
    }
    for PassedTest { name, listed_seeds, similar_runs } in passed {
        let listed = counted(listed_seeds, "seed");
        let similar = counted(similar_runs, "similar run");
        note(format_args!("{name} passes with {listed} that it used to fail with, and in {similar}"));
    }
}

/// Whether a source looks like a test from `keep`: a user's own file that lists seeds and expects no violation.
fn is_kept(source: &Source) -> bool {
    let Source::Fixed { scenario, diagnostics: Some(_), .. } = source else { return false };
    !scenario.seeds.is_empty()
        && !source.tests_checkers()
        && !scenario.expect.iter().any(Expectation::is_violation)
        && !source.is_bundled()
}
