//! Faults and requests during an election, and messages that arrive after one.

use crate::base::time::Span;
use crate::scenarios::model::{Action, FileFault};
use crate::scenarios::scalar::Target;
use crate::search::generators::language::schedule::{Impairment, Messages};
use crate::search::generators::servers::parts::ServerRun;
use crate::search::generators::servers::parts::load::Load;
use crate::search::generators::servers::parts::outages::*;
use FaultDuringElection::*;

#[derive(Clone, Copy)]
enum FaultDuringElection {
    OnlyRequests,
    /// Nodes end at the file operations of their votes and first entries.
    EndAtFile,
    /// The candidates reach each other only through one node, which restarts again and again.
    RestartingVoter,
    /// One node after the other is out for a short time.
    SeriesOfOutages,
}

/// The leader is lost while one node lags. Slow links stretch the election, and clients ask all the time.
pub(super) fn election(run: &mut ServerRun<'_>) {
    let fault = run.draw.in_turn(&[RestartingVoter, OnlyRequests, EndAtFile, SeriesOfOutages]);
    let is_slow = run.survey.calibration.starts_slowly();
    let cheap = run.any_allowed(&[&PAUSE, &ISOLATION, &CLOG]).filter(|_| is_slow || run.draw.one_in(2));
    let absence = cheap.or_else(|| run.any_allowed(&ABSENCES)).expect("the system has this window");
    let ending = run.any_allowed(&[&KILL, &POWER_LOSS]).filter(|_| !is_slow);
    run.use_one_key();
    if run.draw.one_in(2) {
        run.begin_for(absence, &[run.follower], run.updates(8));
    }
    run.load(Load::mixed(10).at(&run.nodes_but(&[run.follower])).over(run.updates(8)));
    run.begin(&SLOW_LINKS, &[Target::All]);
    // Without their memory, the nodes must also find out what is committed.
    if let Some(ending) = ending.filter(|_| run.draw.one_in(2)) {
        run.during(ending, &[Target::All], |_| {});
    }
    let (start, packet) = (run.schedule.now, run.slow_packet_time());
    let length = run.time_to_return() + packet * 8;
    match (fault, ending) {
        (RestartingVoter, Some(ending)) => run.during(&BRIDGE, &[run.leader], |run| {
            while run.schedule.now < start + length {
                run.during(ending, &[run.leader], |_| {});
                run.wait(run.survey.calibration.restart);
                run.wait_between(packet * 2, packet * 6);
            }
            run.wait(run.time_to_elect());
        }),
        (EndAtFile, Some(ending)) => {
            run.begin_for(absence, &[run.leader], run.time_to_elect());
            run.wait(run.time_to_elect() / 4);
            end_at_next_files(run, if ending == &KILL { FileFault::Kill } else { FileFault::Crash }, length);
        }
        (SeriesOfOutages, _) => (0..6).for_each(|turn| {
            let node = if turn == 0 { run.leader } else { run.any_node() };
            run.during(absence, &[node], |run| run.wait_between(packet, packet + run.time_to_elect()));
        }),
        _ => run.during(absence, &[run.leader], |run| run.wait(length)),
    }
    let length = run.schedule.now - start + run.updates(4);
    run.starting_at(start, |run| run.load(Load::mixed(48).over(length)));
}

fn end_at_next_files(run: &mut ServerRun<'_>, fault: FileFault, length: Span) {
    let nodes = run.nodes_but(&[run.leader]);
    for node in nodes.iter().copied() {
        let nth = run.draw.between(1, 16) as u32;
        run.act(Action::FileFault { node, fault, nth, counts_all: true, after_growth: false });
    }
    for _ in 0..4 {
        run.wait(length / 3);
        run.act(Action::Restart(nodes.clone()));
    }
}

/// The replies to a node, and then its own messages, are on their way until the others have gone on without it.
pub(super) fn late_messages(run: &mut ServerRun<'_>) {
    let node = [run.draw.in_turn(&[run.leader, run.leader, run.follower])];
    let number = number_of(node[0]).expect("it is no role");
    let heartbeat = run.scenario.cluster.heartbeat_interval + run.updates(4);
    let length = run.time_to_elect() + heartbeat + run.updates(16);
    run.use_one_key();
    run.load(Load::mixed(4).over(run.updates(4)));
    run.schedule.impair_for(&[Impairment::Hold(Messages::to(number))], length);
    let count = run.draw.any_of(&[0, 2, 4]);
    run.load(Load::mixed(count).at(&node).over(heartbeat));
    run.schedule.impair_for(&[Impairment::Hold(Messages::from(number))], length);
    let others = run.nodes_but(&node);
    run.load(Load::mixed(6).at(&others).over(run.time_to_elect() + run.updates(4)));
    run.load(Load::writes(3).at(&others).over(run.updates(4)));
    run.wait(run.updates(8));
    run.read_on_return(&node);
    run.load(Load::mixed(16).over(heartbeat * 2));
}
