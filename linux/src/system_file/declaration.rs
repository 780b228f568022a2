//! Turns the keys of a valid system file into the fields of `hello`.

use super::{Commands, FINISHED, workloads};
use crate::stalls::STALL;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The keys that `hello` has under the same names.
const OF_HELLO: [&str; 18] = [
    "name",
    "cluster_sizes",
    "roles",
    "properties",
    "requests",
    "session_guarantees",
    "unique_versions",
    "timeouts",
    "features",
    "assumes",
    "unsupported_faults",
    "unchecked",
    "downgrades",
    "answers_every_request",
    "recovers_answer_rate",
    "bugs",
    "fault_points",
    "marks",
];

/// The same for its field `server`.
const OF_SERVER: [&str; 6] =
    ["disk_size", "max_value_size", "nodes_losing_power", "posix_names", "supervised", "survives_lost_disk"];

/// The keys of a role or a property that only a host needs. Two versions of a system may differ in them.
const OF_HOST: [&str; 3] = ["start", "install", "check"];

/// The operations of a file without workloads that need no description, with their commands.
pub(super) const BUILT_IN: [(&str, &str); 3] = [
    ("read", r#"{"type":"read","key":"$key"}"#),
    ("write", r#"{"type":"write","key":"$key","value":"$random"}"#),
    ("cas", r#"{"type":"cas","key":"$key","from":"$small","to":"$small"}"#),
];

/// The revision of the protocol of servers that a host speaks.
const REVISION: u64 = 3;

pub(super) fn of(fields: &Value, commands: &Commands) -> Value {
    let copy = |keys: &[&str]| {
        Value::from_iter(keys.iter().filter_map(|key| Some((*key, fields.get(key)?.clone()))))
    };
    let (mut hello, mut server) = (copy(&OF_HELLO), copy(&OF_SERVER));
    for key in ["roles", "properties"] {
        let items = hello.get_mut(key).and_then(Value::as_array_mut).into_iter().flatten();
        items
            .filter_map(Value::as_object_mut)
            .for_each(|item| item.retain(|key, _| !OF_HOST.contains(&key.as_str())));
    }
    declare_stalls(&mut hello, commands);
    server["revision"] = REVISION.into();
    server["copies"] = true.into();
    server["mount"] = "/data".into();
    server["costly_operations"] = commands.client.is_none().into();
    server["operator_commands"] = commands.operator_commands.keys().cloned().collect();
    if !fields["workloads"].is_null() {
        server["workloads"] = workloads::declared(fields, commands).into();
    }
    let listed = fields["assertions"].as_array().into_iter().flatten().filter_map(Value::as_str);
    // Such a property is judged only once its check has given a result, like an assertion once it is reached.
    let watched =
        commands.properties.iter().filter(|property| !property.is_eventual()).map(|property| &property.name);
    let assertions =
        BTreeSet::from_iter(listed.chain(commands.forbidden_lines.keys().chain(watched).map(String::as_str)));
    if !assertions.is_empty() {
        server["assertions"] = json!(assertions);
    }
    if !commands.members.is_empty() {
        server["members"] = true.into();
    }
    (hello["protocol"], hello["server"]) = (1.into(), server);
    (hello["guarantee"], hello["clients"]) = (json!(commands.guarantee), commands.has_clients().into());
    if commands.has_clients() && !commands.has_workloads {
        hello["commands"] = templates(fields, commands).into();
    }
    if commands.tests_itself() {
        let marks = fields["marks"].as_array().into_iter().flatten().cloned();
        hello["marks"] = marks.chain([FINISHED.into()]).collect();
        if fields["cluster_sizes"].is_null() && commands.roles.is_empty() {
            hello["cluster_sizes"] = json!([1]);
        }
    }
    hello
}

/// The simulator knows `stall` only as a fault point, so `unsupported_faults` must not pass it on.
fn declare_stalls(hello: &mut Value, commands: &Commands) {
    let without_stall =
        |names: &[String]| Vec::from_iter(names.iter().filter(|name| *name != STALL).cloned());
    if commands.allows_stalls() {
        hello["fault_points"] = [without_stall(&commands.fault_points), vec![STALL.into()]].concat().into();
    } else {
        hello["unsupported_faults"] = without_stall(&commands.unsupported_faults).into();
    }
}

/// The `type` of each command that clients choose from.
pub(super) fn command_types(fields: &Value, commands: &Commands) -> Vec<String> {
    let name =
        |command: &Value| command.get("type").unwrap_or(command).as_str().unwrap_or_default().to_owned();
    let is_performed = |name: &&str| match commands.operations.is_empty() {
        true => *name != "cas",
        false => commands.operations.contains_key(*name),
    };
    match fields["commands"].as_array() {
        Some(listed) => listed.iter().map(name).collect(),
        None => BUILT_IN.iter().map(|(name, _)| *name).filter(is_performed).map(str::to_owned).collect(),
    }
}

fn templates(fields: &Value, commands: &Commands) -> Vec<Value> {
    let types = command_types(fields, commands);
    let template = |(position, name): (usize, &String)| {
        let described = fields["commands"].get(position).filter(|command| command.is_object()).cloned();
        described.unwrap_or_else(|| {
            let (_, text) =
                BUILT_IN.iter().find(|(known, _)| known == name).expect("the rules have checked it");
            serde_json::from_str(text).expect("the table has JSON")
        })
    };
    let mut templates = Vec::from_iter(types.iter().enumerate().map(template));
    // A `cas` expects a small number, which no other write would store.
    if ["write", "cas"].iter().all(|name| types.iter().any(|listed| listed == name)) {
        templates.push(json!({"type": "write", "key": "$key", "value": "$small"}));
    }
    templates
}
