//! Picks the lines of a server's log that are rare in its run, because lines that repeat say little about one failure.

use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::engine::trace::{TraceEvent, TraceLine};
use seaworthy_log_parsers::log_template::template;
use seaworthy_log_parsers::{is_alarm, printable};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// The most lines that are chosen because they name a value.
const WITH_VALUE_MAX: usize = 4;

/// The most characters that are shown of a line.
const LENGTH_MAX: usize = 180;

/// A line is not rare if its node has printed more than this many like it.
const REPETITIONS_MAX: usize = 3;

/// The most lines from one step. The last ones are kept, because they say what the step achieved.
const LINES_PER_STEP: usize = 5;

const MONTHS: &str = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec";

/// The fields of a JSON log line that say nothing about its event.
const PLAIN_FIELDS: [&str; 7] = ["ts", "t", "time", "timestamp", "@timestamp", "caller", "logger"];

// Lines with a lower rank are shown first. These are added to a line's rank.
const RANK_PER_OCCURRENCE: usize = 2;
const RANK_OF_OTHER_NODE: usize = 3;
const RANK_WITHOUT_ALARM: usize = 1;
const RANK_BEFORE_CONFLICT: usize = 6;
/// The whole rank of a line that names one of the failure's values.
const RANK_WITH_VALUE: usize = 0;

/// The lines of one node that have the same template.
#[derive(Default)]
struct Pattern {
    count: usize,
    last: usize,
}

/// The positions of the rare lines, the most informative first.
///
/// `texts` holds the position and text of every log line. Whatever the servers print before the line `serving` is their
/// usual startup output. The conflicting operations begin at the line `conflict`. `nodes` and `values` are what the
/// failure is about.
pub(super) fn rare_lines(
    trace: &[TraceLine],
    texts: &[(usize, &str)],
    [serving, conflict]: [usize; 2],
    nodes: &BTreeSet<NodeId>,
    values: &[&str],
) -> Vec<usize> {
    let mut patterns = BTreeMap::<_, Pattern>::new();
    let mut usual = BTreeSet::new();
    let mut occurrences = BTreeMap::<String, usize>::new();
    for (line, text) in texts {
        let words = template(text);
        *occurrences.entry(words.clone()).or_default() += 1;
        if *line < serving {
            usual.insert(words);
        } else if !usual.contains(&words) {
            let pattern = patterns.entry((words, trace[*line].node)).or_default();
            *pattern = Pattern { count: pattern.count + 1, last: *line };
        }
    }
    let text_at = |line: usize| {
        let (_, text) = texts[texts.partition_point(|(other, _)| *other < line)];
        text
    };

    // Among lines of equal rank, the latest comes first.
    let mut ranked = Vec::new();
    for ((words, node), pattern) in &patterns {
        if REPETITIONS_MAX < pattern.count {
            continue;
        }
        let is_elsewhere = !nodes.is_empty() && !node.is_some_and(|node| nodes.contains(&node));
        let rank = RANK_PER_OCCURRENCE * occurrences[words]
            + RANK_OF_OTHER_NODE * usize::from(is_elsewhere)
            + RANK_WITHOUT_ALARM * usize::from(!is_alarm(text_at(pattern.last)))
            + RANK_BEFORE_CONFLICT * usize::from(pattern.last < conflict);
        ranked.push((rank, Reverse(pattern.last)));
    }
    let with_value = texts.iter().rev().filter(|(_, text)| values.iter().any(|value| text.contains(value)));
    ranked.extend(with_value.take(WITH_VALUE_MAX).map(|(line, _)| (RANK_WITH_VALUE, Reverse(*line))));
    ranked.sort_shared();

    // Keep one line for each template, and only a few from each step.
    let mut chosen = Vec::new();
    let mut chosen_templates = BTreeSet::new();
    let mut chosen_per_step = BTreeMap::<u64, usize>::new();
    for (_, Reverse(line)) in ranked {
        let count = chosen_per_step.entry(trace[line].step).or_default();
        if *count < LINES_PER_STEP && chosen_templates.insert(template(text_at(line))) {
            *count += 1;
            chosen.push(line);
        }
    }
    chosen
}

/// The last `count` of these lines that have different templates.
pub(super) fn last_different(
    texts: &mut dyn DoubleEndedIterator<Item = &(usize, &str)>,
    count: usize,
) -> Vec<usize> {
    let mut seen = BTreeSet::new();
    texts.rev().filter(|(_, text)| seen.insert(template(text))).take(count).map(|(line, _)| *line).collect()
}

/// The text of a line as a report shows it.
pub(super) fn shown_text(line: &TraceLine) -> String {
    match (line.event(), line.node) {
        (Some(TraceEvent::Print(text)), Some(node)) => {
            TraceEvent::Print(printable(&without_time(text), LENGTH_MAX)).line_text(node)
        }
        // The line of an exit quotes the log, so it needs the same limit.
        _ if line.record.is_some() => printable(&line.text, LENGTH_MAX),
        _ => line.text.clone(),
    }
}

/// A line of a log without its date and time, which the report has in a column.
fn without_time(text: &str) -> String {
    if let Some(fields) = text.strip_prefix("{\"") {
        let fields = fields.strip_suffix('}').unwrap_or(fields).split(",\"");
        let kept = fields.filter_map(|field| match field.split_once("\":") {
            Some((name, _)) if PLAIN_FIELDS.contains(&name) => None,
            Some(("level" | "msg" | "message", value)) => Some(value.trim_matches('"').to_owned()),
            Some((name, value)) => Some(format!("{name}={}", value.trim_matches('"'))),
            None => Some(field.to_owned()),
        });
        return Vec::from_iter(kept).join(" ");
    }
    let words = Vec::from_iter(text.split(' '));
    let is_digit = |c: char| c.is_ascii_digit();
    let is_clock = |word: &&str| word.matches(':').count() >= 2 && word.matches(is_digit).count() >= 6;
    // A time of day among the first few words is dropped, together with the date before it.
    let Some(clock) = words.iter().take(6).position(is_clock) else { return text.to_owned() };
    let is_of_date = |word: &str| word.contains(is_digit) || MONTHS.split(' ').any(|month| month == word);
    let kept = words[..clock].iter().filter(|word| !is_of_date(word)).chain(&words[clock + 1..]);
    Vec::from_iter(kept.copied()).join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_engine::base::time::Time;

    #[test]
    fn a_line_loses_its_date_and_nothing_else() {
        for (line, shown) in [
            ("101:M 23 Jul 2030 01:20:04.000 # Bad file format", "# Bad file format"),
            ("[WARN] 2030-07-23T01:20:04Z disk 2 is slow", "[WARN] disk 2 is slow"),
            (
                r#"{"level":"info","ts":"2030","caller":"a.go:1","msg":"applied snapshot","index":7}"#,
                "info applied snapshot index=7",
            ),
            (r#"{"msg":"cut off","list":["a","b"],"peer":"10.0…"#, r#"cut off list=["a b"] peer=10.0…"#),
            ("no time 1:2 here", "no time 1:2 here"),
        ] {
            assert_eq!(without_time(line), shown);
        }
    }

    #[test]
    fn the_rare_line_stays_and_those_that_repeat_go() {
        let mut texts = vec!["listening on :2379".to_owned(), "applied snapshot 9".to_owned()];
        texts.extend((0..40).map(|port| format!("lost connection from :4{port}")));
        texts.push("listening on :2380".to_owned());
        let line = |text: &String| TraceLine {
            at: Time::ZERO,
            step: 0,
            node: Some(NodeId::new(1)),
            text: text.clone(),
            record: None,
            event: None,
        };
        let trace = Vec::from_iter(texts.iter().map(line));
        let texts = Vec::from_iter(texts.iter().map(String::as_str).enumerate());
        assert_eq!(rare_lines(&trace, &texts, [1, 0], &BTreeSet::new(), &[]), [1]);
        assert_eq!(rare_lines(&trace, &texts, [1, 0], &BTreeSet::new(), &[":417"]), [19, 1]);
        assert_eq!(last_different(&mut texts.iter(), 3), [42, 41, 1]);
    }
}
