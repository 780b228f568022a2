//! Windows that aim disk faults at each kind of operation on each kind of file.
//!
//! A fault at a random time nearly always hits the log. Other files change only during an operator's command, a stop or
//! a start, or once enough data has arrived. So each window causes such an occasion, and arms a fault that waits for
//! one of its file operations.

use crate::generators::audit::write_and_restart_sometimes;
use crate::generators::parts::ServerRun;
use crate::generators::parts::load::Load;
use crate::generators::parts::outages::*;
use crate::generators::parts::survey_results::Occasion;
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

/// A file fault, and the outage that then ends the process, so that only its files are left.
pub(crate) type FaultAtFile = (FileFault, &'static Outage);

static FAULTS: [(FaultAtFile, u32); 7] = [
    ((FileFault::Crash, &POWER_LOSS), 4),
    ((FileFault::FailSync, &POWER_LOSS), 4),
    ((FileFault::FailRead, &KILL), 2),
    ((FileFault::FillDisk, &KILL), 2),
    ((FileFault::Kill, &KILL), 3),
    ((FileFault::HangSync, &POWER_LOSS), 2),
    ((FileFault::FillDisk, &POWER_LOSS), 1),
];

/// The faults that the system allows and can notice, each with its weight in a long run.
pub(crate) fn file_faults(run: &ServerRun<'_>) -> Vec<(FaultAtFile, u32)> {
    let is_possible = |((fault, ending), _): &(FaultAtFile, u32)| {
        run.system.supports(fault.kind()) && run.allows(ending) && !run.occasions(*fault).is_empty()
    };
    FAULTS.into_iter().filter(is_possible).collect()
}

pub(super) fn file_operation(run: &mut ServerRun<'_>) {
    let (fault, _) = run.draw.in_turn(&file_faults(run));
    fault_at_file(run, fault);
    write_and_restart_sometimes(run, 1);
}

/// Arms the fault, causes an occasion on which it can fire, and then restarts the affected nodes.
pub(crate) fn fault_at_file(run: &mut ServerRun<'_>, (fault, ending): FaultAtFile) {
    let node = if run.draw.one_in(SINGLE_NODE_ODDS) { run.any_node() } else { Target::All };
    let occasion = run.draw.of(&run.occasions(fault));
    let short = run.election_timeouts(1) / run.draw.any_of(&SHORT_WAIT_DIVISORS);
    run.load(Load::burst(9).over(run.election_timeouts(1) / 4));
    let prepare = |run: &mut ServerRun<'_>| match fault {
        FileFault::FillDisk if occasion != Occasion::Writes && run.draw.one_in(FULL_AT_ONCE_ODDS) => {
            run.act(Action::FillDisk(node))
        }
        _ => run.await_file_operation(node, fault, occasion),
    };
    if occasion == Occasion::Start {
        run.during(ending, &[node], prepare)
    } else {
        prepare(run)
    }
    match occasion {
        Occasion::Writes => run.load(Load::writes(24).over(run.updates(32))),
        Occasion::Command(command)
            if fault == FileFault::FailSync && !run.draw.one_in(SINGLE_FAILED_SYNC_ODDS) =>
        {
            commands_with_failing_syncs(run, command, node, short);
        }
        Occasion::Command(command) => {
            let count = run.draw.any_of(&REQUESTS_BESIDE_COMMAND);
            command_beside(run, command, node, Load::burst(count).over(short));
        }
        Occasion::Stop => {
            run.act(Action::Stop(node));
            run.wait(short);
        }
        Occasion::Start => {
            let start = run.any_span(short, run.election_timeouts(2));
            run.load(Load::burst(3).over(start + run.survey.calibration.restart));
        }
    }
    match fault {
        FileFault::HangSync => run.wait(HUNG_SYNC_TIME),
        // With a second load, whole records follow one that was cut short.
        FileFault::FillDisk => {
            for _ in 0..run.draw.between(1, 2) {
                run.load(Load::burst(6).over(short));
                run.act(Action::FreeDisk(node));
            }
        }
        FileFault::Crash | FileFault::Kill | FileFault::FailSync | FileFault::FailRead => {}
    }
    run.during(ending, &[node], |run| run.wait(Span::millis(10)));
    run.read_on_return(&[]);
}

/// Gives a command twice while one of its syncs fails. The second attempt may succeed although the first lost data,
/// which shows only if the power fails before another update writes the same page. Few of the syncs matter, so this
/// repeats with different ones.
fn commands_with_failing_syncs(run: &mut ServerRun<'_>, command: usize, node: Target, short: Span) {
    let turns = if run.survey.calibration.starts_slowly() { 2 } else { 5 };
    for turn in 0..turns {
        if turn != 0 {
            run.during(&POWER_LOSS, &[node], |run| run.wait(Span::millis(10)));
            run.wait(run.time_to_return());
            run.load(Load::writes(4).over(run.updates(8)));
            run.wait(run.updates(4));
            run.await_file_operation(node, FileFault::FailSync, Occasion::Command(command));
        }
        for _ in 0..2 {
            command_beside(run, command, node, Load::burst(0).over(short));
        }
        // After an error, a server often waits before it tries again.
        run.wait(run.election_timeouts(2));
    }
}

fn command_beside(run: &mut ServerRun<'_>, command: usize, node: Target, load: Load) {
    run.give_command(command, &if node == Target::All { run.all_nodes() } else { vec![node] });
    run.load(load);
}

/// Runs `body` the given number of `times` if the server is a single node that starts quickly, and otherwise once.
fn several_times_if_cheap(run: &mut ServerRun<'_>, times: u64, body: impl Fn(&mut ServerRun<'_>)) {
    let is_cheap = run.scenario.cluster.nodes == 1 && !run.survey.calibration.starts_slowly();
    body(run);
    let times = if is_cheap { times } else { 1 };
    for _ in 1..times {
        run.act(Action::Restart(vec![Target::All]));
        run.wait(run.time_to_return());
        body(run);
    }
}

/// Tears a write. The values are short, so that the end of a sector can fall into any part of a record.
pub(super) fn torn_record(run: &mut ServerRun<'_>) {
    let bytes = run.draw.in_turn(&[0, 300, 0]);
    run.use_values_of(bytes);
    // Followers are the usual target, because they keep receiving writes as long as their leader is up.
    let followers = run.nodes_but(&[run.leader]);
    let nodes =
        if followers.is_empty() || run.draw.one_in(TORN_LEADER_ODDS) { vec![run.leader] } else { followers };
    // Each workload may have its own kind of record.
    run.scenario.operations.workloads.clear();
    several_times_if_cheap(run, 5, |run| {
        run.during(&TORN_WRITE, &nodes, |run| {
            run.load(Load::writes(if bytes == 0 { 40 } else { 12 }).over(run.updates(32)));
            run.wait(run.updates(4));
        });
    });
    write_and_restart_sometimes(run, 1);
}

/// Cuts the power just after a file has grown. Few updates do that, but large values and a compaction make them
/// likelier.
pub(super) fn growing_file(run: &mut ServerRun<'_>) {
    run.use_growing_state();
    run.use_values_of(60_000);
    several_times_if_cheap(run, 3, |run| {
        if let Some(command) = run.any_command().filter(|_| run.draw.one_in(COMMAND_BEFORE_GROWTH_ODDS)) {
            command_beside(run, command, Target::All, Load::burst(0).over(run.election_timeouts(1) / 4));
        }
        let node = Target::All;
        let fault = FileFault::Crash;
        run.act(Action::FileFault { node, fault, nth: 1, counts_all: false, after_growth: true });
        run.load(Load::writes(20).over(run.updates(32)));
        run.wait(run.updates(4));
    });
}

/// Kills a process before a sync, so that its successor can read the unsynced data and show it to clients. Then the
/// power fails before the next sync.
pub(crate) fn unsynced_data(run: &mut ServerRun<'_>) {
    let node = if run.draw.one_in(SINGLE_UNSYNCED_NODE_ODDS) { run.any_node() } else { Target::All };
    let point = CrashPoint::BeforeSync;
    run.act(Action::KillAt { node, point });
    run.load(Load::writes(1).at(&[Target::Leader]));
    for ending in [&KILL, &POWER_LOSS] {
        let length = run.fraction_of_election();
        run.wait(length);
        run.during(ending, &[node], |_| {});
        let start = run.draw.any_of(&[Span::millis(2), run.time_to_return()]);
        run.wait(start);
        if ending == &KILL {
            run.act(Action::CrashAt { node, point });
        }
        run.load(Load::reads(2));
    }
}

pub(crate) fn may_damage_a_disk(run: &ServerRun<'_>) -> bool {
    run.works_on_files()
        && run.system.supports(FaultKind::CorruptDisk)
        && (run.system.declaration.detects_damage() || run.tolerates_node_loss())
}

/// Damages the files of one node, and gives it a chance to become the leader.
pub(crate) fn damaged_disk(run: &mut ServerRun<'_>) {
    // A node that refuses its damaged disk stays down, so the cluster can't be required to recover.
    run.scenario.liveness.check = false;
    let node = run.node_with_bad_disk();
    run.load(Load::writes(16).over(run.updates(16)));
    if run.draw.one_in(STOP_BEFORE_DAMAGE_ODDS) {
        run.act(Action::Stop(node));
        run.wait(run.election_timeouts(1) / 4);
    }
    for _ in 0..run.draw.between(1, 3) {
        run.act(Action::CorruptDisk(node));
    }
    run.wait(run.election_timeouts(1));
    if let Some(absence) = run.any_allowed(&ABSENCES) {
        run.during(absence, &[Target::Leader], |run| run.wait(run.election_timeouts(1)));
        run.read_on_return(&[]);
    }
}
