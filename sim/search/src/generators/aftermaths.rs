//! Checks that a cluster makes progress under one long fault. A node misses something, and then a fault begins that the cluster must
//! tolerate. Nothing else happens for so long that a stalled cluster or node is detected. In the runs of other generators, the next
//! fault or the end of all faults would free it too soon.

use super::language::draw::Odds::{self, AllButOneIn, Always, Never, OneIn};
use super::language::draw::{Weighted, only};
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
const SEEDS_PER_LONG_HISTORY: u64 = 3;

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
const CATCH_UP_TIMEOUTS: u64 = 30;
const CATCH_UP_TIMEOUTS_WITH_SMALL_CHUNKS: u64 = 90;
const SMALL_CHUNK_BYTES: u32 = 100;

pub(super) fn write(script: &mut Script<'_>) {
    let system = script.system;
    if script.draw.allows_extremes() && script.seed.is_multiple_of(SEEDS_PER_LONG_HISTORY) {
        return super::long_histories::write(script, script.seed / SEEDS_PER_LONG_HISTORY);
    }
    if system.shows_raft_state()
        && system.supports(FaultKind::Drop)
        && script.chooses_variation(LOSSY_LINK_PLOT)
    {
        return lossy_link(script);
    }
    if system.has(Feature::MembershipChanges)
        && (2..=4).all(|voters| system.declaration.supports_voters(voters))
        && script.chooses_variation(REPLACED_MEMBER_PLOT)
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
    script.choose(&[HeartbeatMillis(&only(30))]);
    script.scenario.cluster.check_quorum |= script.draw.happens(FORCE_CHECK_QUORUM);
    if nodes == 2 && system.min_voters() == 1 && system.has(Feature::Learners) {
        script.choose(&[Learner(Always)]);
    }
    if script.scenario.cluster.learners.is_empty()
        && system.has(Feature::MembershipChanges)
        && script.draw.happens(SPARE_NODE)
    {
        script.choose(&[Spares(&only(1))]);
    }
    // In a busy run, tiny chunks make the transfer of a snapshot take several election timeouts, in which clients go on writing.
    let is_busy = system.has(Feature::Snapshots) && script.draw.happens(BUSY_CLIENTS);
    if is_busy {
        script.choose(&[
            ChunkBytes(&[(2, 3), (4, 1)]),
            InflightMessages(&only(1)),
            TrailingEntries(&only(0)),
        ]);
        script.scenario.cluster.snapshot_interval = script.draw.in_range(BUSY_SNAPSHOT_INTERVALS);
    }
    script.choose_victim_and_speeds();
    // A clock may run fast only if all nodes vote from the start. Without PreVote, a fast rival would keep Raft from electing a
    // node that doesn't know of its own vote yet.
    let all_nodes_vote = script.voters.len() as u64 == script.scenario.cluster.servers();
    if all_nodes_vote && script.draw.happens(FAST_CLOCK) {
        script.speed_up_a_clock();
    }
    script.start_first_election();
    script.wait_until_settled();
    if is_busy {
        script.let_victim_miss_writes();
        return serve_until_stall_shows(script, Load::Busy);
    }
    if script.chooses_variation(MISS_CHANGE_OF_LEADER) {
        script.miss_change_of_leader();
        return serve_until_stall_shows(script, Load::Light);
    }
    if script.draw.happens(ABSENCE_OF_VICTIM) {
        script.let_victim_miss_writes();
    }
    if script.chooses_variation(LOSE_LEADER) {
        script.schedule.wait(script.heartbeat_round() * 2);
        lose_leader_for_long(script);
    } else {
        script.lasting_fault_of_leader();
    }
    serve_until_stall_shows(script, Load::Light);
}

/// A member is lost for good, and the others compact the entries that it lacks. Then an operator replaces it with a spare node.
fn replaced_member(script: &mut Script<'_>) {
    script.disable_variations();
    script.cluster_of(3, ELECTION_TIMEOUT);
    script.choose(&[Learner(Never), Spares(&only(1)), TrailingEntries(&only(0)), HeartbeatMillis(&only(30))]);
    script.choose_victim_and_speeds();
    script.choose(&[SurvivingQuorum(Never)]);
    script.start_first_election();
    script.wait_until_settled();
    script.schedule.impair(Impairment::Down(script.victim));
    script.commit_writes(1..=3);
    script.schedule.act(Action::TakeSnapshot(Target::All));
    script.wait_one_of(&[script.heartbeat_round(), script.timeouts(3)]);
    let lost = Target::Node(script.victim);
    let last_node = script.scenario.cluster.servers();
    let spare = Target::Node(last_node);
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
    script.disable_variations();
    script.cluster_of(3, ELECTION_TIMEOUT);
    // Without these, lost heartbeats would depose the leader.
    script.choose(&[PreVote(Always), CheckQuorum(Always), HeartbeatMillis(&only(30))]);
    script.choose(&[ChunkBytes(&[(2, 1), (4, 2), (65_536, 1)]), TrailingEntries(&only(0))]);
    script.choose_victim_and_speeds();
    let leader = script.leader;
    let victim = script.victim;
    let loss = Some(Ppm::new(script.draw.of(LOSS_PPM)));
    let lossy = |from, to| Link { from, to, loss, latency: None, duplicate: None };
    script.scenario.network.links = vec![lossy(leader, victim)];
    if script.draw.happens(LOSS_IN_BOTH_DIRECTIONS) {
        script.scenario.network.links.push(lossy(victim, leader));
    }
    script.start_first_election();
    script.wait_until_settled();
    script.let_victim_miss_writes();
    if script.draw.happens(CATCH_UP_FROM_SNAPSHOT) {
        script.schedule.act(Action::TakeSnapshot(Target::Node(leader)));
    }
    let has_small_chunks = script.scenario.cluster.max_chunk_bytes < SMALL_CHUNK_BYTES;
    let timeouts_to_catch_up =
        if has_small_chunks { CATCH_UP_TIMEOUTS_WITH_SMALL_CHUNKS } else { CATCH_UP_TIMEOUTS };
    script.schedule.wait(script.time_to_detect_stall_plus_timeouts(timeouts_to_catch_up));
}
