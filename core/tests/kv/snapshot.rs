//! The binary form of the state: its fixed format, the errors for invalid bytes, and properties compared with a
//! deliberately simple model.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use seaworthy_core::kv::state_machine::{ApplyResult, Operation, Outcome, Request, StateMachine};
use seaworthy_core::kv::{Answer, Command, Limits, NAME_MAX, Store, VALUE_MAX, Value, ValueType};
use seaworthy_core::types::{Bytes, LogIndex, SessionId};
use std::collections::BTreeMap;
use std::num::{NonZeroU32, NonZeroU64};

fn limits(max_sessions: u32, session_lifetime: u64) -> Limits {
    Limits {
        max_sessions: NonZeroU32::new(max_sessions).expect("tests use limits above zero"),
        session_lifetime: NonZeroU64::new(session_lifetime).expect("tests use limits above zero"),
        max_sessions_per_origin: None,
    }
}

fn parse(line: &str) -> Command {
    Command::parse(line).unwrap_or_else(|error| panic!("{line}: {error}"))
}

fn register() -> Request {
    Request { session: SessionId::ZERO, sequence: 0, operation: Operation::Register }
}

fn ask(session: u64, sequence: u64, command: Command) -> Request {
    Request { session: SessionId(session), sequence, operation: Operation::Command(command) }
}

/// The state after `requests`, from index 1.
fn after(limits: Limits, requests: impl IntoIterator<Item = Request>) -> StateMachine {
    let mut machine = StateMachine::new(limits);
    for (index, request) in (1..).map(LogIndex).zip(requests) {
        machine.apply(index, &request.encode());
    }
    machine
}

fn restored(machine: &StateMachine) -> StateMachine {
    StateMachine::decode(&machine.encode()).expect("the state was encoded just now")
}

/// Bytes from pairs of hexadecimal digits. Spaces are ignored.
fn bytes(text: &str) -> Vec<u8> {
    let digits: Vec<u8> = text.bytes().filter(|digit| *digit != b' ').collect();
    let byte = |pair: &[u8]| u8::from_str_radix(str::from_utf8(pair).expect("digits"), 16).expect("digits");
    digits.chunks(2).map(byte).collect()
}

/// The bytes of a state. Snapshots on disk hold them: with any difference here, old snapshots can no longer be read.
#[test]
fn golden_state() {
    let requests = [
        register(),
        register(),
        ask(1, 200, parse("SET s value")),
        ask(1, 201, parse("HSET h g:'' f:v")),
        ask(1, 202, parse("SSET m b a ''")),
    ];
    let golden = [
        "01",      // the version
        "03 ac02", // at most three sessions, each for 300 entries
        "02",      // two are open:
        "01 05",   // session 1, used by entry 5,
        "01 ca01", // has run its request 202,
        "04 03",   // which answered the integer 3;
        "02 02",   // session 2, used by entry 2,
        "00",      // has run nothing
        "03",      // there are three keys:
        "0168 02", // h, a HASH
        "02",      // of two fields:
        "0166 0176",
        "0167 00",
        "016d 03", // m, a SET
        "03",      // of three members
        "00 0161 0162",
        "0173 01", // s, a STRING
        "05 76616c7565",
    ];
    let machine = after(limits(3, 300), requests);
    assert_eq!(machine.encode()[..], bytes(&golden.concat()));
    assert_eq!(restored(&machine).hash(), machine.hash());
}

/// As above, for sessions with origins.
#[test]
fn golden_state_with_origins() {
    let golden = [
        "02",         // the version
        "03 ac02 02", // at most three sessions, each for 300 entries, two per origin
        "01",         // one is open:
        "01 07 01",   // session 1, from origin 7, used by entry 1,
        "00",         // has run nothing
        "00",         // there are no keys
    ];
    let limits = Limits { max_sessions_per_origin: NonZeroU32::new(2), ..limits(3, 300) };
    let machine = after(limits, [Request { session: SessionId(7), ..register() }]);
    assert_eq!(machine.encode()[..], bytes(&golden.concat()));
}

/// The bytes of each answer, as a session remembers it for a retry.
#[test]
fn golden_answers() {
    let name = |text| Bytes::from(text);
    for (golden, answer) in [
        ("01", Answer::Ok),
        ("02", Answer::Nil),
        ("03 05 76616c7565", Answer::Value(name("value"))),
        ("04 ac02", Answer::Integer(300)),
        ("05 00", Answer::Boolean(false)),
        ("05 01", Answer::Boolean(true)),
        ("06 02 0166 0176 0167 00", Answer::Pairs(vec![(name("f"), name("v")), (name("g"), name(""))])),
        ("07 02 0161 0162", Answer::Members(vec![name("a"), name("b")])),
        ("08 00", Answer::Type(None)),
        ("08 01 01", Answer::Type(Some(ValueType::String))),
        ("08 01 02", Answer::Type(Some(ValueType::Hash))),
        ("08 01 03", Answer::Type(Some(ValueType::Set))),
        ("09 03", Answer::WrongType { holds: ValueType::Set }),
        ("0a", Answer::TooLarge),
    ] {
        let golden = bytes(&format!("01 03 ac02  01 01 01 01 09 {golden}  00"));
        let mut machine = StateMachine::decode(&golden).unwrap_or_else(|error| panic!("{answer}: {error}"));
        assert_eq!(machine.encode()[..], golden, "{answer}");
        let retry = ask(1, 9, parse("GET k")).encode();
        assert_eq!(machine.apply(LogIndex(2), &retry).outcome, Outcome::Answer(answer));
    }
}

/// Invalid bytes are refused with the problem and its position, and no claimed length or count reserves memory.
#[test]
fn invalid_bytes_give_an_error_with_their_position() {
    let incomplete = "the bytes end before this is complete";
    let bad_number = "the number is above 64 bits or not in its shortest form";
    let unknown_tag = "this byte has an unknown value";
    let bad_limit = "the session limit is zero or too high";
    let out_of_order = "the element is not above the one before it";
    let empty = "a HASH or SET must have elements";
    for (text, offset, problem) in [
        ("", 0, incomplete),
        ("00", 0, "version 0 is not supported: the latest is version 2"),
        ("03 03 09 00 00", 0, "version 3 is not supported: the latest is version 2"),
        ("02 03 09 00 00 00", 3, bad_limit),
        ("01", 1, incomplete),
        ("01 8300", 1, bad_number),
        ("01 00 09 00 00", 1, bad_limit),
        ("01 8080808010 09 00 00", 1, bad_limit),
        ("01 03 00 00 00", 2, bad_limit),
        ("01 03 09", 3, incomplete),
        ("01 03 09 80808080808080808001", 13, incomplete),
        ("01 03 09 ffffffffffffffffff02", 3, bad_number),
        ("01 01 09 02 010100 020200 00", 3, "there are more sessions than the limit allows"),
        ("01 03 09 02 020200 010100 00", 7, out_of_order),
        ("01 03 09 02 010100 010200 00", 7, out_of_order),
        ("01 03 09 01 020100 00", 5, "the session was used before it was opened"),
        ("01 03 09 01 010102 00", 6, unknown_tag),
        ("01 03 09 01 010101 05 00 00", 8, unknown_tag),
        ("01 03 09 01 010101 05 0b 00", 8, unknown_tag),
        ("01 03 09 01 010101 05 0502 00", 9, unknown_tag),
        ("01 03 09 01 010101 05 0904 00", 9, unknown_tag),
        ("01 03 09 01 010101 05 07 808080808001 00", 16, incomplete),
        ("01 03 09 00 02 0162 01 00 0161 01 00", 9, out_of_order),
        ("01 03 09 00 02 0161 01 00 0161 01 00", 9, out_of_order),
        ("01 03 09 00 01 80808080808080808001 61", 5, incomplete),
        ("01 03 09 00 01 0161 00", 7, unknown_tag),
        ("01 03 09 00 01 0161 04 00", 7, unknown_tag),
        ("01 03 09 00 01 0161 01 02 78", 8, incomplete),
        ("01 03 09 00 01 0161 02 00", 8, empty),
        ("01 03 09 00 01 0161 03 00", 8, empty),
        ("01 03 09 00 01 0161 02 02 0166 00 0166 00", 12, out_of_order),
        ("01 03 09 00 01 0161 03 02 0162 0161", 11, out_of_order),
        ("01 03 09 00 00 00", 5, "there are bytes after the end"),
    ] {
        let error = StateMachine::decode(&bytes(text)).expect_err(text);
        assert_eq!(error.to_string(), format!("at byte {offset}: {problem}"), "{text}");
    }
}

/// A log may hold commands that no server accepts, such as a key above its limit. A snapshot of their effects can still
/// be restored.
#[test]
fn a_state_beyond_the_limits_can_be_restored() {
    let command = Command::Set { key: vec![7; NAME_MAX + 1].into(), value: vec![8; VALUE_MAX + 1].into() };
    assert!(command.validate().is_err());
    let machine = after(Limits::default(), [register(), ask(1, 1, command)]);
    assert_eq!(restored(&machine).hash(), machine.hash());
}

/// A model of the state machine without index, digest and codec: it examines all sessions each time.
struct Model {
    limits: Limits,
    sessions: Vec<ModelSession>,
    store: Store,
}

struct ModelSession {
    id: u64,
    origin: u64,
    last_use: u64,
    ran: Option<(u64, Answer)>,
}

impl Model {
    fn apply(&mut self, index: u64, request: &Request) -> (Outcome, bool) {
        self.expire(index);
        let Operation::Command(command) = &request.operation else {
            let origin = request.session.0;
            let own = self.sessions.iter().filter(|session| session.origin == origin).count();
            let only_own = self.limits.max_sessions_per_origin.is_some_and(|most| most.get() as usize == own);
            if only_own || self.sessions.len() == self.limits.max_sessions.get() as usize {
                let candidates = self.sessions.iter().filter(|session| !only_own || session.origin == origin);
                let oldest = candidates.map(|session| session.last_use).min();
                self.sessions.retain(|session| Some(session.last_use) != oldest);
            }
            self.sessions.push(ModelSession { id: index, origin, last_use: index, ran: None });
            return (Outcome::Registered(SessionId(index)), false);
        };
        let Some(session) = self.sessions.iter_mut().find(|session| session.id == request.session.0) else {
            return (Outcome::UnknownSession, false);
        };
        session.last_use = index;
        match &session.ran {
            Some((sequence, _)) if *sequence > request.sequence => (Outcome::Superseded, false),
            Some((sequence, answer)) if *sequence == request.sequence => {
                (Outcome::Answer(answer.clone()), false)
            }
            _ => {
                let answer = self.store.execute(command);
                session.ran = Some((request.sequence, answer.clone()));
                (Outcome::Answer(answer), true)
            }
        }
    }

    fn expire(&mut self, index: u64) {
        self.sessions.retain(|session| session.last_use + self.limits.session_lifetime.get() >= index);
    }

    /// The encoded state. All of its numbers must be below 128.
    fn encode(&self) -> Vec<u8> {
        let Limits { max_sessions, session_lifetime, max_sessions_per_origin } = self.limits;
        let version = if max_sessions_per_origin.is_some() { 2 } else { 1 };
        let mut out = vec![version, small(max_sessions.get()), small(session_lifetime.get())];
        out.extend(max_sessions_per_origin.map(|most| small(most.get())));
        out.push(small(self.sessions.len() as u64));
        // Sessions are in the order in which they were opened.
        for session in &self.sessions {
            out.push(small(session.id));
            out.extend(max_sessions_per_origin.map(|_| small(session.origin)));
            out.extend([small(session.last_use), u8::from(session.ran.is_some())]);
            if let Some((sequence, answer)) = &session.ran {
                out.push(small(*sequence));
                out.extend(answer_bytes(answer));
            }
        }
        out.push(small(self.store.iter().count() as u64));
        for (key, value) in self.store.iter() {
            out.extend(string(key));
            match value {
                Value::String(value) => out.extend([vec![1], string(value)].concat()),
                Value::Hash(fields) => {
                    out.extend([2, small(fields.len() as u64)]);
                    fields
                        .iter()
                        .for_each(|(field, value)| out.extend([string(field), string(value)].concat()));
                }
                Value::Set(members) => {
                    out.extend([3, small(members.len() as u64)]);
                    members.keys().for_each(|member| out.extend(string(member)));
                }
            }
        }
        out
    }
}

fn small(number: impl Into<u64>) -> u8 {
    u8::try_from(number.into()).ok().filter(|number| *number < 128).expect("histories are short")
}

fn string(bytes: &[u8]) -> Vec<u8> {
    [&[small(bytes.len() as u64)], bytes].concat()
}

fn answer_bytes(answer: &Answer) -> Vec<u8> {
    let kind = |kind: &ValueType| match kind {
        ValueType::String => 1,
        ValueType::Hash => 2,
        ValueType::Set => 3,
    };
    match answer {
        Answer::Ok => vec![1],
        Answer::Nil => vec![2],
        Answer::Value(value) => [vec![3], string(value)].concat(),
        Answer::Integer(number) => vec![4, small(*number)],
        Answer::Boolean(whether) => vec![5, u8::from(*whether)],
        Answer::Pairs(pairs) => {
            let parts = pairs.iter().flat_map(|(field, value)| [string(field), string(value)].concat());
            [6, small(pairs.len() as u64)].into_iter().chain(parts).collect()
        }
        Answer::Members(members) => {
            let parts = members.iter().flat_map(|member| string(member));
            [7, small(members.len() as u64)].into_iter().chain(parts).collect()
        }
        Answer::Type(None) => vec![8, 0],
        Answer::Type(Some(held)) => vec![8, 1, kind(held)],
        Answer::WrongType { holds } => vec![9, kind(holds)],
        Answer::TooLarge => vec![10],
    }
}

/// One entry of a random log.
#[derive(Clone, Debug)]
struct Step {
    /// The number of entries before it that are not applied.
    skipped: u64,
    /// The request; `None` for an entry that is no request.
    asks: Option<Asks>,
    /// Whether the replica is first restored from its own snapshot.
    restores: bool,
}

#[derive(Clone, Debug)]
enum Asks {
    /// A new session from this origin.
    Session(u64),
    /// A session among those that were opened, a sequence number and a command.
    Command(Index, u64, Command),
}

fn histories() -> impl Strategy<Value = Vec<Step>> {
    let lines = &[
        "SET a x",
        "GET a",
        "DEL a",
        "CAS a x y",
        "APPEND a yz",
        "HSET b f:v g:w",
        "HSET a g:x",
        "HDEL b g",
        "HGETALL b",
        "SSET c m n",
        "SDEL c m n",
        "SMEMBERS c",
        "EXISTS a",
        "TYPE b",
    ];
    let command = (any::<Index>(), 1..5_u64, select(&lines[..]));
    let asks = prop_oneof![
        1 => Just(None),
        3 => (0..2_u64).prop_map(|origin| Some(Asks::Session(origin))),
        9 => command.prop_map(|(who, sequence, line)| Some(Asks::Command(who, sequence, parse(line)))),
    ];
    let skipped = prop_oneof![4 => Just(0), 1 => 1..3_u64];
    let step = (skipped, asks, any::<bool>());
    vec(step.prop_map(|(skipped, asks, restores)| Step { skipped, asks, restores }), 1..40)
}

fn small_limits() -> impl Strategy<Value = Limits> {
    (1..4_u32, 1..11_u64, 0..3_u32).prop_map(|(most, lifetime, per_origin)| Limits {
        max_sessions_per_origin: NonZeroU32::new(per_origin),
        ..limits(most, lifetime)
    })
}

/// The entries of a history, with their indexes.
fn entries(history: &[Step]) -> Vec<(LogIndex, Option<Request>)> {
    let mut index = LogIndex::ZERO;
    let mut opened = vec![];
    let entry = |step: &Step| {
        index.0 += step.skipped + 1;
        let request = step.asks.as_ref().map(|asks| match asks {
            Asks::Session(origin) => {
                opened.push(index.0);
                Request { session: SessionId(*origin), ..register() }
            }
            Asks::Command(who, sequence, command) => {
                let session = if opened.is_empty() { 0 } else { *who.get(&opened) };
                ask(session, *sequence, command.clone())
            }
        });
        (index, request)
    };
    history.iter().map(entry).collect()
}

/// The payload of an entry.
fn payload(request: &Option<Request>) -> Bytes {
    request.as_ref().map_or_else(Bytes::default, Request::encode)
}

proptest! {
    /// After every entry a state machine agrees with its model, and so does a replica that is sometimes restored from
    /// its own snapshot. Their encodings are those of the model. States have equal hashes exactly if they are equal.
    #[test]
    fn states_agree_with_their_model(limits in small_limits(), history in histories()) {
        let mut machine = StateMachine::new(limits);
        let mut replica = StateMachine::new(limits);
        let mut model = Model { limits, sessions: vec![], store: Store::default() };
        let mut hashes = BTreeMap::from([(machine.hash(), machine.encode())]);
        for (step, (index, request)) in history.iter().zip(entries(&history)) {
            if step.restores {
                replica = restored(&replica);
            }
            let expected = match &request {
                Some(request) => {
                    let (outcome, executed) = model.apply(index.0, request);
                    ApplyResult { outcome, request: Some((request.session, request.sequence)), executed }
                }
                None => {
                    model.expire(index.0);
                    ApplyResult { outcome: Outcome::Malformed, request: None, executed: false }
                }
            };
            let data = payload(&request);
            prop_assert_eq!(&machine.apply(index, &data), &expected, "{:?} at {}", request, index);
            prop_assert_eq!(&replica.apply(index, &data), &expected, "{:?} at {}", request, index);
            let bytes = machine.encode();
            prop_assert_eq!(&bytes[..], model.encode());
            prop_assert_eq!(&replica.encode(), &bytes);
            prop_assert_eq!(replica.hash(), machine.hash());
            let same = hashes.entry(machine.hash()).or_insert_with(|| bytes.clone());
            prop_assert_eq!(&*same, &bytes);
            prop_assert_eq!(restored(&machine).hash(), machine.hash());
        }
    }

    /// A state with one changed byte is refused, or is the only encoding of another state, which can apply entries.
    #[test]
    fn each_state_has_one_encoding(
        limits in small_limits(), history in histories(), at: Index, byte: u8, cut: bool, insert: bool,
    ) {
        let mut machine = StateMachine::new(limits);
        for (index, request) in entries(&history) {
            machine.apply(index, &payload(&request));
        }
        let mut bytes = machine.encode().to_vec();
        let at = at.index(bytes.len());
        bytes.splice(at..if insert { at } else { at + 1 }, if cut { None } else { Some(byte) });
        if let Ok(mut other) = StateMachine::decode(&bytes) {
            prop_assert_eq!(&other.encode()[..], &bytes[..]);
            prop_assert_eq!(other.hash() == machine.hash(), machine.encode()[..] == bytes[..]);
            entries(&history).iter().for_each(|(index, request)| drop(other.apply(*index, &payload(request))));
            prop_assert_eq!(restored(&other).hash(), other.hash());
        }
    }

    /// No proper prefix of an encoded state is a state, and no byte may follow it.
    #[test]
    fn a_state_cannot_be_cut_or_extended(limits in small_limits(), history in histories(), more: u8) {
        let mut machine = StateMachine::new(limits);
        for (index, request) in entries(&history) {
            machine.apply(index, &payload(&request));
        }
        let mut bytes = machine.encode().to_vec();
        for end in 0..bytes.len() {
            prop_assert!(StateMachine::decode(&bytes[..end]).is_err(), "the first {} bytes", end);
        }
        bytes.push(more);
        prop_assert!(StateMachine::decode(&bytes).is_err());
    }

    /// Any bytes are refused, or are the only encoding of a state.
    #[test]
    fn any_bytes_are_decoded_or_refused(bytes in prop_oneof![
        vec(any::<u8>(), 0..40),
        vec(0..12_u8, 0..40).prop_map(|bytes| [&[1, 9, 9][..], &bytes].concat()),
    ]) {
        match StateMachine::decode(&bytes) {
            Ok(machine) => prop_assert_eq!(&machine.encode()[..], &bytes[..]),
            Err(error) => prop_assert!(error.offset <= bytes.len(), "{}", error),
        }
    }
}
