//! The public modules that combine items from several places: a layer's own items, the released forms of private types,
//! and hidden aliases for former names.

/// The facts that the checkers observe, in the order in which they became true. Every [`Replica`](crate::Replica)
/// produces the same kinds of facts.
pub mod observation {
    pub use crate::base::observation::{
        CarriedEntries, EntryFact, Environment, Fact, FollowerView, HardStateFact, HostFacts, LogFacts,
        Promise, ReportedUsage, RequestKind, SnapshotFact, View,
    };
    #[doc(hidden)]
    pub use crate::released::items::observation::*;
}

/// The properties that Seaworthy checks, and their violations.
///
/// [`Property`](crate::Property) never gains variants, because programs match on it exhaustively. Newer built-in
/// properties are constants instead, such as [`Property::CATCH_UP`](crate::Property::CATCH_UP).
pub mod property {
    pub use crate::base::property::reported::Violation;
    pub use crate::base::property::{Property, PropertyName};
}

/// The faults that a nemesis can inject, and the kinds of faults that reports count. A fault is counted only if it
/// takes effect, so crashing a node that is already down doesn't count.
pub mod fault {
    pub use crate::base::fault::frozen::{FAULT_KINDS, FAULTS, Fault, FaultKind, FaultProperties};
    #[doc(hidden)]
    pub use crate::released::items::fault::*;
}

/// Generate a random scenario from a seed, including its settings, clients and faults. Because faults can mask each
/// other, each scenario enables only a few kinds (swarm testing, Groce et al. 2012).
pub mod swarm {
    #[doc(hidden)]
    pub use crate::released::items::swarm::*;
    pub use crate::released::swarm::*;
}

/// Run one scenario with one seed. Use a `Simulator` for any system, or the free functions for the built-in Raft.
pub mod run {
    pub use crate::engine::run::DEFAULT_MAX_STEPS;
    #[doc(hidden)]
    pub use crate::engine::{report::RunReport, trace::Recording};
    #[doc(hidden)]
    pub use crate::released::items::run::*;
    pub use crate::released::run::{run, run_recorded, run_unchecked};
    pub use crate::simulator::Simulator;
}

/// The verdict and statistics of a run, available as data, JSON or text.
pub mod report {
    pub use crate::engine::report::{
        Cutoff, Fingerprint, FoundViolation, MessageCounts, OperationCounts, Reached, RunRecord, RunReport,
        SCHEMA_VERSION, VERSION, Verdict, headline, property_name, run_identity,
    };
    #[doc(hidden)]
    pub use crate::released::items::report::*;
}

/// Execute many runs in parallel. The outcomes are delivered to a single consumer, ordered by batch and seed, so the
/// results don't depend on the number of threads.
pub mod sweep {
    #[doc(hidden)]
    pub use crate::released::items::sweep::*;
    pub use crate::released::sweep::{
        Batch, Options, Runner, Source, bundled_sources, find_sources, run_seed, runs, sweep, sweep_in_turns,
    };
    pub use crate::search::sweep::*;
}

/// Save a failing run in `OUT/<fingerprint>/`, along with everything needed to replay it. The folder is created
/// atomically. The repository's `docs/output.md` lists its files.
pub mod artifact {
    pub use crate::output::artifact::*;
    pub use crate::released::failures::artifact::{Artifact, Recorder, capture, compare, read, write};
    #[doc(hidden)]
    pub use crate::released::items::artifact::*;
}

/// Shrink a failing run to a scenario that violates the same property with as few nodes, faults and operations as
/// possible.
///
/// If the run injects bugs, the smaller scenario must also satisfy the property without them. The result depends on the
/// scenario, the seed and the number of candidates, but not on the number of threads.
pub mod shrink {
    pub use crate::released::failures::shrink::{ShrunkScenario, shrink};
    #[doc(hidden)]
    pub use crate::released::items::shrink::*;
    pub use crate::search::shrink::*;
}

/// Render a recorded run as a self-contained HTML page, with the trace and a timeline for each node and client.
///
/// The same run always produces the same page, and the page loads no external resources. Text from a scenario is
/// treated as untrusted: it is embedded as escaped JSON, and never rendered as markup.
pub mod viewer {
    pub use crate::output::viewer::counterexample_page;
    pub use crate::released::failures::viewer::{data, page};
}

/// Load and validate scenario files, which describe a cluster, its faults and operations, and what must hold.
///
/// A scenario is a single JSON file that never refers to other files. Errors point to the line and column, and suggest
/// a fix. Run `seaworthy explain` to list the error codes.
///
/// [`Scenario`](crate::scenario::Scenario) and its actions never gain fields or variants, because programs construct
/// them and match on them. As a result, they can't represent server faults, upgrades, `late_nodes` or
/// `faults_after_first_answer`. To run a file that uses those, use the command line or
/// [`Sweep::file`](crate::Sweep::file).
pub mod scenario {
    pub use crate::released::scenario::{load, parse, parse_with_warnings, validate};
    pub use crate::scenarios::model::frozen::Scenario;
    pub use crate::scenarios::*;

    pub mod evaluate_expectations {
        //! Checks a scenario's expectations, and explains any that aren't met.

        pub use seaworthy_engine::scenarios::evaluate_expectations::{RunState, holds};
    }

    pub mod scalar {
        //! The scalar values in scenario files: probabilities, and targets that select a node by number or role.

        pub use seaworthy_engine::scenarios::scalar::{Ppm, Target};
    }

    /// The types that make up a scenario file. Their doc comments also serve as the descriptions in the JSON Schema.
    /// Every field except `name` and `claim` has a default, and unknown fields are rejected.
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
