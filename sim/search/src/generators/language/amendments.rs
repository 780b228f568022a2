//! Adds moves to a scenario that is already finished. Its run stays the same until they begin, because each link, disk and client
//! has its own stream of random numbers.

use super::schedule::{FIRST_CLIENT, SYNC, Schedule};
use super::script::{LATENCY, Script};
use crate::scenarios::SystemDescription;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Action, Distribution, Rule, TimelineEvent, Verdict, Workload};
use seaworthy_engine::scenarios::scalar::{MAX_SPAN, Ppm, Target};

/// At equal times, an action comes before a node's step. To follow a step, an action must be this much later.
pub(crate) const JUST_AFTER: Span = Span::micros(1);

/// With fewer sessions than this, an added client could evict the session of another.
const SESSIONS_MIN: u32 = 200;

/// The moment of a run at which the added moves begin, and the nodes that they target.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StartingPoint {
    pub(crate) at: Span,
    pub(crate) leader: u64,
    /// The node that becomes the victim. If it is the leader, another node is drawn.
    pub(crate) node: u64,
}

impl<'a> Script<'a> {
    /// A script without moves, which continues a run of `scenario` from `start`.
    pub(crate) fn resuming(
        seed: u64,
        system: &'a SystemDescription,
        scenario: &Scenario,
        start: StartingPoint,
    ) -> Self {
        let mut script = Script::new(seed, system);
        let follower = script.draw.other_node(start.leader, scenario.cluster.nodes);
        script.scenario.cluster = scenario.cluster.clone();
        script.schedule = Schedule::within(&system.declaration, &scenario.timeline, start.at);
        script.leader = start.leader;
        script.victim = if start.node == start.leader { follower } else { start.node };
        script.voters = voters_at(scenario, start.at);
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
        for repair in repairs {
            self.schedule.act(repair);
        }
        for node in (1..=self.scenario.cluster.servers()).filter(|node| Some(*node) != spared) {
            self.schedule
                .act(Action::SlowDisk { node: Target::Node(node), sync: Distribution::Constant(SYNC) });
        }
    }

    /// Adds the moves, which begin at the time `at`, to `scenario`, and leaves out those that don't suit it. The scenario's faults
    /// then last at least until the moves have ended. Nothing is added if that would make the run too long.
    pub(crate) fn add_to(self, scenario: &mut Scenario, at: Span) {
        let (mut timeline, rules, end) = self.schedule.finish();
        if MAX_SPAN < end {
            return;
        }
        adapt_events_to(scenario, at, &mut timeline);
        self.system.adapt_commands(&mut timeline, &scenario.operations, self.seed);
        add_rules(scenario, rules);
        add_events(scenario, timeline);
        set_duration(scenario, scenario.duration.max(end));
        // Don't check liveness if a disk loses what was durable, because one more fault may then cost the quorum for good.
        if loses_disk(scenario) {
            scenario.liveness.check = false;
            scenario.liveness.surviving_quorum = false;
        }
    }
}

/// Removes everything that begins after `at`. Faults that have already begun last until the end.
pub(crate) fn truncate(scenario: &mut Scenario, at: Span) {
    scenario.timeline.retain(|event| event.at <= at);
    scenario.rules.retain(|rule| rule.after.is_none_or(|after| after <= at));
    scenario.fault_points.retain(|rule| rule.after.is_none_or(|after| after <= at));
    set_duration(scenario, at);
}

/// The voters at a time, if all changes on the timeline have succeeded by then.
fn voters_at(scenario: &Scenario, at: Span) -> Vec<u64> {
    let Scenario { cluster, timeline, .. } = scenario;
    let mut voters = Vec::from_iter((1..=cluster.nodes).filter(|node| !cluster.learners.contains(node)));
    for event in timeline.iter().filter(|event| event.at <= at) {
        if let Action::ChangeMembership { add, learn, remove, .. } = &event.action {
            let is_named =
                |node: u64| [add, learn, remove].iter().any(|nodes| nodes.contains(&Target::Node(node)));
            // Take out every node that the change names, and then put in those that get a vote.
            voters.retain(|node| !is_named(*node));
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

/// Removes the `added` events that would conflict with the scenario, and numbers their clients after those of its workload.
fn adapt_events_to(scenario: &Scenario, at: Span, added: &mut Vec<TimelineEvent>) {
    // The moves may change the membership only if the scenario cannot do so later, because they know nothing of such changes.
    let changes_later =
        |event: &TimelineEvent| at <= event.at && matches!(event.action, Action::ChangeMembership { .. });
    let may_change_membership = scenario.nemesis.is_empty() && !scenario.timeline.iter().any(changes_later);
    let may_add_clients = SESSIONS_MIN <= scenario.cluster.max_sessions;
    added.retain(|event| match event.action {
        Action::ChangeMembership { .. } => may_change_membership,
        Action::Invoke { .. } => may_add_clients,
        _ => true,
    });
    let workload_clients = scenario.workload.as_ref().map_or(0, |workload| workload.clients);
    for event in added {
        if let Action::Invoke { client, .. } = &mut event.action {
            *client += (workload_clients + 1).saturating_sub(FIRST_CLIENT);
        }
    }
}

fn add_rules(scenario: &mut Scenario, rules: Vec<Rule>) {
    for rule in &rules {
        if let Verdict::Delay(delay) = rule.verdict {
            extend_recovery(scenario, delay);
        }
    }
    // The new rules go in front, because the first rule that matches decides. Older rules that they hide completely are removed.
    scenario.rules.retain(|older| !rules.iter().any(|rule| rule.covers(older)));
    scenario.rules.splice(..0, rules);
}

fn add_events(scenario: &mut Scenario, events: Vec<TimelineEvent>) {
    let attempt =
        scenario.workload.as_ref().map_or(Workload::default().attempt_timeout, |load| load.attempt_timeout);
    for event in events {
        let client = client_of(&event);
        let reuses_client =
            client.is_some() && scenario.timeline.iter().any(|other| client_of(other) == client);
        if reuses_client {
            // The operation waits for the earlier ones of its client, each of which may ask all nodes.
            extend_recovery(scenario, attempt * scenario.cluster.servers());
        }
        let position =
            scenario.timeline.iter().rposition(|other| other.at <= event.at).map_or(0, |last| last + 1);
        scenario.timeline.insert(position, event);
    }
}

/// Moves the end of the faults. Clients that start or stop at that end still do so. If the faults get longer, so does the time to
/// recover, because a node can fall further behind.
fn set_duration(scenario: &mut Scenario, duration: Span) {
    let old_duration = std::mem::replace(&mut scenario.duration, duration);
    extend_recovery(scenario, duration - old_duration);
    if let Some(workload) = &mut scenario.workload {
        for time in [Some(&mut workload.start), workload.stop.as_mut()].into_iter().flatten() {
            *time = if *time == old_duration { duration } else { duration.min(*time) };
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
