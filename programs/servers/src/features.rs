//! The **features** of a run: what its programs have shown, each with its first appearance. Collecting them changes no run.

use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::world::CollectedFeatures;
use seaworthy_printed::cause::messages;
use seaworthy_printed::log_lines::{LineClass, NewLine, Shape};
use seaworthy_printed::phrases::Excerpt;
use seaworthy_printed::{Weight, mistakes};
use seaworthy_wire::blocks::{Block, BlockReport, ProgramId, ProgramKind};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The log patterns and code blocks that one run of a system file reached.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RunFeatures {
    /// Each with the first line that has it.
    pub templates: BTreeMap<Template, (Appearance, NewLine)>,
    /// Empty unless the sweep observes blocks. It may lack those of which the sweep knows enough.
    pub blocks: BTreeMap<ProgramId, BTreeMap<Block, Appearance>>,
    /// The first step after a fault that has shown each. A process shows a line or a block only once. Empty unless
    /// [`CollectedFeatures::AlsoAfterFault`] was requested.
    pub after_fault: BTreeMap<RunFeature, (Time, NodeId)>,
    /// What the servers have run, each with its name.
    pub programs: BTreeSet<(String, ProgramKind)>,
    /// The shapes of the lines read so far, since most lines repeat on every node and every start. The flag is
    /// [`Self::notes`].
    shapes: BTreeSet<(Shape, bool)>,
    fills_after_fault: bool,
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

/// A feature of any kind.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RunFeature {
    /// The text of a template.
    Line(String),
    /// A block, by its offset.
    Block(ProgramId, u32),
    Mark(String),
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
    pub(crate) fn new(collected: CollectedFeatures) -> Self {
        Self { fills_after_fault: collected == CollectedFeatures::AlsoAfterFault, ..Self::default() }
    }

    pub(crate) fn add(&mut self, StepFeatures { lines, blocks, .. }: StepFeatures, appearance: Appearance) {
        for report in blocks {
            match report {
                BlockReport::Started(name, kind) => drop(self.programs.insert((name, kind))),
                BlockReport::Reached(program, blocks) => {
                    blocks
                        .iter()
                        .for_each(|block| self.note(|| RunFeature::Block(program, block.0), appearance));
                    let known = self.blocks.entry(program).or_default();
                    blocks.into_iter().for_each(|block| _ = known.entry(block).or_insert(appearance));
                }
            }
        }
        let texts = Vec::from_iter(lines.iter().map(|line| line.text.as_str()));
        let is_noted = self.notes(appearance);
        let is_new = |text: &str| self.shapes.insert((Shape::of(text.as_bytes()), is_noted));
        for (position, text, weight) in messages(&texts, is_new) {
            let severity = match weight {
                _ if !mistakes(&texts[position..=position]).is_empty() => Severity::Error,
                Weight::Error => Severity::Error,
                Weight::Warning => Severity::Warning,
                Weight::Unknown | Weight::Routine => Severity::Info,
            };
            self.note(|| RunFeature::Line(text.clone()), appearance);
            let first = || (appearance, lines[position].clone());
            self.templates.entry(Template { severity, text }).or_insert_with(first);
        }
    }

    /// Whether such an appearance belongs in `after_fault`.
    fn notes(&self, appearance: Appearance) -> bool {
        self.fills_after_fault && appearance.is_after_fault
    }

    pub(crate) fn note(&mut self, feature: impl FnOnce() -> RunFeature, appearance: Appearance) {
        if self.notes(appearance) {
            self.after_fault.entry(feature()).or_insert((appearance.at, appearance.node));
        }
    }

    /// Keeps those that have first appeared after `time`.
    pub fn keep_after(&mut self, time: Time) {
        self.templates.retain(|_, (appearance, _)| time < appearance.at);
        self.blocks.values_mut().for_each(|blocks| blocks.retain(|_, appearance| time < appearance.at));
        self.after_fault.retain(|_, (at, _)| time < *at);
    }
}
