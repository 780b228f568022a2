//! The search strategy for state machines, whether they are written in Rust or run in another process.

use super::Subject;
use crate::engine::report::RunReport;
use crate::engine::trace::Recording;
use crate::generators::Generator;
use crate::generators::language::script::Script;
use crate::output::explanation::{Explanation, Subjects};
use crate::scenarios::SystemDescription;
use crate::shrink::{self, Shrinker};
use crate::simulator::{RunRequest, Simulator};
use crate::sweep::Controls;

/// Systems whose nodes take one input at a time, and answer with messages and writes.
pub struct StateMachines;

impl Subject for StateMachines {
    fn run(&self, simulator: &Simulator, request: RunRequest<'_>) -> (RunReport, Recording) {
        simulator
            .perform(request, &|scenario, random, settings| simulator.run_once(scenario, random, settings))
    }

    fn share(&self, generator: &Generator, system: &SystemDescription) -> Option<u64> {
        // A generator without `write` is only for servers.
        let shares = generator.write.and(Some(generator.shares))?;
        Some(if system.shows_raft_state() { shares.raft } else { shares.other })
    }

    fn write(&self, generator: &Generator, script: &mut Script<'_>) {
        let write = generator.write.expect("a generator for servers does not suit a state machine");
        write(script);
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
