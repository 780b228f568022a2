//! A key-value store with STRING, HASH and SET values.
//!
//! Start with `command` and `answer`. `quoted_words` and `command_syntax` define their text form, and
//! `command_encoding` their binary form. `store` executes the commands, and `state_encoding` serializes the resulting
//! state.

mod command;
mod answer;
mod quoted_words;
mod command_syntax;
mod command_encoding;
mod store;
mod state_encoding;
pub mod state_machine;

pub use crate::state_machine::Limits;
pub use answer::{Answer, ValueType};
pub use command::{Command, KEYS_MAX, NAME_MAX, Part, TooLong, VALUE_MAX};
pub use command_syntax::{ParseError, SYNOPSES, Synopsis};
pub use quoted_words::QuoteError;
pub use store::{ANSWER_MAX, ELEMENT_SIZE, Store, Value};
