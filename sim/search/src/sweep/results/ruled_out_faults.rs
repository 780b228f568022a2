//! The main faults that a server rules out. A compose conversion rules out many of them, so its user may never have chosen that.

use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::fault::FaultKind;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The faults that a user would miss, in plain words. Their special forms, such as `crash_at`, would only make the list longer.
const OF_NODES: [(FaultKind, &str); 5] = [
    (FaultKind::Crash, "power losses"),
    (FaultKind::Kill, "kills"),
    (FaultKind::Stop, "clean stops"),
    (FaultKind::Pause, "pauses"),
    (FaultKind::Partition, "network partitions"),
];

/// Faults that are only listed if the whole system rules them out.
const OF_SYSTEM: [(FaultKind, &str); 6] = [
    (FaultKind::ResetConnections, "reset connections"),
    (FaultKind::SlowDisk, "slow disks"),
    (FaultKind::FailSync, "failed syncs"),
    (FaultKind::FillDisk, "full disks"),
    (FaultKind::CorruptDisk, "damaged disks"),
    (FaultKind::ClockJump, "clock jumps"),
];

/// The names of the faults, in the order of the tables above.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RuledOutFaults {
    pub of_system: Vec<String>,
    /// For each role that rules out further faults.
    pub of_roles: BTreeMap<String, Vec<String>>,
}

impl RuledOutFaults {
    pub fn of(declaration: &Declaration) -> Self {
        let Some(server) = &declaration.server else { return Self::default() };
        let is_named = |kind: &FaultKind| server.unsupported_faults.iter().any(|name| name == kind.name());
        let name = |kind: FaultKind| kind.name().to_owned();
        let mut of_roles = BTreeMap::new();
        for role in declaration.roles.0 {
            let kinds = OF_NODES.into_iter().map(|(kind, _)| kind);
            let own = kinds.filter(|kind| !is_named(kind) && role.deployment.rules_out(*kind));
            let own = Vec::from_iter(own.map(name));
            if !own.is_empty() {
                of_roles.insert(role.name.to_owned(), own);
            }
        }
        let all = OF_NODES.into_iter().chain(OF_SYSTEM).map(|(kind, _)| kind);
        Self { of_system: all.filter(is_named).map(name).collect(), of_roles }
    }

    pub fn is_empty(&self) -> bool {
        self.of_system.is_empty() && self.of_roles.is_empty()
    }

    pub fn covers(&self, role: &str, fault: FaultKind) -> bool {
        let own = self.of_roles.get(role).into_iter().flatten();
        self.of_system.iter().chain(own).any(|name| name == fault.name())
    }

    /// A fault's name with its meaning, such as "power losses (`crash`)".
    pub fn in_words(name: &str) -> String {
        match OF_NODES.iter().chain(&OF_SYSTEM).find(|(kind, _)| kind.name() == name) {
            Some((_, words)) => format!("{words} (`{name}`)"),
            None => format!("`{name}`"),
        }
    }
}
