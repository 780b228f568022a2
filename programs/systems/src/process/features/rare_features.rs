//! Knows the first moments at which runs have shown each feature after a fault, and chooses the one that has the next turn.

use super::reached_code::RUNS_MAX;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_search::generators::language::draw::Draw;
use seaworthy_servers::features::{RunFeature, RunFeatures};
use seaworthy_wire::blocks::ProgramId;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A line with one of these only reports a fault that was injected.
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

/// The most lines and marks. Later ones are not counted.
const TEXTS_MAX: usize = 10_000;

/// The weight of a coverage point that only one run has reached, and that hasn't had a turn yet.
const FULL_WEIGHT: u64 = 1 << 14;

/// The weight of choosing no moment. So fresh runs take over when each rare feature has had its turns.
const WEIGHT_OF_NONE: u64 = FULL_WEIGHT / 4;

/// The step in which a run has first shown a feature after a fault.
#[derive(Clone)]
pub(crate) struct Moment<R> {
    pub(crate) run: R,
    pub(crate) at: Time,
    pub(crate) node: NodeId,
}

pub struct RareFeatures<R> {
    /// The offsets of each program's own blocks. Those of its runtime and its libraries are noise.
    pub own_blocks: BTreeMap<ProgramId, BTreeSet<u32>>,
    runs: u64,
    features: BTreeMap<RunFeature, Rarity<R>>,
    /// The number of those that are lines or marks.
    texts: usize,
    draw: Draw,
    /// How often [`choose`](Self::choose) has drawn a number.
    choices: u64,
}

/// [`RareFeatures`] in the saved progress of a sweep.
#[derive(Serialize, Deserialize)]
pub(crate) struct StoredRareFeatures<S> {
    own_blocks: BTreeMap<ProgramId, BTreeSet<u32>>,
    runs: u64,
    /// The runs that have a moment, by their numbers. One run may have thousands.
    parents: BTreeMap<u64, S>,
    features: Vec<StoredRarity>,
    choices: u64,
}

#[derive(Serialize, Deserialize)]
struct StoredRarity {
    feature: RunFeature,
    runs: u8,
    limit_at: Option<u64>,
    /// The number of the run, the time in nanoseconds, and the node.
    moments: Vec<(u64, u64, NodeId)>,
    turns: u64,
}

struct Rarity<R> {
    /// The runs that have shown it, up to [`RUNS_MAX`]. From then on, a block needs no breakpoint.
    runs: u8,
    /// The number of the run that has reached that limit.
    limit_at: Option<u64>,
    /// Each with the number of its run.
    moments: Vec<(u64, Moment<R>)>,
    turns: u64,
}

impl<R: Clone> RareFeatures<R> {
    pub(crate) fn new() -> Self {
        Self {
            own_blocks: BTreeMap::new(),
            runs: 0,
            features: BTreeMap::new(),
            texts: 0,
            draw: Draw::seeded(0),
            choices: 0,
        }
    }

    pub(crate) fn to_stored<S>(&self, store: impl Fn(&R) -> S) -> StoredRareFeatures<S> {
        let mut parents = BTreeMap::new();
        for (number, moment) in self.features.values().flat_map(|rarity| &rarity.moments) {
            parents.entry(*number).or_insert_with(|| store(&moment.run));
        }
        let features = self.features.iter().map(|(feature, rarity)| StoredRarity {
            feature: feature.clone(),
            runs: rarity.runs,
            limit_at: rarity.limit_at,
            moments: rarity
                .moments
                .iter()
                .map(|(number, moment)| (*number, moment.at.0, moment.node))
                .collect(),
            turns: rarity.turns,
        });
        StoredRareFeatures {
            own_blocks: self.own_blocks.clone(),
            runs: self.runs,
            parents,
            features: features.collect(),
            choices: self.choices,
        }
    }

    /// `None` if `restore` cannot find one of the runs.
    pub(crate) fn restored<S>(
        stored: StoredRareFeatures<S>,
        restore: impl Fn(&S) -> Option<R>,
    ) -> Option<Self> {
        let mut parents = BTreeMap::new();
        for (number, run) in &stored.parents {
            parents.insert(*number, restore(run)?);
        }
        let mut rare =
            Self { own_blocks: stored.own_blocks, runs: stored.runs, choices: stored.choices, ..Self::new() };
        for StoredRarity { feature, runs, limit_at, moments, turns } in stored.features {
            let moment = |(number, at, node)| {
                Some((number, Moment { run: parents.get(&number)?.clone(), at: Time(at), node }))
            };
            let moments = moments.into_iter().map(moment).collect::<Option<_>>()?;
            rare.texts += usize::from(!matches!(feature, RunFeature::Block(..)));
            rare.features.insert(feature, Rarity { runs, limit_at, moments, turns });
        }
        // Each choice takes one random number, whatever its weights are.
        for _ in 0..rare.choices {
            rare.draw.below(WEIGHT_OF_NONE);
        }
        Some(rare)
    }

    /// `parent` is the run with the end of its faults, if it can have branches.
    pub(crate) fn add_run(&mut self, shown: &RunFeatures, parent: Option<(R, Span)>) {
        self.runs += 1;
        for (feature, &(at, node)) in &shown.after_fault {
            if !self.counts(feature) {
                continue;
            }
            let rarity = self.features.entry(feature.clone()).or_insert_with(|| {
                self.texts += usize::from(!matches!(feature, RunFeature::Block(..)));
                Rarity { runs: 0, limit_at: None, moments: Vec::new(), turns: 0 }
            });
            rarity.runs += 1;
            rarity.limit_at = (rarity.runs == RUNS_MAX).then_some(self.runs);
            if let Some((run, _)) = parent.as_ref().filter(|(_, end)| at - Time::ZERO < *end) {
                rarity.moments.push((self.runs, Moment { run: run.clone(), at, node }));
            }
        }
    }

    /// Whether another run that reaches this coverage point would still be counted. Once false, this stays false.
    pub fn counts(&self, feature: &RunFeature) -> bool {
        match (self.features.get(feature), feature) {
            (Some(rarity), _) => rarity.limit_at.is_none(),
            (None, RunFeature::Block(id, offset)) => {
                self.own_blocks.get(id).is_some_and(|own| own.contains(offset))
            }
            (None, RunFeature::Line(text))
                if ECHOES.iter().any(|echo| text.to_lowercase().contains(echo)) =>
            {
                false
            }
            (None, _) => self.texts < TEXTS_MAX,
        }
    }

    /// Draws a feature by its weight, and takes one of its moments. That is a turn for all features of this moment.
    pub(crate) fn choose(&mut self) -> Option<Moment<R>> {
        let rare =
            self.features.values().filter_map(|rarity| Some((Some(rarity), rarity.weight(self.runs)?)));
        let weighted = rare.chain([(None, WEIGHT_OF_NONE)]).map(|(rarity, weight)| (rarity, weight as u32));
        self.choices += 1;
        let chosen = self.draw.of(&Vec::from_iter(weighted))?;
        let (number, moment) = chosen.moments[chosen.turns as usize % chosen.moments.len()].clone();
        for rarity in self.features.values_mut() {
            rarity.turns +=
                u64::from(rarity.moments.iter().any(|(run, it)| (*run, it.at) == (number, moment.at)));
        }
        Some(moment)
    }
}

impl<R> Rarity<R> {
    /// The coverage point's weight, which falls with the number of runs that reach it, and much faster with its turns.
    /// Returns `None` if it has no moment, or if more than a third of all runs reach it. Beyond the counting limit, the
    /// number of runs is estimated from how soon the limit was hit.
    fn weight(&self, all_runs: u64) -> Option<u64> {
        let runs = u64::from(self.runs) * all_runs / self.limit_at.unwrap_or(all_runs);
        let weight = FULL_WEIGHT / runs / (1 + self.turns).saturating_pow(3);
        (!self.moments.is_empty() && 3 * runs <= all_runs).then_some(weight.max(1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The turns that each run gets among 400, if it shows these features in its first second.
    fn turns_by_run(features_of: impl Fn(u64) -> Vec<RunFeature>, faults_end: Span) -> BTreeMap<u64, u64> {
        let mut rare = RareFeatures::new();
        rare.own_blocks.insert(1, BTreeSet::from([7]));
        for run in 0..30 {
            let mut shown = RunFeatures::default();
            let moment = (Time::ZERO + Span::seconds(1), NodeId::new(2));
            shown.after_fault.extend(features_of(run).into_iter().map(|feature| (feature, moment)));
            rare.add_run(&shown, Some((run, faults_end)));
        }
        let mut turns = BTreeMap::new();
        (0..400).filter_map(|_| rare.choose()).for_each(|moment| *turns.entry(moment.run).or_default() += 1);
        turns
    }

    #[test]
    fn rare_features_take_turns_and_noise_gets_none() {
        let line = |text: &str| RunFeature::Line(text.into());
        let features_of = |run| {
            let own = match run {
                3 => RunFeature::Block(1, 7),
                4 => line("sends a snapshot"),
                5 => RunFeature::Mark("repairs".into()),
                6 => RunFeature::Block(1, 8),
                7 => RunFeature::Block(2, 7),
                8 => line("dial #: Connection refused"),
                _ => line("recovers"),
            };
            vec![own, line("starts")]
        };
        let turns = turns_by_run(features_of, Span::seconds(2));
        assert_eq!(Vec::from_iter(turns.keys().copied()), [3, 4, 5]);
        assert!(turns.values().all(|turns| (4..16).contains(turns)), "{turns:?}");
        assert_eq!(turns_by_run(features_of, Span::seconds(1)), BTreeMap::new());
    }

    #[test]
    fn restored_features_make_the_same_choices() {
        let mut rare = RareFeatures::new();
        for run in 0..30_u64 {
            let mut shown = RunFeatures::default();
            shown
                .after_fault
                .insert(RunFeature::Line(format!("line {}", run / 2)), (Time(run), NodeId::new(1)));
            rare.add_run(&shown, Some((run, Span::seconds(1))));
            rare.choose();
        }
        let json = serde_json::to_string(&rare.to_stored(|run| *run)).unwrap();
        let restored =
            RareFeatures::restored(serde_json::from_str(&json).unwrap(), |run: &u64| Some(*run)).unwrap();
        let [original, restored] = [rare, restored].map(|mut rare| {
            Vec::from_iter((0..50).map(|_| rare.choose().map(|moment| (moment.run, moment.at))))
        });
        assert_eq!(original, restored);
    }

    #[test]
    fn a_flood_of_lines_takes_bounded_memory() {
        let mut rare = RareFeatures::new();
        for run in 0..3 {
            let mut shown = RunFeatures::default();
            let lines = (0..TEXTS_MAX / 2).map(|number| RunFeature::Line(format!("{run} {number}")));
            shown.after_fault.extend(lines.map(|line| (line, (Time::ZERO, NodeId::new(1)))));
            rare.add_run(&shown, Some((run, Span::seconds(1))));
        }
        assert_eq!(rare.features.len(), TEXTS_MAX);
    }
}
