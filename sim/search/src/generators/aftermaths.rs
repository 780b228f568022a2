//! A node misses something. Then a fault begins that the cluster must tolerate, and nothing else happens for so long that a
//! cluster or a node which stands still is noticed. In other runs, the next fault or the end of all faults frees it.

use super::language::draw::Odds::{Always, Never};
use super::language::schedule::Impairment;
use super::language::script::Script;
use super::language::settings::Setting::*;
use super::long_endings::{lose_leader_for_long, serve_until_noticed};
use crate::base::capabilities::Feature;
use crate::base::fault::FaultKind;
use crate::scenarios::model::{Action, Link};
use crate::scenarios::scalar::{Ppm, Target};

/// One in so many seeds have a [long history](super::long_histories) instead.
const LONG_HISTORIES: u64 = 3;

pub(super) fn write(script: &mut Script<'_>) {
    let system = script.system;
    if script.draw.allows_extremes() && script.seed.is_multiple_of(LONG_HISTORIES) {
        return super::long_histories::write(script, script.seed / LONG_HISTORIES);
    }
    if system.shows_raft_state() && system.supports(FaultKind::Drop) && script.varies(10) {
        return lossy_link(script);
    }
    if system.has(Feature::MembershipChanges)
        && (2..=4).all(|voters| system.declaration.supports_voters(voters))
        && script.varies(10)
    {
        return replaced_member(script);
    }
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
            ChunkBytes(&[(2, 3), (4, 1)]),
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
    if !is_busy && script.varies(6) {
        script.miss_change_of_leader();
        return serve_until_noticed(script, false);
    }
    if is_busy || !script.draw.one_in(3) {
        script.absence();
    }
    if !is_busy && script.varies(3) {
        script.schedule.wait(script.heartbeat() * 2);
        lose_leader_for_long(script);
    } else if !is_busy {
        script.lasting_fault_of_leader();
    }
    serve_until_noticed(script, is_busy);
}

/// A member is lost for good, and the others compact the entries that it lacks. Then an operator replaces it with a spare node.
fn replaced_member(script: &mut Script<'_>) {
    script.variations = None;
    script.cluster_of(3, 100);
    script.choose(&[
        Learner(Never),
        Spares(&[(1, 1)]),
        TrailingEntries(&[(0, 1)]),
        HeartbeatMillis(&[(30, 1)]),
    ]);
    script.prepare_moves();
    script.choose(&[SurvivingQuorum(Never)]);
    script.start();
    script.settle();
    script.schedule.impair(&[Impairment::Down(script.victim)]);
    script.writes(1, 3);
    script.schedule.act(Action::TakeSnapshot(Target::All));
    script.wait_one_of(&[script.heartbeat(), script.timeouts(3)]);
    let lost = Target::Node(script.victim);
    let spare = Target::Node(script.scenario.cluster.servers());
    let change = |add, remove| Action::ChangeMembership { add, learn: Vec::new(), remove, node: None };
    if script.draw.one_in(2) {
        script.schedule.act(change(Vec::new(), vec![lost]));
        script.schedule.wait(script.timeouts(2));
    }
    script.schedule.act(change(vec![spare], vec![lost]));
    script.schedule.wait(script.timeouts(6));
}

/// A node returns over a link that stays lossy, and needs many messages to catch up.
fn lossy_link(script: &mut Script<'_>) {
    script.variations = None;
    script.cluster_of(3, 100);
    // Without these, lost heartbeats would depose the leader.
    script.choose(&[PreVote(Always), CheckQuorum(Always), HeartbeatMillis(&[(30, 1)])]);
    script.choose(&[ChunkBytes(&[(2, 1), (4, 2), (65_536, 1)]), TrailingEntries(&[(0, 1)])]);
    script.prepare_moves();
    let (leader, victim) = (script.leader, script.victim);
    let loss = Some(Ppm::new(script.draw.of(&[(100_000, 1), (200_000, 3)])));
    let links = [(leader, victim), (victim, leader)].map(|(from, to)| Link {
        from,
        to,
        loss,
        latency: None,
        duplicate: None,
    });
    script.scenario.network.links = links[..script.draw.between(1, 2) as usize].to_vec();
    script.start();
    script.settle();
    script.absence();
    if !script.draw.one_in(4) {
        script.schedule.act(Action::TakeSnapshot(Target::Node(leader)));
    }
    script.schedule.wait(script.time_to_notice(if script.scenario.cluster.max_chunk_bytes < 100 {
        90
    } else {
        30
    }));
}
