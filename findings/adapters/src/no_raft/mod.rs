//! Adapts noraft 0.7, and serves as a short example of a [`RaftLibrary`]. Each event goes to the library, and the adapter
//! then performs the actions that it returns and applies the committed entries.

mod message;
mod convert;

use convert::{cluster_config, entry_id, log_position, membership, node_id};
pub use message::Message;
use noraft::{Action, LogEntries, LogEntry};
use seaworthy_sim::raft_library::*;
use std::collections::BTreeMap;
use std::time::Duration;

/// A key-value server on noraft.
pub type NoRaft = RaftNode<Library>;

/// One node of the library.
pub struct Library {
    node: noraft::Node,
    /// The data of the entries that this event may append. noraft keeps only their kinds.
    new_data: BTreeMap<EntryId, Bytes>,
    heartbeat_interval: Duration,
    deadline: Instant,
    filters_vote_requests: bool,
}

impl RaftLibrary for Library {
    const SYSTEM: &'static str = "noraft 0.7";
    const CAPABILITIES: Capabilities = Capabilities::raft(&[
        Feature::MinorityDown,
        Feature::Snapshots,
        Feature::MembershipChanges,
        Feature::Learners,
        Feature::InitialLogs,
    ]);
    /// With the filter that noraft documents, a node that has missed its promotion never votes.
    const BUGS: &'static [&'static str] = &["filters_vote_requests"];

    type Message = Message;

    fn design() -> Design {
        Design::new()
            .blocking_sync()
            .leader_replaces_vote()
            // Every change is joint, and so shares its old voters with any change that competes with it.
            .without_rule("membership_safety.own_commit_first")
            // A joint configuration may follow the end of the last one at once: it needs the same voters.
            .without_rule("membership_safety.one_change")
            // A follower drops conflicting entries from memory. Its next append replaces them on the disk.
            .without_rule("order.truncation_written")
    }

    fn start(boot: &Boot<'_>, io: &mut Io<'_, Self>) -> Self {
        let mut library = Self {
            node: convert::restart(boot.config.id, io.disk()),
            new_data: BTreeMap::new(),
            heartbeat_interval: boot.config.heartbeat_interval,
            deadline: Instant::NEVER,
            filters_vote_requests: boot.has_bug("filters_vote_requests"),
        };
        library.run_actions(io);
        library
    }

    fn handle(&mut self, event: Event<Message>, io: &mut Io<'_, Self>) {
        match event {
            Event::Message { message, .. } => self.receive(message, io),
            Event::Timeout | Event::Campaign => {
                self.restart_timer(io);
                self.node.handle_election_timeout();
            }
            Event::Propose { id, data } | Event::Read { id, data, .. } => {
                let position = self.node.propose_command();
                if position.is_invalid() {
                    io.refuse(id);
                } else {
                    self.new_data.insert(entry_id(position), data);
                }
            }
            // noraft cannot demote a voter. It is removed, and the operator asks again.
            Event::ChangeMembers { changes, .. } => {
                let auto_leave = true;
                if let Ok(joint) = membership(self.node.config()).enter_joint(&changes, auto_leave) {
                    self.node.propose_config(cluster_config(&joint));
                }
            }
            Event::Compact { snapshot, .. } => {
                if let Some((_, config)) = self.node.log().get_position_and_config(io.applied().0.into()) {
                    self.install(Snapshot { membership: membership(config), ..snapshot }, io);
                }
            }
            _ => {}
        }
        self.run_actions(io);
        io.apply_through(LogIndex(self.node.commit_index().get()));
    }

    fn state(&self) -> State {
        let node = &self.node;
        let follower = |peer| {
            let matched = LogIndex(node.follower_match_index(peer)?.get());
            Some(FollowerView::new(node_id(peer), matched, matched.next()))
        };
        // Take the node that it voted for as its leader, except for a vote for itself that hasn't won.
        let leader = node.voted_for().filter(|vote| node.role().is_leader() || *vote != node.id());
        State {
            role: match node.role() {
                noraft::Role::Follower => Role::Follower,
                noraft::Role::Candidate => Role::Candidate,
                noraft::Role::Leader => Role::Leader,
            },
            term: Term(node.current_term().get()),
            vote: node.voted_for().map(node_id),
            leader: leader.map(node_id),
            commit: LogIndex(node.commit_index().get()),
            last: entry_id(node.log().last_position()),
            followers: node.peers().filter_map(follower).collect(),
            membership: Some(membership(node.config())),
            deadline: self.deadline,
            ..State::default()
        }
    }

    fn describe(message: &Message) -> (Term, RaftMessage) {
        message.describe()
    }
}

impl Library {
    fn receive(&mut self, message: Message, io: &mut Io<'_, Self>) {
        let Self { node, new_data, .. } = self;
        match message {
            Message::Raft(message, entries) => {
                if self.filters_vote_requests && node.could_be_disruptive_request_vote(&message) {
                    return;
                }
                new_data.extend(entries.into_iter().map(|entry| (entry.id, entry.data)));
                node.handle_message(&message).expect("a snapshot agrees with the log of each later leader");
            }
            Message::Snapshot(_, snapshot) => {
                let is_in_log = node.log().entries().contains(log_position(snapshot.last));
                if !is_in_log {
                    self.install(snapshot, io);
                }
            }
        }
    }

    fn run_actions(&mut self, io: &mut Io<'_, Self>) {
        while let Some(action) = self.node.actions_mut().next() {
            let term = Term(self.node.current_term().get());
            match action {
                Action::SetElectionTimeout => self.restart_timer(io),
                Action::SaveCurrentTerm | Action::SaveVotedFor => {
                    io.save_vote(term, self.node.voted_for().map(node_id))
                }
                Action::AppendLogEntries(entries) => {
                    io.write(Write::Append(self.with_data(&entries, io.disk())))
                }
                Action::SendMessage(to, message) => self.send(to, message, io),
                Action::BroadcastMessage(message) => {
                    self.node.peers().for_each(|to| self.send(to, message.clone(), io))
                }
                Action::InstallSnapshot(to) => {
                    let snapshot = io.disk().snapshot().expect("the disk names the founders").clone();
                    io.send(node_id(to), Message::Snapshot(term, snapshot));
                }
            }
        }
        self.new_data.clear();
    }

    fn restart_timer(&mut self, io: &mut Io<'_, Self>) {
        let timeout =
            if self.node.role().is_leader() { self.heartbeat_interval } else { io.election_timeout() };
        self.deadline = io.now() + timeout;
    }

    fn send(&self, to: noraft::NodeId, message: noraft::Message, io: &mut Io<'_, Self>) {
        let entries = match &message {
            noraft::Message::AppendEntriesCall { entries, .. } => self.with_data(entries, io.disk()),
            _ => Vec::new(),
        };
        io.send(node_id(to), Message::Raft(message, entries));
    }

    /// Completes noraft's entries with their data, which comes from this event or from the disk.
    fn with_data(&self, entries: &LogEntries, disk: &Disk) -> Vec<Entry> {
        let complete = |(position, kind)| {
            let id = entry_id(position);
            match (kind, self.new_data.get(&id)) {
                (LogEntry::Term(_), _) => Entry::new(id, &[]),
                (LogEntry::ClusterConfig(config), _) => Entry::configuration(id, membership(&config)),
                (LogEntry::Command, Some(data)) => Entry::new(id, data),
                (LogEntry::Command, None) => disk.entry(id.index).expect("it was written").clone(),
            }
        };
        entries.iter_with_positions().map(complete).collect()
    }

    fn install(&mut self, snapshot: Snapshot, io: &mut Io<'_, Self>) {
        let last = snapshot.last;
        if !self.node.handle_snapshot_installed(log_position(last), cluster_config(&snapshot.membership)) {
            return;
        }
        let has_its_entries = io.disk().term(last.index) == Some(last.term);
        if has_its_entries {
            io.apply_through(LogIndex(self.node.commit_index().get()));
        } else {
            io.restore(&snapshot);
        }
        io.write(Write::Snapshot { snapshot, compacted: last.index });
    }
}
