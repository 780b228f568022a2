//! How the runs of a server begin if its hosts can be copied. Most share their start with their neighbours, which saves its time.
//! The others get a fault while they start.

use super::episodes::Strike;
use super::write_faults;
use crate::base::shared_sort::SharedSort;
use crate::base::time::Span;
use crate::scenarios::model::{SharedStart, TimelineEvent, Workload};
use crate::scenarios::scalar::Target;
use crate::scenarios::{Scenario, SystemDescription};
use crate::search::generators::language::schedule::millis;
use crate::search::generators::language::script::Script;

/// One run in so many starts from nothing.
const OWN_START_ODDS: u64 = 16;

/// The shared starts of so many seeds in a row have 2, 6, 10 and up to 62 runs. So a short sweep has several starts too.
const SEEDS_PER_SERIES: u64 = 512;
const STARTS_PER_SERIES: u64 = 16;

/// Chooses the cluster of a long run, and its start. `moves` adds the faults and the clients. The shared starts do not depend on it,
/// so all generators of long runs have the same ones.
pub(super) fn write(script: &mut Script<'_>, moves: fn(&mut Script<'_>)) {
    let start = script.start_of_long_run(None);
    if !start.can_share_start() {
        script.survey.start.delay = start.survey.start.delay;
        script.server_cluster();
        return moves(script);
    }
    let is_shared = !script.draw.one_in(OWN_START_ODDS);
    script.after_start(&start, is_shared, moves);
}

/// Whether a generated scenario is one of the few whose faults do not wait for a server.
pub(crate) fn strikes_first_start(system: &SystemDescription, scenario: &Scenario) -> bool {
    // The generators of protocols know no start, and set no read-back.
    system.declaration.has_clients && scenario.read_back && !scenario.faults_after_first_answer
}

impl Script<'_> {
    /// Without clients or a setup, the start may be all that a program does.
    fn can_share_start(&self) -> bool {
        let system = &self.system.declaration;
        (system.has_clients || self.survey.start.suite.is_some())
            && system.server.as_ref().is_some_and(|server| server.can_be_copied)
    }

    fn start_of_long_run(&self, old_nodes: Option<Target>) -> Self {
        let seed =
            self.seed / SEEDS_PER_SERIES * STARTS_PER_SERIES + (self.seed % SEEDS_PER_SERIES / 2).isqrt();
        let mut start = Self::new(seed, self.system);
        start.server_cluster();
        write_faults(&mut start);
        start.scenario.old_nodes.extend(old_nodes);
        start.survey_start(if old_nodes.is_some() { "old version" } else { "long run" });
        start
    }

    /// Postpones an upgrade and its faults until the old version is ready.
    pub(crate) fn await_old_version(&mut self) {
        let delay = self.start_of_long_run(Some(Target::All)).survey.start.delay;
        self.survey.start.delay = delay;
        self.scenario.shared_start =
            (Span::ZERO < delay).then_some(SharedStart { seed: self.seed, until: delay });
    }

    /// Makes `moves` on the cluster of `start`, from which all comes that a host can notice before the first fault. A start that could
    /// be shared and is not gets a fault.
    pub(super) fn after_start(&mut self, start: &Self, is_shared: bool, moves: fn(&mut Script<'_>)) {
        let of_start = start.start_until(start.ready_time());
        self.survey.start = start.survey.start.clone();
        let own = &mut self.scenario;
        (own.cluster, own.network, own.disk) = (of_start.cluster, of_start.network, of_start.disk);
        own.workload.clone_from(&of_start.workload);
        own.setup = of_start.setup;
        // No fault may strike a setup.
        let is_shared = is_shared || own.setup.is_some();
        self.scenario.shared_start = of_start.shared_start.filter(|_| is_shared && self.can_share_start());
        moves(self);
        self.add_test_commands();
        if self.scenario.shared_start.is_some() {
            let own = &mut self.scenario;
            let stop = own.workload.as_ref().and_then(|workload| workload.stop);
            own.workload = of_start.workload.map(|workload| Workload { stop, ..workload });
            (own.timeline, own.clocks) = (of_start.timeline, of_start.clocks);
            own.host_faults.retain(|fault| !fault.can_reach_a_running_host());
            own.host_faults
                .extend(of_start.host_faults.into_iter().filter(|fault| fault.can_reach_a_running_host()));
            own.host_faults.sort_shared();
        } else if self.can_share_start() {
            self.strike_during_start();
        }
    }

    /// It is over before any other move.
    fn strike_during_start(&mut self) {
        // A deployment whose first start fails is not rolled out.
        if self.system.declaration.roles.any_deployment(|it| !it.after.is_empty()) {
            return;
        }
        let Some(strike) = self.any_strike(&Strike::ALL) else { return };
        self.scenario.faults_after_first_answer = false;
        // A start takes from milliseconds to many election timeouts.
        let latest = Span(self.survey.start.delay.0 + self.election_timeouts(1).0 / 2);
        let at = Span::millis(millis(latest) / self.draw.any_magnitude(8)).max(Span::millis(1));
        let one = Target::Node(self.any_node());
        let victim = if strike.ends_process() && self.draw.one_in(3) { Target::All } else { one };
        let length = self.any_span(Span::millis(1), self.election_timeouts(1) / 2);
        let repair = strike.repair(victim).map(|action| TimelineEvent { at: at + length, action });
        self.scenario.timeline.push(TimelineEvent { at, action: strike.action(victim, length) });
        self.scenario.timeline.extend(repair);
    }
}
