//! A plot of `recoveries`, in which a follower misses hundreds or thousands of entries, and needs many election timeouts to
//! catch up. Meanwhile it is told to lead, or the log is compacted, or the leader changes.

use super::language::draw::Odds::{Always, Never};
use super::language::draw::{Weighted, only};
use super::language::script::{LATENCY, SETTLE_TIME, Script};
use super::language::settings::Setting::*;
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, CommandName, CpuOfNode, Distribution, Link, Workload};
use seaworthy_engine::scenarios::scalar::Target;

/// Enough keys to make the state about a kilobyte in size.
const KEYS: u32 = 32;

const ELECTION_TIMEOUT: Span = Span::millis(100);
const CLIENTS: Weighted<u32> = &[(2, 4), (8, 1)];

const TIMEOUTS_AWAY: u64 = 35;
const TIMEOUTS_AWAY_BEFORE_SNAPSHOT: u64 = 3;

/// How many times larger the state counts when the follower installs a snapshot.
const STATE_SCALES: [u32; 3] = [100_000, 300_000, 600_000];

/// What happens while the follower catches up.
#[derive(Clone, Copy, PartialEq, Eq)]
enum NextEvent {
    Transfer,
    Snapshot,
    ChangeOfLeader,
}

pub(super) fn write(script: &mut Script<'_>) {
    script.disable_variations();
    script.cluster_of(3, ELECTION_TIMEOUT);
    // PreVote keeps the returning node from deposing the leader. CheckQuorum is needed because only it promises answers meanwhile.
    script.choose(&[PreVote(Always), CheckQuorum(Always), Learner(Never), HeartbeatMillis(&only(30))]);
    script.choose(&[SnapshotInterval(&only(0)), TrailingEntries(&only(0)), InflightMessages(&only(1))]);
    script.choose_victim_and_speeds();
    let system = script.system;
    let next_event = script.draw.of(&[
        (NextEvent::Transfer, if system.has(Feature::LeadershipTransfer) { 2 } else { 0 }),
        (NextEvent::Snapshot, if system.has(Feature::Snapshots) { 2 } else { 0 }),
        (NextEvent::ChangeOfLeader, 1),
    ]);
    // Limit a message to one entry per client, so that a follower on a slower link hardly gains on the leader.
    let clients = script.draw.of(CLIENTS);
    script.choose(&[BatchEntries(&only(clients))]);
    let leader = script.leader;
    let victim = script.victim;
    script.start_first_election();
    script.schedule.wait(SETTLE_TIME);
    script.scenario.workload = Some(Workload {
        clients,
        keys: KEYS,
        think_time: Distribution::Constant(Span::millis(1)),
        attempt_timeout: script.timeouts(2),
        commands: tree_of([(CommandName::Set, 1)]),
        start: script.schedule.now,
        ..Workload::default()
    });
    script.schedule.wait(script.timeouts(2));
    script.isolate_victim();
    if next_event == NextEvent::Snapshot {
        script.schedule.wait(script.timeouts(TIMEOUTS_AWAY_BEFORE_SNAPSHOT));
        // The backlog grows while the follower installs a state that counts as large.
        script.scenario.cpu.nodes = vec![CpuOfNode { node: victim, slowdown: 1 }];
        script.scenario.cpu.state_scale = script.draw.any_of(&STATE_SCALES);
        script.schedule.act(Action::TakeSnapshot(Target::Node(leader)));
        script.schedule.wait(SETTLE_TIME);
    } else {
        script.schedule.wait(script.timeouts(TIMEOUTS_AWAY));
        let latency = Some(Distribution::Constant(LATENCY * 2));
        let link = |(from, to)| Link { from, to, latency: latency.clone(), loss: None, duplicate: None };
        script.scenario.network.links = [(leader, victim), (victim, leader)].map(link).into();
    }
    script.release_all_impairments();
    script.wait_one_of(&[script.heartbeat_round(), script.timeouts(2)]);
    match next_event {
        NextEvent::Transfer => script.schedule.act(Action::TransferLeadership(Target::Node(victim))),
        NextEvent::ChangeOfLeader => {
            let next = script.any_bystander();
            script.elect(next);
        }
        NextEvent::Snapshot => {}
    }
    script.schedule.wait(script.time_to_detect_stall_plus_timeouts(3));
}
