//! Clients write all the time. After a calm start, followers are away for a while, one after the other. Then nothing happens for
//! so long that every property of progress is judged, and the rate of answers can be compared with that of the start.

use super::language::draw::Odds::{Always, OneIn};
use super::language::script::{LATENCY, ROUNDS, Script};
use super::language::settings::Setting::*;
use crate::base::capabilities::Feature;
use crate::base::shared_sort::tree_of;
use crate::base::time::Span;
use crate::scenarios::model::{Action, CommandName, Distribution, ReadModeName, Workload};
use crate::scenarios::scalar::Target;

pub(super) fn write(script: &mut Script<'_>) {
    if script.varies(8) {
        return super::backlogs::write(script);
    }
    let nodes = script.draw.of(&[(3, 5), (5, 1)]);
    script.cluster_of(nodes, 100);
    script.choose(&[PreVote(OneIn(2)), HeartbeatMillis(&[(20, 1), (30, 2)])]);
    script.scenario.cluster.check_quorum |= !script.draw.one_in(4);
    // The snapshot takes several election timeouts, and the log behind it grows long meanwhile.
    let has_long_transfer = script.system.has(Feature::Snapshots) && script.draw.one_in(4);
    if has_long_transfer {
        script.choose(&[PreVote(Always), ChunkBytes(&[(2, 3), (3, 1)]), InflightMessages(&[(1, 1)])]);
        script.choose(&[SnapshotInterval(&[(1_000, 1)]), BatchEntries(&[(64, 1)])]);
    }
    script.prepare_moves();
    script.start();
    script.schedule.wait(ROUNDS);
    script.scenario.workload = Some(workload(script, has_long_transfer));
    script.schedule.wait(script.timeouts(if has_long_transfer { 2 } else { 5 }));
    let (first, others) = (script.victim, script.scenario.cluster.nodes - 1);
    let absent = if has_long_transfer || script.draw.one_in(4) { 1 } else { others };
    for turn in 0..script.draw.stretched(absent) {
        script.victim = 2 + (first + turn - 2) % others;
        script.isolate_victim();
        script.wait_one_of(&[ROUNDS, script.timeouts(2), script.timeouts(3)]);
        if has_long_transfer {
            script.schedule.act(Action::TakeSnapshot(Target::Node(script.leader)));
            script.schedule.wait(ROUNDS);
        }
        script.release(100);
        script.schedule.wait(script.timeouts(1));
    }
    script.schedule.wait(script.time_to_notice(3));
}

fn workload(script: &mut Script<'_>, has_long_transfer: bool) -> Workload {
    let clients = script.draw.between(1, 2) as u32;
    // Only the rate of answers needs many writes.
    let pause = match script.system.declaration.design.recovers_answer_rate {
        _ if has_long_transfer => LATENCY,
        true => Span(3 * LATENCY.0),
        false => script.timeouts(1),
    };
    // A client that reads at the node that lags would wait there.
    let reads = (!has_long_transfer).then_some((CommandName::Get, 1));
    Workload {
        clients: if has_long_transfer { 4 } else { clients },
        keys: 32,
        think_time: Distribution::Uniform { min: Span(pause.0 / 5), max: pause },
        attempt_timeout: script.timeouts(4),
        commands: tree_of([(CommandName::Set, 4)].into_iter().chain(reads)),
        reads: tree_of([(ReadModeName::Leader, 1), (ReadModeName::Follower, 3)]),
        start: script.schedule.now,
        ..Workload::default()
    }
}
