//! Deliveries and reads in a scripted cluster, for the checkers that follow what each node has heard.

use super::scripted_cluster::ScriptedCluster;
use crate::base::history::ClientId;
use crate::base::observation::{Promise, RequestKind};
use crate::base::time::Span;
use crate::checking::{ClientRequest, Delivery, Handover, LeaseTiming, Leases, Moment, Observation};
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::{EntryId, NodeId, SessionId, Term, Token};

/// Election timeouts from 100 to 200 ms, on exact clocks.
pub(super) const TIMING: LeaseTiming = LeaseTiming {
    heartbeat: Span::millis(20),
    election_min: Span::millis(100),
    election_max: Span::millis(200),
    rates: [1_000_000; _],
};

impl ScriptedCluster {
    /// Checks what the nodes have heard, in a system that shows its leases.
    pub(super) fn hearing(self) -> Self {
        self.map_checkers(|checkers| checkers.with_heard_checks(Some(Leases::Shown), Some(TIMING)))
    }

    pub(super) fn wait(&mut self, millis: u64) {
        self.now = self.now + Span::millis(millis);
    }

    /// A message of its sender's term that is on its way, and names no entry.
    pub(super) fn post(&mut self, from: u64, to: u64, promise: Promise) -> Delivery {
        let sent = Moment { at: self.now, step: self.steps };
        Delivery {
            from: NodeId::new(from),
            to: NodeId::new(to),
            sent,
            arrived: sent,
            term: Term(self.term(from)),
            promise,
            about: EntryId::ZERO,
            entries: 0,
            is_opaque: false,
        }
    }

    /// A message arrives. The receiver's next step handles it.
    pub(super) fn arrive(&mut self, message: Delivery) {
        let arrived = Moment { at: self.now, step: self.steps + 1 };
        self.observe(&Observation::Delivered(&Delivery { arrived, ..message }));
    }

    /// A message arrives, and changes nothing.
    pub(super) fn deliver(&mut self, message: Delivery) {
        self.arrive(message);
        self.step(message.to.get());
    }

    /// A message travels along these nodes, without delay.
    pub(super) fn pass(&mut self, path: &[u64]) {
        for hop in path.windows(2) {
            let message = self.post(hop[0], hop[1], Promise::Nothing);
            self.deliver(message);
        }
    }

    /// A leader sends `TimeoutNow`.
    pub(super) fn hand_over(&mut self, leader: u64, target: u64) {
        let Delivery { from, to, term, sent, .. } = self.post(leader, target, Promise::Lead);
        self.observe(&Observation::HandedOver(Handover { leader: from, term, target: to, sent }));
    }

    /// A leader's lease now ends in so many milliseconds.
    pub(super) fn extend_lease(&mut self, leader: u64, millis: u64) {
        self.node(leader).lease_until = Some(self.now + Span::millis(millis));
        self.step(leader);
    }

    /// The only attempt of a read arrives. It has a client of its own.
    pub(super) fn begin_read(&mut self, node: u64, token: u64) {
        self.attempt_read(node, token, u32::try_from(token).unwrap(), ReadMode::Leader);
        self.step(node);
    }

    /// An attempt of the only read of `client` arrives. The node's next step handles it.
    pub(super) fn attempt_read(&mut self, node: u64, token: u64, client: u32, mode: ReadMode) {
        self.request(node, token, RequestKind::Read(mode));
        self.observe(&Observation::Request(ClientRequest {
            at: self.now,
            step: self.steps + 1,
            node: NodeId::new(node),
            token: Token(token),
            client: ClientId(client),
            id: (SessionId(client.into()), 1),
            is_write: false,
        }));
        self.node(node).usage.pending_reads += 1;
    }

    pub(super) fn answer_read(&mut self, node: u64, token: u64) {
        self.reply(node, token, true);
        self.step(node);
    }

    /// Asserts that the first violation breaks the rule with this name, and that its detail contains `words`.
    #[track_caller]
    pub(super) fn assert_broken(&self, rule: &str, words: &str) {
        let found = self.found().expect("nothing was found");
        assert_eq!(found.rule.map(|rule| rule.name), Some(rule), "{}", found.detail);
        assert!(found.detail.contains(words), "{:?} lacks {words:?}", found.detail);
    }

    /// n1 leads term 1, and all `count` nodes have applied its first entry.
    pub(super) fn led_by_n1(self, count: u64) -> Self {
        let mut cluster = self;
        cluster.elect(1, &Vec::from_iter(2..=count));
        cluster.sync(1);
        (2..=count).for_each(|follower| cluster.catch_up(1, follower));
        (1..=count).for_each(|node| cluster.commit(node, 1));
        cluster.assert_no_violation();
        cluster
    }
}
