//! Commands and faults that meet a node while it catches up.

use crate::generators::audit::write_and_restart_sometimes;
use crate::generators::parts::ServerRun;
use crate::generators::parts::load::Request::{Delete, Write, WriteNewKey};
use crate::generators::parts::load::{Load, STARTED_CLIENTS};
use crate::generators::parts::outages::*;
use crate::generators::parts::survey_results::Occasion;
use FaultAfterReturn::*;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::scenarios::model::{Action, FileFault};
use seaworthy_engine::scenarios::scalar::Target::{self, Leader};

#[derive(Clone, Copy)]
enum FaultAfterReturn {
    Command,
    SecondOutage,
    ChangeOfLeader,
    EndAtFile,
    /// The node's links are narrow, and it ends or loses a connection in the middle of what it gets.
    BrokenTransfer,
}

pub(super) fn catch_up(run: &mut ServerRun<'_>) {
    let backlog = if run.draw.one_in(6) { run.affordable(200) } else { 0 };
    if backlog == 0 && !run.draw.one_in(4) {
        run.use_growing_state();
    }
    let absence = run.any_allowed(&ABSENCES).expect("the system has this window");
    absence_and_return(run, absence, backlog);
    write_and_restart_sometimes(run, 2);
}

/// The follower has old keys, and misses their deletion and `backlog` further writes, or else a few.
pub(crate) fn absence_and_return(run: &mut ServerRun<'_>, absence: &'static Outage, backlog: u64) {
    // A slow server may still be working on the backlog when the faults end.
    let time_to_catch_up = run.election_timeouts(backlog / u64::from(STARTED_CLIENTS)) / 2;
    run.scenario.change_time_to_recover(|time| time + time_to_catch_up);
    run.load(Load::of(&[WriteNewKey], 3).at(&[Leader]));
    run.wait(run.updates(4));
    if run.draw.one_in(2) {
        give_most_commands(run);
    }
    run.during(absence, &[run.follower], |run| {
        // The others may or may not have given the node up. If it has led, they must replace it.
        if run.schedule.end.is_some() || run.draw.one_in(2) {
            run.wait(run.time_to_elect());
        }
        run.load(Load::of(&[Delete], 2).at(&[Leader]));
        let (count, length) = if backlog == 0 {
            (12, run.election_timeouts(1) / 4)
        } else {
            (backlog, run.election_timeouts(3))
        };
        // Few get a key of their own, since the final reads ask each node for each key.
        run.load(Load::of(&[WriteNewKey], count.div_ceil(16)).at(&[Leader]));
        run.load(Load::of(&[Write], count).at(&[Leader]).over(length));
        // After a compaction, the node needs more than the end of a log.
        give_most_commands(run);
        run.wait(run.election_timeouts(1) / 4);
    });
    run.read_on_return(&[run.follower]);
    fault_after_return(run, absence, backlog);
}

fn give_most_commands(run: &mut ServerRun<'_>) {
    let nodes = if run.draw.one_in(3) { vec![Leader] } else { run.nodes_but(&run.nodes_with(&ENDINGS)) };
    for position in 0..run.system.declaration.operator_commands().len() {
        if !run.draw.one_in(3) {
            run.give_command(position, &nodes);
            run.wait(run.updates(8));
        }
    }
}

fn fault_after_return(run: &mut ServerRun<'_>, absence: &'static Outage, backlog: u64) {
    let at_files = Vec::from_iter(
        [FileFault::Kill, FileFault::Crash].into_iter().filter(|it| run.system.supports(it.kind())),
    );
    let mut all = vec![EndAtFile, Command, BrokenTransfer, ChangeOfLeader, EndAtFile, SecondOutage, Command];
    all.retain(|fault| match fault {
        Command => run.system.supports(FaultKind::Operate),
        SecondOutage => true,
        ChangeOfLeader => run.has_peers(),
        EndAtFile => run.has_peers() && run.works_on_files() && !at_files.is_empty(),
        BrokenTransfer => run.allows(&NARROW_LINKS),
    });
    let fault = if backlog != 0 && run.draw.one_in(2) { ChangeOfLeader } else { run.draw.in_turn(&all) };
    // A node takes from milliseconds to an election timeout to catch up.
    let (node, timeout) = (run.follower, run.election_timeouts(1));
    let delay = run.span_of_any_magnitude(timeout / 512, timeout);
    match fault {
        Command => (0..2).for_each(|_| {
            run.give_any_command(&[node]);
            run.load(Load::reads(3).at(&[node]));
            run.wait(delay);
        }),
        SecondOutage => {
            run.wait(delay);
            let length = run.fraction_of_election();
            run.during(absence, &[node], |run| run.wait(length));
        }
        ChangeOfLeader => {
            run.wait(delay);
            replace_leader(run, absence);
        }
        EndAtFile => {
            let fault = run.draw.any_of(&at_files);
            run.await_file_operation(node, fault, Occasion::Start);
            run.wait(run.time_to_return());
            run.act(Action::Restart(vec![node]));
        }
        BrokenTransfer => {
            let length = timeout + run.survey.calibration.restart;
            run.begin_for(&NARROW_LINKS, &[node], length);
            run.wait_between(length / 4, length);
            match run.any_allowed(&ENDINGS).filter(|_| !run.draw.one_in(3)) {
                Some(ending) => {
                    let ended = run.draw.of(&[(node, 3), (Leader, 1)]);
                    run.during(ending, &[ended], |run| run.wait(run.updates(4)));
                }
                None => run.act(Action::ResetConnection { node, peers: vec![Target::All], nth: None }),
            }
        }
    }
}

fn replace_leader(run: &mut ServerRun<'_>, absence: &'static Outage) {
    let last_part = run.election_timeouts(1) / 10;
    run.during(absence, &[Leader], |run| {
        run.wait(run.election_timeouts(2) - last_part);
        run.load(Load::writes(3).at(&[Leader]));
        run.wait(last_part);
    });
    (0..2).for_each(|_| run.read_on_return(&[]));
}

/// Several nodes are away at once, so that what they miss depends on one node.
pub(crate) fn relay(run: &mut ServerRun<'_>) {
    // A node that is cut off keeps its memory, and needs no costly start.
    let weight = |outage: &'static Outage| (outage, if outage == &ISOLATION { 8 } else { 1 });
    let absence = run.draw.of(&Vec::from_iter(run.allowed(&ABSENCES).into_iter().map(weight)));
    let nodes = run.shuffled(run.replicas());
    match run.allowed(&ENDINGS).first().filter(|_| run.draw.one_in(2)) {
        Some(ending) => end_last_copy(run, &nodes, absence, ending),
        None => catch_up_in_turn(run, [nodes[0], nodes[1]], absence),
    }
}

/// All nodes but the first are away, until they have been given up. Then the first one gets the `ending`, and is back before them.
fn end_last_copy(
    run: &mut ServerRun<'_>,
    nodes: &[Target],
    absence: &'static Outage,
    ending: &'static Outage,
) {
    let election = run.time_to_elect();
    write_new_keys(run, nodes[0]);
    run.during(absence, &nodes[1..], |run| {
        write_new_keys(run, nodes[0]);
        run.wait_between(election, election * 2);
        run.during(ending, &nodes[..1], |_| {});
        run.wait_between(election, election * 2);
    });
}

/// Two nodes are away. The first one catches up, and the second one returns just when the leader is lost.
fn catch_up_in_turn(run: &mut ServerRun<'_>, [first, second]: [Target; 2], absence: &'static Outage) {
    run.during(absence, &[second], |run| {
        run.during(absence, &[first], |run| {
            // In a small cluster, only a leader that has not noticed anything takes writes.
            write_new_keys(run, Leader);
            run.wait(run.time_to_elect());
            write_new_keys(run, Leader);
        });
        run.wait(run.time_to_elect());
        write_new_keys(run, Leader);
        if run.allows(&PARTITION) && !run.draw.one_in(4) {
            // With the last writes, the first one will win the election.
            run.during(&PARTITION, &[Leader, first], |run| write_new_keys(run, Leader));
        }
    });
    replace_leader(run, absence);
}

/// Writes whose loss nothing hides, within so short a time that no node is missed.
fn write_new_keys(run: &mut ServerRun<'_>, node: Target) {
    run.load(Load::of(&[WriteNewKey], 6).at(&[node]));
    run.wait(run.scenario.cluster.election_timeout_min / 4);
}
