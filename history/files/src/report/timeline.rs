//! Draws operations over time, as text.

use super::ShownOperation;
use seaworthy_history::safe_text::shortened;
use std::collections::BTreeSet;

/// The maximum widths of the columns for processes and commands.
const PROCESS_MAX: usize = 20;
const COMMAND_MAX: usize = 36;

/// The maximum number of columns between two moments. With more, the timeline looks empty.
const GAP_MAX: usize = 8;

/// Starts sort before ends, because an operation that starts when another one ends is concurrent with it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Moment {
    time: u64,
    is_end: bool,
}

impl Moment {
    fn start(time: u64) -> Self {
        Self { time, is_end: false }
    }

    fn end(time: u64) -> Self {
        Self { time, is_end: true }
    }
}

/// Draws the operations as a timeline, in order of their starts. Each line shows the process, the command, and a bar
/// from start to end.
///
/// The bars preserve the order of events but not the time between them, so `a` happened before `b` if and only if its
/// bar ends before `b`'s starts. An open-ended bar means that the outcome is unknown.
pub fn timeline(operations: &[ShownOperation], width: usize) -> Vec<String> {
    let starts = operations.iter().map(|operation| Moment::start(operation.start));
    let ends = operations.iter().filter_map(|operation| operation.end).map(Moment::end);
    let moments: BTreeSet<Moment> = starts.chain(ends).collect();
    let name = |operation: &ShownOperation| match &*operation.process {
        "" => String::new(),
        process => shortened(&format!("process {process}"), PROCESS_MAX) + "  ",
    };
    let names: Vec<String> = operations.iter().map(name).collect();
    let commands: Vec<String> = operations.iter().map(|one| shortened(&one.text, COMMAND_MAX)).collect();
    let widest = |texts: &[String]| texts.iter().map(|text| text.chars().count()).max().unwrap_or(0);
    let name_width = widest(&names);
    let command_width = widest(&commands);
    let room = width.saturating_sub(name_width + command_width + 2);
    let gap = (room.saturating_sub(1) / moments.len().max(1)).clamp(1, GAP_MAX);
    let column = |moment: Moment| moments.range(..moment).count() * gap;
    let last = moments.len() * gap;
    let mut lines: Vec<(usize, String)> = Vec::new();
    for (operation, (name, command)) in operations.iter().zip(names.iter().zip(&commands)) {
        let start = column(Moment::start(operation.start));
        let bar = match operation.end {
            Some(end) => format!("├{}┤", "─".repeat(column(Moment::end(end)) - start - 1)),
            None => format!("├{}?", "─".repeat(last - start - 1)),
        };
        let line = format!("{name:name_width$}{command:command_width$}  {:start$}{bar}", "");
        lines.push((start, line));
    }
    lines.sort_by_key(|(start, _)| *start);
    lines.into_iter().map(|(_, line)| line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn operation(process: &str, text: &str, start: u64, end: Option<u64>) -> ShownOperation {
        ShownOperation { process: process.into(), text: text.into(), start, end, is_involved: true }
    }

    #[test]
    fn bars_show_which_operation_ended_before_another_one_started() {
        let operations = [
            operation("1", "write 1", 10, Some(20)),
            operation("c2", "write 2", 15, None),
            operation("3", "read 1", 20, Some(30)),
            operation("1", "read 2", 31, Some(32)),
        ];
        insta::assert_snapshot!(timeline(&operations, 80).join("\n"), @r#"
            process 1   write 1  ├───────────────────────┤
            process c2  write 2          ├───────────────────────────────────────────────?
            process 3   read 1                   ├───────────────┤
            process 1   read 2                                           ├───────┤
        "#);
        let long = [operation(&"p".repeat(99), &format!("read \"{}\"", "x".repeat(500)), 1, Some(2))];
        let lines = timeline(&[operations.as_slice(), &long].concat(), 80);
        insta::assert_snapshot!(lines.join("\n"), @r#"
            process pp…ppppppppp  read "xxxxxxxxxxxx…xxxxxxxxxxxxxxxx"  ├─┤
            process 1             write 1                                   ├─────┤
            process c2            write 2                                     ├───────────?
            process 3             read 1                                        ├───┤
            process 1             read 2                                              ├─┤
        "#);
        assert!(lines.iter().all(|line| line.chars().count() <= 80));
    }
}
