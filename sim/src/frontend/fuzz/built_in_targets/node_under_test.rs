//! A single server with its disk, without a cluster. It checks the contract between the core and its driver.

use seaworthy_core::background_work::FinishedWork;
use seaworthy_core::config::Config;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::{Record, Send};
use seaworthy_core::injected_bug::Bugs;
use seaworthy_core::kv::Store;
use seaworthy_core::message::{AppendOutcome, Body, Message};
use seaworthy_core::raft::{Effects, Input, Raft};
use seaworthy_core::types::{Instant, LogIndex, NodeId, Term, Token, WriteSeq};
use seaworthy_engine::base::collections::sorted_map::SortedSet;
use std::collections::VecDeque;

/// A server with its durable state and its pending writes. Tests of the fuzz targets inject bugs into it.
#[derive(Clone, Debug)]
pub(super) struct Server<F: Bugs> {
    pub(super) config: Config,
    bugs: F,
    pub(super) raft: Raft<Store, F>,
    pub(super) durable: DurableState,
    pub(super) now: Instant,
    /// The messages that were sent; the target `restart_equivalence` clears them.
    pub(super) sent: Vec<Message>,
    /// The writes that are not durable yet, oldest first.
    queue: VecDeque<(WriteSeq, Record)>,
    /// The last write that the server has issued.
    written: WriteSeq,
    /// Messages that wait until a write is durable.
    held: Vec<Send>,
    /// The results of background work. They are delivered to the server before its next write becomes durable.
    finished_work: VecDeque<FinishedWork>,
    /// Requests without an answer.
    open: SortedSet<Token>,
    tokens: u64,
    seen: Seen,
    effects: Effects,
}

/// State that must not go back until the server restarts.
#[derive(Clone, Copy, Debug, Default)]
struct Seen {
    term: Term,
    vote: Option<NodeId>,
    commit: LogIndex,
    applied: LogIndex,
}

impl<F: Bugs> Server<F> {
    pub(super) fn new(config: Config, durable: DurableState, now: Instant, bugs: F) -> Self {
        let raft = Raft::with_bugs(config.clone(), &durable, now, bugs);
        let raft = raft.expect("the durable state was written by a node");
        let mut server = Self {
            config,
            bugs,
            raft,
            durable,
            now,
            sent: Vec::new(),
            queue: VecDeque::new(),
            written: WriteSeq::ZERO,
            held: Vec::new(),
            finished_work: VecDeque::new(),
            open: SortedSet::new(),
            tokens: 0,
            seen: Seen::default(),
            effects: Effects::default(),
        };
        server.check_progress();
        server
    }

    /// The server after a crash and a restart. Only the `kept` oldest pending writes survive. The seed changes, as it does
    /// after every restart.
    pub(super) fn restarted(&self, kept: usize) -> Self {
        let mut durable = self.durable.clone();
        for (_, record) in self.queue.iter().take(kept) {
            durable.persist(record.clone());
        }
        let config = Config { seed: self.config.seed.wrapping_add(1), ..self.config.clone() };
        Self::new(config, durable, self.now, self.bugs)
    }

    /// Number of writes that are not durable yet.
    pub(super) fn pending(&self) -> usize {
        self.queue.len()
    }

    /// A new token for a request.
    pub(super) fn token(&mut self) -> Token {
        self.tokens += 1;
        self.open.insert(Token(self.tokens));
        Token(self.tokens)
    }

    pub(super) fn step(&mut self, input: Input) {
        self.raft.step(self.now, input, &mut self.effects);
        for write in self.effects.writes.drain(..) {
            assert!(self.written < write.seq, "writes are numbered in ascending order");
            self.written = write.seq;
            self.queue.push_back((write.seq, write.record));
        }
        let last_durable = self.queue.front().map_or(self.written, |(next, _)| WriteSeq(next.0 - 1));
        let mut sends = std::mem::take(&mut self.effects.sends);
        for send in sends.drain(..) {
            assert!(send.after <= self.written, "a message waits only for a write that was issued");
            if send.after <= last_durable { self.release(send.message) } else { self.held.push(send) }
        }
        self.effects.sends = sends;
        for reply in self.effects.replies.drain(..) {
            assert!(self.open.remove(&reply.token), "a request is answered once");
        }
        let work = self.effects.background_work.drain(..);
        let keep_going = || true;
        self.finished_work.extend(work.filter_map(|work| work.run(keep_going)));
        self.effects.clear();
        self.check_progress();
    }

    /// Makes the `count` oldest writes durable, and sends the messages that wait for them.
    pub(super) fn persist(&mut self, count: usize) {
        while let Some(finished) = self.finished_work.pop_front() {
            self.step(Input::WorkFinished(finished));
        }
        let mut last = None;
        for _ in 0..count.min(self.queue.len()) {
            let (seq, record) = self.queue.pop_front().expect("the queue has `count` writes");
            self.durable.persist(record);
            assert_eq!(self.durable.validate(), Ok(()), "a node can start from the durable state");
            let ready: Vec<_> = self.held.extract_if(.., |send| send.after <= seq).collect();
            for send in ready {
                self.release(send.message);
            }
            last = Some(seq);
        }
        if let Some(seq) = last {
            self.step(Input::Persisted { seq });
        }
    }

    /// Makes all writes durable, including those that this causes.
    pub(super) fn persist_all(&mut self) {
        while !self.queue.is_empty() || !self.finished_work.is_empty() {
            self.persist(self.queue.len());
        }
    }

    /// Sends a message. Whatever it reports must be durable (thesis §3.8), unless the durable state has a later term.
    fn release(&mut self, message: Message) {
        assert!(
            message.from == self.config.id && message.to != message.from,
            "{message:?} has a wrong sender or receiver"
        );
        let hard_state = self.durable.hard_state;
        let term = message.term;
        let last = self.durable.log.last();
        let has_later_term = term < hard_state.term;
        let has_same_term = term == hard_state.term;
        let has_voted_for = |node| has_same_term && hard_state.vote == Some(node);
        let is_durable = match &message.body {
            Body::VoteReply { granted: true } => has_voted_for(message.to),
            Body::RequestVote { last: claimed, .. } => has_voted_for(message.from) && *claimed == last,
            Body::AppendReply { outcome: AppendOutcome::Accepted { matched }, .. } => {
                // An empty acknowledgement doesn't rely on anything being durable.
                *matched == LogIndex::ZERO || (has_same_term && *matched <= last.index)
            }
            _ => true,
        };
        assert!(
            is_durable || has_later_term,
            "{message:?} reports more than is durable: {hard_state:?} and a log up to {last}"
        );
        self.sent.push(message);
    }

    /// Checks that term, vote, commit index and applied index do not go back.
    fn check_progress(&mut self) {
        let view = self.raft.view();
        let before = self.seen;
        let now =
            Seen { term: view.term, vote: view.vote, commit: view.commit, applied: self.raft.applied() };
        assert!(before.term <= now.term, "the term went back");
        let keeps_vote = before.term < now.term || before.vote.is_none() || before.vote == now.vote;
        assert!(keeps_vote, "the vote changed within a term");
        assert!(before.commit <= now.commit, "the commit index went back");
        assert!(before.applied <= now.applied && now.applied <= now.commit, "what is applied is committed");
        self.seen = now;
    }
}
