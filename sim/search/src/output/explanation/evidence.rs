//! Chooses the steps that explain a violation. For each property, it ranks the steps that show the violation itself
//! (`Fact`), the steps that led to them (`Cause`), and useful background (`Context`).
//!
//! A call such as `self.last(Cause, 2, predicate)` gives that rank to the last two steps that match the predicate.
//!
//! Steps are recognized by what they do to the state of a node wherever that is possible, since not every system says
//! what its messages mean.

use super::selection::Rank::{self, Cause, Context, Fact};
use super::selection::{Repetitions, Selection};
use super::steps::{Effect, Input, Served, Step, Steps, match_index};
use seaworthy_core::role::Role;
use seaworthy_core::types::{LogIndex, NodeId, Term};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::history::{ClientId, OperationId};
use seaworthy_engine::base::observation::{Promise, RequestKind, View};
use seaworthy_engine::base::property::{Property, Subjects};
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Write;
use seaworthy_engine::interface::replica::MessageKind;
use std::collections::BTreeMap;

/// How many of the entries, terms or operations that a violation names are followed through the run.
const SUBJECTS_MAX: usize = 3;

/// How many of the nodes that a violation names have their entries and snapshots shown.
const NAMED_NODES_MAX: usize = 2;

/// How many of the steps that repeat during a stall are selected, and how many of those have their message quoted.
const REPEATING_STEPS_MAX: usize = 12;
const QUOTED_MAX: usize = 2;

/// Ranks the steps of a run that failed.
pub(super) fn select<'a>(report: &RunReport, run: &'a Steps<'a>, subjects: &'a Subjects) -> Selection<'a> {
    let mut selection = Selection::new(run, subjects);
    match report.violated() {
        // These violations name the nodes that work, not the one that is stuck.
        Some(Property::Availability | Property::ELECTION_PROGRESS) => selection.lack_of_progress(None),
        Some(Property::NODE_AVAILABILITY | Property::CATCH_UP) => {
            selection.lack_of_progress(subjects.nodes.first().copied());
        }
        Some(Property::REQUESTS_ANSWERED) => {
            if let Some(found) = &report.violation
                && let Some(request) = report.evidence().request
            {
                selection.neglected_request(found.node, request);
            }
        }
        Some(Property::FACTS_AGREE) => selection.disagreement(),
        None | Some(Property::Liveness) => {
            // If many nodes are named, none of them is singled out as the stuck one.
            let stuck = if subjects.nodes.len() <= 2 { subjects.nodes.first().copied() } else { None };
            selection.lack_of_progress(stuck);
            if let Some(operation) = subjects.operations.first() {
                selection.unanswered(*operation);
            }
        }
        Some(property) => {
            let is_violating = |last: &usize| {
                run.steps[*last].at == run.end && !matches!(run.steps[*last].input, Input::Text)
            };
            selection.violating = run.steps.len().checked_sub(1).filter(is_violating);
            selection.add(Fact, selection.violating);
            selection.quoted.extend(selection.violating);
            selection.operations();
            selection.request();
            if let Some(request) = report.evidence().request {
                selection.unconfirmed_read(request);
            }
            let node = subjects.nodes.first().copied().or(run.steps.last().and_then(|step| step.node));
            if let Some(node) = node {
                selection.violation_at(node, property);
            }
        }
    }
    if run.has_system_text {
        selection.add_own_evidence();
    }
    selection.add_causal_past();
    selection
}

impl Selection<'_> {
    /// Selects the arrivals of a client's request, or only the arrival at time `at`, and the elections before them.
    fn neglected_request(&mut self, node: Option<NodeId>, (client, at): (ClientId, Option<Time>)) {
        let is_named = |step: &Step| {
            let Input::Request(Some((caller, _))) = step.input else { return false };
            step.node == node && caller.client == client && at.is_none_or(|at| at == step.at)
        };
        for arrival in self.last_in(0..self.run.steps.len(), Fact, 3, is_named) {
            self.last_in(0..arrival, Cause, 2, |step| step.becomes(Role::Leader).is_some());
        }
    }

    /// Selects the arrival of a read that the violating step answers too early, and what the node heard before and
    /// after it.
    fn unconfirmed_read(&mut self, (client, at): (ClientId, Option<Time>)) {
        let Some(replied) = self.violating else { return };
        let node = self.run.steps[replied].node;
        let is_arrival = |step: &Step| {
            let Input::Request(Some((caller, _))) = step.input else { return false };
            step.node == node && caller.client == client && at == Some(step.at)
        };
        let Some(arrived) = self.last_in(0..=replied, Fact, 1, is_arrival).pop() else { return };
        self.shows_rounds = arrived < replied;
        self.add_causes(replied, &[Cause, Cause, Context, Context]);
        let is_message = |step: &Step| step.node == node && step.received().is_some();
        self.last_in(arrived..replied, Cause, 3, is_message);
        self.last_in(0..arrived, Context, 2, is_message);
        self.last_in(0..replied, Cause, 1, |step| step.becomes(Role::Leader).is_some());
    }

    /// Selects the steps that matter for a violation of `property` at `node`.
    fn violation_at(&mut self, node: NodeId, property: Property) {
        let final_view = self.run.nodes.get(&node).and_then(|node| node.view);
        let term = match self.subjects.terms.iter().find(|(named_node, _)| *named_node == node) {
            Some(&(_, named_term)) => named_term,
            None => final_view.map_or(Term::ZERO, |view| view.term),
        };
        match property {
            Property::CONVERGENCE => self.missed_exchanges(node),
            Property::VoteOnce => self.votes(node, term),
            Property::ElectionSafety | Property::LeaderQuorum => self.election(term, Fact),
            Property::LeaderCompleteness => {
                self.entries(Fact);
                let latest = self.subjects.terms.iter().map(|(_, term)| *term).max();
                self.election(latest.unwrap_or(term), Cause);
            }
            Property::CommitJustified | Property::MatchSoundness => {
                self.entries(Cause);
                self.acknowledgements(node);
                self.first(Cause, |step| step.becomes(Role::Leader) == Some(term));
                self.configurations(node, Context, 1);
            }
            Property::LeaderAppendOnly
            | Property::LogMatching
            | Property::StateMachineSafety
            | Property::Durability => self.entries(Fact),
            Property::Monotonicity | Property::Order => self.earlier_values(node),
            Property::PersistBeforeSend => self.disk(node),
            Property::CrashConsistency => {
                self.last(Fact, 1, |step| step.is_at(node) && matches!(step.input, Input::Sync));
                self.last(Cause, 3, |step| step.is_at(node) && step.is_disturbance());
                self.disk(node);
                self.snapshots(node);
            }
            Property::MembershipSafety => {
                self.configurations(node, Fact, 1);
                self.configurations(node, Cause, 3);
                self.last(Cause, 1, |step| step.is_at(node) && step.changes(|view| view.commit));
                self.last(Context, 1, |step| step.is_at(node) && step.becomes(Role::Leader) == Some(term));
            }
            Property::ReplicasAgree
            | Property::SnapshotMatchesLog
            | Property::ExactlyOnce
            | Property::SessionLifetime => {
                self.applications();
                for &named in self.subjects.nodes.iter().take(NAMED_NODES_MAX) {
                    self.snapshots(named);
                }
                if property == Property::SnapshotMatchesLog {
                    self.configurations(node, Context, 2);
                }
            }
            Property::LeaseExclusivity => self.lease(),
            Property::LeaderStability | Property::LostDisks => {
                if let Some(&peer) = self.subjects.nodes.get(1) {
                    self.exchange(node, peer);
                }
                self.last(Cause, 4, |step| step.changes(|view| (view.role, view.term)));
                self.last(Cause, 4, |step| step.is_at(node) && step.received().is_some());
                if property == Property::LeaderStability {
                    self.missed_heartbeats(node);
                }
            }
            _ => {
                self.entries(Context);
                self.last(Context, 4, |step| step.is_at(node));
                self.last(Context, 1, |step| step.is_at(node) && step.changes(|view| view.role));
                self.last(Context, 2, |step| step.is_at(node) && step.is_disturbance());
            }
        }
        self.last(Context, 2, |step| step.is_at(node) && step.changes_state());
    }

    /// Selects a node's votes in a term, and everything that may have made it forget one.
    fn votes(&mut self, node: NodeId, term: Term) {
        let vote_in_term = |view: &View| if view.term == term { view.vote } else { None };
        let grants =
            |step: &Step| step.sends(|message| message.promise == Promise::Vote && message.term == term);
        let votes = |step: &Step| step.is_at(node) && (step.changes(vote_in_term) || grants(step));
        let first = self.first(Fact, votes).unwrap_or(0);
        self.last(Fact, 2, votes);
        self.last_in(first..self.run.steps.len(), Cause, 4, |step| {
            step.is_at(node) && (step.is_disturbance() || step.changes(|view| view.role))
        });
    }

    /// Selects the elections of a term's leaders, each with its campaign and the replies that it got.
    fn election(&mut self, term: Term, rank: Rank) {
        let steps = &self.run.steps;
        for elected in self.last_in(0..steps.len(), rank, 2, |step| step.becomes(Role::Leader) == Some(term))
        {
            let Some(leader) = steps[elected].node else { continue };
            let campaigns = |step: &Step| step.is_at(leader) && step.changes(|view| view.term == term);
            let began = self.last_in(0..=elected, Cause, 1, campaigns).pop().unwrap_or(0);
            let is_reply = |step: &Step| {
                let kind = step.received().map(|message| message.kind);
                step.is_at(leader) && matches!(kind, Some(MessageKind::VoteReply | MessageKind::Other(_)))
            };
            for reply in self.last_in(began..=elected, Cause, 4, is_reply) {
                self.add_causes(reply, &[Cause]);
            }
            self.add_causes(began, &[Context, Context]);
            self.configurations(leader, Context, 1);
        }
    }

    /// Selects the steps that created and committed the named entries, and those in which the entries entered or left
    /// the named nodes' logs.
    fn entries(&mut self, rank: Rank) {
        for entry in self.subjects.entries.iter().take(SUBJECTS_MAX) {
            self.first(Cause, |step| step.appends(|id| id == entry));
            self.last(Cause, 2, |step| step.removes(|id| id == entry));
            self.last(Context, 3, |step| step.appends(|id| id == entry));
        }
        for &index in self.subjects.indexes.iter().take(SUBJECTS_MAX) {
            self.first(rank, |step| step.commits(index));
            for &node in self.subjects.nodes.iter().take(NAMED_NODES_MAX) {
                self.last(Cause, 2, |step| step.is_at(node) && step.appends(|id| id.index == index));
            }
        }
    }

    /// Selects the replies that made a leader believe that its followers have the first named entry.
    fn acknowledgements(&mut self, leader: NodeId) {
        let index = self.subjects.indexes.first().copied().unwrap_or(LogIndex::ZERO);
        for &peer in self.run.nodes.keys() {
            let acknowledges = |step: &Step| {
                let peer_has_entry = |view: &View| index <= match_index(view, peer);
                step.is_at(leader) && step.changes(peer_has_entry) && step.after.is_some_and(peer_has_entry)
            };
            for reply in self.last(Cause, 1, acknowledges) {
                self.add_causes(reply, &[Context]);
            }
        }
    }

    /// Selects the steps that had set the values which the violating step changes.
    fn earlier_values(&mut self, node: NodeId) {
        let Some(violating) = self.violating.map(|step| &self.run.steps[step]) else { return };
        let peer = self.subjects.nodes.get(1).copied().unwrap_or(node);
        let next_index = |view: &View| {
            view.followers.iter().find(|follower| follower.node == peer).map_or(0, |follower| follower.next.0)
        };
        let values: [&dyn Fn(&View) -> u64; 6] = [
            &|view| view.term.0,
            &|view| view.vote.map_or(0, NodeId::get),
            &|view| view.commit.0,
            &|view| view.applied.0,
            &|view| view.last.index.0,
            &|view| match_index(view, peer).0,
        ];
        // If the state after the violating step is unknown, any of the values may have changed.
        let knows_state_after = violating.after.is_some();
        for value in values {
            if knows_state_after && !violating.changes(value) {
                continue;
            }
            let falls = knows_state_after && violating.after.map(value) < violating.before.map(value);
            self.last(if falls { Fact } else { Cause }, 1, |step| step.is_at(node) && step.changes(value));
        }
        self.last(Cause, 1, |step| step.is_at(node) && step.changes(next_index));
        self.exchange(node, peer);
        self.entries(Context);
    }

    /// Shows why a follower left its leader: the last message that it received from the leader, and the heartbeats sent
    /// before and after that. The cause is often a heartbeat that never arrived.
    fn missed_heartbeats(&mut self, leader: NodeId) {
        let steps = &self.run.steps;
        let is_elected = |step: &Step| step.is_at(leader) && step.becomes(Role::Leader).is_some();
        let elected = steps.iter().rposition(is_elected).unwrap_or(0);
        let gives_up = |step: &Step| {
            matches!(step.input, Input::Timeout)
                && step.before.is_some_and(|view| view.role == Role::Follower)
                && step.changes(|view| view.role)
        };
        let Some(left) = self.last_in(elected..steps.len(), Cause, 1, gives_up).pop() else { return };
        let is_contact = |step: &Step| {
            step.node == steps[left].node && step.received().is_some_and(|message| message.from == leader)
        };
        let heard = self.last_in(elected..left, Cause, 1, is_contact).pop().unwrap_or(elected);
        let is_heartbeat =
            |step: &Step| step.is_at(leader) && matches!(step.input, Input::Timeout) && step.sends(|_| true);
        self.last_in(elected..heard, Cause, 1, is_heartbeat);
        self.last_in(heard..left, Cause, 2, is_heartbeat);
    }

    /// Selects the last messages between two nodes.
    fn exchange(&mut self, node: NodeId, peer: NodeId) {
        let is_from_peer =
            |step: &Step| step.is_at(node) && step.received().is_some_and(|message| message.from == peer);
        for reply in self.last(Cause, 2, is_from_peer) {
            self.add_causes(reply, &[Context]);
        }
    }

    /// Selects a node's last writes and syncs.
    fn disk(&mut self, node: NodeId) {
        self.last(Cause, 3, |step| step.is_at(node) && step.writes(|_| true));
        self.last(Cause, 2, |step| step.is_at(node) && matches!(step.input, Input::Sync | Input::Boot));
    }

    /// Selects the last changes to a node's configuration.
    fn configurations(&mut self, node: NodeId, rank: Rank, count: usize) {
        let is_change =
            |write: &Write| matches!(write, Write::Entries { memberships, .. } if !memberships.is_empty());
        self.last(rank, count, |step| {
            step.is_at(node) && (step.writes(is_change) || step.changes(|view| view.membership.clone()))
        });
    }

    /// Selects a node's last snapshot, the chunks in which it received one, and its last restart.
    fn snapshots(&mut self, node: NodeId) {
        let is_snapshot = |write: &Write| matches!(write, Write::Snapshot(_));
        self.last(Cause, 1, |step| step.is_at(node) && step.writes(is_snapshot));
        self.last(Context, 1, |step| {
            step.is_at(node) && matches!(step.input, Input::Boot) && step.is_disturbance()
        });
        self.last(Context, 4, |step| {
            step.is_at(node)
                && step.received().is_some_and(|message| message.kind == MessageKind::InstallSnapshot)
        });
    }

    /// Selects the step that first applied each named entry.
    fn applications(&mut self) {
        self.shows_requests = true;
        for index in self.subjects.indexes.iter().take(SUBJECTS_MAX) {
            let applies =
                |effect: &Effect| matches!(effect, Effect::Applied { id, .. } if id.index == *index);
            self.first(Fact, |step| step.effects.iter().any(applies));
        }
    }

    /// Selects the arrivals of the named request, and the last uses of its session.
    fn request(&mut self) {
        let Some((named_session, named_sequence)) = self.subjects.request else { return };
        self.last(Cause, 3, |step| {
            matches!(step.input, Input::Request(Some((_, RequestKind::Write { session, sequence })))
                if session.0 == named_session && sequence == named_sequence && step.changes_state())
        });
        let node = self.subjects.nodes.first().copied();
        let uses_session = |effect: &Effect| match effect {
            Effect::Applied { request: Some((session, _)), .. } => session.0 == named_session,
            _ => false,
        };
        self.last(Cause, 2, |step| step.node == node && step.effects.iter().any(uses_session));
    }

    /// Selects the replies that gave the older leader its lease, and the election of the newer leader.
    fn lease(&mut self) {
        self.shows_leases = true;
        let terms = || self.subjects.terms.iter().copied();
        let Some((holder, old)) = terms().min_by_key(|(_, term)| *term) else { return };
        let Some((_, new)) = terms().max_by_key(|(_, term)| *term) else { return };
        let extends = |step: &Step| step.is_at(holder) && step.changes(|view| view.lease_until);
        for extended in self.last_in(0..self.run.steps.len(), Fact, 1, extends) {
            self.add_causes(extended, &[Cause, Cause]);
            self.last_in(extended..self.run.steps.len(), Cause, 3, |step| {
                step.is_disturbance() && step.node.is_some()
            });
        }
        self.last(Context, 2, extends);
        self.last(Cause, 1, |step| step.sends(|message| message.kind == MessageKind::TimeoutNow));
        if old < new {
            self.election(new, Fact);
        }
    }

    /// Selects the operations that contradict each other, and the steps that answered them.
    fn operations(&mut self) {
        for (position, operation) in self.subjects.operations.iter().take(SUBJECTS_MAX).enumerate() {
            let Some(steps) = self.run.operations.get(operation) else { continue };
            // The first operation has the wrong answer, and the second is the one that it contradicts.
            let is_wrong = position == 0;
            let is_in_conflict = position <= 1;
            self.add(if is_in_conflict { Fact } else { Cause }, steps.ended);
            self.add(Cause, [steps.began]);
            match steps.served {
                Some(Served { arrived, replied }) if is_wrong => {
                    self.wrong_answer(*operation, arrived, replied)
                }
                Some(Served { replied, .. }) => {
                    self.add(if is_in_conflict { Cause } else { Context }, [replied])
                }
                None => {}
            }
        }
    }

    /// Shows what a node knew when it answered, what it had heard since the request, and who was leader at the time.
    fn wrong_answer(&mut self, operation: OperationId, arrived: usize, replied: usize) {
        let run = self.run;
        let Some(node) = run.steps[replied].node else { return };
        self.shows_rounds = arrived < replied
            && matches!(run.steps[arrived].input, Input::Request(Some((_, RequestKind::Read(_)))));
        self.add(Fact, [replied]);
        self.add(Cause, [arrived]);
        self.add_causes(replied, &[Cause, Cause, Context, Context]);
        self.last_in(arrived..replied, Context, 3, |step| step.is_at(node) && step.received().is_some());
        self.last_in(0..replied, Cause, 1, |step| step.is_at(node) && step.changes(|view| view.applied));
        self.last_in(0..replied, Cause, 1, |step| {
            step.is_at(node) && step.changes(|view| (view.role, view.term))
        });
        self.last_in(0..replied, Cause, 1, |step| step.becomes(Role::Leader).is_some());
        self.last_in(0..arrived, Context, 2, |step| {
            step.changes_state() && matches!(step.input, Input::Request(Some((caller, _))) if caller.operation == Some(operation))
        });
        let forwards =
            |step: &Step| step.is_at(node) && step.sends(|message| message.kind == MessageKind::ReadIndex);
        if run.steps[arrived..=replied].iter().any(forwards) {
            self.last_in(0..replied, Cause, 3, forwards);
        }
        if let Some((_, since)) = super::summary::cut_off(run, node, run.steps[replied].at) {
            self.first(Cause, |step| step.lines.contains(&since.line));
        }
    }

    /// Selects the start of an operation that waits too long, and its last requests that reached a node.
    fn unanswered(&mut self, operation: OperationId) {
        self.add(Cause, self.run.operations.get(&operation).map(|steps| steps.began));
        self.last(Cause, 4, |step| {
            matches!(step.input, Input::Request(Some((caller, _))) if caller.operation == Some(operation))
        });
    }

    /// Explains a stall, in which no single step is wrong. Shows the last progress, and what the nodes have been
    /// repeating since. If no node is singled out as `stuck`, all nodes count as stuck.
    fn lack_of_progress(&mut self, stuck: Option<NodeId>) {
        let is_stuck = |step: &Step| stuck.is_none_or(|node| step.is_at(node));
        self.last(Cause, 1, |step| step.becomes(Role::Leader).is_some());
        self.last(Cause, 1, |step| is_stuck(step) && step.changes(|view| view.commit));
        self.last(Cause, 1, |step| is_stuck(step) && step.changes(|view| view.last));
        self.last(Context, 1, |step| is_stuck(step) && step.changes(|view| view.membership.clone()));
        self.last(Context, 1, |step| matches!(step.input, Input::Local) && !step.text.is_empty());
        for at_leader in [true, false] {
            self.last(Cause, 1, |step| {
                matches!(step.input, Input::Request(_))
                    && step.after.is_some_and(|view| (view.role == Role::Leader) == at_leader)
            });
        }
        self.last(Context, 3, |step| is_stuck(step) && step.node.is_some() && step.is_disturbance());
        let calm_since = self.last(Cause, 3, |step| step.is_disturbance()).first().copied().unwrap_or(0);
        self.repeating_steps(stuck, calm_since);
    }

    /// Selects the latest instance of each message and timeout since the step `calm_since`, and counts its repetitions.
    fn repeating_steps(&mut self, stuck: Option<NodeId>, calm_since: usize) {
        let steps = &self.run.steps;
        // The last step for each link and kind of message, and for each node's timer.
        let mut latest = SortedMap::new();
        let mut by_text: BTreeMap<&str, Repetitions> = BTreeMap::new();
        for (position, step) in steps.iter().enumerate().skip(calm_since) {
            let message = step.received();
            let involves_stuck_node = stuck.is_none_or(|node| step.is_at(node))
                || message.is_some_and(|message| Some(message.from) == stuck)
                || matches!(step.input, Input::Timeout) && step.sends(|message| Some(message.to) == stuck);
            let is_active_timeout = matches!(step.input, Input::Timeout) && !step.effects.is_empty();
            if involves_stuck_node && (message.is_some() || is_active_timeout) {
                let message_class =
                    message.map(|message| (message.from, step.received_kind(), 0 < message.entries));
                latest.insert((step.node, message_class), position);
                by_text.entry(step.text).or_insert(Repetitions { count: 0, first_step: position }).count += 1;
            }
        }
        let mut latest: Vec<usize> = latest.into_values().collect();
        latest.sort_shared();
        for position in self.last_in(latest.into_iter(), Context, REPEATING_STEPS_MAX, |_| true) {
            self.repetitions.insert(position, by_text[steps[position].text]);
            if stuck.is_some() && steps[position].received().is_some() && self.quoted.len() < QUOTED_MAX {
                self.quoted.push(position);
            }
        }
    }
}
