//! Tries every move in every situation, and then leaves the cluster alone.
//!
//! A situation is a state of a node, such as leading or receiving a transfer. A move is a fault or a command.
//!
//! A run has one or two **episodes**. Each brings a node into a situation, waits until that really holds, and makes a
//! move at that node. The seeds cycle through all pairs of a situation and a move, and everything else is random. This
//! finds different bugs than the walk, which mostly targets nodes inside the quorum, and whose later restarts free any
//! node that it left stuck.

mod odds;
mod episode;
mod entries;
mod moves;
mod course;

use super::parts::ScenarioBuilder;
use episode::Episode;
use moves::Move;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::NodeSituation;
use seaworthy_engine::scenarios::scalar::Ppm;
use seaworthy_search::generators::SituationTable;
use seaworthy_search::scenarios::SystemDescription;

/// The fastest links and disks, such as loopback and a disk with a battery.
const FASTEST: Span = Span::micros(10);

/// Whether the system is a cluster that clients can put into situations. Applications and single nodes keep all of their windows.
pub(crate) fn is_cluster(system: &SystemDescription) -> bool {
    let declaration = &system.declaration;
    let nodes = declaration.voters_near(3);
    let replicas = declaration.roles.with_numbers(nodes).map(|(_, numbers)| numbers.count() as u64).max();
    declaration.has_clients && 1 < replicas.unwrap_or(nodes)
}

/// The situations and moves that the system allows, each once.
pub(super) fn table(builder: &ScenarioBuilder<'_>) -> SituationTable {
    let mut table = SituationTable { situations: Vec::new(), moves: Vec::new() };
    for situation in entries::allowed(builder) {
        if !table.situations.contains(&situation) {
            table.situations.push(situation);
        }
    }
    for name in moves::allowed(builder).into_iter().map(|it| it.name(builder)) {
        if !table.moves.contains(&name) {
            table.moves.push(name);
        }
    }
    table
}

pub(super) fn write(builder: &mut ScenarioBuilder<'_>) {
    let situations = entries::allowed(builder);
    let moves = moves::allowed(builder);
    if moves.is_empty() {
        return;
    }
    let turn = builder.seed.wrapping_mul(2);
    let first = pair_in_turn(builder, turn, &situations, &moves);
    let second = pair_in_turn(builder, turn + 1, &situations, &moves);
    let needs_large_state =
        [first, second].iter().any(|(situation, _)| entries::needs_large_state(*situation));
    choose_values(builder, needs_large_state);
    // Even at the slowest speeds, a healthy cluster keeps its leader.
    let slowest = (builder.scenario.cluster.heartbeat_interval / 4).max(FASTEST);
    let latency = builder.span_of_any_magnitude(FASTEST, slowest);
    let sync = builder.span_of_any_magnitude(FASTEST, slowest);
    let has_second =
        !builder.survey.calibration.starts_slowly() || builder.draw.happens(odds::SECOND_EPISODE_IF_SLOW);
    let mut episode = Episode::new(builder, latency, sync);
    let pairs = if has_second { vec![first, second] } else { vec![first] };
    for (position, (situation, first_move)) in pairs.iter().enumerate() {
        let is_last = position + 1 == pairs.len();
        episode.write(*situation, *first_move, is_last);
    }
}

/// Picks the situation and the move of a turn. Neighbouring turns differ in both, so even a short sweep tries each
/// situation and each move.
fn pair_in_turn(
    builder: &mut ScenarioBuilder<'_>,
    turn: u64,
    situations: &[NodeSituation],
    moves: &[Move],
) -> (NodeSituation, Move) {
    builder.draw.take_turn(turn);
    let chosen = builder.draw.in_turn(moves);
    (builder.draw.in_turn(situations), chosen)
}

fn choose_values(builder: &mut ScenarioBuilder<'_>, needs_large_state: bool) {
    builder.scenario.operations.fresh_keys = Ppm::ZERO;
    let growth_odds = if needs_large_state { odds::GROWING_STATE_FOR_TRANSFER } else { odds::GROWING_STATE };
    if builder.draw.happens(growth_odds) {
        builder.use_growing_state();
    } else if needs_large_state {
        builder.scenario.operations.workloads.clear();
    } else if builder.draw.happens(odds::ONE_KEY) {
        builder.use_one_key();
    }
    if needs_large_state {
        let bytes = builder.draw.any_of(&odds::TRANSFER_VALUE_BYTES);
        builder.use_values_of(bytes);
    } else if builder.scenario.operations.value_size == 0 && builder.draw.happens(odds::LONG_VALUES) {
        let bytes = builder.draw.any_of(&odds::LONG_VALUE_BYTES);
        builder.use_values_of(bytes);
    }
}
