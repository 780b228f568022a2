//! Adapts the system description for Seaworthy's own Raft, from `seaworthy-core`.

use crate::scenarios::SystemDescription;
use seaworthy_core::Application;
use seaworthy_engine::engine::specification::Specification;
use seaworthy_engine::interface::replica::InjectedBug;
use seaworthy_engine::scenarios::model::HoldsFor;

/// Completes the description of our Raft, according to the application that it replicates.
pub(crate) fn describe<A: Application>(
    description: SystemDescription,
    specification: &Specification<A>,
) -> SystemDescription {
    // A seed of `swarm` must give this Raft the scenario that `swarm::generate` returns, which has no fault points.
    let description = SystemDescription { draws_fault_points: false, ..description };
    if !specification.has_store_commands() {
        // The bug catalogue names scenarios and properties of the key-value store, which don't apply to other
        // applications.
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
        program: specification.properties().is_empty().then_some("seaworthy"),
        // Saving a run for each of more than a hundred bugs would bury the user's own failures.
        saves_found_bugs: false,
        ..description
    }
}

#[cfg(test)]
mod tests {
    use seaworthy_core::injected_bug::InjectedBugs;
    use seaworthy_engine::systems::builtin::bug_catalogue::{all, bugs, find};

    #[test]
    fn every_bug_has_a_unique_name_a_source_and_properties_that_find_it() {
        let all_names = || all().flat_map(|bug| [Some(bug.name), bug.former_name]).flatten();
        for (position, name) in all_names().enumerate() {
            assert!(all_names().take(position).all(|other| other != name), "{name} is used twice");
        }
        for bug in all() {
            assert!(!bug.source.is_empty() && bugs([bug.name]) != InjectedBugs::default(), "{}", bug.name);
            assert_eq!(bug.caught_by.is_empty(), bug.name == "address_leak");
            let Some(directed) = bug.directed else { continue };
            let path = format!("{}.json", directed.scenario);
            let file = crate::scenarios::bundled().iter().find(|bundled| bundled.path == path);
            let file = file.unwrap_or_else(|| panic!("{} names {path}, which does not exist", bug.name));
            let scenario =
                crate::scenarios::parse(file.path, file.text).expect("bundled scenarios are valid");
            let injects = |name: &String| find(name).is_some_and(|injected| injected.name == bug.name);
            assert!(scenario.injected.iter().any(injects), "{path} does not inject {}", bug.name);
        }
    }
}
