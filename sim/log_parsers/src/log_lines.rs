//! The log lines that a host reports in every run, so that a sweep can tell which ones are rare.

use crate::phrases::contains_phrase;
use serde::{Deserialize, Serialize};

/// A short number after one of these words is an error code.
pub const CODE_NAMES: &str = "errno code status sqlstate signal http rc invariant";

/// The maximum number of digits in an error code.
pub const CODE_DIGITS_MAX: usize = 5;

/// A line whose [`Shape`] is new for this start of the host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewLine {
    /// The line, without its line break.
    pub text: String,
    /// The path of the line's log file, or `None` for stdout and stderr.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
}

/// Two hashes of a line, which are much cheaper to compute than its template. Lines with the same shape
/// almost always have the same template.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Shape {
    /// The hash of the characters between the words.
    pub punctuation: u64,
    /// The hash of the words that contain no digit, and of the error codes.
    pub words: u64,
}

/// Hosts cap the lines of each class separately, so that ordinary lines never crowd out an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LineClass {
    /// The line may be an error. The simulator decides its real severity.
    PossibleError,
    /// Any other line.
    Ordinary,
}

impl LineClass {
    /// A quick guess, which prefers [`Self::PossibleError`] when in doubt.
    pub fn of(line: &[u8]) -> Self {
        const PARTS: [&[u8; 3]; 9] = [b"err", b"fat", b"ftl", b"pan", b"cri", b"sev", b"fai", b"exc", b"eme"];
        let begins_alarm = |word: &[u8]| {
            // The `m` ends the code of a color.
            let word = word.strip_prefix(b"m").unwrap_or(word);
            word.first_chunk::<3>()
                .is_some_and(|start| PARTS.iter().any(|part| start.eq_ignore_ascii_case(*part)))
        };
        // klog begins with the initial of the level, and pino uses the numbers 50 and 60.
        let has_coded_level = matches!(line, [b'E' | b'F', b'0'..=b'9', ..])
            || line.array_windows().any(|part| [b"vel\":50", b"vel\":60"].contains(&part));
        let mut words = line.split(|byte| !byte.is_ascii_alphabetic());
        if has_coded_level || words.any(begins_alarm) || contains_phrase(line) {
            Self::PossibleError
        } else {
            Self::Ordinary
        }
    }
}

impl Shape {
    /// A hash for each word of a line. All words with a digit have the same hash.
    pub fn of_each_word(line: &[u8]) -> impl Iterator<Item = u64> {
        let words = line.split(|byte| !is_in_word(byte)).filter(|word| !word.is_empty());
        words.map(|word| add_to_hash(0, if word.iter().any(u8::is_ascii_digit) { b"#" } else { word }))
    }

    /// Computes the shape of a line, which must not include its line break.
    pub fn of(line: &[u8]) -> Self {
        let mut shape = Self { punctuation: 0, words: 0 };
        let mut previous: &[u8] = &[];
        // A language without spaces puts numbers right between its words.
        let kind = |byte: &u8| (is_in_word(byte), byte.is_ascii());
        for piece in line.chunk_by(|one, next| kind(one) == kind(next)) {
            if !is_in_word(&piece[0]) {
                shape.punctuation = add_to_hash(shape.punctuation, piece);
                continue;
            }
            let is_stable = !piece.iter().any(u8::is_ascii_digit)
                || (piece.len() <= CODE_DIGITS_MAX && may_name_code(previous));
            shape.words = add_to_hash(shape.words, if is_stable { piece } else { b"#" });
            previous = piece;
        }
        shape
    }
}

fn is_in_word(byte: &u8) -> bool {
    byte.is_ascii_alphanumeric() || *byte == b'_' || !byte.is_ascii()
}

fn may_name_code(word: &[u8]) -> bool {
    let ends_with = |name: &str| {
        word.len().checked_sub(name.len()).is_some_and(|at| word[at..].eq_ignore_ascii_case(name.as_bytes()))
    };
    word.last().is_some_and(u8::is_ascii_alphabetic)
        && CODE_NAMES.split(' ').chain(["err", "error"]).any(ends_with)
}

/// Adds a piece to an FNV-1a hash, followed by a separator.
fn add_to_hash(hash: u64, bytes: &[u8]) -> u64 {
    bytes
        .iter()
        .chain(&[0xff])
        .fold(hash, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3))
}
