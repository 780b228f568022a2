//! Windows that aim disk faults at each kind of operation on each kind of file.
//!
//! A fault at a random time nearly always hits the log. Other files change only during an operator's command, a stop or
//! a start, or once enough data has arrived. So each window causes such a trigger, and arms a fault that waits for
//! one of its file operations.

use crate::generators::audit::{ALWAYS_IF_CHEAP, write_and_restart_sometimes};
use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::load::Load;
use crate::generators::parts::outages::*;
use crate::generators::parts::survey_results::IoTrigger;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, CrashPoint, FileFault};
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_search::generators::upgrades::HUNG_SYNC_TIME;

// An event with odds of N happens one time in N.

/// The odds that a file fault hits only one node. Usually it hits all, because healthy nodes would hide what one loses.
const SINGLE_NODE_ODDS: u64 = 3;
/// A short wait is an election timeout divided by one of these.
const SHORT_WAIT_DIVISORS: [u64; 3] = [2, 4, 10];
/// The odds that a disk is full at once, instead of from some operation on. A disk that fills up at an operation still
/// lets the rest of that step succeed.
const FULL_AT_ONCE_ODDS: u64 = 2;
/// The odds that a command meets only one failed sync, instead of a series.
const SINGLE_FAILED_SYNC_ODDS: u64 = 4;
/// How many requests run beside a command. New writes can race with the command, but can also repair its damage.
const REQUESTS_BESIDE_COMMAND: [u64; 3] = [0, 0, 6];
/// The odds that a torn write hits the leader instead of the followers.
const TORN_LEADER_ODDS: u64 = 3;
/// The odds that a command, such as a compaction, comes before a file grows.
const COMMAND_BEFORE_GROWTH_ODDS: u64 = 2;
/// The odds that only one node loses unsynced data.
const SINGLE_UNSYNCED_NODE_ODDS: u64 = 4;
/// The odds that a node stops in an orderly way before its disk is damaged, which leaves different files than a power
/// loss.
const STOP_BEFORE_DAMAGE_ODDS: u64 = 2;

/// How long nodes stay down after a fault.
const DOWNTIME: Span = Span::millis(10);
/// The sizes of values between which the window with torn writes cycles. With 0, values have no padding.
const TORN_VALUE_BYTES: [u64; 3] = [0, 300, 0];
/// The size of the values that make a file grow.
const GROWING_VALUE_BYTES: u64 = 60_000;

/// A file fault and its sequel.
#[derive(Clone, Copy)]
pub(crate) struct FaultAtFile {
    pub(crate) fault: FileFault,
    /// The outage that then ends the process, so that only its files are left.
    ending: &'static Outage,
}

static FAULTS: [(FaultAtFile, u32); 7] = [
    (FaultAtFile { fault: FileFault::Crash, ending: &POWER_LOSS }, 4),
    (FaultAtFile { fault: FileFault::FailSync, ending: &POWER_LOSS }, 4),
    (FaultAtFile { fault: FileFault::FailRead, ending: &KILL }, 2),
    (FaultAtFile { fault: FileFault::FillDisk, ending: &KILL }, 2),
    (FaultAtFile { fault: FileFault::Kill, ending: &KILL }, 3),
    (FaultAtFile { fault: FileFault::HangSync, ending: &POWER_LOSS }, 2),
    (FaultAtFile { fault: FileFault::FillDisk, ending: &POWER_LOSS }, 1),
];

/// The faults that the system allows and can notice, each with its weight in a long run.
pub(crate) fn file_faults(builder: &ScenarioBuilder<'_>) -> Vec<(FaultAtFile, u32)> {
    let is_possible = |(FaultAtFile { fault, ending }, _): &(FaultAtFile, u32)| {
        builder.system.supports(fault.kind())
            && builder.allows(ending)
            && !builder.io_triggers(*fault).is_empty()
    };
    FAULTS.into_iter().filter(is_possible).collect()
}

pub(super) fn file_operation(builder: &mut ScenarioBuilder<'_>) {
    let (fault, _) = builder.draw.in_turn(&file_faults(builder));
    fault_at_file(builder, fault);
    write_and_restart_sometimes(builder, ALWAYS_IF_CHEAP);
}

/// Arms the fault, causes a trigger on which it can fire, and then restarts the affected nodes.
pub(crate) fn fault_at_file(builder: &mut ScenarioBuilder<'_>, FaultAtFile { fault, ending }: FaultAtFile) {
    let node = if builder.draw.one_in(SINGLE_NODE_ODDS) { builder.any_node() } else { Target::All };
    let trigger = builder.draw.of(&builder.io_triggers(fault));
    let short_wait = builder.election_timeouts(1) / builder.draw.any_of(&SHORT_WAIT_DIVISORS);
    builder.load(Load::burst(9).over(builder.election_timeouts(1) / 4));
    if trigger == IoTrigger::Start {
        // The fault is armed while the node is down, so that it meets the start that follows.
        builder.during(ending, &[node], |builder| arm(builder, node, fault, trigger));
    } else {
        arm(builder, node, fault, trigger);
    }
    match trigger {
        IoTrigger::Writes => builder.load(Load::writes(24).over(builder.time_for_updates(32))),
        IoTrigger::Command(command)
            if fault == FileFault::FailSync && !builder.draw.one_in(SINGLE_FAILED_SYNC_ODDS) =>
        {
            commands_with_failing_syncs(builder, command, node, short_wait);
        }
        IoTrigger::Command(command) => {
            let count = builder.draw.any_of(&REQUESTS_BESIDE_COMMAND);
            give_command_at(builder, command, node);
            builder.load(Load::burst(count).over(short_wait));
        }
        IoTrigger::Stop => {
            builder.act(Action::Stop(node));
            builder.wait(short_wait);
        }
        IoTrigger::Start => {
            let start = builder.any_span(short_wait, builder.election_timeouts(2));
            builder.load(Load::burst(3).over(start + builder.survey.calibration.restart));
        }
    }
    match fault {
        FileFault::HangSync => builder.wait(HUNG_SYNC_TIME),
        // With a second load, whole records follow one that was cut short.
        FileFault::FillDisk => {
            for _ in 0..builder.draw.between(1, 2) {
                builder.load(Load::burst(6).over(short_wait));
                builder.act(Action::FreeDisk(node));
            }
        }
        FileFault::Crash | FileFault::Kill | FileFault::FailSync | FileFault::FailRead => {}
    }
    builder.during(ending, &[node], |builder| builder.wait(DOWNTIME));
    builder.read_anywhere_on_return(2);
}

/// Makes `fault` wait for a file operation of `trigger`. A disk may instead be full from now on.
fn arm(builder: &mut ScenarioBuilder<'_>, node: Target, fault: FileFault, trigger: IoTrigger) {
    let may_fill_at_once = fault == FileFault::FillDisk && trigger != IoTrigger::Writes;
    if may_fill_at_once && builder.draw.one_in(FULL_AT_ONCE_ODDS) {
        builder.act(Action::FillDisk(node));
    } else {
        builder.arm_file_fault(node, fault, trigger);
    }
}

/// Gives a command twice while one of its syncs fails. The second attempt may succeed although the first lost data,
/// which shows only if the power fails before another update writes the same page. Few of the syncs matter, so this
/// repeats with different ones.
fn commands_with_failing_syncs(
    builder: &mut ScenarioBuilder<'_>,
    command: usize,
    node: Target,
    short_wait: Span,
) {
    let turns = if builder.survey.calibration.starts_slowly() { 2 } else { 5 };
    for turn in 0..turns {
        // The caller has armed the fault of the first turn.
        if turn != 0 {
            builder.during(&POWER_LOSS, &[node], |builder| builder.wait(DOWNTIME));
            builder.wait(builder.time_to_return());
            builder.load(Load::writes(4).over(builder.time_for_updates(8)));
            builder.wait(builder.time_for_updates(4));
            builder.arm_file_fault(node, FileFault::FailSync, IoTrigger::Command(command));
        }
        for _ in 0..2 {
            give_command_at(builder, command, node);
            builder.wait(short_wait);
        }
        // After an error, a server often waits before it tries again.
        builder.wait(builder.election_timeouts(2));
    }
}

/// Gives a command to `node`, which may be [`Target::All`].
fn give_command_at(builder: &mut ScenarioBuilder<'_>, command: usize, node: Target) {
    let nodes = if node == Target::All { builder.all_nodes() } else { vec![node] };
    builder.give_command(command, &nodes);
}

/// Runs `body` the given number of `times` if the server is a single node that starts quickly, and otherwise once.
fn several_times_if_cheap(
    builder: &mut ScenarioBuilder<'_>,
    times: u64,
    body: impl Fn(&mut ScenarioBuilder<'_>),
) {
    let is_cheap = builder.scenario.cluster.nodes == 1 && !builder.survey.calibration.starts_slowly();
    body(builder);
    let times = if is_cheap { times } else { 1 };
    for _ in 1..times {
        builder.act(Action::Restart(vec![Target::All]));
        builder.wait(builder.time_to_return());
        body(builder);
    }
}

/// Tears a write. The values are short, so that the end of a sector can fall into any part of a record.
pub(super) fn torn_record(builder: &mut ScenarioBuilder<'_>) {
    let bytes = builder.draw.in_turn(&TORN_VALUE_BYTES);
    builder.use_values_of(bytes);
    // Followers are the usual target, because they keep receiving writes as long as their leader is up.
    let followers = builder.nodes_but(&[builder.leader]);
    let nodes = if followers.is_empty() || builder.draw.one_in(TORN_LEADER_ODDS) {
        vec![builder.leader]
    } else {
        followers
    };
    // Each workload may have its own kind of record.
    builder.scenario.operations.workloads.clear();
    several_times_if_cheap(builder, 5, |builder| {
        builder.during(&TORN_WRITE, &nodes, |builder| {
            let writes = if bytes == 0 { 40 } else { 12 };
            builder.load(Load::writes(writes).over(builder.time_for_updates(32)));
            builder.wait(builder.time_for_updates(4));
        });
    });
    write_and_restart_sometimes(builder, ALWAYS_IF_CHEAP);
}

/// Cuts the power just after a file has grown. Few updates do that, but large values and a compaction make them
/// likelier.
pub(super) fn growing_file(builder: &mut ScenarioBuilder<'_>) {
    builder.use_growing_state();
    builder.use_values_of(GROWING_VALUE_BYTES);
    several_times_if_cheap(builder, 3, |builder| {
        if let Some(command) = builder.any_command()
            && builder.draw.one_in(COMMAND_BEFORE_GROWTH_ODDS)
        {
            give_command_at(builder, command, Target::All);
            builder.wait(builder.election_timeouts(1) / 4);
        }
        let node = Target::All;
        let fault = FileFault::Crash;
        builder.act(Action::FileFault { node, fault, nth: 1, counts_all: false, after_growth: true });
        builder.load(Load::writes(20).over(builder.time_for_updates(32)));
        builder.wait(builder.time_for_updates(4));
    });
}

/// Kills a process before a sync, so that its successor can read the unsynced data and show it to clients. Then the
/// power fails before the next sync.
pub(crate) fn unsynced_data(builder: &mut ScenarioBuilder<'_>) {
    let node = if builder.draw.one_in(SINGLE_UNSYNCED_NODE_ODDS) { builder.any_node() } else { Target::All };
    let point = CrashPoint::BeforeSync;
    builder.act(Action::KillAt { node, point });
    builder.load(Load::writes(1).at(&[Target::Leader]));
    for ending in [&KILL, &POWER_LOSS] {
        let length = builder.any_fraction_of_election();
        builder.wait(length);
        builder.instant_outage(ending, &[node]);
        let time_to_start = builder.draw.any_of(&[Span::millis(2), builder.time_to_return()]);
        builder.wait(time_to_start);
        if ending == &KILL {
            builder.act(Action::CrashAt { node, point });
        }
        builder.load(Load::reads(2));
    }
}

pub(crate) fn may_damage_a_disk(builder: &ScenarioBuilder<'_>) -> bool {
    builder.works_on_files()
        && builder.system.supports(FaultKind::CorruptDisk)
        && (builder.system.declaration.detects_damage() || builder.tolerates_node_loss())
}

/// Damages the files of one node, and gives it a chance to become the leader.
pub(crate) fn damaged_disk(builder: &mut ScenarioBuilder<'_>) {
    // A node that refuses its damaged disk stays down, so the cluster can't be required to recover.
    builder.scenario.liveness.check = false;
    let node = builder.node_with_bad_disk();
    builder.load(Load::writes(16).over(builder.time_for_updates(16)));
    if builder.draw.one_in(STOP_BEFORE_DAMAGE_ODDS) {
        builder.act(Action::Stop(node));
        builder.wait(builder.election_timeouts(1) / 4);
    }
    for _ in 0..builder.draw.between(1, 3) {
        builder.act(Action::CorruptDisk(node));
    }
    builder.wait(builder.election_timeouts(1));
    if let Some(absence) = builder.any_allowed(&ABSENCES) {
        builder.during(absence, &[Target::Leader], |builder| builder.wait(builder.election_timeouts(1)));
        builder.read_anywhere_on_return(2);
    }
}
