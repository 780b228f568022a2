//! Defines the replies, failures and parsing functions that the HTTP, Redis and PostgreSQL clients share.

use serde_json::Value;

/// The reply to one statement.
pub(super) struct Reply {
    pub(super) content: Result<Content, ServerError>,
    /// Whether a transaction is open, in which case the statement hasn't taken effect yet.
    pub(super) is_in_transaction: bool,
    /// Whether this is the last reply, after which the connection can't be used.
    pub(super) is_last: bool,
}

pub(super) enum Content {
    /// The statement has no result, as with `begin`.
    Nothing,
    /// The statement has no result, and committed a transaction. After `commit and chain`, the next one is already
    /// open.
    Committed,
    /// How many rows were changed by a statement that returns none.
    Count(u64),
    Value(Value),
    /// The statement was queued, and its result will arrive in `Executed`.
    Queued,
    /// The results of the queued statements, which Redis returns for `EXEC`.
    Executed(Vec<Value>),
}

pub(super) struct ServerError {
    /// An HTTP status, the first word of a Redis error, or an SQLSTATE.
    pub(super) code: String,
    pub(super) message: String,
    pub(super) redirect: Option<Redirect>,
}

pub(super) enum Redirect {
    /// An HTTP `Location` header, which may be relative.
    Location(String),
    /// A host, optionally followed by a colon and a port.
    Node(String),
}

/// Why there is no usable reply to a statement.
pub(super) enum Failure {
    /// More bytes must arrive.
    Incomplete,
    /// The connection failed, or the server violated the protocol.
    Broken(String),
    /// Retrying can't help, because the system file contains a mistake.
    Mistake(String),
}

/// The first reply in a buffer, and its length in bytes.
pub(super) type Parsed = Result<(Reply, usize), Failure>;

impl Failure {
    /// The failure for bytes that don't follow `protocol`.
    pub(super) fn not_in(protocol: &str, bytes: &[u8]) -> Self {
        // These bytes begin a TLS alert.
        if let [0x15, 3, ..] = bytes {
            return Self::Mistake("the server speaks TLS, which requests do not support".into());
        }
        Self::Broken(format!(
            "the reply is not in {protocol}: {}",
            bytes[..bytes.len().min(60)].escape_ascii()
        ))
    }
}

pub(super) fn take<'a>(bytes: &mut &'a [u8], length: usize) -> Result<&'a [u8], Failure> {
    bytes.split_off(..length).ok_or(Failure::Incomplete)
}

/// Returns the line without its CRLF.
pub(super) fn take_line<'a>(bytes: &mut &'a [u8]) -> Result<&'a [u8], Failure> {
    let length = memchr::memmem::find(bytes, b"\r\n").ok_or(Failure::Incomplete)?;
    Ok(&take(bytes, length + 2)?[..length])
}

pub(super) fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}
