//! Collects the remarks of a conversion: what it refuses, what it leaves out, and what else the user should know.

use super::model::Service;
use seaworthy_log_parsers::printable;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

const LINE_MAX: usize = 1_000;

/// For each text, the services to which it applies.
type ByText = BTreeMap<String, BTreeSet<String>>;

#[derive(Default)]
pub(super) struct Remarks {
    refused: ByText,
    dropped: ByText,
    notes: ByText,
}

impl Remarks {
    pub(super) fn refuse(&mut self, service: &str, reason: impl Into<String>) {
        self.refused.entry(reason.into()).or_default().insert(service.to_owned());
    }

    pub(super) fn leave_out(&mut self, service: &str, what: impl Into<String>) {
        self.dropped.entry(what.into()).or_default().insert(service.to_owned());
    }

    pub(super) fn note(&mut self, service: &str, text: impl Into<String>) {
        self.notes.entry(text.into()).or_default().insert(service.to_owned());
    }

    /// Refuses or drops each key of the service that has no counterpart in a system file.
    pub(super) fn on_other_keys(&mut self, name: &str, service: &Service) {
        let network_tables = service.networks.values().flatten().map(|network| ("networks.", &network.other));
        let tables = [
            ("", &service.other),
            ("deploy.", &service.deploy.other),
            ("deploy.resources.", &service.deploy.resources.other),
            ("deploy.resources.limits.", &service.deploy.resources.limits.other),
        ];
        for (table, keys) in tables.into_iter().chain(network_tables) {
            let unset = [Value::Null, json!(false), json!([]), json!({})];
            for (key, value) in keys.iter().filter(|(_, value)| !unset.contains(value)) {
                match obstacle(key, value) {
                    Some(reason) => self.refuse(name, format!("`{table}{key}`: {reason}")),
                    None => self.leave_out(name, format!("`{table}{key}`{}", consequence(key))),
                }
            }
        }
        if !service.healthcheck.other.is_empty() {
            self.leave_out(name, "the intervals and retries of `healthcheck`");
        }
    }

    pub(super) fn refusal(&self) -> Option<String> {
        let lines = section(
            "these parts of the compose file are not supported, so nothing was written:",
            &self.refused,
        );
        (!lines.is_empty()).then(|| {
            lines.join("\n")
                + "\nRemove them from a copy of the file, or override them with `!reset` in a second --compose file"
        })
    }

    pub(super) fn lines(&self) -> Vec<String> {
        [section("\nDropped:", &self.dropped), section("\nNotes:", &self.notes)].concat()
    }
}

fn section(title: &str, remarks: &ByText) -> Vec<String> {
    if remarks.is_empty() {
        return Vec::new();
    }
    let lines = remarks.iter().map(|(text, services)| {
        printable(&format!("  {}: {text}", Vec::from_iter(services.iter().cloned()).join(", ")), LINE_MAX)
    });
    std::iter::once(title.to_owned()).chain(lines).collect()
}

/// The reason why a key with this value cannot be converted, or `None` if it can just be dropped.
fn obstacle(key: &str, value: &Value) -> Option<&'static str> {
    const NO_DEVICES: &str = "a simulated host cannot access the real machine's devices";
    match key {
        "privileged" | "cap_add" => Some("programs cannot have administrative privileges on their host"),
        "network_mode" | "pid" => Some("each service has its own host, with its own network and processes"),
        "ipc" if value != "private" && value != "shareable" => Some("services cannot share memory"),
        "devices" | "gpus" => Some(NO_DEVICES),
        "reservations" if !value["devices"].is_null() => Some(NO_DEVICES),
        "use_api_socket" | "provider" | "models" => Some("there is no container engine"),
        "volumes_from" => Some("list each volume in `volumes` instead"),
        "env_file" | "extends" => Some("`docker compose config` must resolve it first"),
        _ => None,
    }
}

/// The effect of dropping a key, as the end of a remark. It is empty unless a program may notice.
fn consequence(key: &str) -> &'static str {
    match key {
        "pre_start" | "pre_stop" => {
            "; its commands do not run unless you add them to the role's own commands"
        }
        "extra_hosts" | "external_links" | "dns" => "; only the names and `aliases` of roles resolve",
        "memswap_limit" => "; a host has no swap",
        "read_only" => "; the root is writable",
        "ulimits" => "; `max_descriptors` sets the limit on open files",
        _ => "",
    }
}
