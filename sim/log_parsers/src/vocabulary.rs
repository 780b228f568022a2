//! Classifies a message by its English words. A word that is not listed here counts as specific to its
//! message.

use crate::log_template::is_among;

/// The beginnings of words that report an error in a line without a level.
const TROUBLE_STARTS: &str = "error fail fatal panic exception traceback assert abort crash cannot can't couldn't unable invalid illegal \
    corrupt mismatch missing unexpect expected refus denied reject timeout timed violat inconsisten overflow exceed exhaust duplicate \
    conflict unknown unrecoverable deadlock truncated";
const TROUBLE: &str = "err no not never too bad wrong lost broken full negative EOF";

/// The words with which a program says that it is exiting.
const EXITS: &str = "exit exits exited exiting quit quitting bye goodbye aborting halt halted halting shut shutting shutdown \
    terminating died dying crashed crashing giving gave bailing continue proceed unrecoverable irrecoverable startup";

/// The words with which a program may also stop one of its parts, or pass on a part's error.
const ENDS: &str = "abort aborted stop stops stopped stopping terminate terminated closed closing dead killed canceled cancelled above previous earlier preceding \
    RecvError SendError PoisonError JoinError Disconnected";

/// Other words that fit any failure, also in the summary of a test runner.
const FILLERS: &str = "a an the of to in on at by for from with and or is are was has have had be been will it its this that not no now up \
    down out due because after during see all some one more other another can cannot can't could unable error errors err fatal \
    critical severe panic exception exceptions warn warning info debug failed failure failures fail failing occurred encountered \
    unexpected unexpectedly unhandled uncaught internal server service node process program application app main worker system daemon root \
    start starting started run running complete completed done finished gracefully graceful cleanly cleanup cleaning context code status \
    signal received log logs details output note backtrace test tests suite suites check checks result passed skipped ignored measured \
    filtered total time ran ok summary short snapshots build initialization initialize init setup launch something went wrong";

/// The words of an error that a program expects to be transient.
const TRANSIENT: &str = "retry retrying reconnect reconnecting ignoring ignored skipping refused reset unreachable ECONNREFUSED ECONNRESET";

/// The words of the errors that network faults cause in any program.
const NETWORK_ERRORS: &str = "timeout timed TimeoutError ETIMEDOUT deadline connection connect dial disconnected pipe EPIPE unavailable heartbeat socket upstream";

/// Parts of the names and codes that JavaScript, Python and Java use for a failed connection.
const CONNECTION_ERRORS: &str = "ECONNREFUSED ECONNRESET ECONNABORTED ETIMEDOUT EPIPE EHOSTUNREACH ENETUNREACH ENOTFOUND EAI_AGAIN \
    SocketError ConnectionError ConnectionRefusedError ConnectionResetError ConnectionAbortedError BrokenPipeError TimeoutError \
    ConnectError ConnectTimeout ReadTimeout RemoteDisconnected URLError gaierror ConnectException SocketException TimeoutException \
    NoRouteToHostException UnknownHostException ClosedChannelException";

/// The beginnings of words that a program uses when it carries on without some data.
const DISCARDING_STARTS: [&str; 3] = ["warn", "trunc", "ignor"];

/// Whether an exception with this first line says that a connection failed.
pub fn is_connection_error(message: &str) -> bool {
    CONNECTION_ERRORS.split(' ').any(|part| message.contains(part))
}

pub(super) fn reports_discarding(text: &str) -> bool {
    words(text).any(|word| DISCARDING_STARTS.iter().any(|start| word.to_ascii_lowercase().starts_with(start)))
}

pub fn reports_trouble(text: &str) -> bool {
    names_error(text) || words(text).any(|word| is_among(word, TROUBLE))
}

/// Like [`reports_trouble`], but everyday words such as "no" and "full" are not enough.
pub(super) fn names_error(text: &str) -> bool {
    words(text).any(|word| {
        let lower = word.to_ascii_lowercase();
        let is_errno =
            3 <= word.len() && word.starts_with('E') && word.bytes().all(|byte| byte.is_ascii_uppercase());
        TROUBLE_STARTS.split(' ').any(|start| lower.starts_with(start)) || is_errno || is_exception(word)
    })
}

pub fn reports_end(text: &str) -> bool {
    words(text).any(is_end_word)
}

pub fn reports_exit(text: &str) -> bool {
    words(text).any(|word| is_among(word, EXITS))
}

fn is_end_word(word: &str) -> bool {
    is_among(word, EXITS) || is_among(word, ENDS)
}

/// Whether the text is about a transient error.
pub fn is_transient(text: &str) -> bool {
    words(text).any(|word| is_among(word, TRANSIENT))
}

pub fn is_of_network(text: &str) -> bool {
    words(text).any(|word| is_among(word, NETWORK_ERRORS))
}

/// Counts the words of a template that say what happened. The names of loggers, files, fields and exceptions
/// don't count.
pub fn specific_words(template: &str) -> usize {
    let said = template.split(' ').filter_map(|part| match part.split_once('=') {
        Some((name, value)) => {
            words(name).any(|word| is_among(word, "err error reason cause")).then_some(value)
        }
        None => {
            let is_name = part.trim_end_matches('.').contains(['.', '[', ']']) || part.contains("::");
            (!is_name).then_some(part)
        }
    });
    said.flat_map(words)
        .filter(|word| !is_end_word(word) && !is_among(word, FILLERS) && !is_exception(word))
        .count()
}

fn is_exception(word: &str) -> bool {
    word.ends_with("Error") || word.ends_with("Exception")
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|c: char| !c.is_alphabetic() && c != '\'');
    words.map(|word| word.trim_matches('\'')).filter(|word| !word.is_empty())
}
