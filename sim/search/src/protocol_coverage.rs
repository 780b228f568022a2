//! Measures protocol coverage: which messages arrived at nodes in which role, which role changes happened, and how far
//! apart terms and replicas drifted. This shows what a sweep has tested, and what it never reached.

use crate::simulator::{RunRequest, Simulator};
use seaworthy_core::role::Role;
use seaworthy_core::types::{LogIndex, NodeId, Term};
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::{Record, Recording};
use seaworthy_engine::engine::world::Options;
use seaworthy_engine::interface::replica::{MessageFacts, MessageKind};
use seaworthy_engine::scenarios::Scenario;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Coverage counts, summed over runs. They do not depend on the order of the runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Coverage {
    /// The number of runs.
    pub runs: u64,
    /// Messages that arrived, by kind, by the receiver's role, and by whether their term was lower than the receiver's,
    /// equal or higher.
    pub deliveries: BTreeMap<String, BTreeMap<String, [u64; 3]>>,
    /// Changes of role, as in `"candidate to leader"`. Restarts do not count.
    pub transitions: BTreeMap<String, u64>,
    /// Elected leaders, by the number of terms without a leader before them, in `SIZE_CLASSES`.
    pub terms: [u64; 5],
    /// Elected leaders, by the difference between the highest and the lowest commit index at their election.
    pub lag: [u64; 5],
    /// `AppendEntries` messages that arrived, by the number of their entries.
    pub batches: [u64; 5],
    /// How often each kind of fault happened.
    #[serde(deserialize_with = "seaworthy_engine::base::fault::fault_counts::counts_by_name")]
    pub faults: BTreeMap<&'static str, u64>,
}

/// All roles.
pub const ROLES: [Role; 4] = [Role::Follower, Role::PreCandidate, Role::Candidate, Role::Leader];

/// The size classes into which numbers are sorted.
pub const SIZE_CLASSES: [&str; 5] = ["0", "1", "2 to 7", "8 to 31", "more"];

/// The state of a node while its records are read.
#[derive(Clone, Copy, Default)]
struct NodeState {
    /// The index of the node's role in [`ROLES`].
    role: usize,
    term: Term,
    commit: LogIndex,
}

impl Coverage {
    /// Makes a run, and records only what its coverage needs.
    pub fn measure(simulator: &Simulator, scenario: &Scenario, seed: u64) -> (RunReport, Self) {
        let options = Options { record: true, details: false, ..Options::default() };
        let (report, recording) = simulator.execute(RunRequest::new(scenario, seed).with_options(options));
        let coverage = Self::of(&report, &recording);
        (report, coverage)
    }

    /// The coverage of one run.
    pub fn of(report: &RunReport, recording: &Recording) -> Self {
        Self::of_records(report, &mut recording.trace.iter().filter_map(|line| line.record.as_ref()))
    }

    /// The coverage of one run, computed from its trace records.
    pub fn of_records(report: &RunReport, records: &mut dyn Iterator<Item = &Record>) -> Self {
        let mut coverage = Self { runs: 1, faults: report.faults.clone(), ..Self::default() };
        let mut nodes: SortedMap<NodeId, NodeState> = SortedMap::new();
        let mut last_leader_term = Term::ZERO;
        for record in records {
            match *record {
                Record::Delivered { ref message } => {
                    coverage.deliver(message, nodes.get(&message.to).copied().unwrap_or_default());
                }
                Record::Booted { node, hard_state, .. } => {
                    nodes.insert(node, NodeState { term: hard_state.term, ..NodeState::default() });
                }
                Record::Committed { node, term, commit } => {
                    let seen = nodes.get_or_default(node);
                    seen.term = term;
                    seen.commit = commit;
                }
                Record::Became { node, term, role } => {
                    let seen = nodes.get_or_default(node);
                    let now = ROLES.iter().position(|known| *known == role).expect("all are known");
                    if now != seen.role {
                        let words = format!("{} to {}", ROLES[seen.role].name(), ROLES[now].name());
                        *coverage.transitions.entry(words).or_default() += 1;
                    }
                    seen.role = now;
                    seen.term = term;
                    if role == Role::Leader {
                        let terms_without_leader = term.0.saturating_sub(last_leader_term.0 + 1);
                        coverage.terms[size_class(terms_without_leader)] += 1;
                        last_leader_term = last_leader_term.max(term);
                        let commits = || nodes.values().map(|seen| seen.commit.0);
                        let lag = commits().max().unwrap_or(0) - commits().min().unwrap_or(0);
                        coverage.lag[size_class(lag)] += 1;
                    }
                }
                _ => {}
            }
        }
        coverage
    }

    fn deliver(&mut self, message: &MessageFacts, receiver: NodeState) {
        let by_role = self.deliveries.entry(message.kind.to_string()).or_default();
        let counts = by_role.entry(ROLES[receiver.role].name().to_owned()).or_default();
        let term_order = match message.term.cmp(&receiver.term) {
            std::cmp::Ordering::Less => 0,
            std::cmp::Ordering::Equal => 1,
            std::cmp::Ordering::Greater => 2,
        };
        counts[term_order] += 1;
        if message.kind == MessageKind::AppendEntries {
            self.batches[size_class(message.entries.into())] += 1;
        }
    }

    /// Adds the coverage of other runs.
    pub fn add(&mut self, other: Self) {
        self.runs += other.runs;
        for (kind, by_role) in other.deliveries {
            let ours = self.deliveries.entry(kind).or_default();
            for (role, counts) in by_role {
                add_counts(ours.entry(role).or_default(), counts);
            }
        }
        for (words, count) in other.transitions {
            *self.transitions.entry(words).or_default() += count;
        }
        for (name, count) in other.faults {
            *self.faults.entry(name).or_default() += count;
        }
        add_counts(&mut self.terms, other.terms);
        add_counts(&mut self.lag, other.lag);
        add_counts(&mut self.batches, other.batches);
    }
}

fn add_counts<const N: usize>(sums: &mut [u64; N], counts: [u64; N]) {
    for (sum, count) in sums.iter_mut().zip(counts) {
        *sum += count;
    }
}

/// The index of a number's class in `SIZE_CLASSES`.
fn size_class(count: u64) -> usize {
    match count {
        0 => 0,
        1 => 1,
        2..=7 => 2,
        8..=31 => 3,
        _ => 4,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::built_in::generate;
    use crate::built_in::run_recorded;

    #[test]
    fn coverage_counts_the_events_of_a_run_and_adds_up_in_any_order() {
        let one = |seed| {
            let (report, recording) = run_recorded(&generate("swarm", seed), seed);
            let coverage = Coverage::of(&report, &recording);
            let delivered = coverage.deliveries.values().flat_map(BTreeMap::values).flatten().sum::<u64>();
            assert_eq!(delivered, report.messages.delivered, "seed {seed}");
            assert_eq!(coverage.terms.iter().sum::<u64>(), report.elections, "seed {seed}");
            coverage
        };
        let mut there = one(0);
        let mut back = one(1);
        there.add(one(1));
        back.add(one(0));
        assert_eq!(there, back);
        assert_eq!(there.runs, 2);
        assert!(there.transitions.contains_key("candidate to leader"), "{:?}", there.transitions);
    }
}
