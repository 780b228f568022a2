//! Endings that last until a stalled cluster or node is detected.

use super::language::draw::Odds::{self, OneIn};
use super::language::schedule::Impairment;
use super::language::script::{SETTLE_TIME, Script};
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::scenarios::model::{CommandName, Distribution, ReadModeName, Workload};

const PATIENT_CLIENTS: Odds = OneIn(3);

/// How much the clients ask of the cluster during an ending.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Load {
    Light,
    /// One client writes many keys without long pauses.
    Busy,
}

/// The last entry of the leader reaches only the victim, so the next election depends on it. Then the leader is lost.
pub(super) fn lose_leader_for_long(script: &mut Script<'_>) {
    script.let_leader_reach_only(script.victim);
    script.write_at_leader();
    script.schedule.wait(SETTLE_TIME);
    script.release_all_impairments();
    if 2 < script.voters.len() && script.system.has(Feature::MinorityDown) {
        script.schedule.impair(Impairment::Down(script.leader));
    }
}

/// Clients keep asking for so long that a stalled cluster or node is detected.
pub(super) fn serve_until_stall_shows(script: &mut Script<'_>, load: Load) {
    let is_busy = load == Load::Busy;
    let pause = if is_busy { SETTLE_TIME } else { script.timeouts(2) };
    script.scenario.workload = Some(Workload {
        clients: if is_busy { 1 } else { 2 },
        keys: if is_busy { 8 } else { 1 },
        think_time: Distribution::Uniform { min: pause / 2, max: pause },
        attempt_timeout: script.timeouts(1),
        commands: tree_of([(CommandName::Set, if is_busy { 8 } else { 1 }), (CommandName::Get, 1)]),
        reads: tree_of([(ReadModeName::Leader, 1), (ReadModeName::Follower, 3)]),
        start: script.schedule.now,
        ..Workload::default()
    });
    script.schedule.wait(script.time_to_detect_stall_plus_timeouts(3));
    // Other systems than Raft may get a second wait. If no node shows that it leads, the checkers demand replies only after a long
    // time without faults.
    if !script.system.shows_raft_state() && script.chooses_variation(PATIENT_CLIENTS) {
        script.make_clients_patient();
        script.schedule.wait(script.time_to_detect_stall());
    }
}
