//! Defines the trait through which the search treats state machines and servers differently.

mod state_machines;

pub use state_machines::StateMachines;

use crate::engine::report::RunReport;
use crate::engine::trace::Recording;
use crate::generators::Generator;
use crate::generators::language::script::Script;
use crate::output::explanation::{Explanation, Subjects};
use crate::scenarios::SystemDescription;
use crate::shrink::Shrinker;
use crate::simulator::{RunRequest, Simulator};
use crate::sweep::Controls;

/// The part of a search that depends on the kind of system.
///
/// A state machine's runs are cheap and show every step, while a server's are slow and show only packets, files and logs. So the two
/// need different scenarios, and their failures are shrunk and explained in different ways. Everything else is the same for both.
///
/// Each [`SystemDescription`] names its subject. A [`Recording`] remembers it too, so that a run can be explained and saved without
/// its system. This crate implements the trait for [`StateMachines`], and `seaworthy-systems` implements it for servers.
pub trait Subject: Sync {
    /// Makes a run and judges it. A subject may make further runs before it trusts the verdict.
    fn run(&self, simulator: &Simulator, request: RunRequest<'_>) -> (RunReport, Recording);

    /// Returns how many runs of each seed in the mix a generator gets, or `None` if it has no scenarios for this system.
    fn share(&self, generator: &Generator, system: &SystemDescription) -> Option<u64>;

    /// Lets a generator write its scenario into an empty script, which carries the seed and the system's description.
    fn write(&self, generator: &Generator, script: &mut Script<'_>);

    /// Returns the steps that make a failing run smaller.
    fn shrinker(&self) -> Shrinker;

    /// Returns the further runs that show what a failure depends on, if the subject has any of its own.
    fn controls(&self) -> Option<Controls>;

    /// Selects the steps that led to a failure. `begun` already holds the statement and the notes that every system
    /// gets, and `subjects` are the nodes and operations that the failure is about.
    fn explain(
        &self,
        begun: Explanation,
        report: &RunReport,
        recording: &Recording,
        subjects: &Subjects,
    ) -> Explanation;

    /// Describes what a run has taken from the real machine, as the JSON that is saved with a failure. Returns `None` if it took
    /// nothing.
    fn inputs(&self, recording: &Recording) -> Option<serde_json::Result<String>>;
}

/// Returns the subject of the system that made a recording. A recording that no simulator made counts as a state
/// machine's.
pub(crate) fn subject_of(recording: &Recording) -> &'static dyn Subject {
    let noted = recording.subject.as_ref().and_then(|subject| subject.downcast_ref::<&'static dyn Subject>());
    noted.copied().unwrap_or(&StateMachines)
}

/// Notes the subject that explains a recording.
pub fn set_subject(recording: &mut Recording, subject: &'static dyn Subject) {
    recording.subject = Some(std::sync::Arc::new(subject));
}
