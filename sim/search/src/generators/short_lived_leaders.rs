//! A plot of `leader-changes`, in which dozens of leaders follow each other, and each is lost right after its election. Their
//! logs then differ over many terms, and the last leader must reconcile them on a network that stays slow.
//!
//! The timeline waits for each election instead of arranging it, so it works however a system chooses its leader.

use super::language::draw::Odds::{self, Never, OneIn};
use super::language::draw::Weighted;
use super::language::script::{RECOVERY_TIMEOUTS, Script};
use super::language::settings::Setting::*;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, Distribution, NodeSituation, Wait, Workload};
use seaworthy_engine::scenarios::scalar::Target;

const ELECTION_TIMEOUT: Span = Span::millis(200);
const NODES: Weighted<u64> = &[(3, 5), (5, 1)];
const LEADERS: Weighted<u64> = &[(8, 1), (16, 4), (32, 3)];

/// How many of a run's leaders keep their links for a few round trips, in percent.
const LINGERING_PERCENT: Weighted<u64> = &[(0, 4), (10, 1), (40, 1)];

/// How many of a run's leaders get a write when they are cut off, in percent.
const WRITTEN_TO_PERCENT: Weighted<u64> = &[(0, 4), (20, 1), (100, 1)];

const CRASH_INSTEAD_OF_ISOLATE: Odds = OneIn(8);

/// How long to wait for each leader, in election timeouts.
const TIMEOUTS_PER_LEADER: u64 = 10;

/// The most entries that the attempts of one write can add.
const ATTEMPTS_PER_WRITE: u64 = 8;

/// The messages and syncs in a row that the recovery may take for each diverged entry.
const HOPS_PER_ENTRY: u64 = 8;

pub(super) fn write(script: &mut Script<'_>) {
    // Variations would miss their moments: they aim at fixed times, but each wait postpones the rest of the timeline.
    script.disable_variations();
    let nodes = script.draw.of(NODES);
    script.cluster_of(nodes, ELECTION_TIMEOUT);
    script.choose(&[Learner(Never), Leases(Never), HeartbeatsPerTimeout(&[(4, 1), (10, 2)])]);
    // Mostly the logs stay whole, because a snapshot would spare the last leader its search.
    script.choose(&[BatchEntries(&[(1, 1), (2, 1), (64, 8)]), SnapshotInterval(&[(1_000, 7), (3, 1)])]);
    script.choose_victim_and_speeds();
    let latency = script.slow_network();
    let lingering_percent = script.draw.of(LINGERING_PERCENT);
    let written_to_percent = script.draw.of(WRITTEN_TO_PERCENT);
    let crashes =
        script.draw.happens(CRASH_INSTEAD_OF_ISOLATE) || !script.system.supports(FaultKind::Isolate);
    let count = script.draw.count_of(LEADERS);
    for _ in 0..count {
        let leader = script.wait_for_leader();
        if script.draw.below(100) < lingering_percent {
            let hops = script.draw.between(1, 4);
            script.schedule.wait(latency * hops);
        }
        if crashes {
            // The first entry of the leader's term has time to become durable.
            script.schedule.wait(latency / 2);
            script.schedule.act(Action::Restart(vec![Target::All]));
            script.schedule.act(Action::Crash(vec![leader]));
        } else {
            script.schedule.act(Action::Heal {});
            script.schedule.act(Action::Isolate(leader));
        }
        if script.draw.below(100) < written_to_percent {
            script.schedule.write_other_key(leader);
            script.schedule.insist();
        }
    }
    // Waits don't postpone the start of a workload, so its client must idle until the faults have ended.
    let think_time = Distribution::Constant(script.timeouts(count));
    script.scenario.workload = Some(Workload { clients: 1, keys: 1, think_time, ..Workload::default() });
    script.schedule.wait(Span::millis(1));
    script.end_at(script.schedule.now);
    // The recovery gets time for each entry, because some leaders go back one entry per round trip, and then send one at a time.
    let entries = count + count * written_to_percent * ATTEMPTS_PER_WRITE / 100;
    script.scenario.liveness.within =
        Some(script.timeouts(RECOVERY_TIMEOUTS) + latency * (HOPS_PER_ENTRY * entries));
}

impl Script<'_> {
    /// Holds the timeline until a node leads and reaches a majority. Returns a name for that node.
    fn wait_for_leader(&mut self) -> Target {
        let wait = Wait {
            name: Some("$leader".into()),
            ..Wait::new(NodeSituation::Leader, self.timeouts(TIMEOUTS_PER_LEADER))
        };
        let leader = wait.named().expect("the name is valid");
        self.schedule.act(Action::WaitUntil(Box::new(wait)));
        leader
    }
}
