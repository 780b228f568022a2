//! A node is accused of a missing reply or of endless refusals only if it has no excuse.

use super::progress::lossy;
use crate::base::health::{Grades, Health, TransientFault};
use crate::base::history::ClientId;
use crate::base::observation::View;
use crate::base::time::{Span, Time};
use crate::checking::progress::RequestsAnswered;
use crate::checking::{ClientRequest, Observation};
use seaworthy_core::raft::Refusal;
use seaworthy_core::role::Role;
use seaworthy_core::types::{NodeId, SessionId, Token};

/// Three healthy nodes with a timeout of 100. Only n1 gets requests.
struct Cluster {
    checker: RequestsAnswered,
    health: Health,
    view: View,
    now: u64,
    is_accused: bool,
}

impl Cluster {
    fn new(role: Role, answers_every_request: bool) -> Self {
        let checker = RequestsAnswered::new(3, Span(100), answers_every_request);
        let view = View { role, ..View::new(NodeId::new(1), Default::default()) };
        let mut cluster = Self { checker, health: Health::new(3), view, now: 0, is_accused: false };
        cluster.change(&Grades::healthy());
        cluster.wait(1, true);
        cluster
    }

    fn change(&mut self, grades: &Grades) {
        self.health.regrade(Time(self.now), grades);
        self.checker.on_change(Time(self.now), &self.health);
    }

    fn ask(&mut self, client: u32, sequence: u64) {
        self.now += 1;
        let at = Time(self.now);
        let token = Token(self.now);
        let id = (SessionId(1), sequence);
        self.checker.on_request(ClientRequest {
            step: 0,
            at,
            node: self.view.node,
            token,
            client: ClientId(client),
            id,
            is_write: true,
        });
    }

    fn reply(&mut self, refusal: Option<&Refusal>) {
        self.is_accused |=
            self.checker.on_reply(Time(self.now), self.view.node, Token(self.now), refusal).is_err();
    }

    /// Timeouts pass. If the node `works`, it carries out a write of client 2 in each.
    fn wait(&mut self, timeouts: u64, works: bool) -> bool {
        for _ in 0..timeouts {
            self.now += 100;
            self.is_accused |=
                self.checker.observe(&Observation::Stepped { at: Time(self.now), view: &self.view }).is_err();
            if works {
                self.ask(2, self.now);
                self.reply(None);
            }
        }
        self.is_accused
    }
}

/// Whether n1 is accused for ignoring a request, without and with `answers_every_request`.
fn ignores(role: Role, then: impl Fn(&mut Cluster)) -> [bool; 2] {
    [false, true].map(|is_declared| {
        let mut cluster = Cluster::new(role, is_declared);
        cluster.ask(1, 1);
        then(&mut cluster);
        cluster.wait(15, true)
    })
}

#[test]
fn a_steady_leader_owes_a_reply_and_other_nodes_only_if_that_is_declared() {
    assert_eq!(ignores(Role::Leader, |_| {}), [true, true]);
    assert_eq!(ignores(Role::Leader, |it| it.reply(Some(&Refusal::Busy))), [false, false]);
    assert_eq!(ignores(Role::Follower, |_| {}), [false, true]);
    assert_eq!(ignores(Role::Leader, |it| it.view.term.0 += 1), [false, true]);
    assert_eq!(ignores(Role::Leader, |it| it.ask(1, 1)), [false, true], "a retry");
}

#[test]
fn a_node_without_a_role_owes_a_reply_in_a_calm_cluster_in_which_it_takes_writes() {
    let asks_later = |it: &mut Cluster| {
        it.wait(10, true);
        it.ask(1, 2);
    };
    assert!(ignores(Role::Follower, asks_later)[0]);
}

#[test]
fn a_fault_a_lag_and_a_cluster_that_stands_still_are_excuses() {
    assert_eq!(ignores(Role::Leader, |it| it.change(&lossy())), [false, false]);
    let loss = TransientFault::LostMessage { from: NodeId::new(1), to: NodeId::new(2) };
    assert_eq!(ignores(Role::Leader, |it| it.checker.on_transient_fault(loss, Time(it.now))), [false, true]);
    assert_eq!(ignores(Role::Leader, |it| it.view.last.index.0 += 1), [false, false]);
    let crashes =
        |it: &mut Cluster| it.checker.observe(&Observation::Crashed { node: it.view.node }).unwrap();
    assert_eq!(ignores(Role::Leader, crashes), [false, false]);
    let mut cluster = Cluster::new(Role::Leader, true);
    cluster.ask(1, 1);
    cluster.change(&Grades::healthy());
    assert!(!cluster.wait(30, false) && !cluster.checker.awaits_reply());
    assert!(!cluster.wait(1, true) && cluster.checker.awaits_reply());
    assert!(cluster.wait(15, false) && !cluster.checker.awaits_reply());
}

#[test]
fn a_leader_may_refuse_a_request_forever_only_for_a_visible_reason() {
    let refuses = |refusal: Refusal, times: u64, is_loaded: bool, works: bool| {
        let mut cluster = Cluster::new(Role::Leader, false);
        for _ in 0..times {
            if is_loaded {
                cluster.ask(3, cluster.now);
            }
            cluster.ask(1, 1);
            cluster.reply(Some(&refusal));
            cluster.wait(1, works);
        }
        cluster.is_accused
    };
    assert!(refuses(Refusal::Busy, 6, false, true));
    assert!(!refuses(Refusal::Busy, 5, false, true));
    assert!(!refuses(Refusal::Busy, 9, true, true));
    assert!(!refuses(Refusal::Busy, 9, false, false));
    assert!(!refuses(Refusal::TooLarge, 9, false, true));
    assert!(refuses(Refusal::NotLeader { leader: None }, 6, true, true));
    assert!(!refuses(Refusal::NotLeader { leader: Some(NodeId::new(2)) }, 9, false, true));
}
