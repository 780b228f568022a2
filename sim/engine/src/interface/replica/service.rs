//! [`Service`] runs the application and its client sessions on top of any protocol that orders requests.

use super::{Boot, Effects, Replica};
use seaworthy_core::Application;
use seaworthy_core::kv::Store;
use seaworthy_core::raft::AppliedEntry;
use seaworthy_core::state_machine::{Operation, Outcome, Request, StateMachine};
use seaworthy_core::types::{EntryId, LogIndex, Term, Token};

/// The part of a node that sits on top of your protocol, and runs the application.
///
/// Your protocol decides on an order for the clients' requests, and every node passes them to [`apply`](Self::apply) in
/// that order. The service then opens sessions, executes each request once even if it is retried, replies to the
/// clients, and reports to the checkers.
///
/// To take a snapshot, clone the service. You can write the clone to disk, or send it to another node.
#[derive(Clone, Debug)]
pub struct Service<A: Application = Store> {
    machine: StateMachine<A>,
    applied: LogIndex,
    /// How many of the applied entries hold a request. Only these count towards the age of a session, because a protocol
    /// may apply any number of its own entries between two requests of a client.
    requests: LogIndex,
}

impl<A: Application> Service<A> {
    /// Creates a service that hasn't applied any entries.
    pub fn new(boot: &Boot<'_>) -> Self {
        Self { machine: StateMachine::new(boot.limits), applied: LogIndex::ZERO, requests: LogIndex::ZERO }
    }

    /// The number of entries applied so far.
    pub fn applied(&self) -> usize {
        usize::try_from(self.applied.0).expect("a run has a limit of steps")
    }

    /// Returns the sessions and the application, as of the last applied entry.
    pub fn machine(&self) -> &StateMachine<A> {
        &self.machine
    }

    /// Applies the next entry, which can be a write, a read or a request to open a session. If the client sent `token`
    /// to this node, it receives the answer.
    ///
    /// Applying an entry declares it committed: no node may ever apply a different entry at the same position, even
    /// after a crash.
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

    /// Applies the next log entry in a Raft that [exposes its state](crate::base::declarations::capabilities::Shows::RaftState). Use
    /// this instead of [`apply`](Self::apply) and [`apply_empty`](Self::apply_empty). Pass the entry's `term`, and its
    /// token and request, or `None` for a no-op.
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

    /// Applies an entry that contains no request, such as a no-op or one of the protocol's own entries. This keeps
    /// [`applied`](Self::applied) and the indexes in reports in step with your log.
    pub fn apply_empty<R: Replica<Application = A>>(&mut self, effects: &mut Effects<R>) {
        effects.applied.push(self.next_entry(Term::ZERO));
    }

    /// Counts an entry as applied. Returns it without its request, and with the current state.
    fn next_entry(&mut self, term: Term) -> AppliedEntry {
        self.applied = self.applied.next();
        let id = EntryId { term, index: self.applied };
        AppliedEntry { id, request: None, executed: false, state_hash: self.machine.hash() }
    }

    /// Answers a read from the current state, for protocols that serve reads without logging them. Returns `None` if
    /// the request isn't a read.
    pub fn read(&self, request: &Request<A::Command>) -> Option<Outcome<A::Answer>> {
        match &request.operation {
            Operation::Command(command) if A::is_read(command) => {
                self.machine.query(command).map(Outcome::Answer)
            }
            Operation::Command(_) | Operation::Register => None,
        }
    }
}
