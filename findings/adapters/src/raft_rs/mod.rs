//! raft-rs as a [`RaftLibrary`]: passes each event to the library, and carries out each `Ready` that it returns.

mod inputs;
mod outputs;
pub mod bugs;
pub mod library;
mod version_0_7;
mod version_0_4;
mod convert;
mod message_facts;

use library::{DiskStorage, Library};
use raft::eraftpb::Message;
use seaworthy_core::config::Config as Settings;
use seaworthy_sim::raft_library::*;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// raft-rs 0.7.0.
pub type RaftRs07 = RaftNode<RaftRs<raft::RawNode<DiskStorage>>>;

/// raft-rs 0.4.0.
pub type RaftRs04 = RaftNode<RaftRs<raft_0_4::RawNode<DiskStorage>>>;

/// A node of the version `L` of raft-rs.
///
/// - The library's disk contains everything that the server has written, durable or not. The simulated disk follows it.
/// - A `Ready` is reported as persisted when all writes up to and including its own are durable.
pub struct RaftRs<L> {
    library: L,
    /// The current election timeout, in ticks. The library would draw its own from the operating system.
    election_timeout: usize,
    settings: Settings,
    bugs: Vec<&'static str>,
    /// A copy of the library's configuration.
    membership: Membership,
    /// The last durable write, as of the last event that reached the library.
    durable: WriteSeq,
    /// When the disk last finished a write or had none to do.
    disk_worked_at: Instant,
    /// The write with the last snapshot that was received from a leader.
    snapshot_write: WriteSeq,
    /// The last entry that the library has handed over to be applied.
    committed: LogIndex,
    /// The commit index that was stored for the last membership change that was due.
    commit_of_change: StoredCommit,
    persisting: VecDeque<PendingReady>,
    /// The followers to which a snapshot was sent, and when. Removed after a timeout.
    sent_snapshots: BTreeMap<NodeId, Instant>,
    /// The contexts of the forwarded reads that it has received as a leader.
    forwarded_reads: BTreeSet<Vec<u8>>,
    /// Term and leader after the last event.
    term_and_leader: (Term, Option<NodeId>),
}

/// Once `write` is durable, the commit index on the disk is at least `index`.
struct StoredCommit {
    index: LogIndex,
    write: WriteSeq,
}

/// A `Ready` that is not yet reported as persisted.
struct PendingReady {
    number: u64,
    /// The write that it waits for.
    write: WriteSeq,
}

impl<L: Library> RaftLibrary for RaftRs<L> {
    const SYSTEM: &'static str = L::SYSTEM;
    const CAPABILITIES: Capabilities = L::CAPABILITIES;
    const BUGS: &'static [&'static str] = L::BUGS;
    // More ticks give election timeouts more possible values.
    const TICKS_PER_HEARTBEAT: u32 = 10;

    type Message = Message;

    fn design() -> Design {
        // The library silently drops a read that arrives before the leader's first commit.
        Design::new().no_early_reads()
    }

    fn start(boot: &Boot<'_>, io: &mut Io<'_, Self>) -> Self {
        let library = L::start(boot, io.ticks(), io.disk().clone());
        let mut node = Self {
            membership: library.membership(),
            library,
            election_timeout: 0,
            settings: boot.config.clone(),
            bugs: L::BUGS.iter().copied().filter(|bug| boot.has_bug(bug)).collect(),
            durable: io.durable(),
            disk_worked_at: io.now(),
            snapshot_write: WriteSeq::ZERO,
            committed: LogIndex::ZERO,
            commit_of_change: StoredCommit { index: io.disk().hard_state().commit, write: WriteSeq::ZERO },
            persisting: VecDeque::new(),
            sent_snapshots: BTreeMap::new(),
            forwarded_reads: BTreeSet::new(),
            term_and_leader: (Term::ZERO, None),
        };
        let needs_new_timeout = true;
        node.finish_event(needs_new_timeout, io);
        node
    }

    fn handle(&mut self, event: Event<Message>, io: &mut Io<'_, Self>) {
        // This event can arrive in the middle of `drain`, so it must not start another one.
        if let Event::Compact { snapshot, compacted } = event {
            return self.compact(snapshot, compacted, io);
        }
        let mut has_timed_out = false;
        if matches!(event, Event::Tick) {
            has_timed_out = self.tick(io);
            if !has_timed_out {
                return;
            }
        }
        self.watch_disk_and_snapshots(io);
        self.on_event(event, io);
        self.finish_event(has_timed_out, io);
    }

    fn state(&self) -> State {
        let HardState { term, vote, commit } = self.library.hard_state();
        let disk = self.library.disk();
        State {
            role: self.library.role(),
            term,
            vote,
            leader: self.library.leader(),
            commit,
            last: disk.last(),
            followers: if self.library.leads() { self.followers() } else { Vec::new() },
            membership: Some(self.membership.clone()),
            idle_ticks: self.idle_ticks(),
            // Messages in flight are unknown: the library forgets them whenever it probes a follower.
            usage: ReportedUsage { log_entries: Some(disk.len()), ..ReportedUsage::default() },
            ..State::default()
        }
    }

    fn describe(message: &Message) -> (Term, RaftMessage) {
        (Term(message.term), message_facts::describe(message))
    }
}

impl<L: Library> RaftRs<L> {
    /// Carries out the library's output. Draws an election timeout if asked to, or if the term or leader has changed.
    fn finish_event(&mut self, needs_new_timeout: bool, io: &mut Io<'_, Self>) {
        self.drain(io);
        self.elect_sole_voter(io);
        let before = self.term_and_leader;
        self.term_and_leader = (self.library.hard_state().term, self.library.leader());
        if needs_new_timeout || self.term_and_leader != before {
            let Ticks { election_min, election_max, .. } = io.ticks();
            self.election_timeout = io.random(election_min..election_max) as usize;
        }
    }

    /// The number of ticks until the next timeout, or [`u64::MAX`] if there will be none.
    fn idle_ticks(&self) -> u64 {
        if self.library.leads() {
            self.library.idle_ticks() as u64
        } else if self.is_voter() && self.may_campaign() {
            self.election_timeout.saturating_sub(self.library.election_elapsed()) as u64
        } else {
            u64::MAX
        }
    }

    fn followers(&self) -> Vec<FollowerView> {
        let mut followers = Vec::from_iter(self.library.followers());
        if !self.has_bug(bugs::SHOWS_RAW_NEXT_INDEX) {
            // After a delayed rejection, the library's next index can be at or below its match index (raft-rs#555).
            for follower in &mut followers {
                follower.next = follower.next.max(follower.matched.next());
            }
        }
        followers
    }

    fn has_bug(&self, name: &str) -> bool {
        self.bugs.contains(&name)
    }

    fn is_voter(&self) -> bool {
        self.membership.voters.contains(self.settings.id)
    }
}
