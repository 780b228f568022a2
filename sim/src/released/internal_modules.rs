//! Hidden modules of the crate root whose items had other names: each has its current items, and the former names.

pub mod check {
    pub use crate::checking::*;
    pub use crate::checking::{VISIBILITIES as SIGHTS, Visibility as Sight};
}

pub mod linearizability {
    pub use crate::checking::linearizability::*;
    #[deprecated = "use `seaworthy_history::Budget`"]
    pub type Budget = seaworthy_history::Budget;
    #[deprecated = "use `NotLinearizable`"]
    pub type Unexplained = NotLinearizable;
}

pub mod disk {
    pub use crate::engine::host::storage::*;
    pub use crate::engine::host::storage::{DiskFailure as Failure, StartFailure as Trouble};
    pub use crate::replica::StorageFormat as Format;
    pub use crate::scenarios::model::{CRASH_POINTS, CrashPoint};
    #[deprecated = "use `CrashLosses`"]
    pub type Losses = CrashLosses;
}

pub mod network {
    pub use crate::engine::network::LossCause as Cause;
    pub use crate::engine::network::*;

    pub mod distribution {
        pub use crate::duration_sampler::Sampler;
    }
}

pub mod nemesis {
    use crate::fault::{self, Fault};

    pub use crate::engine::nemesis::*;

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
        pub use crate::engine::nemesis::target::*;
        #[deprecated = "use `ClusterStatus`"]
        pub type Status = ClusterStatus;
    }
}

pub mod trace {
    pub use crate::engine::trace::frozen::AppliedAction;
    pub use crate::engine::trace::*;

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
