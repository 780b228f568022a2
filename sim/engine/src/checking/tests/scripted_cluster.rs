//! A cluster without any logic of its own: each test calls its methods in the order of the steps that it needs, correct
//! or not, and every step is reported to the checkers.

use crate::base::declarations::capabilities::Capabilities;
use crate::base::declarations::declaration::Declaration;
use crate::base::declarations::design::Design;
use crate::base::observation::{
    CarriedEntries, EntryFact, FollowerView, HardStateFact, LogFacts, Promise, RequestKind, SnapshotFact,
    View,
};
use crate::base::property::{Property, Violation};
use crate::base::time::Time;
use crate::checking::{Checkers, Limits, Observation};
use seaworthy_core::config::Config;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, SessionId, Term, Token};
use seaworthy_core::{config::Usage, role::Role};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// The cluster. Its methods take nodes, numbered from 1, indices and terms as plain integers.
pub(super) struct ScriptedCluster {
    pub(super) checkers: Checkers,
    pub(super) nodes: Vec<ScriptedNode>,
    found: Option<Violation>,
    pub(super) now: Time,
    /// The number of steps so far.
    pub(super) steps: u64,
    /// The configurations in the log, by the payload of their entry.
    memberships: BTreeMap<u64, Membership>,
    /// The number of payloads used. Each new entry gets the next one.
    payloads: u64,
}

/// The state of one node.
#[derive(Clone)]
pub(super) struct ScriptedNode {
    pub(super) up: bool,
    pub(super) role: Role,
    pub(super) hard_state: HardStateFact,
    pub(super) leader: Option<NodeId>,
    /// The whole log, including compacted entries.
    pub(super) log: Vec<EntryFact>,
    /// The latest snapshot; `None` while the node is blank.
    pub(super) snapshot: Option<Snapshot>,
    /// The snapshot that it has stored, and not loaded yet.
    pub(super) unloaded: Option<Snapshot>,
    pub(super) commit: u64,
    pub(super) applied: u64,
    pub(super) state: u64,
    /// The match index for each follower, used while the node is leader.
    pub(super) matched: Vec<u64>,
    /// The next index for each follower, unless it is lower than the match index + 1.
    pub(super) next: Vec<u64>,
    /// A wrong configuration to show in the view instead of the one in force; kept across restarts.
    pub(super) wrong_membership: Option<Membership>,
    /// The configuration in the last view, shared with the next one while it does not change.
    last_membership: Arc<Membership>,
    pub(super) lease_until: Option<Time>,
    /// The usage to report, raised to the actual one unless `underreports_usage`.
    pub(super) usage: Usage,
    pub(super) underreports_usage: bool,
    /// The follower that it has given up as leader.
    pub(super) given_up: Option<u64>,
    pub(super) queue: VecDeque<Write>,
    pub(super) disk: Disk,
}

impl ScriptedNode {
    /// `usage`, raised to the least that its log allows.
    fn actual_usage(&self) -> Usage {
        let after = |index: u64| self.log.iter().filter(move |entry| index < entry.id.index.0);
        let covered = self.snapshot.as_ref().map_or(0, |snapshot| snapshot.last.index.0);
        let uncommitted: u64 = after(self.commit).map(|entry| entry.bytes).sum();
        let uncommitted = if self.role == Role::Leader { uncommitted as usize } else { 0 };
        Usage {
            log_entries: self.usage.log_entries.max(after(covered).count()),
            uncommitted_bytes: self.usage.uncommitted_bytes.max(uncommitted),
            ..self.usage
        }
    }
}

#[derive(Clone, Default)]
pub(super) struct Disk {
    pub(super) hard_state: HardStateFact,
    /// The whole log, including compacted entries.
    pub(super) log: Vec<EntryFact>,
    pub(super) snapshot: Option<Snapshot>,
    /// The last compacted index.
    pub(super) base: u64,
}

/// A snapshot, whose data is the state itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Snapshot {
    pub(super) last: EntryId,
    pub(super) membership: Membership,
    pub(super) state: u64,
}

#[derive(Clone)]
pub(super) enum Write {
    HardState(HardStateFact),
    Append(Vec<EntryFact>),
    /// With the entries that the snapshot covers.
    Snapshot(Snapshot, Vec<EntryFact>),
}

/// The bytes of every entry.
pub(super) const ENTRY: u64 = 10;

/// The limits of the scripted clusters. Snapshots are never due.
pub(super) fn limits() -> Limits {
    Limits { snapshot_interval: None, trailing_entries: 0, ..Limits::of(&Config::new(NodeId::new(1), 0)) }
}

impl ScriptedCluster {
    /// `count` nodes that have just started. Their disks contain only the membership.
    pub(super) fn new(count: u64) -> Self {
        Self::starting_from(&vec![(0, &[][..]); usize::try_from(count).unwrap()])
    }

    /// Like [`ScriptedCluster::new`], with `spares` more nodes whose disks are blank.
    pub(super) fn with_spares(count: u64, spares: u64) -> Self {
        Self::with_disks(&vec![(0, &[][..]); usize::try_from(count).unwrap()], spares, limits())
    }

    /// One node per item, which starts in the given term with entries of the given terms, as in Raft Figure 7.
    pub(super) fn starting_from(disks: &[(u64, &[u64])]) -> Self {
        Self::with_disks(disks, 0, limits())
    }

    /// Like [`ScriptedCluster::new`], with other limits.
    pub(super) fn limited(count: u64, limits: Limits) -> Self {
        Self::with_disks(&vec![(0, &[][..]); usize::try_from(count).unwrap()], 0, limits)
    }

    fn with_disks(disks: &[(u64, &[u64])], spares: u64, limits: Limits) -> Self {
        let nodes: Vec<_> = (1..=disks.len() as u64 + spares).map(NodeId::new).collect();
        let membership = Membership::new(nodes[..disks.len()].iter().copied());
        let checkers = Checkers::new(&nodes, &membership, limits);
        let mut cluster = Self {
            checkers,
            nodes: Vec::new(),
            found: None,
            now: Time::ZERO,
            steps: 0,
            memberships: BTreeMap::new(),
            payloads: 0,
        };
        for (term, log) in disks {
            let ids = log.iter().zip(1..).map(|(term, index)| EntryId::new(*term, index));
            let log = ids.map(|id| EntryFact { id, payload: 0, bytes: ENTRY }).collect();
            let hard_state = HardStateFact { term: Term(*term), vote: None };
            let initial = Snapshot { last: EntryId::ZERO, membership: membership.clone(), state: 0 };
            let disk = Disk { hard_state, log, snapshot: Some(initial), base: 0 };
            cluster.nodes.push(ScriptedNode::booted(disk, nodes.len()));
        }
        cluster.nodes.resize_with(nodes.len(), || ScriptedNode::booted(Disk::default(), nodes.len()));
        for node in 1..=cluster.nodes.len() as u64 {
            cluster.observe_boot(node, true);
        }
        cluster
    }

    /// Replaces the cluster's checkers with the result of `change`.
    pub(super) fn map_checkers(self, change: impl FnOnce(Checkers) -> Checkers) -> Self {
        Self { checkers: change(self.checkers), ..self }
    }

    /// Checks the cluster as a Raft with this design.
    pub(super) fn with_design(self, design: Design) -> Self {
        let declaration = Declaration::new(Capabilities::FULL_RAFT).with_design(design).unwrap();
        self.map_checkers(|checkers| checkers.for_system(&declaration))
    }

    /// Asserts that all steps up to now were correct.
    #[track_caller]
    pub(super) fn assert_no_violation(&self) {
        assert_eq!(self.found, None);
    }

    /// Asserts that the first violation is one of `property`, and that its detail contains `words`.
    #[track_caller]
    pub(super) fn assert_violation(&self, property: Property, words: &str) {
        let found = self.found.as_ref().expect("nothing was found");
        assert_eq!(found.property, property, "{}", found.detail);
        assert!(found.detail.contains(words), "{:?} lacks {words:?}", found.detail);
    }

    pub(super) fn found(&self) -> Option<&Violation> {
        self.found.as_ref()
    }

    pub(super) fn node(&mut self, node: u64) -> &mut ScriptedNode {
        &mut self.nodes[usize::try_from(node).unwrap() - 1]
    }

    pub(super) fn term(&mut self, node: u64) -> u64 {
        self.node(node).hard_state.term.0
    }

    pub(super) fn last(&mut self, node: u64) -> EntryId {
        self.node(node).log.last().map_or(EntryId::ZERO, |entry| entry.id)
    }

    pub(super) fn observe(&mut self, fact: &Observation<'_>) {
        if self.found.is_none() {
            self.found = self.checkers.check(fact).err();
        }
    }

    // Elections.

    /// A node writes a term and vote into its memory and queue, as a follower.
    pub(super) fn adopt(&mut self, node: u64, term: u64, vote: Option<u64>) {
        let hard_state = HardStateFact { term: Term(term), vote: vote.map(NodeId::new) };
        let it = self.node(node);
        if it.hard_state.term != hard_state.term {
            it.leader = None;
        }
        it.role = Role::Follower;
        it.hard_state = hard_state;
        it.queue.push_back(Write::HardState(hard_state));
        self.observe(&Observation::HardStateWritten { node: NodeId::new(node), hard_state });
        self.step(node);
    }

    /// A node becomes a candidate of the next term.
    pub(super) fn campaign(&mut self, node: u64) {
        let term = self.term(node) + 1;
        self.adopt(node, term, Some(node));
        self.node(node).role = Role::Candidate;
        self.step(node);
    }

    /// A candidate sends its vote requests.
    pub(super) fn request_votes(&mut self, node: u64) {
        let last = self.last(node);
        self.release_to_all(node, Promise::Campaign { last });
    }

    /// A node sends its vote, which arrives at once.
    pub(super) fn send_vote(&mut self, voter: u64, candidate: u64) {
        let term = self.term(voter);
        self.release(voter, candidate, term, Promise::Vote);
        let vote = self.post(voter, candidate, Promise::Vote);
        self.arrive(vote);
    }

    /// A node becomes leader and appends its no-op entry.
    pub(super) fn lead(&mut self, node: u64) {
        let count = self.nodes.len();
        let it = self.node(node);
        it.role = Role::Leader;
        it.leader = Some(NodeId::new(node));
        it.matched = vec![0; count];
        self.append_new(node);
        self.step(node);
    }

    /// A whole correct election, in which `voters` vote for `node`.
    pub(super) fn elect(&mut self, node: u64, voters: &[u64]) {
        self.campaign(node);
        self.sync(node);
        self.request_votes(node);
        let term = self.term(node);
        for voter in voters {
            self.adopt(*voter, term, Some(node));
            self.sync(*voter);
            self.send_vote(*voter, node);
        }
        self.lead(node);
        self.release_to_all(node, Promise::Lead);
    }

    // Replication.

    /// A leader appends a request.
    pub(super) fn propose(&mut self, node: u64) {
        self.append_new(node);
        self.step(node);
    }

    /// `follower` appends the entries of `leader` up to `end` that it lacks, and replaces conflicting ones.
    pub(super) fn replicate(&mut self, leader: u64, follower: u64, end: u64) {
        let term = self.term(leader);
        let log = self.node(leader).log.clone();
        if self.term(follower) < term {
            self.adopt(follower, term, None);
        }
        self.node(follower).leader = Some(NodeId::new(leader));
        self.node(follower).role = Role::Follower;
        let held = &self.node(follower).log;
        let common = log.iter().zip(held).take_while(|(theirs, ours)| theirs.id == ours.id).count();
        let end = usize::try_from(end).unwrap();
        if common < end {
            self.append(follower, &log[common..end]);
        }
        self.step(follower);
    }

    /// A leader appends a configuration.
    pub(super) fn reconfigure(&mut self, node: u64, membership: &Membership) {
        self.configure_next_entry(membership);
        self.propose(node);
    }

    /// The next new entry holds this configuration.
    pub(super) fn configure_next_entry(&mut self, membership: &Membership) {
        self.memberships.insert(self.payloads + 1, membership.clone());
    }

    /// A follower sends an acknowledgement up to `matched`.
    pub(super) fn send_ack(&mut self, follower: u64, leader: u64, matched: u64) {
        let term = self.term(follower);
        self.release(follower, leader, term, Promise::Acknowledge { matched: LogIndex(matched) });
    }

    /// A leader receives an acknowledgement up to `matched`.
    pub(super) fn receive_ack(&mut self, leader: u64, follower: u64, matched: u64) {
        self.node(leader).matched[usize::try_from(follower).unwrap() - 1] = matched;
        self.step(leader);
    }

    /// Replicates the whole log of `leader` to `follower`, and acknowledges it.
    pub(super) fn catch_up(&mut self, leader: u64, follower: u64) {
        let end = self.last(leader).index.0;
        self.replicate(leader, follower, end);
        self.sync(follower);
        self.send_ack(follower, leader, end);
        self.receive_ack(leader, follower, end);
    }

    /// A node commits and applies the entries up to `commit`.
    pub(super) fn commit(&mut self, node: u64, commit: u64) {
        self.node(node).commit = commit;
        while self.node(node).applied < commit {
            self.apply(node, true);
        }
        self.step(node);
    }

    /// A node applies the next entry of its log. Each entry is a request of session 1, numbered by its
    /// payload.
    pub(super) fn apply(&mut self, node: u64, executed: bool) {
        let it = self.node(node);
        let entry = it.log[usize::try_from(it.applied).unwrap()];
        it.applied += 1;
        it.state = it.state.wrapping_mul(31).wrapping_add(entry.payload + 1);
        let state_hash = it.state;
        let is_request = entry.payload > 0 && !self.memberships.contains_key(&entry.payload);
        let request = is_request.then_some((SessionId(1), entry.payload));
        self.observe(&Observation::Applied {
            node: NodeId::new(node),
            id: entry.id,
            request,
            executed,
            state_hash,
        });
    }

    // Snapshots.

    /// A node writes a snapshot of its applied entries.
    pub(super) fn take_snapshot(&mut self, node: u64) {
        self.take_snapshot_trimming(node, None);
    }

    /// The write says that it removes the log only up to `compacted`, if that is given.
    pub(super) fn take_snapshot_trimming(&mut self, node: u64, compacted: Option<LogIndex>) {
        let applied = usize::try_from(self.node(node).applied).unwrap();
        let log = self.node(node).log[..applied].to_vec();
        let state = self.node(node).state;
        let last = log.last().map_or(EntryId::ZERO, |entry| entry.id);
        let membership = self.membership(node, last.index.0);
        self.write_snapshot(node, Snapshot { last, membership, state }, log, compacted);
        self.step(node);
    }

    /// `node` installs the latest snapshot of `from`.
    pub(super) fn install(&mut self, from: u64, node: u64) {
        let term = self.term(from);
        let snapshot = self.node(from).snapshot.clone().expect("it has one");
        if self.term(node) < term {
            self.adopt(node, term, None);
        }
        self.node(node).leader = Some(NodeId::new(from));
        self.node(node).role = Role::Follower;
        self.install_snapshot(from, node, snapshot);
    }

    /// `node` installs `snapshot`, which covers entries in the log of `from`.
    pub(super) fn install_snapshot(&mut self, from: u64, node: u64, snapshot: Snapshot) {
        let index = snapshot.last.index.0;
        let log = self.node(from).log[..usize::try_from(index).unwrap()].to_vec();
        let it = self.node(node);
        it.log.clone_from(&log);
        it.commit = index;
        it.applied = index;
        it.state = snapshot.state;
        it.snapshot = Some(snapshot.clone());
        self.write_snapshot(node, snapshot, log, None);
        self.step(node);
    }

    /// `node` stores a snapshot of `from`, without loading it. It keeps a log that has the snapshot's last entry.
    pub(super) fn store_snapshot(&mut self, from: u64, node: u64, snapshot: Snapshot) {
        let log = self.node(from).log[..usize::try_from(snapshot.last.index.0).unwrap()].to_vec();
        let it = self.node(node);
        if !it.log.starts_with(&log) {
            it.log.clone_from(&log);
        }
        it.unloaded = Some(snapshot.clone());
        self.write_snapshot(node, snapshot, log, None);
    }

    /// A node loads the snapshot that it has stored, unless it has applied those entries since.
    pub(super) fn load_snapshot(&mut self, node: u64) {
        let it = self.node(node);
        if let Some(snapshot) = it.unloaded.take().filter(|snapshot| it.applied < snapshot.last.index.0) {
            it.applied = snapshot.last.index.0;
            it.state = snapshot.state;
        }
    }

    fn write_snapshot(
        &mut self,
        node: u64,
        snapshot: Snapshot,
        log: Vec<EntryFact>,
        compacted: Option<LogIndex>,
    ) {
        self.observe(&Observation::SnapshotWritten {
            node: NodeId::new(node),
            snapshot: fact(&snapshot),
            compacted: compacted.unwrap_or(snapshot.last.index),
        });
        self.node(node).queue.push_back(Write::Snapshot(snapshot, log));
    }

    /// The configuration in force at an index of a node's log.
    pub(super) fn membership(&mut self, node: u64, index: u64) -> Membership {
        let it = &self.nodes[usize::try_from(node).unwrap() - 1];
        let entries = it.log.iter().take_while(|entry| entry.id.index.0 <= index).collect::<Vec<_>>();
        let latest = entries.iter().rev().find_map(|entry| self.memberships.get(&entry.payload));
        let first = || it.snapshot.as_ref().map(|snapshot| &snapshot.membership);
        latest.or_else(first).cloned().unwrap_or_default()
    }

    /// The index of the last configuration in a node's log, or 0 if there is none.
    pub(super) fn configuration_index(&self, node: u64) -> u64 {
        let mut log = self.nodes[usize::try_from(node).unwrap() - 1].log.iter();
        log.rfind(|entry| self.memberships.contains_key(&entry.payload)).map_or(0, |entry| entry.id.index.0)
    }

    // Disks and crashes.

    /// A node's whole queue becomes durable.
    pub(super) fn sync(&mut self, node: u64) {
        while !self.node(node).queue.is_empty() {
            self.sync_one(node);
        }
    }

    /// The first write of a node's queue becomes durable.
    pub(super) fn sync_one(&mut self, node: u64) {
        let id = NodeId::new(node);
        let it = self.node(node);
        match it.queue.pop_front().expect("something is queued") {
            Write::HardState(hard_state) => {
                it.disk.hard_state = hard_state;
                self.observe(&Observation::DurableHardState { node: id, hard_state });
            }
            Write::Append(entries) => {
                put(&mut it.disk.log, &entries);
                let log = self.facts(&entries);
                self.observe(&Observation::DurableAppend { node: id, log: &log });
            }
            Write::Snapshot(snapshot, log) => {
                it.snapshot = Some(snapshot.clone());
                it.disk.take(&snapshot, log);
                let compacted = snapshot.last.index;
                self.observe(&Observation::DurableSnapshot {
                    node: id,
                    snapshot: fact(&snapshot),
                    compacted,
                });
            }
        }
    }

    /// A node crashes. Only the first `survive` writes of its queue reach the disk, without a report.
    pub(super) fn crash(&mut self, node: u64, survive: usize) {
        self.observe(&Observation::Crashed { node: NodeId::new(node) });
        let it = self.node(node);
        it.up = false;
        for write in it.queue.drain(..).take(survive) {
            match write {
                Write::HardState(hard_state) => it.disk.hard_state = hard_state,
                Write::Append(entries) => put(&mut it.disk.log, &entries),
                Write::Snapshot(snapshot, log) => it.disk.take(&snapshot, log),
            }
        }
    }

    /// A node loses its disk, and starts blank.
    pub(super) fn wipe(&mut self, node: u64) {
        self.crash(node, 0);
        self.node(node).disk = Disk::default();
        self.observe(&Observation::Wiped { node: NodeId::new(node) });
        self.boot(node);
    }

    /// A node starts again from its disk.
    pub(super) fn boot(&mut self, node: u64) {
        self.boot_with(node, |_| {});
    }

    /// Like `boot`, but applies `change` to the node before its first step.
    pub(super) fn boot_with(&mut self, node: u64, change: impl FnOnce(&mut ScriptedNode)) {
        let count = self.nodes.len();
        let it = self.node(node);
        let (wrong_membership, last_membership) =
            (it.wrong_membership.take(), Arc::clone(&it.last_membership));
        *it = ScriptedNode {
            wrong_membership,
            last_membership,
            ..ScriptedNode::booted(it.disk.clone(), count)
        };
        change(it);
        self.observe_boot(node, false);
    }

    /// A node starts again, and in its first step stores its own vote and leads.
    pub(super) fn boot_as_leader(&mut self, node: u64) {
        *self.node(node) = ScriptedNode::booted(self.node(node).disk.clone(), self.nodes.len());
        self.observe_disk_at_boot(node, false);
        let hard_state = HardStateFact { term: Term(self.term(node) + 1), vote: Some(NodeId::new(node)) };
        self.node(node).hard_state = hard_state;
        self.node(node).queue.push_back(Write::HardState(hard_state));
        self.observe(&Observation::HardStateWritten { node: NodeId::new(node), hard_state });
        self.sync_one(node);
        self.lead(node);
    }

    /// A node starts from this disk, in a state that may differ from the snapshot's.
    pub(super) fn boot_as(&mut self, node: u64, disk: Disk, state: u64) {
        let count = self.nodes.len();
        *self.node(node) = ScriptedNode { state, ..ScriptedNode::booted(disk, count) };
        self.observe_boot(node, false);
    }

    // The single facts.

    pub(super) fn step(&mut self, node: u64) {
        self.steps += 1;
        let view = self.view(node);
        self.observe(&Observation::Stepped { at: self.now, view: &view });
    }

    /// The node's view of itself.
    pub(super) fn view(&mut self, node: u64) -> View {
        let last = self.last(node);
        let in_force = self.membership(node, last.index.0);
        let it = self.node(node);
        let leads = it.role == Role::Leader;
        let progress = it.matched.iter().zip(&it.next);
        let followers = (1..).zip(progress).filter(|(peer, _)| leads && *peer != node);
        let mut view = View {
            is_intermediate: false,
            node: NodeId::new(node),
            role: it.role,
            term: it.hard_state.term,
            vote: it.hard_state.vote,
            leader: it.leader,
            commit: LogIndex(it.commit),
            applied: LogIndex(it.applied),
            last,
            state_hash: it.state,
            followers: followers
                .map(|(peer, (matched, next))| FollowerView {
                    node: NodeId::new(peer),
                    matched: LogIndex(*matched),
                    next: LogIndex(*next.max(&(matched + 1))),
                    given_up: it.given_up == Some(peer),
                })
                .collect(),
            snapshot: it.snapshot.as_ref().map(|snapshot| snapshot.last),
            membership: Arc::clone(&it.last_membership),
            membership_index: LogIndex::ZERO,
            lease_until: it.lease_until,
            usage: if it.underreports_usage { it.usage } else { it.actual_usage() }.into(),
        };
        view.show_membership(it.wrong_membership.as_ref().unwrap_or(&in_force));
        it.last_membership = Arc::clone(&view.membership);
        view
    }

    pub(super) fn release(&mut self, from: u64, to: u64, term: u64, promise: Promise) {
        self.release_with(from, to, term, promise, CarriedEntries::default());
    }

    /// A leader sends the entries after `previous` up to `last`, and sets the next index behind them.
    pub(super) fn send(&mut self, leader: u64, follower: u64, previous: u64, last: u64) {
        let term = self.term(leader);
        let count = u32::try_from(last - previous).expect("few");
        let entries = CarriedEntries { previous: LogIndex(previous), count };
        self.node(leader).next[usize::try_from(follower).unwrap() - 1] = last + 1;
        self.release_with(leader, follower, term, Promise::Lead, entries);
    }

    fn release_with(&mut self, from: u64, to: u64, term: u64, promise: Promise, entries: CarriedEntries) {
        let from = NodeId::new(from);
        let to = NodeId::new(to);
        self.observe(&Observation::Released { from, to, term: Term(term), promise, entries });
    }

    // Client requests.

    /// A request arrives at a node.
    pub(super) fn request(&mut self, node: u64, token: u64, asks: RequestKind) {
        self.observe(&Observation::Requested { node: NodeId::new(node), token: Token(token), asks });
    }

    /// A node answers a request.
    pub(super) fn reply(&mut self, node: u64, token: u64, granted: bool) {
        self.observe(&Observation::Replied { node: NodeId::new(node), token: Token(token), granted });
    }

    /// A node appends entries to its log, which is truncated before the first of them.
    pub(super) fn append(&mut self, node: u64, entries: &[EntryFact]) {
        put(&mut self.node(node).log, entries);
        self.node(node).queue.push_back(Write::Append(entries.to_vec()));
        let log = self.facts(entries);
        self.observe(&Observation::Appended { node: NodeId::new(node), log: &log });
    }

    fn facts(&self, entries: &[EntryFact]) -> LogFacts {
        let held = |entry: &EntryFact| Some((entry.id, self.memberships.get(&entry.payload)?.clone()));
        let memberships = entries.iter().filter_map(held).collect();
        LogFacts { base: EntryId::ZERO, entries: entries.to_vec(), memberships }
    }

    /// A leader appends a request with this payload, which may have been used before.
    pub(super) fn append_payload(&mut self, node: u64, payload: u64) {
        let term = self.term(node);
        let index = self.last(node).index.0 + 1;
        self.append(node, &[EntryFact { id: EntryId::new(term, index), payload, bytes: ENTRY }]);
        self.step(node);
    }

    /// A leader appends a new entry, without a step.
    pub(super) fn append_new(&mut self, node: u64) {
        self.payloads += 1;
        let term = self.term(node);
        let index = self.last(node).index.0 + 1;
        let payload = self.payloads;
        self.append(node, &[EntryFact { id: EntryId::new(term, index), payload, bytes: ENTRY }]);
    }

    fn release_to_all(&mut self, node: u64, promise: Promise) {
        let term = self.term(node);
        for peer in (1..=self.nodes.len() as u64).filter(|peer| *peer != node) {
            self.release(node, peer, term, promise);
        }
    }

    fn observe_boot(&mut self, node: u64, initial: bool) {
        self.observe_disk_at_boot(node, initial);
        self.step(node);
    }

    fn observe_disk_at_boot(&mut self, node: u64, initial: bool) {
        let disk = self.node(node).disk.clone();
        let base = usize::try_from(disk.base).unwrap();
        let mut log = self.facts(&disk.log[base..]);
        log.base = disk.log[..base].last().map_or(EntryId::ZERO, |entry| entry.id);
        self.observe(&Observation::Booted {
            node: NodeId::new(node),
            hard_state: disk.hard_state,
            snapshot: disk.snapshot.as_ref().map(fact),
            log: &log,
            initial,
        });
    }
}

impl ScriptedNode {
    pub(super) fn leads(&self) -> bool {
        self.up && self.role == Role::Leader
    }

    /// The last index up to which its log is on disk for certain.
    pub(super) fn durable_end(&self) -> u64 {
        let queued = self.queue.iter().filter_map(|write| match write {
            Write::Append(entries) => Some(entries[0].id.index.0 - 1),
            Write::HardState(_) | Write::Snapshot(..) => None,
        });
        queued.min().unwrap_or(self.log.len() as u64)
    }

    fn booted(disk: Disk, count: usize) -> Self {
        let applied = disk.snapshot.as_ref().map_or(0, |snapshot| snapshot.last.index.0);
        Self {
            up: true,
            role: Role::Follower,
            hard_state: disk.hard_state,
            leader: None,
            log: disk.log.clone(),
            unloaded: None,
            commit: applied,
            applied,
            state: disk.snapshot.as_ref().map_or(0, |snapshot| snapshot.state),
            snapshot: disk.snapshot.clone(),
            matched: vec![0; count],
            next: vec![0; count],
            wrong_membership: None,
            last_membership: Arc::default(),
            lease_until: None,
            usage: Usage::default(),
            underreports_usage: false,
            given_up: None,
            queue: VecDeque::new(),
            disk,
        }
    }
}

impl Disk {
    fn take(&mut self, snapshot: &Snapshot, log: Vec<EntryFact>) {
        self.base = snapshot.last.index.0;
        if self.log.get(..log.len()).is_none_or(|held| held.last() != log.last()) {
            self.log = log;
        }
        self.snapshot = Some(snapshot.clone());
    }
}

fn fact(snapshot: &Snapshot) -> SnapshotFact<'_> {
    SnapshotFact { last: snapshot.last, membership: &snapshot.membership, data: snapshot.state }
}

fn put(log: &mut Vec<EntryFact>, entries: &[EntryFact]) {
    log.truncate(usize::try_from(entries[0].id.index.0).unwrap() - 1);
    log.extend_from_slice(entries);
}
