//! The names of the release 6d33db6 stand for today's items.

#![allow(deprecated)]

use seaworthy_core::config::Config;
use seaworthy_core::durable::{Durable, DurableError};
use seaworthy_core::flaw::{Flaw, Flaws, Planted, Sound};
use seaworthy_core::injected_bug::Bug;
use seaworthy_core::kv::Limits;
use seaworthy_core::log::Log;
use seaworthy_core::membership::{Change, Membership};
use seaworthy_core::message::{Entry, Payload};
use seaworthy_core::quorum::{Joint, Majority};
use seaworthy_core::types::{EntryId, Instant, LogIndex, NodeId};
use seaworthy_core::{
    Node, Raft, config, durable_state, encoding, journal, kv, member, message, node, raft, state_machine,
    storage, view,
};
use std::any::TypeId;

const NODES: [NodeId; 3] = [NodeId::new(1), NodeId::new(2), NodeId::new(3)];

#[test]
fn old_names_of_types_are_the_same_types() {
    macro_rules! assert_same {
        ($($old:ty = $new:ty;)*) => {
            $(assert_eq!(TypeId::of::<$old>(), TypeId::of::<$new>(), stringify!($old));)*
        };
    }
    assert_same! {
        Durable = durable_state::DurableState;
        DurableError = durable_state::DurableStateError;
        message::Chunk = message::SnapshotChunk;
        view::Role = seaworthy_core::role::Role;
        view::View<'static> = node::View<'static>;
        view::Usage = config::Usage;
        view::Progress = node::Progress;
        kv::Kind = kv::ValueType;
        kv::DecodeError = encoding::DecodeError;
        kv::Problem = encoding::Problem;
        state_machine::Applied<kv::Answer> = kv::state_machine::ApplyResult;
        storage::Identity = journal::Identity;
        storage::Geometry = journal::JournalConfig;
        storage::RecoveryError = journal::RecoveryError;
        storage::File = journal::File;
        storage::Operation = journal::DiskOperation;
        storage::Padded = journal::PaddedBytes;
        storage::Journal = journal::Journal;
        storage::Recovery<Planted> = journal::Recovery<Planted>;
        storage::Report = journal::RecoveryReport;
        storage::Torn = journal::TornTail;
        member::Input = raft::Input;
        member::Instruction = raft::Instruction;
        member::Effects = raft::Effects;
        member::Reply = raft::Reply;
        member::AppliedEntry = raft::AppliedEntry;
        member::ReadMode = raft::ReadMode;
        member::Refusal = raft::Refusal;
    }
}

#[test]
fn old_names_of_bugs_select_the_same_bugs() {
    for (old, new) in [
        (Flaw::AmnesiaAtRestart, Bug::VoteForgottenAtRestart),
        (Flaw::BrokenPromiseForgiven, Bug::LostAcknowledgementIgnored),
        (Flaw::QuestionsShareName, Bug::ForwardedReadsShareId),
        (Flaw::LeaseOutlastsPromise, Bug::LeaseOutlastsGrant),
        (Flaw::LeaseWithoutPromise, Bug::LeaseWithoutGrant),
        (Flaw::PromiseForgottenAtRestart, Bug::LeaseGrantForgottenAtRestart),
        (Flaw::PromiseForgottenAtTerm, Bug::LeaseGrantForgottenAtTerm),
        (Flaw::TransferToLaggard, Bug::TransferToLaggingVoter),
        (Flaw::TransferAsksFirst, Bug::TransferUsesPreVote),
        (Flaw::WipedNodeWelcome, Bug::WipedNodeAccepted),
    ] {
        assert!(Planted::new([old]).has(new) && !Sound.has(new), "{new:?}");
    }
}

#[test]
fn a_node_starts_with_flaws_from_the_old_founding_disk() {
    let mut disk = member::founding_disk(Membership::new(NODES), Limits::default());
    disk.hard_state.term.0 = 1;
    disk.hard_state.vote = Some(NODES[1]);
    let vote = |flaws| {
        let node = Node::with_flaws(Config::new(NODES[0], 0), &disk, Instant(0), flaws);
        node.expect("the disk is valid").view().vote
    };
    assert_eq!(vote(Planted::default()), Some(NODES[1]));
    assert_eq!(vote(Planted::new([Flaw::AmnesiaAtRestart])), None);
}

#[test]
fn a_new_learner_is_not_amnesiac() {
    let membership = Membership::new([NODES[0]]).simple(&[Change::AddLearner(NODES[1])]);
    let disk = member::founding_disk(membership.expect("one change is simple"), Limits::default());
    let mut raft = Raft::new(Config::new(NODES[0], 0), &disk, Instant(0)).expect("the disk is valid");
    let mut inputs = vec![member::Input::Campaign];
    while let Some(input) = inputs.pop() {
        let mut effects = member::Effects::default();
        raft.step(Instant(0), input, &mut effects);
        inputs.extend(effects.writes.last().map(|write| member::Input::Persisted { seq: write.seq }));
    }
    assert_eq!(Vec::from_iter(raft.view().followers.iter().map(view::Progress::is_amnesiac)), [false]);
}

#[test]
fn old_methods_of_logs_and_quorums_work() {
    let entry = |(term, index)| Entry { id: EntryId::new(term, index), payload: Payload::Noop };
    let mut log = Log::new([(1, 1), (1, 2), (3, 3)].map(entry).into());
    assert_eq!(log.backtrack(EntryId::new(2, 3)), Some(EntryId::new(1, 2)));
    log.follow(EntryId::new(1, 2), LogIndex(1));
    assert_eq!((log.base(), log.last()), (EntryId::new(1, 1), EntryId::new(3, 3)));

    let joint = Joint { incoming: Majority::new(NODES), outgoing: Majority::new([NODES[0]]) };
    assert_eq!((joint.incoming.agreed(NodeId::get), joint.agreed(NodeId::get)), (2, 1));
}
