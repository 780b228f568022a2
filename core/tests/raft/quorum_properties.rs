//! Properties of the quorum arithmetic, compared with simple models that try every subset of the voters.

use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use seaworthy_core::quorum::{JointMajority, Majority, VoteResult};
use seaworthy_core::types::NodeId;
use std::collections::BTreeMap;

/// The value that each node has reached. There are few values, so that some are equal.
fn reached(count: std::ops::Range<usize>) -> impl Strategy<Value = BTreeMap<NodeId, u64>> {
    btree_map((1..100_u64).prop_map(NodeId::new), 0..6_u64, count)
}

/// All subsets with more than half of `voters`.
fn quorums(voters: &[NodeId]) -> impl Iterator<Item = Vec<NodeId>> {
    let chosen = |subset: u32| (0..voters.len()).filter(move |i| subset >> i & 1 == 1).map(|i| voters[i]);
    let subsets = (0..1_u32 << voters.len()).map(move |subset| chosen(subset).collect::<Vec<_>>());
    subsets.filter(|subset| 2 * subset.len() > voters.len())
}

/// The largest value that all members of some quorum have reached; `u64::MAX` without voters.
fn agreed_by_subsets(voters: &[NodeId], reached: impl Fn(NodeId) -> u64) -> u64 {
    let slowest = |quorum: Vec<NodeId>| quorum.into_iter().map(&reached).min();
    if voters.is_empty() {
        u64::MAX
    } else {
        quorums(voters).filter_map(slowest).max().expect("all voters are a quorum")
    }
}

/// The state of the vote, found by trying all missing answers.
fn vote_by_endings(sides: &[&[NodeId]], votes: &BTreeMap<NodeId, Option<bool>>) -> VoteResult {
    let open: Vec<NodeId> = votes.iter().filter(|(_, vote)| vote.is_none()).map(|(node, _)| *node).collect();
    let wins = |ending: u32| {
        let yes = |node: &NodeId| {
            votes[node].unwrap_or_else(|| {
                open.iter().position(|other| other == node).is_some_and(|i| ending >> i & 1 == 1)
            })
        };
        sides
            .iter()
            .all(|side| side.is_empty() || 2 * side.iter().filter(|node| yes(node)).count() > side.len())
    };
    let mut endings = (0..1_u32 << open.len()).map(wins);
    let first = endings.next().expect("there is an ending");
    match (first, endings.all(|wins| wins == first)) {
        (true, true) => VoteResult::Won,
        (false, true) => VoteResult::Lost,
        (_, false) => VoteResult::Pending,
    }
}

/// The votes of some nodes, and two sets of voters among them.
fn votes_and_sides() -> impl Strategy<Value = (BTreeMap<NodeId, Option<bool>>, Vec<NodeId>, Vec<NodeId>)> {
    let voter = (any::<Option<bool>>(), any::<bool>(), any::<bool>());
    vec(voter, 0..9).prop_map(|voters| {
        let nodes = || (1..).map(NodeId::new).zip(&voters);
        let votes = nodes().map(|(node, (vote, ..))| (node, *vote)).collect();
        let one = nodes().filter(|(_, (_, one, _))| *one).map(|(node, _)| node).collect();
        let two = nodes().filter(|(_, (.., two))| *two).map(|(node, _)| node).collect();
        (votes, one, two)
    })
}

proptest! {
    /// `reached_by_quorum` returns the value that the best quorum has reached.
    #[test]
    fn the_value_is_that_of_the_best_quorum(reached in reached(0..9)) {
        let voters: Vec<NodeId> = reached.keys().copied().collect();
        let agreed = Majority::new(voters.clone()).reached_by_quorum(|node| reached[&node]);
        prop_assert_eq!(agreed, agreed_by_subsets(&voters, |node| reached[&node]));
    }

    /// As above, for too many voters to try all subsets, counted on the stack and on the heap: a majority has reached
    /// the value, and no majority has reached more.
    #[test]
    fn a_majority_has_reached_the_value_and_none_has_reached_more(reached in reached(1..40)) {
        let majority = Majority::new(reached.keys().copied());
        let agreed = majority.reached_by_quorum(|node| reached[&node]);
        let count = |least: u64| reached.values().filter(|value| least <= **value).count();
        prop_assert!(2 * count(agreed) > reached.len());
        prop_assert!(2 * count(agreed + 1) <= reached.len());
        prop_assert!(2 * majority.size() > reached.len());
        prop_assert!(2 * (majority.size() - 1) <= reached.len());
    }

    /// The order and the repetition of voters do not matter.
    #[test]
    fn voters_are_a_set(nodes in vec((1..10_u64).prop_map(NodeId::new), 0..10)) {
        let majority = Majority::new(nodes.clone());
        prop_assert_eq!(&majority, &Majority::new(nodes.iter().rev().copied()));
        prop_assert_eq!(&majority, &Majority::new(nodes.iter().chain(&nodes).copied()));
        prop_assert!(majority.voters().is_sorted_by(|one, other| one < other));
        prop_assert!((1..12).map(NodeId::new).all(|node| majority.contains(node) == nodes.contains(&node)));
    }

    /// A vote is won or lost when no missing answer can change the result, also for a pair of majorities.
    #[test]
    fn a_vote_is_decided_when_no_answer_can_change_it((votes, one, two) in votes_and_sides()) {
        let vote = |node| votes[&node];
        let joint = JointMajority { incoming: Majority::new(one.clone()), outgoing: Majority::new(two.clone()) };
        prop_assert_eq!(joint.incoming.vote(vote), vote_by_endings(&[&one], &votes));
        prop_assert_eq!(joint.outgoing.vote(vote), vote_by_endings(&[&two], &votes));
        prop_assert_eq!(joint.vote(vote), vote_by_endings(&[&one, &two], &votes));
        let has_vote = |node: &NodeId| one.contains(node) || two.contains(node);
        prop_assert!(votes.keys().all(|node| joint.contains(*node) == has_vote(node)));
    }

    /// A pair of majorities has reached the smaller value of the two. Their order does not matter.
    #[test]
    fn a_pair_has_reached_the_smaller_value_of_both(reached in reached(0..9), split: [bool; 9], shared: [bool; 9]) {
        let side = |which: bool| {
            let mine = reached.keys().zip(split.iter().zip(&shared)).filter(move |(_, (split, shared))| **split == which || **shared);
            mine.map(|(node, _)| *node).collect::<Vec<_>>()
        };
        let one = side(true);
        let two = side(false);
        let best = |voters: &[NodeId]| agreed_by_subsets(voters, |node| reached[&node]);
        let joint = |one: &[NodeId], two: &[NodeId]| {
            JointMajority { incoming: Majority::new(one.to_vec()), outgoing: Majority::new(two.to_vec()) }.reached_by_quorum(|node| reached[&node])
        };
        prop_assert_eq!(joint(&one, &two), best(&one).min(best(&two)));
        prop_assert_eq!(joint(&two, &one), joint(&one, &two));
    }
}
