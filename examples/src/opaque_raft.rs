//! Seaworthy's Raft, with only its answers and applied entries in view. It shows what the search finds in a system that hides
//! its terms, votes and logs, where a mistake must go all the way to a wrong answer or a lost entry.

use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::Record;
use seaworthy_core::injected_bug::InjectedBugs;
use seaworthy_core::message::Message;
use seaworthy_core::raft::{self, Raft};
use seaworthy_sim::bug_catalogue::{self, InjectedBug};
use seaworthy_sim::prelude::*;
use seaworthy_sim::replica::InitialState;

/// One node.
pub struct OpaqueRaft(Raft<Store, InjectedBugs>);

impl Replica for OpaqueRaft {
    const SYSTEM: &'static str = "opaque raft";
    const CAPABILITIES: Capabilities = Capabilities {
        features: &[Feature::MinorityDown, Feature::PreVote, Feature::CheckQuorum, Feature::Learners],
        ..Capabilities::BASIC
    };

    type Application = Store;
    type Message = Message;
    type Write = Record;
    type DurableState = DurableState;

    fn declared_bugs() -> Vec<InjectedBug> {
        let names = ["learner_confirms_read", "truncates_always", "half_elects_and_commits"];
        let bugs = names.into_iter().filter_map(bug_catalogue::find);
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
            Input::Instruct { .. } | Input::WorkFinished(_) => return,
        };
        let mut out = raft::Effects::default();
        self.0.step(now, input, &mut out);
        effects.writes.extend(out.writes.into_iter().map(|write| (write.seq, write.record)));
        effects.sends.extend(out.sends.into_iter().map(|send| (send.after, send.message.to, send.message)));
        effects.replies.extend(out.replies.into_iter().map(|reply| (reply.token, reply.result)));
        effects.applied.append(&mut out.applied);
    }

    fn deadline(&self) -> Instant {
        self.0.deadline()
    }

    fn persist(durable: &mut DurableState, write: Record) {
        durable.persist(write);
    }
}
