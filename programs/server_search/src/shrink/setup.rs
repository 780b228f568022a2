//! Removes the nodes, clients, host faults, fault points and settings that a failure does not need.

use super::removal::{chance_among, remove_parts};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::collections::sorted_map::{SortedMap, SortedSet};
use seaworthy_engine::base::workloads::{Command, without_size};
use seaworthy_engine::scenarios::model::{Action, Operations, Scenario};
use seaworthy_engine::scenarios::scalar::{Ppm, Target};
use seaworthy_search::shrink::recording_to_scenario::renumber;
use seaworthy_search::shrink::search::Search;
use seaworthy_search::shrink::simplify_scenario::{all_simplifications, without_node};

/// Sets one part of a scenario to its simplest value.
type Change = Box<dyn Fn(&mut Scenario) + Sync>;

/// The scenario on ideal hosts: without host faults, fault points and large values, and with constant speeds of disks and links.
pub(super) fn plain(scenario: &Scenario) -> Scenario {
    let mut plain = scenario.clone();
    changes(scenario).iter().for_each(|change| change(&mut plain));
    plain.timeline.retain(|event| {
        !matches!(
            event.action,
            Action::SlowDisk { .. } | Action::Latency(_) | Action::Loss(_) | Action::Duplicate(_)
        )
    });
    plain
}

pub(super) fn drop_settings(search: &mut Search<'_>) {
    let changes = changes(&search.best);
    remove_parts(search, vec![chance_among(1, changes.len()); changes.len()], &|best, is_made| {
        let mut simpler = best.clone();
        for (change, is_made) in changes.iter().zip(is_made) {
            if *is_made {
                change(&mut simpler);
            }
        }
        simpler
    });
}

/// The simplifications that would change this scenario.
fn changes(scenario: &Scenario) -> Vec<Change> {
    let mut changes: Vec<Change> =
        vec![Box::new(shorten_values), Box::new(|scenario| scenario.host_shortcuts = false)];
    if scenario.workload.is_none() {
        changes.push(Box::new(|scenario| scenario.operations = Operations::default()));
    } else {
        changes.push(Box::new(|scenario| scenario.operations.value_size = 0));
        changes.push(Box::new(|scenario| scenario.operations.fresh_keys = Ppm::ZERO));
    }
    for simplify in all_simplifications() {
        changes.push(Box::new(move |scenario| {
            // These two settings are kept, because a server's files don't depend on them.
            let files = scenario.disk.files;
            let torn_sectors = scenario.disk.torn_sectors;
            simplify(scenario);
            scenario.disk.files = files;
            scenario.disk.torn_sectors = torn_sectors;
        }));
    }
    for fault in scenario.host_faults.iter().copied().filter(|fault| !fault.prevents_false_alarms()) {
        changes.push(Box::new(move |scenario| scenario.disable_host_fault(fault)));
    }
    for name in SortedSet::from_iter(scenario.fault_points.iter().map(|rule| rule.name.clone())) {
        changes.push(Box::new(move |scenario| scenario.fault_points.retain(|rule| rule.name != name)));
    }
    for name in Vec::from_iter(scenario.settings.keys().cloned()) {
        changes.push(Box::new(move |scenario| drop(scenario.settings.remove(&name))));
    }
    changes.retain(|change| {
        let mut changed = scenario.clone();
        change(&mut changed);
        changed != *scenario
    });
    changes
}

/// Keeps only the nodes that the timeline names most often, as few as possible. A server may support only some sizes.
pub(super) fn drop_idle_nodes(search: &mut Search<'_>) {
    let mut mentions = vec![0_u64; search.best.cluster.servers() as usize];
    for event in &search.best.timeline {
        event.action.map_targets(&mut |target| {
            if let Target::Node(node) = target {
                mentions[node as usize - 1] += 1;
            }
            vec![target]
        });
    }
    // The least mentioned nodes come first. The first candidate keeps one node, the next two, and so on.
    let mut nodes = Vec::from_iter((1..=mentions.len() as u64).rev());
    nodes.sort_shared_by_key(|node| mentions[*node as usize - 1]);
    search.take(nodes.len() - 1, &|best, number| {
        // Removing a node renumbers the higher ones, so the highest goes first.
        let gone = SortedSet::from_iter(&nodes[..nodes.len() - 1 - number]);
        gone.into_iter().rev().try_fold(best.clone(), |fewer, node| without_node(&fewer, *node))
    });
}

/// Gives the operations of other clients to the busiest one of the timeline, because each client starts a process.
pub(super) fn merge_clients(search: &mut Search<'_>) {
    let mut operations = SortedMap::<u32, u64>::new();
    for event in &search.best.timeline {
        if let Action::Invoke { client, .. } = event.action {
            *operations.get_or_default(client) += 1;
        }
    }
    let Some((&busiest, _)) = operations.iter().max_by_key(|(_, count)| **count) else { return };
    let others = Vec::from_iter(operations.keys().copied().filter(|client| *client != busiest));
    remove_parts(search, vec![chance_among(1, 2 * others.len()); others.len()], &|best, is_merged| {
        let is_gone = |client| others.binary_search(&client).is_ok_and(|position| is_merged[position]);
        let mut merged = best.clone();
        for event in &mut merged.timeline {
            renumber(&mut event.action, |client| if is_gone(client) { busiest } else { client });
        }
        merged
    });
}

/// Turns each large value on the timeline into a number.
fn shorten_values(scenario: &mut Scenario) {
    for event in &mut scenario.timeline {
        let Action::Invoke { command: text, .. } = &mut event.action else { continue };
        let Ok(given) = Command::parse(text) else { continue };
        let mut command = given.clone();
        for value in command.values_mut() {
            value.truncate(without_size(value).map_or(value.len(), |(number, _)| number.len()));
        }
        if command != given {
            *text = serde_json::to_value(command).expect("a command is plain data").to_string();
        }
    }
}
