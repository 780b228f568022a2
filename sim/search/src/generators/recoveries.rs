//! Checks that a cluster is as fast after short outages as before. Clients write all the time. After a start without faults, the
//! followers are away for a while, one after the other. Then nothing happens for so long that every progress property is checked,
//! and the rate of answers can be compared with the rate at the start.

use super::language::draw::Odds::{self, AllButOneIn, Always, OneIn};
use super::language::draw::{Weighted, only};
use super::language::script::{FIRST_LEADER, LATENCY, SETTLE_TIME, Script};
use super::language::settings::Setting::*;
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, CommandName, Distribution, ReadModeName, Workload};
use seaworthy_engine::scenarios::scalar::Target;

const ELECTION_TIMEOUT: Span = Span::millis(100);
const NODES: Weighted<u64> = &[(3, 5), (5, 1)];

const FIRST_FOLLOWER: u64 = FIRST_LEADER + 1;
const KEYS: u32 = 32;

/// The run has a [backlog](super::backlogs) instead.
const BACKLOG: Odds = OneIn(8);
const FORCE_CHECK_QUORUM: Odds = AllButOneIn(4);
const LONG_SNAPSHOT_TRANSFER: Odds = OneIn(4);
const SINGLE_ABSENCE: Odds = OneIn(4);

pub(super) fn write(script: &mut Script<'_>) {
    if script.chooses_variation(BACKLOG) {
        return super::backlogs::write(script);
    }
    let nodes = script.draw.of(NODES);
    script.cluster_of(nodes, ELECTION_TIMEOUT);
    script.choose(&[PreVote(OneIn(2)), HeartbeatMillis(&[(20, 1), (30, 2)])]);
    script.scenario.cluster.check_quorum |= script.draw.happens(FORCE_CHECK_QUORUM);
    // With tiny chunks, the transfer of a snapshot takes several election timeouts, and the log behind it grows long meanwhile.
    let has_long_transfer =
        script.system.has(Feature::Snapshots) && script.draw.happens(LONG_SNAPSHOT_TRANSFER);
    if has_long_transfer {
        script.choose(&[PreVote(Always), ChunkBytes(&[(2, 3), (3, 1)]), InflightMessages(&only(1))]);
        script.choose(&[SnapshotInterval(&only(1_000)), BatchEntries(&only(64))]);
    }
    script.choose_victim_and_speeds();
    script.start_first_election();
    script.schedule.wait(SETTLE_TIME);
    script.scenario.workload = Some(workload(script, has_long_transfer));
    script.schedule.wait(script.timeouts(if has_long_transfer { 2 } else { 5 }));
    let first_absent = script.victim;
    let followers = script.scenario.cluster.nodes - 1;
    let absences = if has_long_transfer || script.draw.happens(SINGLE_ABSENCE) { 1 } else { followers };
    for turn in 0..script.draw.rarely_stretch(absences) {
        script.victim = FIRST_FOLLOWER + (first_absent - FIRST_FOLLOWER + turn) % followers;
        script.isolate_victim();
        script.wait_one_of(&[SETTLE_TIME, script.timeouts(2), script.timeouts(3)]);
        if has_long_transfer {
            script.schedule.act(Action::TakeSnapshot(Target::Node(script.leader)));
            script.schedule.wait(SETTLE_TIME);
        }
        script.release_all_impairments();
        script.schedule.wait(script.timeouts(1));
    }
    script.schedule.wait(script.time_to_detect_stall_plus_timeouts(3));
}

fn workload(script: &mut Script<'_>, has_long_transfer: bool) -> Workload {
    let clients = script.draw.between(1, 2) as u32;
    let pause = if has_long_transfer {
        LATENCY
    } else if script.system.declaration.design.recovers_answer_rate {
        // Measuring the rate of answers takes many writes.
        LATENCY * 3
    } else {
        script.timeouts(1)
    };
    let mut commands = vec![(CommandName::Set, 4)];
    // Leave out the reads during a long transfer: a client that reads at the lagging node would wait there and stop writing.
    if !has_long_transfer {
        commands.push((CommandName::Get, 1));
    }
    Workload {
        clients: if has_long_transfer { 4 } else { clients },
        keys: KEYS,
        think_time: Distribution::Uniform { min: pause / 5, max: pause },
        attempt_timeout: script.timeouts(4),
        commands: tree_of(commands),
        reads: tree_of([(ReadModeName::Leader, 1), (ReadModeName::Follower, 3)]),
        start: script.schedule.now,
        ..Workload::default()
    }
}
