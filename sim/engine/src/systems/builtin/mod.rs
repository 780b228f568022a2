//! The Raft of `seaworthy-core` as a system under test.

pub mod raft_replica;
pub mod bug_catalogue;

use crate::base::randomness::Randomness;
use crate::engine::report::RunReport;
use crate::engine::run::{by_application, run_replica, run_world};
use crate::engine::specification::{Specification, TestedApplication};
use crate::engine::trace::Recording;
use crate::engine::world::Settings;
use crate::interface::replica::ReplicaType;
use crate::scenarios::Scenario;
use raft_replica::RaftReplica;
use seaworthy_core::injected_bug::InjectedBugs;
use seaworthy_core::kv::Store;

/// Runs a scenario on this Raft with the application `A`.
///
/// A run without bugs uses a world that is compiled for this replica, which is the fastest way. A run with bugs, or a
/// step-by-step test, takes the same path as any other replica, which saves compiling a second world.
pub fn run<A: TestedApplication>(
    specification: &Specification<A>,
    scenario: &Scenario,
    random: &mut Randomness,
    settings: Settings<'_>,
) -> (RunReport, Recording) {
    by_application(
        specification,
        (random, settings),
        |store, (random, settings)| run_with_store(store, scenario, random, settings),
        |other, (random, settings)| run_with_or_without_bugs(other, scenario, random, settings),
    )
}

/// The non-generic entry point for the key-value store. Without the feature `builtin` it is `#[inline]`, so that it is
/// only compiled if something calls it. That saves time for a crate that tests another system.
#[cfg_attr(feature = "builtin", inline(never))]
#[cfg_attr(not(feature = "builtin"), inline)]
fn run_with_store(
    specification: &Specification<Store>,
    scenario: &Scenario,
    random: &mut Randomness,
    settings: Settings<'_>,
) -> (RunReport, Recording) {
    run_with_or_without_bugs(specification, scenario, random, settings)
}

fn run_with_or_without_bugs<A: TestedApplication>(
    specification: &Specification<A>,
    scenario: &Scenario,
    random: &mut Randomness,
    settings: Settings<'_>,
) -> (RunReport, Recording) {
    // A step-by-step test inspects its nodes, so their type must not depend on the bugs.
    if scenario.injected.is_empty() && settings.driver.is_none() {
        run_world(ReplicaType::<RaftReplica<A>>::OWN, &(), specification, scenario, random, settings)
    } else {
        run_replica::<RaftReplica<A, InjectedBugs>>(&(), specification, scenario, random, settings)
    }
}
