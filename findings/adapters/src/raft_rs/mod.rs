//! raft-rs as a [`Replica`]: passes each input to the library, and converts each `Ready` that it returns to effects.

mod inputs;
mod outputs;
pub mod bugs;
pub mod library;
mod version_0_7;
mod version_0_4;
mod convert;
mod message_facts;

use crate::ticks::Ticks;
use library::{DiskStorage, Library};
use raft::eraftpb::Message;
use seaworthy_core::config::Config as Settings;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::LogIndex;
use seaworthy_sim::observation::{HardStateFact, LogFacts, SnapshotFact};
use seaworthy_sim::prelude::*;
use seaworthy_sim::replica::disk_content::{Disk, Write};
use seaworthy_sim::replica::kv_service::KvService;
use seaworthy_sim::replica::{InitialState, MessageFacts, WriteFacts};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// raft-rs 0.7.0.
pub type RaftRs07 = RaftRs<raft::RawNode<DiskStorage>>;

/// raft-rs 0.4.0.
pub type RaftRs04 = RaftRs<raft_0_4::RawNode<DiskStorage>>;

/// A key-value server on the version `L` of raft-rs.
///
/// - The library's disk contains everything that the server has written, durable or not. The simulated disk follows it.
/// - A `Ready` is reported as persisted when all writes up to and including its own are durable.
pub struct RaftRs<L> {
    library: L,
    service: KvService,
    ticks: Ticks,
    settings: Settings,
    bugs: Vec<&'static str>,
    /// A copy of the library's configuration.
    membership: Membership,
    durable: WriteSeq,
    /// When the disk last finished a write or had none to do.
    disk_worked_at: Instant,
    /// The write with the last snapshot that was received from a leader.
    installed: WriteSeq,
    /// The last entry that the library has handed over to be applied.
    committed: LogIndex,
    /// The last membership change that was due, and the write of a commit index that covers it.
    commit_of_change: (LogIndex, WriteSeq),
    /// The write that each `Ready` waits for, and its number.
    persisting: VecDeque<(WriteSeq, u64)>,
    /// The followers to which a snapshot was sent, and when. Removed after a timeout.
    sent_snapshots: BTreeMap<NodeId, Instant>,
    /// The contexts of the forwarded reads that it has received as a leader.
    forwarded_reads: BTreeSet<Vec<u8>>,
    /// Term and leader after the last step.
    leader: (Term, Option<NodeId>),
}

impl<L: Library> Replica for RaftRs<L> {
    const SYSTEM: &'static str = L::SYSTEM;
    const CAPABILITIES: Capabilities = L::CAPABILITIES;
    const BUGS: &'static [&'static str] = L::BUGS;

    type Application = Store;
    type Message = Message;
    type Write = Write;
    type DurableState = Disk;

    fn design() -> Design {
        // The library silently drops a read that arrives before the leader's first commit.
        Design::new().no_early_reads()
    }

    fn founding_disk(initial: &InitialState) -> Disk {
        Disk::founding(initial)
    }

    fn persist(disk: &mut Disk, write: Write) {
        disk.write(write);
    }

    fn boot(boot: &Boot<'_>, now: Instant, disk: &Disk, effects: &mut Effects<Self>) -> Self {
        let mut disk = disk.clone();
        if let Some(write) = disk.name_founders_if_blank(boot) {
            effects.write(write);
        }
        let service = KvService::start(boot, disk.snapshot());
        let ticks = Ticks::new(boot.config, now);
        let stored_commit = disk.hard_state().commit;
        let library = L::start(boot, &ticks, disk);
        let mut node = Self {
            membership: library.membership(),
            library,
            service,
            ticks,
            settings: boot.config.clone(),
            bugs: L::BUGS.iter().copied().filter(|bug| boot.has_bug(bug)).collect(),
            durable: WriteSeq::ZERO,
            disk_worked_at: now,
            installed: WriteSeq::ZERO,
            committed: LogIndex::ZERO,
            commit_of_change: (stored_commit, WriteSeq::ZERO),
            persisting: VecDeque::new(),
            sent_snapshots: BTreeMap::new(),
            forwarded_reads: BTreeSet::new(),
            leader: (Term::ZERO, None),
        };
        node.step(now, Input::Timeout, effects);
        node
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        let timed_out = matches!(input, Input::Timeout);
        if self.persisting.is_empty() && self.commit_of_change.1 <= self.durable
            || matches!(input, Input::Persisted { .. })
        {
            self.disk_worked_at = now;
        }
        self.pass_time(now);
        self.on_input(now, input, effects);
        self.drain(now, effects);
        self.elect_sole_voter(now, effects);
        let leader = (self.library.hard_state().term, self.library.leader());
        let leader_changed = leader != std::mem::replace(&mut self.leader, leader);
        if leader_changed {
            self.service.fail_waiting_clients(leader.1, &mut effects.replies);
        }
        self.service.answer_reads(now, &mut effects.replies);
        if timed_out || leader_changed {
            self.ticks.draw_election_timeout();
        }
    }

    fn deadline(&self) -> Instant {
        if self.library.leads() {
            self.ticks.after(self.library.idle_ticks())
        } else if self.is_voter() && self.may_campaign() {
            self.ticks.after(self.ticks.to_election(self.library.election_elapsed()))
        } else {
            Instant::NEVER
        }
    }

    fn view(&self, view: &mut View) {
        let (state, disk) = (self.library.hard_state(), self.library.disk());
        (view.term, view.vote, view.commit) = (state.term, state.vote, state.commit);
        (view.role, view.leader) = (self.library.role(), self.library.leader());
        (view.applied, view.state_hash) = (self.service.applied(), self.service.hash());
        (view.last, view.snapshot) = (disk.last(), disk.snapshot().map(|snapshot| snapshot.last));
        view.show_membership(&self.membership);
        view.membership_index = view.applied;
        view.followers.clear();
        if view.role == Role::Leader {
            view.followers.extend(self.library.followers());
            view.followers.sort_by_key(|follower| follower.node);
        }
        if !self.has_bug(bugs::SHOWS_RAW_NEXT_INDEX) {
            // After a delayed rejection, the library's next index can be at or below its match index (raft-rs#555).
            for follower in &mut view.followers {
                follower.next = follower.next.max(follower.matched.next());
            }
        }
        // Messages in flight are unknown: the library forgets them whenever it probes a follower.
        view.usage.log_entries = Some(disk.len());
        view.usage.pending_reads = Some(self.service.pending_reads());
    }

    fn application(&self) -> Option<&Store> {
        Some(self.service.store())
    }

    fn describe_message(from: NodeId, to: NodeId, message: &Message) -> MessageFacts {
        message_facts::describe_message(from, to, message)
    }

    fn describe_write<'a>(write: &'a Write, log: &mut LogFacts) -> WriteFacts<'a> {
        write.describe(log)
    }

    fn describe_durable<'a>(disk: &'a Disk, log: &mut LogFacts) -> (HardStateFact, Option<SnapshotFact<'a>>) {
        disk.describe(log)
    }
}

impl<L> RaftRs<L> {
    fn has_bug(&self, name: &str) -> bool {
        self.bugs.contains(&name)
    }

    fn is_voter(&self) -> bool {
        self.membership.voters.contains(self.settings.id)
    }
}
