//! Lays out a report [`Section`] as text for a terminal. Sentences and counts are wrapped at 80 columns. Commands are
//! not, and neither are lines that a user may search for.

mod table;

#[cfg(test)]
mod tests;

use crate::frontend::cli::description::{
    Block, Content, Item, LINE_MAX, Medium, Notation, Problem, Section, Table, Tone,
};
use crate::frontend::cli::terminal::output::{BAD, FAINT, GOOD, Output, Style, UNSURE};
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_log_parsers::printable;
use seaworthy_search::output::wrapping::wrapped;
use std::io;

const COLUMNS: usize = 80;

/// How much further than its label a block's content is indented.
const INDENT_STEP: usize = 2;

/// Indented rows of counts have labels of this width, so that their counts line up.
const LABEL_WIDTH: usize = 10;

/// The maximum length of a name, or of any other text that a user chose, in characters.
const NAME_MAX: usize = 300;

#[derive(Clone, Copy)]
pub(crate) struct Layout {
    indent: usize,
    /// The maximum number of entries to show in a list or table.
    max_entries: usize,
    /// The command-line option that shows all entries.
    option_for_all: &'static str,
}

impl Layout {
    pub(crate) const WHOLE: Self = Self { indent: 0, max_entries: usize::MAX, option_for_all: "" };
    pub(crate) const INDENTED: Self = Self { indent: INDENT_STEP, ..Self::WHOLE };

    pub(crate) fn at_most(self, max_entries: usize, option_for_all: &'static str) -> Self {
        Self { max_entries, option_for_all, ..self }
    }

    pub(crate) fn print(self, output: &mut Output, section: &Section) -> io::Result<()> {
        self.lines(section).iter().try_for_each(|line| output.line(line))
    }

    /// Prints a section between empty lines, with another one after each of its tables and groups.
    pub(crate) fn print_apart(self, output: &mut Output, section: &Section) -> io::Result<()> {
        let ends_paragraph = |block: &Block| matches!(block.content, Content::Table(_) | Content::Group(..));
        for paragraph in section.blocks.split_inclusive(ends_paragraph) {
            output.end_paragraph()?;
            self.blocks(paragraph).iter().try_for_each(|line| output.line(line))?;
            output.end_paragraph()?;
        }
        Ok(())
    }

    pub(crate) fn lines(self, section: &Section) -> Vec<String> {
        self.blocks(&section.blocks)
    }

    fn blocks(self, blocks: &[Block]) -> Vec<String> {
        blocks
            .iter()
            .filter(|block| block.is_in(Medium::Terminal))
            .flat_map(|block| self.block(block))
            .collect()
    }

    fn block(self, Block { content, label, tone, .. }: &Block) -> Vec<String> {
        let style = tone.map_or(FAINT, style_of);
        let heading = format!("{}{style}{label}{style:#}", self.margin());
        match content {
            Content::Text(text) | Content::Prose(text) => self.paragraph(style, label, text),
            Content::Counts(notation, counts) => self.counts(style, label, *notation, counts),
            Content::List(items) => [vec![heading], self.deeper().list(items)].concat(),
            Content::Problems(problems) => problems.iter().flat_map(problem_lines).collect(),
            Content::Table(table) if label.is_empty() => table::with_headings(table),
            Content::Table(table) => [vec![heading], self.deeper().rows(table)].concat(),
            Content::Group(line, blocks) => {
                [vec![format!("{heading} {line}")], self.deeper().blocks(blocks)].concat()
            }
        }
    }

    fn deeper(self) -> Self {
        Self { indent: self.indent + INDENT_STEP, ..self }
    }

    fn margin(self) -> String {
        " ".repeat(self.indent)
    }

    /// The entries to show and, if there are more, a note that says how many.
    fn limited<T>(self, entries: &[T]) -> (&[T], Option<String>) {
        let (shown, others) = entries.split_at(entries.len().min(self.max_entries));
        let more = format!("and {} more (see {})", grouped(others.len() as u64), self.option_for_all);
        (shown, (!others.is_empty()).then_some(more))
    }

    pub(crate) fn paragraph(self, style: Style, label: &str, text: &str) -> Vec<String> {
        let words = text.split_inclusive(' ');
        if label.is_empty() {
            return wrapped(&self.margin(), words, self.indent, COLUMNS);
        }
        self.labelled(style, label, words, self.indent + INDENT_STEP)
    }

    fn counts(self, style: Style, label: &str, notation: Notation, counts: &[(String, u64)]) -> Vec<String> {
        let entry = |(name, count): &(String, u64)| {
            let name = printable(name, NAME_MAX);
            match notation {
                Notation::Plain => format!("{name} {}", grouped(*count)),
                Notation::Parenthesized => format!("{name} ({})", grouped(*count)),
                Notation::OnlyNames => name,
            }
        };
        let (shown, more) = self.limited(counts);
        let mut entries = Vec::from_iter(shown.iter().map(entry).chain(more));
        if let Some((_, all_but_last)) = entries.split_last_mut() {
            for entry in all_but_last {
                entry.push_str(", ");
            }
        }
        let width = if self.indent == 0 { 0 } else { LABEL_WIDTH };
        let label = format!("{label:width$}");
        self.labelled(style, &label, entries.iter().map(String::as_str), self.indent + label.len() + 1)
    }

    /// Wraps a label followed by `pieces`, breaking lines only between pieces. Later lines begin with `indent` spaces.
    fn labelled<'a>(
        self,
        style: Style,
        label: &str,
        pieces: impl Iterator<Item = &'a str>,
        indent: usize,
    ) -> Vec<String> {
        let mut lines = wrapped(&format!("{}{label} ", self.margin()), pieces, indent, COLUMNS);
        // The style is added last, because its markers would count as columns.
        lines[0] = lines[0].replacen(label, &format!("{style}{label}{style:#}"), 1);
        lines
    }

    fn list(self, items: &[Item]) -> Vec<String> {
        let (shown, more) = self.limited(items);
        let more = more.map(|text| self.margin() + &text);
        shown.iter().flat_map(|item| self.item(item)).chain(more).collect()
    }

    fn item(self, Item { label, headline, advice, command, place, .. }: &Item) -> Vec<String> {
        if headline.is_empty() && label.is_empty() {
            return self.paragraph(FAINT, "-", advice);
        }
        let mut lines = if label.is_empty() {
            self.paragraph(FAINT, "-", headline)
        } else {
            vec![format!("{}{label} {}", self.margin(), printable(headline, NAME_MAX))]
        };
        let mut details = self.deeper().paragraph(FAINT, "", advice);
        details.retain(|line| !line.is_empty());
        if !command.is_empty() {
            details.push(format!("{}{command}  # {place}", self.deeper().margin()));
        }
        lines.extend(details.iter().map(|line| format!("{FAINT}{line}{FAINT:#}")));
        lines
    }

    /// The rows of a table without its headings, for a table that has a label instead.
    fn rows(self, table: &Table) -> Vec<String> {
        let (shown, more) = self.limited(&table.rows);
        let lines = table::without_headings(table, shown).into_iter().chain(more);
        lines.map(|line| self.margin() + &line).collect()
    }
}

pub(crate) fn style_of(tone: Tone) -> Style {
    match tone {
        Tone::Good => GOOD,
        Tone::Unsure => UNSURE,
        Tone::Bad => BAD,
        Tone::Faint => FAINT,
    }
}

fn problem_lines(problem: &Problem) -> Vec<String> {
    let style = style_of(problem.tone);
    let headline = printable(problem.headline.lines().next().unwrap_or_default(), LINE_MAX);
    let first = format!("{style}{}{style:#}, {}: {headline}", problem.word, problem.frequency);
    [first].into_iter().chain(problem.labelled_lines().map(|line| format!("  {line}"))).collect()
}
