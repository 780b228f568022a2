//! Defines the JSON commands and answers of a process that is not a Raft: how random commands are generated from
//! templates, and how they map to the register model for linearizability.

use arbitrary::Unstructured;
use seaworthy_engine::checking::LinearizableBySearch;
use seaworthy_engine::engine::specification::{Specification, TextForm, commands_from};
use seaworthy_engine::interface::replica::guarantees::{ClientCommand, WithoutModel};
use seaworthy_engine::scenarios::json_text;
use seaworthy_history::models::{Keyed, KeyedCommand, Register, RegisterAnswer, RegisterCommand};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::fmt;
use std::sync::Arc;

/// The values of the placeholder `$key`.
const KEYS: [&str; 3] = ["a", "b", "c"];

/// The largest values of the placeholders `$small` and `$random`. Both start at 1.
const SMALL_MAX: u32 = 4;
const RANDOM_MAX: u32 = 999_999_999;

/// The application type for a process that takes JSON commands.
pub type Commands = WithoutModel<Command>;

/// The version of each key, sorted by key. Versions are compared number by number.
pub(super) type Versions = Vec<(String, Vec<u64>)>;

/// A JSON object with a `type`.
#[derive(Clone, Serialize, Deserialize)]
pub struct Command {
    /// The compact JSON, with sorted keys.
    pub(super) text: String,
    pub(super) kind: String,
    pub(super) has_key: bool,
    /// Whether the command only reads. The other fields determine this, so it is not part of a fingerprint.
    #[serde(skip)]
    pub(super) is_read: bool,
}

/// The answer to a command.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Answer {
    /// Compact JSON.
    pub(super) json: String,
    /// The `type` of its command.
    pub(super) kind: String,
    pub(super) versions: Versions,
    /// Whether no other update has the same versions.
    pub(super) is_unique: bool,
}

impl Answer {
    /// Formats the answer as scenarios and histories do.
    pub(super) fn text(&self) -> String {
        json_text::write(&read(&self.json))
    }
}

impl ClientCommand for Command {
    type Answer = Answer;

    fn is_read(&self) -> bool {
        self.is_read
    }
}

impl fmt::Debug for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl Command {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        Self::of(&read(text))
            .ok_or_else(|| r#"a command is an object with a `type`, as in {"type":"read"}"#.into())
    }

    /// Like `parse`, but only accepts the commands that the model for linearizable systems understands.
    pub(super) fn parse_for_registers(text: &str) -> Result<Self, String> {
        let command = Self::parse(text)?;
        let json = read(text);
        let fields: &[&str] = match command.kind.as_str() {
            "read" => &["key"],
            "write" => &["key", "value"],
            "cas" => &["key", "from", "to"],
            _ => return Err("the `type` of a linearizable command is `read`, `write` or `cas`".into()),
        };
        match fields.iter().find(|field| json.get(field).is_none()) {
            Some(field) => Err(format!("a command of type `{}` needs `{field}`", command.kind)),
            None => Ok(command),
        }
    }

    fn of(json: &Value) -> Option<Self> {
        let kind = json.get("type")?.as_str()?.to_owned();
        Some(Self {
            text: json_text::write(json),
            is_read: kind == "read",
            kind,
            has_key: json.get("key").is_some(),
        })
    }
}

/// Parses JSON, and returns `null` if the text is not valid.
fn read(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_default()
}

pub(super) fn default_templates() -> Vec<Value> {
    vec![json!({"type": "read", "key": "$key"}), json!({"type": "write", "key": "$key", "value": "$random"})]
}

/// The template with the first value of each placeholder.
pub(super) fn sample(template: &Value) -> Value {
    fill(template, &mut Unstructured::new(&[]))
}

/// Replaces the placeholders of a template. When the random bytes have run out, each gets its first value.
fn fill(template: &Value, random: &mut Unstructured<'_>) -> Value {
    let mut draw_up_to = |most: u32| random.int_in_range(1..=most).unwrap_or(1);
    match template {
        Value::String(text) if text == "$key" => KEYS[draw_up_to(KEYS.len() as u32) as usize - 1].into(),
        Value::String(text) if text == "$small" => draw_up_to(SMALL_MAX).into(),
        Value::String(text) if text == "$random" => draw_up_to(RANDOM_MAX).into(),
        Value::Array(items) => items.iter().map(|item| fill(item, random)).collect(),
        Value::Object(fields) => {
            fields.iter().map(|(name, value)| (name.clone(), fill(value, random))).collect()
        }
        other => other.clone(),
    }
}

/// The test specification for a process with these valid templates. `has_own_commands` is false if they are register commands.
pub(super) fn specification(templates: Vec<Value>, has_own_commands: bool) -> Specification<Commands> {
    Specification {
        text: TextForm {
            parse: if has_own_commands { Command::parse } else { Command::parse_for_registers },
            command: |command| command.text.clone(),
            answer: Answer::text,
        },
        has_store_commands: false,
        key: |command| read(&command.text).get("key").map(json_text::write).unwrap_or_default(),
        commands: commands_from::<Commands>(Arc::new(move |random, _| {
            let template = random.choose(&templates)?;
            Command::of(&fill(template, random)).ok_or(arbitrary::Error::IncorrectFormat)
        })),
        linearizability: Arc::new(|_, _| Box::new(LinearizableBySearch::new(Keyed(Register::default())))),
        mistakes: None,
        properties: Vec::new(),
        carrier: None,
    }
}

/// Converts JSON to a value of the register model.
fn model_value(json: &Value) -> seaworthy_history::Value {
    use seaworthy_history::Value::{Integer, Nil, Text};
    if json.is_null() {
        Nil
    } else if let Some(number) = json.as_i64() {
        Integer(number)
    } else {
        Text(json_text::write(json).into())
    }
}

impl From<Command> for KeyedCommand<RegisterCommand> {
    fn from(command: Command) -> Self {
        let json = read(&command.text);
        let [key, value, from, to] = ["key", "value", "from", "to"].map(|field| model_value(&json[field]));
        let command = match command.kind.as_str() {
            "read" => RegisterCommand::Read,
            "write" => RegisterCommand::Write(value),
            _ => RegisterCommand::CompareAndSet(from, to),
        };
        Self { key, command }
    }
}

impl From<Answer> for RegisterAnswer {
    fn from(answer: Answer) -> Self {
        match (answer.kind.as_str(), answer.json.as_str()) {
            ("read", json) => Self::Value(model_value(&read(json))),
            ("cas", "false") => Self::Differs,
            _ => Self::Ok,
        }
    }
}
