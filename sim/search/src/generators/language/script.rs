//! A scenario while it is being drawn: its settings, its schedule, and the roles that its nodes are meant to have.

use super::claim::claim;
use super::draw::Draw;
use super::schedule::{SYNC, Schedule, rule_for_all};
use super::situation_table::SituationTable;
use crate::base::time::Span;
use crate::scenarios::model::{Action, Fault, Nemesis, Verdict, Workload};
use crate::scenarios::scalar::Target;
use crate::scenarios::{MAX_NODES, Scenario, SystemDescription};

/// The longest time that a message takes.
pub(crate) const LATENCY: Span = Span::millis(5);

/// Enough for an election or a write: three round trips with their syncs.
pub(crate) const ROUNDS: Span = Span::millis(35);

/// All nodes are alike at first, so a fixed number leaves out no schedule.
pub(crate) const FIRST_LEADER: u64 = 1;

pub struct Script<'a> {
    pub seed: u64,
    pub draw: Draw,
    /// Random numbers for the [variations](super::variations); `None` if there are none. They leave `draw` as it is.
    pub(crate) variations: Option<Draw>,
    pub system: &'a SystemDescription,
    /// The settings. The rules, the duration and the timeline after a shared start come from the schedule.
    pub scenario: Scenario,
    pub schedule: Schedule<'a>,
    /// The node that is meant to lead.
    pub(crate) leader: u64,
    /// Another node, at which most moves aim.
    pub(crate) victim: u64,
    /// The nodes that are meant to have a vote.
    pub voters: Vec<u64>,
    pub(crate) wanted: Wanted,
    /// How much longer than usual a server takes to start. All moves happen so much later.
    pub delay: Span,
    /// The name of the window, for a short run of a server.
    pub window: Option<&'static str>,
    /// What a run of `situations` could choose from.
    pub situations: Option<SituationTable>,
    /// How many seeds in a row share the starts of such runs. This is the generator's share, so that generators share them too.
    pub runs_per_round: u64,
}

/// The choices that only some systems support, as they were drawn. The scenario has those that its system supports.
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
        (scenario.network.fifo, scenario.disk.files) =
            (system.declaration.capabilities.assumes_ordered_links, false);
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
        (self.scenario.duration, self.schedule.end) = (end, Some(end));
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
        if self.system.declaration.supports_nemesis(nemesis.fault)
            && nemesis.fault.properties().min_nodes <= self.scenario.cluster.servers()
            && (nemesis.fault != Fault::Stragglers || self.allows_stragglers())
        {
            self.scenario.nemesis.push(nemesis);
        }
    }

    /// Whether single messages may be very late. On links that are ordered only for the system's sake, they would hold up all
    /// others for longer than the generator expects, so that a healed cluster could not make progress.
    pub(crate) fn allows_stragglers(&self) -> bool {
        self.wanted.ordered_links || !self.system.declaration.capabilities.assumes_ordered_links
    }

    /// Makes the first leader campaign.
    pub(crate) fn start(&mut self) {
        if self.system.declaration.design.campaigns_at_boot && !self.draw.one_in(4) {
            // Otherwise any node may win, and the moves would miss the leader. Its requests may wait for a sync.
            self.schedule.wait(SYNC);
            self.schedule.add_rule(rule_for_all(Span(self.schedule.now.0 + SYNC.0), Verdict::Drop));
        }
        // No node votes before the lease grant of its start has ended.
        let has_leases = self.scenario.cluster.lease_drift.is_some();
        self.schedule.wait(if has_leases { self.timeouts(1) } else { Span::millis(1) });
        self.schedule.act(Action::Campaign(Target::Node(FIRST_LEADER)));
    }

    /// Waits for the election, and often for a first write.
    pub(crate) fn settle(&mut self) {
        self.schedule.wait(ROUNDS);
        if !self.draw.one_in(3) {
            self.schedule.write_as(0, Target::Node(self.leader));
        }
        self.schedule.wait(ROUNDS);
    }

    /// The scenario, named `<name>-<seed>`, with the commands and fault points of the system.
    pub fn finish(mut self, name: &str) -> Scenario {
        let time_limit = self.time_to_recover();
        let empty = Schedule::new(&self.system.declaration);
        let (schedule, scenario) = (std::mem::replace(&mut self.schedule, empty), &mut self.scenario);
        let ends_after_last_move = schedule.end.is_none();
        let of_start = std::mem::take(&mut scenario.timeline);
        (scenario.timeline, scenario.rules, scenario.duration) = schedule.finish();
        if ends_after_last_move {
            let end = scenario.duration;
            // Messages that were held arrive for as long as they were held.
            scenario.liveness.within = Some(end + time_limit + Span::seconds(8));
            // Without other clients, one begins when the faults have ended, and insists on its answers.
            scenario.workload.get_or_insert_with(|| Workload {
                clients: 1,
                keys: 1,
                start: end,
                ..Workload::default()
            });
        }
        self.vary();
        let Self { seed, system, mut scenario, delay, window, .. } = self;
        postpone(&mut scenario, delay);
        system.declaration.design.scale(&mut scenario);
        system.add_commands_and_fault_points(&mut scenario, seed);
        scenario.timeline.splice(..0, of_start);
        let origin = window.map(|window| format!(" It is a run of `{window}`.")).unwrap_or_default();
        Scenario { name: format!("{name}-{seed}"), claim: claim(system, &scenario) + &origin, ..scenario }
    }

    /// Enough for many elections, and for a patient client to time out at each node with each of its last requests.
    fn time_to_recover(&self) -> Span {
        let attempt = self.scenario.workload.as_ref().map_or(Span::ZERO, |workload| workload.attempt_timeout);
        let attempts = if self.timeouts(2) < attempt { 12 * self.scenario.cluster.servers() } else { 0 };
        Span(self.timeouts(80).0 + attempts * attempt.0)
    }

    /// This many of the shortest election timeouts.
    pub(crate) fn timeouts(&self, count: u64) -> Span {
        Span(count * self.scenario.cluster.election_timeout_min.0)
    }

    /// Long enough for a heartbeat, and what it sets off.
    pub(crate) fn heartbeat(&self) -> Span {
        Span(self.scenario.cluster.heartbeat_interval.0 + ROUNDS.0)
    }

    pub(crate) fn wait_one_of(&mut self, spans: &[Span]) {
        let span = self.draw.any_of(spans);
        self.schedule.wait(span);
    }

    /// Waits for some of these messages and their syncs, so that the next move can fall between any two of them.
    pub(crate) fn wait_up_to(&mut self, messages: u64) {
        let span = Span::micros(self.draw.below(messages * (LATENCY.0 + SYNC.0) / 1_000) / 100 * 100);
        self.schedule.wait(span);
    }

    pub(crate) fn any_node(&mut self) -> u64 {
        self.draw.between(1, self.scenario.cluster.nodes)
    }

    /// A voter that is neither the leader nor the victim; the victim if there is none.
    pub(crate) fn bystander(&mut self) -> u64 {
        let mut others = self.voters.clone();
        others.retain(|node| ![self.leader, self.victim].contains(node));
        if others.is_empty() { self.victim } else { self.draw.any_of(&others) }
    }
}

/// Lets all that has a fixed time happen later.
fn postpone(scenario: &mut Scenario, delay: Span) {
    let mut times = vec![&mut scenario.duration];
    times.extend(scenario.timeline.iter_mut().map(|event| &mut event.at));
    times.extend(scenario.rules.iter_mut().flat_map(|rule| [&mut rule.after, &mut rule.before]).flatten());
    times.extend(
        scenario.fault_points.iter_mut().flat_map(|rule| [&mut rule.after, &mut rule.before]).flatten(),
    );
    times.extend(scenario.workload.as_mut().and_then(|workload| workload.stop.as_mut()));
    times.into_iter().for_each(|time| time.0 += delay.0);
}
