//! The public form of the generators: their scenarios for a Raft with all features.

use crate::base::capabilities::Capabilities;
use crate::scenarios::model::frozen::{Scenario, ScenarioExt};
use crate::search::generators::language::claim;
use crate::search::generators::{GENERATORS, Generator, LATE_MESSAGES, SWARM};

/// A generator of random scenarios.
#[derive(Clone, Copy)]
pub struct RandomScenarios {
    /// The command-line argument that selects this generator. As with bundled scenarios, the part before a slash is the
    /// topic.
    pub argument: &'static str,
    /// One sentence for `seaworthy list`.
    pub description: &'static str,
    /// Generates the scenario for a seed.
    pub generate: fn(u64) -> Scenario,
    /// Returns whether a system with the given capabilities should survive these scenarios.
    pub applies_to: fn(&Capabilities) -> bool,
}

impl RandomScenarios {
    const fn of(&Generator { name, description, for_full_raft, applies_to, .. }: &Generator) -> Self {
        Self { argument: name, description, generate: for_full_raft, applies_to }
    }

    /// Returns every generator whose scenarios [`Scenario`] can represent, which excludes `servers` and `upgrades`.
    ///
    /// `late-messages` is left out too, because it has to run a system before it can write a scenario for it.
    pub fn all() -> impl Iterator<Item = Self> {
        GENERATORS
            .iter()
            .filter(|generator| generator.added_field().is_none() && generator.name != LATE_MESSAGES.name)
            .map(Self::of)
    }

    /// Finds the generator that `argument` selects.
    pub fn find(argument: &str) -> Option<Self> {
        Self::all().find(|kind| kind.argument == argument)
    }
}

/// Generates a valid scenario named `swarm-<seed>`. You can run it with the same seed, because the run draws from
/// different random streams.
pub fn generate(seed: u64) -> Scenario {
    (SWARM.for_full_raft)(seed)
}

/// Summarizes how a scenario differs from the defaults in one line, such as
/// `3 nodes, no PreVote, 4 clients, loss 0.012, crash, one_way`.
pub fn describe(scenario: &Scenario) -> String {
    claim::describe(&scenario.current())
}

/// Small scenarios in which messages arrive in any order.
pub mod random_message_order {
    use crate::scenarios::model::frozen::Scenario;
    use crate::search::generators::MESSAGE_ORDERS;

    /// How many of these scenarios a sweep or a search runs for each swarm scenario.
    pub const PER_SWARM_SEED: u64 = MESSAGE_ORDERS.shares.raft;

    /// Generates a valid scenario named `message-orders-<seed>`.
    pub fn generate(seed: u64) -> Scenario {
        (MESSAGE_ORDERS.for_full_raft)(seed)
    }
}

/// Small scenarios with faults while a node catches up or the leader changes.
pub mod transitions {
    use crate::scenarios::model::frozen::Scenario;
    use crate::search::generators::TRANSITIONS;

    /// How many of these scenarios a sweep or a search runs for each swarm scenario.
    pub const PER_SWARM_SEED: u64 = TRANSITIONS.shares.raft;

    /// Generates a valid scenario named `transitions-<seed>`.
    pub fn generate(seed: u64) -> Scenario {
        (TRANSITIONS.for_full_raft)(seed)
    }
}

/// The scenarios of the crash test: random clusters and clients under one class of faults each.
pub mod fault_classes {
    use super::RandomScenarios;
    use crate::search::generators;

    /// The generators for the crash test, one for each column of its results.
    pub const FAULT_CLASSES: [RandomScenarios; 10] = [
        RandomScenarios::of(&generators::LOSS),
        RandomScenarios::of(&generators::REORDERING),
        RandomScenarios::of(&generators::DUPLICATES),
        RandomScenarios::of(&generators::PARTIAL_PARTITIONS),
        RandomScenarios::of(&generators::CRASHES),
        RandomScenarios::of(&generators::DISKS),
        RandomScenarios::of(&generators::CLOCKS),
        RandomScenarios::of(&generators::MEMBERSHIP),
        RandomScenarios::of(&generators::SNAPSHOTS),
        RandomScenarios::of(&generators::TRANSFERS),
    ];
}
