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
        (self.applied, self.requests) = (self.applied.next(), self.requests.next());
        let (outcome, request, executed) = match self.read(request) {
            Some(outcome) => (outcome, None, false),
            None => {
                let result = self.machine.apply(self.requests, &request.encode());
                (result.outcome, result.request, result.executed)
            }
        };
        effects.applied.push(AppliedEntry { request, executed, ..self.last_entry() });
        effects.reply(token, Ok(outcome));
    }

    /// Applies the next entry, which holds no request: a no-op that fills a gap, or an entry of the protocol itself. So
    /// [`applied`](Self::applied) and the indexes in reports stay those of the protocol's log.
    pub fn apply_empty<R: Replica<Application = A>>(&mut self, effects: &mut Effects<R>) {
        self.applied = self.applied.next();
        effects.applied.push(self.last_entry());
    }

    /// The entry that was applied last, without its request.
    fn last_entry(&self) -> AppliedEntry {
        let id = EntryId { term: Term::ZERO, index: self.applied };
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
