//! What each node has heard of the others, directly or through third nodes.
//!
//! A node learns only from messages, so the recent deliveries say all that it can know. A step merely records its delivery. The
//! chains of messages are followed when a checker asks, which it does once for each read and each extension of a lease.

use crate::base::cluster::node_sets::{NodeSet, members, only, position};
use crate::base::cluster::quorums::MAX_NODES;
use crate::base::property::{About, Sentence};
use crate::base::time::Time;
use crate::checking::delivery::{Delivery, Moment};
use seaworthy_core::types::NodeId;
use std::cmp::Reverse;

/// When this many deliveries are recorded, the older half is forgotten.
const DELIVERIES_MAX: usize = 8_192;

/// The most nodes whose silence a violation explains.
const EXPLAINED_MAX: usize = 2;

/// A value for each node. Node n is at position n - 1.
pub(crate) type PerNode<T> = [T; MAX_NODES as usize];

/// The recent deliveries of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Heard {
    /// In the order of their arrival.
    hops: Vec<Hop>,
    /// The arrival of the last delivery that is forgotten.
    forgotten: Option<Moment>,
}

#[derive(Clone, Copy, Debug)]
struct Hop {
    sent: Moment,
    arrived: Moment,
    /// The positions of the sender and the receiver.
    from: u8,
    to: u8,
}

/// Something that only `nodes` know at the moment `since`, such as the arrival of a read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct News {
    pub(crate) nodes: NodeSet,
    pub(crate) since: Moment,
}

impl Heard {
    #[inline]
    pub(crate) fn record(&mut self, delivery: &Delivery) {
        if self.hops.len() == DELIVERIES_MAX {
            self.forgotten = self.hops.drain(..DELIVERIES_MAX / 2).next_back().map(|hop| hop.arrived);
        }
        let from = position(delivery.from) as u8;
        let to = position(delivery.to) as u8;
        self.hops.push(Hop { sent: delivery.sent, arrived: delivery.arrived, from, to });
    }

    /// Whether all deliveries since this moment are still known.
    pub(crate) fn reaches_back_to(&self, moment: Moment) -> bool {
        self.forgotten.is_none_or(|last| last < moment)
    }

    /// The nodes that have answered `node`, and `node` itself. A node has answered if the news reached it, and a chain of messages
    /// then led from it to `node`. If the news is older than the recorded deliveries, any node may have answered.
    pub(crate) fn answers(&self, node: NodeId, news: News) -> NodeSet {
        if !self.reaches_back_to(news.since) {
            return NodeSet::MAX;
        }
        let hops = self.hops_since(news.since);
        // The step in which the news first reached each node; `u64::MAX` until it does.
        let mut informed_in: PerNode<u64> = [u64::MAX; _];
        let mut answers = only(node);
        let latest = latest_moments(hops, node);
        for hop in hops {
            let from = usize::from(hop.from);
            let to = usize::from(hop.to);
            let sender: NodeSet = 1 << from;
            let is_source = news.nodes & sender != 0 && news.since <= hop.sent;
            let carries_news = is_source || informed_in[from] <= hop.sent.step;
            if carries_news {
                informed_in[to] = informed_in[to].min(hop.arrived.step);
                let leads_back = hop.arrived.step <= latest[to].step;
                if leads_back {
                    answers |= sender;
                }
            }
        }
        answers
    }

    /// The nodes from which a message has reached `node` since a moment, however early it was sent, and `node` itself. A third node
    /// may have received it and passed the news on.
    #[cold]
    pub(crate) fn senders_since(&self, node: NodeId, since: Moment) -> NodeSet {
        let latest = latest_moments(self.hops_since(since), node);
        let mut senders: NodeSet = 0;
        for (other, sent) in latest.into_iter().enumerate() {
            if sent != Moment::START {
                senders |= 1 << other;
            }
        }
        senders
    }

    /// Says why the `silent` nodes are not among the [`answers`](Self::answers) to `node`, beginning with the node that came
    /// closest. `event` names the news, as in `the read began`.
    #[cold]
    pub(crate) fn explain_silence(
        &self,
        node: NodeId,
        silent: NodeSet,
        since: Time,
        event: &str,
    ) -> Sentence {
        let latest = latest_moments(&self.hops, node);
        let mut silent = Vec::from_iter(members(silent));
        silent.sort_by_key(|other| Reverse(latest[position(*other)]));
        silent.truncate(EXPLAINED_MAX);
        let reason = |other: &NodeId| match latest[position(*other)] {
            Moment::START if self.forgotten.is_none() => format!("it had never heard from {other}"),
            Moment::START => format!("it had not heard from {other} for a long time"),
            sent if sent.at < since => {
                format!("its latest news from {other} was sent {} before {event}", since - sent.at)
            }
            _ => format!("its latest news from {other} was sent before {other} could know that {event}"),
        };
        Vec::from_iter(silent.iter().map(reason)).join(", and ").about(&[&silent.as_slice()])
    }

    fn hops_since(&self, moment: Moment) -> &[Hop] {
        // The moment is usually recent, so a search from the end is fastest.
        let count = self.hops.iter().rev().take_while(|hop| moment <= hop.arrived).count();
        &self.hops[self.hops.len() - count..]
    }
}

/// For each node, the latest of its moments from which a chain of these deliveries leads to `node`. It is [`Moment::START`] if there
/// is no such chain.
fn latest_moments(hops: &[Hop], node: NodeId) -> PerNode<Moment> {
    let mut latest: PerNode<Moment> = [Moment::START; _];
    // Everything that `node` itself has received counts, however late.
    latest[position(node)].step = u64::MAX;
    for hop in hops.iter().rev() {
        let from = usize::from(hop.from);
        let leads_to_node = hop.arrived.step <= latest[usize::from(hop.to)].step;
        if leads_to_node && latest[from].step < hop.sent.step {
            latest[from] = hop.sent;
        }
    }
    latest
}
