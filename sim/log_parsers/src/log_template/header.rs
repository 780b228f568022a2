//! Reads the header that a logging library puts before the message of a plain line: a time, a level, a
//! process, a thread and a logger, in any order.

use super::varying_words::CALENDAR;
use super::{Level, is_among};

/// We look for the level among this many words at the start of a line.
const WORDS_MAX: usize = 10;

/// Unless they are in capitals, these words are more often part of a message than a level.
const COMMON_WORDS: &str = "log trace fine notice alert";

/// Returns the level of a line, and the line without the times, processes and threads in its header.
/// Whitespace is collapsed.
pub(super) fn without_times_and_threads(line: &str) -> (Option<Level>, String) {
    let words = Vec::from_iter(line.split_whitespace());
    let first = &words[..words.len().min(WORDS_MAX)];
    let level = (0..first.len()).find_map(|at| Some((at, level_in(first[at], &first[..at])?)));
    // Syslog has a host and a program after its time, and Redis a process before it.
    let clock = first.iter().take_while(|word| is_incidental(word)).position(|word| is_clock(word));
    let Some(landmark) = level.map(|(at, _)| at).or(clock) else { return (None, words.join(" ")) };
    // The header reaches to the level or the clock, and includes the incidental words after it.
    let length = landmark + 1 + words[landmark + 1..].iter().take_while(|word| is_incidental(word)).count();
    let (header, message) = words.split_at(length);
    let kept = header.iter().filter(|word| !is_incidental(word)).chain(message);
    (level.map(|(_, level)| level), Vec::from_iter(kept.copied()).join(" "))
}

/// Recognizes a level in words such as `INFO`, `[warn]`, `error:`, `ERRO[0003]`, `ERROR:root:no` and klog's
/// `E0102`.
fn level_in(word: &str, before: &[&str]) -> Option<Level> {
    if before.is_empty()
        && let Some((initial, date)) = word.split_at_checked(1)
        && date.len() == 4
        && date.bytes().all(|byte| byte.is_ascii_digit())
    {
        return Level::of_initial(initial);
    }
    let has_clock = before.iter().any(|word| is_clock(word));
    let is_first = before.iter().all(|word| is_incidental(word));
    let inner = word.trim_start_matches(['[', '<', '|']);
    let (name, rest) = inner.split_at(inner.find(|c: char| !c.is_ascii_alphabetic()).unwrap_or(inner.len()));
    let is_whole =
        rest.is_empty() || (rest.starts_with([':', '[', ']', '>', '|']) && !rest.starts_with("::"));
    let stands_as_level = if name.bytes().all(|byte| byte.is_ascii_uppercase()) {
        is_first || has_clock
    } else {
        is_first && (has_clock || !rest.is_empty()) && !is_among(name, COMMON_WORDS)
    };
    if is_whole && stands_as_level { Level::named(name) } else { None }
}

fn is_clock(word: &str) -> bool {
    word.as_bytes().array_windows().any(|part| matches!(part, [b'0'..=b'9', b':', b'0'..=b'5', b'0'..=b'9']))
        && is_incidental(word)
}

/// Whether a word of a header is a part of a time, a number, a separator or the name of a thread.
fn is_incidental(word: &str) -> bool {
    let has_digit = word.contains(|c: char| c.is_ascii_digit());
    let mut names = word.split(|c: char| !c.is_alphabetic()).filter(|name| !name.is_empty());
    names.all(|name| (has_digit && name.len() == 1) || is_among(name, CALENDAR)) || is_thread(word, has_digit)
}

fn is_thread(word: &str, has_digit: bool) -> bool {
    let is_in_brackets = word.ends_with(']') && !word.contains([':', '.', '=']);
    let is_named = || ["main", "thread", "worker", "pool"].iter().any(|part| word.contains(part));
    (is_in_brackets && ((has_digit && word.contains('-')) || is_named()))
        || ["MainThread", "Thread-", "ThreadId(", "ThreadPoolExecutor-", "tokio-runtime-"]
            .iter()
            .any(|start| word.trim_start_matches(['[', '(']).starts_with(start))
}
