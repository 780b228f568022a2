//! Counts the templates in the logs of a sweep, and lists those that have appeared only after a fault.

use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_log_parsers::phrases::contains_phrase;
use seaworthy_log_parsers::printable;
use seaworthy_server_run::features::{RunFeatures, Severity, Template};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use xxhash_rust::xxh3::xxh3_64;

/// The most templates that are kept. Beyond this, the most severe stay, and among those a sample that does not depend
/// on the order of the runs.
const TEMPLATES_MAX: usize = 2_000;

/// The most characters of an example.
const EXAMPLE_MAX: usize = 300;

/// The templates seen so far, ordered by their rank and then by the hash of their text.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(from = "Vec<CountedTemplate>", into = "Vec<CountedTemplate>")]
pub struct LogLines(BTreeMap<(Rank, u64), CountedTemplate>);

/// The severity, and whether the line is free of crash messages and exceptions such as `KeyError`. The lowest rank is the gravest.
type Rank = (Severity, bool);

#[derive(Clone, Debug, Serialize, Deserialize)]
struct CountedTemplate {
    severity: Severity,
    template: String,
    /// The occurrences after faults, or `None` once any run has logged the template before its first fault.
    under_faults: Option<Occurrences>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Occurrences {
    /// The number of runs that logged a matching line.
    pub runs: u64,
    /// The occurrence with the lowest seed.
    #[serde(flatten)]
    pub first: Occurrence,
}

/// The first line with a template in one run.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Occurrence {
    /// The seed of one of those runs.
    seed: u64,
    /// The command-line argument that selects its scenario.
    argument: String,
    /// The node that logged the first matching line in that run.
    pub node: u64,
    /// When it logged the line.
    pub at: Span,
    /// The line itself.
    pub line: String,
    /// The log file that contains the line, unless it went to stdout or stderr.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
}

/// A template that no run has shown without a fault.
#[derive(Serialize)]
pub struct LineUnderFaults<'a> {
    /// The pattern's severity.
    pub severity: Severity,
    /// The log pattern.
    pub template: &'a str,
    #[serde(flatten)]
    pub seen: &'a Occurrences,
}

impl LogLines {
    pub(super) fn add_run(&mut self, argument: &str, seed: u64, features: &RunFeatures) {
        for (template, (appearance, line)) in &features.templates {
            let first = || Occurrence {
                seed,
                argument: argument.to_owned(),
                node: appearance.node.get(),
                at: appearance.at - Time::ZERO,
                line: printable(&line.text, EXAMPLE_MAX),
                file: line.file.as_ref().map(|path| printable(path, EXAMPLE_MAX)),
            };
            let under_faults = appearance.is_after_fault.then(|| Occurrences { runs: 1, first: first() });
            self.insert(CountedTemplate {
                severity: template.severity,
                template: template.text.clone(),
                under_faults,
            });
        }
    }

    pub(super) fn add_fault_free_run(&mut self, features: &RunFeatures) {
        for (Template { severity, text }, (appearance, _)) in &features.templates {
            if !appearance.is_after_fault
                && let Some(known) = self.0.get_mut(&key_of(*severity, text))
            {
                known.under_faults = None;
            }
        }
    }

    pub(super) fn add(&mut self, other: &Self) {
        other.0.values().for_each(|counted| self.insert(counted.clone()));
    }

    fn insert(&mut self, mut new: CountedTemplate) {
        let key = key_of(new.severity, &new.template);
        if let Some(known) = self.0.remove(&key) {
            new.under_faults = known.under_faults.zip(new.under_faults).map(|(one, other)| Occurrences {
                runs: one.runs.saturating_add(other.runs),
                first: one.first.min(other.first),
            });
        }
        self.0.insert(key, new);
        // A template that is dropped here would be dropped again, so no count is ever partial.
        if TEMPLATES_MAX < self.0.len() {
            self.0.pop_last();
        }
    }

    /// The templates that appeared only after a fault. Crashes come first, then other errors. Within one rank, the
    /// rarest come first.
    pub fn under_faults(&self) -> Vec<LineUnderFaults<'_>> {
        let lines = self.0.values().filter_map(|CountedTemplate { severity, template, under_faults }| {
            Some(LineUnderFaults { severity: *severity, template, seen: under_faults.as_ref()? })
        });
        let mut lines = Vec::from_iter(lines);
        lines.sort_shared_by_key(|line| {
            (rank_of(line.severity, line.template), line.seen.runs, line.template)
        });
        lines
    }

    /// Whether the limit was reached, so that some templates may be missing.
    pub fn is_sample(&self) -> bool {
        self.0.len() == TEMPLATES_MAX
    }
}

fn key_of(severity: Severity, template: &str) -> (Rank, u64) {
    (rank_of(severity, template), xxh3_64(template.as_bytes()))
}

fn rank_of(severity: Severity, template: &str) -> Rank {
    (severity, !contains_phrase(template.as_bytes()))
}

impl LineUnderFaults<'_> {
    /// The command that shows the line. A trace lacks the lines of log files, so those need an export.
    pub fn command(&self, program: &str) -> String {
        let Occurrence { seed, argument, node, file, .. } = &self.seen.first;
        let how = if file.is_some() { "--export logs".to_owned() } else { format!("--trace --node {node}") };
        format!("{program} replay {} --seed {seed} {how}", path_argument(argument))
    }
}

impl From<Vec<CountedTemplate>> for LogLines {
    fn from(all: Vec<CountedTemplate>) -> Self {
        let mut lines = Self::default();
        all.into_iter().for_each(|counted| lines.insert(counted));
        lines
    }
}

impl From<LogLines> for Vec<CountedTemplate> {
    fn from(lines: LogLines) -> Self {
        lines.0.into_values().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_core::types::NodeId;
    use seaworthy_log_parsers::log_lines::NewLine;
    use seaworthy_server_run::features::Appearance;

    /// Each run has one error in common with all others, and 500 lines of its own.
    fn sum_of(seeds: impl Iterator<Item = u64>) -> LogLines {
        let mut sum = LogLines::default();
        for seed in seeds {
            let mut features = RunFeatures::default();
            let own = (0..500).map(|number| (Severity::Info, format!("{seed} {number}")));
            for (severity, text) in own.chain([(Severity::Error, "common".to_owned())]) {
                let appearance = Appearance { at: Time(seed), node: NodeId::new(1), is_after_fault: true };
                let line = NewLine { text: text.clone(), file: None };
                features.templates.insert(Template { severity, text }, (appearance, line));
            }
            sum.add_run("x", seed, &features);
        }
        sum
    }

    #[test]
    fn a_flood_of_templates_leaves_the_errors_and_the_same_sample_in_any_order() {
        let whole = sum_of(0..12);
        let mut merged = sum_of((5..12).rev());
        merged.add(&sum_of(0..5));
        assert_eq!(serde_json::json!(whole), serde_json::json!(merged));
        let lines = whole.under_faults();
        assert!(whole.is_sample() && lines.len() == TEMPLATES_MAX);
        assert_eq!((lines[0].template, lines[0].seen.runs, lines[0].seen.first.seed), ("common", 12, 0));
    }
}
