//! Seaworthy's Raft, with only its answers, applied entries and members in view. It shows what the search finds in a system
//! that hides its terms, votes and logs, where a mistake must go all the way to a wrong answer or a lost entry.

use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::Record;
use seaworthy_core::injected_bug::InjectedBugs;
use seaworthy_core::message::Message;
use seaworthy_core::raft::{self, Raft};
use seaworthy_sim::bug_catalogue::{self, InjectedBug};
use seaworthy_sim::observation::View;
use seaworthy_sim::prelude::*;
use seaworthy_sim::replica::InitialState;
use std::sync::Arc;

/// The names of its bugs in the catalogue. A sweep soon finds the first three.
const MISTAKES: [&str; 12] = [
    "learner_confirms_read",
    "truncates_always",
    "half_elects_and_commits",
    "campaign_not_gated",
    "late_write_confirms_replacement",
    "lease_grant_forgotten_at_restart",
    "lease_grant_forgotten_at_term",
    "lease_from_receipt",
    "stale_timeout_now_obeyed",
    "change_before_own_commit",
    "majority_of_union",
    "joint_dropped_at_restart",
];

/// One node.
pub struct OpaqueRaft(Raft<Store, InjectedBugs>);

impl Replica for OpaqueRaft {
    const SYSTEM: &'static str = "opaque raft";
    const CAPABILITIES: Capabilities = Capabilities {
        features: &[
            Feature::MinorityDown,
            Feature::PreVote,
            Feature::CheckQuorum,
            Feature::Learners,
            Feature::MembershipChanges,
            Feature::LeadershipTransfer,
            Feature::Leases,
        ],
        ..Capabilities::BASIC
    };

    type Application = Store;
    type Message = Message;
    type Write = Record;
    type DurableState = DurableState;

    fn declared_bugs() -> Vec<InjectedBug> {
        let bugs = MISTAKES.into_iter().filter_map(bug_catalogue::find);
        bugs.map(|bug| InjectedBug { bugs: bug.bugs, ..InjectedBug::named(bug.name) }).collect()
    }

    fn founding_disk(initial: &InitialState) -> DurableState {
        raft::founding_disk::<Store>(initial.membership.clone(), initial.limits)
    }

    fn boot(boot: &Boot<'_>, now: Instant, durable: &DurableState, _: &mut Effects<Self>) -> Self {
        Self(Raft::with_bugs(boot.config.clone(), durable, now, boot.bugs).expect("the disk is intact"))
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        let input = match input {
            Input::Timeout => Input::Timeout,
            Input::Message(message) => Input::Message(message),
            Input::Request { token, request, mode } => Input::Request { token, request, mode },
            Input::Persisted { seq } => Input::Persisted { seq },
            Input::Campaign => Input::Campaign,
            Input::Instruct { token, instruction } => Input::Instruct { token, instruction },
            Input::WorkFinished(_) => return,
        };
        let mut out = raft::Effects::default();
        self.0.step(now, input, &mut out);
        // A new member gets the founding state as a snapshot. The work on it takes no time here.
        while let Some(work) = out.background_work.pop() {
            let Some(mut finished) = work.run(|| true) else { continue };
            if let Some((_, state)) = finished.snapshot_file() {
                let state = Arc::new(state.clone());
                finished.stored(state);
            }
            self.0.step(now, Input::WorkFinished(finished), &mut out);
        }
        effects.writes.extend(out.writes.into_iter().map(|write| (write.seq, write.record)));
        effects.sends.extend(out.sends.into_iter().map(|send| (send.after, send.message.to, send.message)));
        effects.replies.extend(out.replies.into_iter().map(|reply| (reply.token, reply.result)));
        effects.applied.append(&mut out.applied);
    }

    fn deadline(&self) -> Instant {
        self.0.deadline()
    }

    /// An operator must know the members in order to change them.
    fn view(&self, view: &mut View) {
        view.membership = Arc::clone(self.0.node().shared_membership());
        view.membership_index = self.0.view().membership_index;
    }

    fn persist(durable: &mut DurableState, write: Record) {
        durable.persist(write);
    }
}
