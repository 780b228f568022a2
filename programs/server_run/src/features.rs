//! Collects the **features** of a run: the log patterns and code blocks that its programs reached, each with its first
//! appearance. Collecting them doesn't change the run.

use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::Time;
use seaworthy_log_parsers::cause::messages;
use seaworthy_log_parsers::log_lines::{LineClass, NewLine, Shape};
use seaworthy_log_parsers::phrases::Excerpt;
use seaworthy_log_parsers::{Weight, mistakes};
use seaworthy_wire::blocks::{Block, BlockReport, ProgramId, ProgramKind};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The log patterns and code blocks that one run of a system file reached.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RunFeatures {
    /// The log patterns, each with the first line that matched it.
    pub templates: BTreeMap<Template, (Appearance, NewLine)>,
    /// The code blocks of each program, if the sweep observes them. Blocks that the sweep has seen often enough may be
    /// missing.
    pub blocks: BTreeMap<ProgramId, BTreeMap<Block, Appearance>>,
    /// The programs that the servers have run, each with its name.
    pub programs: BTreeSet<(String, ProgramKind)>,
    /// The shapes of the lines read so far, since most lines repeat on every node and every start.
    shapes: BTreeSet<Shape>,
}

/// What the Linux programs of a node have shown in one step, for the first time since its start.
#[derive(Clone, Debug)]
pub struct StepFeatures {
    pub lines: Vec<NewLine>,
    /// The classes of the new lines that a cap has kept out of `lines`.
    pub dropped_lines: Vec<LineClass>,
    /// The output around anything that may report a programming mistake, whether or not it is new.
    pub excerpts: Vec<Excerpt>,
    pub blocks: Vec<BlockReport>,
}

/// When and where a run first showed a feature.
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

/// How severe a line is, judging by its level or its words. The most severe comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    Error,
    Warning,
    Info,
}

impl RunFeatures {
    pub(crate) fn add(&mut self, StepFeatures { lines, blocks, .. }: StepFeatures, appearance: Appearance) {
        for report in blocks {
            match report {
                BlockReport::Started(name, kind) => drop(self.programs.insert((name, kind))),
                BlockReport::Reached(program, blocks) => {
                    let known = self.blocks.entry(program).or_default();
                    blocks.into_iter().for_each(|block| _ = known.entry(block).or_insert(appearance));
                }
            }
        }
        let texts = Vec::from_iter(lines.iter().map(|line| line.text.as_str()));
        let is_new = |text: &str| self.shapes.insert(Shape::of(text.as_bytes()));
        for (position, text, weight) in messages(&texts, is_new) {
            let severity = match weight {
                _ if !mistakes(&texts[position..=position]).is_empty() => Severity::Error,
                Weight::Error => Severity::Error,
                Weight::Warning => Severity::Warning,
                Weight::Unknown | Weight::Routine => Severity::Info,
            };
            let first = || (appearance, lines[position].clone());
            self.templates.entry(Template { severity, text }).or_insert_with(first);
        }
    }
}
