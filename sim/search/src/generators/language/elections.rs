//! The moves that change the leader: by a transfer, by a campaign, or behind the old leader's back.

use super::draw::Odds::{self, OneIn};
use super::draw::Weighted;
use super::schedule::{Impairment, Messages, SYNC};
use super::script::{LATENCY, SETTLE_TIME, Script};
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;

const OLD_LEADERS: Weighted<OldLeader> =
    &[(OldLeader::Healthy, 2), (OldLeader::DownOrPaused, 1), (OldLeader::Deposed, 3)];
const TRANSFER_LEADERSHIP: Odds = OneIn(2);
const SEPARATE_LEADER_WITH_VICTIM: Odds = OneIn(2);
const SEPARATE_LEADER_ALONE: Odds = OneIn(5);
const WAIT_FOR_TIMEOUTS_IN_RAFT: Odds = OneIn(8);
const WAIT_FOR_TIMEOUTS_IN_OTHERS: Odds = OneIn(3);
const RESTART_VOTERS_BEFORE_CAMPAIGN: Odds = OneIn(3);
const CAMPAIGN_TWICE: Odds = OneIn(2);

/// What happens to the old leader while another node takes over.
#[derive(Clone, Copy)]
enum OldLeader {
    Healthy,
    DownOrPaused,
    Deposed,
}

impl Script<'_> {
    /// Tries to make `next` the leader, with or without the knowledge of the old one.
    pub(crate) fn change_leader(&mut self, next: u64) {
        match self.draw.of(OLD_LEADERS) {
            _ if next == self.leader => {}
            OldLeader::Healthy => self.elect(next),
            OldLeader::DownOrPaused => {
                let old = self.leader;
                self.schedule.impair(self.draw.any_of(&[Impairment::Down(old), Impairment::Pause(old)]));
                self.wait_for_election(next);
            }
            OldLeader::Deposed => self.depose(next),
        }
    }

    /// Tries to make `next` the leader, by a transfer or a campaign.
    pub(crate) fn elect(&mut self, next: u64) {
        if self.chooses_transfer() {
            self.schedule.act(Action::TransferLeadership(Target::Node(next)));
            self.schedule.wait(LATENCY + SYNC);
        }
        self.campaign(next);
        self.assume_leader_is(next);
        self.schedule.wait(LATENCY * 5);
    }

    /// Like [`Self::elect`], but in the way that works most often, for a plot whose next moves depend on the result.
    pub(crate) fn elect_reliably(&mut self, next: u64) {
        if self.system.has(Feature::LeadershipTransfer) {
            self.schedule.act(Action::TransferLeadership(Target::Node(next)));
            self.assume_leader_is(next);
            self.schedule.wait(SETTLE_TIME);
        } else {
            self.force_election(next);
        }
    }

    /// `next` campaigns while the leader is alive. The other nodes restart first, so that they are free to vote.
    pub(crate) fn force_election(&mut self, next: u64) {
        self.restart_all_but(&[next, self.leader]);
        self.schedule.act(Action::Campaign(Target::Node(next)));
        self.assume_leader_is(next);
        self.schedule.wait(SETTLE_TIME);
    }

    /// Restarts the nodes that are not `spared`. A voter that has restarted knows no leader, so it doesn't ignore a campaign.
    pub(crate) fn restart_all_but(&mut self, spared: &[u64]) {
        for other in (1..=self.scenario.cluster.nodes).filter(|other| !spared.contains(other)) {
            self.restart(Target::Node(other));
        }
    }

    /// Tries to make `next` the leader without the old leader learning of it. The old leader may still reach the victim.
    pub(crate) fn depose(&mut self, next: u64) {
        let old = self.leader;
        let transfers = self.chooses_transfer();
        if transfers {
            self.schedule.act(Action::TransferLeadership(Target::Node(next)));
            self.schedule.wait(LATENCY + SYNC / 2);
        }
        // The victim can stay with the old leader if the others have a majority without it.
        let is_victim_dispensable = 3 < self.voters.len() || !self.voters.contains(&self.victim);
        let (partition, odds_of_partition) = if self.victim != next && is_victim_dispensable {
            (Impairment::Separate(old, self.victim), SEPARATE_LEADER_WITH_VICTIM)
        } else {
            (Impairment::isolation_of(old), SEPARATE_LEADER_ALONE)
        };
        let pause = Impairment::Pause(old);
        if self.draw.happens(odds_of_partition) {
            self.schedule.impair_with_first_supported(&[partition, pause]);
        } else {
            let deafness = Impairment::Drop(Messages::to(old));
            self.schedule.impair_with_first_supported(&[deafness, partition, pause]);
        }
        if transfers {
            self.assume_leader_is(next);
            self.schedule.wait(SETTLE_TIME);
        } else {
            self.wait_for_election(next);
        }
    }

    /// Draws whether the next change of leader begins with a transfer.
    fn chooses_transfer(&mut self) -> bool {
        self.system.has(Feature::LeadershipTransfer)
            && (self.followers_ignore_campaigns() || self.draw.happens(TRANSFER_LEADERSHIP))
    }

    /// With CheckQuorum, a follower that hears its leader ignores requests for its vote.
    pub(crate) fn followers_ignore_campaigns(&self) -> bool {
        self.scenario.cluster.uses_check_quorum(&self.system.declaration.capabilities)
    }

    /// `next` campaigns while the leader is out of reach. Sometimes a few election timeouts pass first, because a system that is
    /// not Raft may choose its leader only then.
    pub(crate) fn wait_for_election(&mut self, next: u64) {
        let odds = if self.system.shows_raft_state() {
            WAIT_FOR_TIMEOUTS_IN_RAFT
        } else {
            WAIT_FOR_TIMEOUTS_IN_OTHERS
        };
        if self.draw.happens(odds) {
            if self.leader != next {
                self.schedule.impair(Impairment::Drop(Messages::from(self.leader)));
            }
            self.wait_one_of(&[self.timeouts(1), self.timeouts(2), self.timeouts(3)]);
        }
        self.campaign(next);
        self.assume_leader_is(next);
        self.wait_one_of(&[LATENCY * 5, SETTLE_TIME]);
    }

    /// A node campaigns, often twice: its first attempt may only tell it how far behind it is.
    pub(crate) fn campaign(&mut self, node: u64) {
        if self.draw.happens(RESTART_VOTERS_BEFORE_CAMPAIGN) {
            // The candidate is spared anyway, so this spares the victim in half of the cases.
            let also_spared = self.draw.any_of(&[node, self.victim]);
            self.restart_all_but(&[node, self.leader, also_spared]);
        }
        self.schedule.act(Action::Campaign(Target::Node(node)));
        if self.draw.happens(CAMPAIGN_TWICE) {
            self.schedule.wait(LATENCY * 3);
            self.schedule.act(Action::Campaign(Target::Node(node)));
        }
    }

    /// Notes that `next` is meant to lead from here on, without adding an action. If it was the victim, the old leader takes
    /// that role.
    pub(crate) fn assume_leader_is(&mut self, next: u64) {
        if self.victim == next {
            self.victim = self.leader;
        }
        self.leader = next;
    }
}
