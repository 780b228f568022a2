//! Passes time, messages and requests to the library, and keeps it from elections that it would get wrong.

use super::{Library, RaftRs, bugs};
use raft::eraftpb::{Message, MessageType};
use seaworthy_core::quorum::VoteResult;
use seaworthy_sim::raft_library::*;

impl<L: Library> RaftRs<L> {
    /// Returns whether a timeout has elapsed. Any later ticks are then skipped, as a real timer skips them after a pause.
    pub(super) fn tick(&mut self, io: &mut Io<'_, Self>) -> bool {
        let is_timer_stopped = !self.library.leads() && !self.may_campaign();
        let has_elapsed = !is_timer_stopped && self.library.tick(self.election_timeout);
        if is_timer_stopped || has_elapsed {
            io.skip_late_ticks();
        }
        has_elapsed
    }

    /// Notes the disk's progress, deposes a leader whose disk hangs, and gives up on overdue snapshots.
    pub(super) fn watch_disk_and_snapshots(&mut self, io: &Io<'_, Self>) {
        let now = io.now();
        let is_disk_idle = self.persisting.is_empty() && self.commit_of_change.write <= self.durable;
        if is_disk_idle || self.durable < io.durable() {
            self.disk_worked_at = now;
        }
        self.durable = io.durable();
        // A leader whose disk hangs must step down. The library applies only entries that its own disk has, but its
        // heartbeats keep the others from an election.
        let disk_hangs = self.disk_worked_at + 2 * self.settings.election_timeout_max <= now;
        if disk_hangs && self.library.leads() && !self.has_bug(bugs::LEADS_ON_HANGING_DISK) {
            self.library.set_role(Role::Follower);
        }
        // Without a report the library never sends a lost snapshot again.
        let patience = self.settings.election_timeout_max;
        for (to, _) in self.sent_snapshots.extract_if(.., |_, sent| *sent + patience <= now) {
            self.library.report_lost_snapshot(to);
        }
    }

    pub(super) fn on_event(&mut self, event: Event<Message>, io: &mut Io<'_, Self>) {
        match event {
            Event::Message { message, .. } => self.on_message(message, io),
            Event::Propose { id, data } => {
                if self.library.propose(&data).is_none() {
                    io.refuse(id);
                }
            }
            Event::Read { id, .. } => self.library.read_index(id),
            Event::ChangeMembers { changes, .. } if !self.library.has_pending_change() => {
                self.library.propose_changes(&changes);
            }
            Event::Transfer(to) => self.library.transfer_leadership(to),
            Event::StepDown => self.library.set_role(Role::Follower),
            // The library checks whether a node is a voter after an election timeout, but not in `campaign`.
            Event::Campaign
                if self.may_campaign() && (self.is_voter() || self.has_bug(bugs::LEARNER_CAMPAIGNS)) =>
            {
                self.library.campaign();
            }
            _ => {}
        }
    }

    fn on_message(&mut self, mut message: Message, io: &mut Io<'_, Self>) {
        match message.msg_type {
            MessageType::MsgTimeoutNow if !self.may_campaign() => return,
            // Drop a duplicate of a forwarded read. The library would take a late answer to the first heartbeat with
            // this context for one to the second.
            MessageType::MsgReadIndex
                if self.library.leads() && !self.has_bug(bugs::REPEATS_FORWARDED_READ) =>
            {
                let is_new = self.forwarded_reads.insert(message.entries[0].data.to_vec());
                if !is_new {
                    return;
                }
            }
            // Hide the context in a learner's answer, which version 0.4 would count towards the quorum of a read.
            MessageType::MsgHeartbeatResponse
                if L::BUGS.contains(&bugs::LEARNER_CONFIRMS_READ)
                    && !self.has_bug(bugs::LEARNER_CONFIRMS_READ)
                    && !self.library.membership().voters.contains(NodeId::new(message.from)) =>
            {
                message.clear_context();
            }
            MessageType::MsgRequestVote if !self.has_bug(bugs::IGNORES_STALE_CANDIDATE) => {
                self.help_stale_candidate(&message, io);
            }
            _ => {}
        }
        self.library.receive(message);
    }

    /// The library does not tell a candidate of an earlier term the current one (Raft Figure 2). If their configurations differ,
    /// no other message may do so either, and this node, which cannot win, may always be one term ahead.
    fn help_stale_candidate(&mut self, request: &Message, io: &mut Io<'_, Self>) {
        let term = self.library.disk().hard_state().term.0;
        let last = self.library.disk().last();
        if request.term < term {
            let refusal = Message {
                msg_type: MessageType::MsgRequestVoteResponse,
                from: request.to,
                to: request.from,
                term,
                reject: true,
                ..Message::default()
            };
            io.send(NodeId::new(request.from), refusal);
        }
        let candidate_has_newer_log = (last.term.0, last.index.0) < (request.log_term, request.index);
        if request.term <= term && candidate_has_newer_log && self.library.leader().is_none() {
            // This restarts the election timer, so that the candidate has an even chance to be first.
            self.library.set_role(Role::Follower);
        }
    }

    /// Whether the library may start an election. It would panic while a received snapshot is being written: it looks for
    /// the unapplied entries that the snapshot has replaced.
    pub(super) fn may_campaign(&self) -> bool {
        let is_installing =
            self.durable < self.snapshot_write && !self.has_bug(bugs::CAMPAIGNS_WHILE_INSTALLING);
        !is_installing && !self.is_sole_voter()
    }

    fn is_sole_voter(&self) -> bool {
        let result_of_own_vote = self.membership.voters.vote(|voter| Some(voter == self.settings.id));
        result_of_own_vote == VoteResult::Won && !self.has_bug(bugs::SOLE_VOTER_LEADS_AT_ONCE)
    }

    /// Makes an only voter a candidate, and a leader once its vote is durable. The library would do both at once, and
    /// could lead the same term again after a crash.
    pub(super) fn elect_sole_voter(&mut self, io: &mut Io<'_, Self>) {
        let is_all_durable = self.durable == io.last_write();
        if !self.library.leads() && is_all_durable && self.is_sole_voter() {
            let has_voted = self.library.role() == Role::Candidate;
            self.library.set_role(if has_voted { Role::Leader } else { Role::Candidate });
            self.drain(io);
        }
    }
}
