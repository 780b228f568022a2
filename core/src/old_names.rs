//! Aliases for the names in release 6d33db6, so that programs written against it still compile.
//!
//! Five more aliases are defined at the end of the modules whose paths they need, because defining them here would
//! create an import cycle: `message::Chunk`, `quorum::Joint`, `kv::Kind`, `kv::{DecodeError, Problem}` and
//! `state_machine::Applied`.
//!
//! Enums, traits and unit structs are re-exported without a deprecation warning, because a type alias can't fully
//! replace them.

#![allow(missing_docs, non_upper_case_globals)]

use crate::Node;
use crate::config::{Config, StartError};
use crate::durable_state::DurableState;
use crate::injected_bug::{Bug, Bugs};
use crate::log::Log;
use crate::membership::{Change, ChangeError, Membership};
use crate::node::Progress;
use crate::quorum::{JointMajority, Majority};
use crate::types::{EntryId, Instant, LogIndex, NodeId};

#[doc(hidden)]
pub mod durable {
    pub use crate::durable_state::DurableStateError as DurableError;

    #[deprecated = "use `durable_state::DurableState`"]
    pub type Durable = crate::durable_state::DurableState;
}

#[doc(hidden)]
pub mod view {
    pub use crate::role::Role;

    #[deprecated = "use `config::Usage`"]
    pub type Usage = crate::config::Usage;
    #[deprecated = "use `node::Progress`"]
    pub type Progress = crate::node::Progress;
    #[deprecated = "use `node::View`"]
    pub type View<'a> = crate::node::View<'a>;
}

#[doc(hidden)]
pub mod storage {
    use crate::injected_bug::NoBugs;
    use crate::journal;
    pub use crate::journal::{DiskOperation as Operation, File, RecoveryError};

    #[deprecated = "use `journal::Identity`"]
    pub type Identity = journal::Identity;
    #[deprecated = "use `journal::JournalConfig`"]
    pub type Geometry = journal::JournalConfig;
    #[deprecated = "use `journal::PaddedBytes`"]
    pub type Padded = journal::PaddedBytes;
    #[deprecated = "use `journal::Journal`"]
    pub type Journal<F = NoBugs> = journal::Journal<F>;
    #[deprecated = "use `journal::Recovery`"]
    pub type Recovery<F = NoBugs> = journal::Recovery<F>;
    #[deprecated = "use `journal::RecoveryReport`"]
    pub type Report = journal::RecoveryReport;
    #[deprecated = "use `journal::TornTail`"]
    pub type Torn = journal::TornTail;
}

/// Without `Member`: its drivers know no background work, so that with an alias of `Raft` they would compile, and never
/// finish a snapshot.
#[doc(hidden)]
pub mod member {
    use crate::durable_state::DurableState;
    use crate::kv::{Limits, Store};
    use crate::membership::Membership;
    use crate::raft;
    pub use crate::raft::{Instruction, ReadMode, Refusal};

    #[deprecated = "use `raft::Input`"]
    pub type Input = raft::Input;
    #[deprecated = "use `raft::Effects`"]
    pub type Effects = raft::Effects;
    #[deprecated = "use `raft::Reply`"]
    pub type Reply = raft::Reply;
    #[deprecated = "use `raft::AppliedEntry`"]
    pub type AppliedEntry = raft::AppliedEntry;

    #[deprecated = "use `raft::founding_disk::<Store>`"]
    pub fn founding_disk(membership: Membership, limits: Limits) -> DurableState {
        raft::founding_disk::<Store>(membership, limits)
    }
}

#[doc(hidden)]
pub mod flaw {
    pub use crate::injected_bug::{Bug as Flaw, Bugs as Flaws, NoBugs as Sound};

    #[deprecated = "use `injected_bug::InjectedBugs`"]
    pub type Planted = crate::injected_bug::InjectedBugs;
}

#[doc(hidden)]
impl Bug {
    #[deprecated = "use `VoteForgottenAtRestart`"]
    pub const AmnesiaAtRestart: Self = Self::VoteForgottenAtRestart;
    #[deprecated = "use `LostAcknowledgementIgnored`"]
    pub const BrokenPromiseForgiven: Self = Self::LostAcknowledgementIgnored;
    #[deprecated = "use `ForwardedReadsShareId`"]
    pub const QuestionsShareName: Self = Self::ForwardedReadsShareId;
    #[deprecated = "use `LeaseOutlastsGrant`"]
    pub const LeaseOutlastsPromise: Self = Self::LeaseOutlastsGrant;
    #[deprecated = "use `LeaseWithoutGrant`"]
    pub const LeaseWithoutPromise: Self = Self::LeaseWithoutGrant;
    #[deprecated = "use `LeaseGrantForgottenAtRestart`"]
    pub const PromiseForgottenAtRestart: Self = Self::LeaseGrantForgottenAtRestart;
    #[deprecated = "use `LeaseGrantForgottenAtTerm`"]
    pub const PromiseForgottenAtTerm: Self = Self::LeaseGrantForgottenAtTerm;
    #[deprecated = "use `TransferToLaggingVoter`"]
    pub const TransferToLaggard: Self = Self::TransferToLaggingVoter;
    #[deprecated = "use `TransferUsesPreVote`"]
    pub const TransferAsksFirst: Self = Self::TransferUsesPreVote;
    #[deprecated = "use `WipedNodeAccepted`"]
    pub const WipedNodeWelcome: Self = Self::WipedNodeAccepted;
}

#[doc(hidden)]
impl Log {
    #[deprecated = "use `continue_from_snapshot`"]
    pub fn follow(&mut self, last: EntryId, compacted: LogIndex) {
        self.continue_from_snapshot(last, compacted);
    }

    #[deprecated = "use `last_possible_match`"]
    pub fn backtrack(&self, bound: EntryId) -> Option<EntryId> {
        self.last_possible_match(bound)
    }
}

#[doc(hidden)]
impl Majority {
    #[deprecated = "use `reached_by_quorum`"]
    pub fn agreed(&self, reached: impl Fn(NodeId) -> u64) -> u64 {
        self.reached_by_quorum(reached)
    }
}

#[doc(hidden)]
impl JointMajority {
    #[deprecated = "use `reached_by_quorum`"]
    pub fn agreed(&self, reached: impl Fn(NodeId) -> u64) -> u64 {
        self.reached_by_quorum(reached)
    }
}

#[doc(hidden)]
impl Membership {
    #[deprecated = "use `simple_change`"]
    pub fn simple(&self, changes: &[Change]) -> Result<Self, ChangeError> {
        self.simple_change(changes)
    }
}

#[doc(hidden)]
impl<B: Bugs> Node<B> {
    #[deprecated = "use `with_bugs`"]
    pub fn with_flaws(
        config: Config,
        durable: &DurableState,
        now: Instant,
        bugs: B,
    ) -> Result<Self, StartError> {
        Self::with_bugs(config, durable, now, bugs)
    }
}

#[doc(hidden)]
impl Progress {
    #[deprecated = "use `has_lost_state`"]
    pub fn is_amnesiac(&self) -> bool {
        self.has_lost_state()
    }
}
