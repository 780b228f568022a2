//! Connects the Raft in `raft.rs` to the simulator, and shows its state to the checkers.

pub mod raft;

use raft::{Body, Config, Durable, Message, Output, Position, Raft, Record};
use seaworthy_sim::raft_library::*;
use std::time::Duration;

/// One node, whose commands are the bytes of clients' requests.
pub struct Node {
    pub raft: Raft<Bytes>,
}

impl RaftLibrary for Node {
    const SYSTEM: &'static str = "small-raft";
    const CAPABILITIES: Capabilities =
        Capabilities { min_voters: 2, ..Capabilities::raft(&[Feature::MinorityDown]) };

    type Message = Message<Bytes>;

    fn start(boot: &Boot<'_>, io: &mut Io<'_, Self>) -> Self {
        let config = Config {
            id: boot.config.id.get(),
            peers: boot.founders.nodes().filter(|node| *node != boot.config.id).map(NodeId::get).collect(),
            heartbeat_interval: boot.config.heartbeat_interval,
            election_timeout: boot.config.election_timeout_min..boot.config.election_timeout_max,
            max_batch_entries: boot.config.max_batch_entries,
            seed: boot.config.seed,
        };
        let HardState { term, vote, .. } = io.disk().hard_state();
        let durable = Durable { term: term.0, vote: vote.map(NodeId::get), log: io.own_log() };
        Self { raft: Raft::new(config, durable, Duration::from_nanos(io.now().0)) }
    }

    fn handle(&mut self, event: Event<Self::Message>, io: &mut Io<'_, Self>) {
        let now = Duration::from_nanos(io.now().0);
        match event {
            // This Raft has no faster way to read than through its log.
            Event::Propose { id, data } | Event::Read { id, data, .. } => {
                self.raft.propose(data).unwrap_or_else(|_| io.refuse(id));
            }
            Event::Message { message, .. } => self.raft.on_message(now, message),
            Event::Timeout => self.raft.on_timeout(now),
            Event::Campaign => self.raft.campaign(now),
            Event::Synced { writes } => self.raft.on_durable(writes),
            _ => {}
        }
        for output in self.raft.outputs.drain(..) {
            match output {
                Output::Write(Record::Vote { term, vote }) => {
                    let vote = vote.map(NodeId::new);
                    io.write(Write::HardState(HardState { term: Term(term), vote, commit: LogIndex::ZERO }));
                }
                Output::Write(Record::Entry { index, entry }) => io.append([entry], |it| to_entry(index, it)),
                Output::Send(to, message) => io.send(NodeId::new(to), message),
                Output::SendNow(to, message) => io.send_now(NodeId::new(to), message),
            }
        }
        io.apply_through(index(self.raft.commit));
    }

    fn state(&self) -> State {
        let raft = &self.raft;
        let (role, followers) = match &raft.role {
            raft::Role::Follower => (Role::Follower, Vec::new()),
            raft::Role::Candidate { .. } => (Role::Candidate, Vec::new()),
            raft::Role::Leader { followers } => (Role::Leader, followers.iter().map(follower).collect()),
        };
        State {
            role,
            term: Term(raft.state.term),
            vote: raft.state.vote.map(NodeId::new),
            leader: raft.leader.map(NodeId::new),
            commit: index(raft.commit),
            last: entry_id(raft.last()),
            followers,
            deadline: Instant(0) + raft.deadline,
            ..State::default()
        }
    }

    fn describe(message: &Self::Message) -> (Term, RaftMessage) {
        let described = match &message.body {
            Body::RequestVote { last } => RaftMessage::RequestVote { last: entry_id(*last) },
            Body::Vote { granted } => RaftMessage::VoteReply { granted: *granted },
            Body::Append { previous, entries, .. } => {
                RaftMessage::AppendEntries { previous: entry_id(*previous), entries: entries.len() }
            }
            Body::Accepted { matched } => RaftMessage::AppendReply { matched: Some(index(*matched)) },
            Body::Rejected { .. } => RaftMessage::AppendReply { matched: None },
        };
        (Term(message.term), described)
    }
}

fn to_entry(index: usize, entry: &raft::Entry<Bytes>) -> Entry {
    Entry::new(EntryId::new(entry.term, index as u64), entry.command.as_deref().unwrap_or_default())
}

fn follower((id, progress): (&raft::Id, &raft::Progress)) -> FollowerView {
    FollowerView::new(NodeId::new(*id), index(progress.matched), index(progress.next))
}

fn entry_id(position: Position) -> EntryId {
    EntryId::new(position.term, position.index as u64)
}

fn index(index: usize) -> LogIndex {
    LogIndex(index as u64)
}

/// This Raft and the properties it must satisfy. The command line, the tests and the fuzzer all use this.
pub fn system() -> System<RaftNode<Node>> {
    System::new()
}

/// A type-erased `system()`.
pub fn simulator() -> seaworthy_sim::run::Simulator {
    system().simulator()
}
