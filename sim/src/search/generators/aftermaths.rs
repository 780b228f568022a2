//! A node misses something. Then a fault begins that the cluster must tolerate, and nothing else happens for so long that a
//! cluster or a node which stands still is noticed. In other runs, the next fault or the end of all faults frees it.

use super::language::draw::Odds::Always;
use super::language::script::{ROUNDS, Script};
use super::language::settings::Setting::*;
use crate::base::capabilities::Feature;
use crate::base::shared_sort::tree_of;
use crate::base::time::Span;
use crate::scenario::model::{CommandName, Distribution, ReadModeName, Workload};

pub(super) fn write(script: &mut Script<'_>) {
    let system = script.system;
    let nodes = script.draw.of(&[(2, 2), (3, 6), (4, 1), (5, 1)]);
    script.cluster_of(nodes, 100);
    script.choose(&[HeartbeatMillis(&[(30, 1)])]);
    script.scenario.cluster.check_quorum |= script.draw.one_in(2);
    if nodes == 2 && system.min_voters() == 1 && system.has(Feature::Learners) {
        script.choose(&[Learner(Always)]);
    }
    if script.scenario.cluster.learners.is_empty()
        && system.has(Feature::MembershipChanges)
        && script.draw.one_in(3)
    {
        script.choose(&[Spares(&[(1, 1)])]);
    }
    // A snapshot takes several election timeouts, in which clients go on writing.
    let is_busy = system.has(Feature::Snapshots) && script.draw.one_in(5);
    if is_busy {
        script.choose(&[
            ChunkBytes(&[(4, 1), (8, 1)]),
            InflightMessages(&[(1, 1)]),
            TrailingEntries(&[(0, 1)]),
        ]);
        script.scenario.cluster.snapshot_interval = script.draw.between(2, 6);
    }
    script.prepare_moves();
    // Raft without PreVote cannot elect a node whose rival is hasty and does not know that it has a vote.
    if script.voters.len() as u64 == script.scenario.cluster.servers() && script.draw.one_in(3) {
        script.hasten_a_clock();
    }
    script.start();
    script.settle();
    if is_busy || !script.draw.one_in(3) {
        script.absence();
    }
    if !is_busy {
        script.lasting_fault_of_leader();
    }
    let pause = if is_busy { ROUNDS } else { script.timeouts(2) };
    script.scenario.workload = Some(Workload {
        clients: if is_busy { 1 } else { 2 },
        keys: if is_busy { 8 } else { 1 },
        think_time: Distribution::Uniform { min: Span(pause.0 / 2), max: pause },
        attempt_timeout: script.timeouts(1),
        commands: tree_of([(CommandName::Set, if is_busy { 8 } else { 1 }), (CommandName::Get, 1)]),
        reads: tree_of([(ReadModeName::Leader, 1), (ReadModeName::Follower, 3)]),
        start: script.schedule.now,
        ..Workload::default()
    });
    script.schedule.wait(script.time_to_notice(3));
}
