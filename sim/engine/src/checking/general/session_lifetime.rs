//! Sessions (thesis §6.3): a session is open from the entry that opens it until the limits end it, on every node. While
//! it is open each new request in it runs, and afterwards none does.
//!
//! The checker has a session table of its own. It decides about an entry when the first node applies it, and compares all
//! nodes with that decision. Entries are decided in the order of the log: a node that skips some starts from the snapshot
//! of another node, which has applied them.
//!
//! The same table judges what clients are told. A client knows its session only once that is open, and no session opens twice.
//! So one that is open now has not ended before.

use crate::base::collections::sorted_map::{SortedMap, SortedSet};
use crate::base::property::{About, Property, Violation, rule};
use crate::checking::observed::per_index::PerIndex;
use crate::checking::violation;
use seaworthy_core::kv::Limits;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, SessionId};

/// The open sessions, and the decision about each applied request.
///
/// Invariant: `by_last_use` holds each session of `open` with its last use, and nothing else.
#[derive(Clone, Debug)]
pub(crate) struct SessionLifetime {
    /// `None` if sessions are not checked.
    limits: Option<Limits>,
    open: SortedMap<SessionId, Session>,
    by_last_use: SortedSet<(LogIndex, SessionId)>,
    decisions: PerIndex<Option<Decision>>,
}

#[derive(Clone, Copy, Debug)]
struct Session {
    last_use: LogIndex,
    /// The number of the latest request that ran; `None` if none did.
    latest: Option<u64>,
}

/// What must happen to the request of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Decision {
    /// The request opens a session, and runs no command.
    Opens,
    /// The request is new, so it runs.
    Runs,
    /// The request is skipped, because it or a later one in its session has already run.
    Repeats,
    /// The request is refused, because its session isn't open.
    IsRefused,
}

impl SessionLifetime {
    /// A checker that accepts everything until it is enabled.
    pub(crate) fn new() -> Self {
        Self {
            limits: None,
            open: SortedMap::new(),
            by_last_use: SortedSet::new(),
            decisions: PerIndex::new(LogIndex(1)),
        }
    }

    /// Begins to check the sessions of a cluster with these limits, which has applied no request yet.
    pub(crate) fn enable(&mut self, limits: Limits) {
        self.limits = Some(limits);
    }

    /// A node has applied the entry `id`, which holds `request`. `executed` says whether its command ran.
    pub(crate) fn on_applied(
        &mut self,
        node: NodeId,
        id: EntryId,
        request: (SessionId, u64),
        executed: bool,
    ) -> Result<(), Violation> {
        let Some(limits) = self.limits else { return Ok(()) };
        let Some(known) = self.decisions.get_or_extend(id.index) else { return Ok(()) };
        let decision = match *known {
            Some(decision) => decision,
            None => {
                let decision = self.decide(limits, id.index, request);
                *self.decisions.get_or_extend(id.index).expect("it was reached before") = Some(decision);
                decision
            }
        };
        let must_run = decision == Decision::Runs;
        if executed == must_run {
            return Ok(());
        }
        let (session, sequence) = request;
        let verb = if executed { "ran" } else { "did not run" };
        let why = match decision {
            Decision::Opens => "but it opens a session",
            Decision::Runs => "although it is new and its session is open",
            Decision::Repeats => "although it or a later request of the session had run",
            Decision::IsRefused => "although the session is not open: it has expired, or never existed",
        };
        let detail = format!("{node} {verb} request {sequence} of session {session} at {id}, {why}")
            .about(&[&(session, sequence), &id]);
        let rule = if decision == Decision::IsRefused { rule::SESSION_ENDS } else { rule::SESSION_LASTS };
        Err(rule.violation(node, detail))
    }

    /// A node has told a client that its session `has_ended`, or else that a later request of it has run.
    pub(crate) fn on_refusal(
        &self,
        node: NodeId,
        request: (SessionId, u64),
        has_ended: bool,
    ) -> Result<(), Violation> {
        let (id, sequence) = request;
        let Some(Session { last_use, latest }) = self.open.get(&id) else { return Ok(()) };
        let detail = if has_ended {
            format!(
                "{node} told a client that session {id} has ended, but it is open, and was last used at index {last_use}"
            ).about(&[&last_use])
        } else if latest.is_none_or(|latest| latest <= sequence) {
            format!(
                "{node} told a client that request {sequence} of session {id} is superseded, but no later one has run"
            ).about(&[&(id, sequence)])
        } else {
            return Ok(());
        };
        Err(violation(Property::SESSION_REFUSALS, node, detail))
    }

    /// Decides about the request in the entry `now`, and updates the sessions. Time is measured in log indexes. The entry must be
    /// the next one that holds a request.
    fn decide(&mut self, limits: Limits, now: LogIndex, (id, sequence): (SessionId, u64)) -> Decision {
        let lifetime = limits.session_lifetime.get();
        while let Some((last_use, _)) = self.by_last_use.first()
            && last_use.0.saturating_add(lifetime) < now.0
        {
            self.close_least_recently_used();
        }
        // The only request that a client without a session sends through the log is the one to open a session.
        if id == SessionId::ZERO {
            if limits.max_sessions.get() as usize <= self.open.len() {
                self.close_least_recently_used();
            }
            // A session is named after the index of the entry that opens it.
            let opened = SessionId(now.0);
            self.open.insert(opened, Session { last_use: now, latest: None });
            self.by_last_use.insert((now, opened));
            return Decision::Opens;
        }
        let Some(session) = self.open.get_mut(&id) else { return Decision::IsRefused };
        self.by_last_use.remove(&(session.last_use, id));
        self.by_last_use.insert((now, id));
        session.last_use = now;
        if session.latest.is_some_and(|latest| sequence <= latest) {
            return Decision::Repeats;
        }
        session.latest = Some(sequence);
        Decision::Runs
    }

    fn close_least_recently_used(&mut self) {
        if let Some((_, id)) = self.by_last_use.pop_first() {
            self.open.remove(&id);
        }
    }

    /// Forgets the decisions before `floor`.
    pub(crate) fn forget_before(&mut self, floor: LogIndex) {
        self.decisions.forget_before(floor);
    }

    /// The number of items kept.
    pub(crate) fn len(&self) -> usize {
        self.decisions.len() + self.open.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::num::{NonZeroU32, NonZeroU64};

    /// A checker that has decided about these requests, each with its index, and what it decided.
    fn decisions(max_sessions: u32, lifetime: u64, requests: &[(u64, u64, u64)]) -> Vec<Decision> {
        let limits = Limits {
            max_sessions: NonZeroU32::new(max_sessions).expect("not zero"),
            session_lifetime: NonZeroU64::new(lifetime).expect("not zero"),
            max_sessions_per_origin: None,
        };
        let mut checker = SessionLifetime::new();
        let decide = |(index, session, sequence): &(u64, u64, u64)| {
            checker.decide(limits, LogIndex(*index), (SessionId(*session), *sequence))
        };
        requests.iter().map(decide).collect()
    }

    #[test]
    fn a_session_expires_one_entry_after_its_lifetime_and_each_use_extends_it() {
        use Decision::*;
        let requests = [(2, 0, 9), (5, 2, 1), (8, 2, 2), (12, 2, 3), (13, 2, 3)];
        assert_eq!(decisions(9, 3, &requests), [Opens, Runs, Runs, IsRefused, IsRefused]);
        assert_eq!(decisions(9, 4, &requests), [Opens, Runs, Runs, Runs, Repeats]);
    }

    #[test]
    fn the_least_recently_used_session_makes_room_for_a_new_one() {
        use Decision::*;
        let requests = [(1, 0, 1), (2, 0, 2), (3, 1, 1), (4, 0, 3), (5, 1, 2), (6, 2, 1), (7, 4, 1)];
        assert_eq!(decisions(2, 99, &requests), [Opens, Opens, Runs, Opens, Runs, IsRefused, Runs]);
    }

    #[test]
    fn a_refusal_must_be_true() {
        let mut checker = SessionLifetime::new();
        for (index, request) in (1..).zip([(0, 7), (1, 2)]) {
            checker.decide(Limits::default(), LogIndex(index), (SessionId(request.0), request.1));
        }
        let is_true = |session, sequence, has_ended| {
            checker.on_refusal(NodeId::new(1), (SessionId(session), sequence), has_ended).is_ok()
        };
        assert_eq!([is_true(1, 3, true), is_true(5, 3, true)], [false, true]);
        assert_eq!([1, 2, 3].map(|sequence| is_true(1, sequence, false)), [true, false, false]);
    }

    #[test]
    fn every_node_must_follow_the_decision_and_forgotten_entries_are_accepted() {
        let mut checker = SessionLifetime::new();
        checker.enable(Limits::default());
        let mut applied = |node, index, session, executed| {
            let request = (SessionId(session), 1);
            checker.on_applied(NodeId::new(node), EntryId::new(1, index), request, executed)
        };
        assert_eq!(applied(1, 1, 0, false), Ok(()));
        assert_eq!(applied(1, 2, 1, true), Ok(()));
        assert_eq!(applied(2, 1, 0, false), Ok(()));
        let violation = applied(2, 2, 1, false).expect_err("the request did not run on n2");
        assert!(
            violation.detail.starts_with("n2 did not run request 1 of session 1 at 2@1, although it is new")
        );
        let violation = applied(1, 3, 7, true).expect_err("there is no session 7");
        assert!(violation.detail.contains("not open"), "{}", violation.detail);
        checker.forget_before(LogIndex(3));
        assert_eq!(checker.on_applied(NodeId::new(3), EntryId::new(1, 2), (SessionId(1), 1), false), Ok(()));
    }
}
