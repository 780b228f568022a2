//! Defines the schema of a system file's `workloads` key, and works out which operations of each workload the file
//! supports.

use schemars::{Schema, SchemaGenerator, json_schema};
use seaworthy_history::workloads::{OPERATIONS, Operation, Workload as Kind};
use seaworthy_wire::commands::Commands;
use serde_json::{Map, Value, json};

/// The operations that the `operations` key can name. `receive` has no command, because it reads the lines that
/// `subscribe` prints.
pub(super) fn with_commands() -> impl Iterator<Item = &'static Operation> {
    OPERATIONS.iter().filter(|operation| operation.name != "receive")
}

pub(super) fn operation_named(name: &str) -> Option<&'static Operation> {
    with_commands().find(|operation| operation.name == name)
}

/// The options of each declared workload. If the file has `operations`, the options are completed to say which optional
/// ones it defines.
pub(super) fn declared(workloads: &Value, commands: &Commands) -> Map<String, Value> {
    let mut declared = crate::process::workloads::by_name(workloads).expect("the schema has checked it");
    for operation in
        OPERATIONS.iter().filter(|operation| operation.is_optional && !commands.operations.is_empty())
    {
        let Some(Value::Object(options)) = declared.get_mut(operation.workload.name()) else { continue };
        match (operation.name, commands.operations.contains_key(operation.name)) {
            ("tombstone", true) => {
                options.entry("tombstones").or_insert(true.into());
            }
            ("tombstone", false) | (_, true) => {}
            (name, false) => {
                let without = options.entry("without").or_insert(json!([]));
                let without = without.as_array_mut().expect("the schema has checked the types");
                without.retain(|listed| listed != name);
                without.push(name.into());
            }
        }
    }
    declared
}

/// The schema of the key: a list of names, or a table from names to options.
pub(super) fn schema(_: &mut SchemaGenerator) -> Schema {
    let tables = Value::from_iter(Kind::ALL.map(|kind| {
        let operations = Vec::from_iter(kind.operations().map(|operation| operation.name));
        let description = format!("Enables this workload, and sets its options. Without it, the workload is disabled. The workload's operations are: {}.", operations.join(", "));
        (kind.name(), json!({"description": description, "type": "object", "examples": [{}], "properties": options(kind)}))
    }));
    json_schema!({
        "type": ["array", "object"], "minItems": 1, "minProperties": 1,
        "items": {"type": "string", "enum": Kind::ALL}, "properties": tables,
    })
}

/// The schema of each option of a workload.
fn options(kind: Kind) -> Value {
    let flag = |description: &str| json!({"description": description, "type": "boolean", "examples": [true]});
    let without = |description: &str| {
        let optional = Vec::from_iter(
            kind.operations().filter(|operation| operation.is_optional).map(|operation| operation.name),
        );
        let description = format!(
            "{description} By default, an optional operation counts as supported if `operations` defines it. If you use a `client`, all of them do."
        );
        json!({
            "description": description, "type": "array", "items": {"type": "string", "enum": optional},
            "examples": [[optional.last()]],
        })
    };
    match kind {
        Kind::Register => json!({
            "without": without("The operations that the server does not support."),
            "stale_reads": flag("Whether a read may return an outdated value. Updates must still be linearizable."),
        }),
        Kind::Counter => {
            json!({"stale_reads": flag("Whether a read may return an outdated sum. Updates must still be linearizable.")})
        }
        Kind::Transactions => json!({
            "isolation": {
                "description": "The isolation level that the server promises. The default is `strict_serializable`.",
                "type": "string", "enum": ["strict_serializable", "serializable", "snapshot_isolation"], "examples": ["serializable"],
            },
        }),
        Kind::Log => json!({
            "tombstones": flag("Whether the server supports the `tombstone` operation. By default, it does if `operations` defines one."),
            "trims": flag("Whether the server may drop its oldest entries. Later appends must not reuse a dropped position."),
            "starts_ahead": flag("Whether a subscription may start beyond the end of the log."),
            "repeated_deliveries": flag("Whether a subscriber may receive the same entry more than once."),
            "repeated_appends": flag("Whether a single append may be stored twice."),
        }),
        Kind::Queue => json!({
            "without": without("The operations that the server does not support. If you list `confirm`, a take removes the message."),
            "redelivers": flag("Whether the server redelivers unconfirmed messages. If so, clients deliberately leave some messages unconfirmed."),
            "redelivers_within": {
                "description": "The longest time that the server may take to redeliver an unconfirmed message. The default is 60s.",
                "type": "string", "format": "time", "examples": ["2min"],
            },
            "repeated_deliveries": flag("Whether a message may be delivered again after it was confirmed."),
            "held_messages": {
                "description": "How many messages a consumer may hold at once, and confirm later in any order. The default is 1.",
                "type": "integer", "minimum": 1, "maximum": 255, "examples": [10],
            },
            "confirms_anywhere": flag("Whether a message may be confirmed on a different node from the one that delivered it."),
        }),
        Kind::Lock => json!({
            "without": without("The operations that the server does not support."),
            "lease": {
                "description": "The lease duration that clients request, from 10ms to 30s. The default is 1s.",
                "type": "string", "format": "time", "examples": ["5s"],
            },
        }),
    }
}
