//! Stores the last log lines of each node, and extracts the messages that distinguish failures which look the same from
//! outside.

use super::lasting_errors::{Alarm, FinalPeriod, alarms};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::property::LastingError;
use seaworthy_engine::base::time::Time;
use seaworthy_log_parsers::cause::TEMPLATES_MAX;
use seaworthy_log_parsers::cause::entry::Entry;
use seaworthy_log_parsers::log_template::Masks;
use seaworthy_log_parsers::{Weight, grouped};
use std::collections::{BTreeSet, VecDeque};
use std::ops::RangeInclusive;

/// How many lines are kept for each node.
const LINES_MAX: usize = 20_000;
/// How many of the last lines count for a standstill. The ids of earlier releases depend on this number.
const STANDSTILL_LINES_MAX: usize = 1_000;
const LINE_BYTES_MAX: usize = 4 << 10;

/// A message that a node has printed this often counts as one that it keeps logging.
const REPETITIONS_MIN: usize = 2;

/// How many passes of the suite before any fault show which errors are normal.
const CALM_PASSES: usize = 2;

#[derive(Default)]
pub(crate) struct RecentLogs {
    lines: SortedMap<NodeId, VecDeque<(Time, String)>>,
    /// The lines that failed test commands have printed. They end up in their node's log too.
    printed_by_tests: BTreeSet<String>,
    /// When the suite was running, in each of its first passes.
    calm_passes: Vec<RangeInclusive<Time>>,
}

impl RecentLogs {
    pub(crate) fn add(&mut self, node: NodeId, now: Time, line: &str) {
        let lines = self.lines.get_or_default(node);
        if lines.len() == LINES_MAX {
            lines.pop_front();
        }
        lines.push_back((now, shortened(line).to_owned()));
    }

    /// Notes the output of a failed test command, so that it is not mistaken for a lasting error of a service.
    pub(crate) fn add_output_of_test(&mut self, output: &str) {
        self.printed_by_tests.extend(output.lines().map(|line| shortened(line).trim().to_owned()));
    }

    /// Notes when the suite passed without any fault. An error that each such pass provokes does not explain a failure.
    pub(crate) fn add_calm_pass(&mut self, times: RangeInclusive<Time>) {
        if self.calm_passes.len() < CALM_PASSES {
            self.calm_passes.push(times);
        }
    }

    /// The errors that each node kept logging until the end of the `period`. If a final check failed and there are
    /// none, warnings count instead. The errors' `role` is not filled in yet.
    pub(crate) fn lasting_errors(&self, period: FinalPeriod) -> Vec<(NodeId, LastingError)> {
        let mut lasting = Vec::new();
        for (node, lines) in self.lines.iter() {
            let own =
                Vec::from_iter(lines.iter().filter(|(_, line)| !self.printed_by_tests.contains(line.trim())));
            let alarms = alarms(&own).into_iter().filter(|alarm| period.is_lasting(&alarm.times));
            lasting.extend(alarms.filter(|alarm| !self.is_normal(alarm)).map(|alarm| (*node, alarm)));
        }
        if period.check_began.is_none() || lasting.iter().any(|(_, alarm)| alarm.weight == Weight::Error) {
            lasting.retain(|(_, alarm)| alarm.weight == Weight::Error);
        }
        let error = |Alarm { pattern, template, .. }| LastingError { role: None, pattern, template };
        lasting.into_iter().map(|(node, alarm)| (node, error(alarm))).collect()
    }

    fn is_normal(&self, alarm: &Alarm) -> bool {
        let appears_in = |pass: &RangeInclusive<Time>| alarm.times.iter().any(|time| pass.contains(time));
        self.calm_passes.len() == CALM_PASSES && self.calm_passes.iter().all(appears_in)
    }

    /// The templates of the warnings and errors that nodes have kept logging `since` a time. If there are none, it
    /// returns each node's last error, and all other messages that they keep logging. They are sorted, because which
    /// node prints which is a matter of chance.
    pub(crate) fn templates_of_standstill(&self, since: Time, masks: Masks) -> Vec<String> {
        let mut alarms = Vec::new();
        let mut others = Vec::new();
        for lines in self.lines.values() {
            let lines = Vec::from_iter(lines.range(lines.len().saturating_sub(STANDSTILL_LINES_MAX)..));
            let texts = Vec::from_iter(lines.iter().map(|(_, line)| line.as_str()));
            let (earlier, late) = texts.split_at(lines.partition_point(|(time, _)| *time < since));
            let late = Vec::from_iter(grouped(late).iter().map(|lines| Entry::of(lines, masks)));
            let mut counts = SortedMap::<&str, usize>::new();
            for entry in late.iter().filter(|entry| !entry.template.is_empty()) {
                let count = counts.get_or_default(&entry.template);
                *count += 1;
                let list = if Weight::Warning <= entry.weight { &mut alarms } else { &mut others };
                list.extend((*count == REPETITIONS_MIN).then(|| entry.template.clone()));
            }
            let earlier = grouped(earlier).into_iter().rev().map(|lines| Entry::of(&lines, masks));
            let mut errors =
                late.into_iter().rev().chain(earlier).filter(|entry| entry.weight == Weight::Error);
            others.extend(errors.find(|entry| !entry.is_transient()).map(|entry| entry.template));
        }
        let mut templates = if alarms.is_empty() { others } else { alarms };
        templates.sort();
        templates.dedup();
        templates.truncate(4 * TEMPLATES_MAX);
        templates
    }
}

fn shortened(line: &str) -> &str {
    &line[..line.floor_char_boundary(LINE_BYTES_MAX)]
}
