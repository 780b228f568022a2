//! Injects network faults between servers that run in the same process.

use crate::driver::Network;
use crate::unpoisoned_lock::lock_unpoisoned;
use seaworthy_core::message::Message;
use seaworthy_core::types::NodeId;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

/// The current faults of a network. Clones share the same faults, so that these can be changed while servers run.
#[derive(Clone, Debug, Default)]
pub struct NetworkFaults(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// The groups of a partition; `None` without a partition. All nodes that are in no group form another one.
    groups: Option<Vec<Vec<NodeId>>>,
    delay: Duration,
    loss_percent: u32,
}

impl NetworkFaults {
    /// A network without faults.
    pub fn new() -> Self {
        Self::default()
    }

    /// Partitions the network into groups. All nodes that are in no group form another one.
    pub fn partition(&self, groups: Vec<Vec<NodeId>>) {
        self.state().groups = Some(groups);
    }

    /// Ends all faults.
    pub fn heal(&self) {
        *self.state() = State::default();
    }

    /// Delays every message by this time.
    pub fn set_delay(&self, delay: Duration) {
        self.state().delay = delay;
    }

    /// Drops messages at random, with this probability in percent.
    pub fn set_loss(&self, percent: u32) {
        self.state().loss_percent = percent.min(100);
    }

    fn state(&self) -> MutexGuard<'_, State> {
        lock_unpoisoned(&self.0)
    }

    /// The additional delay of a message; `None` if it is lost.
    fn delivery_delay(&self, from: NodeId, to: NodeId) -> Option<Duration> {
        let state = self.state();
        let cut = state.groups.as_ref().is_some_and(|groups| {
            let group = |node| groups.iter().position(|group| group.contains(&node));
            group(from) != group(to)
        });
        let lost =
            0 < state.loss_percent && crate::randomness::random_below(100) < u64::from(state.loss_percent);
        (!cut && !lost).then_some(state.delay)
    }
}

/// Applies [`NetworkFaults`] to the messages of one server.
#[derive(Debug)]
pub struct FaultyNetwork<N> {
    faults: NetworkFaults,
    inner: Arc<N>,
    /// Number of messages that are being delayed.
    delayed: Arc<AtomicUsize>,
}

/// How many messages can be delayed at once. Further ones are lost.
const DELAYED_MAX: usize = 10_000;

impl<N: Network> FaultyNetwork<N> {
    /// Sends messages through `inner`, subject to `faults`.
    pub fn new(faults: NetworkFaults, inner: N) -> Self {
        Self { faults, inner: Arc::new(inner), delayed: Arc::default() }
    }
}

impl<N: Network> Network for FaultyNetwork<N> {
    fn send(&self, message: Message) {
        match self.faults.delivery_delay(message.from, message.to) {
            None => {}
            Some(Duration::ZERO) => self.inner.send(message),
            Some(delay) if self.delayed.fetch_add(1, Ordering::Relaxed) < DELAYED_MAX => {
                let inner = Arc::clone(&self.inner);
                let delayed = Arc::clone(&self.delayed);
                tokio::spawn(async move {
                    tokio::time::sleep(delay).await;
                    delayed.fetch_sub(1, Ordering::Relaxed);
                    inner.send(message);
                });
            }
            Some(_) => {
                self.delayed.fetch_sub(1, Ordering::Relaxed);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_separates_its_groups_and_the_nodes_in_no_group() {
        let [one, two, three, four, five] = [1, 2, 3, 4, 5].map(NodeId::new);
        let faults = NetworkFaults::new();
        faults.partition(vec![vec![one, two], vec![three]]);
        let passes = |from, to| faults.delivery_delay(from, to).is_some();
        assert!(passes(one, two) && passes(two, one));
        assert!(!passes(one, three) && !passes(three, two) && !passes(four, one));
        assert!(passes(four, five));
        faults.heal();
        assert!(passes(one, three) && passes(four, one));
    }

    #[test]
    fn a_loss_of_100_percent_drops_every_message() {
        let faults = NetworkFaults::new();
        faults.set_loss(100);
        assert!((0..100).all(|_| faults.delivery_delay(NodeId::new(1), NodeId::new(2)).is_none()));
        faults.set_loss(0);
        assert_eq!(faults.delivery_delay(NodeId::new(1), NodeId::new(2)), Some(Duration::ZERO));
    }
}
