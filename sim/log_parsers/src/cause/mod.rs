//! Picks the lines of a program's output that distinguish its failure from others, and returns their
//! templates.
//!
//! The last line often says only that the program is exiting, so the errors before it count too. An unrelated
//! error may then give one bug a second id, but that does less harm than one id for two bugs.

pub mod entry;
mod failing_code;
mod test_reports;
mod failed_tests;
mod assertion;

pub use assertion::failed_assertion;
pub use entry::messages;
pub use failed_tests::{failed_tests, further_failed_tests, templates_of_failed_tests};

use crate::Weight;
use crate::log_template::DualTemplates;
use entry::{Entry, entries};

/// How many entries before the last one are searched.
const ENTRIES_MAX: usize = 40;

pub const TEMPLATES_MAX: usize = 6;

/// How many unrelated entries may separate an error from an earlier one that explains it.
const GAP_MAX: usize = 3;

/// Whether a stack distinguishes a failure from others. Without one, a line that isn't an error may have to.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Stack {
    Known,
    Unknown,
}

/// The templates for a program that exited after printing `text`.
pub fn templates_of_exit(text: &str) -> DualTemplates {
    DualTemplates::of(|masks| {
        let entries = entries(&Vec::from_iter(text.lines()), masks);
        entries
            .split_last()
            .map_or_else(Vec::new, |(last, earlier)| with_causes(last, earlier, Stack::Unknown))
    })
}

/// The templates for a program that aborted after printing `text`. Its stack is known, so an ordinary line
/// adds nothing.
pub fn templates_of_abort(text: &str) -> DualTemplates {
    DualTemplates::of(|masks| {
        let entries = entries(&Vec::from_iter(text.lines()), masks);
        match entries.iter().rposition(|entry| entry.weight == Weight::Error) {
            Some(at) if entries.len() <= at + 1 + GAP_MAX => {
                with_causes(&entries[at], &entries[..at], Stack::Known)
            }
            _ => Vec::new(),
        }
    })
}

/// For a panic or an exception, with the lines that were printed `before` and `after` its message.
pub fn templates_of_panic(before: &[&str], message: &str, after: &[&str]) -> DualTemplates {
    DualTemplates::of(|masks| {
        with_causes(&Entry::of_panic(message, after, masks), &entries(before, masks), Stack::Known)
    })
}

/// Like `templates_of_panic`, for a single text that contains a message followed by its stack.
pub fn templates_of_text(text: &str) -> DualTemplates {
    let lines = Vec::from_iter(text.lines());
    let of_panic = |(message, after): (&&str, &[&str])| templates_of_panic(&[], message, after);
    lines.split_first().map(of_panic).unwrap_or_default()
}

/// Returns the templates of `last` and of the earlier entries that explain it, earliest first.
fn with_causes(last: &Entry, earlier: &[Entry], stack: Stack) -> Vec<String> {
    let needs_words = stack == Stack::Unknown;
    let earlier = &earlier[earlier.len().saturating_sub(ENTRIES_MAX)..];
    let lack_cause = |chosen: &[&Entry]| chosen.iter().all(|entry| entry.is_vague() && !entry.has_stack);
    let mut chosen = vec![last];
    let mut gap = 0;
    for entry in earlier.iter().rev() {
        if gap_max(chosen[chosen.len() - 1]) < gap || TEMPLATES_MAX <= chosen.len() {
            break;
        }
        let has_detailed_cause = || chosen.iter().any(|other| other.has_details() && !other.is_noise());
        let counts = match entry.weight {
            Weight::Error if entry.is_noise() && has_detailed_cause() => false,
            Weight::Error => lack_cause(&chosen) || !entry.is_transient(),
            Weight::Unknown => needs_words && lack_cause(&chosen) && !entry.is_vague(),
            Weight::Warning | Weight::Routine => false,
        };
        if !counts {
            gap += usize::from(!entry.is_vague());
        } else if chosen.iter().all(|other| other.template != entry.template) {
            chosen.push(entry);
            gap = 0;
        }
    }
    if needs_words && lack_cause(&chosen) {
        // Nothing so far explains the failure, so fall back on the last warning, or on the last specific line.
        let says_nothing = chosen.iter().all(|entry| entry.specific_words == 0);
        let warning = earlier.iter().rfind(|entry| entry.weight == Weight::Warning);
        if let Some(warning) = warning {
            chosen.push(warning);
        } else if says_nothing && let Some(specific) = earlier.iter().rfind(|entry| !entry.is_vague()) {
            chosen.push(specific);
        }
    }
    drop_minor_entries(&mut chosen);
    chosen.iter().rev().map(|entry| entry.template.clone()).collect()
}

/// Drops the minor entries around a fatal error, because what a program manages to print as it dies is a matter of
/// chance. Network errors don't count as fatal, since they may well have been handled.
fn drop_minor_entries(chosen: &mut Vec<&Entry>) {
    let errors = Vec::from_iter(chosen.iter().copied().filter(|entry| entry.weight == Weight::Error));
    let is_grave = |entry: &&Entry| entry.has_stack || (entry.is_fatal && !entry.is_vague());
    if errors.iter().any(|entry| is_grave(entry) && !entry.is_of_network()) {
        chosen
            .retain(|entry| !entry.is_noise() && !matches!(entry.weight, Weight::Routine | Weight::Warning));
    }
    if errors.iter().any(|entry| entry.has_stack || !entry.is_vague()) {
        chosen.retain(|entry| !entry.is_farewell());
    }
}

/// How many other entries may lie between this one and its cause.
fn gap_max(entry: &Entry) -> usize {
    if entry.weight != Weight::Error || entry.is_vague() || entry.reports_end() {
        ENTRIES_MAX
    } else if entry.has_details() && !entry.is_noise() {
        0
    } else {
        GAP_MAX
    }
}
