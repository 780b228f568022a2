//! What Seaworthy's other crates, its tests and its macros need besides the public API. Any release may change it.

#[cfg(feature = "fuzzing")]
pub use crate::frontend::fuzz::built_in_targets;
pub use crate::frontend::fuzz::fuzz_target;
pub use seaworthy_engine::base::execution::catch_panic::catch_panic;
pub use seaworthy_engine::base::fault::SWARM_FAULTS;
pub use seaworthy_engine::base::history;
pub use seaworthy_engine::checking::{VISIBILITIES, Visibility, linearizability};
pub use seaworthy_engine::engine::{event_queue, report, trace, world};
pub use seaworthy_engine::systems::builtin::bug_catalogue;
pub use seaworthy_engine::systems::builtin::raft_replica::RaftReplica;
#[cfg(feature = "link")]
pub use seaworthy_search::output::link::Link;
pub use seaworthy_search::protocol_coverage::Coverage;

/// Runs and scenarios for our Raft with the key-value store.
pub mod built_in {
    pub use seaworthy_search::built_in::{generate, generators, load, run, run_recorded, validate};
    pub use seaworthy_search::scenarios::parse;
}

pub mod scenarios {
    pub use seaworthy_engine::scenarios::model::CRASH_POINTS;
    pub use seaworthy_search::scenarios::{Bundled, bundled, index, schema, template};
}

pub mod output {
    pub use seaworthy_search::output::explanation::{Explanation, explain};
    pub use seaworthy_search::output::viewer::{Origin, data, page};
}

pub mod artifact {
    pub use seaworthy_search::output::artifact::{HistoryRecord, TraceRecord, read, write};
}

pub mod sweep {
    pub use seaworthy_search::sweep::{
        Batch, Options, Outcome, Source, bundled_sources, not_tested_by_run, sweep,
    };
}

pub mod shrink {
    pub use seaworthy_search::shrink::{CANDIDATES, Failure, Options, ShrunkScenario, Size, shrink};
}

pub mod injected_bug_search {
    pub use seaworthy_search::injected_bug_search::detection_study::{Study, search_by_visibility};
    pub use seaworthy_search::injected_bug_search::{
        BugSearch, MAX_STEPS, RANDOM_RUNS_PER_SEED, SearchEnd, SearchResult, random_runs, run_within_limit,
    };
}

#[cfg(feature = "process")]
pub mod process {
    pub use seaworthy_process::host_traps::HostTraps;
    pub use seaworthy_server_search::process::{HOST_ARGUMENT, ProcessSystem, use_this_program_as_host};
}
