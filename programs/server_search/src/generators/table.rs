//! Lists the generators for servers, with the function that writes each one's runs and its share of the mix. Their
//! names and descriptions are in the search crate.

use super::{each_exchange, first_faults, long_runs, short_runs, situations, upgrades, windows};
use seaworthy_search::generators::language::script::Script;
use seaworthy_search::generators::{
    EACH_EXCHANGE, FILE_FAULTS, FIRST_FAULTS, Generator, RETURNS, SERVERS, SITUATIONS, ScenarioWriter,
    UPGRADES, WALK, WINDOWS,
};
use seaworthy_search::scenarios::SystemDescription;

/// One generator. A new generator must take its shares from others that apply to the same systems, because scripts rely
/// on each system's total.
struct Row {
    generator: &'static Generator,
    /// The runs per seed of the mix, for each [`Shape`].
    shares: [u64; 4],
    write: fn(&mut Script<'_>),
}

/// The kind of system, which decides the shares.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Shape {
    /// A server that is not described by a system file, so that no survey can observe it.
    WithGlue,
    /// Any system file that is neither of the following, such as a single node.
    Surveyed,
    /// Replicas with clients.
    Cluster,
    /// Services without clients.
    Application,
}

static ROWS: [Row; 9] = [
    Row { generator: &FIRST_FAULTS, shares: [0, 0, 0, 14], write: first_faults::write },
    Row { generator: &SERVERS, shares: [60, 3, 3, 3], write: long_runs::write_servers },
    Row { generator: &FILE_FAULTS, shares: [20, 5, 5, 5], write: long_runs::write_file_faults },
    Row { generator: &RETURNS, shares: [20, 2, 2, 2], write: long_runs::write_returns },
    Row { generator: &UPGRADES, shares: [0; 4], write: upgrades::write },
    Row { generator: &WINDOWS, shares: [0, 45, 20, 38], write: short_runs::write_any_window },
    Row { generator: &WALK, shares: [0, 45, 45, 38], write: short_runs::write_walk },
    Row { generator: &SITUATIONS, shares: [0, 0, 25, 0], write: short_runs::write_situations },
    // This generator is in no mix. It has the shares of `windows`, so that it uses the same starts.
    Row { generator: &EACH_EXCHANGE, shares: [0, 45, 20, 38], write: each_exchange::write },
];

/// See [`ScenarioWriter::share`]. A generator for state machines runs on a server only if the user names it.
pub(crate) fn share(generator: &Generator, system: &SystemDescription) -> Option<u64> {
    let Some(row) = Row::of(generator) else { return Some(0) };
    let suits = match windows::named(generator.name) {
        Some(window) => short_runs::has_window(system, window),
        None if generator.name == SITUATIONS.name => situations::is_cluster(system),
        None if generator.name == FIRST_FAULTS.name => Shape::of(system) == Shape::Application,
        None => true,
    };
    suits.then(|| row.shares[Shape::of(system) as usize])
}

/// See [`ScenarioWriter::write`].
pub(crate) fn write(generator: &Generator, script: &mut Script<'_>) {
    let Some(row) = Row::of(generator) else {
        return (ScenarioWriter::STATE_MACHINES.write)(generator, script);
    };
    script.runs_per_round = row.runs_per_round(script.system);
    match windows::named(generator.name) {
        Some(window) => short_runs::write_window(script, Some(window)),
        None => (row.write)(script),
    }
}

impl Row {
    /// The generator of a single window has the row of `windows`.
    fn of(generator: &Generator) -> Option<&'static Self> {
        let name = windows::named(generator.name).map_or(generator.name, |_| WINDOWS.name);
        ROWS.iter().find(|row| row.generator.name == name)
    }

    /// The system's share. A generator that is not in its mix has the share for a cluster, or else one run.
    fn runs_per_round(&self, system: &SystemDescription) -> u64 {
        let shape = match Shape::of(system) {
            Shape::WithGlue => Shape::Surveyed,
            shape => shape,
        };
        let shares = [shape, Shape::Cluster].map(|shape| self.shares[shape as usize]);
        shares.into_iter().find(|share| 0 < *share).unwrap_or(1)
    }
}

impl Shape {
    fn of(system: &SystemDescription) -> Self {
        match system.is_file() {
            false => Self::WithGlue,
            true if situations::is_cluster(system) => Self::Cluster,
            true if system.declaration.has_services() && !system.declaration.has_clients => Self::Application,
            true => Self::Surveyed,
        }
    }
}
