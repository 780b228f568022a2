//! Replaces the parts of a text that vary between runs with `#`: times, numbers, addresses, ids, keys and
//! values.

use super::names::{DATA_NAMES, PROGRAM_QUALIFIERS, without_names};
use super::telling_words::{is_identifier, is_non_latin, with_non_latin_words};
use super::varying_words::{is_hexadecimal, stable_part};
use super::{Context, Masks, is_among};
use crate::log_lines::{CODE_DIGITS_MAX, CODE_NAMES};

/// The extensions that mark a word as the name of a source file.
pub const SOURCE_EXTENSIONS: &str =
    "rs py go java kt scala clj js mjs cjs ts mts c cc cpp h hpp cs rb ex exs erl ml hs zig swift lua";

/// The top-level folders whose contents have different paths on another machine.
const MACHINE_FOLDERS: &str =
    "home Users root tmp private mnt work workspace workspaces build builds github __w nix";

/// The units that may follow a number.
const UNITS: &str = "ns us µs ms sec secs second seconds millisecond milliseconds min minute minutes hour hours byte bytes \
    kB MB GB KiB MiB GiB";

/// Before one of these words, `a` is a key rather than an article.
const AFTER_KEYS: &str =
    "is was has had does did not in at on of for from to by with and or but after before while because";

/// The maximum length of a list item, in bytes.
const ITEM_MAX: usize = 80;

/// A masked word with letters looks random if it is at least this long.
const RANDOM_WORD_MIN: usize = 5;

/// The groups of an id or an IPv6 address have at least this many digits.
const HEX_GROUP_MIN: usize = 4;

/// The padding of a large value is at least this long.
const PADDING_MIN: usize = 12;

pub(super) fn masked(text: &str, context: Context<'_>, masks: Masks) -> String {
    let text = without_folders_and_mail(text, masks);
    let mut result = String::new();
    let mut rest = text.as_str();
    let mut second_last = "";
    let mut previous = "";
    while let Some(start) = rest.find(is_in_word) {
        let (gap, from_word) = rest.split_at(start);
        let (text, after) = from_word.split_at(length_of_word(from_word));
        let word = Word { second_last, previous, gap, text, after, follows_mask: result.ends_with('#') };
        let stable = word.stable_part();
        let would_be_masked = stable.len() < text.len();
        if masks == Masks::Current
            && would_be_masked
            && let Some(kept) = word.distinctive_part()
        {
            result.extend([gap, &kept]);
        } else if stable.is_empty() {
            push_mask(&mut result, gap);
        } else {
            result.extend([gap, stable, if would_be_masked { "#" } else { "" }]);
        }
        if let Some((start, end)) = word.data_after() {
            result.extend([&after[..start], "#"]);
            rest = &after[end..];
            second_last = "";
            previous = "#";
        } else {
            rest = after;
            second_last = previous;
            previous = text;
        }
    }
    result.push_str(rest);
    let result = without_repeated_items(&without_names(&result, context, masks));
    // An empty list and a list of masks get the same template.
    ["[]", "['#']", "[\"#\"]"].iter().fold(result, |text, list| text.replace(list, "[#]"))
}

/// A word with its surroundings.
struct Word<'a> {
    /// The word before `previous`.
    second_last: &'a str,
    previous: &'a str,
    /// The text between the previous word and this one.
    gap: &'a str,
    text: &'a str,
    after: &'a str,
    /// Whether the last word was masked.
    follows_mask: bool,
}

impl<'a> Word<'a> {
    fn stable_part(&self) -> &'a str {
        if self.is_error_code() || self.is_article() {
            self.text
        } else if self.is_part_of_value()
            || (self.gap.ends_with('=') && is_among(self.text, "true false null nil"))
        {
            ""
        } else {
            stable_part(self.text)
        }
    }

    /// The part to keep of a word that only looks as if it varies, or `None` if it really does.
    fn distinctive_part(&self) -> Option<String> {
        if self.is_named_user() {
            None
        } else if self.text.contains(is_non_latin) {
            Some(with_non_latin_words(self.text))
        } else {
            (is_identifier(self.text) && !self.is_part_of_value()).then(|| self.text.to_owned())
        }
    }

    /// Whether this word names a user or a key, as `ann` does in `no cart for user ann`.
    fn is_named_user(&self) -> bool {
        self.gap == " " && self.second_last == "for" && is_among(self.previous, "key user customer tenant")
    }

    fn is_error_code(&self) -> bool {
        let name = last_part(self.previous);
        let is_named = is_among(name, CODE_NAMES)
            || (is_among(name, "err error") && (self.gap.starts_with('=') || !self.after.starts_with(' ')));
        let goes_on =
            self.after.strip_prefix(['.', ':', '-', '/']).is_some_and(|rest| rest.starts_with(is_in_word));
        is_named
            && self.text.starts_with(|c: char| c.is_ascii_digit())
            && self.text.len() <= CODE_DIGITS_MAX
            && !self.text.contains(char::is_lowercase)
            && self.gap.chars().all(|c| " :=\"'(-".contains(c))
            && !goes_on
    }

    fn is_article(&self) -> bool {
        let next = self.after.strip_prefix(' ').map_or("", |next| &next[..length_of_word(next)]);
        let is_key =
            is_among(next, AFTER_KEYS) || next.ends_with("ed") || is_among(self.previous, DATA_NAMES);
        self.text.eq_ignore_ascii_case("a")
            && (self.gap.ends_with(' ') || self.previous.is_empty())
            && next.starts_with(char::is_lowercase)
            && !is_key
    }

    /// Whether the word belongs to a value that varies, although its own spelling looks stable.
    fn is_part_of_value(&self) -> bool {
        let is_unit = self.follows_mask && self.gap == " " && is_among(self.text, UNITS);
        is_unit
            || self.is_named_user()
            || self.continues_random_id()
            || self.is_hex_group()
            || self.is_padding()
    }

    fn continues_random_id(&self) -> bool {
        let is_random = RANDOM_WORD_MIN <= self.previous.len() && self.previous.contains(char::is_alphabetic);
        self.follows_mask && is_random && ["-", "_"].contains(&self.gap)
    }

    /// Whether the word is a group of an id or an IPv6 address that happens to have only letters.
    fn is_hex_group(&self) -> bool {
        let next = self.after.strip_prefix(['-', ':']).map_or("", |next| &next[..length_of_word(next)]);
        let follows_group = self.follows_mask && ["-", ":", "::"].contains(&self.gap);
        let precedes_group =
            is_hexadecimal(next) && HEX_GROUP_MIN <= next.len() && HEX_GROUP_MIN <= self.text.len();
        (follows_group || precedes_group) && is_hexadecimal(self.text)
    }

    /// Whether the word is the padding of a large value, as in `7_32_kqx…`.
    fn is_padding(&self) -> bool {
        let is_number = |word: &str| word.parse::<u64>().is_ok();
        self.gap == "_"
            && is_number(self.second_last)
            && is_number(self.previous)
            && PADDING_MIN <= self.text.len()
    }

    /// If this word introduces data, as in `user "ann"`, returns where that data begins and ends in the text
    /// after the word.
    fn data_after(&self) -> Option<(usize, usize)> {
        let name = last_part(self.text);
        let is_compound = name != self.text;
        let qualifier = if is_compound { &self.text[..self.text.len() - name.len()] } else { self.previous };
        // In `error: key "x"`, the first word says nothing about the second.
        let is_qualified = (is_compound || self.gap.len() == 1 || self.gap == "` ") && self.gap != ".";
        if !is_among(name, DATA_NAMES) || (is_qualified && is_among(qualifier, PROGRAM_QUALIFIERS)) {
            return None;
        }
        let (start, value) = self.quoted_value().or_else(|| self.assigned_value())?;
        let is_single_word = !value.is_empty() && !value.contains(' ') && !value.starts_with(['=', '[']);
        is_single_word.then_some((start, start + value.len()))
    }

    /// The value in quotes that follows the word, and its offset in `after`.
    fn quoted_value(&self) -> Option<(usize, &'a str)> {
        [" ", "=", ": ", "\":", "\": ", "': ", "(", " ("].iter().find_map(|separator| {
            let rest = self.after.strip_prefix(separator)?;
            let quote = ["\"", "'", "`", "\\\""].into_iter().find(|quote| rest.starts_with(quote))?;
            let (value, _) = rest[quote.len()..].split_once(quote)?;
            Some((separator.len() + quote.len(), value))
        })
    }

    /// The value in `word=value`, and its offset in `after`.
    fn assigned_value(&self) -> Option<(usize, &'a str)> {
        let value = self.after.strip_prefix('=')?.split([' ', ',', ';', ')', '}', '"']).next()?;
        Some(("=".len(), value))
    }
}

/// Appends a mask. A single mask covers all parts of a time, an address or a list, and the sign of a number.
fn push_mask(result: &mut String, gap: &str) {
    let continues_mask =
        result.ends_with('#') && gap.len() <= 2 && gap.chars().all(|c| " .,:-+/_@".contains(c));
    if continues_mask {
        return;
    }
    let may_have_sign = 1 < gap.len() || result.is_empty();
    let gap = if may_have_sign { gap.strip_suffix(['-', '+']).unwrap_or(gap) } else { gap };
    result.extend([gap, "#"]);
}

fn is_in_word(character: char) -> bool {
    character.is_alphanumeric() || character == '#'
}

/// The length of the word at the start of `text`. A contraction such as `can't` counts as one word.
fn length_of_word(text: &str) -> usize {
    let length = text.find(|c| !is_in_word(c)).unwrap_or(text.len());
    if length <= 1 {
        return length;
    }
    let has_ending =
        |ending: &&str| text[length..].strip_prefix(ending).is_some_and(|rest| rest.starts_with(' '));
    length + ["'t", "'s"].into_iter().find(has_ending).map_or(0, str::len)
}

/// The last part of a camel-case name, such as `Id` for `requestId` and `ID` for `requestID`.
fn last_part(name: &str) -> &str {
    let is_hump = |[one, next]: &[u8; 2]| one.is_ascii_lowercase() && next.is_ascii_uppercase();
    name.as_bytes().array_windows().rposition(is_hump).map_or(name, |at| &name[at + 1..])
}

/// Masks email addresses, and reduces a path that differs between machines to its last name. Other paths are
/// kept, because they distinguish bugs, as `/data/wal` and `/data/index` do.
fn without_folders_and_mail(text: &str, masks: Masks) -> String {
    let is_end = |c: char| c.is_whitespace() || "\"'`()[]{}<>=,;".contains(c);
    let mut result = String::new();
    for piece in text.split_inclusive(is_end) {
        let (word, end) = piece.split_at(piece.trim_end_matches(is_end).len());
        // In a language without spaces, the words around an address would be masked along with it.
        let is_sentence = masks == Masks::Current && word.contains(is_non_latin);
        let kept = if !is_sentence && is_email_address(word) { "#" } else { without_machine_folders(word) };
        result.extend([kept, end]);
    }
    result
}

fn is_email_address(word: &str) -> bool {
    let Some((_, domain)) = word.split_once('@') else { return false };
    !word.contains(['/', ':']) && domain.contains('.') && domain.ends_with(char::is_alphabetic)
}

fn without_machine_folders(word: &str) -> &str {
    let Some(path) = word.trim_start_matches("file://").strip_prefix('/') else { return word };
    let top = path.split('/').next().unwrap_or(path);
    let name = path.rsplit('/').next().unwrap_or(path);
    let extension =
        name.split(':').next().and_then(|file| file.rsplit_once('.')).map_or("", |(_, extension)| extension);
    let differs = is_among(top, MACHINE_FOLDERS) || is_among(extension, SOURCE_EXTENSIONS);
    if differs && !name.is_empty() { name } else { word }
}

/// `[node#, node#, node#]` becomes `[node#]`, because the length of a list varies too.
fn without_repeated_items(text: &str) -> String {
    let mut result = String::new();
    let mut rest = text;
    while let Some(start) = rest.find([',', ' ']) {
        let after = rest[start + 1..].trim_start();
        result.push_str(&rest[..start]);
        let is_repeated = |item: &&str| {
            result.ends_with(item)
                && item.contains('#')
                && !result[..result.len() - item.len()].ends_with(is_in_word)
                && !after[item.len()..].starts_with(|c: char| is_in_word(c) || c == '=')
        };
        match (1..=ITEM_MAX).filter_map(|length| after.get(..length)).find(is_repeated) {
            Some(item) => rest = &after[item.len()..],
            None => {
                result.push_str(&rest[start..rest.len() - after.len()]);
                rest = after;
            }
        }
    }
    result + rest
}
