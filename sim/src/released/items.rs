//! Former names in documented modules. `documented_modules` adds them to the current ones.

pub(crate) mod observation {
    pub use crate::base::observation::RequestKind as Asks;
    pub use crate::base::property::Property;
    #[deprecated = "use `CarriedEntries`"]
    pub type Carried = crate::base::observation::CarriedEntries;
    #[deprecated = "use `property::Violation`"]
    pub type Violation = crate::base::property::reported::Violation;
}

pub(crate) mod fault {
    use crate::base::fault::frozen::{FAULT_KINDS, FaultKind};
    use crate::scenarios::model::frozen::Scenario;
    use std::collections::BTreeSet;

    #[deprecated = "use `FAULT_KINDS`"]
    pub const KINDS: [FaultKind; FAULT_KINDS.len()] = *FAULT_KINDS.first_chunk().expect("it has this length");

    #[deprecated = "use `Scenario::enabled_faults`"]
    pub fn in_play(scenario: &Scenario) -> BTreeSet<FaultKind> {
        scenario.enabled_faults()
    }
}

pub(crate) mod swarm {
    #[deprecated = "use `generate`"]
    pub fn draw(seed: u64) -> crate::scenarios::model::frozen::Scenario {
        crate::released::swarm::generate(seed)
    }
}

pub(crate) mod run {
    use crate::engine::report::RunReport;
    use crate::engine::trace::Recording;
    use crate::engine::world::{Options, World};
    use crate::randomness::Randomness;
    use crate::replica::Replica;
    use crate::scenarios::model::frozen::Scenario;
    use crate::simulator::Simulator;
    use crate::specification::TestedApplication;

    pub use crate::engine::report::{Cutoff, MessageCounts, OperationCounts, Verdict};
    pub use crate::engine::trace::TraceLine;
    #[deprecated = "use `report::FoundViolation`"]
    pub type Found = crate::engine::report::FoundViolation;
    #[deprecated = "use `trace::AppliedAction`"]
    pub type Deed = crate::engine::trace::frozen::AppliedAction;

    #[deprecated = "use `Simulator::run_with`"]
    #[inline]
    pub fn run_with(
        scenario: &Scenario,
        random: Randomness,
        seed: u64,
        record: bool,
    ) -> (RunReport, Recording) {
        Simulator::default().run_with(scenario, random, seed, Options { record, ..Options::default() })
    }

    #[deprecated = "use `System::simulator`"]
    pub fn run_replica<R: Replica<Application: TestedApplication>>(
        scenario: &Scenario,
        random: &mut Randomness,
        record: bool,
    ) -> (RunReport, Recording) {
        World::<R>::new(scenario, random, Options { record, ..Options::default() }).run()
    }
}

pub(crate) mod report {
    use crate::time::{Span, Time};

    pub use crate::engine::report::run_identity as identity;
    #[deprecated = "use `FoundViolation`"]
    pub type ViolationRecord = crate::engine::report::FoundViolation;

    #[deprecated = "use `Time::since_start`"]
    pub fn since_start(at: Time) -> Span {
        at.since_start()
    }
}

pub(crate) mod sweep {
    use crate::released::sweep::{Batch, Runner, Source, run_seed};
    use crate::scenarios::{Bundled, SystemDescription, bundled};
    use crate::search::sweep::{Outcome, Seeds, SourceError};

    pub use crate::search::sweep::{
        FailureCause as Cause, catch_panic as caught, replay_command as replay_by_seed,
        run_parallel_ordered as ordered, verify_command as verify_by_seed,
    };
    #[deprecated = "use `UndecidedRun`"]
    pub type Undecided = crate::search::sweep::UndecidedRun;

    #[deprecated = "use `run_seed`"]
    pub fn attempt(source: &Source, seed: u64, verify_determinism: bool, runner: Runner<'_>) -> Outcome {
        run_seed(source, seed, verify_determinism.then_some(runner), runner)
    }

    #[deprecated = "use `bundled_sources`"]
    pub fn bundled_batches(seeds: Seeds) -> Result<Vec<Batch>, SourceError> {
        let system = SystemDescription::default();
        let batch =
            |file: &Bundled| Ok(Batch { source: Source::bundled(file.path, &system)?, seeds: seeds.clone() });
        bundled().iter().map(batch).collect()
    }
}

pub(crate) mod artifact {
    pub use crate::output::artifact::{
        ReplayOutcome as Likeness, compare_traces as traces_part, find_artifact as is_artifact,
        next_commands as commands, shell_quoted as quoted,
    };
    #[deprecated = "use `JsonLines`"]
    pub type Lines<T> = crate::output::artifact::JsonLines<T>;
}

pub(crate) mod shrink {
    #[deprecated = "use `ShrunkScenario`"]
    pub type Shrunk = crate::released::failures::shrink::ShrunkScenario;
}
