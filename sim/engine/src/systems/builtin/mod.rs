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

/// Runs a scenario on this Raft with the application `A`. Without bugs it has a world of its own type, which is
/// the fastest. With bugs, or in a test by hand, it runs like any other replica, so that one world fewer is compiled.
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

/// Without the feature `builtin` it is `#[inline]`, so that a crate which tests another system compiles no world for this one.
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
    // A test by hand inspects its nodes, so their type must not depend on the bugs.
    if scenario.injected.is_empty() && settings.driver.is_none() {
        run_world(ReplicaType::<RaftReplica<A>>::OWN, &(), specification, scenario, random, settings)
    } else {
        run_replica::<RaftReplica<A, InjectedBugs>>(&(), specification, scenario, random, settings)
    }
}
