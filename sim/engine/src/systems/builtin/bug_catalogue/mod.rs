//! The catalogue of injected bugs: deliberate deviations from Raft, which test whether the checkers find them.
//!
//! `CONTRIBUTING.md` says how to add one.

pub mod elections;
pub mod replication;
pub mod reads_and_sessions;
pub mod membership_and_transfers;
pub mod snapshots;
pub mod storage;

use crate::base::property::Property;
use crate::base::text::nearest_name;
use crate::interface::replica::deviations;
pub use crate::interface::replica::{DirectedScenario, InjectedBug};
use seaworthy_core::injected_bug::{Bug, InjectedBugs};

/// All injected bugs, by group.
pub const CATALOGUE: [&[InjectedBug]; 6] = [
    elections::BUGS,
    replication::BUGS,
    reads_and_sessions::BUGS,
    membership_and_transfers::BUGS,
    snapshots::BUGS,
    storage::BUGS,
];

/// All injected bugs, in the order of the catalogue.
pub fn all() -> impl Iterator<Item = &'static InjectedBug> {
    CATALOGUE.into_iter().flatten()
}

/// The bug with this name or former name.
pub fn find(name: &str) -> Option<&'static InjectedBug> {
    all().find(|bug| bug.has_name(name))
}

/// All names, in the order of the catalogue.
pub fn names() -> impl Iterator<Item = &'static str> {
    all().map(|bug| bug.name)
}

/// The most similar name, if one is similar enough to be what was meant.
pub fn nearest(name: &str) -> Option<&'static str> {
    nearest_name::nearest(name, names())
}

/// Returns the switches in `seaworthy-core` that the named bugs enable. It ignores unknown names, which a valid scenario
/// doesn't contain.
pub fn bugs<'a>(names: impl IntoIterator<Item = &'a str>) -> InjectedBugs {
    deviations(&CATALOGUE.concat(), names)
}

/// The properties that can catch a bug whose only effect is to stall the cluster. Which one fails first depends on the run.
const NO_PROGRESS: &[Property] = &[
    Property::Liveness,
    Property::Availability,
    Property::NODE_AVAILABILITY,
    Property::REQUESTS_ANSWERED,
    Property::CATCH_UP,
    Property::ELECTION_PROGRESS,
    Property::ANSWER_RATE,
];

/// Declares a bug. The arguments are the fields of [`InjectedBug`] that have the same names.
const fn bug(
    name: &'static str,
    bugs: &'static [Bug],
    wrong: &'static str,
    source: &'static str,
    caught_by: &'static [Property],
    nodes: u64,
) -> InjectedBug {
    InjectedBug { bugs, wrong, source, caught_by, nodes, ..InjectedBug::named(name) }
}

impl InjectedBug {
    /// Accepts an earlier name, too.
    const fn formerly(self, name: &'static str) -> Self {
        Self { former_name: Some(name), ..self }
    }

    /// Names the scenario that shows the bug, and why the swarm finds it too rarely.
    const fn shown_by(self, scenario: &'static str, why: &'static str) -> Self {
        Self { directed: Some(DirectedScenario { scenario, why }), ..self }
    }

    /// Adds the number of events in which a model checker showed the bug (SandTable, EuroSys'24, table 2).
    const fn with_known_depth(self, events: u64) -> Self {
        Self { depth: Some(events), ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The protocol bugs that SandTable (EuroSys'24) found in eight implementations: its name for each, and the name of
    /// the corresponding injected bug. Crashes of a single implementation are left out.
    const SANDTABLE: [(&str, &str); 16] = [
        ("Xraft#1", "stale_vote_counted"),
        ("Xraft-KV#1", "read_unconfirmed"),
        ("DaosRaft#1", "own_vote_forgotten"),
        ("RaftOS#1", "match_regresses"),
        ("RaftOS#2", "truncates_always"),
        ("RaftOS#4", "commit_stops_at_earlier_term"),
        ("PySyncObj#2", "commit_regresses"),
        ("PySyncObj#3", "next_not_raised"),
        ("PySyncObj#4", "match_regresses"),
        ("PySyncObj#5", "commits_earlier_term"),
        ("WRaft#1", "first_append_taken_again"),
        ("WRaft#2", "empty_append_at_base"),
        ("WRaft#3", "chunk_sent_once"),
        ("WRaft#4", "snapshot_restores_term"),
        ("WRaft#7", "next_not_raised"),
        ("WRaft#8", "heartbeats_end_at_snapshot"),
    ];

    #[test]
    fn every_protocol_bug_that_sandtable_found_is_injected() {
        for (theirs, ours) in SANDTABLE {
            assert!(names().any(|name| name == ours), "there is no {ours}, which stands for {theirs}");
        }
    }
}
