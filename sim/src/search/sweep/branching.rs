//! Decides for each run of `sweep --branch` whether it is a fresh one or a branch.
//!
//! The plan of a run depends only on the runs that are at least [`RUNS_AHEAD`] before it, so the threads change nothing.

use super::features::{Moment, RareFeatures};
use super::{Outcome, Source};
use crate::engine::features::RunFeatures;
use crate::engine::report::Verdict;
use crate::search::generators::BranchPoint;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// So many runs are planned before the first of them is counted. It is also the most that run at once.
pub(crate) const RUNS_AHEAD: u64 = 12;

pub(crate) fn knob(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |it| it.parse().unwrap())
}

pub(crate) enum PlannedRun {
    /// The run with this number in a sweep without branches.
    Fresh(u64),
    Branch(Parent),
}

/// A run from which branches can begin.
#[derive(Clone)]
pub(crate) struct Parent {
    /// That of its batch.
    pub(crate) position: usize,
    pub(crate) source: Arc<Source>,
    pub(crate) seed: u64,
}

pub(crate) struct Branching {
    pub(crate) rare: RareFeatures<Parent>,
    /// By their numbers, until they start.
    planned: BTreeMap<u64, PlannedRun>,
    /// The runs after those. `None` stands for a fresh one.
    upcoming: VecDeque<Option<Parent>>,
    fresh: u64,
    branches: u64,
}

impl Branching {
    pub(crate) fn new() -> Self {
        let mut branching = Self {
            rare: RareFeatures::default(),
            planned: BTreeMap::new(),
            upcoming: (0..knob("FIRST", 20)).map(|_| None).collect(),
            fresh: 0,
            branches: 0,
        };
        (0..RUNS_AHEAD).for_each(|_| branching.plan_next());
        branching
    }

    /// `None` if a run before it has had no verdict, which happens only when the sweep ends.
    pub(crate) fn take(&mut self, number: u64) -> Option<PlannedRun> {
        self.planned.remove(&number)
    }

    /// Learns from the next run in order, and plans one more.
    pub(crate) fn add_run(&mut self, run: Parent, outcome: &Outcome, features: &RunFeatures) {
        // The branches of a run that has failed would find the same failure.
        let has_passed = matches!(outcome, Outcome::Finished(report) if report.verdict == Verdict::Ok);
        let end = (has_passed && run.source.can_branch()).then(|| run.source.scenario(run.seed).duration);
        self.rare.add_run(features, end.map(|end| (run, end)));
        self.plan_next();
    }

    fn plan_next(&mut self) {
        if self.upcoming.is_empty() {
            if let Some(Moment { run, at, node }) = self.rare.choose() {
                // They come in a row, so that they share the checkpoints of that moment.
                for number in (self.branches..).take(knob("EACH", 4) as usize) {
                    let point = BranchPoint { number, node: node.get(), micros: at.0.div_ceil(1_000) };
                    let source = Arc::new(Source::clone(&run.source).with_branch(point));
                    self.upcoming.push_back(Some(Parent { source, ..run.clone() }));
                }
            }
            self.upcoming.extend((0..knob("FRESH", 2)).map(|_| None));
        }
        let number = self.fresh + self.branches;
        let run = self.upcoming.pop_front().flatten().map_or(PlannedRun::Fresh(self.fresh), PlannedRun::Branch);
        *if matches!(run, PlannedRun::Fresh(_)) { &mut self.fresh } else { &mut self.branches } += 1;
        self.planned.insert(number, run);
    }
}
