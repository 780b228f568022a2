//! Windows in which commands and faults hit a node while it catches up after an absence.

use crate::generators::audit::write_and_restart_sometimes;
use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::load::Request::{Delete, Write, WriteNewKey};
use crate::generators::parts::load::{Load, STARTED_CLIENTS};
use crate::generators::parts::outages::*;
use crate::generators::parts::survey_results::IoTrigger;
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

pub(super) fn catch_up(builder: &mut ScenarioBuilder<'_>) {
    let backlog = if builder.draw.one_in(BACKLOG_ODDS) { builder.affordable(200) } else { 0 };
    if backlog == 0 && !builder.draw.one_in(STEADY_STATE_ODDS) {
        builder.use_growing_state();
    }
    let absence = builder.any_allowed(&ABSENCES).expect("the system has this window");
    absence_and_return(builder, absence, backlog);
    write_and_restart_sometimes(builder, FINAL_RESTART_ODDS);
}

/// Takes the follower out, so that it misses the deletion of some keys and `backlog` further writes, or a dozen if that
/// is zero. A fault follows its return.
pub(crate) fn absence_and_return(builder: &mut ScenarioBuilder<'_>, absence: &'static Outage, backlog: u64) {
    // A slow server may still be working on the backlog when the faults end.
    let time_to_catch_up = builder.election_timeouts(backlog / u64::from(STARTED_CLIENTS)) / 2;
    builder.scenario.change_time_to_recover(|time| time + time_to_catch_up);
    builder.load(Load::of(&[WriteNewKey], 3).at(&[Leader]));
    builder.wait(builder.updates(4));
    if builder.draw.one_in(EARLY_COMMANDS_ODDS) {
        give_most_commands(builder);
    }
    builder.during(absence, &[builder.follower], |builder| {
        // In a long run the node may have been the leader, so the others always get time to replace it.
        if builder.schedule.end.is_some() || builder.draw.one_in(GIVEN_UP_ODDS) {
            builder.wait(builder.time_to_elect());
        }
        builder.load(Load::of(&[Delete], 2).at(&[Leader]));
        let (count, length) = if backlog == 0 {
            (12, builder.election_timeouts(1) / 4)
        } else {
            (backlog, builder.election_timeouts(3))
        };
        // Few writes get their own key, because the final reads ask each node for each key.
        builder.load(Load::of(&[WriteNewKey], count.div_ceil(16)).at(&[Leader]));
        builder.load(Load::of(&[Write], count).at(&[Leader]).over(length));
        // After a compaction, the node needs more than the end of a log.
        give_most_commands(builder);
        builder.wait(builder.election_timeouts(1) / 4);
    });
    builder.read_on_return(&[builder.follower]);
    fault_after_return(builder, absence, backlog);
}

fn give_most_commands(builder: &mut ScenarioBuilder<'_>) {
    let nodes = if builder.draw.one_in(LEADER_ONLY_ODDS) {
        vec![Leader]
    } else {
        builder.nodes_but(&builder.nodes_with(&ENDINGS))
    };
    for position in 0..builder.system.declaration.operator_commands().len() {
        if !builder.draw.one_in(SKIPPED_COMMAND_ODDS) {
            builder.give_command(position, &nodes);
            builder.wait(builder.updates(8));
        }
    }
}

/// Hits the returning follower with one more fault while it catches up.
fn fault_after_return(builder: &mut ScenarioBuilder<'_>, absence: &'static Outage, backlog: u64) {
    let at_files = Vec::from_iter(
        [FileFault::Kill, FileFault::Crash].into_iter().filter(|it| builder.system.supports(it.kind())),
    );
    let mut all = vec![EndAtFile, Command, BrokenTransfer, ChangeOfLeader, EndAtFile, SecondOutage, Command];
    all.retain(|fault| match fault {
        Command => builder.system.supports(FaultKind::Operate),
        SecondOutage => true,
        ChangeOfLeader => builder.has_peers(),
        EndAtFile => builder.has_peers() && builder.works_on_files() && !at_files.is_empty(),
        BrokenTransfer => builder.allows(&NARROW_LINKS),
    });
    let fault = if backlog != 0 && builder.draw.one_in(LEADER_CHANGE_ODDS) {
        ChangeOfLeader
    } else {
        builder.draw.in_turn(&all)
    };
    // A node takes from milliseconds to an election timeout to catch up.
    let node = builder.follower;
    let timeout = builder.election_timeouts(1);
    let delay = builder.span_of_any_magnitude(timeout / 512, timeout);
    match fault {
        Command => {
            for _ in 0..2 {
                builder.give_any_command(&[node]);
                builder.load(Load::reads(3).at(&[node]));
                builder.wait(delay);
            }
        }
        SecondOutage => {
            builder.wait(delay);
            let length = builder.fraction_of_election();
            builder.during(absence, &[node], |builder| builder.wait(length));
        }
        ChangeOfLeader => {
            builder.wait(delay);
            replace_leader(builder, absence);
        }
        EndAtFile => {
            let fault = builder.draw.any_of(&at_files);
            builder.await_file_operation(node, fault, IoTrigger::Start);
            builder.wait(builder.time_to_return());
            builder.act(Action::Restart(vec![node]));
        }
        BrokenTransfer => {
            let length = timeout + builder.survey.calibration.restart;
            builder.begin_for(&NARROW_LINKS, &[node], length);
            builder.wait_between(length / 4, length);
            match builder.any_allowed(&ENDINGS).filter(|_| !builder.draw.one_in(RESET_TRANSFER_ODDS)) {
                Some(ending) => {
                    let ended = builder.draw.of(&[(node, RECEIVER_WEIGHT), (Leader, 1)]);
                    builder.during(ending, &[ended], |builder| builder.wait(builder.updates(4)));
                }
                None => builder.act(Action::ResetConnection { node, peers: vec![Target::All], nth: None }),
            }
        }
    }
}

fn replace_leader(builder: &mut ScenarioBuilder<'_>, absence: &'static Outage) {
    let last_part = builder.election_timeouts(1) / 10;
    builder.during(absence, &[Leader], |builder| {
        builder.wait(builder.election_timeouts(2) - last_part);
        builder.load(Load::writes(3).at(&[Leader]));
        builder.wait(last_part);
    });
    builder.read_on_return(&[]);
    builder.read_on_return(&[]);
}

/// Takes several nodes out at once, so that they depend on a single node for what they miss.
pub(crate) fn relay(builder: &mut ScenarioBuilder<'_>) {
    let weight = |outage: &'static Outage| (outage, if outage == &ISOLATION { ISOLATION_WEIGHT } else { 1 });
    let absence = builder.draw.of(&Vec::from_iter(builder.allowed(&ABSENCES).into_iter().map(weight)));
    let nodes = builder.shuffled(builder.replicas());
    match builder.allowed(&ENDINGS).first().filter(|_| builder.draw.one_in(LAST_COPY_ODDS)) {
        Some(ending) => end_last_copy(builder, &nodes, absence, ending),
        None => catch_up_in_turn(builder, [nodes[0], nodes[1]], absence),
    }
}

/// Takes all nodes but the first out, for long enough to be given up. The first node then suffers the `ending`, and is
/// back before the others.
fn end_last_copy(
    builder: &mut ScenarioBuilder<'_>,
    nodes: &[Target],
    absence: &'static Outage,
    ending: &'static Outage,
) {
    let election = builder.time_to_elect();
    write_new_keys(builder, nodes[0]);
    builder.during(absence, &nodes[1..], |builder| {
        write_new_keys(builder, nodes[0]);
        builder.wait_between(election, election * 2);
        builder.during(ending, &nodes[..1], |_| {});
        builder.wait_between(election, election * 2);
    });
}

/// Two nodes are away. The first one catches up, and the second one returns just when the leader is lost.
fn catch_up_in_turn(run: &mut ScenarioBuilder<'_>, [first, second]: [Target; 2], absence: &'static Outage) {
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
fn write_new_keys(builder: &mut ScenarioBuilder<'_>, node: Target) {
    builder.load(Load::of(&[WriteNewKey], 6).at(&[node]));
    builder.wait(builder.scenario.cluster.election_timeout_min / 4);
}
