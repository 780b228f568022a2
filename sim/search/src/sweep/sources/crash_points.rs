//! Derives the scenarios that crash a server at each of its file operations in turn. Up to the crash, such a run is
//! identical to the run without it.

use super::scenario_source::Source;
use crate::scenarios::SystemDescription;
use crate::simulator::RunRequest;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, FileFault, TimelineEvent};
use seaworthy_engine::scenarios::scalar::Target;

/// A scenario argument such as `my.json#crash=7` selects the scenario with a crash at that point.
pub(crate) const CRASH_POINT: &str = "#crash=";

impl Source {
    /// Makes each node lose power at its `nth` file operation, or kills it there if the server rules out power losses.
    /// The error explains why the scenario has no crash points.
    pub fn with_crash_point(&self, nth: u32, system: &SystemDescription) -> Result<Self, String> {
        if system.declaration.server.is_none() {
            return Err(format!("only a server has crash points, and {} is not a server", system.name));
        }
        let Some(fault) =
            [FileFault::Crash, FileFault::Kill].into_iter().find(|fault| system.supports(fault.kind()))
        else {
            return Err(format!(
                "{} has no crash points: it rules out `crash_at` and `kill_at`",
                system.name
            ));
        };
        let mut source = self.clone();
        let Self::Fixed { argument, scenario, diagnostics, .. } = &mut source else {
            return Err(format!(
                "crash points need a scenario file: `new my.json --generator {} --seed N` writes one",
                self.argument()
            ));
        };
        *argument = format!("{argument}{CRASH_POINT}{nth}");
        scenario.name = format!("{}-crash-{nth}", scenario.name);
        // Clear the settings that would protect the start from the crash, or expect the results of a run without it.
        scenario.faults_after_first_answer = false;
        scenario.shared_start = None;
        scenario.seeds = Vec::new();
        scenario.expect = Vec::new();
        // The scenario's own operations may all come before the crash, or find the node down, so the data is read
        // back.
        if system.declaration.allows_final_reads(scenario.liveness.check) {
            scenario.read_back = Some(true);
        }
        let action =
            Action::FileFault { node: Target::All, fault, nth, counts_all: true, after_growth: false };
        scenario
            .timeline
            .retain(|event| !matches!(event.action, Action::FileFault { .. } | Action::TearWrite { .. }));
        scenario.timeline.insert(0, TimelineEvent { at: Span::ZERO, action });
        // Positions in the file's text no longer match the timeline.
        *diagnostics = None;
        Ok(source)
    }

    /// Runs the scenario without a crash, and returns how many crash points it passes.
    pub fn count_crash_points(
        &self,
        simulator: &crate::simulator::Simulator,
        seed: u64,
    ) -> Result<u32, String> {
        // This crash point is never reached, so the run only counts the operations.
        let never = self.with_crash_point(u32::MAX, simulator.system())?;
        let random = seaworthy_engine::base::randomness::Randomness::seeded(seed);
        let (_, recording) =
            simulator.execute(RunRequest::new(&never.scenario(seed), seed).with_random(random));
        Ok(recording.file_operations)
    }
}
