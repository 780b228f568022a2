//! A part of a result as data. The terminal and the page each have one way to lay out each kind of content.

use super::problem::Problem;
use super::table::Table;
use super::verdict::Tone;

#[derive(Default)]
pub(crate) struct Section {
    /// The anchor on a page.
    pub(crate) id: &'static str,
    /// The heading on a page. A terminal has only the labels of the blocks.
    pub(crate) title: &'static str,
    /// None of them is empty. A section without blocks is not shown.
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
    /// Our own sentences on how to read the content. Only a page has room for them.
    pub(crate) legend: String,
    pub(crate) tone: Option<Tone>,
    /// Whether a page hides the content until the reader clicks on the title.
    pub(crate) is_folded: bool,
    only_in: Option<Medium>,
}

pub(crate) enum Content {
    /// A paragraph that may contain a user's text, so it is shown as it is.
    Text(String),
    /// A paragraph of our own words. What it quotes between backticks is code.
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
    /// It may contain a user's text.
    pub(crate) headline: String,
    /// What to do about it, in our own words.
    pub(crate) advice: String,
    /// The shell command that shows an example.
    pub(crate) command: String,
    /// Where that command shows the example.
    pub(crate) place: String,
    /// The example itself. Only a page has room for it.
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

    /// For a block that the other medium has no room for, or shows in another section.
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
