//! Recognizes words that look random by their spelling, but that a programmer wrote and that tell bugs apart.

use super::is_among;
use super::varying_words::{longest_consonants, stable_part};

/// The parts of identifiers that are too short, or have too few vowels, to be recognized as words.
const SHORT_WORDS: &str =
    "an as at by db do fd fs go id if in io ip is no of ok on or to tx up cfg cmd ctx msg txn";

/// The longest acronym within an identifier, such as `HTTPS`.
const ACRONYM_MAX: usize = 5;

/// The minimum total number of letters in the words of an identifier.
const LETTERS_MIN: usize = 6;

/// A pronounceable word has at least this many letters, and at most this many consonants in a row.
const WORD_LETTERS_MIN: usize = 3;
const WORD_CONSONANTS_MAX: usize = 4;

/// Whether a character is a letter of another script. The micro sign is not, because it belongs to units such as `12µs`.
pub fn is_non_latin(character: char) -> bool {
    let is_latin = matches!(character, '\0'..='\u{2ff}' | '\u{1e00}'..='\u{1eff}');
    character.is_alphabetic() && !is_latin && character != 'μ'
}

/// Masks only the numbers and ids within a word. Chinese, Japanese and Thai have no spaces, so one word can be a whole sentence.
pub fn with_non_latin_words(word: &str) -> String {
    let mut result = String::new();
    let mut rest = word;
    while !rest.is_empty() {
        let (latin, after) = rest.split_at(rest.find(is_non_latin).unwrap_or(rest.len()));
        let (other, after) = after.split_at(after.find(|c| !is_non_latin(c)).unwrap_or(after.len()));
        let kept = if is_identifier(latin) { latin } else { stable_part(latin) };
        result.extend([kept, if kept.len() < latin.len() { "#" } else { "" }, other]);
        rest = after;
    }
    result
}

/// Whether a word is the name of an error, or a name from the source code with an acronym in it, such as `getUserByID` or
/// `TestS3Upload`. Plain camel case is not masked in the first place.
pub(super) fn is_identifier(word: &str) -> bool {
    if !word.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        return false;
    }
    let parts = parts(word);
    if matches!(parts[..], ["Err" | "err", _, ..] | [_, .., "Error" | "Exception"]) {
        return true;
    }
    // Outside the name of an error, a number at the end usually counts something, as in `TestUser17`.
    if word.ends_with(|c: char| c.is_ascii_digit()) {
        return false;
    }
    let (words, others): (Vec<&str>, Vec<&str>) = parts.into_iter().partition(|part| is_word(part));
    // A random id has an occasional syllable too, but not that many.
    let has_enough_words = others.len() < words.len() && LETTERS_MIN <= words.concat().len();
    has_enough_words && !others.is_empty() && others.into_iter().all(is_acronym)
}

fn is_acronym(part: &str) -> bool {
    (2..=ACRONYM_MAX).contains(&part.len())
        && part.starts_with(char::is_uppercase)
        && !part.contains(char::is_lowercase)
}

fn is_word(part: &str) -> bool {
    let has_small_letters = part.bytes().skip(1).all(|byte| byte.is_ascii_lowercase());
    let consonants = longest_consonants(part);
    let has_vowel = consonants < part.len();
    let is_pronounceable = WORD_LETTERS_MIN <= part.len() && has_vowel && consonants <= WORD_CONSONANTS_MAX;
    has_small_letters
        && part.starts_with(char::is_alphabetic)
        && (is_pronounceable || is_among(part, SHORT_WORDS))
}

/// Splits `getHTTP2Stream` into `get`, `HTTP2` and `Stream`.
fn parts(word: &str) -> Vec<&str> {
    let bytes = word.as_bytes();
    let mut parts = Vec::new();
    let mut start = 0;
    for at in 1..bytes.len() {
        let follows_word = bytes[at - 1].is_ascii_lowercase() && !bytes[at].is_ascii_lowercase();
        let begins_word =
            bytes[at].is_ascii_uppercase() && bytes.get(at + 1).is_some_and(u8::is_ascii_lowercase);
        if follows_word || begins_word {
            parts.push(&word[start..at]);
            start = at;
        }
    }
    parts.push(&word[start..]);
    parts
}
