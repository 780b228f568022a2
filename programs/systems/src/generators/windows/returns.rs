//! Windows in which commands and faults hit a node while it catches up after an absence.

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

// An event with odds of N happens one time in N.

/// The odds that the node misses a long backlog.
const BACKLOG_ODDS: u64 = 6;
/// Without a backlog, the odds that the state doesn't grow.
const STEADY_STATE_ODDS: u64 = 4;
/// The odds that the run ends with further writes and a restart.
const FINAL_RESTART_ODDS: u64 = 2;
/// The odds that the operator gives commands before the absence too.
const EARLY_COMMANDS_ODDS: u64 = 2;
/// The odds that the writes wait until the other nodes have given the absent one up.
const GIVEN_UP_ODDS: u64 = 2;
/// The odds that commands go only to the leader, and that any given command is left out.
const LEADER_ONLY_ODDS: u64 = 3;
const SKIPPED_COMMAND_ODDS: u64 = 3;
/// After a backlog, the odds that the leader changes, whichever fault's turn it is.
const LEADER_CHANGE_ODDS: u64 = 2;
/// The odds that a reset connection breaks a transfer, instead of the end of a process.
const RESET_TRANSFER_ODDS: u64 = 3;
/// The receiver of a transfer ends this many times as often as the leader.
const RECEIVER_WEIGHT: u32 = 3;
/// The relay prefers isolation to each other absence by this factor, because an isolated node keeps its memory and
/// needs no costly start.
const ISOLATION_WEIGHT: u32 = 8;
/// The odds that the relay ends the only node with the latest writes.
const LAST_COPY_ODDS: u64 = 2;
/// The odds that the relay omits its final partition.
const NO_PARTITION_ODDS: u64 = 4;
#[derive(Clone, Copy)]
enum FaultAfterReturn {
    Command,
    SecondOutage,
    ChangeOfLeader,
    EndAtFile,
    /// The node's links are narrow, and a process ends or a connection is reset in the middle of the transfer.
    BrokenTransfer,
}

pub(super) fn catch_up(run: &mut ServerRun<'_>) {
    let backlog = if run.draw.one_in(BACKLOG_ODDS) { run.affordable(200) } else { 0 };
    if backlog == 0 && !run.draw.one_in(STEADY_STATE_ODDS) {
        run.use_growing_state();
    }
    let absence = run.any_allowed(&ABSENCES).expect("the system has this window");
    absence_and_return(run, absence, backlog);
    write_and_restart_sometimes(run, FINAL_RESTART_ODDS);
}

/// Takes the follower out, so that it misses the deletion of some keys and `backlog` further writes, or a dozen if that
/// is zero. A fault follows its return.
pub(crate) fn absence_and_return(run: &mut ServerRun<'_>, absence: &'static Outage, backlog: u64) {
    // A slow server may still be working on the backlog when the faults end.
    let time_to_catch_up = run.election_timeouts(backlog / u64::from(STARTED_CLIENTS)) / 2;
    run.scenario.change_time_to_recover(|time| time + time_to_catch_up);
    run.load(Load::of(&[WriteNewKey], 3).at(&[Leader]));
    run.wait(run.updates(4));
    if run.draw.one_in(EARLY_COMMANDS_ODDS) {
        give_most_commands(run);
    }
    run.during(absence, &[run.follower], |run| {
        // In a long run the node may have been the leader, so the others always get time to replace it.
        if run.schedule.end.is_some() || run.draw.one_in(GIVEN_UP_ODDS) {
            run.wait(run.time_to_elect());
        }
        run.load(Load::of(&[Delete], 2).at(&[Leader]));
        let (count, length) = if backlog == 0 {
            (12, run.election_timeouts(1) / 4)
        } else {
            (backlog, run.election_timeouts(3))
        };
        // Few writes get their own key, because the final reads ask each node for each key.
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
    let nodes = if run.draw.one_in(LEADER_ONLY_ODDS) {
        vec![Leader]
    } else {
        run.nodes_but(&run.nodes_with(&ENDINGS))
    };
    for position in 0..run.system.declaration.operator_commands().len() {
        if !run.draw.one_in(SKIPPED_COMMAND_ODDS) {
            run.give_command(position, &nodes);
            run.wait(run.updates(8));
        }
    }
}

/// Hits the returning follower with one more fault while it catches up.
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
    let fault = if backlog != 0 && run.draw.one_in(LEADER_CHANGE_ODDS) {
        ChangeOfLeader
    } else {
        run.draw.in_turn(&all)
    };
    // A node takes from milliseconds to an election timeout to catch up.
    let node = run.follower;
    let timeout = run.election_timeouts(1);
    let delay = run.span_of_any_magnitude(timeout / 512, timeout);
    match fault {
        Command => {
            for _ in 0..2 {
                run.give_any_command(&[node]);
                run.load(Load::reads(3).at(&[node]));
                run.wait(delay);
            }
        }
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
            match run.any_allowed(&ENDINGS).filter(|_| !run.draw.one_in(RESET_TRANSFER_ODDS)) {
                Some(ending) => {
                    let ended = run.draw.of(&[(node, RECEIVER_WEIGHT), (Leader, 1)]);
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
    run.read_on_return(&[]);
    run.read_on_return(&[]);
}

/// Takes several nodes out at once, so that they depend on a single node for what they miss.
pub(crate) fn relay(run: &mut ServerRun<'_>) {
    let weight = |outage: &'static Outage| (outage, if outage == &ISOLATION { ISOLATION_WEIGHT } else { 1 });
    let absence = run.draw.of(&Vec::from_iter(run.allowed(&ABSENCES).into_iter().map(weight)));
    let nodes = run.shuffled(run.replicas());
    match run.allowed(&ENDINGS).first().filter(|_| run.draw.one_in(LAST_COPY_ODDS)) {
        Some(ending) => end_last_copy(run, &nodes, absence, ending),
        None => catch_up_in_turn(run, [nodes[0], nodes[1]], absence),
    }
}

/// Takes all nodes but the first out, for long enough to be given up. The first node then suffers the `ending`, and is
/// back before the others.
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
        if run.allows(&PARTITION) && !run.draw.one_in(NO_PARTITION_ODDS) {
            // Only the first node receives the last writes, so it will win the election.
            run.during(&PARTITION, &[Leader, first], |run| write_new_keys(run, Leader));
        }
    });
    replace_leader(run, absence);
}

/// Writes new keys, whose loss no later write can hide. This is so quick that no absent node is noticed meanwhile.
fn write_new_keys(run: &mut ServerRun<'_>, node: Target) {
    run.load(Load::of(&[WriteNewKey], 6).at(&[node]));
    run.wait(run.scenario.cluster.election_timeout_min / 4);
}
