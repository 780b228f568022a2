//! Tests of the linearizability checker.

mod anomalies;
mod brute_force;
mod random_history;
mod metamorphic;
mod model;
mod memory_and_budget;
mod stale_reads;

use super::{Checker, NotLinearizable};
use crate::base::history::{ClientId, Completion, HistoryEvent, OperationId};
use crate::base::time::Time;
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::raft::ReadMode;
use seaworthy_history::Outcome;

/// An event of a small history. Operations are numbered from 0, clients from 1.
#[derive(Clone, Debug)]
enum Event {
    Invoke { operation: u64, client: u32, command: Command },
    End { operation: u64, client: u32, ending: Ending },
}

/// How an operation ended.
#[derive(Clone, Debug)]
enum Ending {
    Ok(Answer),
    AnswerNotRecorded,
    Failed,
    Unknown,
}

/// Gives an event to a checker.
fn observe_event(checker: &mut Checker, event: &Event, at: Time) -> Result<(), NotLinearizable> {
    match event.clone() {
        Event::Invoke { operation, client, command } => checker.observe(&HistoryEvent::Invoked {
            operation: OperationId(operation),
            client: ClientId(client),
            command,
            mode: ReadMode::Leader,
            at,
        }),
        Event::End { operation, ending: Ending::AnswerNotRecorded, .. } => {
            checker.complete(OperationId(operation), Outcome::Done)
        }
        Event::End { operation, client, ending } => checker.observe(&HistoryEvent::Completed {
            operation: OperationId(operation),
            client: ClientId(client),
            completion: match ending {
                Ending::Ok(answer) => Completion::Ok(answer),
                Ending::Failed => Completion::Failed,
                Ending::Unknown | Ending::AnswerNotRecorded => Completion::Unknown,
            },
            at,
        }),
    }
}

/// The position of the first event that a checker refuses, and the error.
fn first_refused(history: &[Event]) -> Option<(usize, NotLinearizable)> {
    let mut checker = Checker::default();
    for (position, event) in history.iter().enumerate() {
        if let Err(violation) = observe_event(&mut checker, event, Time(position as u64)) {
            let Event::End { operation, .. } = event else { panic!("an invocation is never refused") };
            assert_eq!(violation.operation, OperationId(*operation));
            assert!(violation.explanation.lines().count() <= 2, "{violation}");
            return Some((position, violation));
        }
    }
    assert!(!checker.is_undecided(), "a small history is within budget");
    None
}
