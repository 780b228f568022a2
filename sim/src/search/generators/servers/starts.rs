//! How the runs of a server begin if its hosts can be copied. Most share their start with their neighbours, which saves its time.
//! The others get a fault while they start.

use super::episodes::{BURST_CLIENTS, Strike};
use super::{START, write_faults};
use crate::base::shared_sort::SharedSort;
use crate::base::time::Span;
use crate::scenarios::model::{Operations, SharedStart};
use crate::scenarios::scalar::Target;
use crate::search::generators::language::schedule::Schedule;
use crate::search::generators::language::script::Script;

/// One run in so many starts from nothing.
const OWN_START_ODDS: u64 = 16;

/// The shared starts of so many seeds in a row have 2, 6, 10 and up to 62 runs. So a short sweep has several starts too.
const SEEDS_PER_SERIES: u64 = 512;
const STARTS_PER_SERIES: u64 = 16;

/// `moves` adds the faults and the clients. The shared starts do not depend on it, so all generators have the same ones.
pub(super) fn write(script: &mut Script<'_>, moves: fn(&mut Script<'_>)) {
    if script.draw.one_in(OWN_START_ODDS) {
        script.server_cluster();
        moves(script);
        return script.strike_during_start();
    }
    let seed =
        script.seed / SEEDS_PER_SERIES * STARTS_PER_SERIES + (script.seed % SEEDS_PER_SERIES / 2).isqrt();
    // All that a host can notice before the first fault comes from the scenario of that seed.
    let mut of_start = Script::new(seed, script.system);
    of_start.server_cluster();
    script.scenario = of_start.scenario.clone();
    write_faults(&mut of_start);
    script.scenario.shared_start = Some(SharedStart { seed, until: script.units(START) });
    moves(script);
    script.start_burst_clients(seed);
    let (own, of_start) = (&mut script.scenario, of_start.scenario);
    (own.workload, own.clocks) = (of_start.workload, of_start.clocks);
    own.host_faults.retain(|fault| !fault.can_reach_a_running_host());
    own.host_faults.extend(of_start.host_faults.into_iter().filter(|fault| fault.can_reach_a_running_host()));
    own.host_faults.sort_shared();
}

impl Script<'_> {
    /// Lets each client of the bursts read once, so that its program runs. The commands are the same for all runs of the start.
    fn start_burst_clients(&mut self, seed: u64) {
        let mut reads = Schedule::new(&self.system.declaration);
        reads.now = self.units(1);
        for client in 0..BURST_CLIENTS {
            reads.read_as(client, Target::Node(u64::from(client) % self.scenario.cluster.nodes + 1));
        }
        self.scenario.timeline = reads.finish().0;
        self.system.adapt_commands(&mut self.scenario.timeline, &Operations::default(), seed);
    }

    fn strike_during_start(&mut self) {
        let strikes = Vec::from_iter(Strike::ALL.into_iter().filter(|strike| self.allows_strike(*strike)));
        if strikes.is_empty() {
            return;
        }
        self.scenario.faults_after_first_answer = false;
        // A start takes from milliseconds to some election timeouts.
        self.schedule.now =
            Span::millis(self.units(1).0 / 1_000_000 / self.draw.any_magnitude(8)).max(Span::millis(1));
        let (strike, one) = (self.draw.any_of(&strikes), Target::Node(self.any_node()));
        let victim = if strike.ends_process() && self.draw.one_in(3) { Target::All } else { one };
        let length = self.any_span(Span::millis(1), self.units(1));
        self.strike(strike, victim, length);
    }
}
