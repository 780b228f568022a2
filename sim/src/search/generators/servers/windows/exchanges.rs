//! A request that changes two things can be interrupted between them. So each fault meets each exchange of the drivers in turn.

use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::scenarios::model::{Action, ExchangeFault};
use crate::scenarios::scalar::Target;
use crate::search::generators::language::draw::whole_micros;
use crate::search::generators::servers::parts::ServerRun;
use crate::search::generators::servers::parts::survey_results::ExchangePoint;
use crate::search::generators::servers::parts::times::BEYOND_LEASES;
use ExchangeFault::*;
use seaworthy_protocol::test_commands::TestKind;

/// They share the cost of the run and of its last check.
const INTERRUPTIONS_PER_RUN: usize = 16;

pub(crate) type Interruption = (ExchangePoint, ExchangeFault);

/// Each exchange with each fault that it can have.
pub(crate) fn interruptions(run: &ServerRun<'_>) -> Vec<Interruption> {
    let Some(ready) = &run.survey.start.suite else { return Vec::new() };
    let allows = |nodes: &[Target], kind| run.system.supports(kind) && !run.is_exempt(nodes[0], kind);
    let is_possible = |(point, fault): &(&ExchangePoint, ExchangeFault)| {
        let ends = [&point.callers, &point.callees];
        let is_from_tests = run.has_test_commands_at(point.callers[0]);
        ends.iter().all(|nodes| allows(nodes, FaultKind::InterruptExchange))
            && match fault {
                KillCaller => point.has_reply && !is_from_tests && allows(&point.callers, fault.kind()),
                // Only its reply tells a poll that finds work from the others.
                LoseRequest if point.min_reply_bytes.is_some() => false,
                _ => {
                    (point.has_reply || *fault == LoseRequest)
                        && ends.iter().all(|nodes| allows(nodes, fault.kind()))
                }
            }
    };
    let all = [KillCaller, LoseReply, LoseRequest, DelayReply]
        .into_iter()
        .flat_map(|fault| ready.exchanges.iter().map(move |point| (point, fault)));
    all.filter(is_possible).map(|(point, fault)| (point.clone(), fault)).collect()
}

pub(super) fn some_exchanges(run: &mut ServerRun<'_>) {
    let all = interruptions(run);
    let groups = all.len().div_ceil(INTERRUPTIONS_PER_RUN);
    // Neighbours often break the same thing, so each run has exchanges from all parts of the list.
    let first = run.draw.in_turn(&Vec::from_iter(0..groups));
    let longest = run.election_timeouts(3);
    let delay = run.draw.of(&[(longest, 2), (BEYOND_LEASES.max(longest), 1)]);
    interrupt(run, all.into_iter().skip(first).step_by(groups), delay);
}

/// At most this interruption, and no other fault.
pub(crate) fn one_exchange(run: &mut ServerRun<'_>, interruption: Option<Interruption>) {
    interrupt(run, interruption, BEYOND_LEASES.max(run.election_timeouts(3)));
}

/// Starts a driver for each interruption, and lets the services recover in between. A reply is held back for the time `delay`.
fn interrupt(run: &mut ServerRun<'_>, chosen: impl IntoIterator<Item = Interruption>, delay: Span) {
    let Some(ready) = run.survey.start.suite.clone() else { return };
    let (rest, mut started) = (run.election_timeouts(1), Vec::new());
    run.starts_own_drivers = true;
    let mut end = run.schedule.now;
    for (point, fault) in chosen {
        let ExchangePoint { driver, callers, callees, request, previous, min_reply_bytes, nth, .. } = point;
        let (command, pace) = &ready.drivers[driver];
        let duration = if fault == DelayReply { delay } else { rest / 4 };
        // A suite is costly and a singleton runs once, so their interruptions share one start.
        let has_one_start = matches!(command.kind, TestKind::Suite | TestKind::SingletonDriver);
        let earlier = started.iter().find(|(it, _)| *it == driver).map(|(_, at)| *at);
        let (shared, length) = (earlier.filter(|_| has_one_start), pace.length.unwrap_or_default());
        if earlier.is_none() && !has_one_start {
            // The survey has listed a second run too. The first one opens connections and fills caches.
            run.schedule.now = end;
            run.act(command.start(end, None).action);
            end += whole_micros(length) + rest;
        }
        run.schedule.now = shared.unwrap_or(end);
        run.act(Action::InterruptExchange {
            callers,
            callees,
            fault,
            request,
            previous,
            min_reply_bytes,
            nth,
            duration,
        });
        if shared.is_none() {
            started.push((driver, end));
            run.act(command.start(end, None).action);
            end += whole_micros(length.max(point.delay));
        }
        end += duration + rest;
    }
    run.schedule.now = end;
}
