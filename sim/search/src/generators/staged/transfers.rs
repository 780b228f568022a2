//! The plot in which a transfer of leadership meets faults.

use crate::generators::language::draw::Odds::{self, AllButOneIn, OneIn};
use crate::generators::language::draw::Weighted;
use crate::generators::language::moves::Activity;
use crate::generators::language::schedule::{Impairment, Messages};
use crate::generators::language::script::{SETTLE_TIME, Script};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;

const BEFORE_TRANSFER: Weighted<BeforeTransfer> = &[
    (BeforeTransfer::Target, 1),
    (BeforeTransfer::MessagesToTarget, 2),
    (BeforeTransfer::Replies, 2),
    (BeforeTransfer::Nothing, 2),
];
const WRITE_BEFORE_TRANSFER: Odds = OneIn(2);
/// Merging the two entries for a rival would change the scenarios of existing seeds.
const DURING_TRANSFER: Weighted<DuringTransfer> = &[
    (DuringTransfer::RivalCampaign, 1),
    (DuringTransfer::SecondTransfer, 1),
    (DuringTransfer::AnyActivity, 1),
    (DuringTransfer::Nothing, 1),
    (DuringTransfer::RivalCampaign, 1),
];
const HOLD_MESSAGES_OF_CANDIDATES: Odds = AllButOneIn(3);
const LEAD_AGAIN_AFTER_TRANSFER: Odds = OneIn(2);
const THIRD_LEADER_IN_BETWEEN: Odds = OneIn(2);
const PROBE_AFTER_LATE_MESSAGES: Odds = OneIn(2);

/// What is impaired before a transfer begins.
#[derive(Clone, Copy)]
enum BeforeTransfer {
    Target,
    MessagesToTarget,
    Replies,
    Nothing,
}

/// What happens while a transfer is under way.
#[derive(Clone, Copy)]
enum DuringTransfer {
    RivalCampaign,
    SecondTransfer,
    AnyActivity,
    Nothing,
}

impl Script<'_> {
    /// A transfer of leadership meets a slow target, a rival, or another transfer. Later the first leader may lead again.
    pub(crate) fn transfer_under_faults(&mut self) {
        let old = self.leader;
        match self.draw.of(BEFORE_TRANSFER) {
            BeforeTransfer::Target => self.impair_victim(),
            BeforeTransfer::MessagesToTarget => {
                let messages = Messages { within: Some(SETTLE_TIME), ..Messages::of_link(old, self.victim) };
                self.delay_messages(messages, self.victim);
            }
            BeforeTransfer::Replies => self.impair_replies(),
            BeforeTransfer::Nothing => {}
        }
        if self.draw.happens(WRITE_BEFORE_TRANSFER) {
            self.write_at_leader();
            self.wait_up_to_hops(5);
        }
        self.perform(Activity::Transfer);
        match self.draw.of(DURING_TRANSFER) {
            DuringTransfer::RivalCampaign => {
                let rival = self.any_bystander();
                self.schedule.act(Action::Campaign(Target::Node(rival)));
                if self.draw.happens(HOLD_MESSAGES_OF_CANDIDATES) {
                    // The old leader hears the candidates only when their election is over.
                    for candidate in [rival, self.victim] {
                        self.schedule.impair(Impairment::Hold(Messages::of_link(candidate, old)));
                    }
                    self.schedule.wait(self.heartbeat_round());
                    self.schedule.release_messages();
                }
            }
            DuringTransfer::SecondTransfer => {
                self.wait_one_of(&[SETTLE_TIME, self.timeouts(1) + SETTLE_TIME]);
                self.perform(Activity::Transfer);
            }
            DuringTransfer::AnyActivity => {
                self.wait_up_to_hops(2);
                self.random_activities(1..=1);
            }
            DuringTransfer::Nothing => {}
        }
        self.wait_one_of(&[Span::ZERO, SETTLE_TIME, self.timeouts(2)]);
        if self.draw.happens(LEAD_AGAIN_AFTER_TRANSFER) {
            if self.draw.happens(THIRD_LEADER_IN_BETWEEN) {
                let next = self.any_bystander();
                self.change_leader(next);
            }
            self.schedule.release_all_but_messages();
            self.wait_one_of(&[SETTLE_TIME, self.heartbeat_round()]);
            self.elect(old);
            self.schedule.wait(SETTLE_TIME);
            self.schedule.release_messages();
            if self.draw.happens(PROBE_AFTER_LATE_MESSAGES) {
                self.schedule.impair(Impairment::Drop(Messages::to(old)));
                self.schedule.wait_for_released();
                self.assume_leader_is(self.victim);
                self.probe_for_stale_reads(old);
            }
        }
    }
}
