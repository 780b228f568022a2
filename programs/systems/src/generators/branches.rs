//! A **branch** repeats a short run up to a moment, and goes on with another walk.

use super::drivers::add_test_commands;
use super::parts::ServerRun;
use super::survey::suites::time_of_first_fault;
use super::walk;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_search::generators::language::branch_point::BranchPoint;
use seaworthy_search::generators::language::draw::Draw;
use seaworthy_search::generators::language::schedule::FIRST_CLIENT;
use std::collections::BTreeSet;

/// Replaces all that `run` has after the `point`. One outside of its faults stands for their start or their end.
pub(super) fn branch(run: &mut ServerRun<'_>, point: BranchPoint) {
    let at = point.at - run.survey.start.delay;
    let at = at.min(run.scenario.duration - Span::millis(1)).max(time_of_first_fault(run));
    run.draw = Draw::seeded(run.seed.rotate_left(32) ^ point.number);
    run.draw.take_turn(point.number);
    (run.is_idle, run.starts_own_drivers, run.window) = (false, false, None);

    run.schedule.cut_at(at);
    run.scenario.fault_points.retain(|rule| rule.after.is_none_or(|after| after <= at));
    let (beginning, old_rules) = (run.schedule.clone(), run.scenario.fault_points.len());
    let outages = run.reopen_outages();
    run.wait(Span::micros(1));
    walk::go_on(run, Target::Node(point.node.clamp(1, run.scenario.cluster.nodes)), outages);
    use_cut_clients(run);
    let last_stall = run.scenario.fault_points.iter().filter_map(|rule| rule.after).max();
    run.end_at(run.last_time().max(last_stall.unwrap_or_default()) + run.updates(4));
    run.write_outages();
    add_test_commands(run);

    // The outages that were in force have been written again from their start, and drivers begin before the faults that they meet.
    run.schedule.begin_with(beginning);
    let mut new_rules = run.scenario.fault_points.split_off(old_rules);
    new_rules.retain(|rule| Some(at) < rule.after);
    run.scenario.fault_points.extend(new_rules);
    for before in run.scenario.fault_points.iter_mut().flat_map(|rule| &mut rule.before) {
        *before = run.scenario.duration.min(*before);
    }
}

/// A cut may only name a client that has an operation. In the parent, all of these may have come after the point.
fn use_cut_clients(run: &mut ServerRun<'_>) {
    let cut = BTreeSet::from_iter(run.schedule.faults_and_repairs().filter_map(|event| match event.action {
        Action::CutClient { client, .. } => Some(client),
        _ => None,
    }));
    for client in (&cut - &run.schedule.clients()).range(FIRST_CLIENT..) {
        run.schedule.read_as(client - FIRST_CLIENT, Target::Any);
    }
}
