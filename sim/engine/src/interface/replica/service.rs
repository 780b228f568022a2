//! Sessions and an application, for a protocol that puts requests into one order.

use super::{Boot, Effects, Replica};
use seaworthy_core::Application;
use seaworthy_core::kv::Store;
use seaworthy_core::raft::AppliedEntry;
use seaworthy_core::state_machine::{Operation, Outcome, Request, StateMachine};
use seaworthy_core::types::{EntryId, LogIndex, Term, Token};

/// The part of a node above its protocol. The protocol decides on one order of the clients' requests, and every node
/// passes them to [`apply`](Self::apply) in that order. The service opens sessions, runs each request once although
/// clients retry, answers the clients, and reports to the checkers.
///
/// A clone is a snapshot: it can be written to the disk, or sent to another node.
#[derive(Clone, Debug)]
pub struct Service<A: Application = Store> {
    machine: StateMachine<A>,
    applied: LogIndex,
    /// The applied entries that hold a request. Only these age sessions: between two requests of a client, a protocol may
    /// apply any number of others.
    requests: LogIndex,
}

impl<A: Application> Service<A> {
    /// The state before the first entry.
    pub fn new(boot: &Boot<'_>) -> Self {
        Self { machine: StateMachine::new(boot.limits), applied: LogIndex::ZERO, requests: LogIndex::ZERO }
    }

    /// The number of entries applied so far.
    pub fn applied(&self) -> usize {
        usize::try_from(self.applied.0).expect("a run has a limit of steps")
    }

    /// Sessions and application after these entries.
    pub fn machine(&self) -> &StateMachine<A> {
        &self.machine
    }

    /// Applies the next entry, which is any request: a write, a read, or the opening of a session. Its client gets the
    /// answer if it sent `token` to this node.
    ///
    /// This declares the entry committed: no node may ever apply another one in its place, not even after a crash.
    pub fn apply<R: Replica<Application = A>>(
        &mut self,
        token: Token,
        request: &Request<A::Command>,
        effects: &mut Effects<R>,
    ) {
        self.requests = self.requests.next();
        let (entry, outcome) = self.run(Term::ZERO, self.requests, request);
        effects.applied.push(entry);
        effects.reply(token, Ok(outcome));
    }

    /// Replaces [`apply`](Self::apply) and [`apply_empty`](Self::apply_empty) in a Raft that
    /// [shows its state](crate::base::capabilities::Shows::RaftState). Applies the next entry of the log, which has this `term`,
    /// and a request with its token unless it is a no-op.
    pub fn apply_in_term<R: Replica<Application = A>>(
        &mut self,
        term: Term,
        request: Option<&(Token, Request<A::Command>)>,
        effects: &mut Effects<R>,
    ) {
        let Some((token, request)) = request else { return effects.applied.push(self.next_entry(term)) };
        // The checkers of a Raft follow its sessions by the indexes of its log.
        let (entry, outcome) = self.run(term, self.applied.next(), request);
        effects.applied.push(entry);
        effects.reply(*token, Ok(outcome));
    }

    /// Runs the request of the next entry. Sessions get their ids and ages from `number`.
    fn run(
        &mut self,
        term: Term,
        number: LogIndex,
        request: &Request<A::Command>,
    ) -> (AppliedEntry, Outcome<A::Answer>) {
        if let Some(outcome) = self.read(request) {
            return (self.next_entry(term), outcome);
        }
        let result = self.machine.apply(number, &request.encode());
        (
            AppliedEntry { request: result.request, executed: result.executed, ..self.next_entry(term) },
            result.outcome,
        )
    }

    /// Applies the next entry, which holds no request: a no-op that fills a gap, or an entry of the protocol itself. So
    /// [`applied`](Self::applied) and the indexes in reports stay those of the protocol's log.
    pub fn apply_empty<R: Replica<Application = A>>(&mut self, effects: &mut Effects<R>) {
        effects.applied.push(self.next_entry(Term::ZERO));
    }

    /// Counts an entry as applied. Returns it without its request, and with the current state.
    fn next_entry(&mut self, term: Term) -> AppliedEntry {
        self.applied = self.applied.next();
        let id = EntryId { term, index: self.applied };
        AppliedEntry { id, request: None, executed: false, state_hash: self.machine.hash() }
    }

    /// The answer to a read in the current state, for a protocol that reads without an entry; `None` if the request is
    /// no read.
    pub fn read(&self, request: &Request<A::Command>) -> Option<Outcome<A::Answer>> {
        match &request.operation {
            Operation::Command(command) if A::is_read(command) => {
                self.machine.query(command).map(Outcome::Answer)
            }
            Operation::Command(_) | Operation::Register => None,
        }
    }
}
