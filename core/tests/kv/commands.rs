//! The effect and the answer of each command.

use seaworthy_core::Application;
use seaworthy_core::kv::state_machine::{Operation, Request, StateMachine};
use seaworthy_core::kv::{Answer, Command, KEYS_MAX, SYNOPSES, Store, VALUE_MAX, Value, ValueType};
use seaworthy_core::types::{Bytes, LogIndex, SessionId};

/// Runs commands one after the other in an empty store, and compares their answers.
#[track_caller]
fn script(lines: &[(&str, &str)]) {
    let mut store = Store::default();
    for (line, expected) in lines {
        let command = Command::parse(line).unwrap_or_else(|error| panic!("{line}: {error}"));
        assert_eq!(store.execute(&command).to_string(), *expected, "{line}");
    }
}

/// SET replaces a value of any type. An empty value is a value, and a missing one is nil.
#[test]
fn set_and_get() {
    script(&[
        ("GET a", "(nil)"),
        ("SET a 1", "OK"),
        ("GET a", r#""1""#),
        ("SET a ''", "OK"),
        ("GET a", r#""""#),
        ("SSET a m", "(error) WRONGTYPE key holds a STRING"),
        ("DEL a", "(integer) 1"),
        ("SSET a m", "(integer) 1"),
        ("SET a 2", "OK"),
        ("GET a", r#""2""#),
        ("GET A", "(nil)"),
        ("SET '' nothing", "OK"),
        ("GET ''", r#""nothing""#),
    ]);
}

/// DEL removes a key of any type, once.
#[test]
fn del() {
    script(&[
        ("DEL a", "(integer) 0"),
        ("SET a 1", "OK"),
        ("DEL a", "(integer) 1"),
        ("DEL a", "(integer) 0"),
        ("HSET a f:v g:w", "(integer) 2"),
        ("DEL a", "(integer) 1"),
        ("HGET a f", "(nil)"),
        ("SSET a m n", "(integer) 2"),
        ("DEL a", "(integer) 1"),
        ("SHAS a m", "false"),
        ("TYPE a", "NONE"),
    ]);
}

/// CAS answers OK or the value found. The bare word nil expects a missing key, a quoted one that string.
#[test]
fn cas() {
    script(&[
        ("CAS a 0 1", "(nil)"),
        ("EXISTS a", "false"),
        ("CAS a \"nil\" 1", "(nil)"),
        ("CAS a nil 1", "OK"),
        ("CAS a nil 2", r#""1""#),
        ("CAS a 0 2", r#""1""#),
        ("CAS a 1 nil", "OK"),
        ("GET a", r#""nil""#),
        ("CAS a nil 3", r#""nil""#),
        ("CAS a 'nil' 3", "OK"),
        ("CAS a 3 ''", "OK"),
        ("CAS a '' 4", "OK"),
        ("GET a", r#""4""#),
    ]);
}

/// APPEND extends a STRING, where a missing key counts as empty, and answers the length in bytes.
#[test]
fn append() {
    script(&[
        ("APPEND a ''", "(integer) 0"),
        ("EXISTS a", "true"),
        ("APPEND a xy", "(integer) 2"),
        ("APPEND a é", "(integer) 4"),
        ("GET a", r#""xyé""#),
    ]);
}

/// APPEND extends a STRING up to its limit. An APPEND beyond the limit is refused and changes nothing.
#[test]
fn append_stops_at_the_limit() {
    let mut store = Store::default();
    let mut append = |length: usize| {
        let before = store.hash();
        let value = Bytes::from(vec![b'x'; length]);
        let answer = store.execute(&Command::Append { key: "a".into(), value });
        (answer, store.hash() != before)
    };
    assert_eq!(append(VALUE_MAX - 1), (Answer::Integer(VALUE_MAX as u64 - 1), true));
    assert_eq!(append(2), (Answer::TooLarge, false));
    assert_eq!(append(1), (Answer::Integer(VALUE_MAX as u64), true));
    assert_eq!(append(1), (Answer::TooLarge, false));
    assert_eq!(append(0), (Answer::Integer(VALUE_MAX as u64), false));
}

/// HSET counts each new field once, and keeps the last value of a field. HDEL of the last field removes the HASH.
#[test]
fn hashes() {
    script(&[
        ("HGETALL h", "{}"),
        ("HDEL h f", "(integer) 0"),
        ("HSET h g:w f:v", "(integer) 2"),
        ("HSET h f:x k:y", "(integer) 1"),
        ("HSET h m:1 m:2", "(integer) 1"),
        ("HGET h m", r#""2""#),
        ("HGET h f", r#""x""#),
        ("HGET h none", "(nil)"),
        ("HGETALL h", r#"{"f": "x", "g": "w", "k": "y", "m": "2"}"#),
        ("HDEL h f f none g", "(integer) 2"),
        ("TYPE h", "HASH"),
        ("HDEL h k m", "(integer) 2"),
        ("EXISTS h", "false"),
        ("SSET h m", "(integer) 1"),
    ]);
}

/// SSET counts each new member once. SDEL of the last member removes the SET.
#[test]
fn sets() {
    script(&[
        ("SMEMBERS s", "[]"),
        ("SDEL s a", "(integer) 0"),
        ("SSET s b a b", "(integer) 2"),
        ("SSET s b c", "(integer) 1"),
        ("SHAS s a", "true"),
        ("SHAS s A", "false"),
        ("SMEMBERS s", r#"["a", "b", "c"]"#),
        ("SDEL s a a none", "(integer) 1"),
        ("TYPE s", "SET"),
        ("SDEL s b c", "(integer) 2"),
        ("TYPE s", "NONE"),
        ("HSET s f:v", "(integer) 1"),
    ]);
}

/// EXISTS and TYPE work on keys of any type.
#[test]
fn exists_and_type() {
    script(&[
        ("EXISTS a", "false"),
        ("TYPE a", "NONE"),
        ("SET a 1", "OK"),
        ("EXISTS a", "true"),
        ("TYPE a", "STRING"),
        ("HSET h f:v", "(integer) 1"),
        ("EXISTS h", "true"),
        ("TYPE h", "HASH"),
        ("SSET s m", "(integer) 1"),
        ("EXISTS s", "true"),
        ("TYPE s", "SET"),
    ]);
}

/// KEYS lists keys of any type, in order.
#[test]
fn keys() {
    script(&[
        ("KEYS", "[]"),
        ("SET b 1", "OK"),
        ("HSET ab f:v", "(integer) 1"),
        ("SSET a m", "(integer) 1"),
        ("SET '' 1", "OK"),
        ("KEYS", r#"["", "a", "ab", "b"]"#),
        ("KEYS *", r#"["", "a", "ab", "b"]"#),
        ("KEYS a*", r#"["a", "ab"]"#),
        ("KEYS 'a*'", "[]"),
        ("KEYS a a", r#"["ab"]"#),
        ("KEYS '' ''", r#"["a", "ab", "b"]"#),
        ("KEYS a b", "[]"),
        ("KEYS b a", r#"["b"]"#),
        ("DEL a", "(integer) 1"),
        ("KEYS a", r#"["ab"]"#),
    ]);
}

/// The answers to a series of KEYS, each of which continues the one before, have every key once.
#[test]
fn keys_in_pages() {
    let mut store = Store::default();
    let name = |number: usize| Bytes::from(format!("k{number:04}").as_str());
    for number in 0..2 * KEYS_MAX {
        store.execute(&Command::Set { key: name(number), value: Bytes::default() });
    }
    store.execute(&Command::Set { key: "l".into(), value: Bytes::default() });
    let mut found = vec![];
    let mut after = None;
    for expected in [KEYS_MAX, KEYS_MAX, 0] {
        let answer = store.query(&Command::Keys { prefix: "k".into(), after: after.clone() });
        let Some(Answer::Members(keys)) = answer else { panic!("{answer:?}") };
        assert_eq!(keys.len(), expected);
        found.extend(keys);
        after = found.last().cloned();
    }
    assert!(found.into_iter().eq((0..2 * KEYS_MAX).map(name)));
}

/// One command of each name, on the key `k`.
fn one_of_each() -> Vec<Command> {
    let arguments = |name| match name {
        "SET" | "APPEND" | "HGET" | "SHAS" => "k v",
        "CAS" => "k v w",
        "HSET" => "k f:v",
        "HDEL" | "SSET" | "SDEL" => "k v w",
        _ => "k",
    };
    let parse = |line: String| Command::parse(&line).unwrap_or_else(|error| panic!("{line}: {error}"));
    SYNOPSES.iter().map(|synopsis| parse(format!("{} {}", synopsis.name, arguments(synopsis.name)))).collect()
}

/// The type that a command needs; `None` if it works on all types.
fn needs(command: &Command) -> Option<ValueType> {
    match command {
        Command::Get { .. } | Command::Cas { .. } | Command::Append { .. } => Some(ValueType::String),
        Command::HSet { .. } | Command::HGet { .. } | Command::HDel { .. } | Command::HGetAll { .. } => {
            Some(ValueType::Hash)
        }
        Command::SSet { .. } | Command::SHas { .. } | Command::SDel { .. } | Command::SMembers { .. } => {
            Some(ValueType::Set)
        }
        Command::Set { .. }
        | Command::Del { .. }
        | Command::Exists { .. }
        | Command::Type { .. }
        | Command::Keys { .. } => None,
    }
}

/// A command on a key of the wrong type answers WRONGTYPE and changes nothing.
#[test]
fn a_wrong_type_is_an_answer() {
    let holders =
        [(ValueType::String, "SET k v"), (ValueType::Hash, "HSET k f:v"), (ValueType::Set, "SSET k v")];
    let mut refused = 0;
    for command in one_of_each() {
        for (holds, make) in holders {
            let mut store = Store::default();
            store.execute(&Command::parse(make).expect("the line is a command"));
            let before: Vec<(Bytes, Value)> = contents(&store);
            let hash = store.hash();
            let answer = store.execute(&command);
            let wrong = needs(&command).is_some_and(|needed| needed != holds);
            assert_eq!(answer == Answer::WrongType { holds }, wrong, "{command} on a {holds}: {answer}");
            if wrong {
                assert_eq!((contents(&store), store.hash()), (before, hash), "{command} on a {holds}");
                refused += 1;
            }
        }
    }
    assert_eq!(refused, 11 * 2, "eleven commands need one type of three");
}

fn contents(store: &Store) -> Vec<(Bytes, Value)> {
    store.iter().map(|(key, value)| (key.clone(), value.clone())).collect()
}

/// The log may hold commands with empty lists, although the prompt never creates them: they create no value and count
/// nothing.
#[test]
fn commands_without_elements_do_nothing() {
    let key = || Bytes::from("k");
    let without_elements = [
        Command::HSet { key: key(), pairs: vec![] },
        Command::HDel { key: key(), fields: vec![] },
        Command::SSet { key: key(), members: vec![] },
        Command::SDel { key: key(), members: vec![] },
    ];
    for command in without_elements {
        let mut store = Store::default();
        assert_eq!(store.execute(&command), Answer::Integer(0), "{command}");
        assert_eq!((store.iter().count(), store.hash()), (0, 0), "{command}");
        store.execute(&Command::Set { key: key(), value: key() });
        assert_eq!(store.execute(&command), Answer::WrongType { holds: ValueType::String }, "{command}");
    }
}

/// The state machine answers reads without the log, and refuses writes there.
#[test]
fn only_reads_can_be_queried() {
    let mut machine = StateMachine::default();
    let mut apply = |index, session, sequence, operation| {
        let request = Request { session: SessionId(session), sequence, operation };
        machine.apply(LogIndex(index), &request.encode());
    };
    apply(1, 0, 0, Operation::Register);
    apply(2, 1, 1, Operation::Command(Command::parse("SET k v").expect("the line is a command")));
    for command in one_of_each() {
        assert_eq!(machine.query(&command).is_some(), command.is_read(), "{command}");
    }
    let get = Command::Get { key: "k".into() };
    assert_eq!(machine.query(&get), Some(Answer::Value("v".into())));
}

/// Only a store that is too large for the processor's cache looks at the commands of a hint.
#[test]
fn a_large_store_takes_a_hint_about_any_key() {
    let mut store = Store::default();
    for number in 0..60_000u32 {
        store.execute(&Command::Set { key: Bytes::new(&number.to_be_bytes()), value: Bytes::from("v") });
    }
    let lines = ["SET empty ''", "HSET hash f:v", "SSET set m", "DEL missing", "KEYS ''"];
    let commands = lines.map(|line| Command::parse(line).expect("the command is valid"));
    commands.iter().for_each(|command| drop(store.execute(command)));
    let mut hint = commands.into_iter();
    store.prefetch(&mut hint);
    assert_eq!(hint.len(), 0);
}
