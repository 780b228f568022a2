//! Turns each record of a log into an **entry**, which holds its template and how much it says about a
//! failure.

use super::failing_code::{failing_code, has_message};
use crate::log_template::{Context, Level, LogLine, Masks};
use crate::panic_signature::signature_of;
use crate::stack::place_in_stack;
use crate::{Record, Weight, begins_record, causes_in, grouped, vocabulary};

/// In a long entry, only this many lines at the start and at the end count.
const END_LINES: usize = 8;

/// A message about the program's end is vague if it has at most this many specific words.
const VAGUE_END_WORDS_MAX: usize = 2;

/// An entry needs at least this many specific words to count as detailed.
const DETAILED_WORDS_MIN: usize = 3;

pub struct Entry {
    /// The patterns of the entry's lines, joined with ` | `. For a stack, it includes only the innermost function in
    /// the program's own code.
    pub template: String,
    pub weight: Weight,
    pub has_stack: bool,
    pub is_fatal: bool,
    pub specific_words: usize,
}

/// Returns the position, the template and the weight of each wanted line that begins an entry. This works
/// even if some lines of the log are missing.
pub fn messages(lines: &[&str], mut is_wanted: impl FnMut(&str) -> bool) -> Vec<(usize, String, Weight)> {
    let mut messages = Vec::new();
    for (at, line) in lines.iter().enumerate() {
        if !is_wanted(line) || !begins_record(&lines[at..]) {
            continue;
        }
        let LogLine { template, level, .. } = LogLine::read(line);
        if template.contains(char::is_alphabetic) {
            let has_stack = false;
            let weight = Weight::of(level, &template, has_stack);
            messages.push((at, template, weight));
        }
    }
    messages
}

pub fn entries(lines: &[&str], masks: Masks) -> Vec<Entry> {
    grouped(lines)
        .iter()
        .map(|lines| Entry::of(lines, masks))
        .filter(|entry| !entry.template.is_empty())
        .collect()
}

/// Reduces a message to the name of its exception, if the `code` that raised it already contains the
/// message's words.
fn without_values<'a>(message: &'a str, code: &str) -> &'a str {
    match message.split_once(": ") {
        Some((name, _)) if has_message(code) => name,
        _ => message,
    }
}

impl Entry {
    /// Reads the lines of a record. If they turn out to have a stack, reads them again with that context.
    pub fn of(lines: &[String], masks: Masks) -> Self {
        let entry = Self::read_in(Context::None, masks, lines);
        let code = failing_code(&Vec::from_iter(lines.iter().map(String::as_str)));
        if entry.has_stack { Self::read_in(Context::KnownPlace { code: &code }, masks, lines) } else { entry }
    }

    fn read_in(context: Context<'_>, masks: Masks, lines: &[String]) -> Self {
        let Record { mut text, stack } = Record::read(&Vec::from_iter(lines.iter().map(String::as_str)));
        let stack = Vec::from_iter(stack.iter().map(String::as_str));
        let code = failing_code(&stack);
        if let Some(message) = text.last_mut() {
            *message = without_values(message, &code);
        }
        let (start, rest) = text.split_at(text.len().min(END_LINES));
        let end = &rest[rest.len().saturating_sub(END_LINES)..];
        let read = Vec::from_iter(start.iter().chain(end).map(|line| LogLine::read_in(context, masks, line)));
        let inner = Vec::from_iter(read.iter().flat_map(|line| &line.inner_lines).map(String::as_str));
        let inner = entries(&inner, masks);
        let place = place_in_stack(&stack);
        let has_stack = place.is_some() || inner.iter().any(|entry| entry.has_stack);
        let mut parts = Vec::<&str>::new();
        for part in read.iter().map(|line| &line.template).chain(inner.iter().map(|entry| &entry.template)) {
            if part.contains(char::is_alphabetic) && !parts.contains(&part.as_str()) {
                parts.push(part);
            }
        }
        let words = parts.join(" | ");
        let level = read.first().and_then(|line| line.level);
        let weight = Weight::of(level, &words, has_stack);
        let specific_words = vocabulary::specific_words(&words);
        let signature = signature_of("", place.as_deref(), &stack);
        let origin = Vec::from_iter(signature.functions.into_iter().chain(signature.file)).join(" in ");
        let template = if origin.is_empty() {
            words + &code
        } else {
            format!("{words} (at {origin}){code}").trim_start().to_owned()
        };
        Self { template, weight, has_stack, is_fatal: level == Some(Level::Fatal), specific_words }
    }

    /// Builds the entry for a panic. Of the lines `after` its message, only the causes and the failing code
    /// count, because the others may be a dump of arbitrary state. The panic's place is left to its
    /// signature.
    pub fn of_panic(message: &str, after: &[&str], masks: Masks) -> Self {
        let code = failing_code(after);
        let lines = message.lines().take(1).map(|line| without_values(line, &code)).chain(causes_in(after));
        let lines = Vec::from_iter(lines.map(str::to_owned));
        // Ignore a place in Rust, because whether Rust prints a stack depends on the environment.
        let place = place_in_stack(after).filter(|place| !place.contains(".rs:"));
        let context = if place.is_some() { Context::KnownPlace { code: &code } } else { Context::None };
        let entry = Self::read_in(context, masks, &lines);
        Self { template: entry.template + &code, weight: Weight::Error, has_stack: true, ..entry }
    }

    /// Whether the entry is so generic that different bugs could print it, such as `fatal error, shutting down`.
    pub fn is_vague(&self) -> bool {
        if self.reports_end() {
            self.specific_words <= VAGUE_END_WORDS_MAX
        } else if self.weight == Weight::Unknown {
            self.specific_words == 0
        } else {
            self.specific_words <= 1
        }
    }

    pub fn reports_end(&self) -> bool {
        vocabulary::reports_end(&self.template)
    }

    /// Whether the entry includes its own value, stack or cause, so it is unlikely to be a catch-all message.
    pub fn has_details(&self) -> bool {
        self.has_stack
            || (DETAILED_WORDS_MIN <= self.specific_words && self.template.contains(['#', '=', ':']))
    }

    /// Whether the entry is a non-fatal error that network faults would cause in any program.
    pub fn is_noise(&self) -> bool {
        self.is_of_network() && !self.has_stack && !self.is_fatal && !vocabulary::reports_exit(&self.template)
    }

    pub fn is_of_network(&self) -> bool {
        vocabulary::is_of_network(&self.template) || vocabulary::is_transient(&self.template)
    }

    /// Whether the entry only says that the program is exiting.
    pub fn is_farewell(&self) -> bool {
        if self.has_stack {
            return false;
        }
        match self.weight {
            Weight::Error => self.is_vague() && self.reports_end(),
            _ => self.is_vague() || self.reports_end(),
        }
    }

    /// Whether the entry is about a transient error, such as one that the program will retry.
    pub fn is_transient(&self) -> bool {
        !self.has_stack && vocabulary::is_transient(&self.template)
    }
}
