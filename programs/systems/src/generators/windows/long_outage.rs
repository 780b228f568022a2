//! The window in which one node is out for longer than an election, and often longer than a lease or a session. Clients
//! send it requests meanwhile, and just as it returns.

use crate::generators::parts::ServerRun;
use crate::generators::parts::load::Load;
use crate::generators::parts::outages::*;

/// One outage in this many outlasts most timeouts, and not just an election.
const VERY_LONG_ODDS: u64 = 2;
/// One run in this many uses a single key.
const ONE_KEY_ODDS: u64 = 2;

/// The outages that keep the process alive, so that a node carries on afterwards with its outdated state.
pub(super) static LASTING: [&Outage; 9] =
    [&ISOLATION, &HUNG_SYNC, &PAUSE, &CUT_LINK, &CLOG, &HUNG_SYNC, &DEAF, &FULL_DISK, &MUTE];

pub(super) fn long_outage(run: &mut ServerRun<'_>) {
    let outage = run.draw.in_turn(&run.allowed(&LASTING));
    let node = [run.draw.in_turn(&[run.leader, run.leader, run.leader, run.follower])];
    let is_very_long = outage == &HUNG_SYNC || run.draw.one_in(VERY_LONG_ODDS);
    let length =
        if is_very_long { run.any_span(run.long_time(), run.long_time() * 2) } else { run.time_to_elect() };
    if run.draw.one_in(ONE_KEY_ODDS) {
        run.use_one_key();
    }
    run.load(Load::mixed(6).over(run.updates(4)));
    run.during(outage, &node, |run| {
        run.load(Load::writes(3).at(&node).over(run.updates(4)));
        run.load(Load::mixed(12).over(length));
        run.load(Load::writes(3).at(&run.nodes_but(&node)).over(run.updates(4)));
        run.wait(run.updates(8));
    });
    run.read_on_return(&node);
    run.load(Load::mixed(8).over(run.updates(8)));
    if is_very_long {
        // A client with a lease or a session learns of its loss only at the next renewal.
        run.load(Load::mixed(4).over(run.election_timeouts(1)));
    }
}
