//! The classic anomalies. Each must be found at the first answer that shows it.
//!
//! A history has one event per line. In `1 > SET k a` client 1 starts an operation. `1 < OK` is its answer,
//! `1 < unknown` an unknown outcome, and `1 < failed` means that it has no effect. A `!` instead of `<` marks the
//! answer that must be refused, which is the last line.

use super::{Ending, Event, first_refused};
use crate::base::history::{ClientId, Completion, HistoryEvent, OperationId};
use crate::base::time::Time;
use crate::checking::linearizability::{Checker, NotLinearizable};
use seaworthy_core::kv::{Answer, Command, ValueType};
use seaworthy_core::types::Bytes;
use std::collections::BTreeMap;

/// Checks that the checker refuses exactly the line marked with `!`, and returns its error.
fn check(history: &str) -> Option<NotLinearizable> {
    let mut running = BTreeMap::new();
    let mut events = Vec::new();
    let lines: Vec<&str> = history.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    for (operation, line) in (0..).zip(&lines) {
        let [client, direction, rest] = line.splitn(3, ' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
        let client = client.parse().expect("a client's number");
        events.push(match direction {
            ">" => {
                running.insert(client, operation);
                Event::Invoke { operation, client, command: Command::parse(rest).expect(line) }
            }
            _ => {
                let operation = running.remove(&client).expect("its client has asked");
                Event::End { operation, client, ending: ending(rest) }
            }
        });
    }
    let refused = first_refused(&events);
    let expected = lines.iter().position(|line| line.split(' ').nth(1) == Some("!"));
    assert_eq!(refused.as_ref().map(|(position, _)| *position), expected, "{refused:?}");
    refused.map(|(_, violation)| violation)
}

fn ending(text: &str) -> Ending {
    let parts =
        |list: &str| list.split(", ").filter(|part| !part.is_empty()).map(str::to_owned).collect::<Vec<_>>();
    Ending::Ok(match text {
        "failed" => return Ending::Failed,
        "unknown" => return Ending::Unknown,
        "OK" => Answer::Ok,
        "nil" => Answer::Nil,
        "true" | "false" => Answer::Boolean(text == "true"),
        "STRING" => Answer::Type(Some(ValueType::String)),
        "WRONGTYPE SET" => Answer::WrongType { holds: ValueType::Set },
        _ => match text.parse() {
            Ok(number) => Answer::Integer(number),
            Err(_) => match (text.split_at(1), text.len()) {
                (("{", rest), _) => Answer::Pairs(
                    parts(&rest[..rest.len() - 1])
                        .iter()
                        .map(|pair| pair.split_once(':').expect("a field and a value"))
                        .map(|(field, value)| (Bytes::from(field), Bytes::from(value)))
                        .collect(),
                ),
                (("[", rest), _) => Answer::Members(
                    parts(&rest[..rest.len() - 1]).iter().map(|part| Bytes::from(&**part)).collect(),
                ),
                (("=", rest), _) => Answer::Value(Bytes::from(rest)),
                _ => panic!("no answer: {text}"),
            },
        },
    })
}

/// Defines tests: each has a name, which states its claim, and histories that show it.
macro_rules! anomalies {
    ($($(#[$doc:meta])* $name:ident: $($history:literal),+;)+) => {
        $($(#[$doc])* #[test]
        fn $name() {
            $(check($history);)+
        })+
    };
}

anomalies! {
    a_stale_read_is_refused:
        "1 > SET k a
         1 < OK
         1 > SET k b
         1 < OK
         2 > GET k
         2 ! =a";

    a_read_concurrent_with_a_write_may_return_either_value_but_not_go_back:
        "1 > SET k a
         1 < OK
         1 > SET k b
         2 > GET k
         2 < =b
         3 > GET k
         3 ! =a",
        "1 > SET k a
         1 < OK
         1 > SET k b
         3 > GET k
         2 > GET k
         2 < =b
         3 < =a
         1 < OK",
        "1 > SET k a
         2 > GET k
         2 < nil
         2 > GET k
         2 < =a
         1 < OK";

    a_listing_has_the_keys_that_exist_and_no_others:
        "1 > SET a x
         1 < OK
         1 > SSET b x
         1 < 1
         2 > KEYS
         2 < [a, b]
         2 > KEYS '' a
         2 < [b]
         2 > KEYS b
         2 ! []",
        "1 > SET a x
         1 < OK
         1 > DEL a
         1 < 1
         2 > KEYS
         2 ! [a]",
        "1 > SET a x
         1 < OK
         2 > KEYS b
         2 ! [a]";

    a_listing_may_miss_only_keys_that_change_meanwhile:
        "2 > KEYS
         3 > KEYS
         1 > SET a x
         1 < OK
         2 < []
         3 < [a]",
        "2 > KEYS
         1 > SET a x
         3 > KEYS
         3 < [a]
         3 > KEYS
         3 ! []";

    a_read_of_a_value_that_was_never_written_is_refused:
        "1 > SET k a
         2 > GET k
         2 ! =b";

    a_lost_update_is_refused:
        "1 > CAS k nil a
         2 > CAS k nil b
         1 < OK
         2 ! OK",
        "1 > SET k a
         2 > SET k b
         1 < OK
         2 < OK
         3 > GET k
         3 ! nil",
        "1 > SET k a
         2 > SET k b
         3 > GET k
         1 < OK
         2 < OK
         3 < nil";

    a_read_of_a_failed_write_is_refused:
        "1 > SET k a
         1 < failed
         2 > GET k
         2 ! =a";

    a_write_whose_value_was_read_cannot_have_failed:
        "1 > SET k a
         2 > GET k
         2 < =a
         1 ! failed";

    an_append_that_is_applied_twice_is_refused:
        "1 > APPEND k ab
         1 < 2
         2 > GET k
         2 ! =abab",
        "1 > APPEND k ab
         1 ! 4",
        "1 > APPEND k ab
         1 < unknown
         2 > GET k
         2 < =ab
         2 > GET k
         2 ! =abab",
        "1 > APPEND k ab
         1 < unknown
         1 > APPEND k ab
         1 < unknown
         2 > GET k
         2 < =ab
         2 > GET k
         2 < =abab
         2 > GET k
         2 ! =ababab";

    the_answers_of_concurrent_appends_must_agree:
        "1 > APPEND k aa
         2 > APPEND k b
         1 < 3
         2 < 1
         3 > GET k
         3 < =baa",
        "1 > APPEND k aa
         2 > APPEND k b
         1 < 3
         2 ! 3",
        "1 > APPEND k aa
         2 > APPEND k b
         1 < 2
         2 < 3
         3 > GET k
         3 ! =baa";

    a_compare_and_set_answers_with_the_value_that_it_found:
        "1 > SET k a
         1 < OK
         2 > CAS k a b
         2 ! =b",
        "1 > SET k a
         1 < OK
         2 > CAS k b c
         2 < =a
         2 > CAS k a c
         2 < OK
         2 > GET k
         2 ! =a",
        "1 > CAS k nil a
         1 < OK
         1 > CAS k nil b
         1 ! OK";

    the_fields_of_a_hash_are_one_object:
        "1 > HSET h f:1
         1 < 1
         1 > HSET h g:1
         1 < 1
         2 > HGETALL h
         2 ! {g:1}",
        "1 > HSET h f:1
         2 > HSET h g:1
         3 > HGETALL h
         4 > HGETALL h
         3 < {f:1}
         4 ! {g:1}",
        "1 > HSET h f:1 g:1
         2 > HGETALL h
         2 ! {f:1}",
        "1 > HSET h f:1
         2 > HSET h g:1
         3 > HGET h f
         3 < =1
         3 > HGET h g
         3 < nil
         4 > HGET h g
         4 < =1
         2 < 1
         1 < 1";

    a_hash_without_fields_does_not_exist:
        "1 > HSET h f:1
         1 < 1
         1 > HDEL h f
         1 < 1
         2 > EXISTS h
         2 ! true";

    the_answers_of_set_commands_must_agree_with_the_members:
        "1 > SSET s a
         1 < 1
         2 > SHAS s a
         2 ! false",
        "1 > SSET s a
         2 > SSET s a
         1 < 1
         2 ! 1",
        "1 > SSET s a b
         1 < 2
         2 > SDEL s a
         2 < 1
         3 > SMEMBERS s
         3 ! [a, b]",
        "1 > SSET s a
         1 < 1
         1 > SDEL s a
         2 > SHAS s a
         2 < false
         3 > SHAS s a
         3 ! true";

    a_wrong_type_is_an_answer:
        "1 > SSET s a
         1 < 1
         1 > GET s
         1 < WRONGTYPE SET
         1 > SET s a
         1 < OK
         1 > TYPE s
         1 < STRING
         1 > GET s
         1 ! WRONGTYPE SET";

    an_operation_with_unknown_outcome_takes_effect_at_most_once_at_any_later_time:
        "1 > SET k a
         1 < unknown
         2 > SET k b
         2 < OK
         2 > GET k
         2 < =b
         2 > GET k
         2 < =a
         2 > SET k b
         2 < OK
         2 > GET k
         2 ! =a",
        "1 > DEL k
         1 < unknown
         2 > SET k b
         2 < OK
         2 > GET k
         2 < =b",
        "1 > SET k a
         1 < unknown
         2 > GET k
         2 < nil
         2 > CAS k a b
         2 < OK";

    an_operation_with_unknown_outcome_has_no_effect_before_its_invocation:
        "2 > GET k
         2 < nil
         2 > GET k
         2 ! =a
         1 > SET k a
         1 < unknown";

    an_effect_that_was_read_stays_even_if_its_outcome_is_unknown:
        "1 > SET k a
         2 > GET k
         2 < =a
         1 < unknown
         2 > GET k
         2 ! nil";

    a_concurrent_write_of_the_current_value_may_take_effect_later:
        "1 > SET k a
         1 < OK
         2 > SET k a
         1 > SET k b
         1 < OK
         1 > GET k
         1 < =a
         2 < OK",
        "1 > SET k a
         1 < OK
         2 > SET k a
         2 < unknown
         1 > SET k b
         1 < OK
         1 > GET k
         1 < =a
         1 > SET k b
         1 < OK
         1 > GET k
         1 ! =a";

    keys_are_independent:
        "1 > SET k a
         1 < OK
         2 > GET l
         2 < nil
         2 > GET k
         2 ! nil";
}

#[test]
fn the_text_contains_the_answer_and_only_the_operations_that_contradict_it() {
    let violation = check(
        "1 > SET k a
         1 < OK
         2 > SET k b
         2 < unknown
         2 > APPEND k c
         2 < unknown
         2 > APPEND k c
         2 < unknown
         3 > SET k d
         3 < unknown
         1 > APPEND k ee
         2 > SET k f
         3 > GET k
         3 < =d
         3 > GET k
         3 ! =aeecc",
    );
    insta::assert_snapshot!(violation.expect("the last response is refused").explanation, @r#"
    operation 14 of client 3: GET k answered "aeecc", but no order of the operations gives this answer
    GET k ⇨ "aeecc" of client 3 is impossible: GET k ⇨ "d" of client 3 ended before it began, and nothing since then leads to this answer
    "#);
}

#[test]
fn an_answer_without_an_open_operation_is_refused() {
    let ended = HistoryEvent::Completed {
        operation: OperationId(7),
        client: ClientId(1),
        completion: Completion::Unknown,
        at: Time::ZERO,
    };
    let violation = Checker::default().observe(&ended).expect_err("the operation is not open");
    assert_eq!(violation.to_string(), "operation 7 ends but is not open");
}

#[test]
fn a_stale_read_is_named_although_the_answer_to_a_write_shows_it() {
    let history = "1 > SET k a\n1 < OK\n1 > SET k b\n1 < OK\n2 > CAS k b a\n1 > GET k\n1 < =a\n1 > SET k c\n1 < OK\n2 ! false";
    let found = check(history).unwrap().explanation;
    assert!(found.starts_with("operation 5 of client 1: GET k answered"), "{found}");
}
