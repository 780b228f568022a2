//! Represents a command in a system file, which is either a shell script or a list of arguments that needs no shell.

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;

/// A command, written as a string or as a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum CommandLine {
    /// A script for the shell.
    Script(String),
    /// A program and its arguments, in which no variable is expanded.
    Arguments(Vec<String>),
}

impl CommandLine {
    /// The shell script, or `None` if the command is a list of arguments.
    pub fn script(&self) -> Option<&String> {
        match self {
            Self::Script(script) => Some(script),
            Self::Arguments(_) => None,
        }
    }

    /// Whether the command is an empty list of arguments.
    pub fn is_empty(&self) -> bool {
        matches!(self, Self::Arguments(arguments) if arguments.is_empty())
    }
}

impl JsonSchema for CommandLine {
    fn schema_name() -> Cow<'static, str> {
        "CommandLine".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": ["string", "array"], "minLength": 1, "items": {"type": "string"}})
    }
}
