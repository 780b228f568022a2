//! Campaigns, transfers, and the cases in which a leader must step down but the library's does not.

use super::bugs;
use super::requests::Server;
use super::runtime::{Instant, Runtime};
use super::types::{LogId, NO_NODE, Vote};
use openraft::raft::VoteRequest;
use openraft::rt::WatchReceiver;
use openraft::{Instant as _, ServerState};
use seaworthy_core::raft::Refusal;
use seaworthy_core::types::NodeId;
use seaworthy_executor::sleep;
use std::time::Duration;

impl Server {
    pub(super) async fn campaign(self) {
        let settings = self.node.state().settings.clone();
        // Skip the pre-vote without `check_quorum`, because the library always refuses one while a leader is heard.
        let uses_pre_vote = settings.pre_vote && settings.check_quorum;
        self.raft.trigger().elect(uses_pre_vote).await.ok();
    }

    /// Campaigns after a new random timeout if `vote` has elected no leader by then. The library draws a timeout only when
    /// it campaigns, so a candidate that cannot win can keep a voter with a long timeout from ever campaigning.
    pub(super) async fn campaign_unless_elected(self, vote: Vote) {
        let config = self.raft.config();
        sleep(Duration::from_millis(config.new_rand_election_timeout::<Runtime>())).await;
        let is_vote_unchanged = self.node.state().disk.vote == Some(vote);
        // Leave a node that knows of a newer log to the library, which delays it. It must: the node with that log does
        // not adopt the terms of the candidates that it refuses, and could not catch up with them.
        let newest_log = self.node.state().newest_log_seen;
        let knows_newer_log = self.node.state().disk.last() < newest_log;
        if is_vote_unchanged && !knows_newer_log {
            self.raft.trigger().elect(config.enable_pre_vote == Some(true)).await.ok();
        }
    }

    /// Steps down if the transfer takes longer than an election timeout. The library cannot abort a transfer: its
    /// leader refuses all requests until it learns of a higher term.
    pub(super) async fn transfer_leadership(&self, to: NodeId) -> Result<(), Refusal> {
        let term = self.term();
        let patience = self.node.state().settings.election_timeout_max;
        self.raft.trigger().transfer_leader(to.get()).await.ok();
        sleep(patience).await;
        if !self.leads(term) {
            return Ok(());
        }
        if !self.node.state().has_bug(bugs::TRANSFER_NEVER_EXPIRES) {
            self.step_down().await;
        }
        Err(Refusal::TransferFailed)
    }

    /// Makes a leader step down that has not heard from a quorum for two election timeouts (thesis §6.2). The library
    /// only pauses its heartbeats, while its attempts to replicate still keep the followers from an election.
    pub(super) async fn check_quorum(self) {
        let patience = 2 * self.node.state().settings.election_timeout_max;
        let mut metrics = self.raft.server_metrics();
        while metrics.wait_until(|metrics| metrics.state == ServerState::Leader).await.is_ok() {
            let term = self.term();
            let mut heard_at = Instant::now();
            while self.leads(term) && heard_at.elapsed() < patience {
                sleep(patience - heard_at.elapsed()).await;
                heard_at = self.quorum_heard_at().map_or(heard_at, |at| at.max(heard_at));
            }
            if self.leads(term) {
                self.step_down().await;
            }
        }
    }

    fn quorum_heard_at(&self) -> Option<Instant> {
        let is_sole_voter = self.raft.voter_ids().eq([*self.raft.node_id()]);
        if is_sole_voter {
            return Some(Instant::now());
        }
        self.raft.metrics().borrow().last_quorum_acked.map(|at| at.into_inner())
    }

    /// The library has no call for this. So the node votes in the next term for a candidate that does not exist.
    pub(super) async fn step_down(&self) {
        let vote = Vote::new(self.term() + 1, NO_NODE);
        let newest_log = LogId::new_term_index(self.term(), u64::MAX);
        self.raft
            .vote(VoteRequest { vote, last_log_id: Some(newest_log), leadership_transfer: true })
            .await
            .ok();
    }

    fn leads(&self, term: u64) -> bool {
        self.raft.is_leader() && self.term() == term
    }

    fn term(&self) -> u64 {
        self.raft.metrics().borrow().current_term
    }
}
