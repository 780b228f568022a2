//! The moves of each generator for servers, and its share of the mix. The search has their names and descriptions.

use super::{each_exchange, long_runs, short_runs, situations, upgrades, windows};
use seaworthy_search::generators::language::script::Script;
use seaworthy_search::generators::{
    EACH_EXCHANGE, FILE_FAULTS, Generator, RETURNS, SERVERS, SITUATIONS, UPGRADES, WALK, WINDOWS,
};
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_search::subject::{StateMachines, Subject};

/// The three shares are runs per seed of the mix. Scripts rely on the sum for each system, so a new generator takes its share from
/// others that apply to the same systems.
struct Row {
    generator: &'static Generator,
    /// The share for a server that is no system file.
    server: u64,
    /// The share for a system file, which a survey can observe, if it is an application or a single node.
    surveyed: u64,
    /// The share for a system file that is a cluster of replicas with clients.
    cluster: u64,
    write: fn(&mut Script<'_>),
}

static ROWS: [Row; 8] = [
    Row { generator: &SERVERS, server: 60, surveyed: 3, cluster: 3, write: long_runs::write_servers },
    Row { generator: &FILE_FAULTS, server: 20, surveyed: 5, cluster: 5, write: long_runs::write_file_faults },
    Row { generator: &RETURNS, server: 20, surveyed: 2, cluster: 2, write: long_runs::write_returns },
    Row { generator: &UPGRADES, server: 0, surveyed: 0, cluster: 0, write: upgrades::write },
    Row { generator: &WINDOWS, server: 0, surveyed: 45, cluster: 20, write: short_runs::write_any_window },
    Row { generator: &WALK, server: 0, surveyed: 45, cluster: 45, write: short_runs::write_walk },
    Row { generator: &SITUATIONS, server: 0, surveyed: 0, cluster: 25, write: short_runs::write_situations },
    // It is in no mix, and shares its starts with `windows`.
    Row { generator: &EACH_EXCHANGE, server: 0, surveyed: 45, cluster: 20, write: each_exchange::write },
];

/// See [`Subject::share`]. A generator for state machines runs on a server only if the user names it.
pub(crate) fn share(generator: &Generator, system: &SystemDescription) -> Option<u64> {
    let Some(row) = Row::of(generator) else { return Some(0) };
    let suits = (generator.name != SITUATIONS.name || situations::is_cluster(system))
        && windows::named(generator.name).is_none_or(|window| short_runs::has_window(system, window));
    suits.then(|| match system.is_file() {
        true if situations::is_cluster(system) => row.cluster,
        true => row.surveyed,
        false => row.server,
    })
}

/// See [`Subject::write`].
pub(crate) fn write(generator: &Generator, script: &mut Script<'_>) {
    let Some(row) = Row::of(generator) else { return StateMachines.write(generator, script) };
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

    fn runs_per_round(&self, system: &SystemDescription) -> u64 {
        if system.is_file() && situations::is_cluster(system) || self.surveyed == 0 {
            self.cluster.max(1)
        } else {
            self.surveyed
        }
    }
}
