//! Checks a scenario's expectations against the state of a run, and explains any that don't hold.
#![doc(hidden)]
use serde::{Deserialize, Serialize};

use super::model::Predicate;
use crate::base::collections::shared_sort::SharedSort;
use crate::base::history::{ClientId, Completion};
use crate::base::observation::View;
use crate::base::property::{About, Evidence, Property, Quoted, Sentence, Subjects};
use crate::base::text::safe_text::in_one_line;
use crate::base::text::short_text::entry_count;
use seaworthy_core::membership::Membership;
use seaworthy_core::role::Role;
use seaworthy_core::types::{LogIndex, NodeId, Term};
use std::collections::BTreeMap;
use std::fmt::Write;

/// The state of a run at a given time.
pub struct RunState<'a> {
    /// For each node in order, whether it is running, and its most recent view.
    pub nodes: Vec<(bool, &'a View)>,
    /// The terms of the entries in a node's log, from index 1 or from the end of its snapshot.
    pub log_terms: &'a dyn Fn(NodeId) -> Vec<Term>,
    /// The number of elections won so far.
    pub elections: u64,
    /// The number of operations answered so far.
    pub answered: u64,
    /// The outcome of each client's last completed operation.
    pub last_completions: &'a BTreeMap<ClientId, Completion<String>>,
    /// The property that the run has violated, if any.
    pub violated: Option<Property>,
}

/// An expectation that was not met.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Missed {
    /// What was expected, and what was found instead.
    pub text: String,
    /// Saved files store the evidence in a separate field, next to the text.
    #[doc(hidden)]
    #[serde(skip)]
    pub evidence: Box<Evidence>,
}

impl Missed {
    pub(crate) fn new(expected: impl Into<Sentence>, found: impl Into<Sentence>) -> Self {
        let expected = expected.into();
        let found = found.into();
        // The evidence holds only what was expected. What was found goes into the text.
        let missed = Self::whole(format!("expected {expected}").about(&[&expected, &found]));
        Self { text: format!("{}; {found}", missed.text), ..missed }
    }

    /// Creates a miss from a single sentence, without a separate part for what was found.
    pub(crate) fn whole(Sentence { text, subjects }: Sentence) -> Self {
        Self {
            evidence: Box::new(Evidence {
                subjects: *subjects,
                expected: Some(text.clone()),
                ..Evidence::default()
            }),
            text,
        }
    }
}

/// Checks that `predicate` holds.
///
/// # Errors
/// Returns what was expected and what was found, in the trace's notation (`n1@3`, `7@2`).
pub fn holds(predicate: &Predicate, state: &RunState<'_>) -> Result<(), String> {
    check(predicate, state).map_err(|missed| missed.text)
}

/// Like [`holds`], but the error also includes the evidence.
pub(crate) fn check(predicate: &Predicate, state: &RunState<'_>) -> Result<(), Missed> {
    match predicate {
        Predicate::LeaderExists(wanted) => leader_exists(*wanted, state),
        Predicate::Leads(node) => leads(*node, state),
        Predicate::DoesNotLead(node) => does_not_lead(*node, state),
        Predicate::VotedFor { node, candidate } => voted_for(*node, *candidate, state),
        Predicate::TermAtMost(most) => {
            let highest = state.running().max_by_key(|view| view.term);
            let is_met = highest.is_none_or(|view| view.term.0 <= *most);
            require(is_met, || format!("no running node's term above {most}"), || state.roles())
        }
        Predicate::TermAtLeast(least) => {
            let is_met = state.running().any(|view| *least <= view.term.0);
            require(is_met, || format!("a running node in term {least} or above"), || state.roles())
        }
        Predicate::ElectionsAtMost(most) => at_most(*most, "number of elections", state.elections),
        Predicate::ElectionsAtLeast(least) => at_least(*least, "number of elections", state.elections),
        Predicate::Log { node, terms } => log(*node, terms, state),
        Predicate::Converged(wanted) => converged(*wanted, state),
        Predicate::Voters(nodes) => {
            membership("voters", nodes, state, |membership| membership.voters.incoming.voters())
        }
        Predicate::Learners(nodes) => membership("learners", nodes, state, |membership| &membership.learners),
        Predicate::SnapshotAtLeast { node, entries } => snapshot(*node, *entries, state),
        Predicate::CommitAtLeast(least) => at_least(*least, "highest commit index", state.commit()),
        Predicate::CommitAtMost(most) => at_most(*most, "highest commit index", state.commit()),
        Predicate::AnsweredAtLeast(least) => at_least(*least, "number of answers", state.answered),
        Predicate::AnsweredAtMost(most) => at_most(*most, "number of answers", state.answered),
        Predicate::Answered { client, with } => answered(*client, with, state),
        // The world checks these at every step, and would already have stopped the run.
        Predicate::AnsweredWithin(_) | Predicate::LeaderlessAtMost(_) => Ok(()),
        Predicate::Marked(_) | Predicate::Delivered(_) | Predicate::InstalledSnapshot(_) => {
            Err(Missed::whole("only the world knows what has occurred in a run".into()))
        }
        Predicate::Violated(property) => {
            let found = || state.violated.map_or("nothing is".to_owned(), |found| format!("{found} is"));
            require(state.violated == Some(*property), || format!("{property} to be violated"), found)
        }
    }
}

impl RunState<'_> {
    fn running(&self) -> impl Iterator<Item = &View> {
        self.nodes.iter().filter(|(up, _)| *up).map(|(_, view)| *view)
    }

    /// The view of the node with this number, or the reason why there is none.
    fn node(&self, number: u64) -> Result<&View, String> {
        let found = self.nodes.iter().find(|(_, view)| view.node.get() == number);
        match found {
            Some((true, view)) => Ok(view),
            Some((false, view)) => Err(format!("{} is down", view.node)),
            None => Err(format!("there is no n{number}")),
        }
    }

    /// The running leader of the highest term.
    fn leader(&self) -> Option<&View> {
        self.running().filter(|view| view.role == Role::Leader).max_by_key(|view| view.term)
    }

    /// The running members of the cluster, according to the leader's configuration. Without a leader, we use the
    /// configuration of the node with the newest log.
    fn members(&self) -> impl Iterator<Item = &View> {
        let reference = self.leader().or_else(|| self.running().max_by_key(|view| view.last));
        let member =
            move |view: &&View| reference.is_some_and(|reference| reference.membership.contains(view.node));
        self.running().filter(member)
    }

    /// The highest commit index of any running node.
    fn commit(&self) -> u64 {
        self.running().map(|view| view.commit.0).max().unwrap_or(0)
    }

    /// Every node and its role: `n1@3 leader, n2@3 follower, n3 down`.
    fn roles(&self) -> Sentence {
        let mut words = String::new();
        let mut subjects = Subjects::default();
        for (position, (up, view)) in self.nodes.iter().enumerate() {
            let comma = if position > 0 { ", " } else { "" };
            let node = view.node;
            subjects.add(&[&node]);
            let written = if *up {
                subjects.add(&[&(node, view.term)]);
                write!(words, "{comma}{node}@{} {}", view.term, view.role.name())
            } else {
                write!(words, "{comma}{node} down")
            };
            written.expect("a string takes all text");
        }
        words.about(&[&subjects])
    }
}

/// The text for an expectation of `converged: false`.
const NOT_CONVERGED: &str = "replicas that have not converged";

fn leader_exists(wanted: bool, state: &RunState<'_>) -> Result<(), Missed> {
    let newest = state.running().map(|view| view.term).max();
    let found = state.running().any(|view| view.role == Role::Leader && Some(view.term) == newest);
    let expected = if wanted { "a leader of the newest term" } else { "no leader of the newest term" };
    require(found == wanted, || expected.to_owned(), || state.roles())
}

fn leads(node: u64, state: &RunState<'_>) -> Result<(), Missed> {
    let expected = || format!("n{node} to lead").about(&[&NodeId::try_new(node)]);
    let view = state.node(node).map_err(|why| Missed::new(expected(), why))?;
    require(view.role == Role::Leader, expected, || state.roles())
}

fn does_not_lead(node: u64, state: &RunState<'_>) -> Result<(), Missed> {
    let expected = || format!("n{node} not to lead").about(&[&NodeId::try_new(node)]);
    // A node that is down is not a leader.
    let Ok(view) = state.node(node) else { return Ok(()) };
    require(view.role != Role::Leader, expected, || state.roles())
}

fn voted_for(node: u64, candidate: u64, state: &RunState<'_>) -> Result<(), Missed> {
    let expected = || {
        format!("n{node} to have voted for n{candidate}")
            .about(&[&NodeId::try_new(node), &NodeId::try_new(candidate)])
    };
    let view = state.node(node).map_err(|why| Missed::new(expected(), why))?;
    require(view.vote.is_some_and(|vote| vote.get() == candidate), expected, || {
        let vote = view.vote.map_or("has not voted".to_owned(), |vote| format!("voted for {vote}"));
        format!("n{node}@{} {vote}", view.term).about(&[&(view.node, view.term), &view.vote])
    })
}

fn log(node: u64, terms: &[u64], state: &RunState<'_>) -> Result<(), Missed> {
    let found = NodeId::try_new(node).map(|node| (state.log_terms)(node)).unwrap_or_default();
    let is_met = found.iter().map(|term| term.0).eq(terms.iter().copied());
    require(
        is_met,
        || format!("n{node}'s log of terms {terms:?}").about(&[&NodeId::try_new(node)]),
        || format!("it is {found:?}"),
    )
}

fn converged(wanted: bool, state: &RunState<'_>) -> Result<(), Missed> {
    let members: Vec<&View> = state.members().collect();
    let Some(first) = members.first() else {
        // A cluster without running members counts as converged.
        return require(wanted, || NOT_CONVERGED.to_owned(), || "no member runs".to_owned());
    };
    // If two logs end in the same entry, they are identical (Raft §5.3).
    let is_caught_up = |view: &&View| {
        view.applied == view.last.index && (view.last, view.state_hash) == (first.last, first.state_hash)
    };
    let expected = if wanted { "equal logs, all applied" } else { NOT_CONVERGED };
    require(members.iter().all(is_caught_up) == wanted, || expected.to_owned(), || progress_of(&members))
}

/// Says how far each member's log reaches, and how much of it is applied.
fn progress_of(members: &[&View]) -> Sentence {
    let describe = |view: &&View| match (view.term, view.last.term) {
        // A system without terms shows no log.
        (Term::ZERO, Term::ZERO) => format!("{} has applied {}", view.node, entry_count(view.applied.0)),
        _ => format!("{} ends at {}, applied {}", view.node, view.last, view.applied),
    };
    let mut subjects = Subjects::default();
    for view in members {
        subjects.add(&[&view.node]);
        if view.last.term != Term::ZERO {
            subjects.add(&[&view.last]);
        }
    }
    members.iter().map(describe).collect::<Vec<_>>().join(", ").about(&[&subjects])
}

/// Checks that `select` returns exactly the `wanted` nodes from the leader's configuration, which must be committed and
/// not joint.
fn membership(
    what: &str,
    wanted: &[u64],
    state: &RunState<'_>,
    select: impl Fn(&Membership) -> &[NodeId],
) -> Result<(), Missed> {
    let expected = || format!("the {what} to be {wanted:?}");
    let Some(view) = state.leader() else { return Err(Missed::new(expected(), state.roles())) };
    let mut wanted = wanted.to_vec();
    wanted.sort_shared();
    let found: Vec<u64> = select(&view.membership).iter().map(|node| node.get()).collect();
    let settled = view.membership_index <= view.commit && !view.membership.is_joint();
    require(settled && found == wanted, expected, || {
        format!("they are {found:?}{}", if settled { "" } else { ", in a change that is not complete" })
    })
}

fn snapshot(node: u64, entries: u64, state: &RunState<'_>) -> Result<(), Missed> {
    let expected = || {
        format!("n{node}'s snapshot to reach index {entries}")
            .about(&[&NodeId::try_new(node), &LogIndex(entries)])
    };
    let view = state.node(node).map_err(|why| Missed::new(expected(), why))?;
    let found = view.snapshot.map_or(0, |last| last.index.0);
    require(entries <= found, expected, || format!("it reaches {found}"))
}

fn answered(client: u32, with: &str, state: &RunState<'_>) -> Result<(), Missed> {
    let expected = || format!("client {client} to be answered {}", in_one_line(with)).about(&[&Quoted(with)]);
    let found = match state.last_completions.get(&ClientId(client)) {
        Some(Completion::Ok(answer)) => answer.clone(),
        Some(Completion::Unknown) => "(unknown)".to_owned(),
        Some(Completion::Failed) => "(failed)".to_owned(),
        None => {
            return Err(Missed::new(expected(), format!("no operation of client {client} has ended")));
        }
    };
    require(found == with, expected, || format!("it was {}", in_one_line(&found)).about(&[&Quoted(&found)]))
}

fn at_least(least: u64, what: &str, found: u64) -> Result<(), Missed> {
    require(least <= found, || format!("the {what} to be at least {least}"), || format!("it is {found}"))
}

fn at_most(most: u64, what: &str, found: u64) -> Result<(), Missed> {
    require(found <= most, || format!("the {what} to be at most {most}"), || format!("it is {found}"))
}

/// Unless `is_met`, returns an error that says what was expected and what was found.
fn require<E: Into<Sentence>, F: Into<Sentence>>(
    is_met: bool,
    expected: impl FnOnce() -> E,
    found: impl FnOnce() -> F,
) -> Result<(), Missed> {
    if is_met { Ok(()) } else { Err(Missed::new(expected(), found())) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_core::config::Usage;
    use seaworthy_core::membership::Membership;
    use seaworthy_core::types::EntryId;

    /// A node in `term` that has applied all of its log.
    fn view(node: u64, role: Role, term: u64, last: EntryId) -> View {
        View {
            is_intermediate: false,
            node: NodeId::new(node),
            role,
            term: Term(term),
            vote: None,
            leader: None,
            commit: last.index,
            applied: last.index,
            last,
            snapshot: Some(EntryId::ZERO),
            state_hash: 0,
            followers: Vec::new(),
            membership: membership().into(),
            membership_index: LogIndex(2),
            lease_until: None,
            usage: Usage::default().into(),
        }
    }

    /// The voters n1, n2 and n3, and the learner n4.
    fn membership() -> Membership {
        let learners = vec![NodeId::new(4)];
        Membership { learners, ..Membership::new((1..=3).map(NodeId::new)) }
    }

    /// n1 is the leader of term 3. n2 follows it, has voted for it and has a snapshot of 3 entries. n3 was the leader
    /// of term 2 and is down.
    fn views() -> [(bool, View); 3] {
        let last = EntryId::new(3, 4);
        let mut second = view(2, Role::Follower, 3, last);
        second.vote = Some(NodeId::new(1));
        second.snapshot = Some(EntryId::new(1, 3));
        let third = view(3, Role::Leader, 2, EntryId::new(2, 9));
        [(true, view(1, Role::Leader, 3, last)), (true, second), (false, third)]
    }

    fn judge(predicate: &Predicate, views: &[(bool, View)], logs: &[&[u64]]) -> Result<(), String> {
        let log_terms =
            |node: NodeId| logs[node.get() as usize - 1].iter().copied().map(Term).collect::<Vec<_>>();
        let last_completions = BTreeMap::from([
            (ClientId(1), Completion::Ok("\"v\"".to_owned())),
            (ClientId(2), Completion::Unknown),
            (ClientId(3), Completion::Failed),
        ]);
        let state = RunState {
            nodes: views.iter().map(|(up, view)| (*up, view)).collect(),
            log_terms: &log_terms,
            elections: 2,
            answered: 7,
            last_completions: &last_completions,
            violated: Some(Property::LogMatching),
        };
        holds(predicate, &state)
    }

    const LOGS: [&[u64]; 3] = [&[1, 1, 3, 3], &[1, 1, 3, 3], &[1, 1, 2, 2, 2, 2, 2, 2, 2]];

    #[test]
    fn a_missed_expectation_is_explained_in_the_notation() {
        let right = r#"
            {"leader_exists": true} {"leads": 1} {"does_not_lead": 2} {"does_not_lead": 3}
            {"voted_for": {"node": 2, "candidate": 1}} {"term_at_most": 3} {"term_at_least": 3}
            {"elections_at_most": 2} {"elections_at_least": 2} {"log": {"node": 1, "terms": [1, 1, 3, 3]}}
            {"converged": true} {"commit_at_least": 4} {"commit_at_most": 4} {"answered_at_least": 7}
            {"answered_at_most": 7} {"answered": {"client": 1, "with": "\"v\""}}
            {"answered": {"client": 2, "with": "(unknown)"}} {"answered": {"client": 3, "with": "(failed)"}}
            {"violated": "log_matching"} {"voters": [3, 1, 2]} {"learners": [4]}
            {"snapshot_at_least": {"node": 2, "entries": 3}} {"snapshot_at_least": {"node": 1, "entries": 0}}
        "#;
        let wrong = r#"
            {"leader_exists": false} {"leads": 2} {"leads": 3} {"leads": 9} {"does_not_lead": 1}
            {"voted_for": {"node": 2, "candidate": 3}} {"voted_for": {"node": 1, "candidate": 3}}
            {"voted_for": {"node": 3, "candidate": 3}} {"term_at_most": 2} {"term_at_least": 4}
            {"elections_at_most": 1} {"elections_at_least": 3} {"log": {"node": 1, "terms": [1, 1, 2]}}
            {"converged": false} {"commit_at_least": 5} {"commit_at_most": 3} {"answered_at_least": 8}
            {"answered_at_most": 6} {"answered": {"client": 1, "with": "OK"}}
            {"answered": {"client": 4, "with": "OK"}} {"violated": "durability"}
            {"voters": [1, 2]} {"voters": [1, 2, 3, 4]} {"learners": []} {"learners": [3]}
            {"snapshot_at_least": {"node": 2, "entries": 4}} {"snapshot_at_least": {"node": 3, "entries": 1}}
        "#;
        let read = |text| serde_json::Deserializer::from_str(text).into_iter::<Predicate>();
        for predicate in read(right) {
            let predicate = predicate.unwrap();
            assert_eq!(judge(&predicate, &views(), &LOGS), Ok(()), "{predicate:?}");
        }
        let mut words = String::new();
        for predicate in read(wrong) {
            let why = judge(&predicate.unwrap(), &views(), &LOGS).unwrap_err();
            writeln!(words, "{why}").unwrap();
        }
        insta::assert_snapshot!(words);
    }

    #[test]
    fn a_leader_does_not_count_if_a_running_node_is_in_a_newer_term() {
        let mut views = views();
        views[1].1.term = Term(4);
        assert!(judge(&Predicate::LeaderExists(true), &views, &LOGS).is_err());
        views[1].0 = false;
        assert_eq!(judge(&Predicate::LeaderExists(true), &views, &LOGS), Ok(()));
    }

    /// An uncommitted change may still be undone, and a joint configuration is only the first half of a change.
    #[test]
    fn a_configuration_counts_once_it_is_committed_and_not_joint() {
        let voters = |views: &[(bool, View)]| judge(&Predicate::Voters(vec![1, 2, 3]), views, &LOGS);
        assert_eq!(voters(&views()), Ok(()));
        let mut uncommitted = views();
        uncommitted[0].1.membership_index = LogIndex(5);
        let incomplete =
            Err("expected the voters to be [1, 2, 3]; they are [1, 2, 3], in a change that is not complete");
        assert_eq!(voters(&uncommitted), incomplete.map_err(str::to_owned));
        let mut joint = views();
        joint[0].1.membership = membership().enter_joint(&[], true).unwrap().into();
        assert_eq!(voters(&joint), incomplete.map_err(str::to_owned));
        let mut leaderless = views();
        leaderless[0].0 = false;
        assert!(voters(&leaderless).is_err(), "without a leader the voters are unknown");
    }

    /// Nodes that are no members, or are down, may lack entries.
    #[test]
    fn only_running_members_must_have_converged() {
        let mut views = views().to_vec();
        views.push((true, view(5, Role::Follower, 1, EntryId::ZERO)));
        assert_eq!(judge(&Predicate::Converged(true), &views, &LOGS), Ok(()));
        views.push((true, view(4, Role::Follower, 3, EntryId::ZERO)));
        assert!(judge(&Predicate::Converged(true), &views, &LOGS).is_err(), "a learner is a member");
    }

    #[test]
    fn replicas_have_converged_if_last_entries_and_states_are_equal_and_all_is_applied() {
        let converged = |views: &[(bool, View)]| {
            let converged = judge(&Predicate::Converged(true), views, &LOGS).is_ok();
            assert_ne!(judge(&Predicate::Converged(false), views, &LOGS).is_ok(), converged);
            converged
        };
        assert!(converged(&views()));
        // The logs are only compared by their last entries. The hash also covers what was compacted.
        let mut other = views();
        other[1].1.state_hash = 7;
        assert!(!converged(&other));
        let mut behind = views();
        behind[1].1.applied = LogIndex(3);
        assert!(!converged(&behind));
        let mut shorter = views();
        (shorter[1].1.last, shorter[1].1.applied) = (EntryId::new(3, 3), LogIndex(3));
        assert!(!converged(&shorter));
    }
}
