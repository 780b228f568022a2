//! The **features** of a run: what its programs have shown, each with its first appearance. Collecting them changes no run.

use super::printed_cause::{Weight, messages};
use crate::base::time::Time;
use crate::interface::replica::StepFeatures;
use seaworthy_core::types::NodeId;
use seaworthy_protocol::log_lines::{NewLine, Shape};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Those of one run of a system file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RunFeatures {
    /// Each with the first line that has it.
    pub templates: BTreeMap<Template, (Appearance, NewLine)>,
    /// Those of the lines that were read. Most lines come from each node and each start.
    shapes: BTreeSet<Shape>,
}

/// The step in which a run has first shown a feature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Appearance {
    pub at: Time,
    pub node: NodeId,
    /// Whether a fault has happened before, on any node.
    pub is_after_fault: bool,
}

/// A kind of line in a log.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Template {
    pub severity: Severity,
    pub text: String,
}

/// What the level or the words of a line say, the gravest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    Error,
    Warning,
    Info,
}

impl RunFeatures {
    pub(crate) fn add(&mut self, StepFeatures { lines }: StepFeatures, appearance: Appearance) {
        let texts = Vec::from_iter(lines.iter().map(|line| line.text.as_str()));
        let is_new = |text: &str| self.shapes.insert(Shape::of(text.as_bytes()));
        for (position, text, weight) in messages(&texts, is_new) {
            let severity = match weight {
                Weight::Error => Severity::Error,
                Weight::Warning => Severity::Warning,
                Weight::Unknown | Weight::Routine => Severity::Info,
            };
            let first = || (appearance, lines[position].clone());
            self.templates.entry(Template { severity, text }).or_insert_with(first);
        }
    }
}
