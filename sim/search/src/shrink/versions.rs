//! Removes the old version, as far as a failure does not need it.

use super::search::Search;
use seaworthy_engine::base::cluster::version::Version;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::scenarios::model::{Action, Scenario, TimelineEvent};
use seaworthy_engine::scenarios::scalar::Target;
use std::ops::Range;

/// Tries the new version alone. If the failure needs the old one, as many nodes as possible begin with the new version. It also
/// tries to let all nodes start on time.
pub fn drop_versions(search: &mut Search<'_>) {
    if search.best.has_old_version() {
        let stop = search.system().declaration.gentlest_stop();
        search.take(1, &|scenario, _| Some(with_plain_restarts(scenario, stop)));
        search.minimize(&|scenario| old_nodes(scenario).len(), &|scenario, range| {
            Some(with_fewer_old_nodes(scenario, range))
        });
    }
    if !search.best.late_nodes.is_empty() {
        search.take(1, &|scenario, _| Some(Scenario { late_nodes: Vec::new(), ..scenario.clone() }));
    }
}

/// The scenario in which this `range` of the old nodes begins with the new version, and so is not upgraded.
fn with_fewer_old_nodes(scenario: &Scenario, range: Range<usize>) -> Scenario {
    let mut old = old_nodes(scenario);
    let new = Vec::from_iter(old.drain(range));
    let mut fewer = Scenario { old_nodes: old, ..scenario.clone() };
    fewer.timeline.retain_mut(|event| {
        let Action::Upgrade(nodes) = &mut event.action else { return true };
        nodes.retain(|node| !new.contains(node));
        !nodes.is_empty()
    });
    fewer
}

fn old_nodes(scenario: &Scenario) -> Vec<Target> {
    let is_old = |node: &u64| scenario.first_version_of(*node) == Version::Old;
    (1..=scenario.cluster.servers()).filter(is_old).map(Target::Node).collect()
}

/// A scenario for the new version alone, in which each change of version is a `stop` of this kind and a restart.
fn with_plain_restarts(scenario: &Scenario, stop: Option<FaultKind>) -> Scenario {
    let plain = |event: &TimelineEvent| {
        let Some((nodes, _)) = event.action.change_of_version() else { return vec![event.clone()] };
        let mut actions = Action::ending(stop.unwrap_or(FaultKind::Crash), nodes.to_vec());
        actions.push(Action::Restart(nodes.to_vec()));
        actions.into_iter().map(|action| TimelineEvent { at: event.at, action }).collect()
    };
    let timeline = scenario.timeline.iter().flat_map(plain).collect();
    Scenario { old_nodes: Vec::new(), timeline, ..scenario.clone() }
}
