//! The sections and blocks that a report consists of. They are plain data, which the terminal and the HTML page each lay
//! out in their own way.

use super::problem::Problem;
use super::table::Table;
use super::verdict::Tone;

#[derive(Default)]
pub(crate) struct Section {
    /// The anchor on a page.
    pub(crate) id: &'static str,
    /// The heading on a page. A terminal has only the labels of the blocks.
    pub(crate) title: &'static str,
    /// The section's content, without any empty blocks. A section that has no blocks is not shown.
    pub(crate) blocks: Vec<Block>,
}

impl Section {
    pub(super) fn new(
        id: &'static str,
        title: &'static str,
        blocks: impl IntoIterator<Item = Block>,
    ) -> Self {
        Self { id, title, blocks: without_empty(blocks) }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Medium {
    Terminal,
    Page,
}

pub(crate) struct Block {
    pub(crate) content: Content,
    /// The words that begin a paragraph. In a terminal, they introduce any other content too.
    pub(crate) label: String,
    /// The anchor on a page, or empty.
    pub(crate) id: &'static str,
    /// The heading on a page, or empty.
    pub(crate) title: String,
    /// An explanation of how to read the content. It is only shown on a page.
    pub(crate) legend: String,
    pub(crate) tone: Option<Tone>,
    /// Whether a page hides the content until the reader clicks on the title.
    pub(crate) is_folded: bool,
    only_in: Option<Medium>,
}

pub(crate) enum Content {
    /// A paragraph that may contain text from the user, so it is shown verbatim.
    Text(String),
    /// A paragraph that we wrote. Text between backticks is shown as code.
    Prose(String),
    Counts(Notation, Vec<(String, u64)>),
    List(Vec<Item>),
    Problems(Vec<Problem>),
    Table(Table),
    /// A line, and the blocks that belong to it.
    Group(String, Vec<Block>),
}

/// How a name and its count are written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Notation {
    /// `crash 3`
    Plain,
    /// `lost 2 entries (3)`, for names that are phrases.
    Parenthesized,
    /// `crash`, for things that never happened.
    OnlyNames,
}

/// An entry of a list. Any part may be empty.
#[derive(Default)]
pub(crate) struct Item {
    /// What kind of entry it is, such as `error, 2 runs`.
    pub(crate) label: String,
    /// The entry's main text, which may come from the user.
    pub(crate) headline: String,
    /// What to do about it, in our own words.
    pub(crate) advice: String,
    /// A shell command that reproduces an example.
    pub(crate) command: String,
    /// Where the example appears in that command's run.
    pub(crate) place: String,
    /// The example itself. It is only shown on a page.
    pub(crate) example: String,
}

impl Block {
    pub(super) fn new(content: Content) -> Self {
        Self {
            content,
            label: String::new(),
            id: "",
            title: String::new(),
            legend: String::new(),
            tone: None,
            is_folded: false,
            only_in: None,
        }
    }

    pub(super) fn text(text: impl Into<String>) -> Self {
        Self::new(Content::Text(text.into()))
    }

    pub(super) fn prose(text: impl Into<String>) -> Self {
        Self::new(Content::Prose(text.into()))
    }

    pub(super) fn counts(notation: Notation, counts: impl IntoIterator<Item = (impl ToString, u64)>) -> Self {
        let counts = counts.into_iter().map(|(name, count)| (name.to_string(), count));
        Self::new(Content::Counts(notation, counts.collect()))
    }

    pub(super) fn names(names: impl IntoIterator<Item = impl ToString>) -> Self {
        Self::counts(Notation::OnlyNames, names.into_iter().map(|name| (name, 0)))
    }

    pub(super) fn list(items: impl IntoIterator<Item = Item>) -> Self {
        Self::new(Content::List(items.into_iter().collect()))
    }

    pub(super) fn table(table: Table) -> Self {
        Self::new(Content::Table(table))
    }

    pub(super) fn group(line: String, blocks: impl IntoIterator<Item = Block>) -> Self {
        Self::new(Content::Group(line, without_empty(blocks)))
    }

    pub(super) fn label(self, label: impl Into<String>) -> Self {
        Self { label: label.into(), ..self }
    }

    pub(super) fn id(self, id: &'static str) -> Self {
        Self { id, ..self }
    }

    pub(super) fn title(self, title: impl Into<String>) -> Self {
        Self { title: title.into(), ..self }
    }

    pub(super) fn folded_under(self, title: String) -> Self {
        Self { title, is_folded: true, ..self }
    }

    pub(super) fn legend(self, legend: impl Into<String>) -> Self {
        Self { legend: legend.into(), ..self }
    }

    pub(super) fn unsure(self) -> Self {
        Self { tone: Some(Tone::Unsure), ..self }
    }

    /// Restricts the block to one medium, because the other has no room for it or shows it in a different section.
    pub(super) fn only_in(self, medium: Medium) -> Self {
        Self { only_in: Some(medium), ..self }
    }

    pub(crate) fn is_in(&self, medium: Medium) -> bool {
        self.only_in.is_none_or(|only| only == medium)
    }

    fn is_empty(&self) -> bool {
        match &self.content {
            Content::Text(text) | Content::Prose(text) | Content::Group(text, _) => text.is_empty(),
            Content::Counts(_, counts) => counts.is_empty(),
            Content::List(items) => items.is_empty(),
            Content::Problems(problems) => problems.is_empty(),
            Content::Table(table) => table.rows.is_empty(),
        }
    }
}

fn without_empty(blocks: impl IntoIterator<Item = Block>) -> Vec<Block> {
    blocks.into_iter().filter(|block| !block.is_empty()).collect()
}
