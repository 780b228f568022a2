//! Adds moves to a scenario that is already finished. Its run stays the same until they begin, because each link, disk and client
//! has its own stream of random numbers.

use super::schedule::{FIRST_CLIENT, SYNC, Schedule};
use super::script::{LATENCY, Script};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::scenarios::model::{Action, Distribution, Rule, TimelineEvent, Verdict, Workload};
use crate::scenarios::scalar::{MAX_SPAN, Ppm, Target};
use crate::scenarios::{Scenario, SystemDescription};

/// An action comes before a step at the same time, so it follows a step only after this.
pub(crate) const AT_ONCE: Span = Span::micros(1);

/// The fewest sessions with which no client of the moves closes that of another.
const SESSIONS_MIN: u32 = 200;

/// Where moves begin.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Aim {
    pub(crate) at: Span,
    pub(crate) leader: u64,
    /// The node at which most moves aim.
    pub(crate) node: u64,
}

impl<'a> Script<'a> {
    /// A script without moves, in the middle of a run of `scenario`.
    pub(crate) fn within(seed: u64, system: &'a SystemDescription, scenario: &Scenario, aim: Aim) -> Self {
        let mut script = Script::new(seed, system);
        let nodes = scenario.cluster.nodes;
        let other = (aim.leader + script.draw.below(nodes.max(2) - 1)) % nodes + 1;
        script.scenario.cluster = scenario.cluster.clone();
        script.schedule = Schedule::within(&system.declaration, &scenario.timeline, aim.at);
        script.leader = aim.leader;
        script.victim = if aim.node == aim.leader { other } else { aim.node };
        script.voters = voters_at(scenario, aim.at);
        script
    }

    /// Ends the faults that the scenario has begun with actions, except at the disk of the `spared` node.
    pub(crate) fn repair_earlier_faults(&mut self, spared: Option<u64>) {
        let repairs = [
            Action::Heal {},
            Action::Unclog {},
            Action::Resume(Target::All),
            Action::Restart(vec![Target::All]),
            Action::Loss(Ppm::ZERO),
            Action::Latency(Distribution::Constant(LATENCY)),
        ];
        repairs.into_iter().for_each(|repair| self.schedule.act(repair));
        for node in (1..=self.scenario.cluster.servers()).filter(|node| Some(*node) != spared) {
            self.schedule
                .act(Action::SlowDisk { node: Target::Node(node), sync: Distribution::Constant(SYNC) });
        }
    }

    /// Adds the moves, which begin `at` a time, to `scenario`, and leaves out those that don't suit it. Its faults then last at
    /// least until the moves have ended. No moves suit it if that would be longer than a run may be.
    pub(crate) fn add_to(self, scenario: &mut Scenario, at: Span) {
        let (mut timeline, rules, end) = self.schedule.finish();
        if MAX_SPAN < end {
            return;
        }
        fit_to(scenario, at, &mut timeline);
        self.system.adapt_commands(&mut timeline, &scenario.operations, self.seed);
        add_rules(scenario, rules);
        add_events(scenario, timeline);
        set_duration(scenario, scenario.duration.max(end));
        // After a disk has lost what was durable, one more fault may cost the quorum for good.
        if loses_disk(scenario) {
            scenario.liveness.check = false;
            scenario.liveness.surviving_quorum = false;
        }
    }
}

/// Removes all that begins after `at`. Faults that have begun last until the end.
pub(crate) fn cut(scenario: &mut Scenario, at: Span) {
    scenario.timeline.retain(|event| event.at <= at);
    scenario.rules.retain(|rule| rule.after.is_none_or(|after| after <= at));
    scenario.fault_points.retain(|rule| rule.after.is_none_or(|after| after <= at));
    set_duration(scenario, at);
}

/// The voters at a time, if all changes on the timeline have succeeded by then.
fn voters_at(Scenario { cluster, timeline, .. }: &Scenario, at: Span) -> Vec<u64> {
    let mut voters = Vec::from_iter((1..=cluster.nodes).filter(|node| !cluster.learners.contains(node)));
    for event in timeline.iter().filter(|event| event.at <= at) {
        if let Action::ChangeMembership { add, learn, remove, .. } = &event.action {
            voters.retain(|node| {
                ![add, learn, remove].iter().any(|nodes| nodes.contains(&Target::Node(*node)))
            });
            voters.extend((1..=cluster.servers()).filter(|node| add.contains(&Target::Node(*node))));
        }
    }
    voters
}

fn loses_disk(scenario: &Scenario) -> bool {
    let faults = scenario.enabled_faults();
    [FaultKind::Wipe, FaultKind::RestoreBackup, FaultKind::CorruptDisk]
        .iter()
        .any(|kind| faults.contains(kind))
}

fn fit_to(scenario: &Scenario, at: Span, added: &mut Vec<TimelineEvent>) {
    // The moves know nothing of other changes of the membership that are still to come.
    let changes_later =
        |event: &TimelineEvent| at <= event.at && matches!(event.action, Action::ChangeMembership { .. });
    let may_change_membership = scenario.nemesis.is_empty() && !scenario.timeline.iter().any(changes_later);
    let may_add_clients = SESSIONS_MIN <= scenario.cluster.max_sessions;
    added.retain(|event| match event.action {
        Action::ChangeMembership { .. } => may_change_membership,
        Action::Invoke { .. } => may_add_clients,
        _ => true,
    });
    let of_workload = scenario.workload.as_ref().map_or(0, |workload| workload.clients);
    for event in added {
        if let Action::Invoke { client, .. } = &mut event.action {
            *client += (of_workload + 1).saturating_sub(FIRST_CLIENT);
        }
    }
}

fn add_rules(scenario: &mut Scenario, rules: Vec<Rule>) {
    for rule in &rules {
        if let Verdict::Delay(delay) = rule.verdict {
            extend_recovery(scenario, delay);
        }
    }
    // The first rule that matches decides.
    scenario.rules.retain(|older| !rules.iter().any(|rule| rule.covers(older)));
    scenario.rules.splice(..0, rules);
}

fn add_events(scenario: &mut Scenario, events: Vec<TimelineEvent>) {
    let attempt =
        scenario.workload.as_ref().map_or(Workload::default().attempt_timeout, |load| load.attempt_timeout);
    for event in events {
        // An operation waits for the earlier ones of its client, each of which may ask all nodes.
        if client_of(&event).is_some()
            && scenario.timeline.iter().any(|other| client_of(other) == client_of(&event))
        {
            extend_recovery(scenario, Span(attempt.0 * scenario.cluster.servers()));
        }
        let position =
            scenario.timeline.iter().rposition(|other| other.at <= event.at).map_or(0, |last| last + 1);
        scenario.timeline.insert(position, event);
    }
}

/// Clients that start or stop when the faults end still do so. A cluster gets as much more time to catch up as it has had to fall
/// behind.
fn set_duration(scenario: &mut Scenario, duration: Span) {
    let before = std::mem::replace(&mut scenario.duration, duration);
    extend_recovery(scenario, Span(duration.0.saturating_sub(before.0)));
    if let Some(workload) = &mut scenario.workload {
        for time in [Some(&mut workload.start), workload.stop.as_mut()].into_iter().flatten() {
            *time = if *time == before { duration } else { duration.min(*time) };
        }
    }
}

fn extend_recovery(scenario: &mut Scenario, extra: Span) {
    scenario.change_time_to_recover(|time| (time + extra).min(MAX_SPAN));
}

fn client_of(event: &TimelineEvent) -> Option<u32> {
    match event.action {
        Action::Invoke { client, .. } => Some(client),
        _ => None,
    }
}
