//! Checks that a cluster makes progress under one long fault. A node misses something, and then a fault begins that the cluster must
//! tolerate. Nothing else happens for so long that a stalled cluster or node is detected. In the runs of other generators, the next
//! fault or the end of all faults would free it too soon.

use super::language::draw::Odds::{self, AllButOneIn, Always, Never, OneIn};
use super::language::draw::Weighted;
use super::language::schedule::Impairment;
use super::language::script::Script;
use super::language::settings::Setting::*;
use super::long_endings::{Load, lose_leader_for_long, serve_until_stall_shows};
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, Link};
use seaworthy_engine::scenarios::scalar::{Ppm, Target};
use std::ops::RangeInclusive;

/// One in this many seeds has a [long history](super::long_histories) instead.
const LONG_HISTORIES: u64 = 3;

const ELECTION_TIMEOUT: Span = Span::millis(100);

// The rarer plots.
const LOSSY_LINK_PLOT: Odds = OneIn(10);
const REPLACED_MEMBER_PLOT: Odds = OneIn(10);

// The usual plot.
const NODES: Weighted<u64> = &[(2, 2), (3, 6), (4, 1), (5, 1)];
const FORCE_CHECK_QUORUM: Odds = OneIn(2);
const SPARE_NODE: Odds = OneIn(3);
const BUSY_CLIENTS: Odds = OneIn(5);
const BUSY_SNAPSHOT_INTERVALS: RangeInclusive<u64> = 2..=6;
const FAST_CLOCK: Odds = OneIn(3);
const MISS_CHANGE_OF_LEADER: Odds = OneIn(6);
const ABSENCE_OF_VICTIM: Odds = AllButOneIn(3);
const LOSE_LEADER: Odds = OneIn(3);

// A replaced member.
const REMOVE_BEFORE_REPLACING: Odds = OneIn(2);

// A lossy link.
const LOSS_PPM: Weighted<u32> = &[(100_000, 1), (200_000, 3)];
const LOSS_IN_BOTH_DIRECTIONS: Odds = OneIn(2);
const CATCH_UP_FROM_SNAPSHOT: Odds = AllButOneIn(4);

pub(super) fn write(script: &mut Script<'_>) {
    let system = script.system;
    if script.draw.allows_extremes() && script.seed.is_multiple_of(LONG_HISTORIES) {
        return super::long_histories::write(script, script.seed / LONG_HISTORIES);
    }
    if system.shows_raft_state() && system.supports(FaultKind::Drop) && script.varies(LOSSY_LINK_PLOT) {
        return lossy_link(script);
    }
    if system.has(Feature::MembershipChanges)
        && (2..=4).all(|voters| system.declaration.supports_voters(voters))
        && script.varies(REPLACED_MEMBER_PLOT)
    {
        return replaced_member(script);
    }
    leader_fault_after_absence(script);
}

/// The usual plot: the victim may miss something, and then the leader suffers a lasting fault or clients keep the cluster busy.
fn leader_fault_after_absence(script: &mut Script<'_>) {
    let system = script.system;
    let nodes = script.draw.of(NODES);
    script.cluster_of(nodes, ELECTION_TIMEOUT);
    script.choose(&[HeartbeatMillis(&[(30, 1)])]);
    script.scenario.cluster.check_quorum |= script.draw.happens(FORCE_CHECK_QUORUM);
    if nodes == 2 && system.min_voters() == 1 && system.has(Feature::Learners) {
        script.choose(&[Learner(Always)]);
    }
    if script.scenario.cluster.learners.is_empty()
        && system.has(Feature::MembershipChanges)
        && script.draw.happens(SPARE_NODE)
    {
        script.choose(&[Spares(&[(1, 1)])]);
    }
    // A snapshot takes several election timeouts, in which clients go on writing.
    let is_busy = system.has(Feature::Snapshots) && script.draw.happens(BUSY_CLIENTS);
    if is_busy {
        script.choose(&[
            ChunkBytes(&[(2, 3), (4, 1)]),
            InflightMessages(&[(1, 1)]),
            TrailingEntries(&[(0, 1)]),
        ]);
        script.scenario.cluster.snapshot_interval = script.draw.in_range(BUSY_SNAPSHOT_INTERVALS);
    }
    script.prepare_moves();
    // Without PreVote, Raft cannot elect a node that doesn't know of its own vote yet, if a rival's clock runs fast.
    let all_nodes_vote = script.voters.len() as u64 == script.scenario.cluster.servers();
    if all_nodes_vote && script.draw.happens(FAST_CLOCK) {
        script.speed_up_a_clock();
    }
    script.start();
    script.settle();
    if !is_busy && script.varies(MISS_CHANGE_OF_LEADER) {
        script.miss_change_of_leader();
        return serve_until_stall_shows(script, Load::Light);
    }
    if is_busy || script.draw.happens(ABSENCE_OF_VICTIM) {
        script.absence();
    }
    if !is_busy && script.varies(LOSE_LEADER) {
        script.schedule.wait(script.heartbeat_round() * 2);
        lose_leader_for_long(script);
    } else if !is_busy {
        script.lasting_fault_of_leader();
    }
    serve_until_stall_shows(script, if is_busy { Load::Busy } else { Load::Light });
}

/// A member is lost for good, and the others compact the entries that it lacks. Then an operator replaces it with a spare node.
fn replaced_member(script: &mut Script<'_>) {
    script.variations = None;
    script.cluster_of(3, ELECTION_TIMEOUT);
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
    script.writes(1..=3);
    script.schedule.act(Action::TakeSnapshot(Target::All));
    script.wait_one_of(&[script.heartbeat_round(), script.timeouts(3)]);
    let lost = Target::Node(script.victim);
    let spare = Target::Node(script.scenario.cluster.servers());
    let change = |add, remove| Action::ChangeMembership { add, learn: Vec::new(), remove, node: None };
    if script.draw.happens(REMOVE_BEFORE_REPLACING) {
        script.schedule.act(change(Vec::new(), vec![lost]));
        script.schedule.wait(script.timeouts(2));
    }
    script.schedule.act(change(vec![spare], vec![lost]));
    script.schedule.wait(script.timeouts(6));
}

/// A node returns over a link that stays lossy, and needs many messages to catch up.
fn lossy_link(script: &mut Script<'_>) {
    script.variations = None;
    script.cluster_of(3, ELECTION_TIMEOUT);
    // Without these, lost heartbeats would depose the leader.
    script.choose(&[PreVote(Always), CheckQuorum(Always), HeartbeatMillis(&[(30, 1)])]);
    script.choose(&[ChunkBytes(&[(2, 1), (4, 2), (65_536, 1)]), TrailingEntries(&[(0, 1)])]);
    script.prepare_moves();
    let leader = script.leader;
    let victim = script.victim;
    let loss = Some(Ppm::new(script.draw.of(LOSS_PPM)));
    let lossy = |from, to| Link { from, to, loss, latency: None, duplicate: None };
    script.scenario.network.links = vec![lossy(leader, victim)];
    if script.draw.happens(LOSS_IN_BOTH_DIRECTIONS) {
        script.scenario.network.links.push(lossy(victim, leader));
    }
    script.start();
    script.settle();
    script.absence();
    if script.draw.happens(CATCH_UP_FROM_SNAPSHOT) {
        script.schedule.act(Action::TakeSnapshot(Target::Node(leader)));
    }
    let has_small_chunks = script.scenario.cluster.max_chunk_bytes < 100;
    let timeouts_to_catch_up = if has_small_chunks { 90 } else { 30 };
    script.schedule.wait(script.time_to_detect_stall(timeouts_to_catch_up));
}
