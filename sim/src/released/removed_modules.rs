//! Modules that the crate root no longer has. An item is a deprecated alias, or else a re-export, which cannot warn.

#[deprecated = "use `randomness`"]
pub mod choice {
    pub use crate::randomness::Stream;
    pub type Choice = crate::randomness::Randomness;
}

#[deprecated = "use `node_clock`"]
pub mod clock {
    pub type Clock = crate::node_clock::Clock;
}

#[deprecated = "use `event_queue`"]
pub mod queue {
    pub type Queue<E> = crate::event_queue::Queue<E>;
}

#[deprecated = "use `raft_replica`"]
pub mod seaworthy {
    use seaworthy_core::injected_bug::NoBugs;
    use seaworthy_core::kv::Store;

    pub use crate::raft_replica::FromInjected as FromPlanted;
    pub type Seaworthy<F = NoBugs> = crate::raft_replica::RaftReplica<Store, F>;
}

#[deprecated = "use `explanation`"]
pub mod story {
    pub use crate::explanation::{causal_depth as depth, explain as telling, statement};
}

#[deprecated = "use `protocol_coverage`"]
pub mod coverage {
    use seaworthy_core::role::Role;

    pub use crate::protocol_coverage::SIZE_CLASSES as SIZES;
    pub type Coverage = crate::protocol_coverage::Coverage;
    pub const ROLES: [(Role, &str); 4] = [
        (Role::Follower, "follower"),
        (Role::PreCandidate, "pre-candidate"),
        (Role::Candidate, "candidate"),
        (Role::Leader, "leader"),
    ];
}

#[deprecated = "use `bug_catalogue` and `injected_bug_search`"]
pub mod planted {
    pub use crate::bug_catalogue::{
        CATALOGUE, all, bugs as flaws, elections, find, membership_and_transfers as membership, names,
        nearest, reads_and_sessions as clients, replication, snapshots, storage,
    };
    pub type PlantedBug = crate::bug_catalogue::InjectedBug;
    pub type Directed = crate::bug_catalogue::DirectedScenario;

    pub mod hunt {
        use crate::injected_bug_search as search;

        pub use search::{MAX_STEPS, SearchEnd as End, run_bounded as run};
        pub type Ground = search::BugSearch;
        pub type Hunt = search::SearchResult;
    }

    pub mod figures {
        use crate::injected_bug_search::results;

        pub use results::BugVerdict as Verdict;
        pub type Catch = results::BugsReport;
        pub type SwarmFigures = results::SwarmSummary;
        pub type BugFigures = results::BugResult;
        pub type Spread<T> = results::MedianAndWorst<T>;
    }

    pub mod shrunk {
        use crate::injected_bug_search::shrunk_sizes;

        pub use shrunk_sizes::FEW;
        pub type SmallRun = shrunk_sizes::ShrinkResult;
        pub type ShrunkFigures = shrunk_sizes::ShrinkSummary;
    }

    pub mod study {
        use crate::injected_bug_search::detection_study;

        pub use detection_study::search_by_visibility as hunt;
        pub type Hunts = detection_study::ResultsByVisibility;
        pub type Study = detection_study::Study;
        pub type Control = detection_study::ControlRuns;
        pub type StudiedBug = detection_study::BugStudy;
        pub type SightFigures = detection_study::VisibilityResult;
    }
}

#[deprecated = "use `Sweep::<Raft>` of the prelude"]
#[allow(deprecated, reason = "its items use each other")]
pub mod testing {
    use crate::Raft;
    use crate::scenario::{Scenario, SystemDescription, load};
    use crate::sweep::{Source, SourceError};
    use std::ops::Range;
    use std::path::Path;

    #[derive(Clone, Debug)]
    #[must_use = "a sweep only runs when `assert_holds` is called"]
    pub struct Sweep {
        /// `None` for the swarm.
        scenario: Option<Scenario>,
        seeds: Range<u64>,
    }

    impl Sweep {
        pub fn new(scenario: Scenario) -> Self {
            Self { scenario: Some(scenario), ..Self::of_swarm() }
        }

        pub fn of_file(path: impl AsRef<Path>) -> Result<Self, SourceError> {
            Ok(Self::new(load(path.as_ref())?))
        }

        pub fn of_bundled(name: &str) -> Result<Self, SourceError> {
            Ok(Self::new(Source::bundled(name, &SystemDescription::default())?.scenario(0).into_owned()))
        }

        pub fn of_swarm() -> Self {
            Self { scenario: None, seeds: 0..10 }
        }

        pub fn seeds(self, seeds: Range<u64>) -> Self {
            Self { seeds, ..self }
        }

        #[inline]
        #[track_caller]
        pub fn assert_holds(self) {
            let sweep = self.scenario.map_or_else(crate::Sweep::<Raft>::swarm, crate::Sweep::scenario);
            sweep.seeds(self.seeds).assert_holds();
        }
    }
}
