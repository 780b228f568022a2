//! Random runs of a small Raft, in one of its legal variants, and either correct or with one injected bug. A correct one must
//! cause no violation. Each bug must be found whatever the variant, and in the plain Raft only by the checkers listed for it.

mod reads;
mod changes;

use super::scripted_cluster::{ScriptedCluster, Snapshot, Write, limits};
use crate::base::declarations::design::DeclaredDesign;
use crate::base::observation::{EntryFact, Promise};
use crate::base::property::{Property, Violation};
use crate::base::randomness::{Randomness, Stream};
use crate::checking::{Delivery, Limits};
use reads::Reads;
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};
use seaworthy_test_support::test_size::plain_or_gate;
use std::collections::BTreeSet;
use std::num::NonZeroU64;

const SNAPSHOT_INTERVAL: NonZeroU64 = NonZeroU64::new(4).unwrap();

/// A deviation from the correct Raft.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum InjectedBug {
    VoteNotGated,
    CampaignNotGated,
    AckNotGated,
    VotesTwice,
    NoLogCheck,
    CountsStaleVotes,
    HalfIsQuorum,
    CountsItselfEarly,
    CommitsEarlierTerm,
    NoPrevCheck,
    TruncatesAlways,
    CommitsUnverified,
    AcksWholeLog,
    MatchRegresses,
    CommitRegresses,
    LeadsAgainAfterRestart,
    SurvivorsOutOfOrder,
    LosesDurableEntries,
    AppliesTwice,
    InstallsAlways,
    InstallsOtherState,
    /// Only with early vote requests.
    CountsOwnVoteEarly,
    /// This and the rest only with reads.
    AnyRoundConfirms,
    ReadsBeforeOwnCommit,
    ReadsBeforeApply,
}

/// A legal difference from the paper.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Variant {
    /// A node stores a received snapshot and loads it later, as it does after a restart. It may apply older entries
    /// until then.
    LoadsLater,
    /// A node loads a received snapshot even though its log has those entries.
    LoadsOverHeldEntries,
    /// A node's commit index doesn't follow a snapshot that it receives or starts from.
    CommitLagsBehindSnapshot,
    DurableStateMachine,
    /// A node keeps naming its former leader until it hears from a new one.
    KeepsOldHint,
    /// A node names the candidate that it voted for as the leader.
    HintsAtItsVote,
    /// A leader forgets a match index now and then.
    Reconnects,
    EarlyVoteRequests,
    /// The first entry of each leader holds the unchanged configuration.
    RepeatsConfiguration,
    /// A leader appends an entry for some reads, and answers when that is applied.
    ReadsThroughLog,
    FollowerReads,
    /// Reads wait for the leader's next round, and share it.
    BatchedReads,
    JointConsensus,
    /// Snapshots are due regularly, but a node that has been removed takes none.
    OnlyMembersCompact,
}

const READS: &[Variant] = &[Variant::ReadsThroughLog, Variant::FollowerReads, Variant::BatchedReads];

const CHANGES: &[Variant] = &[Variant::JointConsensus, Variant::OnlyMembersCompact];

const READS_AND_CHANGES: &[Variant] =
    &[Variant::ReadsThroughLog, Variant::FollowerReads, Variant::BatchedReads, Variant::JointConsensus];

const VARIANTS: &[Variant] = &[
    Variant::LoadsLater,
    Variant::LoadsOverHeldEntries,
    Variant::CommitLagsBehindSnapshot,
    Variant::DurableStateMachine,
    Variant::KeepsOldHint,
    Variant::HintsAtItsVote,
    Variant::Reconnects,
    Variant::EarlyVoteRequests,
    Variant::RepeatsConfiguration,
];

#[derive(Clone, Debug)]
struct Message {
    from: u64,
    to: u64,
    term: u64,
    body: Body,
}

#[derive(Clone, Debug)]
enum Body {
    RequestVote { last: EntryId },
    Vote,
    Append { prev: EntryId, entries: Vec<EntryFact>, commit: u64 },
    Ack { matched: u64 },
    Install { snapshot: Snapshot },
    Probe { round: u64 },
    Probed { round: u64 },
    ReadIndex { token: u64 },
    ReadIndexReply { token: u64, index: u64 },
}

struct RandomizedRaft {
    cluster: ScriptedCluster,
    random: Randomness,
    count: u64,
    bug: Option<InjectedBug>,
    variants: &'static [Variant],
    network: Vec<(Message, Delivery)>,
    /// For each node the messages that wait, each with the number of writes that must become durable before it leaves.
    held: Vec<Vec<(usize, Message)>>,
    votes: Vec<BTreeSet<u64>>,
    reads: Reads,
}

/// Runs one seed. Returns the violation found, the highest commit index and the number of answered reads.
fn run(seed: u64, variants: &'static [Variant], bug: Option<InjectedBug>) -> (Option<Violation>, u64, u64) {
    let snapshot_interval = variants.contains(&Variant::OnlyMembersCompact).then_some(SNAPSHOT_INTERVAL);
    let early_vote_requests = variants.contains(&Variant::EarlyVoteRequests);
    let count = 3 + seed % 3;
    let size = usize::try_from(count).unwrap();
    let mut raft = RandomizedRaft {
        cluster: ScriptedCluster::limited(count, Limits { snapshot_interval, ..limits() })
            .hearing()
            .with_design(DeclaredDesign { early_vote_requests, ..Default::default() }.builder()),
        random: Randomness::seeded(seed),
        count,
        bug,
        variants,
        network: Vec::new(),
        held: vec![Vec::new(); size],
        votes: vec![BTreeSet::new(); size],
        reads: Reads::default(),
    };
    for _ in 0..3000 {
        raft.cluster.now.0 += 1;
        raft.act();
        raft.answer_reads();
        if raft.cluster.found().is_some() {
            break;
        }
    }
    let committed = raft.cluster.nodes.iter().map(|node| node.commit).max().unwrap();
    (raft.cluster.found().cloned(), committed, raft.reads.answered)
}

impl RandomizedRaft {
    fn below(&mut self, bound: u64) -> u64 {
        self.random.below(Stream::Swarm, bound)
    }

    fn has(&self, bug: InjectedBug) -> bool {
        self.bug == Some(bug)
    }

    fn is(&self, variant: Variant) -> bool {
        self.variants.contains(&variant)
    }

    fn position(node: u64) -> usize {
        usize::try_from(node).unwrap() - 1
    }

    /// Does one random action, unless it is impossible in the current state.
    fn act(&mut self) {
        let leaders: Vec<u64> =
            (1..).zip(&self.cluster.nodes).filter(|(_, it)| it.leads()).map(|(n, _)| n).collect();
        let node = if !leaders.is_empty() && self.below(2) == 0 {
            leaders[usize::try_from(self.below(leaders.len() as u64)).unwrap()]
        } else {
            1 + self.below(self.count)
        };
        let up = self.cluster.node(node).up;
        let leads = self.cluster.node(node).leads();
        match self.below(1000) {
            0..500 if !self.network.is_empty() => self.deliver(),
            500..750 if up && !self.cluster.node(node).queue.is_empty() => self.sync_one(node),
            750..752 if up && !leads && self.is_voter(node) => self.campaign(node),
            752..770 if up && leaders.is_empty() && self.is_voter(node) => self.campaign(node),
            770..800 if up && leads => self.cluster.propose(node),
            800..830 if up && self.cluster.node(node).unloaded.is_some() => self.work_on_state(node),
            830..835 if leads && self.is(Variant::Reconnects) => self.reconnect(node),
            835..860 if up && READS.iter().any(|variant| self.is(*variant)) => self.act_on_reads(node),
            860..880 if leads && self.is(Variant::JointConsensus) => self.begin_change(node),
            800..985 if up && leads => self.send_append(node),
            985..990 if up && !self.is(Variant::OnlyMembersCompact) => self.take_snapshot(node),
            990..993 if up => self.crash(node),
            993.. if !up => self.boot(node),
            _ => {}
        }
        if self.network.len() > 40 {
            let lost = self.below(40);
            self.network.swap_remove(usize::try_from(lost).unwrap());
        }
    }

    /// Sends a message at once, or if `gated` after all queued writes of its sender are durable.
    fn send(&mut self, gated: bool, message: Message) {
        let wait = if gated { self.cluster.node(message.from).queue.len() } else { 0 };
        if wait == 0 {
            self.release(message);
        } else {
            self.held[Self::position(message.from)].push((wait, message));
        }
    }

    fn send_now(&mut self, from: u64, to: u64, body: Body) {
        let term = self.cluster.term(from);
        self.release(Message { from, to, term, body });
    }

    fn release(&mut self, message: Message) {
        let promise = match message.body {
            Body::RequestVote { last } => Promise::Campaign { last },
            Body::Vote => Promise::Vote,
            Body::Append { .. } | Body::Install { .. } | Body::Probe { .. } => Promise::Lead,
            Body::Probed { .. } | Body::ReadIndex { .. } | Body::ReadIndexReply { .. } => Promise::Nothing,
            Body::Ack { matched } => Promise::Acknowledge { matched: LogIndex(matched) },
        };
        self.cluster.release(message.from, message.to, message.term, promise);
        let mut delivery = self.cluster.post(message.from, message.to, promise);
        delivery.term = Term(message.term);
        if let Body::Append { prev, entries, .. } = &message.body {
            delivery.about = *prev;
            delivery.entries = u32::try_from(entries.len()).unwrap();
        }
        self.network.push((message, delivery));
    }

    fn sync_one(&mut self, node: u64) {
        self.cluster.sync_one(node);
        let held = std::mem::take(&mut self.held[Self::position(node)]);
        for (wait, message) in held {
            if wait == 1 {
                self.release(message);
            } else {
                self.held[Self::position(node)].push((wait - 1, message));
            }
        }
        self.count_votes(node);
        self.advance(node);
    }

    fn crash(&mut self, node: u64) {
        if self.has(InjectedBug::SurvivorsOutOfOrder) && self.cluster.node(node).queue.len() > 1 {
            self.cluster.node(node).queue.pop_front();
        }
        let queued = self.cluster.node(node).queue.len() as u64;
        let survive = self.below(queued + 1);
        let led = self.cluster.node(node).role == Role::Leader;
        self.cluster.crash(node, usize::try_from(survive).unwrap());
        self.held[Self::position(node)].clear();
        let disk = &mut self.cluster.node(node).disk;
        let covered = usize::try_from(disk.base).unwrap();
        if self.has(InjectedBug::LosesDurableEntries) && covered < self.cluster.node(node).disk.log.len() {
            self.cluster.node(node).disk.log.pop();
        }
        if led && self.has(InjectedBug::LeadsAgainAfterRestart) {
            self.boot(node);
            self.cluster.lead(node);
        }
    }

    fn boot(&mut self, node: u64) {
        self.votes[Self::position(node)].clear();
        let before = self.cluster.node(node).clone();
        let [is_durable, loads_later, commit_lags] =
            [Variant::DurableStateMachine, Variant::LoadsLater, Variant::CommitLagsBehindSnapshot]
                .map(|variant| self.is(variant));
        self.cluster.boot_with(node, |it| {
            let applied = &before.log[..usize::try_from(before.applied).unwrap()];
            if is_durable && it.applied < before.applied && it.log.starts_with(applied) {
                it.applied = before.applied;
                it.state = before.state;
            } else if loads_later {
                it.unloaded = it.snapshot.clone();
                it.commit = 0;
                it.applied = 0;
                it.state = 0;
            } else if commit_lags {
                it.commit = 0;
            }
        });
    }

    /// A node enters a term, or votes in it.
    fn adopt(&mut self, node: u64, term: u64, vote: Option<u64>) {
        let old = self.cluster.node(node).leader.filter(|_| self.is(Variant::KeepsOldHint));
        self.cluster.adopt(node, term, vote);
        let hint = vote.filter(|_| self.is(Variant::HintsAtItsVote)).map(NodeId::new).or(old);
        if self.cluster.node(node).leader.is_none() && hint.is_some() {
            self.cluster.node(node).leader = hint;
            self.cluster.step(node);
        }
    }

    fn reconnect(&mut self, leader: u64) {
        let follower = 1 + self.below(self.count);
        self.cluster.receive_ack(leader, follower, 0);
    }

    /// The state machine of a node with an unloaded snapshot applies an entry that it was given before, or loads the snapshot.
    fn work_on_state(&mut self, node: u64) {
        let it = self.cluster.node(node);
        if it.applied < it.commit && self.below(2) == 0 {
            self.cluster.apply(node, true);
        } else {
            self.cluster.load_snapshot(node);
        }
        self.cluster.step(node);
    }

    fn campaign(&mut self, node: u64) {
        self.cluster.campaign(node);
        self.votes[Self::position(node)] = BTreeSet::from([node]);
        let term = self.cluster.term(node);
        let last = self.cluster.last(node);
        for to in (1..=self.count).filter(|to| *to != node) {
            // Even an early request names only a durable log.
            let is_early = self.is(Variant::EarlyVoteRequests)
                && self.cluster.node(node).queue.iter().all(|write| matches!(write, Write::HardState(_)));
            let gated = !self.has(InjectedBug::CampaignNotGated) && !is_early;
            self.send(gated, Message { from: node, to, term, body: Body::RequestVote { last } });
        }
    }

    fn send_append(&mut self, leader: u64) {
        let to = 1 + self.below(self.count);
        if to == leader {
            return;
        }
        let matched = self.cluster.node(leader).matched[Self::position(to)];
        let end = self.cluster.last(leader).index.0;
        let prev = if self.below(4) == 0 { matched + self.below(end - matched + 1) } else { matched };
        let snapshot = self.cluster.node(leader).snapshot.clone().expect("the initial nodes have one");
        if prev < snapshot.last.index.0 {
            let term = self.cluster.term(leader);
            self.send(false, Message { from: leader, to, term, body: Body::Install { snapshot } });
            return;
        }
        let size = usize::try_from(self.below(4)).unwrap();
        let log = &self.cluster.node(leader).log;
        let before = usize::try_from(prev).unwrap();
        let entries = log[before..].iter().take(size).copied().collect();
        let prev = if before == 0 { EntryId::ZERO } else { log[before - 1].id };
        let commit = self.cluster.node(leader).commit;
        let term = self.cluster.term(leader);
        self.send(false, Message { from: leader, to, term, body: Body::Append { prev, entries, commit } });
    }

    fn deliver(&mut self) {
        let chosen = usize::try_from(self.below(self.network.len() as u64)).unwrap();
        let (message, delivery) =
            if self.below(10) == 0 { self.network[chosen].clone() } else { self.network.swap_remove(chosen) };
        let me = message.to;
        if !self.cluster.node(me).up {
            return;
        }
        self.cluster.arrive(delivery);
        let stale = message.term < self.cluster.term(me);
        if message.term > self.cluster.term(me) && !matches!(message.body, Body::RequestVote { .. }) {
            self.adopt(me, message.term, None);
        }
        match &message.body {
            Body::RequestVote { last } => self.on_request_vote(&message, *last),
            Body::Vote if !stale || self.has(InjectedBug::CountsStaleVotes) => self.on_vote(me, message.from),
            Body::Append { prev, entries, commit } if !stale => {
                self.on_append(&message, *prev, entries, *commit);
            }
            Body::Ack { matched } if !stale => self.on_ack(me, message.from, *matched),
            Body::Install { snapshot } if !stale => self.on_install(&message, snapshot.clone()),
            Body::Probe { round } if !stale => {
                self.cluster.step(me);
                self.send_now(me, message.from, Body::Probed { round: *round });
            }
            Body::Probed { round } if !stale => {
                self.cluster.step(me);
                self.on_probed(me, message.from, *round);
            }
            Body::ReadIndex { token } => {
                self.cluster.step(me);
                self.queue_read(me, message.from, *token);
            }
            Body::ReadIndexReply { token, index } => self.confirm_read(me, *token, *index),
            _ => self.cluster.step(me),
        }
    }

    fn on_request_vote(&mut self, message: &Message, last: EntryId) {
        let me = message.to;
        let term = self.cluster.term(me);
        let candidate = NodeId::new(message.from);
        let vote = self.cluster.node(me).hard_state.vote;
        let newer = message.term > term;
        let free = newer || message.term == term && vote.is_none_or(|vote| vote == candidate);
        let again = message.term == term && self.has(InjectedBug::VotesTwice);
        let current = last >= self.cluster.last(me) || self.has(InjectedBug::NoLogCheck);
        if (free || again) && current {
            if newer || vote.is_none() {
                self.adopt(me, message.term, Some(message.from));
            }
            let gated = !self.has(InjectedBug::VoteNotGated);
            self.send(gated, Message { from: me, to: message.from, term: message.term, body: Body::Vote });
        } else if newer {
            self.adopt(me, message.term, None);
        }
    }

    fn on_vote(&mut self, me: u64, voter: u64) {
        self.votes[Self::position(me)].insert(voter);
        self.count_votes(me);
    }

    fn count_votes(&mut self, me: u64) {
        let waits_for_own_vote =
            self.is(Variant::EarlyVoteRequests) && !self.has(InjectedBug::CountsOwnVoteEarly);
        let it = self.cluster.node(me);
        if it.role != Role::Candidate || waits_for_own_vote && it.disk.hard_state != it.hard_state {
            return;
        }
        let votes = self.votes[Self::position(me)].clone();
        let is_half = self.has(InjectedBug::HalfIsQuorum) && votes.len() as u64 >= self.count / 2;
        if is_half || self.is_quorum(me, |voter| votes.contains(&voter)) {
            if self.is(Variant::RepeatsConfiguration) {
                let unchanged = self.cluster.membership(me, 0);
                self.cluster.configure_next_entry(&unchanged);
            }
            self.cluster.lead(me);
        }
    }

    fn on_append(&mut self, message: &Message, prev: EntryId, entries: &[EntryFact], commit: u64) {
        let me = message.to;
        let before = usize::try_from(prev.index.0).unwrap();
        self.cluster.node(me).role = Role::Follower;
        self.cluster.node(me).leader = Some(NodeId::new(message.from));
        let log = self.cluster.node(me).log.clone();
        let held = if before == 0 { Some(EntryId::ZERO) } else { log.get(before - 1).map(|entry| entry.id) };
        let matches = held == Some(prev) || held.is_some() && self.has(InjectedBug::NoPrevCheck);
        if !matches {
            self.cluster.step(me);
            return;
        }
        let same = entries.iter().zip(&log[before..]).take_while(|(new, old)| new.id == old.id).count();
        let keep = if self.has(InjectedBug::TruncatesAlways) { 0 } else { same };
        if keep < entries.len() {
            self.cluster.append(me, &entries[keep..]);
        }
        self.cluster.step(me);
        let verified = prev.index.0 + entries.len() as u64;
        let end = self.cluster.last(me).index.0;
        let bound = if self.has(InjectedBug::CommitsUnverified) { end } else { verified };
        let target = commit.min(bound);
        if target > self.cluster.node(me).commit {
            self.commit(me, target);
        } else if target < self.cluster.node(me).commit && self.has(InjectedBug::CommitRegresses) {
            self.cluster.node(me).commit = target;
            self.cluster.step(me);
        }
        let matched = if self.has(InjectedBug::AcksWholeLog) { end } else { verified };
        let gated = !self.has(InjectedBug::AckNotGated);
        self.send(
            gated,
            Message { from: me, to: message.from, term: message.term, body: Body::Ack { matched } },
        );
    }

    /// Takes a snapshot, unless there are no new applied entries or the last snapshot is not durable yet.
    fn take_snapshot(&mut self, node: u64) {
        let it = self.cluster.node(node);
        let covered = it.snapshot.as_ref().map_or(0, |snapshot| snapshot.last.index.0);
        let is_writing = it.queue.iter().any(|write| matches!(write, Write::Snapshot(..)));
        if covered < it.applied && !is_writing {
            self.cluster.take_snapshot(node);
        }
    }

    fn on_install(&mut self, message: &Message, mut snapshot: Snapshot) {
        let me = message.to;
        let last = snapshot.last;
        self.cluster.node(me).role = Role::Follower;
        self.cluster.node(me).leader = Some(NodeId::new(message.from));
        let skips_held = !self.is(Variant::LoadsOverHeldEntries);
        let it = self.cluster.node(me);
        let stored = it.unloaded.as_ref().map_or(0, |snapshot| snapshot.last.index.0);
        let is_needless = last.index.0 <= it.commit.max(it.applied).max(stored)
            || skips_held && it.log.iter().any(|entry| entry.id == last);
        snapshot.state += u64::from(self.has(InjectedBug::InstallsOtherState));
        if self.has(InjectedBug::InstallsAlways) {
            self.cluster.install_snapshot(message.from, me, snapshot);
        } else if !is_needless {
            self.cluster.store_snapshot(message.from, me, snapshot);
            if !self.is(Variant::CommitLagsBehindSnapshot) {
                self.cluster.node(me).commit = last.index.0;
            }
            if !self.is(Variant::LoadsLater) {
                self.cluster.load_snapshot(me);
            }
        }
        self.cluster.step(me);
        let body = Body::Ack { matched: last.index.0 };
        self.send(true, Message { from: me, to: message.from, term: message.term, body });
    }

    fn on_ack(&mut self, me: u64, from: u64, matched: u64) {
        if self.cluster.node(me).role != Role::Leader {
            return;
        }
        let known = self.cluster.node(me).matched[Self::position(from)];
        if matched > known || self.has(InjectedBug::MatchRegresses) {
            self.cluster.receive_ack(me, from, matched);
        }
        self.advance(me);
    }

    /// A leader commits the entries that a quorum holds.
    fn advance(&mut self, me: u64) {
        if self.cluster.node(me).role != Role::Leader {
            return;
        }
        let has_appended = self.leave_joint(me);
        let early = self.has(InjectedBug::CountsItselfEarly);
        let node = self.cluster.node(me);
        let mut reached = node.matched.clone();
        reached[Self::position(me)] = if early { node.log.len() as u64 } else { node.durable_end() };
        let mut agreed = self.agreed_index(me, &reached);
        if self.has(InjectedBug::HalfIsQuorum) {
            reached.sort();
            agreed = reached[reached.len() / 2];
        }
        let counts_any_term = self.has(InjectedBug::CommitsEarlierTerm);
        let node = self.cluster.node(me);
        let is_own = || node.log[usize::try_from(agreed).unwrap() - 1].id.term == node.hard_state.term;
        if node.commit < agreed && (counts_any_term || is_own()) {
            self.step_down_if_removed(me, agreed);
            self.commit(me, agreed);
        } else if has_appended {
            self.cluster.step(me);
        }
    }

    fn commit(&mut self, node: u64, commit: u64) {
        if self.is(Variant::OnlyMembersCompact) {
            return self.commit_and_compact(node, commit);
        }
        self.cluster.load_snapshot(node);
        if self.has(InjectedBug::AppliesTwice) && self.below(10) == 0 {
            let payload = self.cluster.node(node).log[0].payload;
            self.cluster.node(node).state ^= payload;
        }
        self.cluster.commit(node, commit);
    }
}

#[test]
fn a_correct_raft_commits_entries_without_violations() {
    let alone = VARIANTS.chunks(1).map(|variant| (variant, 50));
    for (variants, seeds) in alone.chain([(&[][..], 500), (VARIANTS, 200), (CHANGES, 200)]) {
        let mut committed = 0;
        let seeds = plain_or_gate(seeds / 5, seeds);
        for seed in 0..seeds {
            let (found, commit, _) = run(seed, variants, None);
            assert_eq!(found, None, "{variants:?}, seed {seed}");
            committed += commit;
        }
        assert!(committed > 10 * seeds, "{variants:?} commits too few entries: {committed}");
    }
}

#[test]
fn a_correct_raft_answers_reads_without_violations() {
    let seeds = plain_or_gate(20, 200);
    for variants in READS.chunks(1).chain([READS, READS_AND_CHANGES]) {
        let mut answered = 0;
        for seed in 0..seeds {
            let (found, _, reads) = run(seed, variants, None);
            assert_eq!(found, None, "{variants:?}, seed {seed}");
            answered += reads;
        }
        assert!(answered > 3 * seeds, "{variants:?} answers too few reads: {answered}");
    }
}

#[test]
fn each_bug_in_reads_breaks_its_rule() {
    for (bug, rule) in [
        (InjectedBug::AnyRoundConfirms, "linearizability.read_quorum"),
        (InjectedBug::ReadsBeforeOwnCommit, "linearizability.read_index"),
        (InjectedBug::ReadsBeforeApply, "linearizability.read_index"),
    ] {
        let found = (0..500).find_map(|seed| run(seed, READS, Some(bug)).0);
        assert_eq!(found.and_then(|found| found.rule).map(|rule| rule.name), Some(rule), "{bug:?}");
    }
}

#[test]
fn an_early_request_for_votes_does_not_make_the_own_vote_count_early() {
    let bug = Some(InjectedBug::CountsOwnVoteEarly);
    let found = (0..100).find_map(|seed| run(seed, &[Variant::EarlyVoteRequests], bug).0);
    assert_eq!(found.map(|found| found.property), Some(Property::LeaderQuorum));
}

#[test]
fn each_bug_is_found_by_the_checkers_listed_for_it() {
    use InjectedBug::*;
    use Property::*;
    let table: &[(InjectedBug, &[Property])] = &[
        (VoteNotGated, &[PersistBeforeSend]),
        (CampaignNotGated, &[PersistBeforeSend]),
        (AckNotGated, &[PersistBeforeSend]),
        (VotesTwice, &[VoteOnce, PersistBeforeSend]),
        (NoLogCheck, &[LeaderCompleteness]),
        (CountsStaleVotes, &[ElectionSafety, LeaderQuorum]),
        (HalfIsQuorum, &[ElectionSafety, LeaderQuorum, CommitJustified]),
        (CountsItselfEarly, &[CommitJustified]),
        (CommitsEarlierTerm, &[CommitJustified]),
        (NoPrevCheck, &[LogMatching, PersistBeforeSend, StateMachineSafety]),
        (
            TruncatesAlways,
            &[MatchSoundness, CommitJustified, StateMachineSafety, Order, Durability, LogMatching],
        ),
        (CommitsUnverified, &[StateMachineSafety]),
        (AcksWholeLog, &[PersistBeforeSend, MatchSoundness, Order]),
        (MatchRegresses, &[Monotonicity]),
        (CommitRegresses, &[Monotonicity]),
        (LeadsAgainAfterRestart, &[ElectionSafety]),
        (SurvivorsOutOfOrder, &[CrashConsistency]),
        (LosesDurableEntries, &[CrashConsistency]),
        (AppliesTwice, &[ReplicasAgree, SnapshotMatchesLog]),
        (InstallsAlways, &[Order, Monotonicity, Durability]),
        (InstallsOtherState, &[SnapshotMatchesLog]),
    ];
    for (bug, expected) in table {
        let is_found_in_variants = (0..100).any(|seed| run(seed, VARIANTS, Some(*bug)).0.is_some());
        assert!(is_found_in_variants, "{bug:?} was not found with all variants");
        let findings: Vec<_> = (0..100)
            .filter_map(|seed| run(seed, &[], Some(*bug)).0.map(|violation| (seed, violation)))
            .take(plain_or_gate(5, 100))
            .collect();
        assert!(!findings.is_empty(), "{bug:?} was not found");
        for (seed, found) in findings {
            assert!(expected.contains(&found.property), "{bug:?}, seed {seed}: {found:?}");
        }
    }
}
