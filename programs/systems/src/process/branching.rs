//! Decides for each run of `sweep --branch` whether it is a fresh one or a branch.
//!
//! The plan of a run depends only on those that are at least [`RUNS_AHEAD`] before it, so the threads change nothing.

use super::features::{Moment, RareFeatures, StoredRareFeatures};
use seaworthy_engine::base::time::Span;
use seaworthy_search::generators::BranchPoint;
use seaworthy_search::sweep::{Batch, PlannedRun, RUNS_AHEAD, RunsInTurns, Source, source_in};
use seaworthy_servers::features::RunFeatures;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// The fresh runs at the beginning, which tell the rare features from the common ones.
const FIRST_FRESH_RUNS: usize = 20;

/// A turn's branches run consecutively, so that they share the checkpoints of their moment.
const BRANCHES_PER_TURN: usize = 4;

const FRESH_RUNS_PER_TURN: usize = 2;

pub struct Branching<'a> {
    pub rare: RareFeatures<Arc<PlannedRun<'a>>>,
    /// By their numbers, until they are counted. A resumed sweep makes the runs again that had only started.
    planned: BTreeMap<u64, Choice<PlannedRun<'a>>>,
    /// The runs after those. `None` stands for a fresh one.
    upcoming: VecDeque<Option<PlannedRun<'a>>>,
    fresh_runs: u64,
    branches: u64,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Choice<R> {
    /// The run that has this number in a sweep without branches.
    Fresh(u64),
    Branch(R),
}

/// [`Branching`] in the saved progress of a sweep.
#[derive(Serialize, Deserialize)]
pub struct StoredBranching {
    rare: StoredRareFeatures<StoredRun>,
    planned: BTreeMap<u64, Choice<StoredRun>>,
    upcoming: Vec<Option<StoredRun>>,
    fresh_runs: u64,
    branches: u64,
}

#[derive(Serialize, Deserialize)]
struct StoredRun {
    position: usize,
    argument: String,
    seed: u64,
}

impl Default for Branching<'_> {
    fn default() -> Self {
        let mut branching = Self {
            rare: RareFeatures::new(),
            planned: BTreeMap::new(),
            upcoming: VecDeque::from(vec![None; FIRST_FRESH_RUNS]),
            fresh_runs: 0,
            branches: 0,
        };
        (0..RUNS_AHEAD).for_each(|_| branching.plan_next());
        branching
    }
}

impl<'a> Branching<'a> {
    /// `None` if an earlier run has had no verdict, which happens only when the sweep ends.
    pub fn planned_run(&self, number: u64, fresh: &RunsInTurns<'a>) -> Option<PlannedRun<'a>> {
        Some(match self.planned.get(&number)? {
            Choice::Fresh(number) => fresh.planned_run(*number),
            Choice::Branch(run) => run.clone(),
        })
    }

    /// Learns from the next run in order, and plans one more.
    pub fn add_run(&mut self, run: &PlannedRun<'a>, branches_until: Option<Span>, features: &RunFeatures) {
        self.rare.add_run(features, branches_until.map(|end| (Arc::new(run.clone()), end)));
        self.planned.pop_first();
        self.plan_next();
    }

    pub fn to_stored(&self) -> StoredBranching {
        let planned = self.planned.iter().map(|(number, choice)| match choice {
            Choice::Fresh(fresh) => (*number, Choice::Fresh(*fresh)),
            Choice::Branch(run) => (*number, Choice::Branch(StoredRun::of(run))),
        });
        StoredBranching {
            rare: self.rare.to_stored(|run| StoredRun::of(run)),
            planned: planned.collect(),
            upcoming: self.upcoming.iter().map(|run| run.as_ref().map(StoredRun::of)).collect(),
            fresh_runs: self.fresh_runs,
            branches: self.branches,
        }
    }

    /// `None` if a stored run belongs to none of the batches.
    pub fn restored(stored: StoredBranching, batches: &'a [Batch]) -> Option<Self> {
        let planned = stored.planned.into_iter().map(|(number, choice)| match choice {
            Choice::Fresh(fresh) => Some((number, Choice::Fresh(fresh))),
            Choice::Branch(run) => Some((number, Choice::Branch(run.planned(batches)?))),
        });
        let upcoming = stored.upcoming.into_iter().map(|run| match run {
            None => Some(None),
            Some(run) => run.planned(batches).map(Some),
        });
        Some(Self {
            rare: RareFeatures::restored(stored.rare, |run| run.planned(batches).map(Arc::new))?,
            planned: planned.collect::<Option<_>>()?,
            upcoming: upcoming.collect::<Option<_>>()?,
            fresh_runs: stored.fresh_runs,
            branches: stored.branches,
        })
    }

    fn plan_next(&mut self) {
        if self.upcoming.is_empty() {
            self.begin_turn();
        }
        let number = self.fresh_runs + self.branches;
        let (choice, count) = match self.upcoming.pop_front().flatten() {
            Some(branch) => (Choice::Branch(branch), &mut self.branches),
            None => (Choice::Fresh(self.fresh_runs), &mut self.fresh_runs),
        };
        *count += 1;
        self.planned.insert(number, choice);
    }

    fn begin_turn(&mut self) {
        if let Some(Moment { run, at, node }) = self.rare.choose() {
            for number in (self.branches..).take(BRANCHES_PER_TURN) {
                let point = BranchPoint::after(at, node, number);
                let source = Cow::Owned(Source::clone(&run.source).with_branch(point));
                self.upcoming.push_back(Some(PlannedRun { source, ..*run }));
            }
        }
        self.upcoming.extend(vec![None; FRESH_RUNS_PER_TURN]);
    }
}

impl StoredRun {
    fn of(run: &PlannedRun<'_>) -> Self {
        Self { position: run.position, argument: run.source.argument().to_owned(), seed: run.seed }
    }

    fn planned<'a>(&self, batches: &'a [Batch]) -> Option<PlannedRun<'a>> {
        let source = source_in(batches.get(self.position..=self.position)?, &self.argument)?;
        Some(PlannedRun { position: self.position, source, seed: self.seed })
    }
}
