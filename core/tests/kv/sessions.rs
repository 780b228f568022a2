//! Sessions: retries, expiry, and restoring them from a snapshot.

use seaworthy_core::injected_bug::{Bug, InjectedBugs};
use seaworthy_core::kv::state_machine::{ApplyResult, Operation, Outcome, Request, StateMachine};
use seaworthy_core::kv::{Command, Limits};
use seaworthy_core::types::{LogIndex, SessionId};
use std::num::{NonZeroU32, NonZeroU64};

/// A state machine and the index of its newest entry.
#[derive(Default)]
struct Replica {
    machine: StateMachine,
    index: LogIndex,
    bug: Option<Bug>,
}

impl Replica {
    /// A replica with a maximum number of sessions and a session lifetime.
    fn new((max_sessions, session_lifetime): (u32, u64)) -> Self {
        let limits = Limits {
            max_sessions: NonZeroU32::new(max_sessions).expect("tests use limits above zero"),
            session_lifetime: NonZeroU64::new(session_lifetime).expect("tests use limits above zero"),
            max_sessions_per_origin: None,
        };
        Self { machine: StateMachine::new(limits), index: LogIndex::ZERO, bug: None }
    }

    /// As built from its own snapshot.
    fn restored(&self) -> Self {
        let bytes = match self.bug {
            None => self.machine.encode(),
            Some(bug) => self.machine.freeze_with_bugs(InjectedBugs::new([bug])).encode(),
        };
        let machine = StateMachine::decode(&bytes).expect("it was encoded");
        Self { machine, index: self.index, bug: self.bug }
    }

    fn apply(&mut self, request: &Request) -> ApplyResult {
        self.index = self.index.next();
        let data = request.encode();
        match self.bug {
            None => self.machine.apply(self.index, &data),
            Some(bug) => self.machine.apply_with_bugs(InjectedBugs::new([bug]), self.index, &data),
        }
    }

    fn with_bug(self, bug: Bug) -> Self {
        Self { bug: Some(bug), ..self }
    }

    /// Opens a session.
    fn register(&mut self) -> SessionId {
        self.register_from(0)
    }

    /// Opens a session with this origin.
    fn register_from(&mut self, origin: u64) -> SessionId {
        let request = Request { session: SessionId(origin), sequence: 0, operation: Operation::Register };
        let applied = self.apply(&request);
        assert_eq!((applied.request, applied.executed), (Some((request.session, 0)), false));
        match applied.outcome {
            Outcome::Registered(session) => session,
            other => panic!("no session was opened: {other:?}"),
        }
    }

    /// Applies a command and shows what came of it: what it answered, and whether it ran.
    fn run(&mut self, session: SessionId, sequence: u64, line: &str) -> (String, bool) {
        let command = Command::parse(line).unwrap_or_else(|error| panic!("{line}: {error}"));
        let request = Request { session, sequence, operation: Operation::Command(command) };
        let applied = self.apply(&request);
        assert_eq!(applied.request, Some((session, sequence)), "the entry holds the request");
        let shown = match applied.outcome {
            Outcome::Answer(answer) => answer.to_string(),
            other => format!("{other:?}"),
        };
        (shown, applied.executed)
    }
}

fn ran(answer: &str) -> (String, bool) {
    (answer.to_string(), true)
}

fn not_run(answer: &str) -> (String, bool) {
    (answer.to_string(), false)
}

/// The id of a session is the index of the entry that opened it (thesis §6.3).
#[test]
fn the_id_of_a_session_is_its_index() {
    let mut replica = Replica::default();
    assert_eq!(replica.register(), SessionId(1));
    assert_eq!(replica.run(SessionId(1), 1, "SET a 1"), ran("OK"));
    assert_eq!(replica.register(), SessionId(3));
}

/// A retry gets the first answer and does not run, even if the state has changed since (thesis §6.3).
#[test]
fn a_retry_is_answered_from_the_session() {
    let mut replica = Replica::default();
    let one = replica.register();
    let two = replica.register();
    assert_eq!(replica.run(one, 1, "APPEND a x"), ran("(integer) 1"));
    assert_eq!(replica.run(two, 1, "APPEND a y"), ran("(integer) 2"));
    assert_eq!(replica.run(one, 1, "APPEND a x"), not_run("(integer) 1"));
    assert_eq!(replica.run(one, 2, "GET a"), ran(r#""xy""#));
}

/// A client may give up on a request and send the next. If the first then arrives late, it does not run.
#[test]
fn a_late_request_is_superseded() {
    let mut replica = Replica::default();
    let session = replica.register();
    assert_eq!(replica.run(session, 1, "APPEND a x"), ran("(integer) 1"));
    assert_eq!(replica.run(session, 5, "APPEND a y"), ran("(integer) 2"));
    assert_eq!(replica.run(session, 3, "APPEND a z"), not_run("Superseded"));
    assert_eq!(replica.run(session, 1, "APPEND a x"), not_run("Superseded"));
    assert_eq!(replica.run(session, 6, "GET a"), ran(r#""xy""#));
}

/// Requests without an open session do not run.
#[test]
fn a_request_of_an_unknown_session_does_not_run() {
    let mut replica = Replica::default();
    replica.register();
    let hash = replica.machine.hash();
    assert_eq!(replica.run(SessionId(7), 1, "SET a 1"), not_run("UnknownSession"));
    assert_eq!(replica.run(SessionId::ZERO, 1, "SET a 1"), not_run("UnknownSession"));
    assert_eq!(replica.machine.hash(), hash);
}

/// WRONGTYPE is remembered like any other answer, even if the key has changed its type since.
#[test]
fn an_error_is_remembered() {
    let mut replica = Replica::default();
    let one = replica.register();
    let two = replica.register();
    replica.run(two, 1, "SSET a m");
    assert_eq!(replica.run(one, 1, "APPEND a x"), ran("(error) WRONGTYPE key holds a SET"));
    replica.run(two, 2, "DEL a");
    assert_eq!(replica.run(one, 1, "APPEND a x"), not_run("(error) WRONGTYPE key holds a SET"));
}

/// An entry that is no request has the outcome `Malformed` and changes nothing.
#[test]
fn an_entry_that_is_no_request_is_malformed() {
    let mut replica = Replica::default();
    replica.register();
    let hash = replica.machine.hash();
    for data in [&b""[..], b"\x01", b"\x02\x01\x01\x00", b"SET a 1"] {
        let applied = replica.machine.apply(LogIndex(9), data);
        assert_eq!(applied, ApplyResult { outcome: Outcome::Malformed, request: None, executed: false });
        assert_eq!(replica.machine.hash(), hash);
    }
}

/// Sessions are part of the state: replicas that differ only in sessions, limits or last uses have different hashes.
#[test]
fn the_hash_covers_sessions() {
    let limits = [(1, 1), (1, 2), (2, 1)];
    let mut hashes: Vec<u64> = limits.map(|limits| Replica::new(limits).machine.hash()).into();
    let mut replica = Replica::default();
    hashes.push(replica.machine.hash());
    let session = replica.register();
    hashes.push(replica.machine.hash());
    replica.register();
    hashes.push(replica.machine.hash());
    for (sequence, line) in [(1, "DEL a"), (2, "DEL a"), (3, "GET a"), (3, "GET a"), (4, "TYPE a")] {
        replica.run(session, sequence, line);
        hashes.push(replica.machine.hash());
    }
    let count = hashes.len();
    hashes.sort();
    hashes.dedup();
    assert_eq!(hashes.len(), count, "each differs in the session table or its limits");
}

/// A session stays open for exactly as many entries after its last use as its lifetime says.
#[test]
fn a_session_expires_one_entry_after_its_lifetime() {
    for (unused, expected) in [(9, ran("(integer) 2")), (10, not_run("UnknownSession"))] {
        let mut replica = Replica::new((9, 10));
        let session = replica.register();
        assert_eq!(replica.run(session, 1, "APPEND a x"), ran("(integer) 1"));
        replica.index.0 += unused;
        assert_eq!(replica.run(session, 2, "APPEND a y"), expected, "after {unused} entries");
    }
}

/// Opening a session is its first use.
#[test]
fn a_session_that_is_never_used_expires_too() {
    let mut replica = Replica::new((9, 1));
    let session = replica.register();
    replica.index.0 += 1;
    assert_eq!(replica.run(session, 1, "SET a 1"), not_run("UnknownSession"));
}

/// Each request that arrives is a use of the session, whether it runs, is answered from the table, or is too late.
#[test]
fn each_request_that_arrives_uses_its_session() {
    let mut replica = Replica::new((9, 1));
    let session = replica.register();
    assert_eq!(replica.run(session, 2, "APPEND a x"), ran("(integer) 1"));
    assert_eq!(replica.run(session, 2, "APPEND a x"), not_run("(integer) 1"));
    assert_eq!(replica.run(session, 1, "APPEND a x"), not_run("Superseded"));
    assert_eq!(replica.run(session, 3, "APPEND a y"), ran("(integer) 2"));
}

/// Entries that are no requests count for expiry, too. An expired session leaves no trace in the hash.
#[test]
fn every_entry_counts_for_expiry() {
    let mut replica = Replica::new((9, 1));
    let empty = replica.machine.hash();
    replica.register();
    let open = replica.machine.hash();
    replica.machine.apply(LogIndex(2), b"");
    assert_eq!(replica.machine.hash(), open, "the second entry is within the lifetime");
    replica.machine.apply(LogIndex(3), b"");
    assert_eq!(replica.machine.hash(), empty, "the third is not");
}

/// Above the limit the least recently used session expires, not the first that was opened.
#[test]
fn above_the_limit_the_least_recently_used_session_expires() {
    let mut replica = Replica::new((2, 100));
    let one = replica.register();
    let two = replica.register();
    assert_eq!(replica.run(one, 1, "SET a 1"), ran("OK"));
    let three = replica.register();
    assert_eq!(replica.run(two, 1, "SET a 2"), not_run("UnknownSession"));
    assert_eq!(replica.run(one, 2, "GET a"), ran(r#""1""#));
    assert_eq!(replica.run(three, 1, "GET a"), ran(r#""1""#));
}

/// However many sessions one origin opens, it leaves a quarter of the table to others, even if those are never used.
#[test]
fn an_origin_that_keeps_opening_sessions_ends_its_own() {
    let mut replica = Replica { machine: StateMachine::new(Limits::for_servers()), ..Replica::default() };
    let mut others = vec![replica.register_from(1)];
    let own: Vec<_> = (0..4_200).map(|_| replica.register_from(9_999)).collect();
    let mut replica = replica.restored();
    // The origin keeps its sessions in use, so that those of others are the least recently used ones.
    let open = own.iter().filter(|session| replica.run(**session, 1, "SET a 1") == ran("OK")).count();
    assert_eq!(open, 3_072);
    others.extend((2..=1_024).map(|origin| replica.register_from(origin)));
    replica.register_from(9_999);
    for session in others {
        assert_eq!(replica.run(session, 1, "SET a 1"), ran("OK"));
    }
}

/// A retry in an expired session is refused: it neither runs nor opens the session again (thesis §6.3).
#[test]
fn a_retry_in_an_expired_session_is_refused() {
    let mut replica = Replica::new((1, 100));
    let one = replica.register();
    assert_eq!(replica.run(one, 1, "APPEND a x"), ran("(integer) 1"));
    let two = replica.register();
    assert_eq!(replica.run(one, 1, "APPEND a x"), not_run("UnknownSession"));
    assert_eq!(replica.run(one, 2, "APPEND a x"), not_run("UnknownSession"));
    assert_eq!(replica.run(two, 1, "GET a"), ran(r#""x""#));
}

/// A retry is answered from the restored session table if the first copy of the request is in the snapshot.
#[test]
fn a_retry_across_a_restore_is_answered_from_the_session() {
    let mut replica = Replica::default();
    let session = replica.register();
    assert_eq!(replica.run(session, 1, "APPEND a x"), ran("(integer) 1"));
    let mut restored = replica.restored();
    assert_eq!(restored.run(session, 1, "APPEND a x"), not_run("(integer) 1"));
    assert_eq!(restored.run(session, 2, "GET a"), ran(r#""x""#));
}

/// Limits and last uses are in the snapshot: the same session expires before and after a restore.
#[test]
fn a_restore_does_not_change_which_session_expires() {
    let mut replica = Replica::new((2, 100));
    let one = replica.register();
    let two = replica.register();
    replica.run(one, 1, "SET a 1");
    let mut restored = replica.restored();
    restored.register();
    assert_eq!(restored.run(two, 1, "GET a"), not_run("UnknownSession"));
    assert_eq!(restored.run(one, 2, "GET a"), ran(r#""1""#));
}

/// The injected bug runs what an expired session asks for.
#[test]
fn a_session_that_is_recreated_runs_twice() {
    let mut replica = Replica::new((1, 100)).with_bug(Bug::ExpiredSessionRecreated);
    let one = replica.register();
    assert_eq!(replica.run(one, 1, "APPEND a x"), ran("(integer) 1"));
    replica.register();
    assert_eq!(replica.run(one, 1, "APPEND a x"), ran("(integer) 2"));
}

/// The injected bug loses the sessions, and nothing else, at a restore.
#[test]
fn a_snapshot_without_sessions_forgets_them() {
    let mut replica = Replica::default().with_bug(Bug::SessionsNotInSnapshot);
    let session = replica.register();
    assert_eq!(replica.run(session, 1, "APPEND a x"), ran("(integer) 1"));
    let mut restored = replica.restored();
    assert_eq!(restored.run(session, 1, "APPEND a x"), not_run("UnknownSession"));
    let get = Command::parse("GET a").expect("it is a command");
    assert_eq!(restored.machine.query(&get), replica.machine.query(&get));
}

/// The injected bug makes a restored replica expire another session than the replica that wrote the snapshot.
#[test]
fn a_snapshot_without_last_uses_expires_another_session() {
    let mut replica = Replica::new((2, 100)).with_bug(Bug::LastUseNotInSnapshot);
    let one = replica.register();
    replica.register();
    replica.run(one, 1, "SET a 1");
    let mut restored = replica.restored();
    for (replica, expected) in [(&mut replica, ran("OK")), (&mut restored, not_run("UnknownSession"))] {
        replica.register();
        assert_eq!(replica.run(one, 2, "SET a 2"), expected);
    }
}

/// The injected bug runs a retry again.
#[test]
fn without_deduplication_a_retry_runs() {
    let mut replica = Replica::default().with_bug(Bug::NoDeduplication);
    let session = replica.register();
    assert_eq!(replica.run(session, 1, "APPEND a x"), ran("(integer) 1"));
    assert_eq!(replica.run(session, 1, "APPEND a x"), ran("(integer) 2"));
    assert_eq!(replica.run(SessionId(7), 1, "APPEND a x"), not_run("UnknownSession"));
}

/// The injected bug takes another session's equal number for a retry.
#[test]
fn deduplication_across_sessions_swallows_requests() {
    let mut replica = Replica::default().with_bug(Bug::DeduplicatesAcrossSessions);
    let one = replica.register();
    let two = replica.register();
    assert_eq!(replica.run(one, 1, "APPEND a x"), ran("(integer) 1"));
    assert_eq!(replica.run(two, 1, "APPEND b y"), not_run("(integer) 1"));
    assert_eq!(replica.run(two, 2, "APPEND b y"), ran("(integer) 1"));
}
