//! The leader's timer: heartbeats, and the check that a quorum still answers (CheckQuorum, thesis §6.2).

use super::Node;
use super::progress::Progress;
use super::role_state::State;
use crate::effect::Effects;
use crate::injected_bug::Bugs;
use crate::mark::Mark;
use crate::types::Instant;

impl<B: Bugs> Node<B> {
    /// The leader's timer: a heartbeat is due, the quorum must be checked, or a transfer of the leadership has taken
    /// too long.
    pub(super) fn on_leader_timeout(&mut self, now: Instant, effects: &mut Effects) {
        if self.config.check_quorum && !self.still_has_quorum(now) {
            self.marks.note::<B>(Mark::QuorumLost);
            self.step_down(now, effects);
            return;
        }
        self.expire_transfer(now, effects);
        let State::Leader(leadership) = &mut self.state else { return };
        if leadership.heartbeat_at <= now {
            self.remind_of_transfer(effects);
            let State::Leader(leadership) = &mut self.state else { return };
            // The messages of the last round may be lost. A new round instead of a mere heartbeat is needed for reads
            // that arrived since, for a lease, which ends when rounds end, and for a doubtful reply or the question how much
            // of a snapshot has arrived: an answer to a new round cannot be late.
            let reads_wait = leadership.reads.back().is_some_and(|read| leadership.round < read.round);
            let in_doubt = core::mem::take(&mut leadership.in_doubt);
            let sends_snapshot = leadership.followers.iter().any(Progress::is_receiving_snapshot);
            if reads_wait || in_doubt || sends_snapshot || self.config.lease_drift_ppm.is_some() {
                self.begin_round(now, effects);
            } else {
                self.broadcast(now, effects);
            }
        }
    }

    /// Whether a quorum has answered within the longest election timeout. Sets when to check again.
    fn still_has_quorum(&mut self, now: Instant) -> bool {
        let me = self.config.id;
        let limit = self.config.election_timeout_max;
        let State::Leader(leadership) = &self.state else { return false };
        if now < leadership.quorum_check_at {
            return true;
        }
        let contact = |voter| leadership.value_of(voter, me, now.0, |follower| follower.contact.0);
        let heard = Instant(self.voters().reached_by_quorum(contact));
        let State::Leader(leadership) = &mut self.state else { return false };
        leadership.quorum_check_at = heard + limit;
        now < leadership.quorum_check_at
    }
}
