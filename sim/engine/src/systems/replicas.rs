//! Maps the type by which a user names a system to the [`Replica`] types that run it.

use super::builtin::{self, raft_replica::RaftReplica};
use crate::base::randomness::Randomness;
use crate::engine::report::RunReport;
use crate::engine::run::run_replica;
use crate::engine::specification::{Specification, TestedApplication};
use crate::engine::trace::Recording;
use crate::engine::world::Settings;
use crate::interface::replica::Replica;
use crate::scenarios::Scenario;
use seaworthy_core::Raft;
use seaworthy_core::injected_bug::InjectedBugs;

/// A type that names a system: either [`Raft<A>`] or any [`Replica`].
///
/// The trait has to be in this crate. Anywhere else its two implementations would overlap, because the compiler must
/// assume that `Raft` could implement `Replica` one day.
pub trait Replicas: 'static {
    type Application: TestedApplication;
    type Replica: Replica<Application = Self::Application>;
    type ReplicaWithBugs: Replica<Application = Self::Application>;
    /// The names of the bugs that can be injected. It is `None` for our Raft, whose bugs are in the catalogue.
    const OWN_BUGS: Option<&'static [&'static str]>;

    fn run(
        specification: &Specification<Self::Application>,
        scenario: &Scenario,
        random: &mut Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording);
}

impl<A: TestedApplication> Replicas for Raft<A> {
    type Application = A;
    type Replica = RaftReplica<A>;
    type ReplicaWithBugs = RaftReplica<A, InjectedBugs>;
    const OWN_BUGS: Option<&'static [&'static str]> = None;

    fn run(
        specification: &Specification<Self::Application>,
        scenario: &Scenario,
        random: &mut Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording) {
        builtin::run(specification, scenario, random, settings)
    }
}

impl<R: Replica<Application: TestedApplication>> Replicas for R {
    type Application = R::Application;
    type Replica = R;
    type ReplicaWithBugs = R;
    const OWN_BUGS: Option<&'static [&'static str]> = Some(R::BUGS);

    fn run(
        specification: &Specification<Self::Application>,
        scenario: &Scenario,
        random: &mut Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording) {
        run_replica::<R>(&(), specification, scenario, random, settings)
    }
}
