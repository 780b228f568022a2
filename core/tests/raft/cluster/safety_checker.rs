//! Checks the safety properties of a cluster after every step (Raft Figure 3).

use super::trace::StateBefore;
use super::{Servers, state};
use seaworthy_core::Node;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::{Effects, Event, Record};
use seaworthy_core::injected_bug::Bugs;
use seaworthy_core::membership::Membership;
use seaworthy_core::message::{AppendOutcome, Body, Entry, Message, Payload};
use seaworthy_core::node::View;
use seaworthy_core::quorum::VoteResult;
use seaworthy_core::role::Role;
use seaworthy_core::snapshot::Snapshot;
use seaworthy_core::types::{EntryId, Instant, LogIndex, NodeId, Term, Token};
use std::collections::{BTreeMap, BTreeSet, btree_map};

/// The history of a cluster, as far as later steps must agree with it.
#[derive(Debug)]
pub(crate) struct SafetyChecker {
    leaders: BTreeMap<Term, NodeId>,
    /// The candidate that received a node's vote, one per node and term.
    votes: BTreeMap<(NodeId, Term), NodeId>,
    /// Every entry ever written.
    entries: BTreeMap<EntryId, EntryHistory>,
    /// The configuration in force before any entry with a configuration.
    founding: Membership,
    /// Every committed entry, with the term in which it was committed.
    committed: Vec<(EntryId, Term)>,
    /// The commit index of the cluster when a read arrived. The read must include it.
    read_indexes: BTreeMap<(NodeId, Token), LogIndex>,
    /// Lost disks, with the nodes that they belonged to. Entries on them count as acknowledged.
    lost_disks: Vec<(NodeId, DurableState)>,
    /// Nodes that lost their disks as voters. They must neither vote nor acknowledge entries.
    voters_without_disk: BTreeSet<NodeId>,
}

/// An entry and its predecessor. If both are equal for equal identities, whole prefixes of logs are equal.
#[derive(Clone, Debug, PartialEq, Eq)]
struct EntryHistory {
    entry: Entry,
    previous: EntryId,
    /// The entry with the configuration in force at this entry; [`EntryId::ZERO`] for the founding configuration.
    configured: EntryId,
}

impl SafetyChecker {
    pub(crate) fn new(founding: Membership) -> Self {
        Self {
            leaders: BTreeMap::new(),
            votes: BTreeMap::new(),
            entries: BTreeMap::new(),
            founding,
            committed: Vec::new(),
            read_indexes: BTreeMap::new(),
            lost_disks: Vec::new(),
            voters_without_disk: BTreeSet::new(),
        }
    }

    /// The number of committed entries.
    pub(crate) fn committed(&self) -> usize {
        self.committed.len()
    }

    /// Records the entries of a disk that the test has prepared.
    pub(crate) fn record_disk(&mut self, disk: &DurableState) {
        let mut previous = disk.log.base();
        for entry in disk.log.entries() {
            self.record(entry, previous);
            previous = entry.id;
        }
    }

    /// Records that a node has lost its disk.
    pub(crate) fn record_lost_disk(&mut self, node: NodeId, disk: DurableState) {
        let committed = self.committed.last().map_or(EntryId::ZERO, |(committed, _)| *committed);
        if self.membership(committed).voters.contains(node) {
            self.voters_without_disk.insert(node);
        }
        self.lost_disks.push((node, disk));
    }

    /// Records the arrival of a read.
    pub(crate) fn record_read(&mut self, node: NodeId, token: Token) {
        self.read_indexes.insert((node, token), LogIndex(self.committed.len() as u64));
    }

    /// Checks a node after its start.
    pub(crate) fn check_start<F: Bugs>(&self, node: &Node<F>) {
        self.check_configuration(&node.view());
    }

    /// Checks a step: the node's new state, its writes and its commits must agree with the history.
    pub(crate) fn check_step<F: Bugs>(
        &mut self,
        id: NodeId,
        before: &StateBefore,
        effects: &Effects,
        servers: &Servers<F>,
        now: Instant,
    ) {
        let node = servers[&id].node();
        let view = node.view();
        assert!(before.term <= view.term, "{id}: the term decreases");
        assert!(before.commit <= view.commit, "{id}: the commit index decreases");
        assert!(before.snapshot <= view.snapshot, "{id}: the snapshot is older than before");
        if view.role == Role::Leader && (before.role, before.term) != (Role::Leader, view.term) {
            self.check_leader(before, node, servers);
        }
        if view.role == Role::Leader && (before.role, before.term) == (Role::Leader, view.term) {
            assert!(node.log().contains(before.last), "leader {id} deletes its entry {}", before.last);
        }
        // The commit comes first, because its consequences, such as the end of a joint configuration, are written in
        // the same step.
        self.check_commit(before, node, servers);
        for write in &effects.writes {
            match &write.record {
                Record::HardState(_) => {}
                Record::Append(entries) => self.check_append(before, node, entries),
                Record::Snapshot { snapshot, compacted } => self.check_snapshot(id, snapshot, *compacted),
            }
        }
        self.check_configuration(&view);
        self.check_leases(&view, servers, now);
        self.check_reads(id, &effects.events);
    }

    /// Checks a new leader: it is the only one in its term, has a majority of the votes, and holds all committed
    /// entries.
    fn check_leader<F: Bugs>(&mut self, before: &StateBefore, node: &Node<F>, servers: &Servers<F>) {
        let View { id, term, .. } = node.view();
        let other = self.leaders.insert(term, id);
        assert_eq!(other, None, "{id} leads term {term}, which has another leader");
        let own = servers[&id].disk.hard_state;
        let votes = |voter| {
            let granted = match voter == id {
                true => own.term == term && own.vote == Some(id),
                false => self.votes.get(&(voter, term)) == Some(&id),
            };
            granted.then_some(true)
        };
        let voters = &self.membership(before.last).voters;
        assert_eq!(
            voters.vote(votes),
            VoteResult::Won,
            "{id} leads term {term} without a majority of the votes"
        );
        for (committed, _) in self.committed.iter().filter(|(_, when)| *when < term) {
            self.check_holds(node, *committed);
        }
    }

    fn check_holds<F: Bugs>(&self, node: &Node<F>, committed: EntryId) {
        let base = node.log().base();
        let holds = match committed.index <= base.index {
            true => self.is_committed(base),
            false => node.log().contains(committed),
        };
        assert!(holds, "leader {} lacks the committed entry {committed}", node.view().id);
    }

    /// Checks written entries: they replace no committed entry, and only the leader of a term creates new ones.
    fn check_append<F: Bugs>(&mut self, before: &StateBefore, node: &Node<F>, entries: &[Entry]) {
        let View { id, role, .. } = node.view();
        let first = entries.first().expect("an append is never empty").id.index;
        assert!(
            before.commit < first,
            "{id} truncates at {first}, but has committed up to {}",
            before.commit
        );
        let previous = first.previous();
        let term = node.log().term(previous).expect("the log contains the entry before an append");
        let mut previous = EntryId { term, index: previous };
        for entry in entries {
            if self.record(entry, previous) {
                let leads = role == Role::Leader && self.leaders.get(&entry.id.term) == Some(&id);
                assert!(leads, "{id} creates {}, but is not the leader", entry.id);
                if let Payload::Membership(membership) = &entry.payload {
                    self.check_change(entry.id, previous, membership);
                }
            }
            previous = entry.id;
        }
    }

    /// Records an entry. Returns whether it is new.
    fn record(&mut self, entry: &Entry, previous: EntryId) -> bool {
        let configured = match entry.payload {
            Payload::Membership(_) => entry.id,
            Payload::Noop | Payload::Data(_) => self.configured(previous),
        };
        let place = EntryHistory { entry: entry.clone(), previous, configured };
        let known = self.entries.entry(entry.id);
        let new = matches!(known, btree_map::Entry::Vacant(_));
        assert_eq!(
            *known.or_insert(place.clone()),
            place,
            "two different entries, or two different prefixes, have the same identity"
        );
        new
    }

    /// Checks a membership change of a leader: no other change is pending, an entry of the leader's term is committed
    /// (Ongaro, raft-dev, 2015), and the old and the new configuration cannot decide independently (thesis §4.1, §4.3).
    fn check_change(&self, id: EntryId, previous: EntryId, membership: &Membership) {
        let last = self.configured(previous);
        assert!(self.is_committed(last), "{id} begins a change before {last} is committed");
        let own = self.committed.iter().any(|(committed, _)| committed.term == id.term);
        assert!(own, "{id} changes the membership before an entry of its term is committed");
        let old = self.membership(previous);
        assert!(
            old.voters.overlaps(&membership.voters),
            "{id}: the old and the new configuration may decide independently"
        );
        if old.is_joint() {
            assert_eq!(
                old.leave_joint().as_ref(),
                Ok(membership),
                "{id}: the only change from a joint configuration is to leave it"
            );
        }
    }

    /// Checks a written snapshot: its last entry is committed, and it has the state and the configuration at that
    /// entry.
    fn check_snapshot(&self, id: NodeId, snapshot: &Snapshot, compacted: LogIndex) {
        let Snapshot { last, membership, data } = snapshot;
        assert!(self.is_committed(*last), "{id}: the snapshot ends with {last}, which is not committed");
        assert_eq!(*data, state(last.index).into(), "{id}: the snapshot of {last} holds another state");
        assert_eq!(membership, self.membership(*last), "{id}: the snapshot of {last} has other members");
        assert!(compacted <= last.index, "{id} compacts more entries than its snapshot covers");
    }

    /// Checks new commits: they agree with earlier ones. Only a leader commits entries first, the last of them belongs
    /// to its term, and it is on the disks of a quorum of the configuration before this step.
    fn check_commit<F: Bugs>(&mut self, before: &StateBefore, node: &Node<F>, servers: &Servers<F>) {
        let view = node.view();
        if before.commit == view.commit {
            return;
        }
        let base = node.log().base();
        assert!(self.is_committed(base), "{}: the log begins after {base}, which is not committed", view.id);
        let known = self.committed.len();
        for index in before.commit.max(base.index).0 + 1..=view.commit.0 {
            let id = node.log().get(LogIndex(index)).expect("committed entries are in the log").id;
            match self.committed.get(index as usize - 1) {
                Some((known, _)) => assert_eq!(*known, id, "{} commits another entry at {index}", view.id),
                None => self.committed.push((id, view.term)),
            }
        }
        let Some((last, _)) = self.committed[known..].last() else { return };
        let voters = self.membership(*last).voters.clone();
        self.voters_without_disk.retain(|node| voters.contains(*node));
        // A leader that has removed itself steps down in the step that commits the change.
        let leads = before.role == Role::Leader || view.role == Role::Leader;
        assert!(leads, "{} commits {last} first, but is not the leader", view.id);
        assert_eq!(
            last.term, view.term,
            "{} commits {last} of an earlier term by counting replicas in term {}",
            view.id, view.term
        );
        let voters = &self.membership(before.last).voters;
        let durable = |voter| self.is_durable(voter, *last, servers).then_some(true);
        assert_eq!(voters.vote(durable), VoteResult::Won, "{} commits {last} without a quorum", view.id);
        for other in servers.values().filter_map(|server| server.node.as_ref()) {
            if other.role() == Role::Leader && view.term < other.view().term {
                self.check_holds(other, *last);
            }
        }
    }

    fn is_durable<F: Bugs>(&self, node: NodeId, id: EntryId, servers: &Servers<F>) -> bool {
        let lost_disks =
            self.lost_disks.iter().filter(|(lost_disks, _)| *lost_disks == node).map(|(_, disk)| disk);
        let mut disks = lost_disks.chain(servers.get(&node).map(|server| &server.disk));
        disks.any(|disk| disk.log.contains(id) || id.index < disk.log.base().index)
    }

    /// Checks that the configuration in force is the last one in the log (thesis §4.1).
    fn check_configuration(&self, view: &View<'_>) {
        let blank = Membership::default();
        let expected = if view.snapshot.is_some() { self.membership(view.last) } else { &blank };
        assert_eq!(view.membership, expected, "{}: not the configuration of {}", view.id, view.last);
    }

    /// Checks that no node leads a later term while a leader has a lease (thesis §6.4.1).
    fn check_leases<F: Bugs>(&self, view: &View<'_>, servers: &Servers<F>, now: Instant) {
        if view.role != Role::Leader {
            return;
        }
        let (latest, _) = self.leaders.last_key_value().expect("this leader was recorded");
        let leaders = servers.values().filter_map(|server| server.node.as_ref()).map(Node::view);
        for leader in leaders.filter(|leader| leader.role == Role::Leader && leader.term < *latest) {
            assert!(leader.lease_until <= now, "{} has a lease, but term {latest} has a leader", leader.id);
        }
    }

    /// Checks that a read is confirmed at an index that is not below the commit index at its arrival (thesis §6.4).
    fn check_reads(&self, node: NodeId, events: &[Event]) {
        for event in events {
            if let Event::ReadReady { token, index } = event {
                let committed = self.read_indexes[&(node, *token)];
                assert!(committed <= *index, "{node} reads at {index}, but {committed} was committed before");
            }
        }
    }

    /// Checks a message when it leaves: the votes and entries that it confirms are on the sender's disk.
    pub(crate) fn check_send<F: Bugs>(&mut self, message: &Message, servers: &Servers<F>) {
        let Message { from, to, term, ref body } = *message;
        let disk = &servers[&from].disk;
        let hard_state = disk.hard_state;
        let confirms = matches!(
            body,
            Body::VoteReply { granted: true }
                | Body::AppendReply { outcome: AppendOutcome::Accepted { .. }, .. }
        );
        assert!(
            !confirms || !self.voters_without_disk.contains(&from),
            "{from} votes or acknowledges after it has lost its disk"
        );
        let candidate = match body {
            Body::RequestVote { .. } => from,
            Body::VoteReply { granted: true } => to,
            // It acknowledges nothing: like a refusal, it only shows that the sender follows.
            Body::AppendReply { outcome: AppendOutcome::Accepted { matched: LogIndex::ZERO }, .. } => return,
            Body::AppendReply { outcome: AppendOutcome::Accepted { matched }, .. } => {
                assert!(term <= hard_state.term, "{from} acknowledges entries in a term that is not durable");
                // Entries acknowledged in an earlier term may have been replaced since.
                if term == hard_state.term {
                    assert!(
                        *matched <= disk.log.last().index,
                        "{from} acknowledges an entry that is not durable"
                    );
                    self.check_agreement(message, *matched, servers);
                }
                return;
            }
            _ => return,
        };
        let known = *self.votes.entry((from, term)).or_insert(candidate);
        assert_eq!(known, candidate, "{from} votes twice in term {term}");
        let durable = term < hard_state.term || hard_state.term == term && hard_state.vote == Some(candidate);
        assert!(durable, "{from} votes for {candidate} in term {term}, but the vote is not on its disk");
    }

    /// Checks that a node acknowledges the same entry as the leader has in its log.
    fn check_agreement<F: Bugs>(&self, message: &Message, matched: LogIndex, servers: &Servers<F>) {
        let leader = servers.get(&message.to).and_then(|server| server.node.as_ref());
        let Some(leader) =
            leader.filter(|leader| leader.role() == Role::Leader && leader.view().term == message.term)
        else {
            return;
        };
        let held = servers[&message.from].disk.log.term(matched);
        if let (Some(held), Some(own)) = (held, leader.log().term(matched)) {
            assert_eq!(held, own, "{} acknowledges another entry at {matched}", message.from);
        }
    }

    fn is_committed(&self, id: EntryId) -> bool {
        id == EntryId::ZERO
            || self.committed.get(id.index.0 as usize - 1).is_some_and(|(committed, _)| *committed == id)
    }

    /// The entry with the configuration that is in force at `id`.
    fn configured(&self, id: EntryId) -> EntryId {
        self.entries.get(&id).map_or(EntryId::ZERO, |place| place.configured)
    }

    /// The configuration in force at `id`.
    fn membership(&self, id: EntryId) -> &Membership {
        match self.entries.get(&self.configured(id)).map(|place| &place.entry.payload) {
            Some(Payload::Membership(membership)) => membership,
            _ => &self.founding,
        }
    }
}
