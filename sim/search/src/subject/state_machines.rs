//! How a state machine is searched, whether it is written in Rust or runs in another process.

use super::Subject;
use crate::generators::Generator;
use crate::generators::language::script::Script;
use crate::output::explanation::Explanation;
use crate::scenarios::SystemDescription;
use crate::shrink::{self, Shrinker};
use crate::simulator::{RunRequest, Simulator};
use crate::sweep::Controls;
use seaworthy_engine::base::property::Subjects;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;

/// Systems whose nodes take one input at a time, and answer with messages and writes.
pub struct StateMachines;

impl Subject for StateMachines {
    fn run(&self, simulator: &Simulator, request: RunRequest<'_>) -> (RunReport, Recording) {
        simulator
            .perform(request, &|scenario, random, settings| simulator.run_once(scenario, random, settings))
    }

    fn share(&self, generator: &Generator, system: &SystemDescription) -> Option<u64> {
        let shares = generator.write.and(Some(generator.shares))?;
        Some(if system.shows_raft_state() { shares.raft } else { shares.other })
    }

    fn write(&self, generator: &Generator, script: &mut Script<'_>) {
        generator.write.expect("a generator for servers does not suit a state machine")(script);
    }

    fn shrinker(&self) -> Shrinker {
        Shrinker { reduce: shrink::reduce, has_slow_runs: false, pin: |_, _, _| None }
    }

    fn controls(&self) -> Option<Controls> {
        None
    }

    fn explain(
        &self,
        begun: Explanation,
        report: &RunReport,
        recording: &Recording,
        subjects: &Subjects,
    ) -> Explanation {
        begun.with_steps_of_state_machine(report, recording, subjects)
    }

    fn inputs(&self, _: &Recording) -> Option<serde_json::Result<String>> {
        None
    }
}
