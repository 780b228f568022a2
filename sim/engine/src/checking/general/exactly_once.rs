//! Exactly once (thesis §6.3): the command of a client's request runs at one index of the log only, on every node and
//! after every restart, even if the client sends the request several times.
//!
//! Requests of one session must run in the order of their numbers. So the index of the latest request of each session
//! is enough to find a repetition: any lower number that runs later has run before, or was given up by its client.

use crate::base::collections::sorted_map::SortedMap;
use crate::base::property::{About, Property, Sentence, Violation};
use crate::checking::observed::node_and_membership_text::{entry_text, nth_applied};
use crate::checking::observed::per_index::PerIndex;
use crate::checking::violation;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, SessionId, Term};

/// The log index at which each request ran.
#[derive(Clone, Debug)]
pub(crate) struct ExactlyOnce {
    /// The request that ran at each index. With this, checking the other nodes that apply the same entry takes one comparison.
    ran: PerIndex<Option<(SessionId, u64)>>,
    /// The requests of each session, ascending in both sequence number and index. Contains at least the latest
    /// request, and all that are in `ran`.
    sessions: SortedMap<SessionId, Vec<ExecutedRequest>>,
}

#[derive(Clone, Copy, Debug)]
struct ExecutedRequest {
    sequence: u64,
    index: LogIndex,
}

/// Whether and where a request ran.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Execution {
    /// The request ran at this index.
    AtIndex(LogIndex),
    /// The request may have run at an index that has since been forgotten.
    Forgotten,
    /// The request hasn't run.
    Never,
}

/// How many sessions are kept whose requests are all older than the logs.
const IDLE_SESSIONS: usize = 10_000;

impl Default for ExactlyOnce {
    fn default() -> Self {
        Self::new()
    }
}

impl ExactlyOnce {
    pub(crate) fn new() -> Self {
        Self { ran: PerIndex::new(LogIndex(1)), sessions: SortedMap::new() }
    }

    /// A node ran the command of a request. Requests without a session are ignored: they cannot be told apart.
    pub(crate) fn on_executed(
        &mut self,
        node: NodeId,
        id: EntryId,
        request: (SessionId, u64),
    ) -> Result<(), Violation> {
        let (session, sequence) = request;
        if session == SessionId::ZERO || self.ran.get(id.index) == Some(&Some(request)) {
            return Ok(());
        }
        let Some(ran) = self.ran.get_or_extend(id.index) else { return Ok(()) };
        let requests = self.sessions.get_or_default(session);
        let position = requests.partition_point(|other| other.sequence < sequence);
        let previous = position.checked_sub(1).map(|before| requests[before]);
        let same_or_next = requests.get(position).copied();
        let failure = |what: Sentence| {
            let detail = format!(
                "{node} ran request {sequence} of session {session} at {}, but {what}",
                entry_text(id)
            )
            .about(&[&(session, sequence), &id, &what]);
            Err(violation(Property::ExactlyOnce, node, detail))
        };
        let place = |index| if id.term == Term::ZERO { nth_applied(index) } else { format!("index {index}") };
        if let Some(ExecutedRequest { sequence: other, index }) = same_or_next {
            if other == sequence && index != id.index {
                return failure(format!("it had already run at {}", place(index)).about(&[&index]));
            }
            if other != sequence && index < id.index {
                return failure(
                    format!("the later request {other} had already run at {}", place(index)).about(&[&index]),
                );
            }
        }
        if let Some(ExecutedRequest { sequence: other, index }) = previous
            && id.index < index
        {
            return failure(format!("the earlier request {other} ran at {}", place(index)).about(&[&index]));
        }
        if same_or_next.is_none_or(|other| other.sequence != sequence) {
            requests.insert(position, ExecutedRequest { sequence, index: id.index });
        }
        *ran = Some(request);
        Ok(())
    }

    /// Whether and where a request ran.
    pub(crate) fn find(&self, session: SessionId, sequence: u64) -> Execution {
        let Some(requests) = self.sessions.get(&session) else { return Execution::Never };
        match requests.binary_search_by_key(&sequence, |request| request.sequence) {
            Ok(position) => Execution::AtIndex(requests[position].index),
            // The request is older than all that are kept, and `forget_before` has run.
            Err(0) if LogIndex(1) < self.ran.base() => Execution::Forgotten,
            Err(_) => Execution::Never,
        }
    }

    /// Forgets the requests before `floor`, except the latest of each session, which its client may still repeat.
    pub(crate) fn forget_before(&mut self, floor: LogIndex) {
        self.ran.forget_before(floor);
        let latest =
            |requests: &Vec<ExecutedRequest>| requests.last().expect("a session ran something").index;
        let idle = self.sessions.values().filter(|requests| latest(requests) < floor).count();
        self.sessions.retain(|_, requests| {
            let gone = requests.partition_point(|request| request.index < floor).min(requests.len() - 1);
            requests.drain(..gone);
            idle <= IDLE_SESSIONS || floor <= latest(requests)
        });
    }

    /// The number of items kept.
    pub(crate) fn len(&self) -> usize {
        self.ran.len() + self.sessions.values().map(Vec::len).sum::<usize>()
    }
}
