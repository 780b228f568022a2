//! Queries about which nodes run the old or the new version of a system, in a scenario that tests an upgrade.

use super::{Action, Scenario};
use crate::base::cluster::version::Version;
use crate::scenarios::scalar::Target;

#[doc(hidden)]
impl Action {
    /// The nodes of an upgrade or a downgrade, and the version that they get.
    pub fn change_of_version(&self) -> Option<(&[Target], Version)> {
        match self {
            Self::Upgrade(nodes) => Some((nodes, Version::New)),
            Self::Downgrade(nodes) => Some((nodes, Version::Old)),
            _ => None,
        }
    }
}

#[doc(hidden)]
impl Scenario {
    /// Whether any node runs the old version at some time.
    pub fn has_old_version(&self) -> bool {
        !self.old_nodes.is_empty()
            || self.timeline.iter().any(|event| matches!(event.action, Action::Downgrade(_)))
    }

    pub fn first_version_of(&self, node: u64) -> Version {
        let is_old = self.old_nodes.iter().any(|old| [Target::All, Target::Node(node)].contains(old));
        if is_old { Version::Old } else { Version::New }
    }

    /// Returns a copy with the same restarts, in which every node always runs `version`. The result can be run, but
    /// isn't valid as a scenario file.
    pub fn with_only(&self, version: Version) -> Self {
        let mut scenario = self.clone();
        let (old_nodes, restart): (_, fn(_) -> _) = match version {
            Version::Old => (vec![Target::All], Action::Downgrade),
            Version::New => (Vec::new(), Action::Upgrade),
        };
        scenario.old_nodes = old_nodes;
        for event in &mut scenario.timeline {
            if let Some((nodes, _)) = event.action.change_of_version() {
                event.action = restart(nodes.to_vec());
            }
        }
        scenario
    }
}
