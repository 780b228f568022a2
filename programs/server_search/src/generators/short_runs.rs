//! Writes the short runs of a server. Each continues a shared start with a walk, a window or some situations.
//!
//! The runs that belong to one seed of the generator mix form a round. A round has one calibration and a few starts,
//! which these generators share.

use super::clients::{
    add_background_clients, await_start_and_recovery, choose_final_checks, choose_operations,
    has_holding_clients, leave_only_a_quorum,
};
use super::cluster::{choose_cluster_of, cluster_sizes};
use super::hosts::{choose_failed_read, choose_fault_points, choose_host_faults};
use super::old_age::{self, OldWalk, grow_old};
use super::parts::ScenarioBuilder;
use super::self_tests::many_stalls_without_clients;
use super::settings::{START_ORDER, start_for_early_run};
use super::starts::after_start;
use super::survey::calibration::calibrate;
use super::survey::suites::time_of_first_fault;
use super::survey::survey_start;
use super::survey::transfers::triggers_of_transfers;
use super::windows::{WINDOWS, Window};
use super::{situations, walk};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::Distribution;
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_search::generators::language::script::Script;
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_shared_types::STALL;

// An event with odds of N happens one time in N.

/// The odds that background clients stop before the faults of a window.
const QUIET_WINDOW_ODDS: u64 = 2;
/// The odds that only a quorum is up after the faults.
const BARE_QUORUM_ODDS: u64 = 4;
/// If no node has said that it leads, the odds that a random node is treated as the leader instead of the busiest one.
const DOUBT_ODDS: u64 = 4;
const DOUBT_ODDS_IF_LEADERLESS: u64 = 8;
/// The odds that the follower is simply the node that talks most to the leader.
const BUSIEST_FOLLOWER_ODDS: u64 = 2;

/// How many shared starts a round has. A server that starts slowly uses only every second one.
pub(super) const STARTS_PER_ROUND: u64 = START_ORDER.len() as u64;

/// The starts in each round that use a different cluster size, if the server supports one.
const UNUSUAL_STARTS: [u64; 2] = [1, 4];

/// The start in each round whose first walks grow old. It has the usual cluster, and a sweep reaches it after a third of the round.
const OLD_START: u64 = 2;

/// The starts that a generator uses.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Starts {
    Young,
    YoungAndOld,
    /// Only starts with the usual cluster size, because the three named nodes of an episode should make up the whole
    /// cluster.
    OfUsualSize,
}

pub(crate) fn write_walk(script: &mut Script<'_>) {
    write(script, Starts::YoungAndOld, |builder, old| {
        choose_leader_and_follower(builder);
        match old {
            Some(old) => old_age::write(builder, &old),
            None => {
                choose_failed_read(builder);
                walk::write(builder);
            }
        }
    });
}

pub(crate) fn write_situations(script: &mut Script<'_>) {
    let round = script.seed / script.runs_per_round;
    write(script, Starts::OfUsualSize, |builder, _| {
        builder.survey.triggers = triggers_of_transfers(&calibrated_start(builder.system, round));
        choose_leader_and_follower(builder);
        situations::write(builder);
    });
    script.situations = Some(situations::table(&calibrated_start(script.system, round)));
}

/// The first start of a round, which has the usual cluster.
fn calibrated_start(system: &SystemDescription, round: u64) -> ScenarioBuilder<'_> {
    let mut start = start_of_short_runs(system, round * STARTS_PER_ROUND);
    start.survey.calibration = calibrate(&start);
    start
}

pub(crate) fn write_any_window(script: &mut Script<'_>) {
    write_window(script, None);
}

/// Writes a run with the `wanted` window. If the start can't have that window, as with a single node, it gets the
/// window whose turn it is.
pub(crate) fn write_window(script: &mut Script<'_>, wanted: Option<&'static Window>) {
    write(script, Starts::Young, |builder, _| {
        let (window, turn) = match wanted {
            Some(window) if (window.needs)(builder) => (window, builder.seed),
            _ => window_in_turn(builder),
        };
        builder.draw.take_turn(turn);
        builder.window = Some(window.name);
        choose_leader_and_follower(builder);
        (window.write)(builder);
    });
}

/// Whether the usual cluster of a system has a window. This needs its survey.
pub(crate) fn has_window(system: &SystemDescription, window: &Window) -> bool {
    (window.needs)(&calibrated_start(system, 0))
}

/// The window of this seed, and how many runs it has had before. The runs of each window are evenly spread.
fn window_in_turn(builder: &ScenarioBuilder<'_>) -> (&'static Window, u64) {
    let is_cluster = builder.system.is_file() && situations::is_cluster(builder.system);
    let weight = |window: &Window| if is_cluster { window.cluster_weight } else { window.weight };
    let windows = WINDOWS.iter().filter(|window| (window.needs)(builder));
    let mut order =
        Vec::from_iter(windows.flat_map(|window| (0..weight(window)).map(move |number| (window, number))));
    // Each run is placed a quarter of the way into its own share of the pass, in integer arithmetic.
    order.sort_shared_by_key(|(window, number)| (4 * number + 1) * 1_000 / weight(window));
    let passes = builder.seed / order.len() as u64;
    let place = builder.seed % order.len() as u64;
    let (window, number) = order[place as usize];
    (window, passes * weight(window) + number)
}

/// Picks the shared start for this seed, and lets `faults` continue it.
fn write(
    script: &mut Script<'_>,
    starts: Starts,
    faults: impl FnOnce(&mut ScenarioBuilder<'_>, Option<OldWalk>),
) {
    let runs_per_round = script.runs_per_round;
    ScenarioBuilder::continuing(script, |builder| {
        let round = builder.seed / runs_per_round;
        let place = builder.seed % runs_per_round;
        let first_start = round * STARTS_PER_ROUND;
        let calibrated = start_of_short_runs(builder.system, first_start);
        builder.survey.calibration = calibrate(&calibrated);
        let number = start_in_round(builder, starts, place, runs_per_round);
        let mut start = start_of_short_runs(builder.system, first_start + number);
        let first_old_place = (OLD_START * runs_per_round).div_ceil(STARTS_PER_ROUND);
        let may_grow_old = starts == Starts::YoungAndOld && number == OLD_START && first_old_place <= place;
        let old = if may_grow_old { grow_old(&mut start, round, place - first_old_place) } else { None };
        // The calibration was measured on another start, so correct it for the links and disks of this one.
        if let Some(update) = &mut builder.survey.calibration.update {
            let transit = time_in_transit(&start);
            *update = (*update + transit - time_in_transit(&calibrated)).max(transit);
        }
        // One run just after the middle of a round has a fault during its first start.
        let is_shared = place != runs_per_round * 8 / 15;
        after_start(builder, &start, is_shared, |builder| short_run(builder, |builder| faults(builder, old)));
    });
}

/// Which of its round's starts the run at `place` uses. Consecutive runs share a start.
fn start_in_round(builder: &ScenarioBuilder<'_>, starts: Starts, place: u64, runs_per_round: u64) -> u64 {
    if let Some(server) = &builder.system.declaration.server
        && let Some(number) = start_for_early_run(&server.settings, place)
    {
        return number;
    }
    let step = if builder.survey.calibration.starts_slowly() { 2 } else { 1 };
    let proportional = place * STARTS_PER_ROUND / runs_per_round;
    let number = proportional - proportional % step;
    let is_avoided = starts == Starts::OfUsualSize && UNUSUAL_STARTS.contains(&number);
    if is_avoided { number - step } else { number }
}

/// Estimates how long an update spends in links and disks, whose speeds differ from start to start.
fn time_in_transit(start: &ScenarioBuilder<'_>) -> Span {
    let longest =
        |time: &Distribution| if let Distribution::Uniform { max, .. } = time { *max } else { Span::ZERO };
    let packets = if start.has_peers() { 2 } else { 0 };
    let syncs = 2;
    longest(&start.scenario.network.latency) * packets + longest(&start.scenario.disk.sync) * syncs
}

/// Chooses and surveys the cluster of the shared start with this seed.
pub(super) fn start_of_short_runs(system: &SystemDescription, seed: u64) -> ScenarioBuilder<'_> {
    let mut start = ScenarioBuilder::new(seed, system);
    let mut sizes = cluster_sizes(&start);
    let (usual, _) = sizes[0];
    let is_unusual_start = UNUSUAL_STARTS.contains(&(seed % STARTS_PER_ROUND));
    sizes.retain(|(size, _)| is_unusual_start && *size != usual);
    let nodes = if sizes.is_empty() { usual } else { start.draw.of(&sizes) };
    choose_cluster_of(&mut start, nodes);
    choose_host_faults(&mut start);
    if system.declaration.has_clients {
        add_background_clients(&mut start);
    }
    survey_start(&mut start, "short run");
    start
}

/// Surrounds the `faults` with what every short run has: fault points, host faults, operations and final checks.
pub(super) fn short_run(builder: &mut ScenarioBuilder<'_>, faults: impl FnOnce(&mut ScenarioBuilder<'_>)) {
    await_start_and_recovery(builder);
    choose_fault_points(builder);
    builder.scenario.fault_points.retain(|rule| rule.name != STALL);
    choose_host_faults(builder);
    choose_operations(builder);
    let start = time_of_first_fault(builder);
    builder.wait(start);
    faults(builder);
    // Background clients usually stop before the faults, because their writes take time and can hide a loss.
    let has_own_load =
        builder.window.is_none() || builder.is_leaderless() || builder.draw.one_in(QUIET_WINDOW_ODDS);
    let age = builder.survey.start.age;
    let is_old = Span::ZERO < age;
    let stops_clients = builder.is_idle || is_old || (has_own_load && !has_holding_clients(builder));
    if stops_clients && let Some(workload) = &mut builder.scenario.workload {
        workload.stop = Some(start - age);
    }
    builder.end_at(builder.last_time() + builder.time_for_updates(4));
    many_stalls_without_clients(builder);
    choose_final_checks(builder);
    leave_only_a_quorum(builder, BARE_QUORUM_ODDS);
}

/// Chooses the nodes that the faults treat as the leader and a follower, and decides how far to trust the calibration.
fn choose_leader_and_follower(builder: &mut ScenarioBuilder<'_>) {
    let mut ranking = Vec::from_iter(builder.survey.start.ranking.iter().copied().map(Target::Node));
    if ranking.is_empty() {
        ranking = builder.all_nodes();
    }
    // The busiest node need not be the leader, and the calibration may then have missed the election.
    let doubt_odds = if builder.is_leaderless() { DOUBT_ODDS_IF_LEADERLESS } else { DOUBT_ODDS };
    let is_doubted = !builder.survey.start.has_leader && builder.draw.one_in(doubt_odds);
    if is_doubted {
        ranking.swap(0, builder.draw.below(builder.scenario.cluster.nodes) as usize);
    }
    if is_doubted || builder.survey.start.has_leader {
        builder.survey.calibration.failover =
            builder.survey.calibration.failover.max(Some(builder.election_timeouts(1)));
    }
    // A single node plays both parts.
    let followers = if ranking.len() == 1 { &ranking[..] } else { &ranking[1..] };
    builder.leader = ranking[0];
    builder.follower = if builder.draw.one_in(BUSIEST_FOLLOWER_ODDS) {
        followers[0]
    } else {
        builder.draw.any_of(followers)
    };
}
