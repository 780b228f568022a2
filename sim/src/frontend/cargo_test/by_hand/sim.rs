//! The methods with which a test drives its cluster.

use super::next_events::NextEvent;
use super::requests::{IntoCommand, Requests, SentRequest};
use super::timeline::Timeline;
use crate::frontend::system::{AnswerOf, Simulated};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::observation::View;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::specification::TextForm;
use seaworthy_engine::scenarios::model::{Action, Messages};
use seaworthy_engine::scenarios::scalar::{MAX_SPAN, Target, targets};
use std::time::Duration;

/// A cluster of the system `S` that a test drives by hand. Nodes are numbered from 1.
///
/// Time passes only in [`elect`](Self::elect), [`request`](Self::request), [`run_for`](Self::run_for) and
/// [`run_until`](Self::run_until). Meanwhile, messages arrive, syncs finish and timers fire as usual, unless you hold them. Every
/// other call takes a microsecond, so it leaves the messages that it causes in flight.
///
/// A method panics if it cannot do what you ask, or if the system rules out that fault.
pub struct Sim<'a, S: Simulated> {
    timeline: Timeline<'a>,
    requests: Requests<AnswerOf<S>>,
    text: TextForm<S::Application>,
}

/// Leaders and clients.
impl<'a, S: Simulated> Sim<'a, S> {
    pub(super) fn new(timeline: Timeline<'a>, text: TextForm<S::Application>) -> Self {
        Self { timeline, requests: Requests::new(), text }
    }

    /// Makes `node` campaign until it leads. This returns as soon as it does, so its first messages as leader are still in flight.
    #[track_caller]
    pub fn elect(&mut self, node: u64) {
        let node = self.timeline.node(node);
        self.timeline.elect(node);
    }

    /// Makes `node` begin one election now, without waiting for the result.
    #[track_caller]
    pub fn campaign(&mut self, node: u64) {
        self.timeline.act(Action::Campaign(Target::Node(node)));
    }

    /// Sends a command to the leader, if there is one, and runs until a client has the answer.
    #[track_caller]
    pub fn request<Form>(&mut self, command: impl IntoCommand<S::Application, Form>) -> AnswerOf<S> {
        let command = command.into_text(&self.text);
        let leader = self.timeline.run.leader().map(Target::from);
        let stays_at_node = false;
        let request = self.requests.send(&mut self.timeline, command.clone(), leader, stays_at_node);
        self.timeline.run_until(MAX_SPAN, |timeline| self.requests.has_ended(timeline, request));
        match self.answer(request) {
            Some(answer) => answer,
            None => panic!("the client got no answer to `{command}`.{}", self.timeline.describe_nodes()),
        }
    }

    /// Hands a command to `node`, without waiting for the answer. The client retries only at that node, and gives up after 2 seconds.
    ///
    /// An idle client sends it, or else a new one. If your system has sessions, a client's first write opens one first, and that
    /// needs a quorum too.
    #[track_caller]
    pub fn send<Form>(&mut self, node: u64, command: impl IntoCommand<S::Application, Form>) -> SentRequest {
        let command = command.into_text(&self.text);
        let stays_at_node = true;
        self.requests.send(&mut self.timeline, command, Some(Target::Node(node)), stays_at_node)
    }

    /// Returns the answer to a request, or `None` if its client is still waiting or has given up.
    #[must_use]
    pub fn answer(&self, request: SentRequest) -> Option<AnswerOf<S>> {
        self.requests.answer(&self.timeline, request)
    }
}

/// Messages and syncs.
impl<S: Simulated> Sim<'_, S> {
    /// Holds the selected messages, including any in flight, until you release, deliver or drop them. On an ordered link, later
    /// messages wait behind them. A held message survives a later cut of its link.
    #[track_caller]
    pub fn hold(&mut self, messages: Messages) {
        self.timeline.act(Action::Hold(self.timeline.with_system_kind(messages)));
    }

    /// Stops holding the selected messages, and delivers those that were held. `Messages::all()` ends every hold.
    #[track_caller]
    pub fn release(&mut self, messages: Messages) {
        self.timeline.act(Action::Release(self.timeline.with_system_kind(messages)));
    }

    /// Delivers the selected messages now, oldest first, whether they are held or in flight. On an ordered link, the messages ahead of
    /// them arrive first.
    #[track_caller]
    pub fn deliver(&mut self, messages: impl Into<Messages>) {
        self.timeline.act_on_pending(Action::Deliver, messages.into());
    }

    /// Like [`deliver`](Self::deliver), but delivers copies, so the messages can arrive again later.
    #[track_caller]
    pub fn deliver_copy(&mut self, messages: impl Into<Messages>) {
        self.timeline.act_on_pending(Action::DeliverCopy, messages.into());
    }

    /// Loses the selected messages that are held or in flight now.
    #[track_caller]
    pub fn drop(&mut self, messages: impl Into<Messages>) {
        self.timeline.act_on_pending(Action::Drop, messages.into());
    }

    /// Keeps the syncs of `node` from finishing, until you release them or it goes down. If it crashes, it loses all the writes that
    /// were waiting.
    #[track_caller]
    pub fn hold_syncs(&mut self, node: u64) {
        self.timeline.act(Action::HoldSyncs(Target::Node(node)));
    }

    /// Stops holding the syncs of `node`, and finishes the one that was waiting.
    #[track_caller]
    pub fn release_syncs(&mut self, node: u64) {
        self.timeline.act(Action::ReleaseSyncs(Target::Node(node)));
    }

    /// Finishes the current sync of `node` now. If its syncs are held, the next one waits again.
    #[track_caller]
    pub fn finish_sync(&mut self, node: u64) {
        let id = self.timeline.node(node);
        assert!(self.timeline.run.can_finish_sync(id), "{id} is paused, or has no sync in progress");
        self.timeline.act(Action::FinishSync(id.into()));
    }
}

/// Faults.
impl<S: Simulated> Sim<'_, S> {
    /// Cuts the power to `node`. Writes that are not yet durable may be lost. The messages that it has sent stay in flight.
    #[track_caller]
    pub fn crash(&mut self, node: u64) {
        self.timeline.act(Action::Crash(vec![Target::Node(node)]));
    }

    /// Starts `node` from its disk, if it is down.
    #[track_caller]
    pub fn restart(&mut self, node: u64) {
        self.timeline.act(Action::Restart(vec![Target::Node(node)]));
    }

    /// Cuts the links between `node` and the other nodes, until [`heal`](Self::heal). Clients still reach it.
    #[track_caller]
    pub fn isolate(&mut self, node: u64) {
        self.timeline.act(Action::Isolate(Target::Node(node)));
    }

    /// Cuts the links between `group` and the other nodes. Links that are already cut stay cut.
    #[track_caller]
    pub fn partition(&mut self, group: &[u64]) {
        self.timeline.act(Action::Partition { groups: vec![targets(group)] });
    }

    /// Restores all links. Holds stay in force.
    #[track_caller]
    pub fn heal(&mut self) {
        self.timeline.act(Action::Heal {});
    }

    /// Applies any other action of a scenario, given as JSON, such as `{"transfer_leadership": 2}`.
    #[track_caller]
    pub fn act(&mut self, json: &str) {
        self.timeline.act(self.timeline.parse_action(json));
    }
}

/// Time, and the order of events.
impl<S: Simulated> Sim<'_, S> {
    /// Lets this much virtual time pass.
    #[track_caller]
    pub fn run_for(&mut self, time: Duration) {
        let left = MAX_SPAN - self.timeline.now().since_start();
        assert!(time <= left.into(), "a test can last at most {MAX_SPAN}");
        self.timeline.run_for(Span(time.as_nanos() as u64));
    }

    /// Lets time pass until `is_done` returns true. It panics if that takes longer than the cluster may take to recover from a fault.
    #[track_caller]
    pub fn run_until(&mut self, mut is_done: impl FnMut(&Self) -> bool) {
        let patience = self.timeline.run.scenario().time_to_recover();
        let limit = self.timeline.now() + patience;
        while !is_done(self) {
            assert!(
                self.timeline.now() < limit,
                "the condition is still false after {patience}.{}",
                self.timeline.describe_nodes()
            );
            self.timeline.run_next_instant(limit);
        }
    }

    /// Lists what could happen next: the pending messages, oldest first, then syncs and timers. The list always ends with
    /// [`NextEvent::Wait`], so it is never empty.
    #[must_use]
    pub fn events(&self) -> Vec<NextEvent> {
        self.timeline.events()
    }

    /// Makes an event from the latest list of [`events`](Self::events) happen.
    #[track_caller]
    pub fn choose(&mut self, event: NextEvent) {
        match event {
            NextEvent::Message(message) => self.deliver(message),
            NextEvent::Sync(node) => self.finish_sync(node),
            NextEvent::Timer(node) => self.timeline.act(Action::FireTimer(Target::Node(node))),
            NextEvent::Wait => {
                let limit = self.timeline.now() + self.timeline.run.scenario().cluster.heartbeat_interval;
                self.timeline.run_next_instant(limit);
            }
        }
    }
}

/// The state of the cluster.
impl<S: Simulated> Sim<'_, S> {
    /// Returns your own [`Replica`](crate::Replica) for `node`, which must be running.
    #[track_caller]
    #[must_use]
    pub fn node(&self, node: u64) -> &S::ReplicaWithBugs {
        let id = self.timeline.node(node);
        let Some(replica) = self.timeline.run.replica(id) else { panic!("{id} is down") };
        replica.downcast_ref().expect("a test by hand runs the replica that can have bugs")
    }

    /// Returns the role, term, commit index and so on that `node` has shown after its last step.
    #[track_caller]
    #[must_use]
    pub fn view(&self, node: u64) -> &View {
        self.timeline.run.view(self.timeline.node(node))
    }

    /// Returns the running leader with the highest term.
    #[must_use]
    pub fn leader(&self) -> Option<u64> {
        self.timeline.run.leader().map(NodeId::get)
    }
}
