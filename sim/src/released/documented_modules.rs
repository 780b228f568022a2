//! The documented modules that differ from those of the layers. Each has the items of its layer, the released forms of the private
//! ones, and former names hidden beside them.

/// The facts that checkers see, in the order in which they became true. Every [`Replica`](crate::Replica) yields the
/// same kinds of facts.
pub mod observation {
    pub use crate::base::observation::{
        CarriedEntries, EntryFact, Environment, Fact, FollowerView, HardStateFact, HostFacts, LogFacts,
        Promise, ReportedUsage, RequestKind, SnapshotFact, View,
    };
    #[doc(hidden)]
    pub use crate::released::items::observation::*;
}

/// The properties that checkers verify, and their violations.
///
/// Programs match on all variants of [`Property`](crate::Property), so it gets no more of them. Further built-in properties are
/// constants, such as [`Property::CATCH_UP`](crate::Property::CATCH_UP).
pub mod property {
    pub use crate::base::property::reported::Violation;
    pub use crate::base::property::{Property, PropertyName};
}

/// The faults that a nemesis injects, and the kinds that reports count. A fault is counted when it takes effect: the
/// crash of a node that is already down does not count.
pub mod fault {
    pub use crate::base::fault::frozen::{FAULT_KINDS, FAULTS, Fault, FaultKind, FaultProperties};
    #[doc(hidden)]
    pub use crate::released::items::fault::*;
}

/// Draws a random scenario from a seed: its settings, its clients and its faults. Faults mask each other, so most
/// kinds are off in most scenarios (swarm testing, Groce et al. 2012).
pub mod swarm {
    #[doc(hidden)]
    pub use crate::released::items::swarm::*;
    pub use crate::released::swarm::*;
}

/// Runs one scenario with one seed: a `Simulator` for any system, and functions for the built-in one.
pub mod run {
    pub use crate::engine::run::DEFAULT_MAX_STEPS;
    #[doc(hidden)]
    pub use crate::engine::{report::RunReport, trace::Recording};
    #[doc(hidden)]
    pub use crate::released::items::run::*;
    pub use crate::released::run::{run, run_recorded, run_unchecked};
    pub use crate::simulator::Simulator;
}

/// The result of a run: verdict and figures, as data, as JSON and as text.
pub mod report {
    pub use crate::engine::report::{
        Cutoff, Fingerprint, FoundViolation, MessageCounts, OperationCounts, Reached, RunRecord, RunReport,
        SCHEMA_VERSION, VERSION, Verdict, headline, property_name, run_identity,
    };
    #[doc(hidden)]
    pub use crate::released::items::report::*;
}

/// Many runs on several threads. One consumer receives the outcomes in the order of batches and seeds, so the
/// results do not depend on the number of threads.
pub mod sweep {
    #[doc(hidden)]
    pub use crate::released::items::sweep::*;
    pub use crate::released::sweep::{
        Batch, Options, Runner, Source, bundled_sources, find_sources, run_seed, runs, sweep, sweep_in_turns,
    };
    pub use crate::search::sweep::*;
}

/// Saves failing runs in `OUT/<fingerprint>/`, with everything that is needed to repeat them. The folder is created
/// completely or not at all. `docs/output.md` in the repository lists its files.
pub mod artifact {
    pub use crate::output::artifact::*;
    pub use crate::released::failures::artifact::{Artifact, Recorder, capture, compare, read, write};
    #[doc(hidden)]
    pub use crate::released::items::artifact::*;
}

/// Shrinks a failing run: finds a scenario that violates the same property with as few nodes, faults and operations
/// as possible. If bugs are injected, the property must also hold without them. The result is a function of the
/// scenario, the seed and the number of candidates, not of the number of threads.
pub mod shrink {
    pub use crate::released::failures::shrink::{ShrunkScenario, shrink};
    #[doc(hidden)]
    pub use crate::released::items::shrink::*;
    pub use crate::search::shrink::*;
}

/// Shows a recorded run as one self-contained HTML page: a timeline with a lane per node and client, and the trace.
///
/// The page is a function of the run, and loads nothing from elsewhere. The texts of a scenario are not trusted: they
/// are embedded as escaped JSON, and the page shows them as text, never as markup.
pub mod viewer {
    pub use crate::output::viewer::counterexample_page;
    pub use crate::released::failures::viewer::{data, page};
}

/// Scenario files: a cluster, its faults and operations, and what must hold, in JSON.
///
/// Every error names the file, the line and the column, shows the line with a caret, and says what would be right.
/// `seaworthy explain` lists the error codes. A scenario never refers to another file.
///
/// Programs construct [`Scenario`](crate::scenario::Scenario) and match on its actions, so these types get no more fields and
/// variants. The command line and [`Sweep::file`](crate::Sweep::file) also run the files that they cannot express: those with
/// the faults of a server, with upgrades, or with `late_nodes` or `faults_after_first_answer`.
pub mod scenario {
    pub use crate::released::scenario::{load, parse, parse_with_warnings, validate};
    pub use crate::scenarios::model::frozen::Scenario;
    pub use crate::scenarios::*;

    pub mod evaluate_expectations {
        //! Checks the expectations of a scenario, and explains those that do not hold.

        pub use seaworthy_engine::scenarios::evaluate_expectations::{RunState, holds};
    }

    pub mod scalar {
        //! The scalar values of scenario files: durations, probabilities, and targets by number or role.

        pub use seaworthy_engine::scenarios::scalar::{Ppm, Target};
    }

    /// The types of scenario files. Their doc comments are the descriptions in the JSON Schema. Every field but `name` and
    /// `claim` has a default; unknown fields are errors.
    pub mod model {
        pub use crate::scenarios::model::frozen::{Action, Fault, Nemesis, Scenario, TimelineEvent};
        pub use seaworthy_engine::scenarios::model::{
            CRASH_POINTS, Clock, Cluster, CommandName, CpuOfNode, Cpus, CrashPoint, Disk, Disks,
            Distribution, Expectation, FaultPointRule, HoldsFor, InitialDisk, Link, Liveness, Network,
            Predicate, ReadModeName, Rule, Verdict, Workload,
        };

        #[doc(hidden)]
        #[deprecated = "use `TimelineEvent`"]
        pub type Moment = TimelineEvent;
    }

    #[doc(hidden)]
    #[deprecated = "use `evaluate_expectations`"]
    pub mod expectation {
        pub use crate::scenarios::evaluate_expectations::holds;
        pub type Standing<'a> = crate::scenarios::evaluate_expectations::RunState<'a>;
    }
}
