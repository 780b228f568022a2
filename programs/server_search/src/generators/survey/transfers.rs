//! The last part of a cluster's survey: one run that finds out what makes one node send another a lot of data.

use super::start::{ready_time, start_until};
use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::load::STARTED_CLIENTS;
use crate::generators::parts::survey_results::Trigger;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, NodeSituation, Operations, Wait};
use seaworthy_engine::scenarios::scalar::{Ppm, Target};
use seaworthy_search::generators::language::schedule::Schedule;

const KEYS: u32 = 12;
const VALUE_SIZE: u64 = 4_000;

/// The fewest bytes that count as a transfer. Even a dozen small updates take more.
pub(crate) const TRANSFER_MIN: u64 = 300;

/// The triggers that started a transfer in the cluster of `start`. Catching up comes with every cluster, so it isn't tried.
pub(crate) fn triggers_of_transfers(start: &ScenarioBuilder<'_>) -> Vec<Trigger> {
    let system = &start.system.declaration;
    let mut candidates = Vec::from_iter((0..system.operator_commands().len()).map(Trigger::Command));
    if start.can_lose_disk() && system.survives_lost_disk() {
        candidates.push(Trigger::LostDisk);
    }
    let Some(surveyor) = &start.system.surveyor else { return Vec::new() };
    if candidates.is_empty() {
        return Vec::new();
    }
    surveyor.once(("transfers", start.seed), || {
        let operations = growing_state(start);
        let (mut timeline, _, duration) = plan(start, &candidates, operations.value_size).finish();
        start.system.adapt_commands(&mut timeline, &operations, start.seed);
        let mut scenario = start_until(start, ready_time(start));
        scenario.timeline.extend(timeline);
        scenario.duration = duration;
        scenario.workload.iter_mut().for_each(|workload| workload.stop = Some(ready_time(start)));
        let reached = surveyor.run(&scenario).reached_pairs;
        let has_transfer =
            |trigger: &Trigger| reached.contains(&(NodeSituation::ReceivingTransfer, label(*trigger)));
        candidates.iter().copied().filter(has_transfer).collect()
    })
}

fn growing_state(start: &ScenarioBuilder<'_>) -> Operations {
    let system = &start.system.declaration;
    let kinds = system.workloads().iter().map(|workload| workload.kind());
    let workloads = Vec::from_iter(kinds.filter(|kind| kind.row().has_long_values).take(1));
    let largest = match &system.server {
        Some(server) if !workloads.is_empty() => server.max_value_size,
        _ => 0,
    };
    Operations {
        workloads,
        fresh_keys: Ppm::ONE,
        letter_keys: true,
        value_size: VALUE_SIZE.min(largest),
        ..Operations::default()
    }
}

/// Schedules some writes, and then tries each of the `candidates` with a wait for a transfer.
fn plan<'a>(start: &ScenarioBuilder<'a>, candidates: &[Trigger], value_size: u64) -> Schedule<'a> {
    let timeout = start.election_timeouts(1);
    let ranking = &start.survey.start.ranking;
    let follower = Target::Node(ranking[ranking.len() - 1]);
    let leader = Target::Node(ranking[0]);
    let mut schedule = Schedule::within(&start.system.declaration, &[], ready_time(start));
    for number in 0..KEYS {
        schedule.write_cold_as(number % STARTED_CLIENTS, leader);
    }
    schedule.wait(timeout / 2);
    for trigger in candidates {
        // A command may move data only if it goes to the right node, so it is tried on both.
        let nodes = if *trigger == Trigger::LostDisk { vec![follower] } else { vec![follower, leader] };
        for node in &nodes {
            schedule.act(match trigger {
                Trigger::Command(position) => Action::Operate {
                    command: start.system.declaration.operator_commands()[*position].clone(),
                    node: *node,
                },
                Trigger::LostDisk => Action::Wipe(*node),
            });
            let within = if *trigger == Trigger::LostDisk { start.time_to_return() * 2 } else { timeout / 2 };
            schedule.act(Action::WaitUntil(Box::new(Wait {
                at_least: Some(value_size.max(2 * TRANSFER_MIN)),
                next_move: Some(label(*trigger)),
                ..Wait::new(NodeSituation::ReceivingTransfer, within)
            })));
            schedule.wait(Span::millis(20));
        }
    }
    schedule
}

fn label(trigger: Trigger) -> String {
    format!("{trigger:?}")
}
