//! Prevents an endless run from keeping a sweep alive long after its time limit.

use crate::frontend::cli::terminal::output::{UNSURE, stderr_line};
use seaworthy_engine::base::execution::interruption::end_started_runs;
use seaworthy_engine::base::time::Span;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::is_linked_state_machine;
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::thread;
use std::time::Duration;

/// How long the runs in progress may go on. An ordinary run takes milliseconds.
const OVERTIME: Duration = Duration::from_secs(3);

/// Starts a thread that stops the runs that are still in progress well after `limit`. Dropping the result cancels it.
/// Servers and external systems are exempt, because even their ordinary runs may take longer.
pub(super) fn watch(simulator: &Simulator, limit: Option<Span>) -> Option<Sender<()>> {
    let limit = limit?;
    if !is_linked_state_machine(simulator) {
        return None;
    }
    let (guard, dropped) = mpsc::channel();
    let wait = move || {
        if dropped.recv_timeout(OVERTIME + limit.into()) == Err(RecvTimeoutError::Timeout) {
            stderr_line!(
                "{UNSURE}warning:{UNSURE:#} --for {limit} is over, so the runs in progress are stopped without a verdict"
            );
            end_started_runs();
        }
    };
    thread::Builder::new().spawn(wait).ok()?;
    Some(guard)
}
