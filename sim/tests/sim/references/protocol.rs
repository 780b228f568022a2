//! The lines of the process protocol, from the types that read and write them.

use super::NOTICE;
use super::definitions::{Section, section, tables};
use crate::generated_files::assert_section_current;

const LINES: &[Section] = &[
    section("`hello`", &["programs/process/src/hello.rs::Hello"]).without(&["system_file"]),
    section("`hello` of other systems", &["programs/process/src/promises.rs::Promises"])
        .without(&["guarantee", "clients"]),
    section("Features", &["programs/process/src/hello.rs::ProcessFeature"]),
    section("Inputs", &["programs/process/src/input.rs::NodeInput"]),
    section("`start`", &["programs/process/src/input.rs::Start"]),
    section("Settings", &["programs/process/src/input.rs::Settings"]),
    section("Configurations", &["programs/process/src/shared_fields.rs::MembershipJson"]),
    section("Output of a Raft", &["programs/process/src/output.rs::Output"]),
    // The output of a Raft describes the first seven, and `observed` is for the host of a system file.
    section("Output of other systems", &["programs/process/src/any_system/output.rs::NodeOutput"])
        .without(&["marks", "facts", "notes", "asked", "unmet", "state_text", "error", "observed"]),
    section("Replies", &["programs/process/src/any_system/output.rs::Reply"]),
    // The first eleven are described with the keys of a system file, and only its host sends the rest.
    section("`server`", &["programs/process/src/design.rs::ServerJson"]).without(&[
        "disk_size",
        "detects_damage",
        "posix_names",
        "supervised",
        "survives_lost_disk",
        "nodes_losing_power",
        "power_loss_keeps_prefix",
        "max_nodes_down",
        "recovery_time",
        "stop_grace_period",
        "max_value_size",
        "ready_command",
        "leads_command",
        "varied_variables",
        "overridden_variables",
        "forbidden_lines",
        "idle_checks",
        "launches",
    ]),
    section("`exit`", &["programs/process/src/any_system/exit.rs::ExitJson"]),
    section("`failures`", &["programs/process/src/any_system/exit.rs::FailureJson"]),
    section("`host`", &["programs/wire/src/host.rs::HostStart"]).without(&["absent", "settings"]),
    section("Files", &["programs/wire/src/host.rs::StoredFile"]),
    // A process reports most of these in other fields of its output, and the last three are for the host of a system file.
    section("Calls", &["programs/wire/src/host.rs::Call"]).without(&[
        "print",
        "fingerprint",
        "exit",
        "unsupported",
        "internal_error",
        "panic",
        "report",
        "sdk",
        "test",
        "text_in_other_file",
    ]),
    section("Events", &["programs/wire/src/host.rs::HostEvent"]).without(&[
        "test",
        "absent",
        "preferred",
        "poll_leader_rarely",
        "poll_leader",
        "volume",
    ]),
];

#[test]
fn each_field_of_the_process_protocol_is_listed() {
    assert_section_current("docs/process-protocol.md", "All fields", &format!("{NOTICE}{}", tables(LINES)));
}
