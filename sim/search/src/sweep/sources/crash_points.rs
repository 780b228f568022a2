//! Tries every crash point of a server's run in turn. The run with a crash is the same as that without, up to the crash.

use super::scenario_source::Source;
use crate::scenarios::SystemDescription;
use crate::simulator::RunRequest;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, FileFault, TimelineEvent};
use seaworthy_engine::scenarios::scalar::Target;

/// After the name of a scenario file, and before a number, this selects the scenario with a crash at that point.
pub(crate) const CRASH_POINT: &str = "#crash=";

impl Source {
    /// Makes each node lose power at its `nth` file operation, or kills it there if the server rules out power losses.
    /// The error explains why the scenario has no crash points.
    pub fn with_crash_point(&self, nth: u32, system: &SystemDescription) -> Result<Self, String> {
        if system.declaration.server.is_none() {
            return Err(format!("only a server has crash points, and {} is not a server", system.name));
        }
        let Some(fault) =
            [FileFault::Crash, FileFault::Kill].into_iter().find(|it| system.supports(it.kind()))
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
        // They would spare the start, and expect a run without this crash.
        (scenario.faults_after_first_answer, scenario.shared_start) = (false, None);
        (scenario.seeds, scenario.expect) = (Vec::new(), Vec::new());
        // The operations of the scenario may all come before the crash, or find the node down.
        if system.declaration.allows_final_reads(scenario.liveness.check) {
            scenario.read_back = Some(true);
        }
        let action =
            Action::FileFault { node: Target::All, fault, nth, counts_all: true, after_growth: false };
        scenario
            .timeline
            .retain(|event| !matches!(event.action, Action::FileFault { .. } | Action::TearWrite { .. }));
        scenario.timeline.insert(0, TimelineEvent { at: Span::ZERO, action });
        // The places in its text no longer fit the timeline.
        *diagnostics = None;
        Ok(source)
    }

    /// Makes the run of a seed, and returns the number of its crash points.
    pub fn count_crash_points(
        &self,
        simulator: &crate::simulator::Simulator,
        seed: u64,
    ) -> Result<u32, String> {
        let never = self.with_crash_point(u32::MAX, simulator.system())?;
        let random = seaworthy_engine::base::randomness::Randomness::seeded(seed);
        let (_, recording) =
            simulator.execute(RunRequest::new(&never.scenario(seed), seed).with_random(random));
        Ok(recording.file_operations)
    }
}
