//! Quotes the lines that nodes logged along with the work that they kept repeating.

use seaworthy_engine::base::property::Evidence;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::engine::trace::{TraceEvent, TraceLine};
use seaworthy_log_parsers::log_template::template;
use seaworthy_log_parsers::printable;
use seaworthy_search::output::explanation::with_names;
use std::collections::BTreeMap;

const LINES_PER_NODE: usize = 3;
const CHARACTERS_MAX: usize = 300;

/// A line that appears less than once per this many repetitions has another cause. The bar is low because a long
/// recording may omit some lines.
const SHARE_MIN: u64 = 4;

/// The log lines with one template.
#[derive(Default)]
struct SimilarLines<'a> {
    count: u64,
    last_position: usize,
    last_text: &'a str,
}

pub(super) fn notes(evidence: &Evidence, trace: &[TraceLine], names: &[String]) -> Vec<String> {
    let Some(repeats) = &evidence.repeats else { return Vec::new() };
    let mut notes = Vec::new();
    for node in &repeats.nodes {
        let name = with_names(&node.to_string(), names);
        let mut by_template = BTreeMap::<String, SimilarLines>::new();
        let is_during_repeats = |line: &TraceLine| repeats.since <= line.at && line.node == Some(*node);
        for (position, line) in trace.iter().enumerate().filter(|(_, line)| is_during_repeats(line)) {
            if let Some(TraceEvent::Print(text)) = line.event() {
                let lines = by_template.entry(template(text)).or_default();
                *lines = SimilarLines { count: lines.count + 1, last_position: position, last_text: text };
            }
        }
        let mut frequent = Vec::from_iter(
            by_template.into_values().filter(|lines| repeats.count <= lines.count * SHARE_MIN),
        );
        frequent.sort_by_key(|lines| lines.last_position);
        // The last lines of an attempt are the ones that say why it failed.
        for SimilarLines { count, last_text, .. } in
            &frequent[frequent.len().saturating_sub(LINES_PER_NODE)..]
        {
            let text = printable(last_text, CHARACTERS_MAX);
            notes.push(format!(
                "During the repeated work, {name} logged {} lines like this: {text}",
                grouped(*count)
            ));
        }
    }
    notes
}
