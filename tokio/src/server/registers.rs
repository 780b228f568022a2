//! A ready-made application for servers that read and write text by key: its commands, its answers, and the model that
//! its histories are checked against.

use arbitrary::Unstructured;
use seaworthy_core::encoding::{ByHand, DecodeError, Encoding};
use seaworthy_history::Value;
use seaworthy_history::models::{Keyed, KeyedCommand, Register, RegisterAnswer, RegisterCommand};
use seaworthy_sim::Application;
use seaworthy_sim::specification::{DefaultSpecification, Specification, TextForm};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// The keys that random commands use.
const KEYS: [&str; 3] = ["a", "b", "c"];

/// The largest value that a random command writes.
const VALUE_MAX: u32 = 999_999_999;

/// A few keys, each of which holds the value of its last write. Values are decimal numbers, which rarely repeat.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Registers(BTreeMap<String, String>);

/// An operation on [`Registers`]. In a scenario it is `read KEY` or `write KEY VALUE`.
#[allow(missing_docs)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Reads a key. Answer with [`Answer::Value`].
    Read { key: String },
    /// Writes a key. Answer with [`Answer::Written`].
    Write { key: String, value: String },
}

/// The result of a [`Command`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer {
    /// `None` if the key has never been written.
    Value(Option<String>),
    /// The write has taken effect.
    Written,
}

impl Application for Registers {
    type Command = Command;
    type Answer = Answer;

    fn apply(&mut self, command: &Command) -> Answer {
        if let Command::Write { key, value } = command {
            self.0.insert(key.clone(), value.clone());
        }
        self.read(command).unwrap_or(Answer::Written)
    }

    fn read(&self, command: &Command) -> Option<Answer> {
        Self::is_read(command).then(|| Answer::Value(self.0.get(command.key()).cloned()))
    }

    fn is_read(command: &Command) -> bool {
        matches!(command, Command::Read { .. })
    }
}

impl DefaultSpecification<Registers> for ByHand {
    fn specification() -> Specification<Registers> {
        let answer = |answer: &Answer| match answer {
            Answer::Value(Some(value)) => format!("{value:?}"),
            Answer::Value(None) => "no value".to_owned(),
            Answer::Written => "ok".to_owned(),
        };
        let text = TextForm::<Registers> { parse: Command::parse, command: Command::to_string, answer };
        Specification::new(text, Command::draw)
            .with_model(Keyed(Register::default()), |command| command.key().into())
    }
}

impl Command {
    /// The key that it reads or writes.
    pub fn key(&self) -> &str {
        let (Self::Read { key } | Self::Write { key, .. }) = self;
        key
    }

    fn draw(random: &mut Unstructured<'_>) -> arbitrary::Result<Self> {
        let key = (*random.choose(&KEYS)?).to_owned();
        let is_read: bool = random.arbitrary()?;
        Ok(if is_read {
            Self::Read { key }
        } else {
            Self::Write { key, value: random.int_in_range(1..=VALUE_MAX)?.to_string() }
        })
    }

    fn parse(text: &str) -> Result<Self, String> {
        match Vec::from_iter(text.split_whitespace())[..] {
            ["read", key] => Ok(Self::Read { key: key.to_owned() }),
            ["write", key, value] => Ok(Self::Write { key: key.to_owned(), value: value.to_owned() }),
            _ => Err("a command is `read KEY` or `write KEY VALUE`".to_owned()),
        }
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Read { key } => write!(f, "read {key}"),
            Self::Write { key, value } => write!(f, "write {key} {value}"),
        }
    }
}

/// This is implemented by hand, because the method `ByHand` is what selects the [`DefaultSpecification`] above.
impl Encoding for Command {
    type Method = ByHand;

    fn encode(&self, out: &mut Vec<u8>) {
        let value = if let Self::Write { value, .. } = self { Some(value.clone()) } else { None };
        (self.key().to_owned(), value).encode(out);
    }

    fn decode(bytes: &[u8]) -> Result<(Self, &[u8]), DecodeError> {
        Ok(match <(String, Option<String>)>::decode(bytes)? {
            ((key, None), rest) => (Self::Read { key }, rest),
            ((key, Some(value)), rest) => (Self::Write { key, value }, rest),
        })
    }
}

impl From<Command> for KeyedCommand<RegisterCommand> {
    fn from(command: Command) -> Self {
        let key = Value::Text(command.key().into());
        match command {
            Command::Read { .. } => Self { key, command: RegisterCommand::Read },
            Command::Write { value, .. } => {
                Self { key, command: RegisterCommand::Write(Value::Text(value.into())) }
            }
        }
    }
}

impl From<Answer> for RegisterAnswer {
    fn from(answer: Answer) -> Self {
        match answer {
            Answer::Value(value) => Self::Value(value.map_or(Value::Nil, |text| Value::Text(text.into()))),
            Answer::Written => Self::Ok,
        }
    }
}
