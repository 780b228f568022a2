//! Builds the table of faults for `list`, `explain` and the manual. It asks `Declaration::supports` which kinds of
//! system can have each fault.
//!
//! The test that generates `docs/faults.md` includes this file, so it must not use anything else from this crate.

use seaworthy_engine::base::declarations::capabilities::Capabilities;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::declarations::design::Design;
use seaworthy_engine::base::declarations::server_design::ServerDesign;
use seaworthy_engine::base::fault::host_fault::HostFault;
use seaworthy_engine::base::fault::{FAULT_KINDS, FaultKind};
use std::collections::BTreeMap;

/// The revision of the server protocol that glue code speaks.
const GLUE: u32 = 3;
/// The revision of the server protocol that system files use.
const SYSTEM_FILE: u32 = 5;

/// The fault points that a system file can rule out like faults, each with its effect.
pub(super) const STALLS: [(&str, &str); 2] = [
    (
        "stall",
        "One thread stalls between two instructions for up to half of `election_timeout_max`, while the others keep running.",
    ),
    ("short_stall", "Threads stall often, but only briefly. Ruling out `stall` also rules out this fault."),
];

/// One row of the table, which describes a fault and the systems that can have it.
pub(super) struct FaultRow {
    pub(super) kind: FaultKind,
    pub(super) effect: String,
    /// Which state machines can have the fault, such as "all".
    pub(super) state_machines: String,
    /// Which servers can have the fault.
    pub(super) servers: String,
    pub(super) in_default_sweep: &'static str,
}

/// All faults, in the order of their names.
pub(super) fn rows() -> impl Iterator<Item = FaultRow> {
    let by_name = BTreeMap::from_iter(FAULT_KINDS.iter().map(|kind| (kind.name(), *kind)));
    by_name.into_values().map(|kind| FaultRow {
        kind,
        effect: effect(kind),
        state_machines: state_machines(kind),
        servers: servers(kind),
        in_default_sweep: kind.facts().in_default_sweep,
    })
}

fn effect(kind: FaultKind) -> String {
    let mut text = match HostFault::ALL.iter().find(|fault| fault.kind() == kind) {
        Some(fault) => format!("Host fault: {}", fault.words()),
        None => kind.description().to_owned(),
    };
    let full = || ServerDesign::new().revision(SYSTEM_FILE);
    let also_rules_it_out =
        |name: &&str| *name != kind.name() && !server_has(full().without_fault(name), kind);
    let wider = alternatives(FAULT_KINDS.iter().map(|other| other.name()).filter(also_rules_it_out));
    if server_has(full(), kind) && !wider.is_empty() {
        text += &format!(" For a server, ruling out {wider} also rules out this fault.");
    }
    text
}

fn state_machines(kind: FaultKind) -> String {
    let has = |features| Declaration::new(Capabilities { features, ..Capabilities::BASIC }).supports(kind);
    let needed = Capabilities::FULL_RAFT.features.chunks(1).find(|feature| has(feature));
    match (kind, needed) {
        (FaultKind::Upgrade, _) => "with two versions".into(),
        (FaultKind::Downgrade, _) => "with `downgrades`".into(),
        _ if has(&[]) => "all".into(),
        (_, Some([feature])) => format!("with `Feature::{feature:?}`"),
        _ => "none".into(),
    }
}

fn servers(kind: FaultKind) -> String {
    let glue = || ServerDesign::new().revision(GLUE);
    let declarations = [
        ("members", glue().changes_members()),
        ("survives_lost_disk", glue().survives_lost_disk()),
        ("operator_commands", glue().operator_command("compact")),
    ];
    let needed = declarations.into_iter().filter_map(|(key, server)| server_has(server, kind).then_some(key));
    match alternatives(needed) {
        _ if matches!(kind, FaultKind::Upgrade | FaultKind::Downgrade) => state_machines(kind),
        _ if server_has(glue(), kind) => "all".into(),
        _ if server_has(glue().revision(SYSTEM_FILE), kind) => "system files".into(),
        keys if keys.is_empty() => "none".into(),
        keys => format!("with {keys}"),
    }
}

fn server_has(server: ServerDesign, kind: FaultKind) -> bool {
    let system = Declaration::new(Capabilities::BASIC).with_design(Design::new().server(server));
    system.expect("the design is valid").supports(kind)
}

fn alternatives<'a>(names: impl Iterator<Item = &'a str>) -> String {
    Vec::from_iter(names.map(|name| format!("`{name}`"))).join(" or ")
}
