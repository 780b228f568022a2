//! Turns each record of a log into an **entry**: its template, and how much it says about a failure.

use super::failing_code::{failing_code, has_message};
use crate::log_template::{Context, Level, LogLine, Masks};
use crate::panic_signature::signature_of;
use crate::stack::place_in_stack;
use crate::{Record, Weight, begins_record, causes_in, grouped, vocabulary};

/// Of a longer entry, so many lines count at each end.
const END_LINES: usize = 8;

pub struct Entry {
    /// The patterns of the entry's lines, joined with ` | `. For a stack, it includes only the innermost function in
    /// the program's own code.
    pub template: String,
    pub weight: Weight,
    pub has_stack: bool,
    pub is_fatal: bool,
    pub specific_words: usize,
}

/// The position, the template and the weight of each wanted line that begins an entry. Any line of the log may be missing.
pub fn messages(lines: &[&str], mut is_wanted: impl FnMut(&str) -> bool) -> Vec<(usize, String, Weight)> {
    let begins_entry = |at: &usize| begins_record(&lines[*at..]);
    let message = |at: usize| {
        let LogLine { template, level, .. } = LogLine::read(lines[at]);
        let weight = Weight::of(level, &template, false);
        template.contains(char::is_alphabetic).then_some((at, template, weight))
    };
    (0..lines.len()).filter(|at| is_wanted(lines[*at])).filter(begins_entry).filter_map(message).collect()
}

pub fn entries(lines: &[&str], masks: Masks) -> Vec<Entry> {
    grouped(lines)
        .iter()
        .map(|lines| Entry::of(lines, masks))
        .filter(|entry| !entry.template.is_empty())
        .collect()
}

/// Only the name of an exception, if the `code` that has raised it has the words of its message.
fn without_values<'a>(message: &'a str, code: &str) -> &'a str {
    message.split_once(": ").filter(|_| has_message(code)).map_or(message, |(name, _)| name)
}

impl Entry {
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
            parts
                .extend((part.contains(char::is_alphabetic) && !parts.contains(&&**part)).then_some(&**part));
        }
        let words = parts.join(" | ");
        let level = read.first().and_then(|line| line.level);
        let weight = Weight::of(level, &words, has_stack);
        let specific_words = vocabulary::specific_words(&words);
        let origin = signature_of("", place.as_deref(), &stack);
        let template = match Vec::from_iter(origin.functions.into_iter().chain(origin.file)).join(" in ") {
            origin if origin.is_empty() => words + &code,
            origin => format!("{words} (at {origin}){code}").trim_start().to_owned(),
        };
        Self { template, weight, has_stack, is_fatal: level == Some(Level::Fatal), specific_words }
    }

    /// Of the lines after its message, only its causes and its code count: the others may be a dump of any state. Its signature has its place.
    pub fn of_panic(message: &str, after: &[&str], masks: Masks) -> Self {
        let code = failing_code(after);
        let lines = message.lines().take(1).map(|line| without_values(line, &code)).chain(causes_in(after));
        let lines = Vec::from_iter(lines.map(str::to_owned));
        // Whether Rust prints a stack depends on the environment.
        let place = place_in_stack(after).filter(|place| !place.contains(".rs:"));
        let context = place.map_or(Context::None, |_| Context::KnownPlace { code: &code });
        let entry = Self::read_in(context, masks, &lines);
        Self { template: entry.template + &code, weight: Weight::Error, has_stack: true, ..entry }
    }

    /// Whether the entry is so generic that different bugs could print it, such as `fatal error, shutting down`.
    pub fn is_vague(&self) -> bool {
        self.specific_words
            <= if self.reports_end() { 2 } else { usize::from(self.weight != Weight::Unknown) }
    }

    pub fn reports_end(&self) -> bool {
        vocabulary::reports_end(&self.template)
    }

    /// Whether the entry includes its own value, stack or cause, so it is unlikely to be a catch-all message.
    pub fn has_details(&self) -> bool {
        self.has_stack || 3 <= self.specific_words && self.template.contains(['#', '=', ':'])
    }

    /// Whether the entry is a non-fatal error that network faults would cause in any program.
    pub fn is_noise(&self) -> bool {
        self.is_of_network() && !self.has_stack && !self.is_fatal && !vocabulary::reports_exit(&self.template)
    }

    pub fn is_of_network(&self) -> bool {
        vocabulary::is_of_network(&self.template) || vocabulary::is_passing(&self.template)
    }

    /// Whether the entry only says that the program is exiting.
    pub fn is_farewell(&self) -> bool {
        match self.weight {
            _ if self.has_stack => false,
            Weight::Error => self.is_vague() && self.reports_end(),
            _ => self.is_vague() || self.reports_end(),
        }
    }

    pub fn is_passing(&self) -> bool {
        !self.has_stack && vocabulary::is_passing(&self.template)
    }
}
