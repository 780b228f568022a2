//! Starts drivers one after another, each with faults that wait for a moment of its work.

use super::ScenarioBuilder;
use super::outages::{KILL, POWER_LOSS, STOP};
use super::survey_results::{ExchangePoint, Moment, Pace, ReadySuite};
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, ExchangeFault, FileFault};
use seaworthy_search::generators::language::draw::whole_micros;
use seaworthy_shared_types::TestKind;

/// A driver may take longer than in the survey, so the power loss waits an extra quarter of its length, up to a limit.
/// A longer wait would let a store that syncs on a timer save its writes first.
const POWER_LOSS_MARGIN_PARTS: u64 = 4;
const POWER_LOSS_MARGIN_MAX: Span = Span::millis(50);

/// A fault that is timed to a driver's work.
#[derive(Clone, Debug)]
pub(crate) enum AimedFault {
    /// An exchange is interrupted. If its reply is late or never comes, the caller waits for the given time.
    Exchange(ExchangePoint, ExchangeFault, Span),
    /// This many exchanges in a row fail, which is expected to take the given time.
    Streak(ExchangePoint, ExchangeFault, usize, Span),
    /// The service ends, by a kill or by a power loss.
    End(Moment, FileFault),
    /// The service receives SIGTERM at the time of the moment.
    Stop(Moment),
    /// All services lose power once the driver's work is done.
    PowerLossAfterwards,
}

/// How long the work that a driver causes goes on. A worker may be busy long after the driver has exited.
fn length_of_work(ready: &ReadySuite, driver: usize) -> Span {
    let (_, pace) = &ready.drivers[driver];
    let exchange_delays =
        ready.exchanges.iter().filter(|point| point.driver == driver).map(|point| point.delay);
    let moment_delays =
        ready.moments.iter().filter(|moment| moment.driver == driver).map(|moment| moment.delay);
    whole_micros(exchange_delays.chain(moment_delays).chain(pace.length).max().unwrap_or_default())
}

/// Gives each fault its own start of the driver with the given index. A singleton runs only once and a suite is costly,
/// so their faults may have to share starts.
pub(crate) fn share_starts(
    ready: &ReadySuite,
    faults: impl Iterator<Item = (usize, AimedFault)>,
    most_suite_starts: fn(&Pace, &AimedFault) -> usize,
) -> Vec<(usize, Vec<AimedFault>)> {
    let mut starts = Vec::<(usize, Vec<AimedFault>)>::new();
    for (driver, fault) in faults {
        let (command, pace) = &ready.drivers[driver];
        let most = match command.kind {
            TestKind::SingletonDriver => 1,
            TestKind::Suite => most_suite_starts(pace, &fault),
            _ => usize::MAX,
        };
        let starts_of_driver = Vec::from_iter(starts.iter_mut().filter(|(other, _)| *other == driver));
        let must_share = most <= starts_of_driver.len();
        let emptiest = starts_of_driver.into_iter().min_by_key(|(_, faults)| faults.len());
        match emptiest {
            Some((_, faults)) if must_share => faults.push(fault),
            _ => starts.push((driver, vec![fault])),
        }
    }
    starts
}

impl ScenarioBuilder<'_> {
    pub(crate) fn can_interrupt(&self, point: &ExchangePoint, fault: ExchangeFault) -> bool {
        let caller = point.callers[0];
        let callee = point.callees[0];
        let can_be_aimed = match fault {
            // A poll that finds work can be recognized only by its reply, which is too late for losing the request.
            ExchangeFault::LoseRequest => point.min_reply_bytes.is_none(),
            _ => point.has_reply,
        };
        let ends_tests = fault.ends_caller() && self.has_test_commands_at(caller);
        can_be_aimed
            && !ends_tests
            && [caller, callee].iter().all(|node| self.allows_at(*node, FaultKind::InterruptExchange))
            && fault.victims(caller, callee).iter().all(|node| self.allows_at(*node, fault.kind()))
    }

    /// Schedules the `starts`, each of which has a driver's index and its faults. The services get the time `rest` to
    /// recover from each fault.
    pub(crate) fn start_drivers_with(&mut self, starts: Vec<(usize, Vec<AimedFault>)>, rest: Span) {
        let Some(ready) = self.survey.start.suite.clone() else { return };
        self.starts_own_drivers = true;
        let mut end = self.schedule.now;
        let mut warm_drivers = Vec::new();
        for (driver, faults) in starts {
            let (command, _) = &ready.drivers[driver];
            let length = length_of_work(&ready, driver);
            // The survey measured the driver's second run, so the driver first runs once to open connections and fill
            // caches.
            let is_repeatable = !matches!(command.kind, TestKind::Suite | TestKind::SingletonDriver);
            if is_repeatable && !warm_drivers.contains(&driver) {
                warm_drivers.push(driver);
                self.schedule.now = end;
                self.act(command.start(end, None).action);
                end += length + rest;
            }
            let start = end;
            for fault in faults {
                self.schedule.now = start;
                end += self.aim(fault, length) + rest;
            }
            self.schedule.now = start;
            self.act(command.start(start, None).action);
            end += length;
        }
        self.schedule.now = end;
    }

    /// Adds a fault for a driver that starts now, and whose work takes the time `length`. Returns how long the fault lasts.
    pub(crate) fn aim(&mut self, fault: AimedFault, length: Span) -> Span {
        // How long a fault lasts, unless it has its own duration.
        let downtime = self.election_timeouts(1) / 4;
        match fault {
            AimedFault::Exchange(point, fault, delay) => {
                let ExchangePoint { callers, callees, request, previous, text, min_reply_bytes, nth, .. } =
                    point;
                let is_awaited = matches!(fault, ExchangeFault::DelayReply | ExchangeFault::Hang);
                let duration = if is_awaited { delay } else { downtime };
                self.act(Action::InterruptExchange {
                    callers,
                    callees,
                    fault,
                    request,
                    previous,
                    text,
                    min_reply_bytes,
                    nth,
                    duration,
                });
                return duration;
            }
            AimedFault::Streak(point, fault, count, time) => {
                // Arm the same fault `count` times. An exchange uses up one of the actions that wait for it,
                // and leaves the others to the next exchanges.
                for _ in 0..count {
                    self.aim(AimedFault::Exchange(point.clone(), fault, Span::ZERO), length);
                }
                return time;
            }
            AimedFault::End(Moment { nodes, file_operation: Some(nth), delay, .. }, fault) => {
                for node in &nodes {
                    self.act(Action::FileFault {
                        node: *node,
                        fault,
                        nth,
                        counts_all: true,
                        after_growth: false,
                    });
                }
                // The node is restarted twice, because a driver that has to wait for the previous one reaches the
                // operation later.
                for wait in [whole_micros(delay) + downtime, length + downtime * 4] {
                    self.starting_at(self.schedule.now + wait, |builder| {
                        builder.act(Action::Restart(nodes.clone()))
                    });
                }
            }
            AimedFault::End(Moment { nodes, delay, .. }, fault) => {
                self.wait(whole_micros(delay));
                self.begin_for(if fault == FileFault::Kill { &KILL } else { &POWER_LOSS }, &nodes, downtime);
            }
            AimedFault::Stop(Moment { nodes, delay, .. }) => {
                self.wait(whole_micros(delay));
                self.begin_for(&STOP, &nodes, downtime);
            }
            AimedFault::PowerLossAfterwards => {
                self.wait(length + whole_micros(length / POWER_LOSS_MARGIN_PARTS).min(POWER_LOSS_MARGIN_MAX));
                self.begin_for(&POWER_LOSS, &self.nodes_for(&POWER_LOSS), downtime);
            }
        }
        downtime
    }
}
