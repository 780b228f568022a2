//! Collects the errors and warnings about a scenario file, and prints each with its position, the offending line and a
//! hint.

pub(super) mod json_path;

use annotate_snippets::renderer::DecorStyle;
use annotate_snippets::{AnnotationKind, Group, Level, Origin, Renderer, Report, Snippet};
use seaworthy_engine::base::text::safe_text::safe_text;
use seaworthy_engine::scenarios::shown;
use seaworthy_log_parsers::printable_character;
use serde::Serialize;
use std::fmt;
use std::ops::Range;

/// How many errors are kept. Further ones are only counted, because the output of a broken generator may have millions.
pub(super) const LIMIT: usize = 100;

/// Lines with more characters than this are cut around the caret.
const LONG_LINE: usize = 200;

/// The number of characters of a long line that are shown before, under and after the caret.
const MARGIN: usize = 80;

/// A longer file name is shortened.
const FILE_NAME_MAX: usize = 300;

/// A problem in a scenario, without a position in a file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Problem {
    /// The error code, which `seaworthy explain` describes.
    pub code: &'static str,
    /// What is wrong, without a full stop.
    pub message: String,
    /// The path to the offending value, such as `timeline[2].do.crash[0]`. Empty if the problem concerns the whole
    /// scenario.
    pub path: String,
    /// A suggestion for fixing the problem.
    pub help: String,
}

impl fmt::Display for Problem {
    /// `error[E0201]: cluster.initial[0].node: there is no node 9 (help: …)`
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { code, message, path, help } = self;
        write!(f, "error[{code}]: {path}: {message} (help: {help})")
    }
}

/// An error or a warning at a place in a scenario file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Diagnostic {
    /// The error code, which `seaworthy explain` describes.
    pub code: &'static str,
    /// What is wrong, without a full stop.
    pub message: String,
    /// The path to the offending value, such as `timeline[2].do.crash[0]`. Empty if the error concerns the text itself.
    pub path: String,
    /// The line, from 1; 0 if the file could not be read.
    pub line: usize,
    /// The column in characters, from 1; 0 if the file could not be read.
    pub column: usize,
    /// A suggestion for fixing the problem.
    pub help: String,
    /// The bytes in the text that the caret marks.
    #[serde(skip)]
    span: Range<usize>,
}

/// The errors and warnings for a scenario file. [`Display`](fmt::Display) prints them as plain text, in the style of
/// rustc.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostics {
    /// The errors in the order in which they were found, at most 100. Empty if the file is valid.
    pub problems: Vec<Diagnostic>,
    /// The number of errors beyond that limit.
    pub omitted: usize,
    /// Things that still work, but should be changed.
    pub warnings: Vec<Diagnostic>,
    name: String,
    text: String,
}

impl Diagnostics {
    /// Starts an empty list for the file `name`, whose content is `text`.
    pub(super) fn new(name: &str, text: &str) -> Self {
        Self { problems: Vec::new(), omitted: 0, warnings: Vec::new(), name: name.into(), text: text.into() }
    }

    /// The name and the content of the file.
    pub(crate) fn file(&self) -> (&str, &str) {
        (&self.name, &self.text)
    }

    /// The error for a file that could not be read.
    pub(crate) fn unread(name: &str, code: &'static str, message: String, help: &str) -> Self {
        let diagnostic = Diagnostic {
            code,
            message,
            path: String::new(),
            line: 0,
            column: 0,
            help: help.into(),
            span: 0..0,
        };
        Self { problems: vec![diagnostic], ..Self::new(name, "") }
    }

    /// Creates an error for a file that isn't a scenario. `line` is the offending line or part of it, together with the
    /// bytes at fault. `place` gives the line and column in the file.
    pub fn in_line(
        name: &str,
        code: &'static str,
        place: (usize, usize),
        line: (&str, Range<usize>),
        message: &str,
        help: &str,
    ) -> Self {
        let (text, span) = line;
        let (line_number, column) = place;
        let diagnostic = Diagnostic {
            code,
            message: message.into(),
            path: String::new(),
            line: line_number,
            column,
            help: help.into(),
            span,
        };
        Self { problems: vec![diagnostic], ..Self::new(name, text) }
    }

    /// Collects the errors of a file that is not a scenario. Each comes with the byte range that it is about. A problem
    /// without a range concerns the file as a whole, and is reported alone.
    #[doc(hidden)]
    pub fn of_other_file(
        name: &str,
        text: &str,
        problems: impl Iterator<Item = (Problem, Option<Range<usize>>)>,
    ) -> Self {
        let mut all = Self::new(name, text);
        for (problem, span) in problems {
            match span {
                Some(span) => all.add(problem, span),
                None => return Self::unread(name, problem.code, problem.message, &problem.help),
            }
        }
        all
    }

    /// Like `of_other_file`, for warnings. Returns `None` if there are none.
    #[doc(hidden)]
    pub fn warnings_of_other_file(
        name: &str,
        text: &str,
        problems: impl Iterator<Item = (Problem, Option<Range<usize>>)>,
    ) -> Option<Self> {
        let mut all = Self::new(name, text);
        problems.for_each(|(problem, span)| all.warn(problem, span.unwrap_or_default()));
        (!all.warnings.is_empty()).then_some(all)
    }

    /// Whether further errors will only be counted.
    pub(super) fn is_full(&self) -> bool {
        self.problems.len() == LIMIT
    }

    /// Adds an error at these bytes of the text.
    pub(super) fn add(&mut self, problem: Problem, span: Range<usize>) {
        if self.is_full() {
            self.omitted += 1;
            return;
        }
        let diagnostic = self.locate(problem, span);
        self.problems.push(diagnostic);
    }

    /// Adds a warning at these bytes of the text.
    pub(super) fn warn(&mut self, problem: Problem, span: Range<usize>) {
        let diagnostic = self.locate(problem, span);
        self.warnings.push(diagnostic);
    }

    fn locate(&self, problem: Problem, span: Range<usize>) -> Diagnostic {
        let Problem { code, message, path, help } = problem;
        let start = self.text.floor_char_boundary(span.start);
        let end = self.text.ceil_char_boundary(span.end.max(start));
        let line = self.text[..start].matches('\n').count() + 1;
        let column = self.text[self.line_start(start)..start].chars().count() + 1;
        Diagnostic { code, message, path, line, column, help, span: start..end }
    }

    /// Adds `count` errors that were found but not kept.
    pub(super) fn omit(&mut self, count: usize) {
        self.omitted += count;
    }

    /// Formats the diagnostics for a terminal, using colour if `styled` is true.
    pub fn render(&self, styled: bool) -> String {
        let renderer = if styled { Renderer::styled() } else { Renderer::plain() };
        let renderer = renderer.decor_style(DecorStyle::Ascii).term_width(2 * LONG_LINE);
        let errors = self.problems.iter().map(|error| self.render_one(&renderer, Level::ERROR, error));
        let mut blocks: Vec<String> = errors.collect();
        if self.omitted > 0 {
            let message = format!("{} more errors are not shown", self.omitted);
            let group = Level::NOTE.primary_title(message);
            let report: Report<'_> = &[Group::with_title(group)];
            blocks.push(renderer.render(report));
        }
        blocks
            .extend(self.warnings.iter().map(|warning| self.render_one(&renderer, Level::WARNING, warning)));
        let mut text = blocks.join("\n\n");
        text.push('\n');
        text
    }

    fn render_one(&self, renderer: &Renderer, level: Level<'_>, problem: &Diagnostic) -> String {
        let name = shown(&self.name, FILE_NAME_MAX);
        // Sanitizing the texts ensures that the only escape sequences in the result are the renderer's own.
        let title = level.primary_title(safe_text(&problem.message)).id(problem.code);
        let help = Level::HELP.message(safe_text(&problem.help));
        let is_file_unread = problem.line == 0;
        if is_file_unread {
            let report: Report<'_> = &[title.element(Origin::path(name.as_str())).element(help)];
            return renderer.render(report);
        }
        let (line, span) = self.excerpt(&problem.span);
        let column = line[..span.start].chars().count() + 1;
        let snippet = Snippet::source(line).path(name.as_str()).line_start(problem.line);
        let report: Report<'_> =
            &[title.element(snippet.annotation(AnnotationKind::Primary.span(span))).element(help)];
        let text = renderer.render(report);
        // The renderer counts columns in the excerpt, which may be cut at the front, so put the file's column in its place.
        let place = |column: usize| format!("{name}:{}:{column}", problem.line);
        if column == problem.column { text } else { text.replacen(&place(column), &place(problem.column), 1) }
    }

    fn line_start(&self, offset: usize) -> usize {
        self.text[..offset].rfind('\n').map_or(0, |newline| newline + 1)
    }

    /// The line that contains `span`, and the place of `span` in it. A long line is cut, and control characters are
    /// replaced.
    fn excerpt(&self, span: &Range<usize>) -> (String, Range<usize>) {
        let start = self.line_start(span.start);
        let line = self.text[start..].lines().next().unwrap_or("");
        let from = (span.start - start).min(line.len());
        let until = (span.end - start).clamp(from, line.len());
        let before = &line[..from];
        let marked = &line[from..until];
        let after = &line[until..];

        let is_longer_than = |part: &str, length: usize| part.chars().nth(length).is_some();
        let margin = if is_longer_than(line, LONG_LINE) { MARGIN } else { LONG_LINE };
        let skipped = before.chars().count().saturating_sub(margin);
        let mut text = String::from(if skipped > 0 { "..." } else { "" });
        text.extend(before.chars().skip(skipped).map(printable_character));
        let caret_start = text.len();
        text.extend(marked.chars().take(margin).map(printable_character));
        let caret = caret_start..text.len();
        text.extend(after.chars().take(margin).map(printable_character));
        if is_longer_than(marked, margin) || is_longer_than(after, margin) {
            text.push_str("...");
        }
        (text, caret)
    }
}

impl fmt::Display for Diagnostics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.render(false).trim_end())
    }
}

impl std::error::Error for Diagnostics {}
