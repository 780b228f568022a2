//! Writes the first runs in the sweep of an application, which try the obvious faults. Each write is interrupted once
//! in each way, the power fails just after work was accepted, and the first start is killed after each of its writes.
//! The [`everyday`] faults of a deployment follow.

mod everyday;

use super::clients::{await_start_and_recovery, choose_final_checks};
use super::parts::ScenarioBuilder;
use super::parts::aimed_faults::{AimedFault, share_starts};
use super::parts::outages::POWER_LOSS;
use super::parts::survey_results::{ExchangePoint, Moment, Pace, ReadySuite, Urgency};
use super::parts::times::BEYOND_LEASES;
use super::short_runs::{STARTS_PER_ROUND, short_run, start_of_short_runs, write_any_window};
use super::starts::after_start;
use super::survey::start::start_until;
use super::survey::suites::openings;
use super::windows::exchanges::interruptions;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{ExchangeFault, FileFault};
use seaworthy_search::generators::language::draw::whole_micros;
use seaworthy_search::generators::language::script::Script;
use seaworthy_shared_types::TestKind;

/// The faults of writes are divided into runs of about `FAULTS_PER_RUN`, but into at most `RUNS_OF_WRITES` runs.
const RUNS_OF_WRITES: usize = 5;
const FAULTS_PER_RUN: usize = 8;

/// How many moments of one kind a turn tries for each node. Later turns try the next ones.
const MOMENTS_PER_TURN: usize = 12;

/// The most kills of a first start in one run.
const STATEMENTS_PER_RUN: usize = 12;

/// The most runs that interrupt a first start in one turn.
const RUNS_OF_FIRST_STARTS: usize = 3;

/// A suite starts once for each fault, unless the starts of one run would send more packets than this.
const SUITE_PACKETS_MAX: usize = 8_000;

/// How many election timeouts the services get to recover from each fault.
const REST_TIMEOUTS: u64 = 2;

/// The most runs with streaks of failures in one turn.
const RUNS_OF_STREAKS: usize = 3;

/// The starts of drivers in one run. Each has its driver's index and the faults that are aimed at it.
type Starts = Vec<(usize, Vec<AimedFault>)>;

/// What a run is about.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Topic {
    Writes,
    FirstStart,
    Hangs,
    Stops,
    Streaks,
}

/// One run in the list that each turn goes through.
#[derive(Clone, Copy)]
struct PlannedRun {
    topic: Topic,
    /// Its position among the turn's runs of this topic.
    number: usize,
    runs_of_topic: usize,
}

/// Writes one run. Consecutive seeds cycle through a list of runs. Each pass through that list is a turn, which tries
/// the faults that earlier turns had no room for.
pub(crate) fn write(script: &mut Script<'_>) {
    let round = script.seed / script.runs_per_round;
    let first = start_of_short_runs(script.system, round * STARTS_PER_ROUND);
    let count = first.survey.start.suite.as_ref().map_or(1, |ready| openings(&ready.suite).len().max(1));
    let start = start_of_short_runs(script.system, round * STARTS_PER_ROUND + round % count as u64);
    let Some(ready) = start.survey.start.suite.as_ref().filter(|ready| !ready.drivers.is_empty()) else {
        return write_any_window(script);
    };
    let start_faults = faults_of_first_start(&start, ready);
    // Every turn has the same list of runs, which is planned from the faults of turn 0.
    let write_runs = faults_of_writes(&start, ready, 0).len().div_ceil(FAULTS_PER_RUN);
    let order = order_of_runs([
        (Topic::Writes, write_runs.clamp(1, RUNS_OF_WRITES)),
        (Topic::FirstStart, start_faults.len().min(RUNS_OF_FIRST_STARTS)),
        (Topic::Hangs, everyday::hangs(&start, ready, 0).len().min(1)),
        (Topic::Stops, everyday::stops(&start, ready, 0).len().min(1)),
        (Topic::Streaks, everyday::streaks(&start, ready, 0).len().min(RUNS_OF_STREAKS)),
    ]);
    let turn = script.seed / order.len() as u64;
    let PlannedRun { topic, number, runs_of_topic } = order[(script.seed % order.len() as u64) as usize];
    // The position of this run among all runs of its topic, over all turns.
    let place = turn.saturating_mul(runs_of_topic as u64).saturating_add(number as u64);
    ScenarioBuilder::continuing(script, |builder| {
        let runs_of_pass = match topic {
            Topic::Writes => return interrupt_writes(builder, &start, turn, number, runs_of_topic),
            Topic::FirstStart => {
                let faults = start_faults[(place % start_faults.len() as u64) as usize].clone();
                return interrupt_first_start(builder, &start, faults);
            }
            Topic::Hangs => everyday::hangs,
            Topic::Stops => everyday::stops,
            Topic::Streaks => everyday::streaks,
        };
        let runs_per_pass = runs_of_pass(&start, ready, 0).len() as u64;
        let pass = place / runs_per_pass;
        let starts = runs_of_pass(&start, ready, pass).swap_remove((place % runs_per_pass) as usize);
        start_drivers(builder, &start, starts);
        builder.scenario.change_time_to_recover(|time| time + everyday::LONGEST_TIMEOUT);
    });
}

/// Interleaves the runs of all topics, given how many each topic has.
///
/// Interrupted writes find the most bugs, so two such runs come before the everyday faults.
fn order_of_runs(counts: [(Topic, usize); 5]) -> Vec<PlannedRun> {
    let mut order = Vec::new();
    for (topic, runs_of_topic) in counts {
        order.extend((0..runs_of_topic).map(|number| PlannedRun { topic, number, runs_of_topic }));
    }
    order.sort_shared_by_key(|run| match run.topic {
        Topic::Writes => 2 * run.number,
        Topic::FirstStart => 2 * run.number + 1,
        Topic::Hangs | Topic::Stops | Topic::Streaks => 2 * run.number + 2,
    });
    order
}

fn start_drivers(builder: &mut ScenarioBuilder<'_>, start: &ScenarioBuilder<'_>, starts: Starts) {
    let rest = start.election_timeouts(REST_TIMEOUTS);
    let is_shared = true;
    after_start(builder, start, is_shared, |builder| {
        short_run(builder, |builder| builder.start_drivers_with(starts, rest))
    });
}

/// Writes the run with this `number` among the `runs` that share the writes. In every second turn, services lose power instead of
/// being killed.
fn interrupt_writes(
    builder: &mut ScenarioBuilder<'_>,
    start: &ScenarioBuilder<'_>,
    turn: u64,
    number: usize,
    runs: usize,
) {
    let ready = start.survey.start.suite.as_ref().expect("the faults come from its survey");
    let all = faults_of_writes(start, ready, turn);
    let share = all.len().div_ceil(runs);
    let mut starts = share_starts(ready, all.into_iter().skip(number * share).take(share), most_suite_starts);
    // The run ends with one more driver, after whose work all services lose power.
    let repeatable = ready
        .drivers
        .iter()
        .enumerate()
        .filter(|(_, (command, _))| command.kind != TestKind::SingletonDriver);
    let last = repeatable.cycle().nth((builder.seed % ready.drivers.len() as u64) as usize);
    if let Some((driver, _)) = last
        && (start.allows(&POWER_LOSS) || starts.is_empty())
    {
        starts.push((driver, vec![AimedFault::PowerLossAfterwards]));
    }
    start_drivers(builder, start, starts);
}

/// Lists the faults that interrupt writes, each with its driver's index. Kills and power losses come last, because a
/// later repetition of a job could hide a lost one.
fn faults_of_writes(start: &ScenarioBuilder<'_>, ready: &ReadySuite, turn: u64) -> Vec<(usize, AimedFault)> {
    let mut exchange_faults = interruptions(start);
    exchange_faults
        .retain(|(point, fault)| is_obvious(point, *fault) && !start.has_test_commands_at(point.callers[0]));
    // Lost replies come first, and kills last.
    exchange_faults.sort_shared_by_key(|(_, fault)| {
        (*fault == ExchangeFault::KillCaller, *fault != ExchangeFault::LoseReply)
    });
    let exchange_faults = exchange_faults
        .into_iter()
        .map(|(point, fault)| (point.driver, AimedFault::Exchange(point, fault, BEYOND_LEASES)));
    let ending = if turn.is_multiple_of(2) { FileFault::Kill } else { FileFault::Crash };
    let moment_faults = moments_of_turn(&ready.moments, turn / 2)
        .filter_map(|moment| Some((moment.driver, end_at(start, moment, ending)?)));
    exchange_faults.chain(moment_faults).collect()
}

/// Whether a fault belongs in the first runs. A late reply takes long to simulate, so it is tried only on a worker
/// whose job another node can take over meanwhile.
fn is_obvious(point: &ExchangePoint, fault: ExchangeFault) -> bool {
    let has_rival = point.is_background_work && 1 < point.callers.len();
    point.urgency != Urgency::Other && (fault != ExchangeFault::DelayReply || has_rival)
}

/// Takes this turn's share from each group of similar moments.
fn moments_of_turn(moments: &[Moment], turn: u64) -> impl Iterator<Item = &Moment> {
    let is_alike = |one: &Moment, other: &Moment| {
        one.driver == other.driver
            && one.nodes == other.nodes
            && one.file_operation.is_some() == other.file_operation.is_some()
    };
    moments.chunk_by(is_alike).flat_map(move |alike| {
        let mut parts = alike.chunks(MOMENTS_PER_TURN);
        parts.nth((turn % parts.len() as u64) as usize).unwrap_or_default()
    })
}

/// The fault that ends a service at `moment`, or `None` if the service may neither be killed nor lose power there.
fn end_at(start: &ScenarioBuilder<'_>, moment: &Moment, preferred: FileFault) -> Option<AimedFault> {
    let is_allowed = |fault: &FileFault| {
        let kind = match (moment.file_operation, fault) {
            (Some(_), _) => fault.kind(),
            (None, FileFault::Kill) => FaultKind::Kill,
            (None, _) => FaultKind::Crash,
        };
        start.allows_at(moment.nodes[0], kind) && !start.has_test_commands_at(moment.nodes[0])
    };
    let fault = [preferred, FileFault::Kill, FileFault::Crash].into_iter().find(is_allowed)?;
    Some(AimedFault::End(moment.clone(), fault))
}

/// How many starts of a suite a run can afford.
fn affordable_starts(pace: &Pace) -> usize {
    (SUITE_PACKETS_MAX / pace.packets.len().max(1)).max(2)
}

/// The most starts of a suite for faults like this one. Each kill or power loss needs its own start, because a node can
/// wait for only one file operation at a time.
fn most_suite_starts(pace: &Pace, fault: &AimedFault) -> usize {
    match fault {
        AimedFault::Exchange(..) => affordable_starts(pace),
        _ => usize::MAX,
    }
}

/// Lists the faults of each run that interrupts a first start. One run covers several statements, because a service
/// that is killed at one statement restarts and reaches the next.
fn faults_of_first_start(start: &ScenarioBuilder<'_>, ready: &ReadySuite) -> Vec<Vec<AimedFault>> {
    let may_interrupt =
        |node| start.allows_at(node, FaultKind::InterruptStart) && !start.has_test_commands_at(node);
    let statements = ready.first_start.exchanges.iter().filter(|point| {
        let caller = point.callers[0];
        may_interrupt(caller)
            && start.allows_at(caller, FaultKind::Kill)
            && start.allows_at(caller, FaultKind::InterruptExchange)
    });
    let kills =
        statements.map(|point| AimedFault::Exchange(point.clone(), ExchangeFault::KillCaller, Span::ZERO));
    let moments = ready.first_start.moments.iter().filter(|moment| may_interrupt(moment.nodes[0]));
    let at_files =
        moments.filter_map(|moment| end_at(start, moment, FileFault::Kill)).map(|fault| vec![fault]);
    Vec::from_iter(kills).chunks(STATEMENTS_PER_RUN).map(<[_]>::to_vec).chain(at_files).collect()
}

/// Injects `faults` into the first start. The tests begin afterwards, and show whether the application came up intact.
fn interrupt_first_start(
    builder: &mut ScenarioBuilder<'_>,
    start: &ScenarioBuilder<'_>,
    faults: Vec<AimedFault>,
) {
    let ready = start.survey.start.suite.as_ref().expect("the faults come from its survey");
    builder.scenario = start_until(start, ready.end);
    builder.scenario.shared_start = None;
    builder.scenario.liveness.check = true;
    builder.scenario.timeline.clear();
    builder.scenario.faults_during_setup = true;
    let length = whole_micros(ready.first_start.length) + builder.election_timeouts(1);
    let end = (length * (faults.len() as u64 + 1)).max(ready.suite.earliest + length);
    for fault in faults {
        builder.schedule.now = Span::ZERO;
        builder.aim(fault, Span::ZERO);
    }
    builder.schedule.now = end;
    let checks = ready.suite.select(&ready.template, TestKind::is_last);
    let first_driver = ready.drivers.first().map(|(command, _)| command);
    for command in first_driver.into_iter().chain(checks.first().copied()) {
        builder.act(command.start(end, None).action);
    }
    builder.end_at(end + Span::millis(1));
    await_start_and_recovery(builder);
    choose_final_checks(builder);
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_core::types::NodeId;

    #[test]
    fn only_a_worker_with_a_rival_gets_a_late_reply() {
        for (is_background_work, nodes, is_late) in [(true, 2, true), (true, 1, false), (false, 2, false)] {
            let callers = (1..=nodes).map(|node| NodeId::new(node).into()).collect();
            let point = ExchangePoint { is_background_work, callers, ..ExchangePoint::default() };
            assert_eq!(is_obvious(&point, ExchangeFault::DelayReply), is_late);
            assert!(is_obvious(&point, ExchangeFault::LoseReply));
        }
    }

    #[test]
    fn later_turns_reach_the_moments_that_the_first_leaves_out() {
        let moment =
            |driver, nth| Moment { driver, nodes: Vec::new(), file_operation: Some(nth), delay: Span::ZERO };
        let moments = Vec::from_iter((1..=14).map(|nth| moment(0, nth)).chain([moment(1, 99)]));
        let numbers =
            |turn| Vec::from_iter(moments_of_turn(&moments, turn).filter_map(|it| it.file_operation));
        assert_eq!(numbers(0), Vec::from_iter((1..=12).chain([99])));
        assert_eq!(numbers(1), [13, 14, 99]);
        assert_eq!(numbers(2), numbers(0));
    }
}
