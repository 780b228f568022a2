//! Updates of one key at two nodes at once, for a cluster that needs no leader.
//!
//! There each operation is a little election. So slow links stretch its phases, and the faults fall between them.

use crate::generators::parts::ServerRun;
use crate::generators::parts::load::Load;
use crate::generators::parts::load::Request::Write;
use crate::generators::parts::outages::*;
use FaultDuringUpdates::*;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, Distribution};
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_search::generators::language::draw::whole_micros;
use seaworthy_search::generators::language::schedule::{Impairment, Messages};

#[derive(Clone, Copy)]
enum FaultDuringUpdates {
    LateMessages,
    /// An update stays half done, and is then read through different quorums.
    LostMessages,
    /// The node between the rivals restarts.
    RestartInTheMiddle,
    RestartOfRival,
}

/// A run has one row.
const FAULTS: [&[FaultDuringUpdates]; 4] = [
    &[RestartInTheMiddle],
    &[LostMessages, RestartInTheMiddle],
    &[LostMessages, RestartOfRival],
    &[LateMessages, RestartInTheMiddle],
];

pub(super) fn rival_updates(run: &mut ServerRun<'_>) {
    let faults = run.draw.in_turn(&FAULTS);
    run.use_one_key();
    run.use_values_of(0);
    let packet = run.updates(4) / 3;
    run.act(Action::Latency(Distribution::Uniform {
        min: whole_micros(packet * 2 / 3),
        max: whole_micros(packet),
    }));
    for _ in 0..if run.survey.calibration.starts_slowly() { 3 } else { 12 } {
        let (nodes, start) = (run.shuffled(run.all_nodes()), run.schedule.now);
        let (middle, rivals) = (nodes[0], [nodes[1], nodes[2]]);
        run.during(&BRIDGE, &[middle], |run| {
            for (rival, latest) in rivals.into_iter().zip([0, run.draw.any_of(&[1, 5])]) {
                run.starting_at(start, |run| {
                    run.load(Load::of(&[Write], 1).at(&[rival]).over(packet * latest))
                });
            }
            faults.iter().for_each(|fault| {
                run.starting_at(start, |run| add_fault(run, *fault, [rivals[0], middle], packet))
            });
            run.wait(packet * 2);
            let length = packet * run.draw.any_of(&[6, 10, 18]) + run.survey.calibration.restart;
            run.load(Load::mixed(2).over(length));
        });
        for _ in 0..2 {
            let nodes = run.shuffled(run.all_nodes());
            run.during(&BRIDGE, &nodes[..1], |run| {
                run.load(Load::reads(1).at(&nodes[1..2]));
                run.wait(packet * 6);
            });
        }
        // Operations that wait for a retry end, so that their clients are in time for the next round.
        run.wait(run.scenario.cluster.heartbeat_interval + packet * 6);
    }
}

fn add_fault(run: &mut ServerRun<'_>, fault: FaultDuringUpdates, ends: [Target; 2], packet: Span) {
    let [rival, middle] = ends.map(|node| number_of(node).expect("it is no role"));
    let link = run.draw.any_of(&[Messages::of_link(rival, middle), Messages::of_link(middle, rival)]);
    run.wait_between(Span::ZERO, packet * 3);
    match fault {
        LateMessages => {
            let delay = run.any_span(packet * 3, packet * 12);
            run.schedule.impair_for(
                &[Impairment::Hold(Messages { within: Some(whole_micros(packet * 3)), ..link })],
                delay,
            );
        }
        LostMessages => {
            let length = whole_micros(packet * run.draw.any_of(&[3, 24]));
            run.schedule.impair_for(&[Impairment::Drop(link)], length);
        }
        RestartInTheMiddle => {
            run.wait(packet);
            restart_amid_messages(run, middle, packet);
        }
        RestartOfRival => restart_amid_messages(run, rival, packet),
    }
}

/// What is sent to the old process from now on reaches the new one.
fn restart_amid_messages(run: &mut ServerRun<'_>, node: u64, packet: Span) {
    let delay = whole_micros(packet * 3 + run.survey.calibration.restart);
    run.schedule.impair_for(&[Impairment::Hold(Messages::to(node))], delay);
    run.wait(packet * 3 / 2);
    if let Some(ending) = run.any_allowed(&[&POWER_LOSS, &KILL]) {
        run.during(ending, &[Target::Node(node)], |_| {});
    }
}
