//! A short notation for histories. Steps are separated by `;`, and begin with their process.
//!
//! | step | means |
//! |---|---|
//! | `1 write b 7`, `1 read b = 7` | a call and its end. The answer may also be `refused` or `unknown`. |
//! | `1 read b ...`, and later `1 = 7` | a call, and its end |
//! | `1 txn x+3 y = [1 2]` | appends 3 to x, and reads y |
//! | `1 append 7 = @4` | a position; `@` alone is none |
//! | `1 subscribe = from:3 4:7 5:nil trimmed:9 ended` | entries; `-` is none |

use seaworthy_history::models::ListAccess;
use seaworthy_history::workloads::{Anomaly, Answer, Checker, Command, Promises, Rule};
use seaworthy_history::{Outcome, Value};
use std::collections::BTreeMap;

#[derive(Clone, Debug)]
pub(crate) enum Event {
    Call(u64, Command),
    End(usize, Outcome<Answer>),
}

pub(crate) fn events(script: &str) -> Vec<Event> {
    let mut events = Vec::new();
    let mut open = BTreeMap::new();
    let mut count = 0;
    for step in script.split(';').map(str::trim) {
        let step = if step == "settle" { "0 settle" } else { step };
        let (call, answer_text) = step.split_once(" = ").unwrap_or((step, "ok"));
        let words: Vec<&str> = call.split_whitespace().filter(|word| *word != "...").collect();
        let process: u64 = words[0].parse().unwrap();
        if 1 < words.len() {
            open.insert(process, (count, command(&words[1..])));
            events.push(Event::Call(process, command(&words[1..])));
            count += 1;
        }
        if !call.ends_with("...") {
            let (operation, command) = open.remove(&process).unwrap();
            events.push(Event::End(operation, outcome(&command, answer_text)));
        }
    }
    events
}

fn value(word: &str) -> Value {
    if word == "nil" { Value::Nil } else { word.into() }
}

fn command(words: &[&str]) -> Command {
    let at = |place: usize| value(words[place]);
    let access = |word: &&str| match word.split_once('+') {
        Some((list, element)) => ListAccess::Append(value(list), value(element)),
        None => ListAccess::Read(value(word)),
    };
    match words[0] {
        "read" => Command::Read { key: at(1) },
        "write" => Command::Write { key: at(1), value: at(2) },
        "delete" => Command::Delete { key: at(1) },
        "cas" => Command::Cas { key: at(1), from: at(2), to: at(3) },
        "add" => Command::Add { key: at(1), amount: words[2].parse().unwrap() },
        "sum" => Command::ReadCounter { key: at(1) },
        "txn" => Command::Transaction(words[1..].iter().map(access).collect()),
        "append" => Command::Append { value: at(1) },
        "tombstone" => Command::Tombstone,
        "subscribe" => Command::Subscribe,
        "receive" => Command::Receive,
        "put" => Command::Put { value: at(1) },
        "take" => Command::Take,
        "confirm" => Command::Confirm { value: words.get(1).copied().map(value) },
        "settle" => Command::Settle,
        other => panic!("{other} is no command"),
    }
}

fn outcome(command: &Command, text: &str) -> Outcome<Answer> {
    Outcome::Ok(match (command, text) {
        (_, "refused") => return Outcome::Failed,
        (_, "unknown") => return Outcome::Unknown,
        (_, "ok") => Answer::Done,
        (Command::Cas { .. }, _) => Answer::Swapped(text.parse().unwrap()),
        (Command::ReadCounter { .. }, _) => Answer::Sum(text.parse().unwrap()),
        (Command::Append { .. } | Command::Tombstone, _) => Answer::Position(text[1..].parse().ok()),
        (Command::Transaction(_), _) => {
            let list = |text: &str| text.replace(']', "").split_whitespace().map(value).collect();
            Answer::Lists(text.split('[').skip(1).map(list).collect())
        }
        (Command::Subscribe | Command::Receive, _) => {
            let pairs = || text.split(' ').filter_map(|word| word.split_once(':'));
            let field = |name| pairs().find(|pair| pair.0 == name).map(|pair| pair.1.parse().unwrap());
            let entries = pairs().filter_map(|(position, word)| Some((position.parse().ok()?, value(word))));
            Answer::Entries {
                from: field("from"),
                entries: entries.collect(),
                trimmed: field("trimmed"),
                has_ended: text.ends_with("ended"),
            }
        }
        _ => Answer::Value(value(text)),
    })
}

pub(crate) fn apply(checker: &mut Checker, event: &Event) {
    match event.clone() {
        Event::Call(process, command) => _ = checker.call(process, command),
        Event::End(operation, outcome) => checker.end(operation, outcome),
    }
}

/// The checker after these events, each of which it has checked.
pub(crate) fn checked(events: &[Event], promises: &Promises, off: &[Rule]) -> Checker {
    let mut checker = Checker::new(promises.clone(), off);
    for event in events {
        apply(&mut checker, event);
        _ = checker.check();
    }
    checker
}

/// The anomaly of a script. Its rule must be the same if the checker only looks at the end.
pub(crate) fn judged(script: &str, promises: &Promises, off: &[Rule]) -> Option<Anomaly> {
    let events = events(script);
    let mut at_end = Checker::new(promises.clone(), off);
    events.iter().for_each(|event| apply(&mut at_end, event));
    let anomaly = checked(&events, promises, off).finish().err();
    assert_eq!(
        anomaly.as_ref().map(|found| found.rule),
        at_end.finish().err().map(|found| found.rule),
        "{script}"
    );
    anomaly
}

/// The name of the rule that a script breaks, or "ok".
pub(crate) fn verdict(script: &str, promises: &Promises) -> &'static str {
    judged(script, promises, &[]).map_or("ok", |anomaly| anomaly.rule.name())
}

pub(crate) fn promising(change: impl FnOnce(&mut Promises)) -> Promises {
    let mut promises = Promises::default();
    change(&mut promises);
    promises
}
