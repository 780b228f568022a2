//! Shortens a value so that what differs stays visible: all fields of structs, the ends of lists, and the first place at
//! which a list or a string differs from similar values. Names are dropped before any number is.

use super::bracketed_text::{Group, Outline, Part, request_text, requests};
use super::value_names::{Names, are_fields, is_body, split_type};
use crate::base::collections::shared_sort::SharedSort;
use seaworthy_log_parsers::printable;

/// How much of a value is left out.
struct Level {
    /// The numbers of items that stay at the beginning and at the end of a collection.
    first: usize,
    last: usize,
    /// The most items that stay because they differ.
    differences: usize,
    /// The most characters of a string.
    string_max: usize,
    /// The largest [size](Part::size) of an item that stays. One large item must not cost all other lists theirs.
    item_max: usize,
}

/// The levels, from the most detailed to the least. The first one at which the value fits without its names is used.
const LEVELS: [Level; 12] = [
    Level { first: 100, last: 100, differences: 0, string_max: 1_000, item_max: ANY },
    Level { first: 100, last: 100, differences: 0, string_max: 60, item_max: ANY },
    Level { first: 1, last: 4, differences: 3, string_max: 60, item_max: ANY },
    Level { first: 1, last: 2, differences: 2, string_max: 40, item_max: ANY },
    Level { first: 1, last: 2, differences: 2, string_max: 24, item_max: ANY },
    Level { first: 0, last: 2, differences: 2, string_max: 24, item_max: ANY },
    Level { first: 0, last: 1, differences: 1, string_max: 24, item_max: ANY },
    Level { first: 1, last: 4, differences: 3, string_max: 24, item_max: SMALL },
    Level { first: 1, last: 2, differences: 2, string_max: 24, item_max: SMALL },
    Level { first: 0, last: 1, differences: 1, string_max: 24, item_max: SMALL },
    Level { first: 0, last: 0, differences: 1, string_max: 24, item_max: ANY },
    Level { first: 0, last: 0, differences: 0, string_max: 24, item_max: ANY },
];
const ANY: usize = usize::MAX;
const SMALL: usize = 48;

/// The first levels keep nearly every item. They are skipped for a text that is this many times too wide, because dropping
/// names never shrinks a text that much.
const FULL_LEVELS: usize = 2;
const NAMES_FACTOR_MAX: usize = 16;

/// How deeply nested a part can be and still be shown.
const DEPTH_MAX: usize = 20;

/// Roughly how many characters a value may take in a line.
#[derive(Clone, Copy)]
pub struct Width {
    /// The limit without the names of types and fields.
    pub bare: usize,
    /// The limit including those names.
    pub named: usize,
}

impl Width {
    /// Names may take half as much again.
    pub const fn of(bare: usize) -> Self {
        Self { bare, named: bare + bare / 2 }
    }
}

/// Shortens `text` to one printable line. `others` are the values with which a reader will compare it.
pub fn shortened(text: &str, others: &[&str], width: Width) -> String {
    if is_short(text, width) {
        return printable(text, usize::MAX);
    }
    shortened_outline(
        &Outline::of(text),
        &Vec::from_iter(others.iter().map(|other| Outline::of(other))),
        width,
    )
}

/// Like `shortened`, for texts that have already been parsed into outlines.
pub(super) fn shortened_outline(outline: &Outline, others: &[Outline], width: Width) -> String {
    let text = outline.whole();
    let others = Vec::from_iter(others.iter().map(Outline::whole));
    if is_short(text.text, width) {
        return printable(text.text, usize::MAX);
    }
    let line = fitted(text, &others, width).unwrap_or_else(|| cut_to_fit(text, &others, width));
    printable(&line, usize::MAX)
}

/// The last resort for a value with too many fields: writes it with the least detail, and cuts pieces out of that text.
fn cut_to_fit(text: Part<'_>, others: &[Part<'_>], width: Width) -> String {
    let shortest = |text: Part<'_>| written(&LEVELS[LEVELS.len() - 1], Names::OuterTypes, text, &[]);
    let others: Vec<String> = others.iter().map(|other| shortest(*other)).collect();
    cut(&shortest(text), &others.iter().map(String::as_str).collect::<Vec<_>>(), width.bare)
}

/// Shortens a value but keeps all of its fields. Returns `None` if the fields alone are too wide.
pub(super) fn fitted(text: Part<'_>, others: &[Part<'_>], width: Width) -> Option<String> {
    let is_far_too_wide = NAMES_FACTOR_MAX * width.bare < text.text.len();
    let levels = if is_far_too_wide { &LEVELS[FULL_LEVELS..] } else { &LEVELS[..] };
    levels.iter().find_map(|level| fitted_at_level(level, text, others, width))
}

/// Writes a value at `level`, with as many names as fit. Returns `None` if it is too wide even without them.
fn fitted_at_level(level: &Level, text: Part<'_>, others: &[Part<'_>], width: Width) -> Option<String> {
    let try_names = |names, limit| Some(written(level, names, text, others)).filter(|line| fits(line, limit));
    let bare = try_names(Names::OuterTypes, width.bare)?;
    let named = try_names(Names::All, width.bare)
        .or_else(|| try_names(Names::WithoutWrappers, width.named))
        .or_else(|| try_names(Names::OuterFields, width.named));
    Some(named.unwrap_or(bare))
}

fn written(level: &Level, names: Names, text: Part<'_>, others: &[Part<'_>]) -> String {
    let mut line = String::new();
    Writer { level, names, depth: 0, nesting: 0 }.write(&mut line, text, others);
    line
}

/// Whether a text can stay as it is. One with a client's request cannot, because requests are always abbreviated.
fn is_short(text: &str, width: Width) -> bool {
    fits(text, width.bare) && requests(text).is_empty()
}

fn fits(line: &str, width: usize) -> bool {
    line.chars().nth(width).is_none()
}

/// Writes one part of a value.
#[derive(Clone, Copy)]
struct Writer<'a> {
    level: &'a Level,
    names: Names,
    /// The number of brackets around the part.
    depth: usize,
    /// Like `depth`, but without counting parentheses.
    nesting: usize,
}

impl Writer<'_> {
    fn write(self, line: &mut String, mut text: Part<'_>, others: &[Part<'_>]) {
        let mut others = others.to_vec();
        while let Some(group) = text.first_group() {
            let similar: Vec<Group<'_>> = others.iter().filter_map(|other| other.first_group()).collect();
            others = similar.iter().map(|other| other.after).collect();
            match group.request() {
                Some((before, id, operation)) => {
                    *line += &format!("{}{} ", self.without_dropped_names(before), request_text(id));
                    let inner = Self { names: Names::All, depth: self.depth + 1, ..self };
                    inner.write(line, Outline::of(&without_field_names(operation)).whole(), &[]);
                }
                None => self.write_group(line, &group, &similar),
            }
            text = group.after;
        }
        let text = self.without_dropped_names(text.text);
        let is_short_enough = |piece: &str| piece.len() <= self.level.string_max;
        // Without quotes, a text with spaces is a row of values, and the limit applies to each of them.
        let is_row_of_short_values = !text.contains('"') && text.split(' ').all(is_short_enough);
        if self.depth == 0 || is_short_enough(&text) || is_row_of_short_values {
            *line += &text;
        } else {
            let others = Vec::from_iter(others.iter().map(|other| self.without_dropped_names(other.text)));
            *line += &cut(&text, &Vec::from_iter(others.iter().map(String::as_str)), self.level.string_max);
        }
    }

    fn without_dropped_names(self, text: &str) -> String {
        let is_nested = 1 < self.nesting;
        self.names.of_fields(text, is_nested)
    }

    fn write_group(self, line: &mut String, group: &Group<'_>, similar: &[Group<'_>]) {
        // The message in an envelope counts as the outermost struct.
        let outer_nesting = if self.nesting == 1 && is_body(group.before) { 0 } else { self.nesting };
        let nesting = if group.open == '(' { outer_nesting } else { outer_nesting + 1 };
        let inner = Self { depth: self.depth + 1, nesting, ..self };
        let parts = inner.item_texts(group, similar);

        let drops_type = self.names.drops_type(group, 0 < outer_nesting);
        let (before_type, _) = split_type(group.before);
        *line += &self.without_dropped_names(if drops_type { before_type } else { group.before });
        if drops_type
            && group.open == '('
            && let [only] = &parts[..]
        {
            // A wrapper loses its parentheses together with its name.
            *line += only;
        } else {
            let space = if group.inside.text.starts_with(' ') && !drops_type { " " } else { "" };
            *line += &format!("{}{space}{}{space}", group.open, parts.join(", "));
            line.extend(group.close);
        }
    }

    /// The texts of the items of `group` that stay, and a count for each stretch that is left out. `self` is the writer
    /// for the inside of the group.
    fn item_texts(self, group: &Group<'_>, similar: &[Group<'_>]) -> Vec<String> {
        let own = group.inside.items();
        let others: Vec<Vec<Part<'_>>> = similar
            .iter()
            .filter(|other| other.open == group.open)
            .map(|other| other.inside.items())
            .collect();
        if DEPTH_MAX < self.depth && !own.is_empty() {
            return vec![if group.is_collection() { format!("… {}", own.len()) } else { "…".to_owned() }];
        }
        let mut parts = Vec::new();
        let mut next = 0;
        for position in self.level.kept(group, &own, &others) {
            if next < position {
                parts.push(format!("… {} more", position - next));
            }
            let at_position: Vec<Part<'_>> =
                others.iter().filter_map(|other| other.get(position).copied()).collect();
            let mut part = String::new();
            self.write(&mut part, own[position], &at_position);
            parts.push(part);
            next = position + 1;
        }
        let at_least = if group.close.is_none() { "at least " } else { "" };
        if next < own.len() {
            parts.push(format!("… {at_least}{} more", own.len() - next));
        }
        parts
    }
}

impl Level {
    /// The positions of the items that stay, in order.
    fn kept(&self, group: &Group<'_>, own: &[Part<'_>], others: &[Vec<Part<'_>>]) -> Vec<usize> {
        if !group.is_collection() || are_fields(own) {
            return (0..own.len()).collect();
        }
        let mut kept = self.ends_and_differences(group, own, others);
        kept.retain(|position| own[*position].size() <= self.item_max);
        kept
    }

    fn ends_and_differences(
        &self,
        list: &Group<'_>,
        own: &[Part<'_>],
        others: &[Vec<Part<'_>>],
    ) -> Vec<usize> {
        let Self { first, last, .. } = *self;
        if own.len() <= first + last {
            return (0..own.len()).collect();
        }
        // The end of a value that was too long to format is unknown.
        let last = if list.close.is_some() { last } else { 0 };
        let comparable = others.iter().filter(|other| !other.is_empty());
        let mut kept: Vec<usize> = comparable.filter_map(|other| first_difference(own, other)).collect();
        // If the list starts with equal items, such as zeros, keep the first one that stands out.
        if own.len() > 2 && own[0].text == own[1].text {
            kept.extend(own.iter().position(|item| item.text != own[0].text));
        }
        kept.sort_shared();
        kept.dedup();
        kept.truncate(self.differences);
        kept.extend((0..first).chain(own.len() - last..own.len()));
        kept.sort_shared();
        kept.dedup();
        kept
    }
}

/// The position of the first item of `own` that `other` lacks, or has with another text.
fn first_difference(own: &[Part<'_>], other: &[Part<'_>]) -> Option<usize> {
    (0..own.len()).find(|at| other.get(*at).is_none_or(|item| item.text != own[*at].text))
}

/// Turns `Command(Set { key: "a", value: "1" })` into `Set("a", "1")`. The client's line shows the command in full.
fn without_field_names(operation: &str) -> String {
    let command =
        operation.strip_prefix("Command(").and_then(|rest| rest.strip_suffix(')')).unwrap_or(operation);
    let outline = Outline::of(command);
    match outline.whole().first_group().filter(|group| group.open == '{' && !group.is_collection()) {
        Some(group) => {
            let fields = group.inside.items().into_iter().map(|field| field.text);
            let values: Vec<&str> =
                fields.map(|field| field.split_once(": ").map_or(field, |(_, value)| value)).collect();
            format!("{}({}){}", group.before.trim_end(), values.join(", "), group.after.text)
        }
        None => command.to_owned(),
    }
}

/// Keeps the beginning and the end of a long text, and the first place at which it differs from `others`. A number is kept
/// or dropped as a whole, because part of it would read as a different number.
fn cut(text: &str, others: &[&str], length_max: usize) -> String {
    if text.chars().count() <= length_max {
        return text.to_owned();
    }
    let characters: Vec<char> = text.chars().collect();
    let third = length_max / 3;
    let length = characters.len();
    let common_prefix_length =
        |other: &&str| characters.iter().zip(other.chars()).take_while(|(own, other)| *own == other).count();
    let difference =
        others.iter().map(common_prefix_length).filter(|at| (third..length - third).contains(at)).min();
    // Three windows of equal length stay. The middle one is centred on the difference, or else follows the first.
    let middle_start = difference.map_or(third, |at| (at - third / 2).max(third));
    let windows = [0..third, middle_start..middle_start + third, length - third..length];
    let stays = |at: usize| windows.iter().any(|window| window.contains(&at));
    let mut line = String::new();
    let mut end = 0;
    for token in characters.chunk_by(|one, next| one.is_ascii_digit() && next.is_ascii_digit()) {
        end += token.len();
        if (end - token.len()..end).all(stays) {
            line.extend(token);
        } else if !line.ends_with('…') {
            line.push('…');
        }
    }
    line
}

#[cfg(test)]
mod tests {
    use super::super::bracketed_text::requests;
    use super::*;
    use seaworthy_core::kv::Command;
    use seaworthy_core::state_machine::{Operation, Request};
    use seaworthy_core::types::SessionId;

    fn shortened(text: &str, others: &[&str], width: usize) -> String {
        super::shortened(text, others, Width::of(width))
    }

    fn state(view: u64, length: u64, odd: u64) -> String {
        let request = |sequence| {
            let command = Command::parse(if sequence == odd { "DEL a" } else { "SET a 1" }).unwrap();
            Request { session: SessionId(1), sequence, operation: Operation::Command(command) }
        };
        format!("State {{ view: {view}, log: {:?}, commit: 7 }}", Vec::from_iter((1..=length).map(request)))
    }

    #[test]
    fn a_text_that_fits_stays_as_it_is() {
        assert_eq!(shortened("primary (1,247 entries)", &[], 80), "primary (1,247 entries)");
    }

    #[test]
    fn a_request_is_abbreviated_and_can_be_found() {
        assert_eq!(
            shortened(&state(1, 1, 0), &[], 80),
            r#"State { view: 1, log: [s1.1 Set("a", "1")], commit: 7 }"#
        );
        assert_eq!(requests(&state(1, 2, 0)), [(1, 1), (1, 2)]);
    }

    #[test]
    fn a_long_list_keeps_its_end_its_first_difference_and_the_fields_after_it() {
        assert_eq!(
            shortened(&state(1, 500, 200), &[&state(2, 400, 0)], 90),
            r#"State { view: 1, log: [… 199 more, s1.200 Del("a"), … 299 more, s1.500 Set("a", "1")], commit: 7 }"#
        );
        let mut bytes = [0; 300];
        bytes[150] = 9;
        assert_eq!(shortened(&format!("{bytes:?}"), &[], 50), "[0, … 149 more, 9, … 145 more, 0, 0, 0, 0]");
    }

    #[test]
    fn a_long_string_keeps_the_place_at_which_it_differs() {
        let value = |middle| format!("Put({:?}, 5)", format!("{0}{middle}{0}", "ä, [".repeat(100)));
        let line = shortened(&value("OLD"), &[&value("NEW")], 80);
        assert!(line.contains("OLD") && line.ends_with("\", 5)") && line.chars().count() <= 80, "{line}");
    }

    #[test]
    fn names_go_before_any_number() {
        let position = |index| format!("LogPosition {{ term: Term(3), index: LogIndex({index}) }}");
        let previous = position(41);
        let last = position(42);
        let text = format!(
            "Raft(Call {{ from: Some(NodeId(1)), prev_position: {previous}, outcome: Rejected({last}) }})"
        );
        assert_eq!(
            [100, 70, 40].map(|width| shortened(&text, &[], width)),
            [
                "Raft(Call { from: 1, prev_position: LogPosition { term: 3, index: 41 }, outcome: Rejected(LogPosition { term: 3, index: 42 }) })",
                "Raft(Call { from: 1, prev_position: {3, 41}, outcome: Rejected(LogPosition { 3, 42 }) })",
                "Raft(Call { 1, {3, 41}, {3, 42} })",
            ]
        );
    }

    #[test]
    fn the_objects_of_other_languages_keep_all_their_fields() {
        let json =
            format!(r#"{{"to":2,"term":7,"args":{{"prev":41,"log":{:?},"commit":39}},"seq":5}}"#, [1; 99]);
        assert_eq!(
            shortened(&json, &[], 60),
            "{to: 2, term: 7, args: {prev: 41, log: [1, … 94 more, 1, 1, 1, 1], commit: 39}, seq: 5}"
        );
        let go = "{Term:7 LeaderId:2 PrevLogIndex:41 Entries:[{Term:7 Command:8}] LeaderCommit:39}";
        assert_eq!(shortened(go, &[], 30), "{7 2 41 [{7 8}] 39}");
        let java = "Append[currentTerm=7, previousIndex=41, previousTerm=6, commitIndex=39]";
        assert_eq!(shortened(java, &[], 30), "Append[7, 41, 6, 39]");
    }

    #[test]
    fn a_large_item_and_the_middle_of_strings_go_before_the_items_of_short_lists() {
        let hash = |letter: &str| format!("Hash({:?})", letter.repeat(64));
        let change = format!("Change {{ {} }}", "column: Range(0, 1), ".repeat(40));
        for (changes, shown) in [("", ""), (&*change, "… 1 more")] {
            let [a, b, c, d] = ["a", "b", "c", "d"].map(hash);
            let text = format!(
                "Sync {{ heads: [{a}, {b}], have: [Have {{ last: [{c}, {d}], bits: [65, 150, 101] }}], changes: [{changes}] }}"
            );
            let line = shortened(&text, &[], 200);
            let changes = format!("changes: [{shown}]");
            for part in ["aaaaaaaa", "bbbbbbbb", "cccccccc", "dddddddd", "[65, 150, 101]", &changes] {
                assert!(line.contains(part), "{part}: {line}");
            }
        }
    }

    #[test]
    fn no_number_is_cut_into_another_one() {
        for width in 20..40 {
            let line = shortened(&"123456 ".repeat(20), &[], width);
            assert!(line.split([' ', '…']).all(|word| ["", "123456"].contains(&word)), "{line}");
        }
    }

    #[test]
    fn any_text_becomes_one_short_printable_line() {
        let pieces =
            ["(", ")", "[", "}", "{ ", ",", "\"", "\\", "'", "é", "\n\u{1b}", "Request { session: 1,", "x"];
        for (one, other) in pieces.iter().flat_map(|one| pieces.map(|other| (one, other))) {
            for count in [1, 300] {
                let text = format!("{one}{other}").repeat(count);
                let line = shortened(&text, &[&other.repeat(count)], 60);
                assert!(line.chars().count() <= 90 && !line.contains(char::is_control), "{text}: {line}");
            }
        }
    }
}
