//! The obvious faults, with which the sweep of an application begins: each write is interrupted once in each way, the power fails
//! just after accepted work, and the first start is killed after its writes.

use super::clients::{await_start_and_recovery, choose_final_checks};
use super::parts::ServerRun;
use super::parts::aimed_faults::AimedFault;
use super::parts::outages::POWER_LOSS;
use super::parts::survey_results::{Moment, ReadySuite, Urgency};
use super::short_runs::{STARTS_PER_ROUND, short_run, start_of_short_runs, write_any_window};
use super::starts::after_start;
use super::survey::start::start_until;
use super::survey::suites::openings;
use super::windows::exchanges::interruptions;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::shared_sort::SharedSort;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{ExchangeFault, FileFault};
use seaworthy_search::generators::language::draw::whole_micros;
use seaworthy_search::generators::language::script::Script;
use seaworthy_terms::TestKind;

/// The writes share at most so many runs, and a run gets at least so many of their faults.
const RUNS_OF_WRITES: usize = 5;
const FAULTS_PER_RUN: usize = 8;

/// The most runs of first starts, before the writes get their next turn.
const RUNS_OF_FIRST_STARTS: usize = 3;

/// A suite starts once for each fault, unless the starts of one run would send more packets than this.
const SUITE_PACKETS_MAX: usize = 8_000;

/// The election timeouts for which services recover from a fault.
const REST_TIMEOUTS: u64 = 2;

/// The seeds go through a list of runs. In every second turn, services lose power instead of being killed.
pub(crate) fn write(script: &mut Script<'_>) {
    let round = script.seed / script.runs_per_round;
    let first = start_of_short_runs(script.system, round * STARTS_PER_ROUND);
    let count = first.survey.start.suite.as_ref().map_or(1, |ready| openings(&ready.suite).len().max(1));
    let start = start_of_short_runs(script.system, round * STARTS_PER_ROUND + round % count as u64);
    let Some(ready) = start.survey.start.suite.as_ref().filter(|ready| !ready.drivers.is_empty()) else {
        return write_any_window(script);
    };
    let of_start = faults_of_first_start(&start, ready);
    let start_runs = of_start.len().min(RUNS_OF_FIRST_STARTS);
    let write_runs = faults_of_writes(&start, ready, FileFault::Kill)
        .len()
        .div_ceil(FAULTS_PER_RUN)
        .clamp(1, RUNS_OF_WRITES);
    let mut order =
        Vec::from_iter((0..write_runs).map(|it| (it, false)).chain((0..start_runs).map(|it| (it, true))));
    order.sort_shared();
    let turn = script.seed / order.len() as u64;
    let (number, is_of_start) = order[(script.seed % order.len() as u64) as usize];
    ServerRun::continuing(script, |run| {
        if is_of_start {
            let place = (turn % of_start.len() as u64) as usize * start_runs + number;
            return interrupt_first_start(run, &start, of_start[place % of_start.len()].clone());
        }
        let all = faults_of_writes(
            &start,
            ready,
            if turn.is_multiple_of(2) { FileFault::Kill } else { FileFault::Crash },
        );
        let share = all.len().div_ceil(write_runs);
        let mut starts = starts_for(ready, all.into_iter().skip(number * share).take(share).collect());
        let repeatable =
            ready.drivers.iter().enumerate().filter(|(_, (it, _))| it.kind != TestKind::SingletonDriver);
        let last = repeatable.cycle().nth((run.seed % ready.drivers.len() as u64) as usize);
        let last = last.filter(|_| start.allows(&POWER_LOSS) || starts.is_empty());
        starts.extend(last.map(|(driver, _)| (driver, vec![AimedFault::PowerLossAfterwards])));
        let rest = start.election_timeouts(REST_TIMEOUTS);
        after_start(run, &start, true, |run| short_run(run, |run| run.start_drivers_with(starts, rest)));
    });
}

/// Each fault with the position of its driver. Ends come last, because a later repetition of a job could hide a lost one.
fn faults_of_writes(
    start: &ServerRun<'_>,
    ready: &ReadySuite,
    ending: FileFault,
) -> Vec<(usize, AimedFault)> {
    let mut of_exchanges = interruptions(start);
    of_exchanges.retain(|(point, fault)| {
        point.urgency != Urgency::Other
            && *fault != ExchangeFault::DelayReply
            && !start.has_test_commands_at(point.callers[0])
    });
    of_exchanges.sort_shared_by_key(|(_, fault)| {
        (*fault == ExchangeFault::KillCaller, *fault != ExchangeFault::LoseReply)
    });
    let of_exchanges = of_exchanges
        .into_iter()
        .map(|(point, fault)| (point.driver, AimedFault::Exchange(point, fault, Span::ZERO)));
    let of_moments =
        ready.moments.iter().filter_map(|moment| Some((moment.driver, end_at(start, moment, ending)?)));
    of_exchanges.chain(of_moments).collect()
}

/// `None` if the service may be neither killed nor lose power there.
fn end_at(start: &ServerRun<'_>, moment: &Moment, preferred: FileFault) -> Option<AimedFault> {
    let is_allowed = |fault: &FileFault| {
        let kind = match (moment.file_operation, fault) {
            (Some(_), _) => fault.kind(),
            (None, FileFault::Kill) => FaultKind::Kill,
            (None, _) => FaultKind::Crash,
        };
        start.system.supports(kind)
            && !start.is_exempt(moment.nodes[0], kind)
            && !start.has_test_commands_at(moment.nodes[0])
    };
    let fault = [preferred, FileFault::Kill, FileFault::Crash].into_iter().find(is_allowed)?;
    Some(AimedFault::End(moment.clone(), fault))
}

/// Gives each fault a start of its driver, as far as that is affordable. A node can wait for only one file operation at a time.
fn starts_for(ready: &ReadySuite, faults: Vec<(usize, AimedFault)>) -> Vec<(usize, Vec<AimedFault>)> {
    let mut starts = Vec::<(usize, Vec<AimedFault>)>::new();
    for (driver, fault) in faults {
        let (command, pace) = &ready.drivers[driver];
        let most = match (command.kind, &fault) {
            (TestKind::SingletonDriver, _) => 1,
            (TestKind::Suite, AimedFault::Exchange(..)) => {
                (SUITE_PACKETS_MAX / pace.packets.len().max(1)).max(2)
            }
            _ => usize::MAX,
        };
        let own = Vec::from_iter(starts.iter_mut().filter(|(it, _)| *it == driver));
        let is_full = most <= own.len();
        match own.into_iter().min_by_key(|(_, faults)| faults.len()).filter(|_| is_full) {
            Some((_, faults)) => faults.push(fault),
            None => starts.push((driver, vec![fault])),
        }
    }
    starts
}

/// The faults of each run. One run serves all statements, because a service that is killed at one starts again and reaches the next.
fn faults_of_first_start(start: &ServerRun<'_>, ready: &ReadySuite) -> Vec<Vec<AimedFault>> {
    let is_allowed = |node, kind| start.system.supports(kind) && !start.is_exempt(node, kind);
    let may_interrupt =
        |node| is_allowed(node, FaultKind::InterruptStart) && !start.has_test_commands_at(node);
    let statements = ready.first_start.exchanges.iter().filter(|point| {
        let caller = point.callers[0];
        may_interrupt(caller)
            && is_allowed(caller, FaultKind::Kill)
            && is_allowed(caller, FaultKind::InterruptExchange)
    });
    let kills =
        statements.map(|point| AimedFault::Exchange(point.clone(), ExchangeFault::KillCaller, Span::ZERO));
    let moments = ready.first_start.moments.iter().filter(|moment| may_interrupt(moment.nodes[0]));
    let at_files =
        moments.filter_map(|moment| end_at(start, moment, FileFault::Kill)).map(|fault| vec![fault]);
    [kills.collect::<Vec<_>>()].into_iter().filter(|it| !it.is_empty()).chain(at_files).collect()
}

/// The tests begin once the faults are over, and show whether the application has come up whole.
fn interrupt_first_start(run: &mut ServerRun<'_>, start: &ServerRun<'_>, faults: Vec<AimedFault>) {
    let ready = start.survey.start.suite.as_ref().expect("the faults come from its survey");
    run.scenario = start_until(start, ready.end);
    run.scenario.shared_start = None;
    run.scenario.liveness.check = true;
    run.scenario.timeline.clear();
    run.scenario.faults_during_setup = true;
    let length = whole_micros(ready.first_start.length) + run.election_timeouts(1);
    let end = (length * (faults.len() as u64 + 1)).max(ready.suite.earliest + length);
    for fault in faults {
        run.schedule.now = Span::ZERO;
        run.aim(fault, Span::ZERO);
    }
    run.schedule.now = end;
    let checks = ready.suite.select(&ready.template, TestKind::is_last);
    for command in ready.drivers.iter().map(|(it, _)| it).take(1).chain(checks.into_iter().take(1)) {
        run.act(command.start(end, None).action);
    }
    run.end_at(end + Span::millis(1));
    await_start_and_recovery(run);
    choose_final_checks(run);
}
