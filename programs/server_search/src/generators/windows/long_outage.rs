//! The window in which one node is out for longer than an election, and often longer than a lease or a session. Clients
//! send it requests meanwhile, and just as it returns.

use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::load::Load;
use crate::generators::parts::outages::*;

/// One outage in this many outlasts most timeouts, and not just an election.
const VERY_LONG_ODDS: u64 = 2;
/// One run in this many uses a single key.
const ONE_KEY_ODDS: u64 = 2;

/// The outages that keep the process alive, so that a node carries on afterwards with its outdated state.
pub(super) static LASTING: [&Outage; 9] =
    [&ISOLATION, &HUNG_SYNC, &PAUSE, &CUT_LINK, &CLOG, &HUNG_SYNC, &DEAF, &FULL_DISK, &MUTE];

pub(super) fn long_outage(builder: &mut ScenarioBuilder<'_>) {
    let outage = builder.draw.in_turn(&builder.allowed(&LASTING));
    let node = [builder.draw.in_turn(&[builder.leader, builder.leader, builder.leader, builder.follower])];
    let is_very_long = outage == &HUNG_SYNC || builder.draw.one_in(VERY_LONG_ODDS);
    let length = if is_very_long {
        builder.any_span(builder.long_outage_min(), builder.long_outage_min() * 2)
    } else {
        builder.time_to_elect()
    };
    if builder.draw.one_in(ONE_KEY_ODDS) {
        builder.use_one_key();
    }
    builder.load(Load::mixed(6).over(builder.time_for_updates(4)));
    builder.during(outage, &node, |builder| {
        builder.load(Load::writes(3).at(&node).over(builder.time_for_updates(4)));
        builder.load(Load::mixed(12).over(length));
        builder.load(Load::writes(3).at(&builder.nodes_but(&node)).over(builder.time_for_updates(4)));
        builder.wait(builder.time_for_updates(8));
    });
    builder.read_on_return(&node);
    builder.load(Load::mixed(8).over(builder.time_for_updates(8)));
    if is_very_long {
        // A client with a lease or a session learns of its loss only at the next renewal.
        builder.load(Load::mixed(4).over(builder.election_timeouts(1)));
    }
}
