//! The window in which a node's messages arrive only after the others have held an election.

use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::load::Load;
use crate::generators::parts::outages::number_of;
use seaworthy_search::generators::language::schedule::{Impairment, Messages};

/// How many requests the node receives while only its incoming messages are held.
const REQUEST_COUNT_CHOICES: [u64; 3] = [0, 2, 4];

/// Holds the messages to a node, and then its own messages too, until the other nodes have carried on without it.
pub(super) fn late_messages(builder: &mut ScenarioBuilder<'_>) {
    let node = [builder.draw.in_turn(&[builder.leader, builder.leader, builder.follower])];
    let number = number_of(node[0]).expect("it is no role");
    let heartbeat = builder.scenario.cluster.heartbeat_interval + builder.time_for_updates(4);
    let length = builder.time_to_elect() + heartbeat + builder.time_for_updates(16);
    builder.use_one_key();
    builder.load(Load::mixed(4).over(builder.time_for_updates(4)));
    builder.schedule.impair_for(&[Impairment::Hold(Messages::to(number))], length);
    let count = builder.draw.any_of(&REQUEST_COUNT_CHOICES);
    builder.load(Load::mixed(count).at(&node).over(heartbeat));
    builder.schedule.impair_for(&[Impairment::Hold(Messages::from(number))], length);
    let others = builder.nodes_but(&node);
    builder.load(Load::mixed(6).at(&others).over(builder.time_to_elect() + builder.time_for_updates(4)));
    builder.load(Load::writes(3).at(&others).over(builder.time_for_updates(4)));
    builder.wait(builder.time_for_updates(8));
    builder.read_on_return(&node);
    builder.load(Load::mixed(16).over(heartbeat * 2));
}
