//! What a sweep of a system file observes besides its verdicts: the lines of the logs, and on request the blocks of the programs.

use crate::base::time::Span;
use crate::engine::features::RunFeatures;
use crate::frontend::cli::arguments::SweepArguments;
use crate::frontend::cli::terminal::interrupt;
use crate::frontend::cli::terminal::output::note;
use crate::search::sweep::{
    Batch, Branching, CalmRuns, MarkedPrograms, PlannedRun, SweepFeatures, remove_abandoned_copies,
};
use crate::simulator::Simulator;
use seaworthy_protocol::blocks::ProgramKind;

pub(super) struct Observation<'a> {
    calm_runs: CalmRuns<'a>,
    marked: Option<MarkedPrograms<'a>>,
    /// `None` for any other system.
    features: Option<SweepFeatures>,
}

impl<'a> Observation<'a> {
    /// `batches` are those of all shards.
    pub(super) fn begin(simulator: &'a Simulator, arguments: &SweepArguments, batches: &'a [Batch]) -> Self {
        let is_file = simulator.system().is_file();
        let is_requested = arguments.coverage || arguments.lcov.is_some();
        let is_wanted = is_requested
            || (arguments.html.is_some() || arguments.branch) && simulator.code_observer.is_some();
        // A signal without a handler would leave the folder of the marked copies behind.
        interrupt::watch_and_end_long_runs();
        let mut observation =
            Self { calm_runs: CalmRuns { simulator, batches }, marked: None, features: None };
        if is_file {
            remove_abandoned_copies();
            observation.features = Some(SweepFeatures::new(is_wanted));
            match is_wanted.then(|| MarkedPrograms::begin(simulator)).transpose() {
                Ok(marked) => observation.marked = marked,
                Err(why) => observation.give_up_code(why),
            }
        }
        observation
    }

    fn give_up_code(&mut self, why: String) {
        note(format_args!("the code of the programs is not observed: {why}"));
        if let Some(features) = &mut self.features {
            features.code = None;
            features.why_no_code = Some(why);
        }
    }

    /// `branching` learns from the run too, and keeps the breakpoints that it needs.
    pub(super) fn add_run<'s>(
        &mut self,
        (run, branches_until, shown): (&PlannedRun<'s>, Option<Span>, &RunFeatures),
        mut branching: Option<&mut Branching<'s>>,
    ) {
        let Some(features) = &mut self.features else { return };
        features.add_run(run.source.argument(), run.seed, shown);
        if let Some(branching) = &mut branching {
            for (_, kind) in &shown.programs {
                if let (ProgramKind::Native(id, path), Some(marked)) = (kind, &mut self.marked) {
                    branching.rare.own_blocks.entry(*id).or_insert_with(|| marked.own_blocks(*id, path));
                }
            }
            branching.add_run(run, branches_until, shown);
        }
        if let Some((marked, code)) = self.marked.as_mut().zip(features.code.as_ref()) {
            marked
                .after_run(code, shown, &|block| branching.as_ref().is_some_and(|it| it.rare.counts(block)));
        }
    }

    /// See [`CalmRuns::make_at_end`].
    pub(super) fn make_calm_runs(&mut self, made: Option<u64>) {
        self.features.iter_mut().for_each(|features| self.calm_runs.make_at_end(features, made));
    }

    /// Later runs have no breakpoints, and cannot use the checkpoints of those that had.
    pub(super) fn finish(mut self) -> Option<SweepFeatures> {
        if let Some(Err(why)) = self.marked.as_ref().map(MarkedPrograms::check) {
            self.give_up_code(why);
        }
        let mut features = self.features?;
        if let Some((marked, code)) = self.marked.as_mut().zip(features.code.as_mut()) {
            marked.describe(code);
        }
        Some(features)
    }
}
