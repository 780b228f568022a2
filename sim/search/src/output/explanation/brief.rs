//! The parts of an explanation that tell its cause, for a report with little room.

use super::property_text::harm_or_rule;
use super::{Explanation, LEAD, ShownStep};
use crate::engine::report::RunReport;
use crate::engine::trace::Recording;

/// Each list begins with its most important item, so that a report can leave out the end.
#[derive(Clone, Debug, Default)]
pub struct Brief {
    /// What happened, in sentences.
    pub lead: Vec<String>,
    /// Each step with its position among the steps of the explanation, which is the order of the run.
    pub steps: Vec<(usize, ShownStep)>,
    /// Sentences about the circumstances.
    pub notes: Vec<String>,
}

impl Explanation {
    /// Leaves out the definition of the property, the states at the end, and the steps that are only background.
    pub fn brief(&self, report: &RunReport, recording: &Recording) -> Brief {
        let general = harm_or_rule(report, recording.missing_declaration);
        let particular = self.notes.iter().filter(|note| Some(*note) != general.as_ref()).cloned();
        let (mut lead, notes): (Vec<_>, Vec<_>) = particular.partition(|note| note.starts_with(LEAD));
        let latest_first = (0..self.steps.len()).rev();
        let (mut chosen, others): (Vec<_>, Vec<_>) = latest_first.partition(|step| self.steps[*step].is_fact);
        chosen.extend(self.causes.iter().filter(|step| !self.steps[**step].is_fact));
        if lead.is_empty() && self.causes.is_empty() {
            chosen.extend(others);
        }
        // Only this sentence says what a missed expectation has asked for.
        lead.extend(self.statement.clone().filter(|_| report.violation.is_none()));
        let steps = chosen.into_iter().map(|position| (position, self.steps[position].clone())).collect();
        Brief { lead, steps, notes }
    }
}
