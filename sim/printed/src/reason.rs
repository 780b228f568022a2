//! Reads what a program blames for a failure, so that a fault excuses only the failures that it explains.

use super::record::Record;
use crate::log_template::is_among;

/// The system's own words and codes for a failed connection. All lists are in lower case, and `|` separates their phrases.
const FAILED_CONNECTION: &str = "connection refused|connection reset|connection aborted|connection closed|connection lost|\
    connection error|connection failed|connection timed out|connection terminated|connection is closed|lost connection|closed connection|\
    closed the connection|closed network connection|terminating connection|bad connection|conn closed|broken pipe|not connected|\
    cannot connect|could not connect|couldn't connect|failed to connect|unable to connect|error connecting|connect error|\
    connect exception|socket error|socket exception|socket closed|socket hang up|no route to host|host unreachable|\
    network unreachable|network is unreachable|unknown host|no such host|name resolution|name or service not known|\
    translate host name|lookup address|gaierror|i/o timeout|dial tcp|remote disconnected|closed channel exception|fetch failed|\
    econnrefused|econnreset|econnaborted|etimedout|epipe|ehostunreach|enetunreach|enotfound|eai again|abort handler";

const TIMEOUT: &str = "timeout|timed out|time out|deadline|elapsed";

/// What a program says when another one is gone, is not ready yet, or passes on an error.
const ABSENT_PEER: &str = "connect|connection|connections|connecting|reconnect|disconnected|socket|network|transport|upstream|\
    gateway|refused|unavailable|not available|unreachable|reach|went away|gone|is down|closed|dial|dns|resolve|heartbeat|\
    not ready|starting up|is loading|recovery mode|shutting down|shutdown|interrupted|canceled|cancelled|no leader|not leader|\
    not the leader|leader changed|leadership|quorum|brokers|no answer|no reply|no response|retries|attempts|giving up|gave up|\
    httperror|http error|urlerror|status code|server error|status 500|status 502|status 503|status 504|operational error|interface error|recv error|send error|\
    would block|bad file descriptor";

/// What a program says when its input ends too early.
const SHORT_INPUT: &str = "eof|eoferror|end of|incomplete|truncated|short read|empty|jsondecode|unpack|unpickling|\
    invalid literal|no such element";

/// A failed `assert` in C shows only its condition, so this includes the usual names for the result of a call.
const FAILED_DISK: &str = "space|enospc|edquot|quota|storage|full|input/output|i/o|io|eio|ioerror|ioexception|oserror|os error|errno|\
    disk|file|sync|fsync|fdatasync|msync|flush|write|pwrite|writing|written|append|save|persist|wal|snapshot|checkpoint|\
    rename|mkdir|truncate|ftruncate|fallocate|fwrite|fflush|fclose|fopen|rc|ret|rv|res|result|status|fd|ok|n ==|== 0|>= 0|!= -1";

/// The words with which a program says that its own state is wrong.
const BUGS: &str = "assert assertion invariant invariants bug inconsistent inconsistency mismatch differ differs impossible \
    corrupt corrupted corruption violated";

/// The words of a failure's message, and of the messages of its causes.
#[derive(Debug)]
pub struct Reason {
    /// The words in lower case, with one space between them and at each end.
    words: String,
    /// Whether the program says that its own state is wrong.
    pub is_bug: bool,
}

/// Joins a message and the messages among the lines around it, without any stack.
pub fn with_causes(message: &str, lines: &[&str]) -> String {
    Record::read(lines).text.into_iter().fold(message.to_owned(), |text, line| text + "\n" + line)
}

impl Reason {
    /// Reads a text that has the message on its first line, and the messages of its causes below.
    pub fn read(text: &str) -> Self {
        let message = spaced(text.lines().next().unwrap_or_default());
        let is_bug = message.split(' ').any(|word| is_among(word, BUGS));
        // An assertion can fail in the handler of an error that has nothing to do with it.
        Self { words: if is_bug { message } else { spaced(text) }, is_bug }
    }

    pub fn is_missing(&self) -> bool {
        self.words.trim().is_empty()
    }

    pub fn names_failed_connection(&self) -> bool {
        self.has(FAILED_CONNECTION)
    }

    pub fn names_broken_pipe(&self) -> bool {
        self.has("broken pipe|epipe")
    }

    /// Whether the message says that a peer is gone. An assertion about a connection pool uses the same
    /// words, so for a bug only a timeout counts.
    pub fn names_absent_peer(&self) -> bool {
        self.has(TIMEOUT) || (!self.is_bug && self.has(ABSENT_PEER))
    }

    pub fn names_short_input(&self) -> bool {
        self.has(SHORT_INPUT)
    }

    pub fn names_disk(&self) -> bool {
        self.has(FAILED_DISK)
    }

    fn has(&self, phrases: &str) -> bool {
        phrases.split('|').any(|phrase| self.words.contains(&spaced(phrase)))
    }
}

/// Splits a text into lower-case words with spaces around them. For example,
/// `ConnectionRefusedError: [Errno 111]` becomes
/// ` connection refused error errno 111 `. Comparison operators count as words.
fn spaced(text: &str) -> String {
    let mut words = String::from(" ");
    let mut previous = ' ';
    for character in text.chars() {
        let is_kept = character.is_alphanumeric() || "=<>!".contains(character);
        let continues = is_kept
            && previous.is_alphanumeric() == character.is_alphanumeric()
            && !(previous.is_lowercase() && character.is_uppercase());
        if !continues && !words.ends_with(' ') {
            words.push(' ');
        }
        if is_kept {
            words.extend(character.to_lowercase());
        }
        previous = character;
    }
    words.trim_end().to_owned() + " "
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_blames_only_what_it_names() {
        for (text, expected) in [
            ("ConnectionRefusedError: [Errno 111]", "connection peer disk"),
            ("Error: read ECONNRESET", "connection"),
            ("called `Result::unwrap()` on an `Err` value: Kind(BrokenPipe)", "connection disk"),
            ("RuntimeError: no orders\nredis.exceptions.ConnectionError: Error 111", "connection peer"),
            ("psycopg2.OperationalError: FATAL:  the database system is starting up", "peer"),
            ("panic: context deadline exceeded", "peer"),
            ("json.decoder.JSONDecodeError: Expecting value", "input"),
            ("panic: no space left on device", "disk"),
            ("Assertion `n==size' failed.", "disk"),
            ("Assertion `debits == credits' failed.", ""),
            ("panic: the balance is -500", ""),
            ("AssertionError: too many connections in the pool", ""),
            ("AssertionError: debits and credits differ\nConnectionResetError: [Errno 104]", ""),
        ] {
            let reason = Reason::read(text);
            let named = [
                reason.names_failed_connection().then_some("connection"),
                reason.names_absent_peer().then_some("peer"),
                reason.names_short_input().then_some("input"),
                reason.names_disk().then_some("disk"),
            ];
            assert_eq!(Vec::from_iter(named.into_iter().flatten()).join(" "), expected, "{text}");
        }
    }
}
