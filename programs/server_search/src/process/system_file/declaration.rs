//! Derives the `hello` message, in which a system declares itself to the simulator, from the keys of a valid system
//! file.

use super::keys::Keys;
use super::{overridden_settings, services, workloads};
use seaworthy_engine::base::excuse::Excuse;
use seaworthy_shared_types::STALL_POINTS;
use seaworthy_wire::commands::services::JOB_FINISHED;
use seaworthy_wire::commands::{Commands, Guarantee, Property, READY};
use seaworthy_wire::process_end::FINISHED;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The operations that a file without workloads may use without describing them, each with its command template.
pub(super) const BUILT_IN: [(&str, &str); 3] = [
    ("read", r#"{"type":"read","key":"$key"}"#),
    ("write", r#"{"type":"write","key":"$key","value":"$random"}"#),
    ("cas", r#"{"type":"cas","key":"$key","from":"$small","to":"$small"}"#),
];

/// The revision of the server protocol that a host speaks.
const REVISION: u64 = 5;

pub(super) fn of(keys: &Keys, idle_checks: &BTreeMap<&str, Excuse>) -> Value {
    let host = &keys.host;
    let mut hello = without_nulls(json!(keys.hello));
    // A property's command is left out, because it may differ between two versions of a system.
    let property = |Property { name, holds, .. }: &Property| json!({"name": name, "holds": holds});
    set_list(
        &mut hello,
        "roles",
        host.roles.iter().map(|role| without_nulls(services::declared(host, role))),
    );
    set_list(&mut hello, "properties", host.properties.iter().map(property));
    declare_stalls(&mut hello, host);
    hello["protocol"] = 1.into();
    hello["server"] = server(keys);
    hello["guarantee"] = json!(host.guarantee);
    hello["clients"] = host.has_clients().into();
    if host.has_clients() && !host.has_workloads {
        hello["commands"] = templates(keys).into();
    }
    let names_tests = host.tests.is_some()
        || host.roles.iter().any(|role| role.tests.is_some() || role.service.has_suite());
    let can_pass = host.roles.iter().any(|role| host.can_pass(Some(role)))
        || host.roles.is_empty() && host.can_pass(None);
    let own_marks = [
        (can_pass && !names_tests).then_some(FINISHED),
        host.shows_readiness().then_some(READY),
        host.roles.iter().any(|role| role.service.job).then_some(JOB_FINISHED),
    ];
    let marks = keys.hello.marks.iter().flatten().map(String::as_str);
    set_list(&mut hello, "marks", marks.chain(own_marks.into_iter().flatten()));
    if host.tests_itself() && keys.hello.cluster_sizes.is_none() && host.roles.is_empty() {
        hello["cluster_sizes"] = json!([1]);
    }
    if let Some(size) = services::fixed_size(host) {
        hello["cluster_sizes"] = json!([size]);
    }
    if host.shows_readiness() {
        hello["server"]["ready_command"] = true.into();
    }
    if !idle_checks.is_empty() {
        hello["server"]["idle_checks"] = json!(idle_checks);
    }
    hello["system_file"] =
        json!({"has_leads": host.leads.is_some(), "is_application": host.is_application()});
    hello
}

/// Builds the `server` part of the message.
fn server(keys: &Keys) -> Value {
    let host = &keys.host;
    let mut server = without_nulls(json!(keys.server));
    server["revision"] = REVISION.into();
    server["copies"] = true.into();
    server["shared_extents"] = true.into();
    server["mount"] = "/data".into();
    server["costly_operations"] = (!host.has_clients() || starts_processes(host)).into();
    server["operator_commands"] = host.operator_commands.keys().cloned().collect();
    if host.leads.is_some() {
        server["leads_command"] = true.into();
    }
    if let Some(timeout) = host.client_timeout {
        server["client_timeout"] = timeout.into();
    }
    if let Some(period) = host.container.stop_grace_period {
        server["stop_grace_period"] = period.into();
    }
    if !host.settings.is_empty() {
        server["varied_variables"] = json!(host.settings);
        server["overridden_variables"] = json!(overridden_settings::places(host));
    }
    if host.has_workloads {
        server["workloads"] = workloads::declared(&keys.workloads, host).into();
    }
    // A watched property is treated like an assertion: it is judged only once its check has given a result.
    let watched =
        host.properties.iter().filter(|property| !property.is_eventual()).map(|property| &property.name);
    let assertions =
        BTreeSet::from_iter(keys.assertions.iter().chain(host.forbidden_lines.keys()).chain(watched));
    set_list(&mut server, "assertions", assertions.into_iter().map(String::as_str));
    set_list(&mut server, "forbidden_lines", host.forbidden_lines.keys().map(String::as_str));
    if host.members.is_some() {
        server["members"] = true.into();
    }
    if host.after_faults.is_some() {
        server["after_faults"] = true.into();
    }
    server
}

/// Whether some operation starts a new process each time. `subscribe` doesn't count, because its process serves many
/// operations.
pub(super) fn starts_processes(host: &Commands) -> bool {
    host.operations
        .iter()
        .any(|(name, task)| task.command().is_some() && !(host.has_workloads && name == "subscribe"))
}

/// The variables that carry an operation's fields.
#[derive(Default)]
pub(super) struct OperationVariables {
    pub(super) fields: Vec<String>,
    /// The subset that the operation must use to do its job.
    pub(super) required: Vec<String>,
}

pub(super) fn fields_of(keys: &Keys, name: &str) -> OperationVariables {
    let row = if keys.host.has_own_operations() { None } else { workloads::operation_named(name) };
    let mut fields = Vec::from_iter(row.iter().flat_map(|row| row.fields).map(|field| field.to_uppercase()));
    // Some fields are optional. The key of an append only spreads the entries, a client may know what it has taken, and
    // `commands` may fix the key. A lock may have a fixed lease, and may identify its holder by either the owner or the
    // token.
    let is_required = |field: &&String| match (name, field.as_str()) {
        (_, "WAIT_MS" | "LEASE_MS" | "OWNER" | "TOKEN") | ("append", "KEY") | ("confirm", _) => false,
        (_, "KEY") => keys.commands.is_none(),
        _ => true,
    };
    let required = fields.iter().filter(is_required).cloned().collect();
    if !keys.host.has_workloads {
        for template in templates(keys).iter().filter(|template| template["type"] == name) {
            let own = template.as_object().into_iter().flatten().filter(|(field, _)| *field != "type");
            let own = Vec::from_iter(
                own.map(|(field, _)| field.to_uppercase()).filter(|field| !fields.contains(field)),
            );
            fields.extend(own);
        }
    }
    OperationVariables { fields, required }
}

fn without_nulls(mut object: Value) -> Value {
    object.as_object_mut().expect("it is an object").retain(|_, value| !value.is_null());
    object
}

/// Sets a field to a list, unless the list is empty.
fn set_list(object: &mut Value, field: &str, items: impl Iterator<Item = impl Into<Value>>) {
    let items = Vec::from_iter(items.map(Into::into));
    if !items.is_empty() {
        object[field] = Value::Array(items);
    }
}

/// Declares the fault points and the unsupported faults. The simulator knows stalls only as fault points, so they must
/// not appear among the unsupported faults.
fn declare_stalls(hello: &mut Value, host: &Commands) {
    let own = host.fault_points.iter().map(String::as_str);
    let stalls = host.stall_points(None);
    set_list(hello, "fault_points", own.filter(|name| !stalls.contains(name)).chain(stalls.iter().copied()));
    let faults = host.unsupported_faults.iter().map(String::as_str).chain(services::faults_of_no_role(host));
    set_list(hello, "unsupported_faults", faults.filter(|name| !STALL_POINTS.contains(name)));
}

/// The `type` of each command that clients choose from.
pub(super) fn command_types(keys: &Keys) -> Vec<String> {
    let name =
        |command: &Value| command.get("type").unwrap_or(command).as_str().unwrap_or_default().to_owned();
    let is_performed = |name: &&str| {
        if keys.host.operations.is_empty() {
            *name != "cas"
        } else {
            keys.host.operations.contains_key(*name)
        }
    };
    match &keys.commands {
        Some(listed) => listed.iter().map(name).collect(),
        None if keys.host.guarantee == Some(Guarantee::None) && !keys.host.operations.is_empty() => {
            keys.host.operations.keys().cloned().collect()
        }
        None => BUILT_IN.iter().map(|(name, _)| *name).filter(is_performed).map(str::to_owned).collect(),
    }
}

/// The commands that clients choose from, with placeholders.
fn templates(keys: &Keys) -> Vec<Value> {
    let types = command_types(keys);
    let template = |(position, name): (usize, &String)| {
        let listed = keys.commands.as_ref().map(|listed| &listed[position]);
        let described = listed.filter(|command| command.is_object()).cloned();
        described.unwrap_or_else(|| match BUILT_IN.iter().find(|(known, _)| known == name) {
            Some((_, text)) => serde_json::from_str(text).expect("the table has JSON"),
            None => json!({"type": name}),
        })
    };
    let mut templates = Vec::from_iter(types.iter().enumerate().map(template));
    // Add a write of small numbers, because a `cas` expects one and no other write would store it.
    if ["write", "cas"].iter().all(|name| types.iter().any(|listed| listed == name)) {
        templates.push(json!({"type": "write", "key": "$key", "value": "$small"}));
    }
    templates
}
