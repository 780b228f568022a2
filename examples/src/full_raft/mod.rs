//! Connects a Raft with reads, snapshots, membership changes and leadership transfer to the simulator.
//! `docs/your-raft.md` explains this file. Like the Raft starter, it depends only on `seaworthy-sim`.

pub mod raft;

use raft::{Body, Bugs, Config, Message, Output, Raft};
use seaworthy_sim::raft_library::*;

impl RaftLibrary for Raft {
    const SYSTEM: &'static str = "full-raft";
    const CAPABILITIES: Capabilities = Capabilities::raft(&[
        Feature::MinorityDown,
        Feature::Snapshots,
        Feature::MembershipChanges,
        Feature::Learners,
        Feature::LeadershipTransfer,
    ]);
    const BUGS: &'static [&'static str] =
        &["reads_before_commit", "old_round_confirms", "transfer_never_ends", "replaces_in_memory"];

    type Message = Message;

    fn design() -> Design {
        Design::new().blocking_sync().learners_campaign()
    }

    fn start(boot: &Boot<'_>, io: &mut Io<'_, Self>) -> Self {
        Self::new(config(boot), io.disk().clone(), io.now())
    }

    fn handle(&mut self, event: Event<Message>, io: &mut Io<'_, Self>) {
        self.now = io.now();
        match event {
            Event::Message { message, .. } => self.on_message(message),
            Event::Timeout => self.on_timeout(),
            Event::Campaign => self.campaign(),
            Event::Propose { id, data } => self.append_command(data).map_or_else(|| io.refuse(id), drop),
            Event::Read { id, .. } => self.begin_read(id),
            Event::Compact { snapshot, .. } => self.compact(snapshot.last.index, snapshot.data),
            Event::ChangeMembers { changes, .. } => self.change_membership(changes[0]),
            Event::Transfer(successor) => self.transfer_leadership(successor),
            Event::Tick | Event::Synced { .. } | Event::StepDown => {}
        }
        for output in self.outputs.drain(..) {
            match output {
                Output::Write(write) => io.write(write),
                Output::Send(to, message) => io.send(to, message),
                Output::ReadConfirmed { id, index } => io.confirm_read(id, index),
                Output::ReadRefused { id } => io.refuse(id),
                Output::Restore(snapshot) => io.restore(&snapshot),
            }
        }
        self.disk.entries(io.applied().next(), self.commit.next()).iter().for_each(|entry| io.apply(entry));
    }

    fn state(&self) -> State {
        let followers = self.followers.iter();
        State {
            role: self.role,
            term: self.term(),
            vote: self.disk.hard_state().vote,
            leader: self.leader,
            commit: self.commit,
            last: self.disk.last(),
            followers: followers.map(|(node, it)| FollowerView::new(*node, it.matched, it.next)).collect(),
            membership: Some(self.members.clone()),
            deadline: self.deadline,
            ..State::default()
        }
    }

    fn describe(message: &Message) -> (Term, RaftMessage) {
        let described = match &message.body {
            Body::RequestVote { last } => RaftMessage::RequestVote { last: *last },
            Body::Vote { granted } => RaftMessage::VoteReply { granted: *granted },
            Body::Append { previous, entries, .. } => {
                RaftMessage::AppendEntries { previous: *previous, entries: entries.len() }
            }
            Body::Accepted { matched } => RaftMessage::AppendReply { matched: Some(*matched) },
            Body::Rejected { .. } => RaftMessage::AppendReply { matched: None },
            Body::Probe { .. } => RaftMessage::ReadRound,
            Body::Probed { .. } => RaftMessage::ReadRoundReply,
            Body::Snapshot(snapshot) => RaftMessage::InstallSnapshot { last: snapshot.last },
            Body::Installed { matched } => RaftMessage::SnapshotReply { matched: Some(*matched) },
            Body::TakeOver => RaftMessage::TimeoutNow,
        };
        (message.term, described)
    }
}

/// The settings of a node in this scenario.
pub fn config(boot: &Boot<'_>) -> Config {
    Config {
        id: boot.config.id,
        heartbeat_interval: boot.config.heartbeat_interval,
        election_timeout: boot.config.election_timeout_min..boot.config.election_timeout_max,
        max_batch_entries: boot.config.max_batch_entries as u64,
        seed: boot.config.seed,
        bugs: Bugs {
            reads_before_commit: boot.has_bug("reads_before_commit"),
            old_round_confirms: boot.has_bug("old_round_confirms"),
            replaces_in_memory: boot.has_bug("replaces_in_memory"),
            transfer_never_ends: boot.has_bug("transfer_never_ends"),
        },
    }
}
