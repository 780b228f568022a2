//! What Seaworthy's other crates, its tests and its macros need besides the public API. Any release may change it.

pub use crate::base::catch_panic::catch_panic;
pub use crate::base::fault::SWARM_FAULTS;
pub use crate::checking::{VISIBILITIES, Visibility, linearizability};
pub use crate::engine::{event_queue, report, trace, world};
#[cfg(feature = "fuzzing")]
pub use crate::frontend::fuzz::built_in_targets;
pub use crate::frontend::fuzz::fuzz_target;
#[cfg(feature = "link")]
pub use crate::output::link::Link;
pub use crate::search::protocol_coverage::Coverage;
pub use seaworthy_engine::base::history;
pub use seaworthy_engine::systems::builtin::bug_catalogue;
pub use seaworthy_engine::systems::builtin::raft_replica::RaftReplica;

/// Runs and scenarios for our Raft with the key-value store.
pub mod built_in {
    pub use crate::scenarios::parse;
    pub use crate::search::built_in::{generate, generators, load, run, run_recorded, validate};
}

pub mod scenarios {
    pub use crate::scenarios::model::CRASH_POINTS;
    pub use crate::scenarios::{Bundled, bundled, index, schema, template};
}

pub mod output {
    pub use crate::output::explanation::{Explanation, explain};
    pub use crate::output::viewer::{Origin, data, page};
}

pub mod artifact {
    pub use crate::output::artifact::{HistoryRecord, TraceRecord, read, write};
}

pub mod sweep {
    pub use crate::search::sweep::{Batch, Options, Outcome, Source, bundled_sources, sweep};
}

pub mod shrink {
    pub use crate::search::shrink::{CANDIDATES, Failure, Options, ShrunkScenario, Size, shrink};
}

pub mod injected_bug_search {
    pub use crate::search::injected_bug_search::detection_study::{Study, search_by_visibility};
    pub use crate::search::injected_bug_search::{
        BugSearch, MAX_STEPS, RANDOM_RUNS_PER_SEED, SearchEnd, SearchResult, random_runs, run_within_limit,
    };
}

#[cfg(feature = "process")]
pub mod process {
    pub use seaworthy_systems::process::{HOST_ARGUMENT, HostTraps, ProcessSystem, use_this_program_as_host};
}
