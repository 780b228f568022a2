//! Writes the walks whose processes idle before the first fault, until their checkpoints, log rotations and expiries
//! have happened.
//!
//! Idle time costs CPU, so the old walks of a round have consecutive seeds and share one start. A restart makes a
//! process young again, so most of these walks use their first restart to look for lost data.

use super::audit::audit_quorums;
use super::parts::ServerRun;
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
pub(super) fn grow_old(start: &mut ServerRun<'_>, round: u64, number: u64) -> Option<OldWalk> {
    let system = start.system;
    let surveyor = system.surveyor.as_ref().filter(|_| number < CHEAP_RUNS && can_share_start(start))?;
    let aging = survey_aging(start, surveyor, round);
    let runs = if aging.is_cheap { CHEAP_RUNS } else { COSTLY_RUNS };
    if runs <= number || aging.age == Span::ZERO {
        return None;
    }
    // Every second old walk meets a chore, and those walks go through the chores in turn.
    let turn = round.wrapping_mul(runs / 2).wrapping_add(number / 2);
    let count = aging.chores.len().max(1) as u64;
    if let Some(chore) = aging.chores.get((turn % count) as usize).filter(|_| number % 2 == 1) {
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

pub(super) fn write(run: &mut ServerRun<'_>, old: &OldWalk) {
    match old {
        OldWalk::Ordinary => return walk::write(run),
        OldWalk::Restart => {
            update_everything(run);
            // Drivers start about once per election timeout, and some must have ended before the restart.
            run.wait(run.election_timeouts(if run.survey.start.suite.is_some() { 3 } else { 0 }));
        }
        OldWalk::MeetChore(chore, turn) => meet_chore(run, chore, *turn),
    }
    if run.system.declaration.has_clients {
        audit_quorums(run, usize::MAX);
    } else if let Some(ending) = run.any_allowed(&super::audit::AUDIT_ENDINGS) {
        run.during(ending, &run.nodes_for(ending), |_| {});
        run.wait(run.time_to_return());
    }
}

/// Updates data through all workloads, because each may store its data in a different way.
fn update_everything(run: &mut ServerRun<'_>) {
    run.scenario.operations.workloads.clear();
    run.load(Load::of(&[WriteNewKey, Write, WriteNewKey, Delete], 8).over(run.updates(4)));
    run.wait(run.updates(4));
}

/// Runs updates, and usually a fault at a file operation, during a chore that begins one election timeout from now.
fn meet_chore(run: &mut ServerRun<'_>, chore: &Chore, turn: u64) {
    let begin = run.schedule.now + run.election_timeouts(1);
    update_everything(run);
    run.schedule.now = begin - run.updates(2);
    let length = chore.length + run.updates(6);
    // Each choice has the fault at a file, the outage that follows it, and how many operations it can aim at.
    let mut faults = vec![
        ((FileFault::Crash, &POWER_LOSS, chore.operations), POWER_LOSS_WEIGHT),
        ((FileFault::Kill, &KILL, chore.operations), 1),
        ((FileFault::FailSync, &POWER_LOSS, chore.syncs), 1),
    ];
    faults.retain(|((fault, ending, operations), _)| {
        run.system.supports(fault.kind()) && run.allows(ending) && 0 < *operations
    });
    if turn % 3 == 1 || faults.is_empty() {
        // An update may slip in between two steps of the chore.
        run.begin_for(&SLOW_DISK, &chore.nodes, length);
        run.load(Load::of(&[WriteNewKey], 16).over(length));
        return run.wait(run.election_timeouts(1));
    }
    let (fault, ending, operations) = run.draw.of(&faults);
    let mut nodes = run.nodes_for(ending);
    nodes.retain(|node| chore.nodes.contains(node) && !run.is_exempt(*node, fault.kind()));
    let nth = run.draw.between(1, operations.into()) as u32;
    for node in &nodes {
        run.act(Action::FileFault { node: *node, fault, nth, counts_all: false, after_growth: false });
    }
    run.wait(length + run.election_timeouts(1) / 4);
    run.during(ending, &nodes, |_| {});
    run.wait(run.time_to_return());
}
