//! Former names of methods and variants. A variant without data is a constant, which also works as a pattern. One with
//! data is a function, which does not.
#![allow(deprecated, reason = "some lead to items that are deprecated themselves")]
#![allow(non_snake_case, non_upper_case_globals, reason = "they stand for variants")]

use crate::base::fault::frozen::{Fault, FaultKind};
use crate::base::history::Completion;
use crate::base::randomness::{Randomness, Stream};
use crate::base::time::Time;
use crate::checking::linearizability::Checker;
use crate::checking::{Checkers, Visibility};
use crate::engine::event_queue::Queue;
use crate::engine::host::storage::Disk;
use crate::engine::network::rule::Rules;
use crate::engine::network::{LossCause, Network, Owner};
use crate::engine::report::RunReport;
use crate::engine::trace::{Record, Recording};
use crate::engine::world::World;
use crate::engine::world::frozen::Stop;
use crate::interface::replica::{MessageFacts, Replica};
use crate::scenarios::model::frozen::{Action, Scenario};
use crate::scenarios::model::{Predicate, ReadModeName, Verdict};
use crate::scenarios::scalar::Target;
use seaworthy_core::raft::ReadMode;

#[doc(hidden)]
impl Randomness {
    #[deprecated = "use `from_bytes`"]
    pub fn bytes(bytes: &[u8]) -> Self {
        Self::from_bytes(bytes)
    }

    #[deprecated = "use `from_bytes`"]
    pub fn tape(draws: Vec<u64>) -> Self {
        Self::from_draws(draws)
    }

    #[deprecated = "use `seeded`"]
    pub fn recorded(&self) -> Option<&[u64]> {
        self.recorded_draws()
    }
}

#[doc(hidden)]
impl<E> Queue<E> {
    #[deprecated = "use `next_event_at`"]
    pub fn next_at(&self) -> Option<Time> {
        self.next_event_at()
    }
}

#[doc(hidden)]
impl<R: Replica> World<'_, R> {
    #[deprecated = "use `with_visibility`"]
    pub fn seeing(self, visibility: Visibility) -> Self {
        self.with_visibility(visibility)
    }

    #[deprecated = "use `next_event_at`"]
    pub fn next_at(&self) -> Time {
        self.next_event_at()
    }

    #[deprecated = "use `into_report`"]
    pub fn conclude(self, stop: Stop) -> (RunReport, Recording) {
        self.into_report(stop)
    }

    #[deprecated = "use `apply_action_at`"]
    pub fn intervene(&mut self, at: Time, action: &Action) -> Result<(), Stop> {
        self.apply_action_at(at, action)
    }
}

#[doc(hidden)]
impl<R: Replica> Disk<R> {
    #[deprecated = "use `corrupt`"]
    pub fn rot(&mut self, random: &mut Randomness, stream: Stream) -> bool {
        self.corrupt(random, stream)
    }

    #[deprecated = "use `draw_surviving_writes`"]
    pub fn keeps(&self, random: &mut Randomness, stream: Stream) -> usize {
        self.draw_surviving_writes(random, stream)
    }
}

#[doc(hidden)]
impl Network {
    #[deprecated = "use `end_faults`"]
    pub fn calm(&mut self, scenario: &Scenario) {
        self.end_faults(scenario);
    }
}

#[doc(hidden)]
impl Rules {
    #[deprecated = "use `decide`"]
    pub fn judge(&mut self, now: Time, message: &MessageFacts) -> Option<Verdict> {
        self.decide(now, message)
    }
}

#[doc(hidden)]
impl Checkers {
    #[deprecated = "use `with_visibility`"]
    pub fn seeing(self, visibility: Visibility) -> Self {
        self.with_visibility(visibility)
    }

    #[deprecated = "use `has_converged`"]
    pub fn is_settled(&self) -> bool {
        self.has_converged()
    }

    #[deprecated = "use `missing_for_convergence`"]
    pub fn unsettled(&self) -> Option<String> {
        self.missing_for_convergence()
    }
}

#[doc(hidden)]
impl Checker {
    #[deprecated = "use `with_past_states`"]
    pub fn remembering(self) -> Self {
        self.with_past_states()
    }
}

#[doc(hidden)]
impl Record {
    #[deprecated = "use `is_fingerprint_only`"]
    pub fn is_silent(&self) -> bool {
        self.is_fingerprint_only()
    }
}

#[doc(hidden)]
impl ReadModeName {
    #[deprecated = "use `non_default`"]
    pub fn said(mode: ReadMode) -> Option<Self> {
        Self::non_default(mode)
    }
}

#[doc(hidden)]
impl Action {
    #[deprecated = "use `map_targets`"]
    pub fn aimed(&self, aim: &mut dyn FnMut(Target) -> Vec<Target>) -> Vec<Self> {
        self.map_targets(aim)
    }

    #[deprecated = "use `CorruptDisk`"]
    pub fn Rot(target: Target) -> Self {
        Self::CorruptDisk(target)
    }
}

#[doc(hidden)]
impl Predicate {
    #[deprecated = "use `Converged`"]
    pub fn Level(converged: bool) -> Self {
        Self::Converged(converged)
    }
}

#[doc(hidden)]
impl Fault {
    #[deprecated = "use `RivalCampaign`"]
    pub const Ambush: Self = Self::RivalCampaign;

    #[deprecated = "use `CorruptDisk`"]
    pub const Rot: Self = Self::CorruptDisk;
}

#[doc(hidden)]
impl FaultKind {
    #[deprecated = "use `CorruptDisk`"]
    pub const Rot: Self = Self::CorruptDisk;
}

#[doc(hidden)]
impl<R> Completion<R> {
    #[deprecated = "use `Failed`"]
    pub const Fail: Self = Self::Failed;

    #[deprecated = "use `Unknown`"]
    pub const Info: Self = Self::Unknown;
}

#[doc(hidden)]
impl Owner {
    #[deprecated = "use `RecoveryCheck`"]
    pub const Drill: Self = Self::RecoveryCheck;
}

#[doc(hidden)]
impl LossCause {
    #[deprecated = "use `Random`"]
    pub const Luck: Self = Self::Random;
}
