//! A single reply between two nodes is late, while their other connections keep working.
//!
//! The caller may give up and retry, take the reply for the answer to its next request, or act on it after the state has changed.
//! A slow link rarely shows these bugs, because it delays all messages alike.

use crate::generators::parts::ScenarioBuilder;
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

pub(super) fn can_delay_replies(builder: &ScenarioBuilder<'_>) -> bool {
    builder.system.declaration.has_clients && builder.has_peers() && 1 < affected_nodes(builder).len()
}

pub(super) fn late_replies(builder: &mut ScenarioBuilder<'_>) {
    use Delay::*;
    let delay = builder.draw.in_turn(&[PastTimeouts, Brief, PastTimeouts, Brief, PastLeases]);
    let (rounds, duration) = match delay {
        Brief => (8, builder.time_for_updates(12)),
        PastTimeouts => (3, builder.election_timeouts(2)),
        PastLeases => (1, BEYOND_LEASES.max(builder.election_timeouts(3))),
    };
    if !builder.draw.one_in(SEVERAL_KEYS_ODDS) {
        builder.use_one_key();
    }
    for _ in 0..rounds {
        delay_one_reply(builder, duration);
    }
}

fn delay_one_reply(builder: &mut ScenarioBuilder<'_>, duration: Span) {
    let nodes = affected_nodes(builder);
    builder.load(Load::writes(2).over(builder.time_for_updates(2)));
    let nth = builder.draw.between(1, REPLIES_MAX) as u32;
    builder.act(Action::InterruptExchange {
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
    builder.load(Load::mixed(REPLIES_MAX).over(builder.time_for_updates(4)));
    // These requests change the state while the reply is on its way. The final reads see what the caller did with the
    // reply.
    builder.load(Load::mixed(8).over(duration));
    builder.load(Load::reads(4).over(builder.time_for_updates(6)));
}

/// The nodes whose replies may be delayed.
fn affected_nodes(builder: &ScenarioBuilder<'_>) -> Vec<Target> {
    let kinds = [FaultKind::InterruptExchange, ExchangeFault::DelayReply.kind()];
    let allows = |node: &Target| kinds.iter().all(|kind| builder.allows_at(*node, *kind));
    builder.all_nodes().into_iter().filter(allows).collect()
}
