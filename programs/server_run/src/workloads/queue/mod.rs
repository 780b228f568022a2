//! The clients of a queue, which hold the messages that they have taken until they confirm them.

mod lost_takes;
mod drain;
mod trial;

pub(super) use drain::Drain;
pub(super) use lost_takes::LostTakes;
pub(super) use trial::QueueTrial;

use super::{Clients, FINAL_WAIT_MS};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::history::ClientId;
use seaworthy_engine::base::workloads::{Command, Workload};
use seaworthy_engine::scenarios::random_operations::{ClientRng, WAIT_MS};

pub(super) const CLIENTS: Clients = Clients {
    // The check takes instead of putting, because no consumer would follow a put.
    request: |_, _| Command::Take { wait_ms: WAIT_MS },
    final_read: |_, _| Command::Take { wait_ms: FINAL_WAIT_MS },
    // One consumer drains the queue, at one node after the other.
    has_one_reader: true,
    restarts_wait_on_failure: false,
    drains: true,
};

/// A client that can hold more messages confirms one anyway, once in this many operations.
const EARLY_CONFIRM_ODDS: u64 = 8;
/// One in this many confirms of such a client is for any of its messages, instead of the newest.
const ANY_MESSAGE_ODDS: u64 = 3;
/// If the queue redelivers, one in this many messages is dropped instead of confirmed.
const DROP_ODDS: u64 = 8;
/// If any node accepts a confirm, one in this many goes to a random node.
const ANY_NODE_ODDS: u64 = 2;
pub(super) struct Consumers {
    /// The queue's workload, or `None` unless the server has a queue with `confirm`.
    queue: Option<Workload>,
    /// The unconfirmed messages of each client, in the order of their takes.
    held: SortedMap<ClientId, Vec<Message>>,
}

struct Message {
    value: String,
    /// The node that the message was taken from.
    node: NodeId,
    /// Whether this is the last message that its client took.
    is_last: bool,
}

impl Consumers {
    pub(super) fn new(queue: Option<&Workload>) -> Self {
        Self { queue: queue.filter(|queue| !queue.lacks("confirm")).cloned(), held: SortedMap::new() }
    }

    pub(super) fn note_take(&mut self, client: ClientId, value: &str, node: NodeId) {
        if self.queue.is_some() {
            let held = self.held.get_or_default(client);
            held.retain(|message| message.value != value);
            held.iter_mut().for_each(|message| message.is_last = false);
            held.push(Message { value: value.to_owned(), node, is_last: true });
        }
    }

    /// The confirm that a client sends next, if any. Clients with even numbers hold one message at a time. The others mostly confirm
    /// their newest one, so that some grow old.
    pub(super) fn next(&mut self, client: ClientId, rng: &mut ClientRng<'_>) -> Option<Command> {
        let queue = self.queue.as_ref()?;
        let held = self.held.get_mut(&client)?;
        let mut place = held.len().checked_sub(1)?;
        if 1 < queue.held_messages() && !client.0.is_multiple_of(2) {
            if held.len() < queue.held_messages() && rng.below(EARLY_CONFIRM_ODDS) != 0 {
                return None;
            } else if rng.below(ANY_MESSAGE_ODDS) == 0 {
                place = rng.below(held.len() as u64) as usize;
            }
        }
        let confirm = held[place].confirm(queue)?;
        if queue.options.redelivers && rng.below(DROP_ODDS) == 0 {
            held.remove(place);
            return None;
        }
        Some(confirm)
    }

    /// Like `next`, for the final reads, which confirm each message at the node where it was taken.
    pub(super) fn next_at_end(&self, client: ClientId) -> Option<(Command, NodeId)> {
        let message = self.held.get(&client)?.last()?;
        Some((message.confirm(self.queue.as_ref()?)?, message.node))
    }

    /// Removes the message with this value, or the last one for an empty value. Returns its confirm, and the node to which that goes.
    pub(super) fn begin_confirm(
        &mut self,
        client: ClientId,
        value: &str,
        nodes: &[NodeId],
        rng: &mut ClientRng<'_>,
    ) -> Option<(Command, NodeId)> {
        let held = self.held.get_mut(&client)?;
        let place =
            held.iter().position(|it| if value.is_empty() { it.is_last } else { it.value == value })?;
        let Message { value, node, .. } = held.remove(place);
        let moves = self.queue.as_ref()?.options.confirms_anywhere && rng.below(ANY_NODE_ODDS) == 0;
        Some((Command::Confirm { value }, if moves { *rng.any_of(nodes) } else { node }))
    }
}

impl Message {
    /// The command that confirms this message, or `None` if the server's client may have forgotten it.
    fn confirm(&self, queue: &Workload) -> Option<Command> {
        match 1 < queue.held_messages() {
            true => Some(Command::Confirm { value: self.value.clone() }),
            false => self.is_last.then(|| Command::Confirm { value: String::new() }),
        }
    }
}
