//! The key-value store: STRING, HASH and SET values under keys, and the commands on them.
//!
//! In the order in which to read: `command` and `answer`; `quoted_words` and `command_syntax`, their text form;
//! `command_encoding`, their binary form; `store`, the effect of the commands; `state_encoding`, the state as bytes.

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

// Names of the release 6d33db6, see `old_names`.
#[doc(hidden)]
pub use {crate::encoding::DecodeError, crate::encoding::Problem, answer::ValueType as Kind};
