//! The faults, from their table and from what `Declaration::supports` answers for each kind of system.

use super::{NOTICE, code_list, table};
use crate::generated_files::{assert_section_current, read};
use seaworthy_engine::base::capabilities::Capabilities;
use seaworthy_engine::base::declaration::Declaration;
use seaworthy_engine::base::fault::{FAULT_KINDS, FaultKind};
use seaworthy_engine::base::host_fault::HostFault;
use seaworthy_protocol::commands::STALL_POINTS;
use seaworthy_sim::{Design, ServerDesign};

/// The revisions of the server protocol.
const GLUE: u32 = 3;
const SYSTEM_FILE: u32 = 4;

#[test]
fn each_fault_is_listed() {
    let mut kinds = FAULT_KINDS.to_vec();
    kinds.sort_by_key(|kind| kind.name());
    let row = |kind: FaultKind| {
        [
            format!("`{}`", kind.name()),
            effect(kind),
            state_machines(kind),
            servers(kind),
            in_default_sweep(kind).into(),
        ]
    };
    let table =
        table(["name", "effect", "state machines", "servers", "default sweep"], kinds.into_iter().map(row));
    assert_section_current("docs/faults.md", "All faults", &format!("{NOTICE}{table}"));
    for name in STALL_POINTS {
        assert!(read("docs/faults.md").contains(&format!("| `{name}` |")), "docs/faults.md lacks {name}");
    }
}

fn effect(kind: FaultKind) -> String {
    let mut text = match HostFault::ALL.iter().find(|fault| fault.kind() == kind) {
        Some(fault) => format!("Host fault: {}", fault.words()),
        None => kind.description().to_owned(),
    };
    let full = || ServerDesign::new().revision(SYSTEM_FILE);
    let includes_it = |name: &&str| *name != kind.name() && !server_has(full().without_fault(name), kind);
    let wider = code_list(FAULT_KINDS.iter().map(|other| other.name()).filter(includes_it), " or ");
    if server_has(full(), kind) && !wider.is_empty() {
        text += &format!(" For a server, {wider} also rules it out.");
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
    match code_list(needed, " or ") {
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

/// The generators have no table of their faults, so this lists the exceptions.
fn in_default_sweep(kind: FaultKind) -> &'static str {
    use FaultKind::*;
    match kind {
        RestoreBackup => "no",
        Campaign | ClientDrop | ClockJump | CrashMidStep | Overflow => "not for servers",
        LostName | LostWrites | RefusedDisk | TornWrite => "as a consequence",
        Heal | Restart => "as a repair",
        _ => "yes",
    }
}
