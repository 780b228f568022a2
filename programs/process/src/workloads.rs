//! Connects a server in another process to the built-in workloads: parses their declaration in `hello`, and converts
//! their commands and answers to and from JSON.

use super::json_commands::{Answer, Command, Commands};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::workloads;
use seaworthy_engine::base::workloads::{Carrier, Kind, Options, Workload};
use seaworthy_engine::engine::specification::{Specification, TextForm};
use seaworthy_engine::scenarios::json_text;
use serde::de::Error;
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};

/// Normalizes the `workloads` field, which may be a list of names, to an object from names to options.
pub fn by_name(json: &Value) -> Option<Map<String, Value>> {
    match json {
        Value::Null => Some(Map::new()),
        Value::Array(names) => {
            names.iter().map(|name| Some((name.as_str()?.to_owned(), Map::new().into()))).collect()
        }
        other => other.as_object().cloned(),
    }
}

/// Deserializes the `workloads` field. The result is sorted, so the order of the names does not matter.
pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Workload>, D::Error> {
    let declared = by_name(&Value::deserialize(deserializer)?).ok_or_else(|| {
        D::Error::custom("`workloads` is a list of names, or an object from names to options")
    })?;
    let workload = |(name, options): (String, Value)| {
        let kind = Kind::ALL.into_iter().find(|kind| kind.name() == name).ok_or_else(|| {
            D::Error::custom(format!(
                "unknown workload {name:?}, expected one of {}",
                Kind::ALL.map(Kind::name).join(", ")
            ))
        })?;
        let options = Option::<Options>::deserialize(options)
            .map_err(|mistake| D::Error::custom(format!("in the workload `{name}`, {mistake}")))?;
        Ok(Workload { kind, options: options.unwrap_or_default() })
    };
    let mut workloads = declared.into_iter().map(workload).collect::<Result<Vec<_>, _>>()?;
    workloads.sort_shared_by_key(|workload| workload.kind);
    Ok(workloads)
}

pub(super) fn specification() -> Specification<Commands> {
    let text = TextForm::<Commands> {
        parse: |text| workloads::Command::parse(text).map(pack),
        command: |command| command.text.clone(),
        answer: |answer| {
            workloads::answer_text(serde_json::from_str(&answer.json).expect("an answer is JSON"))
        },
    };
    let carrier = Carrier::<Commands> {
        pack_command: pack,
        unpack_command: unpack,
        pack_answer: |answer| Answer {
            json: answer.to_json().to_string(),
            kind: String::new(),
            versions: Vec::new(),
            is_unique: false,
        },
        unpack_answer: |command, answer| {
            workloads::Answer::read(command, &serde_json::from_str(&answer.json).expect("an answer is JSON"))
        },
    };
    Specification::of_workloads(text, |command| unpack(command).key().to_owned(), carrier)
}

/// Converts a workload's command to its JSON form.
fn pack(command: workloads::Command) -> Command {
    let text = json_text::write(&command);
    let kind = command.name().to_owned();
    Command { text, kind, has_key: !command.key().is_empty(), is_read: command.is_read() }
}

pub(super) fn unpack(command: &Command) -> workloads::Command {
    serde_json::from_str(&command.text).expect("`pack` has written it")
}
