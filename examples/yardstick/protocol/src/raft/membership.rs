//! Membership changes, one server at a time or by joint consensus (thesis §4).

use super::leadership::Progress;
use super::{Raft, State};
use crate::mistake::Mistake;
use seaworthy_sim::prelude::{NodeId, Refusal};
use seaworthy_sim::raft_state::{Change, LogIndex, Membership};
use seaworthy_sim::replica::disk_content::{Disk, Entry};
use seaworthy_sim::replica::kv_service::Consensus;

/// The last two configurations of the log.
///
/// A leader appends a configuration only after the one before it is committed. So a truncation can remove `latest`, but
/// never `previous`.
pub(super) struct Configurations {
    /// The configuration in force, whether or not it is committed.
    pub(super) latest: Configuration,
    pub(super) previous: Configuration,
}

#[derive(Clone)]
pub(super) struct Configuration {
    /// The index of its entry, or the last index of the snapshot that holds it.
    pub(super) index: LogIndex,
    pub(super) members: Membership,
}

impl Configurations {
    pub(super) fn load(log: &Disk) -> Self {
        let snapshot = log.snapshot().expect("even a new member starts with a snapshot of the empty log");
        let first = Configuration { index: snapshot.last.index, members: snapshot.membership.clone() };
        let mut configurations = Self { latest: first.clone(), previous: first };
        configurations.extend(log.entries(snapshot.last.index.next(), log.last().index.next()));
        configurations
    }

    /// Replaces a joint `previous` with the configuration before it.
    pub(super) fn skip_joint(&mut self, log: &Disk) {
        let is_in_log = log.snapshot().is_some_and(|snapshot| snapshot.last.index < self.previous.index);
        if self.previous.members.is_joint()
            && is_in_log
            && let Some(members) = log.membership_before(self.previous.index)
        {
            self.previous.members = members.clone();
        }
    }

    pub(super) fn push(&mut self, index: LogIndex, members: Membership) {
        self.previous = std::mem::replace(&mut self.latest, Configuration { index, members });
    }

    fn extend(&mut self, entries: &[Entry]) {
        for entry in entries {
            if let Some(members) = &entry.membership {
                self.push(entry.id.index, Membership::clone(members));
            }
        }
    }
}

impl Configuration {
    pub(super) fn voters(&self) -> impl Iterator<Item = NodeId> {
        self.members.nodes().filter(|node| self.has_voter(*node))
    }

    pub(super) fn has_voter(&self, node: NodeId) -> bool {
        self.members.voters.contains(node)
    }

    /// Whether the voters that agree are a majority, in both halves if the configuration is joint.
    pub(super) fn is_quorum(&self, agrees: impl Fn(NodeId) -> bool) -> bool {
        self.members.voters.reached_by_quorum(|node| agrees(node).into()) != 0
    }
}

impl Raft {
    pub(crate) fn change_membership(&mut self, changes: &[Change]) -> Result<(), Refusal> {
        if !self.is_leader() {
            return Err(self.not_leader());
        }
        let is_changing = self.commit < self.configurations.latest.index || self.members().is_joint();
        if is_changing || self.is_transferring() || !self.has_committed_in_own_term() {
            return Err(Refusal::Busy);
        }
        let members = self.members().change(changes).map_err(Refusal::Change)?;
        if members != *self.members() {
            self.append_configuration(members);
        }
        Ok(())
    }

    /// Once its configuration is committed, a leader leaves the joint phase, or steps down if it has lost its vote.
    pub(super) fn continue_membership_change(&mut self) {
        if self.commit < self.configurations.latest.index {
            return;
        }
        if let Ok(members) = self.members().leave_joint() {
            self.append_configuration(members);
        } else if !self.configurations.latest.has_voter(self.id) {
            self.send_heartbeats();
            self.step_down();
        }
    }

    fn append_configuration(&mut self, members: Membership) {
        let data = format!("{members:?}").as_str().into();
        self.append_as_leader(data, Some(members));
    }

    /// Makes the leader's followers match the latest configuration.
    pub(super) fn track_members(&mut self) {
        let keeps_transfer = self.makes(Mistake::TransferOutlivesTarget);
        let State::Leader(leadership) = &mut self.state else { return };
        let latest = &self.configurations.latest;
        let next = self.log.last().index.next();
        leadership.followers.retain(|node, _| latest.members.contains(*node));
        for node in latest.members.nodes().filter(|node| *node != self.id) {
            leadership.followers.entry(node).or_insert_with(|| Progress::new(next, self.now));
        }
        if !keeps_transfer {
            leadership.transfer.take_if(|transfer| !latest.has_voter(transfer.target));
        }
    }

    /// Updates the configurations for `entries`, which replace the follower's log from `first` on.
    pub(super) fn adopt_configurations(&mut self, first: LogIndex, entries: &[Entry]) {
        let skips_rollback = self.makes(Mistake::ReplacedConfigurationKept)
            && entries.iter().any(|entry| entry.membership.is_some());
        if first <= self.configurations.latest.index && !skips_rollback {
            self.configurations.latest = self.configurations.previous.clone();
        }
        if !self.makes(Mistake::BatchSkipsConfiguration) {
            self.configurations.extend(entries);
        } else if let Some(last) = entries.iter().rposition(|entry| entry.membership.is_some()) {
            self.configurations.extend(&entries[last..]);
        }
    }

    /// A node whose removal is not committed must still campaign, because its log may be the only one that can win
    /// (thesis §4.2.2).
    pub(super) fn may_campaign(&self) -> bool {
        if self.partial_snapshot.is_some() && self.makes(Mistake::PartialSnapshotBlocksCampaign) {
            return false;
        }
        self.may_be_in_force(|configuration| configuration.has_voter(self.id))
    }

    pub(super) fn may_be_learner(&self) -> bool {
        self.may_be_in_force(|configuration| configuration.members.learners.contains(&self.id))
    }

    /// Whether the latest configuration is such a one, or the previous one while that may still come back.
    fn may_be_in_force(&self, is_wanted: impl Fn(&Configuration) -> bool) -> bool {
        let Configurations { latest, previous } = &self.configurations;
        is_wanted(latest) || (self.commit < latest.index && is_wanted(previous))
    }

    pub(super) fn members(&self) -> &Membership {
        &self.configurations.latest.members
    }
}
