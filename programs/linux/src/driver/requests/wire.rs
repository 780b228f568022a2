//! What the three protocols have in common.

use serde_json::Value;

/// The reply to one statement.
pub(super) struct Reply {
    pub(super) content: Result<Content, ServerError>,
    /// Whether a transaction is open, so that the statement has had no effect yet.
    pub(super) is_in_transaction: bool,
    /// Whether the connection takes no further statement.
    pub(super) is_last: bool,
}

pub(super) enum Content {
    /// The statement has no result, as with `begin`.
    Nothing,
    /// The statement has no result, and committed a transaction. After `commit and chain`, the next one is already
    /// open.
    Committed,
    /// The rows that a statement without a result has changed.
    Count(u64),
    Value(Value),
    /// The statement was queued, and its result will arrive in `Executed`.
    Queued,
    Executed(Vec<Value>),
}

pub(super) struct ServerError {
    /// A status of HTTP, the first word of Redis, or an SQLSTATE.
    pub(super) code: String,
    pub(super) message: String,
    pub(super) redirect: Option<Redirect>,
}

pub(super) enum Redirect {
    /// The header `Location` of HTTP, which may be relative.
    Location(String),
    /// A host, and perhaps a colon and a port.
    Node(String),
}

/// Why a statement has no reply that tells its outcome.
pub(super) enum Failure {
    /// More bytes must arrive.
    Incomplete,
    Broken(String),
    /// No repetition can succeed, so the system file must change.
    Mistake(String),
}

/// The reply with which some bytes begin, and its length.
pub(super) type Parsed = Result<(Reply, usize), Failure>;

impl Failure {
    pub(super) fn not_in(protocol: &str, bytes: &[u8]) -> Self {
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
