//! Chooses the `unsupported_faults` of a converted application, so that it starts with only the faults that its compose
//! file claims to survive.

use super::model::{Postgresql, Service};
use super::mounts::has_writable_mount;
use super::remarks::Remarks;
use seaworthy_shared_types::RestartPolicy;
use std::collections::BTreeSet;

/// The part of the system file that sets its timeouts and the faults that no role gets.
pub(super) const OF_FILE: &str = r#"# Faults and deadlines are scaled to these times. Raise them if your own timeouts and leases are much longer.
timeouts = { heartbeat_interval = "200ms", election_timeout_min = "1s", election_timeout_max = "2s" }
# Remove a name, here or in a role, to test that fault too.
unsupported_faults = [
    "slow_disk", "fail_sync", "fill_disk", "corrupt_disk", "zero_tail", "rename_before_data", # disks
    "clock_jump", "clock_drift", # clocks
    "leftovers", "time_wait", # A container starts with new shared memory and sockets.
]
"#;

/// The label and the annotation with which Antithesis exempts a service.
const EXEMPTIONS: [&str; 2] = ["com.antithesis.exclude_from_faults", "com.antithesis.exclude.faults"];

/// Chooses the `unsupported_faults` of the role for one service.
pub(super) fn of_role(name: &str, service: &Service, remarks: &mut Remarks) -> BTreeSet<&'static str> {
    let mut faults = BTreeSet::new();
    if service.restart_policy() == Ok(RestartPolicy::No) {
        remarks.note(
            name,
            "never killed or stopped, because it has no `restart` policy; see its `unsupported_faults`",
        );
        faults.extend(["kill", "stop", "crash"]);
    } else if service.depends_on.is_empty() || has_writable_mount(service) {
        // The usual images of databases do not sync what their first start writes.
        remarks.note(name, "no power loss (`crash`), because it may store data");
        faults.insert("crash");
    } else {
        // It writes only caches, such as compiled code, and runtimes do not sync those.
        faults.insert("lost_writes");
    }
    let is_postgresql = matches!(service.postgresql, Postgresql::PlainServer | Postgresql::OtherServer);
    if is_postgresql && !faults.contains("kill") {
        // Every sweep would find this weakness of the database before the bugs of the application.
        remarks.note(
            name,
            "kills are not timed to its file operations, because PostgreSQL cannot start with an empty lock file",
        );
        faults.extend(["kill_at", "interrupt_start"]);
    } else if service.postgresql == Postgresql::Perhaps {
        remarks.note(
            name,
            "not treated as PostgreSQL; if it is that database, give it a `healthcheck` with `pg_isready`",
        );
    }
    for (table, entries) in [("labels", &service.labels), ("annotations", &service.annotations)] {
        for (key, value) in entries {
            if !EXEMPTIONS.contains(&key.as_str()) {
                remarks.leave_out(name, format!("`{table}`"));
                continue;
            }
            for word in value.split(|c: char| c.is_whitespace() || ",[]\"'".contains(c)) {
                match word.to_lowercase().as_str() {
                    "" => {}
                    "network" => faults.extend(["network"]),
                    "kill" => faults.extend(["kill", "crash"]),
                    "stop" => faults.extend(["stop"]),
                    "pause" => faults.extend(["pause", "stall"]),
                    "all" => faults.extend(["network", "kill", "crash", "stop", "pause", "stall"]),
                    _ => remarks.refuse(
                        name,
                        format!("`{key}`: {word:?} is not one of network, kill, pause, stop or all"),
                    ),
                }
            }
        }
    }
    faults
}
