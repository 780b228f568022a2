//! The table of generators. A generator draws a scenario from a seed and the description of a system, by making moves of the
//! [`language`].
//!
//! A deep bug needs three to six events in one order, which independent random times hardly ever give. So most generators fix
//! the order of a few moves, and draw everything else. `CONTRIBUTING.md` in the repository has the steps to add one.
//!
//! The generators for servers have only a name and a description here, because lists and stored results mention them whichever
//! system is tested. The [`ScenarioWriter`] for servers has their moves and their shares.

pub mod language;
mod staged;
pub mod late_messages;
pub(super) mod leader_changes;
mod short_lived_leaders;
mod reconfigurations;
mod aftermaths;
mod long_histories;
mod long_endings;
mod recoveries;
mod backlogs;
mod storms;
mod storage_histories;
mod replaced_entries;
mod handovers;
mod message_orders;
mod transitions;
mod swarm;
pub(crate) mod mutants;
mod single_windows;
pub mod upgrades;
pub mod sample_systems;

#[cfg(test)]
mod tests;

use crate::scenarios::SystemDescription;
use language::script::Script;
pub use language::situation_table::SituationTable;
use language::timed_runs;
use seaworthy_core::kv::Store;
use seaworthy_engine::base::declarations::capabilities::{Capabilities, Feature};
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::declarations::design::Design;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::engine::specification::TestedApplication;
use seaworthy_engine::scenarios::Scenario;
pub use single_windows::SINGLE_WINDOWS;
use std::sync::{Arc, LazyLock};
use swarm::fault_classes;

/// The runs per seed of the mix, if every generator applies to the system.
pub(crate) const RUNS_PER_SEED: u64 = 100;

/// A way to draw scenarios, as it is listed in [`GENERATORS`].
#[derive(Debug)]
pub struct Generator {
    /// The name by which a user selects it. The part before a slash is its topic, as for bundled scenarios.
    pub name: &'static str,
    /// One sentence for `seaworthy list`.
    pub description: &'static str,
    /// Its shares in the mix of a state machine.
    pub(crate) shares: Shares,
    /// Whether a system with these capabilities is meant to survive its scenarios. [`Self::suits`] checks further conditions.
    pub(crate) applies_to: fn(&Capabilities) -> bool,
    /// Makes its moves for a state machine. `None` if it is only for servers.
    pub(crate) write: Option<fn(&mut Script<'_>)>,
}

/// How many runs a generator gets for each seed of the mix, which is the default set of generators. Users' scripts rely on the
/// sum for each system, so a new generator takes its share from others that apply to the same systems.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Shares {
    /// The share for a system that shows Raft's state.
    pub(crate) raft: u64,
    /// The share for any other system. The checkers see less of it, so a mistake shows only when an entry is lost, which takes
    /// more changes of leader.
    pub(crate) other: u64,
}

/// How the generators write scenarios for one kind of system. This is a part of its search strategy.
pub struct ScenarioWriter {
    /// Returns how many runs of each seed in the mix a generator gets, or `None` if it has no scenarios for this system.
    pub share: fn(&Generator, &SystemDescription) -> Option<u64>,
    /// Makes the moves of a generator on an empty script, which has the seed and the description of the system.
    pub write: fn(&Generator, &mut Script<'_>),
}

impl ScenarioWriter {
    pub const STATE_MACHINES: Self = Self {
        share: |generator, system| {
            if generator.is_for_servers() {
                return None;
            }
            let shares = generator.shares;
            Some(if system.shows_raft_state() { shares.raft } else { shares.other })
        },
        write: |generator, script| {
            generator.write.expect("a generator for servers does not suit a state machine")(script);
        },
    };

    fn of(system: &SystemDescription) -> &'static Self {
        system.strategy.part().unwrap_or(&Self::STATE_MACHINES)
    }
}

/// Declares a constant for each generator, and the list of all of them.
macro_rules! generators {
    ($($row:ident {
        name: $name:expr,
        description: $description:expr,
        $(shares: $shares:expr, applies_to: $applies_to:expr, write: $write:expr,)?
    })*) => {
        $(pub const $row: Generator = Generator {
            $(shares: $shares, applies_to: $applies_to, write: Some($write),)?
            ..Generator::for_servers($name, $description)
        };)*

        /// All generators, in the order in which lists and sweeps have them.
        pub static GENERATORS: &[Generator] = &[$($row),*];
    };
}

generators! {
    SWARM {
        name: "swarm",
        description: "Long random scenarios: each seed draws its own cluster, workload and faults.",
        shares: Shares { raft: 1, other: 1 },
        applies_to: |_| true,
        write: swarm::write,
    }
    MESSAGE_ORDERS {
        name: "message-orders",
        description: "Small random scenarios, in which messages arrive in any order.",
        shares: Shares { raft: 5, other: 5 },
        applies_to: |system| system.min_voters <= timed_runs::NODES_MAX,
        write: message_orders::write,
    }
    TRANSITIONS {
        name: "transitions",
        description: "Small random scenarios, with faults while a node catches up or the leader changes.",
        shares: Shares { raft: 6, other: 6 },
        applies_to: |system| system.min_voters <= timed_runs::NODES_MAX,
        write: transitions::write,
    }
    STAGED {
        name: "staged",
        description: "Small random scenarios, in which messages and writes are held until the leader has changed.",
        shares: Shares { raft: 26, other: 16 },
        applies_to: |_| true,
        write: staged::write,
    }
    LEADER_CHANGES {
        name: "leader-changes",
        description: "Small random scenarios, in which each successive leader has a different quorum, or is cut off at once.",
        shares: Shares { raft: 7, other: 29 },
        applies_to: |_| true,
        write: leader_changes::write,
    }
    RECONFIGURATIONS {
        name: "reconfigurations",
        description: "Small random scenarios, in which nodes miss membership changes.",
        shares: Shares { raft: 17, other: 4 },
        applies_to: |system| system.has(Feature::MembershipChanges),
        write: reconfigurations::write,
    }
    AFTERMATHS {
        name: "aftermaths",
        description: "Random scenarios with a few nodes, which must make progress under one long fault, or after a long history.",
        shares: Shares { raft: 6, other: 3 },
        applies_to: |_| true,
        write: aftermaths::write,
    }
    STORMS {
        name: "storms",
        description: "Random scenarios with a few nodes under message loss, with busy clients, or with partitions and crashes that overlap.",
        shares: Shares { raft: 1, other: 10 },
        applies_to: |_| true,
        write: storms::write,
    }
    STORAGE_HISTORIES {
        name: "storage-histories",
        description: "Small random scenarios, in which one node truncates its log, stores snapshots and restarts, in any order.",
        shares: Shares { raft: 6, other: 3 },
        applies_to: |_| true,
        write: storage_histories::write,
    }
    HANDOVERS {
        name: "handovers",
        description: "Small random scenarios, in which clients act just as the leader or the membership changes.",
        shares: Shares { raft: 5, other: 3 },
        applies_to: |_| true,
        write: handovers::write,
    }
    RECOVERIES {
        name: "recoveries",
        description: "Random scenarios with a few nodes under load, which must be as fast after short outages as before.",
        shares: Shares { raft: 1, other: 1 },
        applies_to: |_| true,
        write: recoveries::write,
    }
    LATE_MESSAGES {
        name: "late-messages",
        description: "Small random scenarios, in which each kind of message in turn is late across each change of the cluster.",
        shares: Shares { raft: 19, other: 19 },
        applies_to: |_| true,
        write: late_messages::write,
    }
    MUTANTS {
        name: "mutants",
        description: "Scenarios of the other generators, with small limits, slow messages and dozens of overlapping faults added.",
        shares: Shares::NONE,
        applies_to: |_| true,
        write: mutants::write_parent,
    }
    FIRST_FAULTS {
        name: "first-faults",
        description: "The obvious faults for an application with tests: each write and the first start are interrupted, a dependency hangs or keeps failing, and SIGTERM arrives between two calls.",
    }
    SERVERS {
        name: "servers",
        description: "Random scenarios for a real server: busy clients, and a few kinds of faults once it answers.",
    }
    FILE_FAULTS {
        name: "file-faults",
        description: "Random scenarios for a real server, with faults at each kind of operation on each kind of file.",
    }
    RETURNS {
        name: "returns",
        description: "Random scenarios for a real server, with commands and faults just as a node returns, often from far behind.",
    }
    UPGRADES {
        name: "upgrades",
        description: "Random scenarios for a system with two versions: the old one runs first, and then nodes are upgraded.",
        shares: Shares::NONE,
        applies_to: |_| true,
        write: upgrades::write,
    }
    WINDOWS {
        name: "windows",
        description: "Short random scenarios for a real server: a few faults in one window, such as a catch-up or a file operation.",
    }
    WALK {
        name: "walk",
        description: "Short random scenarios for a real server: a series of outages, commands and requests at its own pace.",
    }
    SITUATIONS {
        name: "situations",
        description: "Short random scenarios for a real cluster: each move in each situation, such as a kill during a transfer.",
    }
    LOSS {
        name: "crash-test/loss",
        description: "Random scenarios with lost messages.",
        shares: Shares::NONE,
        applies_to: |system| system.supports(FaultKind::Drop),
        write: fault_classes::loss,
    }
    REORDERING {
        name: "crash-test/reordering",
        description: "Random scenarios with messages that overtake each other.",
        shares: Shares::NONE,
        applies_to: |system| !system.assumes_ordered_links,
        write: fault_classes::reordering,
    }
    DUPLICATES {
        name: "crash-test/duplicates",
        description: "Random scenarios with messages that arrive twice.",
        shares: Shares::NONE,
        applies_to: |system| system.supports(FaultKind::Duplicate),
        write: fault_classes::duplicates,
    }
    PARTIAL_PARTITIONS {
        name: "crash-test/partial-partitions",
        description: "Random scenarios with nodes that reach only some others.",
        shares: Shares::NONE,
        applies_to: |system| system.supports(FaultKind::Sever),
        write: fault_classes::partial_partitions,
    }
    CRASHES {
        name: "crash-test/crashes",
        description: "Random scenarios with crashes and restarts.",
        shares: Shares::NONE,
        applies_to: |system| system.supports(FaultKind::Crash),
        write: fault_classes::crashes,
    }
    DISKS {
        name: "crash-test/disks",
        description: "Random scenarios with disk faults.",
        shares: Shares::NONE,
        applies_to: |system| system.supports(FaultKind::SlowDisk),
        write: fault_classes::disks,
    }
    CLOCKS {
        name: "crash-test/clocks",
        description: "Random scenarios with clock errors.",
        shares: Shares::NONE,
        applies_to: |system| system.supports(FaultKind::ClockJump),
        write: fault_classes::clocks,
    }
    MEMBERSHIP {
        name: "crash-test/membership",
        description: "Random scenarios with membership changes.",
        shares: Shares::NONE,
        applies_to: |system| system.supports(FaultKind::ChangeMembership),
        write: fault_classes::membership,
    }
    SNAPSHOTS {
        name: "crash-test/snapshots",
        description: "Random scenarios with snapshots.",
        shares: Shares::NONE,
        applies_to: |system| system.supports(FaultKind::TakeSnapshot),
        write: fault_classes::snapshots,
    }
    TRANSFERS {
        name: "crash-test/transfers",
        description: "Random scenarios with leadership transfers.",
        shares: Shares::NONE,
        applies_to: |system| system.supports(FaultKind::TransferLeadership),
        write: fault_classes::transfers,
    }
}

/// The generator behind `sweep --exchanges`. It is not in [`GENERATORS`], because its seeds only number the interruptions.
pub static EACH_EXCHANGE: Generator =
    Generator::for_servers("each-exchange", "One interruption of one exchange between services.");

/// The system for which scenarios are drawn if a program names none.
pub static FULL_RAFT: LazyLock<SystemDescription> = LazyLock::new(|| {
    let commands = Arc::new(Store::specification());
    SystemDescription::new(
        "a Raft with all features".into(),
        Declaration {
            design: Design::new().recovers_answer_rate().into(),
            ..Declaration::new(Capabilities::FULL_RAFT)
        },
        Vec::new(),
        commands,
    )
});

impl Generator {
    const fn for_servers(name: &'static str, description: &'static str) -> Self {
        Self { name, description, shares: Shares::NONE, applies_to: |_| true, write: None }
    }

    fn all() -> impl Iterator<Item = &'static Self> {
        GENERATORS.iter().chain(&SINGLE_WINDOWS).chain([&EACH_EXCHANGE])
    }

    pub fn named(name: &str) -> Option<&'static Self> {
        Self::all().find(|generator| generator.name == name)
    }

    /// Whether a scenario is named after a generator and a seed, as those of saved failures and of `new --generator` are.
    pub(crate) fn has_made(scenario: &Scenario) -> bool {
        Self::all().any(|generator| {
            let seed =
                scenario.name.strip_prefix(generator.short_name()).and_then(|rest| rest.strip_prefix('-'));
            seed.is_some_and(|seed| seed.starts_with(|first: char| first.is_ascii_digit()))
        })
    }

    /// The name without its topic, such as `windows/`.
    fn short_name(&self) -> &'static str {
        self.name.rsplit_once('/').map_or(self.name, |(_, name)| name)
    }

    /// Whether a user's file with the same name takes precedence. These generators were added later, so such files may exist.
    pub(crate) fn yields_to_file(&self) -> bool {
        [FIRST_FAULTS.name, WALK.name, EACH_EXCHANGE.name, LATE_MESSAGES.name, SITUATIONS.name, MUTANTS.name]
            .contains(&self.name)
            || self.is_window()
    }

    fn is_for_servers(&self) -> bool {
        self.write.is_none()
    }

    /// Whether it is one of the [`SINGLE_WINDOWS`].
    fn is_window(&self) -> bool {
        self.name.starts_with("windows/")
    }

    /// Whether it is meant for any protocol, and not only for servers or for a system with two versions.
    pub fn is_for_protocols(&self) -> bool {
        !self.is_for_servers() && self.name != UPGRADES.name
    }

    /// How many of a seed's runs this generator gets. If the system has two versions, each generator keeps a quarter of its usual
    /// share, and `upgrades` takes the rest.
    pub fn share(&self, system: &SystemDescription) -> u64 {
        let usual_share =
            |generator: &Self| (ScenarioWriter::of(system).share)(generator, system).unwrap_or(0);
        let quarter_share = |generator: &Self| usual_share(generator).div_ceil(4);
        if !system.declaration.design.upgrades {
            usual_share(self)
        } else if self.name == UPGRADES.name {
            RUNS_PER_SEED
                - GENERATORS.iter().filter(|other| other.suits(system)).map(quarter_share).sum::<u64>()
        } else {
            quarter_share(self)
        }
    }

    /// Whether a sweep begins with this generator, because its runs are short or test the upgrade that the user asked for.
    pub(crate) fn comes_first(&self) -> bool {
        let short = [
            STAGED,
            LEADER_CHANGES,
            RECONFIGURATIONS,
            STORAGE_HISTORIES,
            HANDOVERS,
            LATE_MESSAGES,
            FIRST_FAULTS,
            WINDOWS,
            WALK,
            SITUATIONS,
            UPGRADES,
        ];
        self.is_window() || short.iter().any(|short| short.name == self.name)
    }

    /// Whether a system is meant to survive its scenarios.
    pub fn suits(&self, system: &SystemDescription) -> bool {
        let declaration = &system.declaration;
        let is_upgrades = self.name == UPGRADES.name;
        let is_single_node = declaration.design.cluster_sizes.iter().max() == Some(&1);
        let needs_several_nodes = !self.is_for_servers() && !is_upgrades;
        let is_ruled_out = (needs_several_nodes && is_single_node)
            || (is_upgrades && !declaration.design.upgrades)
            || (self.name == MUTANTS.name && declaration.server.is_some());
        !is_ruled_out
            && (self.applies_to)(&declaration.capabilities)
            && (ScenarioWriter::of(system).share)(self, system).is_some()
    }

    /// The scenario of `seed`, which is valid for the system. It is named after the generator and the seed.
    pub fn scenario(&self, seed: u64, system: &SystemDescription) -> Scenario {
        let mut scenario = self.script(seed, system).finish(self.short_name());
        if self.name == MUTANTS.name {
            mutants::mutate(&mut scenario, seed, system);
        }
        system.declaration.rule_out_defaults(&mut scenario);
        scenario
    }

    /// The name of the window in the scenario of `seed`, if it has one.
    pub fn window_of(&self, seed: u64, system: &SystemDescription) -> Option<&'static str> {
        if self.is_for_servers() { self.script(seed, system).window } else { None }
    }

    /// The situations and moves that the run of `seed` could choose from.
    pub fn situation_table(seed: u64, system: &SystemDescription) -> Option<SituationTable> {
        SITUATIONS.script(seed, system).situations
    }

    fn script<'a>(&self, seed: u64, system: &'a SystemDescription) -> Script<'a> {
        let mut script = Script::new(seed, system);
        // Only the generators of the mix get variations and extremes, because a class of the crash test must keep to its faults.
        let is_in_mix = 0 < self.shares.raft;
        // The swarm already draws everything that the variations would add.
        if is_in_mix && self.name != SWARM.name {
            script.enable_variations();
        }
        if is_in_mix {
            script.draw.allow_extremes(seed);
        }
        (ScenarioWriter::of(system).write)(self, &mut script);
        script
    }
}

impl Shares {
    /// The shares of a generator that only runs when the user names it.
    const NONE: Self = Self { raft: 0, other: 0 };
}

/// Whether a generated scenario is one of the few whose faults do not wait for a server.
pub fn has_fault_in_first_start(system: &SystemDescription, scenario: &Scenario) -> bool {
    // The generators for protocols never wait for a first answer either, but their scenarios have no final reads.
    system.declaration.has_clients && scenario.has_final_reads() && !scenario.faults_after_first_answer
}
