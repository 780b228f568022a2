//! The table of generators. A generator draws a scenario from a seed and the description of a system, by making moves of the
//! [`language`].
//!
//! A deep bug needs three to six events in one order, which independent random times hardly ever give. So most generators fix
//! the order of a few moves, and draw everything else. `CONTRIBUTING.md` in the repository has the steps to add one.

pub(crate) mod language;
mod staged;
pub(crate) mod late_messages;
pub(super) mod leader_changes;
mod reconfigurations;
mod aftermaths;
mod recoveries;
mod backlogs;
mod storms;
mod storage_histories;
mod handovers;
mod message_orders;
mod transitions;
mod swarm;
mod servers;
mod upgrades;

#[cfg(test)]
pub(crate) mod tests;

use crate::base::capabilities::{Capabilities, Feature};
use crate::base::declaration::Declaration;
use crate::base::design::Design;
use crate::base::fault::FaultKind;
use crate::base::system_kind::SystemKind;
use crate::engine::specification::TestedApplication;
use crate::scenarios::{Scenario, SystemDescription};
pub(crate) use language::branch_point::BranchPoint;
use language::draw::Draw;
use language::script::Script;
use language::timed_runs;
use seaworthy_core::kv::Store;
pub(crate) use servers::each_exchange;
pub(crate) use servers::situations::SituationTable;
pub(crate) use servers::starts::has_fault_in_first_start;
use servers::windows::Window;
use servers::{long_runs, short_runs, situations};
use std::sync::{Arc, LazyLock};
use swarm::fault_classes;

/// The runs per seed of the mix, if every generator applies to the system.
pub(crate) const RUNS_PER_SEED: u64 = 100;

/// A row of the table.
#[derive(Debug)]
pub(crate) struct Generator {
    /// The argument that selects it. The part before a slash is its topic, as for bundled scenarios.
    pub(crate) name: &'static str,
    /// One sentence for `seaworthy list`.
    pub(crate) description: &'static str,
    pub(crate) shares: Shares,
    /// Whether a system with these capabilities is meant to survive its scenarios. [`Self::suits`] is the whole answer.
    pub(crate) applies_to: fn(&Capabilities) -> bool,
    /// Makes its moves on an empty script, which has the seed and the description of the system.
    write: fn(&mut Script<'_>),
    /// For a generator such as `windows/catch-up`, the only window that it writes.
    window: Option<&'static Window>,
}

/// The runs of a generator per seed of the mix. Scripts rely on the sum for each system, so a new generator takes its share
/// from others that apply to the same systems.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Shares {
    /// For a system that shows Raft's state.
    pub(crate) raft: u64,
    /// For any other. There the checkers see less, so that a mistake must go all the way to a lost entry, which takes more
    /// changes of leader.
    other: u64,
    /// For a server, whatever it shows.
    server: u64,
    /// For a system file, which a survey can observe, if it is an application or a single node.
    surveyed: u64,
    /// For a system file that is a cluster of replicas with clients.
    cluster: u64,
}

/// Declares a constant for each row, and the list of all.
macro_rules! generators {
    ($($row:ident { $($column:ident: $value:expr,)* })*) => {
        $(pub(crate) const $row: Generator = Generator { $($column: $value,)* window: None };)*

        /// All generators, in the order in which lists and sweeps have them.
        pub(crate) static GENERATORS: &[Generator] = &[$($row),*];
    };
}

generators! {
    SWARM {
        name: "swarm",
        description: "Long random scenarios: each seed draws its own cluster, workload and faults.",
        shares: Shares { raft: 1, other: 1, ..Shares::NONE },
        applies_to: |_| true,
        write: swarm::write,
    }
    MESSAGE_ORDERS {
        name: "message-orders",
        description: "Small random scenarios, in which messages arrive in any order.",
        shares: Shares { raft: 5, other: 5, ..Shares::NONE },
        applies_to: |system| system.min_voters <= timed_runs::NODES_MAX,
        write: message_orders::write,
    }
    TRANSITIONS {
        name: "transitions",
        description: "Small random scenarios, with faults while a node catches up or the leader changes.",
        shares: Shares { raft: 6, other: 6, ..Shares::NONE },
        applies_to: |system| system.min_voters <= timed_runs::NODES_MAX,
        write: transitions::write,
    }
    STAGED {
        name: "staged",
        description: "Small random scenarios, in which messages and writes are held until the leader has changed.",
        shares: Shares { raft: 27, other: 17, ..Shares::NONE },
        applies_to: |_| true,
        write: staged::write,
    }
    LEADER_CHANGES {
        name: "leader-changes",
        description: "Small random scenarios, in which each successive leader has a different quorum.",
        shares: Shares { raft: 6, other: 30, ..Shares::NONE },
        applies_to: |_| true,
        write: leader_changes::write,
    }
    RECONFIGURATIONS {
        name: "reconfigurations",
        description: "Small random scenarios, in which nodes miss membership changes.",
        shares: Shares { raft: 17, other: 4, ..Shares::NONE },
        applies_to: |system| system.has(Feature::MembershipChanges),
        write: reconfigurations::write,
    }
    AFTERMATHS {
        name: "aftermaths",
        description: "Random scenarios with a few nodes and one long fault, under which the cluster must make progress.",
        shares: Shares { raft: 4, other: 1, ..Shares::NONE },
        applies_to: |_| true,
        write: aftermaths::write,
    }
    STORMS {
        name: "storms",
        description: "Random scenarios with a few nodes under message loss, with busy clients, or with partitions and crashes that overlap.",
        shares: Shares { raft: 1, other: 10, ..Shares::NONE },
        applies_to: |_| true,
        write: storms::write,
    }
    STORAGE_HISTORIES {
        name: "storage-histories",
        description: "Small random scenarios, in which one node truncates its log, stores snapshots and restarts, in any order.",
        shares: Shares { raft: 6, other: 3, ..Shares::NONE },
        applies_to: |_| true,
        write: storage_histories::write,
    }
    HANDOVERS {
        name: "handovers",
        description: "Small random scenarios, in which clients act just as the leader or the membership changes.",
        shares: Shares { raft: 5, other: 3, ..Shares::NONE },
        applies_to: |_| true,
        write: handovers::write,
    }
    RECOVERIES {
        name: "recoveries",
        description: "Random scenarios with a few nodes under load, which must be as fast after short outages as before.",
        shares: Shares { raft: 1, other: 1, ..Shares::NONE },
        applies_to: |_| true,
        write: recoveries::write,
    }
    LATE_MESSAGES {
        name: "late-messages",
        description: "Small random scenarios, in which each kind of message in turn is late across each change of the cluster.",
        shares: Shares { raft: 21, other: 19, ..Shares::NONE },
        applies_to: |_| true,
        write: late_messages::write,
    }
    SERVERS {
        name: "servers",
        description: "Random scenarios for a real server: busy clients, and a few kinds of faults once it answers.",
        shares: Shares { server: 60, surveyed: 3, cluster: 3, ..Shares::NONE },
        applies_to: |_| true,
        write: long_runs::write_servers,
    }
    FILE_FAULTS {
        name: "file-faults",
        description: "Random scenarios for a real server, with faults at each kind of operation on each kind of file.",
        shares: Shares { server: 20, surveyed: 5, cluster: 5, ..Shares::NONE },
        applies_to: |_| true,
        write: long_runs::write_file_faults,
    }
    RETURNS {
        name: "returns",
        description: "Random scenarios for a real server, with commands and faults just as a node returns, often from far behind.",
        shares: Shares { server: 20, surveyed: 2, cluster: 2, ..Shares::NONE },
        applies_to: |_| true,
        write: long_runs::write_returns,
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
        shares: Shares { surveyed: 45, cluster: 20, ..Shares::NONE },
        applies_to: |_| true,
        write: short_runs::write_any_window,
    }
    WALK {
        name: "walk",
        description: "Short random scenarios for a real server: a series of outages, commands and requests at its own pace.",
        shares: Shares { surveyed: 45, cluster: 45, ..Shares::NONE },
        applies_to: |_| true,
        write: short_runs::write_walk,
    }
    SITUATIONS {
        name: "situations",
        description: "Short random scenarios for a real cluster: each move in each situation, such as a kill during a transfer.",
        shares: Shares { cluster: 25, ..Shares::NONE },
        applies_to: |_| true,
        write: short_runs::write_situations,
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

/// A generator for each window. Each runs only where it is named.
pub(crate) static SINGLE_WINDOWS: LazyLock<Vec<Generator>> = LazyLock::new(|| {
    let generator = |window: &'static Window| Generator {
        name: window.name,
        description: window.description,
        window: Some(window),
        ..WINDOWS
    };
    servers::windows::WINDOWS.iter().map(generator).collect()
});

/// The runs of `sweep --exchanges`. It is in no list, because its seeds only count the interruptions.
pub(crate) static EACH_EXCHANGE: Generator = Generator {
    name: "each-exchange",
    description: "One interruption of one exchange between services.",
    write: each_exchange::write,
    ..WINDOWS
};

/// The system for which scenarios are drawn if a program names none.
pub(crate) static FULL_RAFT: LazyLock<SystemDescription> = LazyLock::new(|| {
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
    fn all() -> impl Iterator<Item = &'static Self> {
        GENERATORS.iter().chain(&*SINGLE_WINDOWS).chain([&EACH_EXCHANGE])
    }

    pub(crate) fn named(name: &str) -> Option<&'static Self> {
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

    /// Its name without `windows/`.
    fn short_name(&self) -> &'static str {
        self.name.rsplit_once('/').map_or(self.name, |(_, name)| name)
    }

    /// Whether a file of its name is meant instead. Such a file could be named before the generator existed.
    pub(crate) fn yields_to_file(&self) -> bool {
        [WALK.name, EACH_EXCHANGE.name, LATE_MESSAGES.name, SITUATIONS.name].contains(&self.name)
            || self.window.is_some()
    }

    fn is_for_servers(&self) -> bool {
        0 < self.shares.surveyed + self.shares.cluster
    }

    /// Whether it is meant for any protocol, and not only for servers or for a system with two versions.
    pub(crate) fn is_for_protocols(&self) -> bool {
        !self.is_for_servers() && self.name != UPGRADES.name
    }

    /// How many of a seed's runs this generator gets. With two versions, each generator keeps a quarter, and `upgrades` takes the rest.
    pub(crate) fn share(&self, system: &SystemDescription) -> u64 {
        let quarter = |generator: &Self| generator.shares.of(system).div_ceil(4);
        if !system.declaration.design.upgrades {
            self.shares.of(system)
        } else if self.name == UPGRADES.name {
            RUNS_PER_SEED - GENERATORS.iter().filter(|other| other.suits(system)).map(quarter).sum::<u64>()
        } else {
            quarter(self)
        }
    }

    /// Whether a sweep begins with it: its runs are short, or test the upgrade that the user has asked for.
    pub(crate) fn comes_first(&self) -> bool {
        let short = [
            STAGED,
            LEADER_CHANGES,
            RECONFIGURATIONS,
            STORAGE_HISTORIES,
            HANDOVERS,
            LATE_MESSAGES,
            WINDOWS,
            WALK,
            SITUATIONS,
            UPGRADES,
        ];
        self.window.is_some() || short.iter().any(|short| short.name == self.name)
    }

    /// Whether a system is meant to survive its scenarios.
    pub(crate) fn suits(&self, system: &SystemDescription) -> bool {
        let declaration = &system.declaration;
        (self.applies_to)(&declaration.capabilities)
            && (SystemKind::of(declaration) == SystemKind::Server || !self.is_for_servers())
            && (declaration.design.cluster_sizes.iter().max() != Some(&1)
                || self.is_for_servers()
                || self.name == UPGRADES.name)
            && (declaration.design.upgrades || self.name != UPGRADES.name)
            && (self.name != SITUATIONS.name || situations::is_cluster(system))
            && self.window.is_none_or(|window| short_runs::has_window(system, window))
    }

    /// The scenario of `seed`, which is valid for the system. It is named after the generator and the seed.
    pub(crate) fn scenario(&self, seed: u64, system: &SystemDescription) -> Scenario {
        self.branch(seed, system, &[])
    }

    /// Whether it writes the short runs of a server.
    pub(crate) fn can_branch(&self) -> bool {
        self.window.is_some() || [WALK.name, WINDOWS.name].contains(&self.name)
    }

    /// The same up to the first of the `points`, from where another walk goes on, and so on for each. See [`Self::can_branch`].
    pub(crate) fn branch(&self, seed: u64, system: &SystemDescription, points: &[BranchPoint]) -> Scenario {
        let mut scenario = self.script(seed, system, points).finish(self.short_name());
        scenario.name.extend(points.last().map(|point| format!("-branch-{}", point.number)));
        system.declaration.rule_out_defaults(&mut scenario);
        scenario
    }

    /// The name of the window in the scenario of `seed`, if it has one.
    pub(crate) fn window_of(&self, seed: u64, system: &SystemDescription) -> Option<&'static str> {
        self.is_for_servers().then(|| self.script(seed, system, &[]).window).flatten()
    }

    /// The situations and moves that the run of `seed` could choose from.
    #[cfg(feature = "system-cli")]
    pub(crate) fn situation_table(seed: u64, system: &SystemDescription) -> SituationTable {
        short_runs::situation_table(system, seed / SITUATIONS.runs_per_round(system))
    }

    fn runs_per_round(&self, system: &SystemDescription) -> u64 {
        let Shares { surveyed, cluster, .. } = self.shares;
        if system.is_file() && situations::is_cluster(system) || surveyed == 0 {
            cluster.max(1)
        } else {
            surveyed
        }
    }

    fn script<'a>(&self, seed: u64, system: &'a SystemDescription, points: &'a [BranchPoint]) -> Script<'a> {
        let runs_per_round = self.runs_per_round(system);
        let mut script = Script { branch_points: points, runs_per_round, ..Script::new(seed, system) };
        // The swarm draws all these dimensions itself, and a class of the crash test must keep to its faults.
        if 0 < self.shares.raft && self.name != SWARM.name {
            script.variations = Some(Draw::seeded(!seed));
        }
        match self.window {
            Some(_) => short_runs::write_window(&mut script, self.window),
            None => (self.write)(&mut script),
        }
        script
    }
}

impl Shares {
    /// The shares of a generator that only runs when the user names it.
    const NONE: Self = Self { raft: 0, other: 0, server: 0, surveyed: 0, cluster: 0 };

    fn of(self, system: &SystemDescription) -> u64 {
        match SystemKind::of(&system.declaration) {
            SystemKind::Raft => self.raft,
            SystemKind::Protocol => self.other,
            SystemKind::Server if system.is_file() && situations::is_cluster(system) => self.cluster,
            SystemKind::Server if system.is_file() => self.surveyed,
            SystemKind::Server => self.server,
        }
    }
}
