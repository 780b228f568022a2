//! The window in which a node is absent for a while, and is hit by a command or a fault while it catches up.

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

/// The odds that the absent node misses a long backlog of writes.
const BACKLOG_ODDS: u64 = 6;
/// Without a backlog, the odds that the state doesn't grow.
const STEADY_STATE_ODDS: u64 = 4;
/// The odds that the run ends with further writes and a restart.
const FINAL_RESTART_ODDS: u64 = 2;
/// The odds that the operator gives commands before the absence too.
const EARLY_COMMANDS_ODDS: u64 = 2;
/// The odds that the missed writes begin only once the other nodes have noticed the absence.
const NOTICED_ABSENCE_ODDS: u64 = 2;
/// The odds that commands go only to the leader, and that any given command is left out.
const LEADER_ONLY_ODDS: u64 = 3;
const SKIPPED_COMMAND_ODDS: u64 = 3;
/// After a backlog, the odds that the fault after the return is a change of leader, instead of the next one in turn.
const LEADER_CHANGE_ODDS: u64 = 2;
/// The odds that a reset connection breaks a transfer, instead of the end of a process.
const RESET_TRANSFER_ODDS: u64 = 3;
/// The end of a process breaks a transfer at its receiver this many times as often as at the leader.
const RECEIVER_WEIGHT: u32 = 3;

/// How many writes the absent node misses if it gets a long backlog, and otherwise.
const BACKLOG_WRITES: u64 = 200;
const USUAL_MISSED_WRITES: u64 = 12;
/// The absent node misses one new key for this many writes. The final reads ask each node for each key, so keys are costly.
const WRITES_PER_NEW_KEY: u64 = 16;
/// The shortest time to catch up is an election timeout divided by this.
const QUICKEST_CATCH_UP_DIVISOR: u64 = 512;

/// A fault that hits a node while it catches up.
#[derive(Clone, Copy)]
enum FaultAfterReturn {
    /// The operator gives the node commands.
    Command,
    /// The node suffers the same outage again, briefly.
    SecondOutage,
    /// The leader suffers the node's outage, until another node has replaced it.
    ChangeOfLeader,
    /// The node is killed or loses power at a file operation.
    EndAtFile,
    /// The node's links are narrow, and a process ends or a connection is reset in the middle of the transfer.
    BrokenTransfer,
}

/// Successive runs cycle through these faults, so one that is listed twice gets twice as many runs.
const FAULTS_IN_TURN: [FaultAfterReturn; 7] =
    [EndAtFile, Command, BrokenTransfer, ChangeOfLeader, EndAtFile, SecondOutage, Command];

/// Writes the window `catch-up`: one absence and return, and sometimes a restart of all nodes.
pub(super) fn catch_up(builder: &mut ScenarioBuilder<'_>) {
    let backlog =
        if builder.draw.one_in(BACKLOG_ODDS) { Some(builder.fewer_if_costly(BACKLOG_WRITES)) } else { None };
    if backlog.is_none() && !builder.draw.one_in(STEADY_STATE_ODDS) {
        builder.use_growing_state();
    }
    let absence = builder.any_allowed(&ABSENCES).expect("the system has this window");
    absence_and_return(builder, absence, backlog);
    write_and_restart_sometimes(builder, FINAL_RESTART_ODDS);
}

/// Takes the follower out while the others go on, and hits it with a fault after its return. With a `backlog`, it misses
/// that many writes instead of the usual few.
pub(crate) fn absence_and_return(
    builder: &mut ScenarioBuilder<'_>,
    absence: &'static Outage,
    backlog: Option<u64>,
) {
    // Allow more time to recover, because a slow server may still be working on the backlog when the faults end.
    let backlog_per_client = backlog.unwrap_or(0) / u64::from(STARTED_CLIENTS);
    let time_for_backlog = builder.election_timeouts(backlog_per_client) / 2;
    builder.scenario.change_time_to_recover(|time| time + time_for_backlog);

    // Create the keys whose deletion the follower will miss.
    builder.load(Load::of(&[WriteNewKey], 3).at(&[Leader]));
    builder.wait(builder.time_for_updates(4));
    if builder.draw.one_in(EARLY_COMMANDS_ODDS) {
        give_most_commands(builder);
    }

    builder.during(absence, &[builder.follower], |builder| work_during_absence(builder, backlog));
    builder.read_on_return(&[builder.follower]);

    let fault = if backlog.is_some() && builder.draw.one_in(LEADER_CHANGE_ODDS) {
        ChangeOfLeader
    } else {
        builder.draw.in_turn(&possible_faults(builder))
    };
    inject_after_return(builder, fault, absence);
}

/// Schedules what the absent node misses: deletions, new keys, writes, and the operator's commands.
fn work_during_absence(builder: &mut ScenarioBuilder<'_>, backlog: Option<u64>) {
    // In a long run the absent node may have been the leader, so the others always get time to replace it.
    let is_long_run = builder.schedule.end.is_some();
    if is_long_run || builder.draw.one_in(NOTICED_ABSENCE_ODDS) {
        builder.wait(builder.time_to_elect());
    }
    let writes = backlog.unwrap_or(USUAL_MISSED_WRITES);
    let time_for_writes =
        if backlog.is_some() { builder.election_timeouts(3) } else { builder.election_timeouts(1) / 4 };
    builder.load(Load::of(&[Delete], 2).at(&[Leader]));
    builder.load(Load::of(&[WriteNewKey], writes.div_ceil(WRITES_PER_NEW_KEY)).at(&[Leader]));
    builder.load(Load::of(&[Write], writes).at(&[Leader]).over(time_for_writes));
    // A command may compact the log, so that the absent node will need more than the log's end.
    give_most_commands(builder);
    builder.wait(builder.election_timeouts(1) / 4);
}

/// Gives most of the operator's commands, either to the leader or to the nodes that are running.
fn give_most_commands(builder: &mut ScenarioBuilder<'_>) {
    let nodes = if builder.draw.one_in(LEADER_ONLY_ODDS) { vec![Leader] } else { builder.running_nodes() };
    for position in 0..builder.system.declaration.operator_commands().len() {
        if !builder.draw.one_in(SKIPPED_COMMAND_ODDS) {
            builder.give_command(position, &nodes);
            builder.wait(builder.time_for_updates(8));
        }
    }
}

/// The entries of [`FAULTS_IN_TURN`] that the system allows.
fn possible_faults(builder: &ScenarioBuilder<'_>) -> Vec<FaultAfterReturn> {
    let is_possible = |fault: &FaultAfterReturn| match fault {
        Command => builder.system.supports(FaultKind::Operate),
        SecondOutage => true,
        ChangeOfLeader => builder.has_peers(),
        EndAtFile => {
            builder.has_peers() && builder.works_on_files() && !fatal_file_faults(builder).is_empty()
        }
        BrokenTransfer => builder.allows(&NARROW_LINKS),
    };
    FAULTS_IN_TURN.into_iter().filter(is_possible).collect()
}

/// The supported faults that end a process at a file operation.
fn fatal_file_faults(builder: &ScenarioBuilder<'_>) -> Vec<FileFault> {
    [FileFault::Kill, FileFault::Crash]
        .into_iter()
        .filter(|fault| builder.system.supports(fault.kind()))
        .collect()
}

/// Injects `fault` while the follower catches up after its `absence`.
fn inject_after_return(builder: &mut ScenarioBuilder<'_>, fault: FaultAfterReturn, absence: &'static Outage) {
    let node = builder.follower;
    let timeout = builder.election_timeouts(1);
    // Catching up takes from milliseconds to an election timeout, so the fault's delay covers that whole range.
    let delay = builder.span_of_any_magnitude(timeout / QUICKEST_CATCH_UP_DIVISOR, timeout);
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
            let length = builder.any_fraction_of_election();
            builder.during(absence, &[node], |builder| builder.wait(length));
        }
        ChangeOfLeader => {
            builder.wait(delay);
            replace_leader(builder, absence);
        }
        EndAtFile => {
            let file_fault = builder.draw.any_of(&fatal_file_faults(builder));
            builder.arm_file_fault(node, file_fault, IoTrigger::Start);
            builder.wait(builder.time_to_return());
            builder.act(Action::Restart(vec![node]));
        }
        BrokenTransfer => break_transfer(builder, node),
    }
}

/// Slows down the transfer to `receiver`, and then ends a process or resets a connection in the middle of it.
fn break_transfer(builder: &mut ScenarioBuilder<'_>, receiver: Target) {
    let length = builder.election_timeouts(1) + builder.survey.calibration.restart;
    builder.begin_for(&NARROW_LINKS, &[receiver], length);
    builder.wait_between(length / 4, length);
    if let Some(ending) = builder.any_allowed(&ENDINGS)
        && !builder.draw.one_in(RESET_TRANSFER_ODDS)
    {
        let victim = builder.draw.of(&[(receiver, RECEIVER_WEIGHT), (Leader, 1)]);
        builder.during(ending, &[victim], |builder| builder.wait(builder.time_for_updates(4)));
    } else {
        builder.act(Action::ResetConnection { node: receiver, peers: vec![Target::All], nth: None });
    }
}

/// Takes the leader out for two election timeouts. Its successor gets a few writes just before it returns.
pub(super) fn replace_leader(builder: &mut ScenarioBuilder<'_>, absence: &'static Outage) {
    let time_after_writes = builder.election_timeouts(1) / 10;
    builder.during(absence, &[Leader], |builder| {
        builder.wait(builder.election_timeouts(2) - time_after_writes);
        builder.load(Load::writes(3).at(&[Leader]));
        builder.wait(time_after_writes);
    });
    builder.read_anywhere_on_return(4);
}
