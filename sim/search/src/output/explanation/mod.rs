//! Explains a failure by showing the facts that contradict each other, and the steps that led to them.
//!
//! 1. `steps` groups a recorded run's events into steps, each of which is one input with all its effects.
//! 2. `subjects` determines which nodes, entries and operations the violation is about.
//! 3. `evidence` picks, for each property, the steps that establish the facts about those subjects, and the steps that
//!    are relevant to them. `own_evidence` does the same for systems other than Raft. `failed_writes` adds writes that
//!    should have had no effect, and `disagreement` finds two stated facts that conflict.
//!    `late_messages`, `stalled_transfer`, `failed_elections` and `unwritten_entries` look for common causes that are
//!    far from the violation, or invisible in it.
//! 4. `selection` adds their causes from the `causal_past`, and ranks the result. `small_runs` adds everything that
//!    survived shrinking.
//! 5. `step_text` and `summary` describe the best steps in words.
//!
//! A server's run produces different trace lines, so the [`Explainer`] for servers selects from those instead.
//!
//! All of this uses only what the checkers see, so it works for every system. The less a system exposes, the more its
//! explanation relies on the recent causal past. The report and the [page](super::viewer) show the same
//! [`Explanation`].

mod steps;
mod group_events;
mod early_timeouts;
mod subjects;
mod evidence;
mod own_evidence;
mod failed_writes;
mod unwritten_entries;
mod late_messages;
mod stalled_transfer;
mod failed_elections;
mod disagreement;
mod services;
mod path_item;
mod versions;
mod selection;
mod small_runs;
mod causal_past;
mod step_text;
pub mod summary;
mod property_text;
mod brief;

pub use brief::Brief;
pub(crate) use causal_past::causal_depth;
pub use path_item::{Part, PathItem};
pub use property_text::rule_text;
pub(crate) use property_text::statement;
pub use property_text::statement_for;
pub use services::{line_with_names, with_names};

use crate::output::wrapping;
use crate::strategy::SearchStrategy;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::history::OperationId;
use seaworthy_engine::base::property::rule::{OF_APPLICATIONS, OF_LAGGING_NODES, OF_LIVELOCKS};
use seaworthy_engine::base::property::{Property, Subjects};
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use selection::{Rank, Selection};
use std::time::Duration;
use steps::Steps;
pub use subjects::subjects_of;

/// How many lines the steps of an explanation may take, unless the facts alone need more.
const STEP_LINES_MAX: usize = 32;

/// Like `STEP_LINES_MAX`, for systems other than Raft. Their steps are longer, and we know less about which ones
/// matter.
const OWN_STEP_LINES_MAX: usize = 64;

/// The prefix of the note that states the cause of a server's failure.
pub const LEAD: &str = "What happened: ";

/// The prefix of the note that says which node each service runs on.
pub const NODES_OF_SERVICES: &str = "In scenarios and in JSON, ";

/// The column at which lines are wrapped.
const WIDTH: usize = 120;

/// Why a run failed.
#[derive(Clone, Debug, Default)]
pub struct Explanation {
    /// The definition of the violated property, or the missed expectation.
    pub statement: Option<String>,
    /// Sentences about the circumstances, such as which node gave a wrong answer. If a note has further lines, they are
    /// steps or quoted output, and must not be wrapped or joined.
    pub notes: Vec<String>,
    /// The selected steps, in the order of the run.
    pub steps: Vec<ShownStep>,
    /// The positions in `steps` of the steps that led to the facts, the most relevant first. Empty for a server.
    pub causes: Vec<usize>,
    /// The number of steps that were not selected.
    pub left_out: usize,
    /// The state of each node at the end, one per line. Indented lines belong to the node before them.
    pub states: Vec<String>,
    /// Whether a Raft cluster stalled without a leader. Even a short report should then include `states`.
    pub lacks_leader: bool,
    /// The operations whose answers contradict each other. The first one is wrong.
    pub operations: Vec<OperationId>,
    /// How the values that the failure is about moved through packets and files. Only the HTML page shows this. Empty
    /// for a state machine.
    pub path: Vec<PathItem>,
    /// The line of the trace with the fault that the control runs have found to be decisive.
    pub decisive_fault: Option<usize>,
    /// The options that make `replay` stop at the most informative step.
    pub debug_options: Option<String>,
}

/// One input of a node with its effects, an event of a client, or a fault.
#[derive(Clone, Debug)]
pub struct ShownStep {
    /// The virtual time.
    pub at: Time,
    /// The step's number in the trace, which you can pass to `--break`.
    pub number: u64,
    /// `None` for events of clients and of the whole network.
    pub node: Option<NodeId>,
    /// Whether this step is one of the contradictory facts.
    pub is_fact: bool,
    /// The step in the notation of the trace.
    pub text: String,
    /// The incoming message, as the system formats it. This is only set for the step that violates the property, and
    /// for messages that repeat without progress.
    pub message: Option<String>,
    /// What the node logged in the violating step, if it spans several lines, as a stack trace does.
    pub logged: Vec<String>,
    /// The trace position of the step's last event, or of the preceding event if the step has none.
    pub line: usize,
    /// The trace positions of all the step's events. Messages that waited for the disk come after `line`.
    pub lines: Vec<usize>,
}

/// The property's definition, prefixed with `Property:`. Without that label, it would seem to contradict the verdict
/// above it.
fn labeled_statement(property: Property, report: &RunReport, recording: &Recording) -> String {
    if property.custom_name().is_some() {
        return statement(property);
    }
    let rule_with_own_statement = report.evidence().rule.filter(|rule| {
        [OF_APPLICATIONS, OF_LIVELOCKS, OF_LAGGING_NODES].iter().any(|rules| rules.contains(rule))
            || rule.property == Property::SUSPECT
    });
    match rule_with_own_statement {
        Some(rule) => format!("Property: {}", rule.statement),
        None => format!("Property: {}", statement_for(property, !recording.has_system_text)),
    }
}

fn is_about_progress(property: Property) -> bool {
    let of_requests = [Property::NODE_AVAILABILITY, Property::REQUESTS_ANSWERED, Property::ANSWER_RATE];
    matches!(property, Property::Liveness | Property::Availability) || of_requests.contains(&property)
}

/// How the failures of one kind of system are explained. This is a part of its search strategy.
pub struct Explainer {
    /// Adds the steps that led to a failure to an explanation, which already has the statement and the notes that any system gets.
    pub explain: fn(Explanation, &RunReport, &Recording, &Subjects) -> Explanation,
    /// Describes what a run has taken from the real machine, as the JSON that is saved with a failure. Returns `None` if it took
    /// nothing.
    pub inputs: fn(&Recording) -> Option<serde_json::Result<String>>,
}

impl Explainer {
    const STATE_MACHINES: Self = Self { explain: Explanation::with_steps_of_state_machine, inputs: |_| None };

    pub(super) fn of(recording: &Recording) -> &'static Self {
        SearchStrategy::of_recording(recording).part().unwrap_or(&Self::STATE_MACHINES)
    }
}

impl Explanation {
    /// Explains the violation or the missed expectation of a run.
    pub fn new(report: &RunReport, recording: &Recording) -> Self {
        let labeled = |property| labeled_statement(property, report, recording);
        let statement = report.violated().map(labeled).or_else(|| summary::missed(report, recording));
        let mut notes = Vec::from_iter(recording.without_bugs.clone());
        notes.extend(property_text::harm_or_rule(report, recording.missing_declaration));
        // These violations concern the application alone, so the cluster's steps would explain nothing.
        if matches!(report.violated(), Some(Property::DeterministicApplication | Property::CompleteEncoding))
        {
            return Self { statement, notes, ..Self::default() };
        }
        let subjects = subjects_of(report, recording);
        let names = &recording.services;
        notes.extend(versions::notes(report, recording).iter().map(|note| with_names(note, names)));
        (Explainer::of(recording).explain)(
            Self { statement, notes, ..Self::default() },
            report,
            recording,
            &subjects,
        )
    }

    /// Completes the explanation with the steps that establish the facts, and those that led to them.
    fn with_steps_of_state_machine(
        self,
        report: &RunReport,
        recording: &Recording,
        subjects: &Subjects,
    ) -> Self {
        let Self { statement, mut notes, .. } = self;
        let run = Steps::new(recording, Time::ZERO + report.virtual_time);
        let mut selection = evidence::select(report, &run, subjects);
        notes.extend(summary::notes(&run, subjects));
        let is_wrong_answer = matches!(
            report.violated(),
            Some(Property::Linearizability | Property::StaleReads | Property::ExactlyOnce)
        );
        if is_wrong_answer {
            notes.extend(subjects.operations.first().and_then(|read| selection.add_late_messages(*read)));
            for write in failed_writes::failed_writes(&run, &recording.history, subjects) {
                selection.add(Rank::Fact, write.steps);
                notes.push(write.note);
            }
        }
        if report.violated().is_none_or(is_about_progress) {
            notes.extend(selection.add_stalled_transfer());
        }
        let has_stalled = report
            .violated()
            .is_some_and(|property| is_about_progress(property) || property == Property::ELECTION_PROGRESS);
        let lacks_leader = has_stalled && failed_elections::lacks_leader(&run);
        if lacks_leader {
            selection.add_refused_votes();
        }
        notes.extend(selection.violating.and_then(|step| unwritten_entries::note(&run, step)));
        notes.extend(summary::damage(&run, subjects));
        notes.extend(omission(recording));
        let BestSteps { mut shown, causes } = BestSteps::that_fit(&selection, report);
        let is_fact = false;
        for position in versions::changing_steps(&run, recording) {
            shown.get_or_insert_with(position, || step_text::shown(&selection, position, is_fact));
        }
        if recording.is_shrunk {
            let ranked = Vec::from_iter(shown.keys().copied());
            for position in small_runs::required_steps(&run, &ranked, is_wrong_answer) {
                shown.get_or_insert_with(position, || step_text::shown(&selection, position, is_fact));
            }
        }
        if run.has_system_text {
            notes.extend(summary::notation(&run, shown.keys().copied()));
        }
        let causes = causes.iter().filter_map(|cause| shown.keys().position(|step| step == cause)).collect();
        let steps = Vec::from_iter(shown.into_values());
        Self {
            causes,
            statement,
            notes,
            left_out: run.steps.len() - steps.len(),
            debug_options: break_options(&steps),
            steps,
            path: Vec::new(),
            decisive_fault: None,
            states: summary::states(&run),
            lacks_leader,
            operations: subjects.operations.clone(),
        }
    }

    /// The explanation as lines of text. The first line of a fact begins with `*`.
    pub fn text_lines(&self) -> Vec<String> {
        // The notes that state the cause come before the statement, and the others after it.
        let lead_count = self.notes.iter().take_while(|note| note.starts_with(LEAD)).count();
        let (lead, notes) = self.notes.split_at(lead_count);
        let sentences = lead.iter().chain(&self.statement).chain(notes);
        let mut lines: Vec<String> = sentences.flat_map(|text| lines_of_note(text)).collect();
        if self.steps.iter().any(|step| step.is_fact) {
            lines.push(format!(
                "  The conflicting steps (*) and the steps that led to them ({} more not shown):",
                self.left_out
            ));
        } else if 0 < self.left_out && !self.steps.is_empty() {
            lines.push(format!("  The last relevant steps ({} more not shown):", self.left_out));
        }
        lines.extend(self.steps.iter().flat_map(ShownStep::text_lines));
        if !self.states.is_empty() {
            lines.push("  At the end:".to_owned());
            lines.extend(self.states.iter().flat_map(|state| wrapped("    ", 6, state)));
        }
        lines
    }

    /// The line that says how to stop at one of the steps. `replay` is the command that repeats the run.
    pub fn debug_line(&self, replay: &str) -> Option<String> {
        Some(format!("Debug:   {replay} {}", self.debug_options.as_ref()?))
    }
}

/// The best-ranked steps of a selection, as many as an explanation has lines for. Facts are always included.
struct BestSteps {
    /// The steps, by their position in the run.
    shown: SortedMap<usize, ShownStep>,
    /// The positions of those that led to the facts, the most relevant first.
    causes: Vec<usize>,
}

impl BestSteps {
    fn that_fit(selection: &Selection, report: &RunReport) -> Self {
        let mut shown = SortedMap::new();
        let mut causes = Vec::new();
        let mut line_count = 0;
        let lines_max = if selection.run.has_system_text { OWN_STEP_LINES_MAX } else { STEP_LINES_MAX };
        for (rank, position) in selection.best_first() {
            let mut step = step_text::shown(selection, position, rank == Rank::Fact);
            if selection.violating == Some(position) {
                // Take this step's number from the report, since the trace may not have it: a step that panics records
                // only its input, and a sync or background work has no trace line.
                step.number = report.steps;
            }
            line_count += step.text_lines().len();
            if lines_max < line_count && !step.is_fact {
                break;
            }
            if matches!(rank, Rank::Origin | Rank::Cause | Rank::Context) {
                causes.push(position);
            }
            shown.insert(position, step);
        }
        Self { shown, causes }
    }
}

/// The best step to stop a debugger at: the last fact at a node, or else the last step at any node.
pub fn telling_step(steps: &[ShownStep]) -> Option<&ShownStep> {
    steps.iter().filter(|step| step.node.is_some()).max_by_key(|step| step.is_fact)
}

/// The options of `replay` that pause before the [`telling_step`].
pub fn break_options(steps: &[ShownStep]) -> Option<String> {
    Some(format!("--break {}", telling_step(steps)?.number))
}

impl ShownStep {
    /// The columns before the text: the mark of a fact, the time and the step's number.
    pub fn columns(&self) -> String {
        let mark = if self.is_fact { '*' } else { ' ' };
        let at = Duration::from(self.at.since_start());
        format!("{mark}{:>3}.{:06}s {:>7}  ", at.as_secs(), at.subsec_micros(), self.number)
    }

    /// Formats the time, step number and text in the same columns as the trace.
    fn text_lines(&self) -> Vec<String> {
        let columns = self.columns();
        let indent = columns.len() + 3;
        let mut lines = wrapped(&columns, indent, &self.text);
        if let Some(message) = &self.message {
            lines.extend(wrapped(&format!("{:indent$}input: ", ""), indent, message));
        }
        lines.extend(self.logged.iter().map(|line| format!("{:indent$}{line}", "")));
        lines
    }
}

/// The [`Explanation`] of a run as lines of text.
pub fn explain(report: &RunReport, recording: &Recording) -> Vec<String> {
    Explanation::new(report, recording).text_lines()
}

/// Like [`explain`], but as a single string. Returns `None` if the run violated no property and missed no expectation.
pub fn explanation_text(report: &RunReport, recording: &Recording) -> Option<String> {
    (report.violation.is_some() || report.missed.is_some()).then(|| explain(report, recording).join("\n"))
}

/// A sentence about the part of a long run that is left out, if any.
pub fn omission(recording: &Recording) -> Option<String> {
    let until = summary::clock(recording.omitted.until?);
    Some(format!(
        "This is a long run, so before {until} only the most recent faults and operations were kept."
    ))
}

fn lines_of_note(note: &str) -> Vec<String> {
    let mut lines = note.lines();
    let mut shown = wrapped("  ", 2, lines.next().unwrap_or_default());
    shown.extend(lines.map(|line| format!("  {line}")));
    shown
}

/// Wraps `text` after the prefix `start`. Lines break after a semicolon where possible, and otherwise between words.
fn wrapped(start: &str, indent: usize, text: &str) -> Vec<String> {
    let width = |text: &str| text.chars().count();
    let clauses = text.split_inclusive("; ").flat_map(before_and_after_content);
    let pieces = clauses.flat_map(|clause| {
        let needs_several_lines = WIDTH < indent.max(width(start)) + width(clause);
        clause.split_inclusive(move |c| needs_several_lines && c == ' ')
    });
    wrapping::wrapped(start, pieces, indent, WIDTH)
}

/// Splits a clause between a message, as its system formats it, and the effects of that message.
fn before_and_after_content(clause: &str) -> [&str; 2] {
    clause.split_at(clause.find("} ⇨ ").map_or(0, |end| end + "} ".len())).into()
}

#[cfg(test)]
mod tests;
