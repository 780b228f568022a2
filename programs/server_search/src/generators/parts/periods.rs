//! Turns outages into actions, so that each repair ends only its own fault.
//!
//! A scenario's actions are coarser than that: `heal` restores all links, and `restart` starts a node no matter what
//! ended it. So outages are first collected as periods, and turned into actions once all are known. A repair is left
//! out while another period needs the same fault. Any other faults that a repair ends are injected again right after
//! it.

use super::ScenarioBuilder;
use super::outages::{ENDINGS, Outage, Process, number_of};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, TimelineEvent};
use seaworthy_engine::scenarios::scalar::Target;

const LENGTH_MIN: Span = Span::millis(1);

/// The time during which one outage affects some nodes.
pub(super) struct Period {
    outage: &'static Outage,
    nodes: Vec<Target>,
    start: Span,
    /// `None` if it lasts until all faults end.
    end: Option<Span>,
}

/// An outage that has begun.
#[derive(Clone, Copy)]
pub(crate) struct PeriodId(usize);

/// A period with the actions that begin and end it.
struct PeriodActions {
    period: Period,
    faults: Vec<Action>,
    repairs: Vec<Action>,
}

impl Period {
    fn lasts_beyond(&self, time: Span) -> bool {
        self.start < time && self.end.is_none_or(|end| time < end)
    }
}

impl ScenarioBuilder<'_> {
    /// Begins an outage, writes `body`, and ends that outage. Other outages stay in force.
    pub(crate) fn during(&mut self, outage: &'static Outage, nodes: &[Target], body: impl FnOnce(&mut Self)) {
        let period = self.begin(outage, nodes);
        body(self);
        self.end(period);
    }

    /// Begins an outage and ends it at once. An outage that ends the process thus restarts the nodes.
    pub(crate) fn instant_outage(&mut self, outage: &'static Outage, nodes: &[Target]) {
        self.during(outage, nodes, |_| {});
    }

    /// Begins an outage that ends after `length`, without advancing the current time.
    pub(crate) fn begin_for(&mut self, outage: &'static Outage, nodes: &[Target], length: Span) {
        self.starting_at(self.schedule.now, |builder| {
            builder.during(outage, nodes, |builder| builder.wait(length))
        });
    }

    /// Begins an outage, if the system allows it. Without an [end](Self::end), it lasts until all faults end.
    pub(crate) fn begin(&mut self, outage: &'static Outage, nodes: &[Target]) -> PeriodId {
        self.periods.push(Period { outage, nodes: nodes.to_vec(), start: self.schedule.now, end: None });
        PeriodId(self.periods.len() - 1)
    }

    /// Ends an outage. If it has only just begun, a moment passes first.
    pub(crate) fn end(&mut self, PeriodId(position): PeriodId) {
        self.schedule.now = self.schedule.now.max(self.periods[position].start + LENGTH_MIN);
        self.periods[position].end = Some(self.schedule.now);
    }

    /// The nodes that have one of these outages at the current time.
    pub(crate) fn nodes_with(&self, outages: &[&Outage]) -> Vec<Target> {
        // An outage that begins right now counts, too.
        let just_after_now = self.schedule.now + Span(1);
        let is_wanted =
            |period: &&Period| outages.contains(&period.outage) && period.lasts_beyond(just_after_now);
        self.periods.iter().filter(is_wanted).flat_map(|period| period.nodes.clone()).collect()
    }

    /// The nodes whose processes no outage keeps down at the current time.
    pub(crate) fn running_nodes(&self) -> Vec<Target> {
        self.nodes_but(&self.nodes_with(&ENDINGS))
    }

    /// The time of the last action or repair so far.
    pub(crate) fn last_time(&self) -> Span {
        self.periods.iter().filter_map(|period| period.end).fold(self.schedule.last_time(), Span::max)
    }

    /// Adds the actions of all outages so far. The end of the faults must be set.
    pub(crate) fn write_outages(&mut self) {
        let now = self.schedule.now;
        let last = self.scenario.duration;
        let mut all = Vec::new();
        for period in std::mem::take(&mut self.periods) {
            if period.start < last && !period.nodes.is_empty() && self.allows(period.outage) {
                self.schedule.now = period.start;
                let length = period.end.unwrap_or(last).min(last) - period.start;
                let faults = (period.outage.fault)(self, &period.nodes, length);
                let mut repairs =
                    Vec::from_iter(period.nodes.iter().filter_map(|it| (period.outage.repair)(self, *it)));
                repairs.dedup();
                all.push(PeriodActions { period, faults, repairs });
            }
        }
        let mut events = Vec::new();
        for own in &all {
            let Some(at) = own.period.end else { continue };
            let others = Vec::from_iter(all.iter().filter(|other| other.period.lasts_beyond(at)));
            let actions = repair(own, &others).into_iter().chain(self.restart(own, &others));
            events.extend(actions.map(|action| TimelineEvent { at, action }));
        }
        for PeriodActions { period, faults, .. } in all {
            events.extend(faults.into_iter().map(|action| TimelineEvent { at: period.start, action }));
        }
        events.sort_shared_by_key(|event| event.at);
        events.dedup();
        self.schedule.precede_with(events);
        self.schedule.now = now;
    }

    /// Restarts the nodes that no other outage keeps down. That includes nodes that exited late, after their own outage
    /// was over.
    fn restart(&self, own: &PeriodActions, others: &[&PeriodActions]) -> Option<Action> {
        let endings = others.iter().filter(|other| other.period.outage.process == Process::Ends);
        let down = Vec::from_iter(endings.flat_map(|other| other.period.nodes.clone()));
        let mut nodes = if down.is_empty() { vec![Target::All] } else { self.nodes_but(&down) };
        // A target such as "the leader" may have meant any node, so only this period's own nodes are safe to restart.
        if down.iter().any(|node| number_of(*node).is_none()) {
            let own_nodes = &own.period.nodes;
            nodes.retain(|node| own_nodes.contains(node) && !down.contains(&Target::All));
            let named = own_nodes.iter().filter(|node| matches!(node, Target::Named(_)));
            nodes.extend(named.filter(|node| !down.contains(node)));
        }
        let may_have_ended = own.period.outage.process != Process::GoesOn;
        (may_have_ended && !nodes.is_empty()).then_some(Action::Restart(nodes))
    }
}

/// Returns the repairs of `own`. Each is followed by the faults of the `others` that it would end too.
fn repair(own: &PeriodActions, others: &[&PeriodActions]) -> Vec<Action> {
    let mut actions = Vec::new();
    for repair in &own.repairs {
        let ended = Vec::from_iter(others.iter().filter(|other| other.repairs.contains(repair)));
        // These two repairs name their node, so another outage with the same repair is the same fault, which must go
        // on.
        let is_still_needed = !ended.is_empty() && matches!(repair, Action::Resume(_) | Action::FreeDisk(_));
        if !is_still_needed {
            actions.push(repair.clone());
            actions.extend(ended.into_iter().flat_map(|other| other.faults.clone()));
        }
    }
    actions
}
