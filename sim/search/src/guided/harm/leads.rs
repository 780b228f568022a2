//! The moments from which continuations begin. For each rule and kind of danger, it keeps the one that a run reaches soonest.

use super::super::ATTEMPTS;
use super::super::danger::{Danger, DangerReader};
use super::super::mutation::{Change, Start};
use crate::base::property::broken_rules::BrokenRule;
use crate::base::shared_sort::SharedSort;
use crate::base::time::Time;
use crate::engine::report::FoundViolation;
use crate::engine::trace::Record;
use crate::generators::language::draw::Draw;
use crate::scenarios::{Scenario, SystemDescription};
use seaworthy_core::role::Role;
use std::sync::Arc;

/// The most records by which a lead is later than the first. Each continuation has to repeat them.
const FURTHER_RECORDS_MAX: usize = 4_000;

/// Stands for the rule of a lead at which none is broken. Most harms need a few elections first, each in the right state.
const ELECTION: &str = "an election";

/// A moment of a run at which a rule is broken, or a leader is elected after that.
#[derive(Clone)]
pub(super) struct Lead {
    rule: &'static str,
    danger: Danger,
    /// `None` if a lead of its kind is known that comes no later.
    start: Option<Arc<Start>>,
}

pub(super) struct Leads {
    first: Lead,
    /// For each rule: its leads, and how often a run has reached or continued each.
    by_rule: Vec<Vec<(Lead, u64)>>,
}

impl Lead {
    /// The violation of the given run. No action can be added after the faults have ended, so it may be moved back there.
    pub(super) fn first(
        scenario: &Scenario,
        rule: &'static str,
        broken: &FoundViolation,
        records: &[(Time, Record)],
    ) -> Self {
        let at = broken.at.min(Time::ZERO + scenario.duration);
        let danger = DangerReader::new(records, scenario.cluster.servers()).danger(at, broken.node);
        let start = Start::new(scenario.clone(), danger.clone());
        Self { rule, start: Some(Arc::new(start)), danger }
    }

    /// A scenario whose run is the same until this lead. `None` if no valid one is drawn.
    pub(super) fn continuation(&self, system: &SystemDescription, seed: u64) -> Option<Scenario> {
        let start = self.start.as_deref()?;
        let mut draw = Draw::seeded(seed);
        (0..ATTEMPTS).find_map(|_| start.mutant(Change::Splits, system, draw.below(u64::MAX)))
    }

    fn is_like(&self, other: &Self) -> bool {
        self.danger.kind == other.danger.kind && self.rule == other.rule
    }
}

impl Leads {
    pub(super) fn new(first: Lead) -> Self {
        Self { first, by_rule: Vec::new() }
    }

    /// The first lead of each kind in a run.
    pub(super) fn in_run(
        &self,
        scenario: Scenario,
        notes: &[BrokenRule],
        records: &[(Time, Record)],
    ) -> Vec<Lead> {
        let mut reader = DangerReader::new(records, scenario.cluster.servers());
        let mut found: Vec<Lead> = Vec::new();
        let mut moments =
            Vec::from_iter(notes.iter().filter_map(|note| Some((note.at?, note.node, note.rule.name))));
        let after = moments.first().map_or(Time::ZERO, |first| first.0);
        moments.extend(records.iter().filter_map(|(at, record)| match record {
            Record::Became { node, role: Role::Leader, .. } if after < *at => {
                Some((*at, Some(*node), ELECTION))
            }
            _ => None,
        }));
        moments.sort_shared_by_key(|(at, ..)| *at);
        for (at, node, rule) in
            moments.into_iter().take_while(|(at, ..)| at.since_start() <= scenario.duration)
        {
            let mut lead = Lead { rule, danger: reader.danger(at, node), start: None };
            if self.first.danger.records + FURTHER_RECORDS_MAX < lead.danger.records {
                break;
            }
            if !found.iter().any(|other| other.is_like(&lead)) {
                let mut known = self.by_rule.iter().flatten().filter(|(known, _)| known.is_like(&lead));
                if known.next().is_none_or(|(known, _)| lead.danger.records < known.danger.records) {
                    lead.start = Some(Arc::new(Start::new(scenario.clone(), lead.danger.clone())));
                }
                found.push(lead);
            }
        }
        found
    }

    pub(super) fn add(&mut self, found: Vec<Lead>) {
        for lead in found {
            let Some(leads) = self.by_rule.iter_mut().find(|leads| leads[0].0.rule == lead.rule) else {
                self.by_rule.push(vec![(lead, 1)]);
                continue;
            };
            match leads.iter_mut().find(|(known, _)| known.is_like(&lead)) {
                Some((known, count)) => {
                    *count += 1;
                    if lead.danger.records < known.danger.records {
                        *known = lead;
                    }
                }
                None => leads.push((lead, 1)),
            }
        }
    }

    /// The first lead, or one of any rule that few runs have reached or continued.
    pub(super) fn choose(&mut self, draw: &mut Draw) -> Lead {
        if self.by_rule.is_empty() || draw.one_in(4) {
            return self.first.clone();
        }
        let rule = draw.below(self.by_rule.len() as u64) as usize;
        let leads = &mut self.by_rule[rule];
        let some = (0..draw.any_of(&[2, 8])).map(|_| draw.below(leads.len() as u64) as usize);
        let rarest = some.min_by_key(|position| leads[*position].1).expect("some are drawn");
        leads[rarest].1 += 1;
        leads[rarest].0.clone()
    }
}
