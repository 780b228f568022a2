//! Connects the Raft in `raft.rs` to the simulator, and shows its state to the checkers.

pub mod raft;

use raft::{Body, Config, Durable, Entry, Message, Output, Position, Raft, Record};
use seaworthy_sim::prelude::*;
use seaworthy_sim::raft_state::*;
use std::time::Duration;

/// A request, and the token used to answer its client.
type Command = (Token, Request<kv::Command>);

/// One node: Raft, and the key-value store on top of it.
pub struct Node {
    pub raft: Raft<Command>,
    service: Service<Store>,
    /// The last write that the Raft knows to be durable.
    durable: WriteSeq,
}

impl Replica for Node {
    const SYSTEM: &'static str = "small-raft";
    const CAPABILITIES: Capabilities = Capabilities {
        shows: Shows::RaftState,
        min_voters: 2,
        features: &[Feature::MinorityDown],
        ..Capabilities::BASIC
    };

    type Application = Store;
    type Message = Message<Command>;
    type Write = Record<Command>;
    type DurableState = Durable<Command>;

    fn boot(boot: &Boot<'_>, now: Instant, disk: &Self::DurableState, _: &mut Effects<Self>) -> Self {
        let config = Config {
            id: boot.config.id.get(),
            peers: boot.founders.nodes().filter(|node| *node != boot.config.id).map(NodeId::get).collect(),
            heartbeat_interval: boot.config.heartbeat_interval,
            election_timeout: boot.config.election_timeout_min..boot.config.election_timeout_max,
            max_batch_entries: boot.config.max_batch_entries,
            seed: boot.config.seed,
        };
        let raft = Raft::new(config, disk.clone(), Duration::from_nanos(now.0));
        Self { raft, service: Service::new(boot), durable: WriteSeq::ZERO }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        let now = Duration::from_nanos(now.0);
        match input {
            Input::Request { token, request, .. } => {
                if let Err(leader) = self.raft.propose((token, request)) {
                    effects.reply(token, Err(Refusal::NotLeader { leader: leader.map(NodeId::new) }));
                }
            }
            Input::Message(message) => self.raft.on_message(now, message),
            Input::Timeout => self.raft.on_timeout(now),
            Input::Campaign => self.raft.campaign(now),
            Input::Persisted { seq } => {
                self.raft.on_durable((seq.0 - self.durable.0) as usize);
                self.durable = seq;
            }
            _ => {}
        }
        for output in self.raft.outputs.drain(..) {
            match output {
                Output::Write(record) => _ = effects.write(record),
                Output::Send(to, message) => effects.send(NodeId::new(to), message),
                Output::SendNow(to, message) => effects.send_now(NodeId::new(to), message),
            }
        }
        for entry in self.raft.state.log.iter().take(self.raft.commit).skip(self.service.applied()) {
            self.service.apply_in_term(Term(entry.term), entry.command.as_ref(), effects);
        }
    }

    fn deadline(&self) -> Instant {
        Instant(0) + self.raft.deadline
    }

    fn persist(disk: &mut Self::DurableState, record: Self::Write) {
        disk.apply(record);
    }

    fn service(&self) -> Option<&Service<Store>> {
        Some(&self.service)
    }

    // The remaining methods only expose the state to the checkers.

    fn view(&self, view: &mut View) {
        let raft = &self.raft;
        (view.term, view.vote) = (Term(raft.state.term), raft.state.vote.map(NodeId::new));
        view.leader = raft.leader.map(NodeId::new);
        (view.commit, view.last) = (index(raft.commit), entry_id(raft.last()));
        view.followers.clear();
        view.role = match &raft.role {
            raft::Role::Follower => Role::Follower,
            raft::Role::Candidate { .. } => Role::Candidate,
            raft::Role::Leader { followers } => {
                view.followers.extend(followers.iter().map(|(id, progress)| FollowerView {
                    node: NodeId::new(*id),
                    matched: index(progress.matched),
                    next: index(progress.next),
                    given_up: false,
                }));
                Role::Leader
            }
        };
    }

    fn describe_message(from: NodeId, to: NodeId, message: &Self::Message) -> MessageFacts {
        let described = match &message.body {
            Body::RequestVote { last } => RaftMessage::RequestVote { last: entry_id(*last) },
            Body::Vote { granted } => RaftMessage::VoteReply { granted: *granted },
            Body::Append { previous, entries, .. } => {
                RaftMessage::AppendEntries { previous: entry_id(*previous), entries: entries.len() }
            }
            Body::Accepted { matched } => RaftMessage::AppendReply { matched: Some(index(*matched)) },
            Body::Rejected { .. } => RaftMessage::AppendReply { matched: None },
        };
        described.facts(from, to, Term(message.term))
    }

    fn describe_write<'a>(record: &'a Self::Write, log: &mut LogFacts) -> WriteFacts<'a> {
        match record {
            Record::Vote { term, vote } => WriteFacts::HardState(hard_state(*term, *vote)),
            Record::Entry { index, entry } => {
                describe_entry(*index, entry, log);
                WriteFacts::Append
            }
        }
    }

    fn describe_durable<'a>(
        disk: &'a Self::DurableState,
        log: &mut LogFacts,
    ) -> (HardStateFact, Option<SnapshotFact<'a>>) {
        (1..).zip(&disk.log).for_each(|(index, entry)| describe_entry(index, entry, log));
        (hard_state(disk.term, disk.vote), None)
    }
}

/// No two requests have the same token, so the token identifies an entry's content.
fn describe_entry(index: usize, entry: &Entry<Command>, log: &mut LogFacts) {
    log.push(EntryId::new(entry.term, index as u64), entry.command.as_ref().map(|(token, _)| token));
}

fn hard_state(term: u64, vote: Option<u64>) -> HardStateFact {
    HardStateFact { term: Term(term), vote: vote.map(NodeId::new) }
}

fn entry_id(position: Position) -> EntryId {
    EntryId::new(position.term, position.index as u64)
}

fn index(index: usize) -> LogIndex {
    LogIndex(index as u64)
}

/// This Raft and the properties it must satisfy. The command line, the tests and the fuzzer all use this.
pub fn system() -> System<Node> {
    System::new()
}

/// A type-erased `system()`.
pub fn simulator() -> seaworthy_sim::run::Simulator {
    system().simulator()
}
