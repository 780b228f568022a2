//! Writes the walks whose processes idle before the first fault, until their checkpoints, log rotations and expiries
//! have happened.
//!
//! Idle time costs CPU, so the old walks of a round have consecutive seeds and share one start. A restart makes a
//! process young again, so most of these walks use their first restart to look for lost data.

use super::audit::{ALL_QUORUMS, audit_quorums};
use super::parts::ScenarioBuilder;
use super::parts::load::Load;
use super::parts::load::Request::{Delete, Write, WriteNewKey};
use super::parts::outages::*;
use super::parts::survey_results::Chore;
use super::starts::can_share_start;
use super::survey::aging::{set_age, survey_aging};
use super::survey::suites::time_of_first_fault;
use super::walk;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, FileFault};
use seaworthy_search::generators::language::schedule::millis;

/// How many walks of a round are old, depending on whether idle time is cheap to simulate.
const CHEAP_RUNS: u64 = 8;
const COSTLY_RUNS: u64 = 3;
/// During a chore, a power loss is this many times as likely as a kill or a failed sync.
const POWER_LOSS_WEIGHT: u32 = 4;

/// What a run does once its processes are old.
pub(super) enum OldWalk {
    /// Updates the data, and then restarts all nodes.
    Restart,
    /// Like `Restart`, but the updates or a fault coincide with a chore, which is work that a timer triggers. The
    /// number counts such runs.
    MeetChore(Chore, u64),
    Ordinary,
}

/// Adds idle time to `start` if the walk with this `number` in its round is one of the old ones, and returns what that
/// walk does.
pub(super) fn grow_old(start: &mut ScenarioBuilder<'_>, round: u64, number: u64) -> Option<OldWalk> {
    let system = start.system;
    let surveyor = system.surveyor.as_ref()?;
    if CHEAP_RUNS <= number || !can_share_start(start) {
        return None;
    }
    let aging = survey_aging(start, surveyor, round);
    let runs = if aging.is_cheap { CHEAP_RUNS } else { COSTLY_RUNS };
    if runs <= number || aging.age == Span::ZERO {
        return None;
    }
    // Every second old walk meets a chore, and those walks go through the chores in turn.
    let turn = round.wrapping_mul(runs / 2).wrapping_add(number / 2);
    let count = aging.chores.len().max(1) as u64;
    if number % 2 == 1
        && let Some(chore) = aging.chores.get((turn % count) as usize)
    {
        // Idle until one election timeout before the chore.
        let first_fault = time_of_first_fault(start) + start.survey.start.delay;
        let age = Span::millis(millis(chore.at - start.election_timeouts(1) - first_fault));
        if Span::ZERO < age {
            set_age(start, age);
            return Some(OldWalk::MeetChore(chore.clone(), turn));
        }
    }
    set_age(start, aging.age);
    Some(if number.is_multiple_of(4) { OldWalk::Restart } else { OldWalk::Ordinary })
}

pub(super) fn write(builder: &mut ScenarioBuilder<'_>, old: &OldWalk) {
    match old {
        OldWalk::Ordinary => return walk::write(builder),
        OldWalk::Restart => {
            update_everything(builder);
            // Drivers start about once per election timeout, and some must have ended before the restart.
            let timeouts = if builder.survey.start.suite.is_some() { 3 } else { 0 };
            builder.wait(builder.election_timeouts(timeouts));
        }
        OldWalk::MeetChore(chore, turn) => meet_chore(builder, chore, *turn),
    }
    if builder.system.declaration.has_clients {
        audit_quorums(builder, ALL_QUORUMS);
    } else if let Some(ending) = builder.any_allowed(&super::audit::AUDIT_ENDINGS) {
        builder.instant_outage(ending, &builder.nodes_for(ending));
        builder.wait(builder.time_to_return());
    }
}

/// Updates data through all workloads, because each may store its data in a different way.
fn update_everything(builder: &mut ScenarioBuilder<'_>) {
    builder.scenario.operations.workloads.clear();
    builder.load(Load::of(&[WriteNewKey, Write, WriteNewKey, Delete], 8).over(builder.time_for_updates(4)));
    builder.wait(builder.time_for_updates(4));
}

/// Runs updates, and usually a fault at a file operation, during a chore that begins one election timeout from now.
fn meet_chore(builder: &mut ScenarioBuilder<'_>, chore: &Chore, turn: u64) {
    let begin = builder.schedule.now + builder.election_timeouts(1);
    update_everything(builder);
    builder.schedule.now = begin - builder.time_for_updates(2);
    let length = chore.length + builder.time_for_updates(6);
    // Each choice has the fault at a file, the outage that follows it, and how many operations it can aim at.
    let mut faults = vec![
        ((FileFault::Crash, &POWER_LOSS, chore.operations), POWER_LOSS_WEIGHT),
        ((FileFault::Kill, &KILL, chore.operations), 1),
        ((FileFault::FailSync, &POWER_LOSS, chore.syncs), 1),
    ];
    faults.retain(|((fault, ending, operations), _)| {
        builder.system.supports(fault.kind()) && builder.allows(ending) && 0 < *operations
    });
    let has_only_updates = turn % 3 == 1 || faults.is_empty();
    if has_only_updates {
        // Slow the chore down, so that an update may slip in between two of its steps.
        builder.begin_for(&SLOW_DISK, &chore.nodes, length);
        builder.load(Load::of(&[WriteNewKey], 16).over(length));
        return builder.wait(builder.election_timeouts(1));
    }
    let (fault, ending, operations) = builder.draw.of(&faults);
    let mut nodes = builder.nodes_for(ending);
    nodes.retain(|node| chore.nodes.contains(node) && !builder.is_exempt(*node, fault.kind()));
    let nth = builder.draw.between(1, operations.into()) as u32;
    for node in &nodes {
        builder.act(Action::FileFault { node: *node, fault, nth, counts_all: false, after_growth: false });
    }
    builder.wait(length + builder.election_timeouts(1) / 4);
    builder.instant_outage(ending, &nodes);
    builder.wait(builder.time_to_return());
}
