//! Lists the main faults that a server's configuration rules out, so that a sweep can report them as untested.
//! Converting a compose file rules out many of them, so the user may never have chosen that.

use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::fault::FaultKind;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The node faults that a user would miss, with plain names. Special forms such as `crash_at` would only lengthen the
/// list.
const NODE_FAULTS: [(FaultKind, &str); 5] = [
    (FaultKind::Crash, "power losses"),
    (FaultKind::Kill, "kills"),
    (FaultKind::Stop, "clean stops"),
    (FaultKind::Pause, "pauses"),
    (FaultKind::Partition, "network partitions"),
];

/// Faults that are only listed if the whole system rules them out.
const SYSTEM_FAULTS: [(FaultKind, &str); 6] = [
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
    /// The faults that the whole system rules out.
    pub of_system: Vec<String>,
    /// The additional faults that each role rules out, for the roles that have any.
    pub of_roles: BTreeMap<String, Vec<String>>,
}

impl RuledOutFaults {
    pub fn of(declaration: &Declaration) -> Self {
        let Some(server) = &declaration.server else { return Self::default() };
        let is_named = |kind: &FaultKind| server.unsupported_faults.iter().any(|name| name == kind.name());
        let name = |kind: FaultKind| kind.name().to_owned();
        let mut of_roles = BTreeMap::new();
        for role in declaration.roles.0 {
            let kinds = NODE_FAULTS.into_iter().map(|(kind, _)| kind);
            let own = kinds.filter(|kind| !is_named(kind) && role.deployment.rules_out(*kind));
            let own = Vec::from_iter(own.map(name));
            if !own.is_empty() {
                of_roles.insert(role.name.to_owned(), own);
            }
        }
        let all = NODE_FAULTS.into_iter().chain(SYSTEM_FAULTS).map(|(kind, _)| kind);
        Self { of_system: all.filter(is_named).map(name).collect(), of_roles }
    }

    pub fn is_empty(&self) -> bool {
        self.of_system.is_empty() && self.of_roles.is_empty()
    }

    /// Whether `fault` is ruled out for the nodes of `role`.
    pub fn covers(&self, role: &str, fault: FaultKind) -> bool {
        let own = self.of_roles.get(role).into_iter().flatten();
        self.of_system.iter().chain(own).any(|name| name == fault.name())
    }

    /// A fault's name with its meaning, such as "power losses (`crash`)".
    pub fn in_words(name: &str) -> String {
        match NODE_FAULTS.iter().chain(&SYSTEM_FAULTS).find(|(kind, _)| kind.name() == name) {
            Some((_, words)) => format!("{words} (`{name}`)"),
            None => format!("`{name}`"),
        }
    }
}
