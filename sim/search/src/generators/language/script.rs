//! A scenario while it is being drawn: its settings, its schedule, and the roles that its nodes are meant to have.

use super::claim::claim;
use super::draw::Draw;
use super::draw::Odds::{self, AllButOneIn};
use super::schedule::{SYNC, Schedule, rule_for_all};
use super::situation_table::SituationTable;
use crate::scenarios::SystemDescription;
use seaworthy_engine::base::cluster::quorums::MAX_NODES;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Action, Fault, Nemesis, Verdict, Workload};
use seaworthy_engine::scenarios::scalar::Target;

/// The longest time that a message takes on a healthy link.
pub(crate) const LATENCY: Span = Span::millis(5);

/// Enough time for an election or a write: three round trips with their syncs.
pub(crate) const SETTLE_TIME: Span = Span::millis(35);

/// All nodes are alike at first, so always starting with the same leader excludes no schedule.
pub(crate) const FIRST_LEADER: u64 = 1;

/// If the nodes campaign as soon as they boot, their first messages are dropped.
const DROP_FIRST_CAMPAIGNS: Odds = AllButOneIn(4);

const WRITE_AFTER_FIRST_ELECTION: Odds = AllButOneIn(3);

// The parts of the time that a cluster gets to recover after the last move.
pub(crate) const RECOVERY_TIMEOUTS: u64 = 80;
const RECOVERY_MARGIN: Span = Span::seconds(8);
const PATIENT_ATTEMPTS_PER_NODE: u64 = 12;

pub struct Script<'a> {
    pub seed: u64,
    pub draw: Draw,
    /// The random numbers for the [variations](super::variations), or `None` if there are none. They are separate from `draw`, so
    /// that a variation doesn't change the other moves.
    pub(crate) variations: Option<Draw>,
    pub system: &'a SystemDescription,
    /// The settings so far. The timeline holds only the events of a start that several runs share. [`Self::finish`] adds the
    /// rules, the duration and the other events from the schedule.
    pub scenario: Scenario,
    pub schedule: Schedule<'a>,
    /// The node that is meant to lead.
    pub(crate) leader: u64,
    /// The node that most moves target. It is not the leader.
    pub(crate) victim: u64,
    /// The nodes that are meant to have a vote.
    pub voters: Vec<u64>,
    pub(crate) wanted: Wanted,
    /// How much longer than usual a server takes to start. All moves are postponed by this much.
    pub delay: Span,
    /// The name of the window, for a short run of a server.
    pub window: Option<&'static str>,
    /// What a run of `situations` could choose from.
    pub situations: Option<SituationTable>,
    /// How many consecutive seeds of a server share one start. This is the generator's share of the mix, so that all generators
    /// use the same starts.
    pub runs_per_round: u64,
}

/// The options that were drawn, whether or not the system supports them. The scenario gets only the supported ones.
///
/// A move that looks here, and not at the scenario, makes the same draws for every system. So a seed gives all systems the
/// same faults at the same times, and their runs can be compared.
#[derive(Default)]
pub(crate) struct Wanted {
    pub(crate) learner: Option<u64>,
    pub(crate) spares: u64,
    pub(crate) leases: bool,
    pub(crate) ordered_links: bool,
    pub(crate) files: bool,
    pub(crate) surviving_quorum: bool,
    pub(crate) lost_disk: bool,
}

impl<'a> Script<'a> {
    /// A script without moves, whose cluster is still to be chosen.
    ///
    /// # Panics
    /// If the system needs more nodes than a scenario can have.
    pub fn new(seed: u64, system: &'a SystemDescription) -> Self {
        assert!(
            system.min_voters() <= MAX_NODES,
            "no scenario suits the capabilities of {system:?}: a cluster has at most {MAX_NODES} nodes"
        );
        let mut scenario = Scenario::named("", "");
        scenario.network.fifo = system.declaration.capabilities.assumes_ordered_links;
        scenario.disk.files = false;
        Self {
            seed,
            draw: Draw::seeded(seed),
            variations: None,
            system,
            scenario,
            schedule: Schedule::new(&system.declaration),
            leader: FIRST_LEADER,
            victim: FIRST_LEADER + 1,
            voters: Vec::new(),
            wanted: Wanted::default(),
            delay: Span::ZERO,
            window: None,
            situations: None,
            runs_per_round: 1,
        }
    }

    /// Sets the end of the faults in advance. The generator then also chooses the clients and `liveness.within`. Otherwise the
    /// faults end after the last move.
    pub(crate) fn end_at(&mut self, end: Span) {
        self.scenario.duration = end;
        self.schedule.end = Some(end);
    }

    /// The next move happens at this time.
    pub(crate) fn at(&mut self, millis: u64) -> &mut Self {
        self.schedule.at(millis);
        self
    }

    /// The next move happens in any millisecond from `first` to `last`.
    pub(crate) fn at_any(&mut self, first: u64, last: u64) -> &mut Self {
        self.schedule.at(self.draw.between(first, last));
        self
    }

    /// Adds a fault at random times, unless the system does not support it.
    pub(crate) fn add_nemesis(&mut self, nemesis: Nemesis) {
        let has_enough_nodes = nemesis.fault.properties().min_nodes <= self.scenario.cluster.servers();
        let suits_links = nemesis.fault != Fault::Stragglers || self.allows_stragglers();
        if self.system.declaration.supports_nemesis(nemesis.fault) && has_enough_nodes && suits_links {
            self.scenario.nemesis.push(nemesis);
        }
    }

    /// Whether single messages may be very late. If the links are ordered only because the system needs that, a late message would
    /// hold up all others for longer than the generator expects, and a healed cluster could not make progress.
    pub(crate) fn allows_stragglers(&self) -> bool {
        self.wanted.ordered_links || !self.system.declaration.capabilities.assumes_ordered_links
    }

    /// Makes the first leader campaign.
    pub(crate) fn start_first_election(&mut self) {
        if self.system.declaration.design.campaigns_at_boot && self.draw.happens(DROP_FIRST_CAMPAIGNS) {
            // If any node could win, the moves would miss the leader. The requests for votes may be sent only after a sync.
            self.schedule.wait(SYNC);
            self.schedule.add_rule(rule_for_all(self.schedule.now + SYNC, Verdict::Drop));
        }
        // A node that starts may have granted a lease before, so it doesn't vote until that lease would have expired.
        self.schedule.wait(if self.uses_leases() { self.timeouts(1) } else { Span::millis(1) });
        self.schedule.act(Action::Campaign(Target::Node(FIRST_LEADER)));
    }

    /// Waits for the election, and often for a first write.
    pub(crate) fn wait_until_settled(&mut self) {
        self.schedule.wait(SETTLE_TIME);
        if self.draw.happens(WRITE_AFTER_FIRST_ELECTION) {
            self.schedule.write_as_regular_client(Target::Node(self.leader));
        }
        self.schedule.wait(SETTLE_TIME);
    }

    /// Returns the scenario, named `<name>-<seed>`, with the commands and fault points of the system.
    pub fn finish(mut self, name: &str) -> Scenario {
        let shared_start = std::mem::take(&mut self.scenario.timeline);
        self.move_schedule_into_scenario();
        self.add_variations();
        let Self { seed, system, mut scenario, delay, window, .. } = self;
        postpone(&mut scenario, delay);
        system.declaration.design.scale(&mut scenario);
        system.add_commands_and_fault_points(&mut scenario, seed);
        scenario.timeline.splice(..0, shared_start);
        let origin = window.map(|window| format!(" It is a run of `{window}`.")).unwrap_or_default();
        Scenario { name: format!("{name}-{seed}"), claim: claim(system, &scenario) + &origin, ..scenario }
    }

    fn move_schedule_into_scenario(&mut self) {
        let schedule = std::mem::replace(&mut self.schedule, Schedule::new(&self.system.declaration));
        let ends_after_last_move = schedule.end.is_none();
        let (timeline, rules, end) = schedule.finish();
        self.scenario.timeline = timeline;
        self.scenario.rules = rules;
        self.scenario.duration = end;
        if ends_after_last_move {
            // A held message can be delayed by as much as the whole run, so the limit includes `end`.
            self.scenario.liveness.within = Some(end + self.time_to_recover() + RECOVERY_MARGIN);
            // Without a workload, one client starts when the faults have ended, so that the cluster has to answer.
            self.scenario.workload.get_or_insert_with(|| Workload {
                clients: 1,
                keys: 1,
                start: end,
                ..Workload::default()
            });
        }
    }

    /// Enough time for many elections, and for a patient client to time out at each node with each of its last requests.
    fn time_to_recover(&self) -> Span {
        let attempt_timeout =
            self.scenario.workload.as_ref().map_or(Span::ZERO, |workload| workload.attempt_timeout);
        let are_clients_patient = self.timeouts(2) < attempt_timeout;
        let attempts =
            if are_clients_patient { PATIENT_ATTEMPTS_PER_NODE * self.scenario.cluster.servers() } else { 0 };
        self.timeouts(RECOVERY_TIMEOUTS) + attempt_timeout * attempts
    }

    pub(crate) fn uses_leases(&self) -> bool {
        self.scenario.cluster.lease_drift.is_some()
    }

    /// The length of `count` election timeouts, at their shortest.
    pub(crate) fn timeouts(&self, count: u64) -> Span {
        self.scenario.cluster.election_timeout_min * count
    }

    /// Enough time for the next heartbeat and for the messages that it triggers.
    pub(crate) fn heartbeat_round(&self) -> Span {
        self.scenario.cluster.heartbeat_interval + SETTLE_TIME
    }

    pub(crate) fn wait_one_of(&mut self, spans: &[Span]) {
        let span = self.draw.any_of(spans);
        self.schedule.wait(span);
    }

    /// Waits for a random time of up to this many `hops`, each of which is one message and one sync. The next move can then fall
    /// between any two steps of an exchange.
    pub(crate) fn wait_up_to_hops(&mut self, hops: u64) {
        let longest = (LATENCY + SYNC) * hops;
        let micros = self.draw.below(longest.0 / 1_000);
        // Round down to 100 µs, which makes the scenario easier to read.
        self.schedule.wait(Span::micros(micros / 100 * 100));
    }

    pub(crate) fn any_node(&mut self) -> u64 {
        self.draw.between(1, self.scenario.cluster.nodes)
    }

    /// Draws a voter that is neither the leader nor the victim. Returns the victim if there is none.
    pub(crate) fn any_bystander(&mut self) -> u64 {
        let mut others = self.voters.clone();
        others.retain(|node| ![self.leader, self.victim].contains(node));
        if others.is_empty() { self.victim } else { self.draw.any_of(&others) }
    }
}

/// Moves every fixed time of the scenario later by `delay`.
fn postpone(scenario: &mut Scenario, delay: Span) {
    let mut times = vec![&mut scenario.duration];
    times.extend(scenario.timeline.iter_mut().map(|event| &mut event.at));
    times.extend(scenario.rules.iter_mut().flat_map(|rule| [&mut rule.after, &mut rule.before]).flatten());
    times.extend(
        scenario.fault_points.iter_mut().flat_map(|rule| [&mut rule.after, &mut rule.before]).flatten(),
    );
    times.extend(scenario.workload.as_mut().and_then(|workload| workload.stop.as_mut()));
    for time in times {
        *time += delay;
    }
}
