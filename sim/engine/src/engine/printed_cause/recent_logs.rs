//! The last lines of each node of a server, which tell one standstill from another.

use super::TEMPLATES_MAX;
use super::entry::Entry;
use crate::base::sorted_map::SortedMap;
use crate::base::time::Time;
use crate::engine::printed::{Weight, grouped};
use seaworthy_core::types::NodeId;
use std::collections::VecDeque;

/// Of each node.
const LINES_MAX: usize = 1_000;
const LINE_BYTES_MAX: usize = 4 << 10;

/// A node keeps logging what it has printed so often.
const REPETITIONS_MIN: usize = 2;

#[derive(Default)]
pub(crate) struct RecentLogs(SortedMap<NodeId, VecDeque<(Time, String)>>);

impl RecentLogs {
    pub(crate) fn add(&mut self, node: NodeId, now: Time, line: &str) {
        let lines = self.0.get_or_default(node);
        if lines.len() == LINES_MAX {
            lines.pop_front();
        }
        lines.push_back((now, line[..line.floor_char_boundary(LINE_BYTES_MAX)].to_owned()));
    }

    /// The warnings and errors that nodes keep logging `since` a time. Without any, the last error of each node, and all that they keep
    /// logging. They are sorted, because it is chance which node prints which.
    pub(crate) fn templates_of_standstill(&self, since: Time) -> Vec<String> {
        let (mut alarms, mut others) = (Vec::new(), Vec::new());
        for lines in self.0.values() {
            let texts = Vec::from_iter(lines.iter().map(|(_, line)| line.as_str()));
            let (earlier, late) = texts.split_at(lines.partition_point(|(time, _)| *time < since));
            let late = Vec::from_iter(grouped(late).iter().map(|lines| Entry::of(lines)));
            let mut counts = SortedMap::<&str, usize>::new();
            for entry in late.iter().filter(|entry| !entry.template.is_empty()) {
                let count = counts.get_or_default(&entry.template);
                *count += 1;
                let list = if Weight::Warning <= entry.weight { &mut alarms } else { &mut others };
                list.extend((*count == REPETITIONS_MIN).then(|| entry.template.clone()));
            }
            let earlier = grouped(earlier).into_iter().rev().map(|lines| Entry::of(&lines));
            let mut errors =
                late.into_iter().rev().chain(earlier).filter(|entry| entry.weight == Weight::Error);
            others.extend(errors.find(|entry| !entry.is_passing()).map(|entry| entry.template));
        }
        let mut templates = if alarms.is_empty() { others } else { alarms };
        templates.sort();
        templates.dedup();
        templates.truncate(4 * TEMPLATES_MAX);
        templates
    }
}
