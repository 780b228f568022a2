//! The moments from which continuations begin. For each rule and kind of cluster state, the search keeps the fork point that a run
//! reaches soonest.

use super::super::ATTEMPTS;
use super::super::cluster_summary::{ClusterSummary, SummaryReader};
use super::super::mutation::{Change, Parent};
use crate::generators::language::draw::Draw;
use crate::generators::language::draw::Odds::{self, OneIn};
use crate::scenarios::SystemDescription;
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::property::broken_rules::BrokenRule;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::FoundViolation;
use seaworthy_engine::engine::trace::Record;
use seaworthy_engine::scenarios::Scenario;
use std::sync::Arc;

/// How many records a fork point may come after the first one, because each continuation has to repeat them.
const FURTHER_RECORDS_MAX: usize = 4_000;

/// The stand-in for a rule at a fork point where none is broken. Most harms need a few elections first, each in the right state.
const ELECTION: &str = "an election";

const CHOOSE_FIRST_POINT: Odds = OneIn(4);

/// How many fork points are compared to find a rare one.
const SAMPLE_SIZES: [u64; 2] = [2, 8];

/// A moment of a run at which a rule is broken, or at which a leader is elected afterwards.
#[derive(Clone)]
pub(super) struct ForkPoint {
    rule: &'static str,
    summary: ClusterSummary,
    /// `None` if a similar fork point is already known, and comes no later.
    parent: Option<Arc<Parent>>,
}

/// When and where a rule was broken, or a leader was elected.
struct Moment {
    at: Time,
    node: Option<NodeId>,
    rule: &'static str,
}

struct KnownPoint {
    point: ForkPoint,
    /// How often a run has reached this point or continued from it.
    visits: u64,
}

pub(super) struct ForkPoints {
    first: ForkPoint,
    /// One list for each rule. None of them is empty.
    by_rule: Vec<Vec<KnownPoint>>,
}

impl ForkPoint {
    /// The fork point at the violation of the given run. If that comes after the faults have ended, the point is moved back to their
    /// end, because no action can be added later.
    pub(super) fn first(
        scenario: &Scenario,
        rule: &'static str,
        broken: &FoundViolation,
        records: &[(Time, Record)],
    ) -> Self {
        let at = broken.at.min(Time::ZERO + scenario.duration);
        let summary = SummaryReader::new(records, scenario.cluster.servers()).summary_at(at, broken.node);
        let parent = Parent::new(scenario.clone(), summary.clone());
        Self { rule, parent: Some(Arc::new(parent)), summary }
    }

    /// Draws a scenario whose run is the same until this point. Returns `None` if no attempt gives a valid one.
    pub(super) fn continuation(&self, system: &SystemDescription, seed: u64) -> Option<Scenario> {
        let parent = self.parent.as_deref()?;
        let mut draw = Draw::seeded(seed);
        (0..ATTEMPTS).find_map(|_| parent.mutant(Change::Splits, system, draw.below(u64::MAX)))
    }

    fn is_like(&self, other: &Self) -> bool {
        self.summary.kind == other.summary.kind && self.rule == other.rule
    }
}

/// The moments of the broken rules, and of the elections after the first of them, in their order.
fn moments_of(notes: &[BrokenRule], records: &[(Time, Record)]) -> Vec<Moment> {
    let mut moments = Vec::new();
    for note in notes {
        if let Some(at) = note.at {
            moments.push(Moment { at, node: note.node, rule: note.rule.name });
        }
    }
    let first_violation = moments.first().map_or(Time::ZERO, |moment| moment.at);
    for (at, record) in records {
        if let Record::Became { node, role: Role::Leader, .. } = record
            && first_violation < *at
        {
            moments.push(Moment { at: *at, node: Some(*node), rule: ELECTION });
        }
    }
    moments.sort_shared_by_key(|moment| moment.at);
    moments
}

impl ForkPoints {
    pub(super) fn new(first: ForkPoint) -> Self {
        Self { first, by_rule: Vec::new() }
    }

    /// Finds the first fork point of each kind in a run.
    pub(super) fn in_run(
        &self,
        scenario: Scenario,
        notes: &[BrokenRule],
        records: &[(Time, Record)],
    ) -> Vec<ForkPoint> {
        let mut reader = SummaryReader::new(records, scenario.cluster.servers());
        let mut found: Vec<ForkPoint> = Vec::new();
        for Moment { at, node, rule } in moments_of(notes, records) {
            if scenario.duration < at.since_start() {
                break;
            }
            let mut point = ForkPoint { rule, summary: reader.summary_at(at, node), parent: None };
            if self.first.summary.records + FURTHER_RECORDS_MAX < point.summary.records {
                break;
            }
            if found.iter().any(|other| other.is_like(&point)) {
                continue;
            }
            let known = self.by_rule.iter().flatten().find(|known| known.point.is_like(&point));
            let is_soonest_of_kind =
                known.is_none_or(|known| point.summary.records < known.point.summary.records);
            if is_soonest_of_kind {
                point.parent = Some(Arc::new(Parent::new(scenario.clone(), point.summary.clone())));
            }
            found.push(point);
        }
        found
    }

    pub(super) fn add(&mut self, found: Vec<ForkPoint>) {
        for point in found {
            let Some(points) = self.by_rule.iter_mut().find(|known| known[0].point.rule == point.rule) else {
                self.by_rule.push(vec![KnownPoint { point, visits: 1 }]);
                continue;
            };
            match points.iter_mut().find(|known| known.point.is_like(&point)) {
                Some(known) => {
                    known.visits += 1;
                    if point.summary.records < known.point.summary.records {
                        known.point = point;
                    }
                }
                None => points.push(KnownPoint { point, visits: 1 }),
            }
        }
    }

    /// Chooses either the first fork point, or a rarely visited one of a random rule.
    pub(super) fn choose(&mut self, draw: &mut Draw) -> ForkPoint {
        if self.by_rule.is_empty() || draw.happens(CHOOSE_FIRST_POINT) {
            return self.first.clone();
        }
        let rule = draw.below(self.by_rule.len() as u64) as usize;
        let known = &mut self.by_rule[rule];
        let sample_size = draw.any_of(&SAMPLE_SIZES);
        let sample = (0..sample_size).map(|_| draw.below(known.len() as u64) as usize);
        let rarest = sample.min_by_key(|position| known[*position].visits).expect("the sample is not empty");
        known[rarest].visits += 1;
        known[rarest].point.clone()
    }
}
