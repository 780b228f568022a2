//! The window in which two nodes, the rivals, update the same key at once. It is for clusters that need no leader.
//!
//! In such a cluster each operation is a little election. So slow links stretch its phases, and the faults fall between
//! them.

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

// These times are multiples of the time that one packet takes.
/// How much later than the first update the second may begin.
const HEAD_START_CHOICES: [u64; 2] = [1, 5];
/// How long further requests follow while only the middle node connects the rivals.
const BRIDGE_TIME_CHOICES: [u64; 3] = [6, 10, 18];
/// How long a link loses its messages.
const LOSS_TIME_CHOICES: [u64; 2] = [3, 24];
#[derive(Clone, Copy)]
enum FaultDuringUpdates {
    LateMessages,
    /// An update stays half done, and is then read through different quorums.
    LostMessages,
    /// The node between the rivals restarts.
    RestartInTheMiddle,
    RestartOfRival,
}

/// The combinations of faults. Each run uses one.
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
    let rounds = if run.survey.calibration.starts_slowly() { 3 } else { 12 };
    for _ in 0..rounds {
        let nodes = run.shuffled(run.all_nodes());
        let start = run.schedule.now;
        let middle = nodes[0];
        // Only the node in the middle reaches both rivals.
        let rivals = [nodes[1], nodes[2]];
        run.during(&BRIDGE, &[middle], |run| {
            let head_start = run.draw.any_of(&HEAD_START_CHOICES);
            for (rival, latest) in rivals.into_iter().zip([0, head_start]) {
                run.starting_at(start, |run| {
                    run.load(Load::of(&[Write], 1).at(&[rival]).over(packet * latest))
                });
            }
            for fault in faults {
                run.starting_at(start, |run| add_fault(run, *fault, [rivals[0], middle], packet));
            }
            run.wait(packet * 2);
            let length = packet * run.draw.any_of(&BRIDGE_TIME_CHOICES) + run.survey.calibration.restart;
            run.load(Load::mixed(2).over(length));
        });
        // Reads with other nodes in the middle show whether the nodes disagree.
        for _ in 0..2 {
            let nodes = run.shuffled(run.all_nodes());
            run.during(&BRIDGE, &nodes[..1], |run| {
                run.load(Load::reads(1).at(&nodes[1..2]));
                run.wait(packet * 6);
            });
        }
        // Operations that wait for a retry get time to finish, so that their clients are free for the next round.
        run.wait(run.scenario.cluster.heartbeat_interval + packet * 6);
    }
}

/// Adds a fault to the link between a rival and the node in the middle, or restarts one of the two.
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
            let length = whole_micros(packet * run.draw.any_of(&LOSS_TIME_CHOICES));
            run.schedule.impair_for(&[Impairment::Drop(link)], length);
        }
        RestartInTheMiddle => {
            run.wait(packet);
            restart_amid_messages(run, middle, packet);
        }
        RestartOfRival => restart_amid_messages(run, rival, packet),
    }
}

/// Restarts a node while messages to it are held, so that those sent to the old process reach the new one.
fn restart_amid_messages(run: &mut ServerRun<'_>, node: u64, packet: Span) {
    let delay = whole_micros(packet * 3 + run.survey.calibration.restart);
    run.schedule.impair_for(&[Impairment::Hold(Messages::to(node))], delay);
    run.wait(packet * 3 / 2);
    if let Some(ending) = run.any_allowed(&[&POWER_LOSS, &KILL]) {
        run.during(ending, &[Target::Node(node)], |_| {});
    }
}
