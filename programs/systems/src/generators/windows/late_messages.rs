//! The window in which a node's messages arrive only after the others have held an election.

use crate::generators::parts::ServerRun;
use crate::generators::parts::load::Load;
use crate::generators::parts::outages::number_of;
use seaworthy_search::generators::language::schedule::{Impairment, Messages};

/// How many requests the node receives while only its incoming messages are held.
const REQUEST_COUNT_CHOICES: [u64; 3] = [0, 2, 4];

/// Holds the messages to a node, and then its own messages too, until the other nodes have carried on without it.
pub(super) fn late_messages(run: &mut ServerRun<'_>) {
    let node = [run.draw.in_turn(&[run.leader, run.leader, run.follower])];
    let number = number_of(node[0]).expect("it is no role");
    let heartbeat = run.scenario.cluster.heartbeat_interval + run.updates(4);
    let length = run.time_to_elect() + heartbeat + run.updates(16);
    run.use_one_key();
    run.load(Load::mixed(4).over(run.updates(4)));
    run.schedule.impair_for(&[Impairment::Hold(Messages::to(number))], length);
    let count = run.draw.any_of(&REQUEST_COUNT_CHOICES);
    run.load(Load::mixed(count).at(&node).over(heartbeat));
    run.schedule.impair_for(&[Impairment::Hold(Messages::from(number))], length);
    let others = run.nodes_but(&node);
    run.load(Load::mixed(6).at(&others).over(run.time_to_elect() + run.updates(4)));
    run.load(Load::writes(3).at(&others).over(run.updates(4)));
    run.wait(run.updates(8));
    run.read_on_return(&node);
    run.load(Load::mixed(16).over(heartbeat * 2));
}
