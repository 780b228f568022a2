//! Random scenarios that are drawn for the capabilities of a system, as patterns of moves.
//!
//! A deep bug needs three to six events in one order, which independent random times hardly ever give. A pattern fixes the
//! order, and draws everything else.

pub(crate) mod language;
pub(crate) mod swarm;
pub mod message_orders;
pub mod transitions;
mod staged;
pub(super) mod leader_changes;
mod reconfigurations;
mod aftermaths;
mod storms;

#[cfg(test)]
mod tests;

use crate::base::capabilities::{Capabilities, Feature};
use crate::scenario::Scenario;
use language::draw::Draw;

/// A kind of random scenarios.
#[derive(Clone, Copy)]
pub struct RandomScenarios {
    /// The argument that selects them. The part before a slash is their topic, as for bundled scenarios.
    pub argument: &'static str,
    /// One sentence for `seaworthy list`.
    pub description: &'static str,
    /// The scenario of a seed.
    pub generate: fn(u64) -> Scenario,
    /// Whether a system is meant to survive them.
    pub applies_to: fn(&Capabilities) -> bool,
}

impl RandomScenarios {
    pub(crate) const SWARM: Self = Self {
        argument: "swarm",
        description: "Random scenarios: each seed draws its own cluster, workload and faults.",
        generate: swarm::generate,
        applies_to: |_| true,
    };

    pub(crate) const MESSAGE_ORDERS: Self = Self {
        argument: "message-orders",
        description: "Small random scenarios, in which messages arrive in any order.",
        generate: message_orders::generate,
        applies_to: |_| true,
    };

    pub(crate) const TRANSITIONS: Self = Self {
        argument: "transitions",
        description: "Small random scenarios, with faults while a node catches up or the leader changes.",
        generate: transitions::generate,
        applies_to: |_| true,
    };

    /// All kinds.
    pub fn all() -> impl Iterator<Item = Self> {
        [Self::SWARM, Self::MESSAGE_ORDERS, Self::TRANSITIONS]
            .into_iter()
            .chain(Pattern::ALL.map(Pattern::random_scenarios))
            .chain(swarm::fault_classes::FAULT_CLASSES)
    }

    /// The kind that `argument` selects.
    pub fn find(argument: &str) -> Option<Self> {
        Self::all().find(|random| random.argument == argument)
    }
}

/// A kind of random scenarios that needs nothing taken from it for any system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pattern {
    Staged,
    LeaderChanges,
    Reconfigurations,
    Aftermaths,
    Storms,
}

impl Pattern {
    pub(crate) const ALL: [Self; 5] =
        [Self::Staged, Self::LeaderChanges, Self::Reconfigurations, Self::Aftermaths, Self::Storms];

    /// Its name and description, and its scenarios for a Raft with all features.
    pub(crate) const fn random_scenarios(self) -> RandomScenarios {
        const fn kind(
            argument: &'static str,
            description: &'static str,
            generate: fn(u64) -> Scenario,
        ) -> RandomScenarios {
            RandomScenarios { argument, description, generate, applies_to: |_| true }
        }
        match self {
            Self::Staged => kind(
                "staged",
                "Small random scenarios, in which messages and writes are held until the leader has changed.",
                |seed| Self::Staged.for_full_raft(seed),
            ),
            Self::LeaderChanges => kind(
                "leader-changes",
                "Small random scenarios, in which one leader after the other has a quorum of its own.",
                |seed| Self::LeaderChanges.for_full_raft(seed),
            ),
            Self::Reconfigurations => RandomScenarios {
                applies_to: |system| system.has(Feature::MembershipChanges),
                ..kind(
                    "reconfigurations",
                    "Small random scenarios, in which nodes miss changes of the membership.",
                    |seed| Self::Reconfigurations.for_full_raft(seed),
                )
            },
            Self::Aftermaths => kind(
                "aftermaths",
                "Random scenarios of few nodes, in which one fault lasts until a standstill is noticed.",
                |seed| Self::Aftermaths.for_full_raft(seed),
            ),
            Self::Storms => kind(
                "storms",
                "Random scenarios of few nodes under heavy loss, with partitions and crashes that overlap.",
                |seed| Self::Storms.for_full_raft(seed),
            ),
        }
    }

    /// The pattern that `argument` names.
    pub(crate) fn find(argument: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|pattern| pattern.random_scenarios().argument == argument)
    }

    /// The scenario of `seed`, named after the pattern and the seed.
    pub(crate) fn generate(self, seed: u64, system: &Capabilities) -> Scenario {
        let (name, draw) = (self.random_scenarios().argument, Draw::seeded(seed));
        match self {
            Self::Staged => staged::script(draw, system).finish(name, seed),
            Self::LeaderChanges => leader_changes::script(draw, system).finish(name, seed),
            Self::Reconfigurations => reconfigurations::script(draw, system).finish(name, seed),
            Self::Aftermaths => aftermaths::script(draw, system).finish(name, seed),
            Self::Storms => storms::generate(name, seed, system),
        }
    }

    fn for_full_raft(self, seed: u64) -> Scenario {
        self.generate(seed, &Capabilities::FULL_RAFT)
    }
}
