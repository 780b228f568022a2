//! Renders a report [`Section`] as HTML, within a limit on the size of the page.

use super::markup::{LINE_MAX, NAME_MAX, Prose, REPORT_MAX, Text, class_of, command, labelled, list_within};
use crate::frontend::cli::description::{
    Block, Cell, Column, Content, Item, Medium, Notation, Problem, Section, Table,
};
use seaworthy_engine::base::text::short_text::grouped;

/// The total size that the lists and tables of a page may have.
const BYTES_MAX: usize = 2_000_000;

/// The size that a list may have even after that total is used up.
const LIST_BYTES_MIN: usize = 10_000;

/// Renders the sections of one page, and tracks how much of its size limit is left.
pub(super) struct Sections {
    bytes_left: usize,
}

impl Sections {
    pub(super) fn new() -> Self {
        Self { bytes_left: BYTES_MAX }
    }

    pub(super) fn markup(&mut self, sections: &[Section]) -> String {
        let shown = sections.iter().filter(|section| !section.blocks.is_empty());
        let markup = shown.map(|Section { id, title, blocks }| {
            format!("<section id=\"{id}\"><h2>{title}</h2>\n{}</section>\n", self.blocks(blocks))
        });
        markup.collect()
    }

    fn blocks(&mut self, blocks: &[Block]) -> String {
        blocks.iter().filter(|block| block.is_in(Medium::Page)).map(|block| self.block(block)).collect()
    }

    fn block(&mut self, block: &Block) -> String {
        let legend = element("p", "faint", Prose(&block.legend, LINE_MAX));
        let content = self.content(block);
        let title = Text(&block.title, LINE_MAX);
        let body = if block.is_folded {
            format!("<details><summary>{title}</summary>\n{legend}{content}</details>")
        } else {
            element("h3", "", title) + &legend + &content
        };
        let id = attribute("id", block.id);
        let class =
            attribute("class", &block.tone.map_or_else(String::new, |tone| format!("is-{}", class_of(tone))));
        format!("<div{id}{class}>{body}</div>\n")
    }

    fn content(&mut self, Block { content, label, .. }: &Block) -> String {
        let label = element("b", "", Text(label, LINE_MAX));
        match content {
            Content::Text(text) => format!("<p>{label} {}</p>", Text(text, REPORT_MAX)),
            Content::Prose(text) => format!("<p>{label} {}</p>", Prose(text, REPORT_MAX)),
            Content::Counts(notation, counts) => self.list(
                "<ul class=\"counts\">",
                counts.iter().map(|entry| count(*notation, entry)),
                "</ul>",
            ),
            Content::List(items) => self.list("<ul class=\"items\">", items.iter().map(item), "</ul>"),
            Content::Problems(problems) => {
                self.list("<ol class=\"items\">", problems.iter().map(problem), "</ol>")
            }
            Content::Table(table) => self.table(table),
            Content::Group(line, blocks) => {
                format!("<p>{label} {}</p>\n{}", Text(line, LINE_MAX), self.blocks(blocks))
            }
        }
    }

    fn table(&mut self, Table { columns, rows, total }: &Table) -> String {
        let heading = |(heading, column): &(String, Column)| {
            format!("<th{}>{}</th>", attribute("class", class_of_column(*column)), Text(heading, NAME_MAX))
        };
        let row = |cells: &Vec<Cell>| {
            let cells = cells.iter().zip(columns).map(|(content, (_, column))| cell(content, *column));
            format!("<tr>{}</tr>\n", String::from_iter(cells))
        };
        let start = format!(
            "<table><thead><tr>{}</tr></thead><tbody>",
            String::from_iter(columns.iter().map(heading))
        );
        let total = element("tfoot", "", String::from_iter(total.iter().map(row)));
        self.list(&start, rows.iter().map(row), &format!("</tbody>{total}</table>"))
    }

    /// A list gets a quarter of the room that is left, so that a huge one does not push out those after it.
    fn list(&mut self, start: &str, entries: impl ExactSizeIterator<Item = String>, end: &str) -> String {
        let markup = list_within(LIST_BYTES_MIN.max(self.bytes_left / 4), start, entries, end);
        self.bytes_left = self.bytes_left.saturating_sub(markup.len());
        markup
    }
}

fn count(notation: Notation, (name, count): &(String, u64)) -> String {
    let count = if notation == Notation::OnlyNames { String::new() } else { grouped(*count) };
    format!(
        "<li><span class=\"name\">{}</span> {}</li>\n",
        Text(name, NAME_MAX),
        element("span", "number", count)
    )
}

fn item(item: &Item) -> String {
    let label = element("span", "faint", Text(&item.label, NAME_MAX));
    let headline = element("b", "", Text(&item.headline, REPORT_MAX));
    let advice = element("div", "", Prose(&item.advice, REPORT_MAX));
    let example = if item.command.is_empty() {
        String::new()
    } else {
        let place = Text(&item.place, LINE_MAX);
        let example = Text(&item.example, LINE_MAX);
        format!("<small>{place}: {example}</small><small>{}</small>", command(&item.command))
    };
    format!("<li>{label} {headline}{advice}{example}</li>\n")
}

fn problem(Problem { tone, headline, frequency, id, commands, notes, .. }: &Problem) -> String {
    let notes = notes.iter().map(|line| element("small", "", Text(line, LINE_MAX)));
    format!(
        "<li><b class=\"{}\">{}</b> <span class=\"faint\">{}</span>\n{}{}</li>\n",
        class_of(*tone),
        Text(headline, LINE_MAX),
        Text(frequency, NAME_MAX),
        labelled(commands, id.as_ref()),
        String::from_iter(notes),
    )
}

fn cell(cell: &Cell, column: Column) -> String {
    let note = element("small", "", Text(&cell.note, LINE_MAX));
    if column == Column::Name {
        let hint = attribute("title", &cell.hint);
        return format!("<th><span class=\"name\"{hint}>{}</span>{note}</th>", Text(&cell.text, LINE_MAX));
    }
    let class = format!("{} {}", class_of_column(column), cell.tone.map_or("", class_of));
    let remarks = Vec::from_iter(cell.remarks.iter().map(remark)).join(", ");
    format!("<td{}>{}{remarks}{note}</td>", attribute("class", class.trim()), Text(&cell.text, NAME_MAX))
}

fn remark(Cell { text, hint, link, .. }: &Cell) -> String {
    let text = Text(text, NAME_MAX);
    if link.is_empty() {
        format!("<span{}>{text}</span>", attribute("title", hint))
    } else {
        format!("<a href=\"#{link}\">{text}</a>")
    }
}

fn class_of_column(column: Column) -> &'static str {
    match column {
        Column::Name | Column::Words => "",
        Column::Code => "id",
        Column::Figure | Column::FurtherFigure => "number",
        Column::Remarks => "remarks",
    }
}

/// An element around some markup. Empty if the markup is.
fn element(tag: &str, class: &str, markup: impl ToString) -> String {
    match markup.to_string() {
        markup if markup.is_empty() => markup,
        markup => format!("<{tag}{}>{markup}</{tag}>", attribute("class", class)),
    }
}

/// An attribute after a space. Empty if its value is.
fn attribute(name: &str, value: &str) -> String {
    if value.is_empty() { String::new() } else { format!(" {name}=\"{}\"", Text(value, LINE_MAX)) }
}
