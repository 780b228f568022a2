//! A single reply between two nodes is late, while their other connections keep working.
//!
//! The caller may give up and retry, take the reply for the answer to its next request, or act on it after the state has changed.
//! A slow link rarely shows these bugs, because it delays all messages alike.

use crate::generators::parts::ServerRun;
use crate::generators::parts::load::Load;
use crate::generators::parts::times::BEYOND_LEASES;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, ExchangeFault};
use seaworthy_engine::scenarios::scalar::Target;

/// One run in this many keeps its keys. The others use a single key.
const SEVERAL_KEYS_ODDS: u64 = 4;
/// The delayed reply is among this many first replies after the load begins.
const REPLIES_MAX: u64 = 8;

#[derive(Clone, Copy)]
enum Delay {
    /// Other operations overtake the reply, but no timeout expires.
    Brief,
    /// The caller's timeouts expire.
    PastTimeouts,
    PastLeases,
}

pub(super) fn can_delay_replies(run: &ServerRun<'_>) -> bool {
    run.system.declaration.has_clients && run.has_peers() && 1 < affected_nodes(run).len()
}

pub(super) fn late_replies(run: &mut ServerRun<'_>) {
    use Delay::*;
    let delay = run.draw.in_turn(&[PastTimeouts, Brief, PastTimeouts, Brief, PastLeases]);
    let (rounds, duration) = match delay {
        Brief => (8, run.updates(12)),
        PastTimeouts => (3, run.election_timeouts(2)),
        PastLeases => (1, BEYOND_LEASES.max(run.election_timeouts(3))),
    };
    if !run.draw.one_in(SEVERAL_KEYS_ODDS) {
        run.use_one_key();
    }
    for _ in 0..rounds {
        delay_one_reply(run, duration);
    }
}

fn delay_one_reply(run: &mut ServerRun<'_>, duration: Span) {
    let nodes = affected_nodes(run);
    run.load(Load::writes(2).over(run.updates(2)));
    let nth = run.draw.between(1, REPLIES_MAX) as u32;
    run.act(Action::InterruptExchange {
        callers: nodes.clone(),
        callees: nodes,
        fault: ExchangeFault::DelayReply,
        request: String::new(),
        previous: String::new(),
        text: String::new(),
        min_reply_bytes: None,
        nth,
        duration,
    });
    run.load(Load::mixed(REPLIES_MAX).over(run.updates(4)));
    // These requests change the state while the reply is on its way. The final reads see what the caller did with the
    // reply.
    run.load(Load::mixed(8).over(duration));
    run.load(Load::reads(4).over(run.updates(6)));
}

/// The nodes whose replies may be delayed.
fn affected_nodes(run: &ServerRun<'_>) -> Vec<Target> {
    let kinds = [FaultKind::InterruptExchange, ExchangeFault::DelayReply.kind()];
    let allows =
        |node: &Target| kinds.iter().all(|kind| run.system.supports(*kind) && !run.is_exempt(*node, *kind));
    run.all_nodes().into_iter().filter(allows).collect()
}
