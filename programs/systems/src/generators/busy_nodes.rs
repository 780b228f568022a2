//! Faults of a long run at moments at which a server has much in progress. They need no survey.
//!
//! Most bugs need a fault between two steps that are a millisecond apart. So clients send a burst, and threads, disks or links are
//! slow, or the operator gives a command. Then the nodes go out, return, and are asked.

use super::parts::ServerRun;
use super::parts::load::Load;
use super::parts::outages::*;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::scalar::Target;

pub(super) fn outage_of_busy_nodes(run: &mut ServerRun<'_>, outage: &'static Outage) {
    let ends = outage.process == Process::Ends;
    let one = run.any_node();
    let choices = [Target::All, Target::Leader, one];
    let node = if ends { run.draw.any_of(&choices) } else { run.draw.of(&[(Target::Leader, 4), (one, 1)]) };
    burst_with_delays(run, node, ends);
    let is_long = run.draw.one_in(6) == ends;
    let length = match is_long {
        true => run.time_to_elect() + run.any_span(Span::ZERO, run.election_timeouts(1)),
        false => run.fraction_of_election(),
    };
    run.during(outage, &[node], |run| {
        let last_part = (run.election_timeouts(1) / 10).min(length);
        run.wait(length - last_part);
        run.load(Load::writes(if is_long { 3 } else { 0 }).at(&[Target::Leader]));
        run.wait(last_part);
    });
    (0..2).for_each(|_| run.read_on_return(&[]));
    if ends && run.draw.one_in(5) {
        // The start is under way, or just over.
        let start = run.fraction_of_election();
        run.wait_between(Span::ZERO, start);
        run.during(outage, &[node], |run| run.wait(start));
    }
}

/// Before a kill or a power loss, it prefers stalls and slow disks. Otherwise it prefers slow links.
fn burst_with_delays(run: &mut ServerRun<'_>, node: Target, ends: bool) {
    let odds = if ends { 2 } else { 5 };
    let (has_stalls, mut length) = (run.draw.one_in(odds), run.fraction_of_election());
    // A role may stand for other nodes at the end of the burst.
    let nodes = [number_of(node).map_or(Target::All, Target::Node)];
    if has_stalls {
        // A stalled thread does most harm if the periodic tasks of its process run before the fault.
        length = length.max(run.scenario.cluster.election_timeout_min / 3);
        run.begin_for(&STALLS, &nodes, length);
    }
    // The repair of a disk completes its sync, so it comes after the fault.
    if run.draw.one_in(odds + 1) {
        run.begin_for(&SLOW_DISK, &nodes, length + Span::millis(1));
    }
    if run.draw.one_in(4) == ends {
        run.begin_for(&SLOW_LINKS, &nodes, length);
    }
    if run.draw.one_in(3) {
        let time = run.schedule.now + run.any_span(Span::ZERO, length);
        run.starting_at(time, |run| {
            run.give_any_command(&[if node == Target::All { Target::Any } else { node }])
        });
    }
    run.load(Load::burst(15).over(length));
}
