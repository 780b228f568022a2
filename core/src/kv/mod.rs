//! The key-value store: STRING, HASH and SET values under keys, and the commands on them.
//!
//! In the order in which to read: `command` and `answer`; `quoted_words` and `command_syntax`, their text form;
//! `encoding_primitives` and `command_encoding`, their binary form; `digest`, the hash by which replicas are compared;
//! `copy_on_write_map`, a map that is cheap to clone; `store`, the effect of the commands; `session`, which runs each
//! request once; `piece_reader` and `state_encoding`, the whole state as bytes; [`state_machine`], all of it as one. The
//! state is a pure function of the applied entries, so that equal logs give equal states.

mod command;
mod answer;
mod quoted_words;
mod command_syntax;
mod encoding_primitives;
mod command_encoding;
mod digest;
mod copy_on_write_map;
mod store;
mod session;
mod piece_reader;
mod state_encoding;
pub mod state_machine;

pub use answer::{Answer, ValueType};
pub use command::{Command, KEYS_MAX, NAME_MAX, Part, TooLong, VALUE_MAX};
pub use command_syntax::{ParseError, SYNOPSES, Synopsis};
pub use copy_on_write_map::{CopyOnWriteMap, Iter};
pub use encoding_primitives::{DecodeError, Problem};
pub use quoted_words::QuoteError;
pub use session::Limits;
pub use store::{ANSWER_MAX, Store, Value};

pub(crate) use encoding_primitives::{Reader, put_bytes, put_list, put_varint};
pub(crate) use session::{Admission, Sessions};
