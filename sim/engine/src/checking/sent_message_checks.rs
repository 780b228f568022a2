//! Runs the checks when a message leaves its sender.

use super::Checkers;
use super::general::bounded_resources;
use super::raft::{durability, leader_quorum, persist_before_send, vote_once};
use crate::base::observation::{CarriedEntries, Promise};
use crate::base::property::Violation;
use seaworthy_core::types::{LogIndex, NodeId, Term};

impl Checkers {
    /// Runs the checks below for one message.
    pub(super) fn on_message(
        &mut self,
        from: NodeId,
        to: NodeId,
        term: Term,
        promise: Promise,
        entries: CarriedEntries,
    ) -> Result<(), Violation> {
        self.on_release(from, to, term, promise)?;
        if promise == Promise::Lead {
            self.on_leader_message(from, to, term, entries)?;
        }
        self.on_entries(from, to, term, entries)
    }

    /// Checks what a message promises, such as a vote or an acknowledgement.
    fn on_release(
        &mut self,
        from: NodeId,
        to: NodeId,
        term: Term,
        promise: Promise,
    ) -> Result<(), Violation> {
        match promise {
            Promise::Campaign { last } => {
                let persisted = persist_before_send::on_campaign(&self.observed, from, term, last);
                if self.observed.design.early_vote_requests {
                    // The request is not a vote yet. `leader_quorum` counts the candidate's own vote once it is durable.
                    self.if_disks_are_visible(persisted)?;
                    self.check_lost_disk(from, from, term)?;
                } else {
                    self.on_vote(from, term, from, persisted)?;
                }
            }
            Promise::Vote => {
                let persisted = persist_before_send::on_vote(&self.observed, from, to, term);
                self.on_vote(from, term, to, persisted)?;
            }
            Promise::Acknowledge { matched } => {
                let persisted = persist_before_send::on_acknowledge(&self.observed, from, to, term, matched);
                self.if_disks_are_visible(persisted)?;
                self.check_lost_disk(from, to, term)?;
                if let Some(heard) = &mut self.heard {
                    let checked = heard.acknowledgements.on_send(&self.observed, (from, term), to, matched);
                    self.if_disks_are_visible(checked)?;
                }
            }
            Promise::Lead => self.if_checked(leader_quorum::on_lead(&self.observed, from, term))?,
            Promise::Nothing => {}
        }
        Ok(())
    }

    /// A node votes for `candidate`, which may be itself. `persisted` is the verdict on whether the vote was durable first.
    fn on_vote(
        &mut self,
        voter: NodeId,
        term: Term,
        candidate: NodeId,
        persisted: Result<(), Violation>,
    ) -> Result<(), Violation> {
        self.if_checked(vote_once::on_grant(&self.observed, voter, term, candidate))?;
        self.if_disks_are_visible(persisted)?;
        self.check_lost_disk(voter, candidate, term)?;
        self.observed.record_vote(voter, term, candidate);
        Ok(())
    }

    /// A node that has lost its disk must neither vote nor acknowledge as a voter.
    #[inline]
    fn check_lost_disk(&self, from: NodeId, to: NodeId, term: Term) -> Result<(), Violation> {
        self.if_disks_are_visible(durability::on_vote_or_acknowledge(&self.observed, from, to, term))
    }

    /// A message that only a leader may send leaves its sender.
    fn on_leader_message(
        &mut self,
        from: NodeId,
        to: NodeId,
        term: Term,
        entries: CarriedEntries,
    ) -> Result<(), Violation> {
        self.observed.use_leadership(from);
        if let Some(progress) = self.progress.while_faults_last() {
            progress.catch_up.on_leader_message(self.observed.node(from), to, entries.previous);
        }
        self.if_disks_are_visible(self.appends_in_term.on_send(&self.observed, (from, term), to, entries))
    }

    /// Checks and records the entries that a message carries, if it has any.
    fn on_entries(
        &mut self,
        from: NodeId,
        to: NodeId,
        term: Term,
        entries: CarriedEntries,
    ) -> Result<(), Violation> {
        let CarriedEntries { previous, count } = entries;
        if count == 0 {
            return Ok(());
        }
        let last = LogIndex(previous.0 + u64::from(count));
        self.if_checked(bounded_resources::on_send(
            &self.observed,
            &self.limits,
            (from, term),
            previous,
            last,
        ))?;
        self.inflight_messages.send(from, to, term, previous, last);
        Ok(())
    }
}
