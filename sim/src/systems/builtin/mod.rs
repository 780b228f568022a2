//! The Raft of `seaworthy-core` as a system under test.

pub mod raft_replica;
pub mod bug_catalogue;

use crate::engine::specification::Specification;
use crate::interface::replica::InjectedBug;
use crate::scenarios::SystemDescription;
use crate::scenarios::model::HoldsFor;
use seaworthy_core::Application;

/// Completes the description of this Raft with an application.
pub(crate) fn describe<A: Application>(
    description: SystemDescription,
    specification: &Specification<A>,
) -> SystemDescription {
    // A seed of `swarm` must give this Raft the scenario that `swarm::generate` returns, which has no fault points.
    let description = SystemDescription { draws_fault_points: false, ..description };
    if !specification.has_store_commands {
        // The scenarios and properties in the catalogue are those of the store.
        let for_any_application = |bug: &InjectedBug| {
            let caught_by = if bug.caught_by.is_empty() { &[] } else { InjectedBug::ANY_PROPERTY };
            InjectedBug { caught_by, directed: None, ..*bug }
        };
        return SystemDescription {
            bugs: description.bugs.iter().map(for_any_application).collect(),
            ..description
        };
    }
    SystemDescription {
        class: HoldsFor::Seaworthy,
        type_in_tests: Some("Raft".to_owned()),
        program: specification.properties.is_empty().then_some("seaworthy"),
        // More than a hundred runs would bury the user's own failures.
        saves_found_bugs: false,
        ..description
    }
}
