//! The Raft of `seaworthy-core` as a system under test.

pub mod raft_replica;
pub mod bug_catalogue;

use crate::base::randomness::Randomness;
use crate::engine::report::RunReport;
use crate::engine::run::{Settings, run_with_or_without_bugs};
use crate::engine::specification::TestedApplication;
use crate::engine::trace::Recording;
use crate::scenarios::Scenario;
use raft_replica::RaftReplica;
use seaworthy_core::injected_bug::InjectedBugs;
use seaworthy_core::kv::Store;

/// Runs a scenario on this Raft with the key-value store.
///
/// Without the feature `builtin` it is `#[inline]`, so that a crate which tests another system compiles no world for this one.
#[cfg_attr(not(feature = "builtin"), inline)]
pub fn run(scenario: &Scenario, random: &mut Randomness, settings: Settings<'_>) -> (RunReport, Recording) {
    run_with_or_without_bugs::<RaftReplica, RaftReplica<Store, InjectedBugs>>(
        &Store::specification(),
        scenario,
        random,
        settings,
    )
}
