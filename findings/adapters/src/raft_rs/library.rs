//! What the adapter needs of a version of raft-rs. Messages and records have the types of 0.7.

use raft::eraftpb::{Entry, Message};
use seaworthy_sim::raft_library::*;

pub(super) const SHARED_CAPABILITIES: Capabilities = Capabilities {
    activation: Activation::WhenApplied,
    // Slow disks depose a leader by design: a follower answers a heartbeat only after the writes before it.
    unchecked: &[Property::LeaderStability],
    ..Capabilities::raft(&[])
};

/// The content of a `Ready`.
#[derive(Debug)]
pub struct Output {
    /// The argument for [`Library::on_persisted`].
    pub number: u64,
    /// A snapshot from the leader.
    pub snapshot: Option<Snapshot>,
    /// Entries to append.
    pub entries: Vec<Entry>,
    /// Messages that need not wait for the disk (thesis §10.2.1).
    pub early_messages: Vec<Message>,
    /// Messages that wait for all writes.
    pub messages: Vec<Message>,
    /// The last entry that may be applied; 0 if there is no new one.
    pub committed: LogIndex,
    /// Confirmed reads: the context of each, and the index that it waits for.
    pub reads: Vec<(Vec<u8>, LogIndex)>,
}

/// The calls that differ between the versions.
pub trait Library: SharedCalls + 'static {
    /// See [`RaftLibrary::SYSTEM`].
    const SYSTEM: &'static str;
    /// See [`RaftLibrary::CAPABILITIES`].
    const CAPABILITIES: Capabilities;
    /// See [`RaftLibrary::BUGS`].
    const BUGS: &'static [&'static str];
    /// Whether committed entries may wait. If not, the library has output until they are applied.
    const CAN_APPLY_LATER: bool = true;

    /// Starts the library on a disk whose snapshot has been applied.
    fn start(boot: &Boot<'_>, ticks: Ticks, disk: Disk) -> Self;
    /// Passes a message on. One that the library rejects counts as lost.
    fn receive(&mut self, message: Message);
    /// Takes the next `Ready`. The caller adds its records to the disk before any other call.
    fn next_output(&mut self) -> Option<Output>;
    /// Reports that the records of an output are durable.
    fn on_persisted(&mut self, number: u64);
    /// Reports that the entries up to `index` are applied.
    fn on_applied(&mut self, index: LogIndex);
    /// The configuration in force.
    fn membership(&self) -> Membership;
    /// Proposes these changes, or as many as this version can make at once. Returns `None` if it proposes nothing.
    fn propose_changes(&mut self, changes: &[Change]) -> Option<()>;
    /// Activates the membership change in the data of a committed entry.
    fn apply_change(&mut self, data: &[u8]);
    /// For how many ticks a leader has nothing to do, at least.
    fn idle_ticks(&self) -> usize;
}

/// The calls that are written alike for both versions.
pub trait SharedCalls {
    /// Whether this node is the leader.
    fn leads(&self) -> bool;
    /// The leader; `None` if this node knows none.
    fn leader(&self) -> Option<NodeId>;
    /// Appends an entry. Returns `None` if the library refuses.
    fn propose(&mut self, data: &[u8]) -> Option<()>;
    /// Begins a read, whose context is its id.
    fn read_index(&mut self, id: u64);
    /// Everything that the node has written, durable or not.
    fn disk(&self) -> &Disk;
    /// Mutable access to [`disk`](Self::disk).
    fn disk_mut(&mut self) -> &mut Disk;
    /// The current term, vote and commit index.
    fn hard_state(&self) -> HardState;
    /// The current role.
    fn role(&self) -> Role;
    /// Changes the role without an election. A candidate enters the next term, and sends nothing.
    fn set_role(&mut self, role: Role);
    /// The progress of the members, in any order.
    fn followers(&self) -> impl Iterator<Item = FollowerView>;
    /// Lets a tick pass. Returns whether a timeout has elapsed.
    fn tick(&mut self, election_timeout: usize) -> bool;
    /// The ticks since the election timer was reset.
    fn election_elapsed(&self) -> usize;
    /// Starts an election.
    fn campaign(&mut self);
    /// Begins a transfer of the leadership.
    fn transfer_leadership(&mut self, to: NodeId);
    /// Reports that a snapshot may not have arrived.
    fn report_lost_snapshot(&mut self, to: NodeId);
    /// Whether the log of this leader may hold a membership change that is not applied.
    fn has_pending_change(&self) -> bool;
}

/// The two versions have different types with the same fields and methods, which only a macro can share.
macro_rules! implement_shared_calls {
    ($raft:ident) => {
        impl SharedCalls for $raft::RawNode<DiskStorage> {
            fn disk(&self) -> &Disk {
                &self.raft.raft_log.store.0
            }

            fn disk_mut(&mut self) -> &mut Disk {
                &mut self.mut_store().0
            }

            fn hard_state(&self) -> HardState {
                let commit = LogIndex(self.raft.raft_log.committed);
                HardState { term: Term(self.raft.term), vote: NodeId::try_new(self.raft.vote), commit }
            }

            fn role(&self) -> Role {
                match self.raft.state {
                    $raft::StateRole::Follower => Role::Follower,
                    $raft::StateRole::PreCandidate => Role::PreCandidate,
                    $raft::StateRole::Candidate => Role::Candidate,
                    $raft::StateRole::Leader => Role::Leader,
                }
            }

            fn set_role(&mut self, role: Role) {
                match role {
                    Role::Follower => self.raft.become_follower(self.raft.term, $raft::INVALID_ID),
                    Role::PreCandidate => self.raft.become_pre_candidate(),
                    Role::Candidate => self.raft.become_candidate(),
                    Role::Leader => self.raft.become_leader(),
                }
            }

            fn followers(&self) -> impl Iterator<Item = FollowerView> {
                self.raft.prs().iter().map(|(number, progress)| {
                    FollowerView::new(
                        NodeId::new(*number),
                        LogIndex(progress.matched),
                        LogIndex(progress.next_idx),
                    )
                })
            }

            fn tick(&mut self, election_timeout: usize) -> bool {
                self.raft.set_randomized_election_timeout(election_timeout);
                self.raft.tick()
            }

            fn election_elapsed(&self) -> usize {
                self.raft.election_elapsed
            }

            fn campaign(&mut self) {
                $raft::RawNode::campaign(self).expect("a campaign is never refused");
            }

            fn transfer_leadership(&mut self, to: NodeId) {
                self.transfer_leader(to.get());
            }

            fn report_lost_snapshot(&mut self, to: NodeId) {
                self.report_snapshot(to.get(), $raft::SnapshotStatus::Failure);
            }

            fn has_pending_change(&self) -> bool {
                self.raft.has_pending_conf()
            }

            fn leads(&self) -> bool {
                self.role() == Role::Leader
            }

            fn leader(&self) -> Option<NodeId> {
                NodeId::try_new(self.raft.leader_id)
            }

            fn propose(&mut self, data: &[u8]) -> Option<()> {
                $raft::RawNode::propose(self, Vec::new(), data.to_vec()).ok()
            }

            fn read_index(&mut self, id: u64) {
                $raft::RawNode::read_index(self, id.to_le_bytes().into());
            }
        }
    };
}

implement_shared_calls!(raft);
implement_shared_calls!(raft_0_4);

/// The disk as the library's `Storage`.
pub struct DiskStorage(pub Disk);

/// The settings that both versions have.
macro_rules! shared_config {
    ($raft:ident, $settings:expr, $ticks:expr, $disk:expr) => {
        $raft::Config {
            id: $settings.id.get(),
            election_tick: $ticks.election_min as usize,
            heartbeat_tick: $ticks.heartbeat as usize,
            min_election_tick: $ticks.election_min as usize,
            max_election_tick: $ticks.election_max as usize,
            applied: $disk.snapshot().map_or(0, |snapshot| snapshot.last.index.0),
            max_size_per_msg: $settings.max_batch_bytes as u64,
            max_inflight_msgs: $settings.max_inflight_messages,
            check_quorum: $settings.check_quorum,
            pre_vote: $settings.pre_vote,
            ..Default::default()
        }
    };
}

pub(super) use shared_config;
