//! The clients of a log: their subscriptions, and the positions that they know.

use super::{Clients, FINAL_WAIT_MS, Request};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::history::{ClientId, Completion};
use seaworthy_engine::base::workloads::{Answer, Command, Start, Workload};
use seaworthy_engine::scenarios::random_operations::{ClientRng, WAIT_MS};
use seaworthy_history::workloads::OperationType;

pub(super) const CLIENTS: Clients = Clients {
    request,
    final_read: |_, _| Command::Subscribe { from: Start::First, wait_ms: FINAL_WAIT_MS },
    has_one_reader: false,
    // A new subscription needs its own time.
    restarts_wait_on_failure: true,
    drains: false,
};

/// The most answers of a short subscription. Clients with odd numbers have short subscriptions, which test how one
/// starts. The other clients keep theirs until they end, so that these meet faults.
const SHORT_LIFE: u64 = 3;

#[derive(Default)]
pub(super) struct Subscriptions {
    open: SortedMap<ClientId, Subscription>,
    /// The node that has told a client of a trim, until the client subscribes again.
    trimmed_at: SortedMap<ClientId, NodeId>,
    /// The lowest position that is left, and the position after the highest. This is `None` until an append is
    /// answered.
    known: Option<(u64, u64)>,
    has_trim: bool,
}

struct Subscription {
    node: NodeId,
    from: u64,
    answers_left: u64,
    /// False if a fault may have cut its connection silently, which a client need not notice.
    is_trusted: bool,
}

impl Subscriptions {
    /// Replaces the subscription of a client. Returns the position at which the new one begins, or `None` if that is
    /// not known.
    pub(super) fn begin(
        &mut self,
        client: ClientId,
        from: Start,
        node: NodeId,
        rng: &mut ClientRng<'_>,
    ) -> Option<Start> {
        self.trimmed_at.remove(&client);
        self.open.remove(&client);
        let from = match from {
            Start::Position(position) => position,
            Start::First => self.known?.0,
            Start::End(distance) => self.known?.1.saturating_add_signed(distance).max(self.known?.0),
        };
        let answers_left = if client.0.is_multiple_of(2) { u64::MAX } else { 1 + rng.below(SHORT_LIFE) };
        self.open.insert(client, Subscription { node, from, answers_left, is_trusted: true });
        Some(Start::Position(from))
    }

    /// Notes how an operation of any workload has ended. The first answer of a subscription also gets its start
    /// position.
    pub(super) fn ended(&mut self, client: ClientId, command: &Command, completion: &mut Completion<Answer>) {
        if let Completion::Ok(Answer::Position(Some(position))) = completion {
            let (first, end) = self.known.get_or_insert((*position, 0));
            *first = if self.has_trim { *first } else { *position.min(first) };
            *end = position.saturating_add(1).max(*end);
        }
        let is_first = matches!(command, Command::Subscribe { .. });
        if !is_first && !matches!(command, Command::Receive { .. }) {
            return;
        }
        let (Some(mut open), Completion::Ok(Answer::Entries(part))) = (self.open.remove(&client), completion)
        else {
            return;
        };
        part.from = is_first.then_some(open.from);
        open.answers_left = open.answers_left.saturating_sub(1);
        if let Some(left) = part.trimmed {
            let (first, _) = self.known.get_or_insert((left, left));
            *first = left.max(*first);
            self.has_trim = true;
            self.trimmed_at.insert(client, open.node);
        } else if !part.has_ended {
            self.open.insert(client, open);
        }
    }

    /// The node of the client's subscription, if it has one.
    pub(super) fn node_of(&self, client: ClientId) -> Option<NodeId> {
        self.open.get(&client).map(|open| open.node)
    }

    pub(super) fn trimmed_at(&self, client: ClientId) -> Option<NodeId> {
        self.trimmed_at.get(&client).copied()
    }

    /// A client that was told of a trim subscribes again to what is left, as real clients do.
    pub(super) fn after_trim(&self, client: ClientId) -> Option<Command> {
        self.trimmed_at(client).map(|_| Command::Subscribe { from: Start::First, wait_ms: WAIT_MS })
    }

    /// Whether a client keeps its subscription for another answer.
    pub(super) fn goes_on(&self, client: ClientId) -> bool {
        self.open.get(&client).is_some_and(|open| 0 < open.answers_left)
    }

    /// Forgets the known end, because the log may have become shorter.
    pub(super) fn forget_end(&mut self) {
        self.known = self.known.map(|(first, _)| (first, first));
    }

    pub(super) fn distrust_all(&mut self) {
        self.open.values_mut().for_each(|open| open.is_trusted = false);
    }

    /// Each subscriber with its node, and whether it must get the rest of the log.
    pub(super) fn subscribers(&self) -> impl Iterator<Item = (ClientId, NodeId, bool)> {
        self.open.iter().map(|(client, open)| (*client, open.node, open.is_trusted))
    }
}

fn request(_: &[Workload], request: Request<'_>) -> Command {
    let key = request.key("ek");
    match request.operation() {
        Some(OperationType::Tombstone) => Command::Tombstone { key },
        _ => Command::Append { key, value: request.value() },
    }
}
