//! Changes of a history that must not change the verdict.

use super::random_history::HistoryGenerator;
use super::{Ending, Event, first_refused, observe_event};
use crate::base::time::Time;
use crate::checking::linearizability::Checker;
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::types::Bytes;
use seaworthy_test_support::test_size::{plain_or_gate, short_or_full};
use std::collections::BTreeMap;

fn rounds() -> u32 {
    short_or_full(plain_or_gate(1_000, 4_000), 20_000)
}

fn refused(history: &[Event]) -> Option<usize> {
    first_refused(history).map(|(position, _)| position)
}

#[test]
fn only_the_order_of_events_matters_not_their_times() {
    let mut generator = HistoryGenerator::new(2);
    for _ in 0..rounds() {
        let history = generator.history(8);
        let mut checker = Checker::default();
        let shifted = history.iter().enumerate().position(|(position, event)| {
            observe_event(&mut checker, event, Time(1 << 40 | (position as u64) << 20)).is_err()
        });
        assert_eq!(shifted, refused(&history), "{history:#?}");
    }
}

#[test]
fn the_numbers_of_clients_and_operations_do_not_matter() {
    let mut generator = HistoryGenerator::new(3);
    for _ in 0..rounds() {
        let history = generator.history(8);
        let mut renamed = history.clone();
        for event in &mut renamed {
            let (Event::Invoke { operation, client, .. } | Event::End { operation, client, .. }) = event;
            *operation = 1_000 - *operation * 7;
            *client = 100 - *client;
        }
        assert_eq!(refused(&renamed), refused(&history), "{history:#?}");
    }
}

#[test]
fn operations_on_another_key_do_not_matter() {
    let mut generator = HistoryGenerator::new(4);
    for _ in 0..rounds() {
        let history = generator.history(8);
        let other = Bytes::from("elsewhere");
        let mut mixed = Vec::new();
        let mut origin = Vec::new();
        for (position, event) in history.iter().enumerate() {
            if generator.below(2) == 0 {
                let operation = 1_000 + position as u64;
                let command = Command::Append { key: other.clone(), value: Bytes::from("x") };
                mixed.push(Event::Invoke { operation, client: 9, command });
                mixed.push(Event::End { operation, client: 9, ending: Ending::AnswerNotRecorded });
                origin.extend([None, None]);
            }
            mixed.push(event.clone());
            origin.push(Some(position));
        }
        assert_eq!(refused(&mixed).and_then(|position| origin[position]), refused(&history), "{history:#?}");
    }
}

/// The names of the keys are no prefixes of each other.
#[test]
fn a_listing_of_one_key_means_the_same_as_exists() {
    let mut generator = HistoryGenerator::new(7);
    let mut listings = 0;
    for _ in 0..rounds() {
        let history = generator.history(8);
        let mut listed = history.clone();
        let mut keys = BTreeMap::new();
        for event in &mut listed {
            match event {
                Event::Invoke { operation, command, .. } => {
                    if let Command::Exists { key } = command {
                        keys.insert(*operation, key.clone());
                        *command = Command::Keys { prefix: key.clone(), after: None };
                    }
                }
                Event::End { operation, ending: Ending::Ok(answer), .. } => {
                    if let (Answer::Boolean(exists), Some(key)) = (&answer, keys.get(operation)) {
                        *answer = Answer::Members(exists.then(|| key.clone()).into_iter().collect());
                        listings += 1;
                    }
                }
                Event::End { .. } => {}
            }
        }
        assert_eq!(refused(&listed), refused(&history), "{history:#?}");
    }
    assert!(rounds() / 20 < listings, "{listings}");
}

/// If some answers are missing, a violation may be found later, but never earlier.
#[test]
fn missing_answers_never_make_a_violation_appear_earlier() {
    let mut generator = HistoryGenerator::new(5);
    for _ in 0..rounds() {
        let history = generator.history(8);
        let mut vague = history.clone();
        for event in &mut vague {
            if let Event::End { ending: ending @ (Ending::Ok(_) | Ending::Failed), .. } = event {
                match (generator.below(6), &ending) {
                    (0, _) => *ending = Ending::Unknown,
                    (1, Ending::Ok(_)) => *ending = Ending::AnswerNotRecorded,
                    _ => {}
                }
            }
        }
        let end = |refused: Option<usize>| refused.unwrap_or(history.len());
        assert!(end(refused(&history)) <= end(refused(&vague)), "{history:#?}");
    }
}
