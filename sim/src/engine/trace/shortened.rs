//! Shortens a value so that what differs stays visible: all fields of structs, the ends of lists, and the first place at
//! which a list or a string differs from that in similar values.

use super::bracketed_text::{Group, items, request_text, requests};
use crate::base::short_text::printable;

/// How much of a value is left out.
struct Level {
    /// The numbers of items that stay at the beginning and at the end of a collection.
    ends: (usize, usize),
    /// The most items that stay because they differ.
    differences: usize,
    /// The most characters of a string.
    string_max: usize,
    /// The most brackets around anything that is shown.
    depth_max: usize,
}

/// From all to least. The first that fits is used.
const LEVELS: [Level; 8] = [
    Level { ends: (100, 100), differences: 0, string_max: 1_000, depth_max: 20 },
    Level { ends: (1, 4), differences: 3, string_max: 60, depth_max: 8 },
    Level { ends: (1, 2), differences: 2, string_max: 40, depth_max: 8 },
    Level { ends: (0, 2), differences: 2, string_max: 40, depth_max: 8 },
    Level { ends: (0, 1), differences: 1, string_max: 30, depth_max: 6 },
    Level { ends: (0, 1), differences: 1, string_max: 24, depth_max: 4 },
    Level { ends: (0, 0), differences: 1, string_max: 24, depth_max: 3 },
    Level { ends: (0, 0), differences: 0, string_max: 24, depth_max: 2 },
];

/// `text` as one printable line of about `width` characters at most. `others` are the values with which a reader will
/// compare it.
pub(crate) fn shortened(text: &str, others: &[&str], width: usize) -> String {
    if text.chars().nth(width).is_none() && requests(text).is_empty() {
        return printable(text, usize::MAX);
    }
    let at = |level: &Level, text: &str, others: &[&str]| {
        let mut line = String::new();
        level.write(&mut line, text, others, 0);
        line
    };
    // Only requests become shorter at the first level, and by less than this factor.
    let levels = LEVELS.iter().skip(usize::from(8 * width < text.len()));
    let fitting = levels.map(|level| at(level, text, others)).find(|line| line.chars().count() <= width);
    let line = fitting.unwrap_or_else(|| {
        let least = |text: &str| at(&LEVELS[LEVELS.len() - 1], text, &[]);
        let others: Vec<String> = others.iter().map(|other| least(other)).collect();
        cut(&least(text), &others.iter().map(String::as_str).collect::<Vec<_>>(), width)
    });
    printable(&line, usize::MAX)
}

impl Level {
    fn write(&self, line: &mut String, mut text: &str, others: &[&str], depth: usize) {
        let mut others = others.to_vec();
        while let Some(group) = Group::first(text) {
            let similar: Vec<Group<'_>> = others.iter().filter_map(|other| Group::first(other)).collect();
            others = similar.iter().map(|other| other.after).collect();
            match group.request() {
                Some((before, id, operation)) => {
                    *line += &format!("{before}{} ", request_text(id));
                    self.write(line, &without_field_names(operation), &[], depth + 1);
                }
                None => self.write_group(line, &group, &similar, depth),
            }
            text = group.after;
        }
        *line += &cut(text, &others, if depth == 0 { usize::MAX } else { self.string_max });
    }

    fn write_group(&self, line: &mut String, group: &Group<'_>, similar: &[Group<'_>], depth: usize) {
        let own = items(group.inside);
        let others: Vec<Vec<&str>> = similar
            .iter()
            .filter(|other| other.open == group.open)
            .map(|other| items(other.inside))
            .collect();
        let mut parts = Vec::new();
        if self.depth_max <= depth && !own.is_empty() {
            parts.push(if group.is_collection() { format!("… {}", own.len()) } else { "…".to_owned() });
        } else {
            let mut next = 0;
            for position in self.kept(group, &own, &others) {
                parts.extend((next < position).then(|| format!("… {} more", position - next)));
                let at_position: Vec<&str> =
                    others.iter().filter_map(|other| other.get(position).copied()).collect();
                let mut part = String::new();
                self.write(&mut part, own[position], &at_position, depth + 1);
                parts.push(part);
                next = position + 1;
            }
            let at_least = if group.close.is_none() { "at least " } else { "" };
            parts.extend((next < own.len()).then(|| format!("… {at_least}{} more", own.len() - next)));
        }
        let space = if group.inside.starts_with(' ') { " " } else { "" };
        *line += &format!("{}{}{space}{}{space}", group.before, group.open, parts.join(", "));
        line.extend(group.close);
    }

    /// The positions of the items that stay, in order.
    fn kept(&self, group: &Group<'_>, own: &[&str], others: &[Vec<&str>]) -> Vec<usize> {
        let (first, last) = self.ends;
        if !group.is_collection() || own.len() <= first + last {
            return (0..own.len()).collect();
        }
        // The end of a value that was too long to format is unknown.
        let last = if group.close.is_some() { last } else { 0 };
        let differences = others
            .iter()
            .filter(|other| !other.is_empty())
            .filter_map(|other| (0..own.len()).find(|at| other.get(*at) != own.get(*at)));
        let mut kept: Vec<usize> = differences.collect();
        // Among equal items, such as zeros, the one that stands out.
        if own.len() > 2 && own[0] == own[1] {
            kept.extend(own.iter().position(|item| *item != own[0]));
        }
        kept.sort_unstable();
        kept.dedup();
        kept.truncate(self.differences);
        kept.extend((0..first).chain(own.len() - last..own.len()));
        kept.sort_unstable();
        kept.dedup();
        kept
    }
}

/// `Set("a", "1")` for `Command(Set { key: "a", value: "1" })`. The line of its client has the command in full.
fn without_field_names(operation: &str) -> String {
    let command =
        operation.strip_prefix("Command(").and_then(|rest| rest.strip_suffix(')')).unwrap_or(operation);
    match Group::first(command).filter(|group| group.open == '{' && !group.is_collection()) {
        Some(group) => {
            let fields = items(group.inside).into_iter();
            let values: Vec<&str> =
                fields.map(|field| field.split_once(": ").map_or(field, |it| it.1)).collect();
            format!("{}({}){}", group.before.trim_end(), values.join(", "), group.after)
        }
        None => command.to_owned(),
    }
}

/// The beginning and the end of a long text, and the first place at which it differs from another one.
fn cut(text: &str, others: &[&str], length_max: usize) -> String {
    if text.chars().count() <= length_max {
        return text.to_owned();
    }
    let characters: Vec<char> = text.chars().collect();
    let (third, length) = (length_max / 3, characters.len());
    let common =
        |other: &&str| characters.iter().zip(other.chars()).take_while(|(own, other)| *own == other).count();
    let difference = others.iter().map(common).filter(|at| (third..length - third).contains(at)).min();
    let middle = difference.map_or(third, |at| (at - third / 2).max(third));
    let mut line = String::new();
    for (position, character) in characters.into_iter().enumerate() {
        if position < third || (middle..middle + third).contains(&position) || length - third <= position {
            line.push(character);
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
            shortened(&state(1, 500, 200), &[&state(2, 400, 0)], 100),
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
    fn any_text_becomes_one_short_printable_line() {
        let pieces =
            ["(", ")", "[", "}", "{ ", ",", "\"", "\\", "'", "é", "\n\u{1b}", "Request { session: 1,", "x"];
        for (one, other) in pieces.iter().flat_map(|one| pieces.map(|other| (one, other))) {
            for count in [1, 300] {
                let text = format!("{one}{other}").repeat(count);
                let line = shortened(&text, &[&other.repeat(count)], 60);
                assert!(line.chars().count() <= 62 && !line.contains(char::is_control), "{text}: {line}");
            }
        }
    }
}
