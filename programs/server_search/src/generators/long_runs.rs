//! Writes the long runs of a server: busy clients, a window or a walk that repeats, and faults at random times.

use super::busy_nodes::outage_of_busy_nodes;
use super::clients::{
    add_busy_clients, await_start_and_recovery, choose_final_checks, choose_operations, leave_only_a_quorum,
};
use super::cluster::{choose_cluster, up_to};
use super::hosts::{choose_fault_points, choose_host_faults};
use super::parts::outages::*;
use super::parts::{START_TIMEOUTS, ScenarioBuilder};
use super::self_tests::stalls_without_clients;
use super::starts::{after_start, can_share_start};
use super::survey::survey_start;
use super::walk;
use super::windows::{contention, disks, relay, returns};
use Timing::*;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::Fault::{self, *};
use seaworthy_engine::scenarios::model::{Distribution, FileFault, Nemesis, SharedStart};
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_search::generators::language::draw::whole_micros;
use seaworthy_search::generators::language::script::Script;
use seaworthy_search::generators::upgrades::HUNG_SYNC_TIME;
use seaworthy_search::scenarios::SystemDescription;

// An event with odds of N happens one time in N. Weights are pairs of a value and its relative frequency.

/// The odds that a run starts the server itself instead of resuming a shared start.
const OWN_START_ODDS: u64 = 16;
/// How many writes an absent node misses as a backlog. With 0, it misses only the usual few.
const BACKLOG_WEIGHTS: [(u64, u32); 4] = [(0, 4), (200, 2), (600, 1), (1_500, 1)];
/// The odds that a run of `returns` repeats the relay window.
const RELAY_ODDS: u64 = 2;
/// The odds that wall clocks are set during a run.
const WALL_CLOCK_ODDS: u64 = 3;
/// The odds that a node is paused for a long time.
const LONG_PAUSE_ODDS: u64 = 12;
/// The outages of busy nodes. Those that are listed twice are twice as likely.
const BUSY_OUTAGES: [&Outage; 8] =
    [&POWER_LOSS, &POWER_LOSS, &KILL, &KILL, &STOP, &PAUSE, &PAUSE, &ISOLATION];
/// How many nemeses a run has.
const NEMESIS_COUNT_WEIGHTS: [(u64, u32); 4] = [(0, 4), (1, 4), (2, 2), (3, 1)];
/// The odds that only a quorum is up after the faults.
const BARE_QUORUM_ODDS: u64 = 2;
/// The odds that the operator repeats a command throughout the run.
const REPEATED_COMMAND_ODDS: u64 = 3;
const MEMBERSHIP_CHANGE_ODDS: u64 = 4;

/// The length of each of the walks that a long run repeats.
const ROUNDS_PER_WALK: u64 = 4;

/// Within a series of seeds, the shared starts serve 2, 6, 10 and up to 62 runs, so that even a short sweep has several
/// starts.
const SEEDS_PER_SERIES: u64 = 512;
const STARTS_PER_SERIES: u64 = 16;

/// How long the faults of a nemesis last.
#[derive(Clone, Copy)]
enum Timing {
    /// The fault often lasts only for a moment.
    Short,
    /// The fault usually lasts until the other nodes have noticed it.
    Long,
    /// The fault is an event without a duration.
    Instant,
}

/// The classes of faults at random times, each with its weight. A run takes one fault from each of a few classes,
/// because faults mask each other.
const NEMESES: [(&[Fault], Timing, u32); 14] = [
    (&[Crash, CrashLeader, CrashMajority, CrashAll], Short, 3),
    (&[Kill, KillLeader, KillAll], Short, 3),
    (&[Stop], Short, 1),
    (&[CrashAt, KillAt], Short, 3),
    (&[FailSync], Short, 1),
    (&[FillDisk], Long, 1),
    (&[SlowDisk, SlowLeaderDisk], Long, 2),
    (&[Partition, IsolateLeader, IsolateAny, OneWay, Sever, Bridge, Clog], Long, 6),
    (&[LossBurst, LatencyBurst, DuplicateBurst], Long, 2),
    (&[Pause, PauseLeader], Long, 2),
    (&[ResetConnections], Instant, 2),
    (&[CutClient], Long, 2),
    (&[JumpClock], Instant, 1),
    (&[Operate], Instant, 4),
];

pub(crate) fn write_servers(script: &mut Script<'_>) {
    write(script, mixed_faults);
}

pub(crate) fn write_file_faults(script: &mut Script<'_>) {
    write(script, |builder| {
        // This draw comes first, so that the ordinary faults below differ from those of `servers` with the same seed.
        let timeouts = START_TIMEOUTS + builder.draw.between(12, 16);
        let allowed = disks::file_faults(builder);
        if allowed.is_empty() {
            return mixed_faults(builder);
        }
        let fault = builder.draw.of(&allowed);
        let time_for_hangs = if fault.fault == FileFault::HangSync { HUNG_SYNC_TIME * 2 } else { Span::ZERO };
        builder.end_at(builder.election_timeouts(timeouts) + time_for_hangs);
        serve_until_the_end(builder);
        builder.repeat_until_end(|builder| disks::fault_at_file(builder, fault));
    });
}

pub(crate) fn write_returns(script: &mut Script<'_>) {
    write(script, |builder| {
        // These draws come first, so that the ordinary faults below differ from another generator's with the same seed.
        let timeouts = START_TIMEOUTS + builder.draw.between(12, 16);
        let writes = builder.draw.of(&BACKLOG_WEIGHTS);
        let Some(absence) = builder.any_allowed(&ABSENCES) else { return mixed_faults(builder) };
        builder.end_at(builder.election_timeouts(timeouts));
        serve_until_the_end(builder);
        if 2 < builder.replicas().len() && builder.draw.one_in(RELAY_ODDS) {
            return builder.repeat_until_end(relay::relay);
        }
        // A long backlog takes most of the time of a run, so only the first absence gets one.
        let writes = if builder.has_peers() { builder.fewer_if_costly(writes) } else { 0 };
        let mut backlog = (0 < writes).then_some(writes);
        builder.repeat_until_end(|builder| returns::absence_and_return(builder, absence, backlog.take()));
    });
}

/// Chooses the cluster of a long run, and its start. The shared starts do not depend on the `faults`, so all generators of long runs
/// have the same ones.
fn write(script: &mut Script<'_>, faults: fn(&mut ScenarioBuilder<'_>)) {
    ScenarioBuilder::continuing(script, |builder| {
        let start = start_of_long_run(builder.system, builder.seed, None);
        if can_share_start(&start) {
            let is_shared = !builder.draw.one_in(OWN_START_ODDS);
            return after_start(builder, &start, is_shared, faults);
        }
        builder.survey.start.delay = start.survey.start.delay;
        choose_cluster(builder);
        faults(builder);
    });
}

/// Chooses and surveys the start that the run with this `seed` shares. The `old_nodes` run the old version.
fn start_of_long_run(
    system: &SystemDescription,
    seed: u64,
    old_nodes: Option<Target>,
) -> ScenarioBuilder<'_> {
    let series = seed / SEEDS_PER_SERIES;
    // The square root makes each start of a series serve four more seeds than the one before.
    let start_in_series = (seed % SEEDS_PER_SERIES / 2).isqrt();
    let mut start = ScenarioBuilder::new(series * STARTS_PER_SERIES + start_in_series, system);
    choose_cluster(&mut start);
    let timeouts = START_TIMEOUTS + start.draw.between(9, 15);
    start.end_at(start.election_timeouts(timeouts));
    serve_until_the_end(&mut start);
    start.scenario.old_nodes.extend(old_nodes);
    survey_start(&mut start, if old_nodes.is_some() { "old version" } else { "long run" });
    start
}

/// Postpones an upgrade and its faults until the old version is ready.
pub(crate) fn await_old_version(builder: &mut ScenarioBuilder<'_>) {
    let delay = start_of_long_run(builder.system, builder.seed, Some(Target::All)).survey.start.delay;
    builder.survey.start.delay = delay;
    builder.scenario.shared_start =
        (Span::ZERO < delay).then_some(SharedStart { seed: builder.seed, until: delay });
}

/// Adds the clients, the fault points and the faults of hosts to a run whose end is set.
pub(crate) fn serve_until_the_end(builder: &mut ScenarioBuilder<'_>) {
    await_start_and_recovery(builder);
    if builder.system.declaration.has_clients {
        add_busy_clients(builder);
    }
    choose_operations(builder);
    choose_final_checks(builder);
    choose_fault_points(builder);
    if builder.system.declaration.server.is_some() {
        choose_host_faults(builder);
        let end = builder.scenario.duration;
        let clock_changes = if builder.draw.one_in(WALL_CLOCK_ODDS) { builder.draw.between(1, 4) } else { 0 };
        for _ in 0..clock_changes {
            let time = builder.any_span(builder.election_timeouts(START_TIMEOUTS).min(end), end);
            let node = builder.any_node();
            builder.starting_at(time, |builder| builder.set_wall_clock(node));
        }
        stalls_without_clients(builder);
    }
}

/// Usually repeats one pattern of faults throughout the run, and adds up to three nemeses.
fn mixed_faults(builder: &mut ScenarioBuilder<'_>) {
    let timeouts = START_TIMEOUTS + builder.draw.between(9, 15);
    let start = builder.election_timeouts(START_TIMEOUTS);
    let pause = if builder.draw.one_in(LONG_PAUSE_ODDS) {
        Some(builder.any_span(builder.long_outage_min(), builder.long_outage_min() * 2))
    } else {
        None
    };
    builder.end_at(builder.election_timeouts(timeouts) + pause.unwrap_or_default());
    serve_until_the_end(builder);
    if let Some(pause) = pause {
        let time = builder.any_span(start, start * 2);
        let node = builder.draw.any_of(&[Target::Leader, Target::Any]);
        builder.starting_at(time, |builder| builder.begin_for(&PAUSE, &[node], pause));
    }
    let outage = builder.any_allowed(&BUSY_OUTAGES);
    let mut nemeses = builder.draw.of(&NEMESIS_COUNT_WEIGHTS);
    // Out of 12 runs, 3 have only nemeses, 2 damage a disk, 1 loses unsynced data, 4 hit busy nodes, and 2 repeat a
    // walk. A pattern that the system rules out passes its share on to the last two.
    match (builder.draw.below(12), outage) {
        (0..3, _) => nemeses = nemeses.max(1),
        (3..5, _) if disks::may_damage_a_disk(builder) => builder.repeat_until_end(disks::damaged_disk),
        (5, _) if builder.allows(&KILL_AT_FILE) && builder.allows(&POWER_LOSS_AT_FILE) => {
            builder.repeat_until_end(disks::unsynced_data)
        }
        (3..10, Some(outage)) => builder.repeat_until_end(|builder| outage_of_busy_nodes(builder, outage)),
        _ => builder.repeat_until_end(|builder| walk::make_rounds(builder, ROUNDS_PER_WALK)),
    }
    add_nemeses(builder, nemeses);
    choose_final_checks(builder);
    leave_only_a_quorum(builder, BARE_QUORUM_ODDS);
    builder.starting_at(start, |builder| contention::add_bursts(builder, builder.scenario.duration - start));
    if let Some(command) = builder.any_command()
        && builder.draw.one_in(REPEATED_COMMAND_ODDS)
    {
        builder.starting_at(builder.election_timeouts(1), |builder| repeat_command(builder, command));
    }
    if builder.can_change_members() && builder.draw.one_in(MEMBERSHIP_CHANGE_ODDS) {
        builder.starting_at(start, ScenarioBuilder::change_members);
    }
}

/// Repeats an operator's command until the faults end. Its races with clients show only if it runs often.
fn repeat_command(builder: &mut ScenarioBuilder<'_>, command: usize) {
    let longest = builder.election_timeouts(1) / builder.draw.any_of(&[1, 2, 4]);
    while builder.schedule.now < builder.scenario.duration {
        builder.wait_between(longest / 10, longest);
        builder.give_command(command, &[Target::Any]);
    }
}

/// Adds one nemesis from each of `count` different classes, as far as the system allows them.
fn add_nemeses(builder: &mut ScenarioBuilder<'_>, count: u64) {
    let possible = |faults: &[Fault]| {
        Vec::from_iter(faults.iter().copied().filter(|fault| allows_nemesis(builder, *fault)))
    };
    let mut classes = Vec::from(NEMESES.map(|(faults, timing, weight)| (possible(faults), timing, weight)));
    classes.retain(|(faults, ..)| !faults.is_empty());
    let timeout = builder.election_timeouts(1);
    for _ in 0..classes.len().min(count as usize) {
        let weights = Vec::from_iter(classes.iter().map(|(.., weight)| *weight).enumerate());
        let (faults, timing, _) = classes.remove(builder.draw.of(&weights));
        // The more classes a run has, the rarer each one is, so that the server can answer for most of the time.
        let rarely = Distribution::Uniform { min: timeout, max: timeout * (3 + count) };
        let (every, duration) = match timing {
            Short => (rarely, up_to(timeout / 10 * builder.draw.any_of(&[1, 10, 20]))),
            Long => (rarely, Distribution::Uniform { min: whole_micros(timeout / 4), max: timeout * 3 }),
            Instant => (up_to(timeout * builder.draw.any_of(&[1, 3])), Distribution::Constant(Span::ZERO)),
        };
        builder.scenario.nemesis.push(Nemesis { fault: builder.draw.any_of(&faults), every, duration });
    }
}

/// Whether the system supports a nemesis, and can notice it.
fn allows_nemesis(builder: &ScenarioBuilder<'_>, fault: Fault) -> bool {
    let system = &builder.system.declaration;
    let is_noticed = match fault {
        LossBurst => builder.allows(&LOST_PACKETS),
        DuplicateBurst => builder.allows(&DUPLICATES),
        // A monotonic clock never jumps.
        JumpClock => !system.has_wall_clock(),
        FailSync | SlowDisk | SlowLeaderDisk => !builder.survey.start.lacks_syncs,
        Partition | IsolateLeader | IsolateAny | OneWay | Sever | Bridge | Clog | LatencyBurst => {
            !builder.survey.start.lacks_packets
        }
        _ => true,
    };
    is_noticed
        && system.supports_nemesis(fault)
        && fault.properties().min_nodes <= builder.scenario.cluster.nodes
}
