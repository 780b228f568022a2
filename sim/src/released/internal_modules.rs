//! The hidden modules of the crate root. Each has its current items, and their former names.

pub mod check {
    pub use crate::checking::{Checkers, Limits, Patience, VISIBILITIES, Visibility};
    pub use crate::checking::{VISIBILITIES as SIGHTS, Visibility as Sight};
}

pub mod linearizability {
    pub use crate::checking::linearizability::{Checker, NotLinearizable, State, Store, Verdict, check};
    #[deprecated = "use `seaworthy_history::Budget`"]
    pub type Budget = seaworthy_history::Budget;
    #[deprecated = "use `NotLinearizable`"]
    pub type Unexplained = NotLinearizable;
}

pub mod disk {
    pub use crate::engine::host::storage::{
        CrashLosses, Disk, DiskFailure, DiskFailure as Failure, Settings, StartFailure,
        StartFailure as Trouble,
    };
    pub use crate::replica::StorageFormat as Format;
    pub use crate::scenarios::model::{CRASH_POINTS, CrashPoint};
    #[deprecated = "use `CrashLosses`"]
    pub type Losses = CrashLosses;
}

pub mod network {
    pub use crate::engine::network::LossCause as Cause;
    pub use crate::engine::network::{LossCause, Network, Owner, Route};

    pub mod rule {
        pub use crate::engine::network::rule::Rules;
    }

    pub mod distribution {
        pub use crate::duration_sampler::Sampler;
    }
}

pub mod nemesis {
    use crate::fault::{self, Fault};

    pub use crate::engine::nemesis::Nemeses;

    #[deprecated = "use `fault::FAULTS`"]
    pub const FAULTS: [Fault; fault::FAULTS.len()] =
        *fault::FAULTS.first_chunk().expect("it has this length");

    #[deprecated = "use `Fault::properties`"]
    pub fn least_nodes(fault: Fault) -> u64 {
        fault.properties().min_nodes
    }

    #[deprecated = "use `Fault::properties`"]
    pub fn is_of_files(fault: Fault) -> bool {
        fault.properties().needs_files
    }

    pub mod target {
        pub use crate::engine::nemesis::target::sample as some;
        pub use crate::engine::nemesis::target::{ClusterStatus, NodeStatus, resolve, sample};
        #[deprecated = "use `ClusterStatus`"]
        pub type Status = ClusterStatus;
    }
}

pub mod trace {
    pub use crate::engine::trace::frozen::AppliedAction;
    pub use crate::engine::trace::{InstructionName, Record, Recording, Trace, TraceLine};

    pub mod fingerprint_hasher {
        pub use crate::engine::trace::fingerprint_hasher::FingerprintHasher;
    }

    pub mod fingerprint {
        #[deprecated = "use `fingerprint_hasher::FingerprintHasher`"]
        pub type Fingerprint = super::fingerprint_hasher::FingerprintHasher;
    }
}

#[cfg(feature = "fuzzing")]
pub mod fuzzing {
    pub use crate::frontend::fuzz::built_in_targets::*;
    pub use crate::frontend::fuzz::built_in_targets::{
        kv_command as command, node_inputs as message, parse_history as history_text,
        parse_scenario as scenario_text, restart_equivalence as differential,
    };
    #[deprecated = "use `FuzzTarget`"]
    pub type Target = FuzzTarget;

    /// The scenario that the input of the target `schedule` describes, and the rest of the input.
    pub fn read_schedule(bytes: &[u8]) -> (crate::scenarios::model::frozen::Scenario, &[u8]) {
        let (scenario, rest) = crate::frontend::fuzz::built_in_targets::read_schedule(bytes);
        (scenario.frozen(), rest)
    }
}

pub mod node_clock {
    pub use crate::engine::host::clock::Clock;
}

pub mod cpu {
    pub use crate::engine::host::cpu::Cpu;
}

pub mod duration_sampler {
    pub use crate::engine::duration_sampler::Sampler;
}

pub mod event {
    pub use crate::engine::event::Event;
}

pub mod event_queue {
    pub use crate::engine::event_queue::Queue;
}

pub mod workload {}

pub mod world {
    pub use crate::engine::world::frozen::Stop;
    pub use crate::engine::world::{Options, World};
}

pub mod bug_catalogue {
    pub use crate::systems::builtin::bug_catalogue::{
        CATALOGUE, DirectedScenario, InjectedBug, all, bugs, find, names, nearest,
    };

    pub mod elections {
        pub use crate::systems::builtin::bug_catalogue::elections::BUGS;
    }

    pub mod replication {
        pub use crate::systems::builtin::bug_catalogue::replication::BUGS;
    }

    pub mod reads_and_sessions {
        pub use crate::systems::builtin::bug_catalogue::reads_and_sessions::BUGS;
    }

    pub mod membership_and_transfers {
        pub use crate::systems::builtin::bug_catalogue::membership_and_transfers::BUGS;
    }

    pub mod snapshots {
        pub use crate::systems::builtin::bug_catalogue::snapshots::BUGS;
    }

    pub mod storage {
        pub use crate::systems::builtin::bug_catalogue::storage::BUGS;
    }
}
