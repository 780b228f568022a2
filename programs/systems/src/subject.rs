//! Plugs servers into the search, by implementing its [`Subject`] trait with this crate's runs, generators, shrinker
//! and explanations.

use crate::generators::table;
use crate::inputs::Inputs;
use crate::runs::ServerRuns;
use crate::{controls, explanation, shrink, similar_runs};
use seaworthy_engine::base::declaration::Declaration;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_search::generators::Generator;
use seaworthy_search::generators::language::script::Script;
use seaworthy_search::output::explanation::{Explanation, Subjects};
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_search::shrink::Shrinker;
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_search::subject::{StateMachines, Subject};
use seaworthy_search::sweep::Controls;

/// The subject for programs with sockets and files.
pub(crate) struct Servers {
    /// Whether a failed run is followed by control runs that may change its verdict.
    makes_controls: bool,
}

pub(crate) static SERVERS: Servers = Servers { makes_controls: true };

/// The subject for a caller that only wants to know whether variants of a failed run fail too.
static WITHOUT_CONTROLS: Servers = Servers { makes_controls: false };

/// Returns the subject for a system that may be either a server or a state machine.
pub fn subject_of(declaration: &Declaration) -> &'static dyn Subject {
    if declaration.server.is_some() { &SERVERS } else { &StateMachines }
}

impl Subject for Servers {
    fn run(&self, simulator: &Simulator, request: RunRequest<'_>) -> (RunReport, Recording) {
        ServerRuns::new(simulator, self.makes_controls).execute(request)
    }

    fn share(&self, generator: &Generator, system: &SystemDescription) -> Option<u64> {
        table::share(generator, system)
    }

    fn write(&self, generator: &Generator, script: &mut Script<'_>) {
        table::write(generator, script);
    }

    fn shrinker(&self) -> Shrinker {
        Shrinker { reduce: shrink::reduce, has_slow_runs: true, pin: similar_runs::with_pinned_stalls }
    }

    fn controls(&self) -> Option<Controls> {
        Some(Controls {
            are_slow: controls::are_slow,
            compare: |simulator, scenario, report, recording| {
                controls::compare(&simulator.with_subject(&WITHOUT_CONTROLS), scenario, report, recording)
            },
        })
    }

    fn explain(
        &self,
        begun: Explanation,
        report: &RunReport,
        recording: &Recording,
        subjects: &Subjects,
    ) -> Explanation {
        explanation::explain(begun, report, recording, subjects)
    }

    fn inputs(&self, recording: &Recording) -> Option<serde_json::Result<String>> {
        (!recording.inputs.is_empty()).then(|| serde_json::to_string_pretty(&Inputs::of(recording)))
    }
}
