//! The abstract state of a cluster: how its nodes differ from each other, without their ids and absolute indexes. A
//! fuzzer uses it as coverage: it recognizes new situations that code coverage does not show.

use seaworthy_core::types::{EntryId, LogIndex, Term};
use seaworthy_engine::base::observation::View;
use xxhash_rust::xxh3::xxh3_64;

/// The highest term and indexes of all nodes.
#[derive(Clone, Copy, Debug, Default)]
struct Highest {
    term: Term,
    commit: LogIndex,
    last: EntryId,
    snapshot: LogIndex,
    membership: LogIndex,
}

/// Hashes the abstract state of these nodes. Each is given as whether it is running, and its view. The nodes' hashes are
/// summed, so that their order makes no difference.
pub(super) fn abstract_state_hash<'a>(nodes: impl Iterator<Item = (bool, &'a View)> + Clone) -> u64 {
    let mut highest = Highest::default();
    for (_, view) in nodes.clone() {
        highest.term = highest.term.max(view.term);
        highest.commit = highest.commit.max(view.commit);
        highest.last = highest.last.max(view.last);
        highest.snapshot = highest.snapshot.max(snapshot(view));
        highest.membership = highest.membership.max(view.membership_index);
    }
    let hash = |(is_running, view)| xxh3_64(&highest.relative_state(is_running, view).to_le_bytes());
    nodes.map(hash).fold(0, u64::wrapping_add)
}

impl Highest {
    /// The state of one node relative to the others, as a number with one digit per aspect.
    fn relative_state(&self, is_running: bool, view: &View) -> u32 {
        let digits = [
            u32::from(is_running),
            view.role as u32,
            size_class(self.term.0 - view.term.0),
            size_class(self.commit.0 - view.commit.0),
            size_class(self.last.term.0 - view.last.term.0),
            view.last.index.cmp(&self.commit) as i8 as u32 % 4,
            u32::from(view.membership.is_joint()),
            u32::from(view.membership_index < self.membership),
            u32::from(snapshot(view) < self.snapshot),
            u32::from(view.last.index < self.snapshot),
        ];
        digits.iter().fold(0, |number, digit| number * 4 + digit)
    }
}

fn snapshot(view: &View) -> LogIndex {
    view.snapshot.unwrap_or_default().index
}

/// The class of a difference: none, one, a few or many.
fn size_class(count: u64) -> u32 {
    match count {
        0 => 0,
        1 => 1,
        2..=4 => 2,
        _ => 3,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::frontend::fuzz::built_in_targets::schedule;
    use seaworthy_engine::base::randomness::Randomness;
    use seaworthy_engine::engine::world::{Options, ReplicaWorld};
    use seaworthy_engine::scenarios::Scenario;
    use seaworthy_engine::systems::builtin::raft_replica::RaftReplica;

    #[test]
    fn the_hash_depends_on_differences_between_nodes_not_on_their_order_or_terms() {
        let scenario = Scenario::named("calm", "Nothing happens.");
        let options = Options { check: false, max_steps: 2_000, ..Options::default() };
        let mut random = Randomness::seeded(1);
        let mut world = ReplicaWorld::<RaftReplica>::new(&scenario, &mut random, options);
        let at_start = abstract_state_hash(world.nodes());
        while world.step().is_ok() {}
        let at_end = abstract_state_hash(world.nodes());
        assert_ne!(at_end, at_start);
        assert_eq!(abstract_state_hash(world.nodes().rev()), at_end);
        let mut later: Vec<_> = world.nodes().map(|(_, view)| view.clone()).collect();
        for view in &mut later {
            view.term.0 += 7;
            view.last.term.0 += 7;
        }
        assert_eq!(abstract_state_hash(later.iter().map(|view| (true, view))), at_end);
        later[0].term.0 += 1;
        assert_ne!(abstract_state_hash(later.iter().map(|view| (true, view))), at_end);
        assert_ne!(abstract_state_hash(later.iter().map(|view| (false, view))), at_end);
    }

    #[test]
    fn a_schedule_reports_each_change_of_the_abstract_state() {
        let states = || {
            let mut states = Vec::new();
            schedule(&[], &mut |state| states.push(state));
            states
        };
        assert!(3 < states().len(), "{:?}", states());
        assert!(states().windows(2).all(|pair| pair[0] != pair[1]));
        assert_eq!(states(), states());
    }
}
