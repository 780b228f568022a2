//! Shortens an explanation to the parts that show the cause, for reports with little room.

use super::property_text::harm_or_rule;
use super::{Explanation, LEAD, NODES_OF_SERVICES, ShownStep};
use seaworthy_engine::base::property::{Property, PropertyRule};
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;

/// A shortened explanation. Each list begins with its most important item, so that a report can cut off the rest.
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
    /// Leaves out the definition of the property, the steps that are only background, and usually the states at the end.
    pub fn brief(&self, report: &RunReport, recording: &Recording) -> Brief {
        let general_note = harm_or_rule(report, recording.missing_declaration);
        let is_specific =
            |note: &&String| Some(*note) != general_note.as_ref() && !note.starts_with(NODES_OF_SERVICES);
        let specific_notes = self.notes.iter().filter(is_specific).cloned();
        let is_lead = |note: &String| note.starts_with(LEAD) || Some(note) == recording.without_bugs.as_ref();
        let (mut lead, mut notes): (Vec<_>, Vec<_>) = specific_notes.partition(is_lead);
        // A system with another design may break a rule on purpose, so its author must learn how to switch the rule
        // off.
        if breaks_only_a_rule(report) {
            notes.extend(general_note);
        }
        // The statement is the only sentence that says what a missed expectation asked for.
        if report.violation.is_none() {
            lead.extend(self.statement.clone());
        }
        if self.lacks_leader {
            lead.push(format!("At the end, no node leads:\n{}", self.states.join("\n")));
        }
        // The facts come first, and then their causes. Other steps appear only if nothing else explains the failure.
        let latest_first = (0..self.steps.len()).rev();
        let (mut chosen, others): (Vec<_>, Vec<_>) = latest_first.partition(|step| self.steps[*step].is_fact);
        chosen.extend(self.causes.iter().filter(|step| !self.steps[**step].is_fact));
        if self.causes.is_empty() && !self.notes.iter().any(|note| note.starts_with(LEAD)) {
            chosen.extend(others);
        }
        let step = |position: usize| {
            let mut step = self.steps[position].clone();
            // The notation of a Raft already says what its message contains.
            step.message.take_if(|_| !recording.has_system_text);
            (position, step)
        };
        Brief { lead, steps: chosen.into_iter().map(step).collect(), notes }
    }
}

/// Whether the run broke an internal rule of the protocol, as opposed to doing visible harm.
fn breaks_only_a_rule(report: &RunReport) -> bool {
    report.violated().is_some_and(|property| {
        property != Property::SUSPECT && !PropertyRule::is_harm(property, report.evidence().rule)
    })
}
