//! Divides a log into **entries**: a line with those that continue it, such as its stack and its causes.

use super::failing_code::{failing_code, has_message};
use crate::base::log_template::{Context, Level, LogLine};
use crate::base::short_text::without_colors;
use crate::engine::panic_signature::signature_of;
use crate::engine::printed::stack::place_in_stack;
use crate::engine::printed::vocabulary;

/// Of a longer entry, so many lines count at each end.
const END_LINES: usize = 8;

/// How an entry goes on without indentation, in Java, Rust, Node and Go.
const CONTINUATIONS: [&str; 9] = [
    "Caused by",
    "caused by",
    "stack backtrace:",
    "Stack backtrace:",
    "}",
    "goroutine ",
    "[signal ",
    "note: run with",
    "]",
];

const TRACEBACK: &str = "Traceback (most recent call last):";

pub(super) struct Entry {
    /// Those of its lines with ` | ` between them. Of a stack it has the innermost function of the program's own code.
    pub(super) template: String,
    pub(super) weight: Weight,
    pub(super) has_stack: bool,
    pub(super) is_fatal: bool,
    pub(super) specific_words: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Weight {
    Routine,
    /// It has no level, and no word of an error.
    Unknown,
    Warning,
    Error,
}

impl Weight {
    fn of(level: Option<Level>, words: &str, has_stack: bool) -> Self {
        match level {
            Some(Level::Error | Level::Fatal) => Self::Error,
            Some(Level::Warning) => Self::Warning,
            // Some libraries have one level for all that a program prints.
            Some(Level::Info) if vocabulary::reports_trouble(words) => Self::Warning,
            Some(Level::Info) => Self::Routine,
            None if has_stack || vocabulary::reports_trouble(words) => Self::Error,
            None => Self::Unknown,
        }
    }
}

/// The position, the template and the weight of each wanted line that begins an entry. Any line of the log may be missing.
pub(crate) fn messages(
    lines: &[&str],
    mut is_wanted: impl FnMut(&str) -> bool,
) -> Vec<(usize, String, Weight)> {
    let begins_entry = |at: &usize| {
        !(is_continuation(lines[*at]) || is_function_of_go(&lines[*at..]) || lines[*at] == TRACEBACK)
    };
    let message = |at: usize| {
        let LogLine { template, level, .. } = LogLine::read(lines[at]);
        let weight = Weight::of(level, &template, false);
        template.contains(char::is_alphabetic).then_some((at, template, weight))
    };
    (0..lines.len()).filter(|at| is_wanted(lines[*at])).filter(begins_entry).filter_map(message).collect()
}

pub(super) fn entries(lines: &[&str]) -> Vec<Entry> {
    grouped(lines).iter().map(|lines| Entry::of(lines)).filter(|entry| !entry.template.is_empty()).collect()
}

/// The lines of each entry, without colors.
pub(super) fn grouped(lines: &[&str]) -> Vec<Vec<String>> {
    let lines = lines.iter().map(|line| without_colors(line.trim_end()));
    let lines = Vec::from_iter(lines.filter(|line| !line.trim().is_empty()));
    let indentation = |line: &String| line.len() - line.trim_start_matches([' ', '\t']).len();
    // Some test runners indent all that they print.
    let margin = lines.iter().map(indentation).min().unwrap_or(0);
    let lines = Vec::from_iter(lines.iter().map(|line| &line[margin..]));
    let mut groups = Vec::<Vec<String>>::new();
    for (at, line) in lines.iter().enumerate() {
        match groups.last_mut() {
            Some(group) if continues(group, line) || is_function_of_go(&lines[at..]) => {
                group.push(line.to_string())
            }
            _ => groups.push(vec![line.to_string()]),
        }
    }
    groups
}

fn continues(group: &[String], line: &str) -> bool {
    let (first, last) = (&group[0], &group[group.len() - 1]);
    is_continuation(line)
        // Python has the message below the stack, and Rust below the place.
        || first.ends_with(TRACEBACK) && last.starts_with(' ')
        || group.len() == 1 && first.ends_with(':') && first.contains(" panicked at ")
}

/// Whether a line continues any line before it.
fn is_continuation(line: &str) -> bool {
    // `tracing` pads its levels on the left.
    line.starts_with([' ', '\t'])
        && (LogLine::read(line).level.is_none() || !line[1..].starts_with(char::is_uppercase))
        || CONTINUATIONS.iter().any(|start| line.starts_with(start))
}

/// Go names a function in a line above its place.
fn is_function_of_go(lines: &[&str]) -> bool {
    matches!(lines, [function, place, ..] if is_place_of_go(place) && !function.contains(": "))
}

fn is_place_of_go(line: &str) -> bool {
    let path = line.strip_prefix('\t').and_then(|line| line.split(' ').next());
    path.is_some_and(|path| path.contains(".go:") && !path.ends_with(':'))
}

/// The lines of an entry that are text, and those of its stacks.
fn text_and_stack<'a>(lines: &[&'a str]) -> (Vec<&'a str>, Vec<String>) {
    let (mut text, mut stack) = (Vec::new(), Vec::new());
    let (mut is_of_python, mut is_of_rust) = (false, false);
    for (at, &line) in lines.iter().enumerate() {
        let (words, is_indented) = (line.trim_start(), line.starts_with([' ', '\t']));
        is_of_python |= words.starts_with("File \"");
        is_of_rust |= words.eq_ignore_ascii_case("stack backtrace:");
        let is_frame = is_of_rust
            || is_indented && (is_of_python || words.starts_with("at ") || words.starts_with("... "))
            || ["goroutine ", "[signal ", "note: run with", TRACEBACK]
                .iter()
                .any(|start| words.starts_with(start))
            || is_place_of_go(line)
            || is_function_of_go(&lines[at..]);
        text.extend((!is_frame).then_some(line));
        // zap leaves out the arguments, by which a function is recognized.
        let arguments = if is_function_of_go(&lines[at..]) && !line.ends_with(')') { "()" } else { "" };
        // The place of a chain of exceptions is that of its last cause.
        stack.extend((is_frame || is_cause(line)).then(|| format!("{line}{arguments}")));
    }
    (text, stack)
}

/// Only the name of an exception, if the `code` that has raised it has the words of its message.
fn without_values<'a>(message: &'a str, code: &str) -> &'a str {
    message.split_once(": ").filter(|_| has_message(code)).map_or(message, |(name, _)| name)
}

fn is_cause(line: &str) -> bool {
    line.trim_start().get(..9).is_some_and(|start| start.eq_ignore_ascii_case("caused by"))
}

impl Entry {
    pub(super) fn of(lines: &[String]) -> Self {
        let entry = Self::read_in(Context::None, lines);
        let code = failing_code(&Vec::from_iter(lines.iter().map(String::as_str)));
        if entry.has_stack { Self::read_in(Context::KnownPlace { code: &code }, lines) } else { entry }
    }

    fn read_in(context: Context<'_>, lines: &[String]) -> Self {
        let (text, stack) = text_and_stack(&Vec::from_iter(lines.iter().map(String::as_str)));
        let (stack, mut text) = (Vec::from_iter(stack.iter().map(String::as_str)), text);
        let code = failing_code(&stack);
        if let Some(message) = text.last_mut() {
            *message = without_values(message, &code);
        }
        let (start, rest) = text.split_at(text.len().min(END_LINES));
        let end = &rest[rest.len().saturating_sub(END_LINES)..];
        let read = Vec::from_iter(start.iter().chain(end).map(|line| LogLine::read_in(context, line)));
        let inner = Vec::from_iter(read.iter().flat_map(|line| &line.inner_lines).map(String::as_str));
        let inner = entries(&inner);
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
    pub(super) fn of_panic(message: &str, after: &[&str]) -> Self {
        let causes = after.iter().enumerate().flat_map(|(at, line)| {
            // Rust's `anyhow` lists them below these words, and Node has them as a field.
            let list = after[at + 1..]
                .iter()
                .take_while(|next| line.trim() == "Caused by:" && next.starts_with(' '));
            (is_cause(line) || line.trim_start().starts_with("[cause]: "))
                .then_some(line)
                .into_iter()
                .chain(list)
        });
        let code = failing_code(after);
        let lines = message.lines().take(1).map(|line| without_values(line, &code)).chain(causes.copied());
        let lines = Vec::from_iter(lines.map(str::to_owned));
        // Whether Rust prints a stack depends on the environment.
        let place = place_in_stack(after).filter(|place| !place.contains(".rs:"));
        let context = place.map_or(Context::None, |_| Context::KnownPlace { code: &code });
        let entry = Self::read_in(context, &lines);
        Self { template: entry.template + &code, weight: Weight::Error, has_stack: true, ..entry }
    }

    /// Whether it says so little that different bugs may print it, as `fatal error, shutting down` does.
    pub(super) fn is_vague(&self) -> bool {
        self.specific_words
            <= if self.reports_end() { 2 } else { usize::from(self.weight != Weight::Unknown) }
    }

    pub(super) fn reports_end(&self) -> bool {
        vocabulary::reports_end(&self.template)
    }

    /// Whether it has a value, a stack or a cause of its own, and so was hardly written for all errors.
    pub(super) fn has_details(&self) -> bool {
        self.has_stack || 3 <= self.specific_words && self.template.contains(['#', '=', ':'])
    }

    /// Whether it is an error that faults of the network cause in any program, and that does not end it.
    pub(super) fn is_noise(&self) -> bool {
        self.is_of_network() && !self.has_stack && !self.is_fatal && !vocabulary::reports_exit(&self.template)
    }

    pub(super) fn is_of_network(&self) -> bool {
        vocabulary::is_of_network(&self.template) || vocabulary::is_passing(&self.template)
    }

    /// Whether it only says that the program ends.
    pub(super) fn is_farewell(&self) -> bool {
        match self.weight {
            _ if self.has_stack => false,
            Weight::Error => self.is_vague() && self.reports_end(),
            _ => self.is_vague() || self.reports_end(),
        }
    }

    pub(super) fn is_passing(&self) -> bool {
        !self.has_stack && vocabulary::is_passing(&self.template)
    }
}
