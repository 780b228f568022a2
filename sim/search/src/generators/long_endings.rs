//! Endings that last until a cluster or a node which stands still is noticed.

use super::language::schedule::Impairment;
use super::language::script::{ROUNDS, Script};
use crate::base::capabilities::Feature;
use crate::base::shared_sort::tree_of;
use crate::base::time::Span;
use crate::scenarios::model::{CommandName, Distribution, ReadModeName, Workload};

/// The last entry of the leader reaches only the victim, so the next election depends on it. Then the leader is lost.
pub(super) fn lose_leader_for_long(script: &mut Script<'_>) {
    script.reach_only(script.victim);
    script.write();
    script.schedule.wait(ROUNDS);
    script.release(100);
    if 2 < script.voters.len() && script.system.has(Feature::MinorityDown) {
        script.schedule.impair(&[Impairment::Down(script.leader)]);
    }
}

/// Clients keep asking for so long that a cluster or a node which stands still is noticed.
pub(super) fn serve_until_noticed(script: &mut Script<'_>, is_busy: bool) {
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
    // Where no node shows that it leads, only a cluster that has long been calm owes replies.
    if !script.system.shows_raft_state() && script.varies(3) {
        script.make_clients_patient();
        script.schedule.wait(script.time_to_notice(0));
    }
}
