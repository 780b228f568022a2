//! The quorum arithmetic, compared with the data-driven tests of etcd's raft.

use seaworthy_core::quorum::{JointMajority, Majority, VoteResult};
use seaworthy_core::types::NodeId;
use std::collections::BTreeMap;

/// A case whose single line is parsed into a command and its arguments.
struct Case {
    place: String,
    command: String,
    arguments: BTreeMap<String, Vec<String>>,
}

/// `cfg=(1, 2) cfgj=zero`: lists in parentheses or single words.
fn parse_arguments(place: &str, mut text: &str) -> BTreeMap<String, Vec<String>> {
    let mut arguments = BTreeMap::new();
    while !text.trim().is_empty() {
        let (name, rest) = text.split_once('=').unwrap_or_else(|| panic!("{place}: name=value, not {text}"));
        let (value, rest) = match rest.strip_prefix('(') {
            Some(rest) => rest.split_once(')').unwrap_or_else(|| panic!("{place}: no ) in {rest}")),
            None => rest.split_once(' ').unwrap_or((rest, "")),
        };
        let list = value.split(',').map(|word| word.trim().to_string()).filter(|word| !word.is_empty());
        arguments.insert(name.trim().to_string(), list.collect());
        text = rest;
    }
    arguments
}

impl Case {
    fn of(case: &crate::etcd_test_data::Case) -> Self {
        let place = case.place.clone();
        let [line] = &case.input[..] else { panic!("{place}: dashes follow a command") };
        let (command, arguments) = line.split_once(' ').unwrap_or((line, ""));
        Self { arguments: parse_arguments(&place, arguments), place, command: command.into() }
    }

    fn list(&self, name: &str) -> &[String] {
        self.arguments.get(name).map_or(&[], Vec::as_slice)
    }

    /// The nodes of one configuration; `zero` has none.
    fn nodes(&self, name: &str) -> Vec<NodeId> {
        let node =
            |word: &String| NodeId::new(word.parse().unwrap_or_else(|_| panic!("{}: {word}", self.place)));
        self.list(name).iter().filter(|word| *word != "zero").map(node).collect()
    }

    fn joint(&self) -> JointMajority {
        JointMajority {
            incoming: Majority::new(self.nodes("cfg")),
            outgoing: Majority::new(self.nodes("cfgj")),
        }
    }

    /// The value of each voter, in the order in which the two configurations first name them; `None` for `_`.
    fn known<T>(&self, name: &str, parse: impl Fn(&str) -> T) -> BTreeMap<NodeId, Option<T>> {
        let mut voters: Vec<NodeId> = vec![];
        for node in self.nodes("cfg").into_iter().chain(self.nodes("cfgj")) {
            if !voters.contains(&node) {
                voters.push(node);
            }
        }
        let words = self.list(name);
        assert_eq!(words.len(), voters.len(), "{}: one word for each voter", self.place);
        let known = words.iter().map(|word| (word != "_").then(|| parse(word)));
        voters.into_iter().zip(known).collect()
    }

    fn run(&self) -> String {
        match &*self.command {
            "committed" => self.committed(),
            "vote" => self.vote(),
            other => panic!("{}: no such command: {other}", self.place),
        }
    }

    fn committed(&self) -> String {
        let known =
            self.known("idx", |word| word.parse().unwrap_or_else(|_| panic!("{}: {word}", self.place)));
        let reached = |node| known[&node].unwrap_or(0);
        let agreed = agree(
            &self.joint(),
            |majority| majority.reached_by_quorum(reached),
            |joint| joint.reached_by_quorum(reached),
        );
        let agreed = if agreed == u64::MAX { "∞".to_string() } else { agreed.to_string() };
        picture(&known) + &agreed
    }

    fn vote(&self) -> String {
        let votes = self.known("votes", |word| match word {
            "y" => true,
            "n" => false,
            other => panic!("{}: {other} is no vote", self.place),
        });
        let vote = |node| votes[&node];
        let result = agree(&self.joint(), |majority| majority.vote(vote), |joint| joint.vote(vote));
        match result {
            VoteResult::Won => "VoteWon",
            VoteResult::Pending => "VotePending",
            VoteResult::Lost => "VoteLost",
        }
        .to_string()
    }
}

/// The result of `joint` for a pair of majorities. Checks that their order does not matter, and, if the second is
/// empty, that the first alone and the first joint with itself have the same result.
fn agree<T: PartialEq + core::fmt::Debug>(
    both: &JointMajority,
    majority: impl Fn(&Majority) -> T,
    joint: impl Fn(&JointMajority) -> T,
) -> T {
    let result = joint(both);
    let swapped = JointMajority { incoming: both.outgoing.clone(), outgoing: both.incoming.clone() };
    assert_eq!(joint(&swapped), result, "the order of the halves does not matter");
    if both.outgoing.voters().is_empty() {
        assert_eq!(majority(&both.incoming), result, "an empty half has no effect");
        let twice = JointMajority { incoming: both.incoming.clone(), outgoing: both.incoming.clone() };
        assert_eq!(joint(&twice), result, "a half joint with itself has the same result");
    }
    result
}

/// etcd's picture of a case: a line for each voter, with a bar as long as the number of voters that are behind it.
/// Comparing it, too, shows that each voter has the same value as in etcd.
fn picture(known: &BTreeMap<NodeId, Option<u64>>) -> String {
    let count = known.len();
    if count == 0 {
        return "<empty majority quorum>".to_string();
    }
    let mut picture = format!("{}    idx\n", " ".repeat(count));
    for (node, index) in known {
        let behind = known.values().filter(|other| other.unwrap_or(0) < index.unwrap_or(0)).count();
        let bar = if index.is_some() { "x".repeat(behind) + ">" } else { "?".to_string() };
        picture +=
            &format!("{bar:<width$} {:>5}    (id={})\n", index.unwrap_or(0), node.get(), width = count + 1);
    }
    picture
}

/// All cases have identical output.
#[test]
#[ignore = "needs test data from other projects"]
fn quorums_agree_with_the_public_data_of_etcd() {
    let files = ["majority_commit.txt", "joint_commit.txt", "majority_vote.txt", "joint_vote.txt"];
    let files = crate::etcd_test_data::cases("quorum", &files);
    for case in files.iter().flatten() {
        assert_eq!(Case::of(case).run(), case.expected, "{}", case.place);
    }
    let count: usize = files.iter().map(Vec::len).sum();
    assert!(files.is_empty() || 125 <= count, "only {count} cases");
    println!("{count} cases agree");
}
