//! The requests that a system file defines for a host to send directly. The simulator parses them to report mistakes,
//! and the host parses them to send them.

mod keys;
mod template;
mod sql;
mod statements;

pub use keys::{Connection, Encoding, ErrorPattern, Message, Request, Task};
pub use statements::{Body, HttpRequest, Protocol, Statement, SyntaxError};
pub use template::{Template, Values, as_text};
