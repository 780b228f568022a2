//! The window in which two nodes, the rivals, update the same key at once. It is for clusters that need no leader.
//!
//! In such a cluster each operation is a little election. So slow links stretch its phases, and the faults fall between
//! them.

use crate::generators::parts::ScenarioBuilder;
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

pub(super) fn rival_updates(builder: &mut ScenarioBuilder<'_>) {
    let faults = builder.draw.in_turn(&FAULTS);
    builder.use_one_key();
    builder.use_short_values();
    // The time that one packet takes is the unit of all times in this window.
    let packet = builder.time_for_updates(4) / 3;
    builder.act(Action::Latency(Distribution::Uniform {
        min: whole_micros(packet * 2 / 3),
        max: whole_micros(packet),
    }));
    let rounds = if builder.survey.calibration.starts_slowly() { 3 } else { 12 };
    for _ in 0..rounds {
        update_across_bridge(builder, faults, packet);
        // Reads with other nodes in the middle show whether the nodes disagree.
        for _ in 0..2 {
            read_across_bridge(builder, packet);
        }
        // Operations that wait for a retry get time to finish, so that their clients are free for the next round.
        builder.wait(builder.scenario.cluster.heartbeat_interval + packet * 6);
    }
}

/// Lets two rivals update at nearly the same time, while only the node in the middle reaches both.
fn update_across_bridge(builder: &mut ScenarioBuilder<'_>, faults: &[FaultDuringUpdates], packet: Span) {
    let nodes = builder.shuffled(builder.all_nodes());
    let middle = nodes[0];
    let first_rival = nodes[1];
    let second_rival = nodes[2];
    let start = builder.schedule.now;
    builder.during(&BRIDGE, &[middle], |builder| {
        let head_start = packet * builder.draw.any_of(&HEAD_START_CHOICES);
        let first_update = Load::of(&[Write], 1).at(&[first_rival]);
        let second_update = Load::of(&[Write], 1).at(&[second_rival]).over(head_start);
        builder.starting_at(start, |builder| builder.load(first_update));
        builder.starting_at(start, |builder| builder.load(second_update));
        for fault in faults {
            builder.starting_at(start, |builder| add_fault(builder, *fault, [first_rival, middle], packet));
        }
        builder.wait(packet * 2);
        let length = packet * builder.draw.any_of(&BRIDGE_TIME_CHOICES) + builder.survey.calibration.restart;
        builder.load(Load::mixed(2).over(length));
    });
}

/// Reads from one side of a bridge with a random node in the middle.
fn read_across_bridge(builder: &mut ScenarioBuilder<'_>, packet: Span) {
    let nodes = builder.shuffled(builder.all_nodes());
    let middle = nodes[0];
    let reader = nodes[1];
    builder.during(&BRIDGE, &[middle], |builder| {
        builder.load(Load::reads(1).at(&[reader]));
        builder.wait(packet * 6);
    });
}

/// Adds a fault to the link between a rival and the node in the middle, or restarts one of the two.
fn add_fault(builder: &mut ScenarioBuilder<'_>, fault: FaultDuringUpdates, ends: [Target; 2], packet: Span) {
    let [rival, middle] = ends.map(|node| number_of(node).expect("it is no role"));
    let link = builder.draw.any_of(&[Messages::of_link(rival, middle), Messages::of_link(middle, rival)]);
    builder.wait_between(Span::ZERO, packet * 3);
    match fault {
        LateMessages => {
            let delay = builder.any_span(packet * 3, packet * 12);
            builder.schedule.impair_for(
                &[Impairment::Hold(Messages { within: Some(whole_micros(packet * 3)), ..link })],
                delay,
            );
        }
        LostMessages => {
            let length = whole_micros(packet * builder.draw.any_of(&LOSS_TIME_CHOICES));
            builder.schedule.impair_for(&[Impairment::Drop(link)], length);
        }
        RestartInTheMiddle => {
            builder.wait(packet);
            restart_amid_messages(builder, middle, packet);
        }
        RestartOfRival => restart_amid_messages(builder, rival, packet),
    }
}

/// Restarts a node while messages to it are held, so that those sent to the old process reach the new one.
fn restart_amid_messages(builder: &mut ScenarioBuilder<'_>, node: u64, packet: Span) {
    let delay = whole_micros(packet * 3 + builder.survey.calibration.restart);
    builder.schedule.impair_for(&[Impairment::Hold(Messages::to(node))], delay);
    builder.wait(packet * 3 / 2);
    if let Some(ending) = builder.any_allowed(&[&POWER_LOSS, &KILL]) {
        builder.instant_outage(ending, &[Target::Node(node)]);
    }
}
