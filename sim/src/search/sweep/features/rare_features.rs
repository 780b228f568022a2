//! The features that have appeared only under faults, each with its first moments, and which of them has the next turn.

use super::reached_code::RUNS_MAX;
use crate::base::time::{Span, Time};
use crate::engine::features::{Feature, RunFeatures};
use crate::search::generators::language::draw::Draw;
use crate::search::sweep::branching::knob;
use seaworthy_core::types::NodeId;
use seaworthy_protocol::blocks::ProgramId;
use std::collections::{BTreeMap, BTreeSet};

/// The words of a line that only reports a fault of ours.
const ECHOES: [&str; 9] = [
    "connection refused",
    "connection reset",
    "broken pipe",
    "no route to host",
    "unreachable",
    "i/o timeout",
    "connection timed out",
    "no space left",
    "input/output error",
];

/// The step in which a run has first shown a feature after a fault.
#[derive(Clone)]
pub(crate) struct Moment<R> {
    pub(crate) run: R,
    pub(crate) at: Time,
    pub(crate) node: NodeId,
}

pub(crate) struct RareFeatures<R> {
    /// The offsets of each program's own blocks. The others are noise.
    pub(crate) own_blocks: BTreeMap<ProgramId, BTreeSet<u32>>,
    runs: u64,
    features: BTreeMap<Feature, Rarity<R>>,
    draw: Draw,
}

struct Rarity<R> {
    /// The runs that have shown it. Beyond [`RUNS_MAX`], a block has no breakpoint.
    runs: u8,
    /// The number of all runs when that limit was reached.
    limit_at: Option<u64>,
    /// Each with the number of its run.
    moments: Vec<(u64, Moment<R>)>,
    turns: u64,
}

impl<R> Default for RareFeatures<R> {
    fn default() -> Self {
        Self { own_blocks: BTreeMap::new(), runs: 0, features: BTreeMap::new(), draw: Draw::seeded(0) }
    }
}

impl<R: Clone> RareFeatures<R> {
    /// `parent` is the run with the end of its faults, if it can have branches.
    pub(crate) fn add_run(&mut self, shown: &RunFeatures, parent: Option<(R, Span)>) {
        self.runs += 1;
        for (feature, &(at, node)) in &shown.after_fault {
            if !self.is_counted(feature) {
                continue;
            }
            let new = || Rarity { runs: 0, limit_at: None, moments: Vec::new(), turns: 0 };
            let rarity = self.features.entry(feature.clone()).or_insert_with(new);
            rarity.runs += 1;
            rarity.limit_at = (rarity.runs == RUNS_MAX).then_some(self.runs);
            if let Some((run, _)) = parent.as_ref().filter(|(_, end)| at - Time::ZERO < *end) {
                rarity.moments.push((self.runs, Moment { run: run.clone(), at, node }));
            }
        }
    }

    pub(crate) fn needs_block(&self, id: ProgramId, offset: u32) -> bool {
        self.is_counted(&Feature::Block(id, offset))
    }

    fn is_counted(&self, feature: &Feature) -> bool {
        let signals = knob("SIGNALS", 3);
        let is_signal = match feature {
            Feature::Line(text) => signals & 1 != 0 && !ECHOES.iter().any(|echo| text.to_lowercase().contains(echo)),
            Feature::Block(id, offset) => self.own_blocks.get(id).is_some_and(|own| own.contains(offset)),
            Feature::Mark(_) => true,
        };
        is_signal && self.features.get(feature).is_none_or(|rarity| rarity.limit_at.is_none())
    }

    /// A feature is the likelier, the fewer runs have shown it and the fewer turns it has had. All features of the moment have had one then.
    pub(crate) fn choose(&mut self) -> Option<Moment<R>> {
        let weighted = self.features.values().filter_map(|rarity| Some((Some(rarity), rarity.weight(self.runs)?)));
        let weighted = Vec::from_iter(weighted.chain([(None, (1 << 14) / 4)]));
        let chosen = self.draw.of(&weighted)?;
        let (number, moment) = chosen.moments[chosen.turns as usize % chosen.moments.len()].clone();
        let count = weighted.len();
        let info = (chosen.runs, chosen.limit_at, chosen.turns);
        let mut shared = Vec::new();
        for (feature, rarity) in &mut self.features {
            let has = rarity.moments.iter().any(|(run, it)| (*run, it.at) == (number, moment.at));
            rarity.turns += u64::from(has);
            shared.extend(has.then_some(feature.clone()));
        }
        if knob("SHOW", 0) == 1 {
            eprintln!("PICK {} of {count} {info:?} run {number} {:?} {:x?}", self.runs, moment.at, shared);
        }
        Some(moment)
    }
}

impl<R> Rarity<R> {
    /// `None` if it has no moment, or if more than a third of the runs show it.
    fn weight(&self, all_runs: u64) -> Option<u32> {
        let runs = u64::from(self.runs) * all_runs / self.limit_at.unwrap_or(all_runs);
        (!self.moments.is_empty() && 3 * runs <= all_runs).then(|| ((1 << 14) / runs / (1 + self.turns).pow(3)).max(1) as u32)
    }
}
