//! The specification agrees with the store that the replicas run, and has the properties on which the search relies.

use super::super::key_specification::{State, depend, never_changes};
use super::super::printed_answer::parse_answer;
use super::random_history::HistoryGenerator;
use seaworthy_core::kv::{Answer, Command, Store, VALUE_MAX, Value};
use seaworthy_core::types::Bytes;

fn key() -> Bytes {
    Bytes::from("k")
}

fn held(store: &Store) -> State {
    match store.iter().next() {
        None => State::Missing,
        Some((_, Value::String(value))) => State::String(value.clone()),
        Some((_, Value::Hash(fields))) => {
            let pairs = fields.iter().map(|(field, value)| (field.clone(), value.clone()));
            State::Hash(pairs.collect())
        }
        Some((_, Value::Set(members))) => State::Set(members.keys().cloned().collect()),
    }
}

fn after(state: &State, command: &Command) -> (Answer, State) {
    let step = state.apply(command);
    (step.answer, step.next.unwrap_or_else(|| state.clone()))
}

#[test]
fn the_specification_and_the_store_agree_on_every_command() {
    let mut generator = HistoryGenerator::new(6);
    for theme in (0..6).cycle().take(3_000) {
        let mut store = Store::default();
        let mut state = State::Missing;
        for _ in 0..20 {
            let command = generator.command(theme, key());
            let before = state.clone();
            let step = state.apply(&command);
            assert_eq!(step.answer, store.execute(&command), "{command} on {before:?}");
            assert_eq!(parse_answer(&step.answer.to_string()).as_ref(), Some(&step.answer));
            assert_ne!(
                step.next.as_ref(),
                Some(&before),
                "{command} on {before:?}: an unchanged state is reported as a change"
            );
            assert!(step.next.is_none() || !never_changes(&command), "{command} on {before:?}");
            state = step.next.unwrap_or(before);
            assert_eq!(state, held(&store), "after {command}");
        }
    }
}

#[test]
fn independent_commands_commute_in_every_state() {
    let mut generator = HistoryGenerator::new(7);
    let mut independent = 0;
    for theme in (0..6).cycle().take(20_000) {
        let mut state = State::Missing;
        for _ in 0..generator.below(5) {
            state = after(&state, &generator.command(theme, key())).1;
        }
        let left = generator.command(theme, key());
        let right = generator.command(5, key());
        if depend(&left, &right) {
            continue;
        }
        independent += 1;
        let (left_first, between) = after(&state, &left);
        let (right_second, left_right) = after(&between, &right);
        let (right_first, between) = after(&state, &right);
        let (left_second, right_left) = after(&between, &left);
        assert_eq!(left_right, right_left, "{left} and {right} on {state:?}");
        assert_eq!((left_first, right_first), (left_second, right_second), "{left} and {right} on {state:?}");
    }
    assert!(independent > 1_000, "{independent} pairs are independent");
}

#[test]
fn a_string_never_grows_beyond_the_limit() {
    let state = State::String(Bytes::from(vec![b'x'; VALUE_MAX]));
    let append = |value: &str| state.apply(&Command::Append { key: key(), value: Bytes::from(value) });
    assert_eq!(append("").answer, Answer::Integer(VALUE_MAX as u64));
    assert_eq!(append("y").answer, Answer::TooLarge);
    assert_eq!(append("y").next, None);
}

#[test]
fn a_printed_answer_is_read_again_whatever_its_bytes_are() {
    let odd = Bytes::from(b"\", \\\": \xff\n\\".to_vec());
    let answer = Answer::Pairs(vec![(odd.clone(), odd)]);
    assert_eq!(parse_answer(&answer.to_string()), Some(answer));
    for wrong in ["", "ok", "\"a", "{\"f\"}", "[\"a\" \"b\"]", "(integer) -1"] {
        assert_eq!(parse_answer(wrong), None, "{wrong}");
    }
}
