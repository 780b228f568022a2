//! Asks every node of a server again after a run has reported a loss, so that the judge can tell a lagging node from lost data.
//!
//! These reads come after the report and the recording are complete. They are therefore in neither, and leave the fingerprint alone.

use crate::ServerRun;
use crate::checking::DoubtedLoss;
use crate::event::ServerEvent;
use seaworthy_core::state_machine::{Operation, Outcome, Request};
use seaworthy_core::types::{NodeId, SessionId, Token};
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::history::ClientId;
use seaworthy_engine::base::property::{Property, Violation};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::base::workloads::{Answer, Carrier, Command, Kind, KindExt};
use seaworthy_engine::engine::event::Event;
use seaworthy_engine::engine::pending_events::Due;
use seaworthy_engine::engine::report::Cutoff;
use seaworthy_engine::engine::world::{MAX_PENDING, Stop};
use seaworthy_engine::interface::replica::{Replica, ReplyOf};

/// How often a node is asked before it counts as silent, and how long each attempt may take.
const ATTEMPTS: usize = 3;
const ATTEMPT_TIME: Span = Span::seconds(5);

/// The pause before a node that may still catch up is asked again.
const PAUSE: Span = Span::seconds(5);

/// Bounds the cost of the reads if the cluster is in a livelock.
const STEPS_MAX: u64 = 100_000;

/// The first token of these reads, which is above those of all requests in the run.
const FIRST_TOKEN: u64 = 1 << 40;

/// Whether the hosts are in a state to take more steps.
pub(super) fn can_go_on_after(stop: &Stop) -> bool {
    match stop {
        Stop::Ended => true,
        Stop::Violation(it) => it.property == Property::Liveness || Kind::of(it.property).is_some(),
        Stop::Missed(_) | Stop::Cutoff(_) => false,
    }
}

impl<R: Replica> ServerRun<'_, '_, R> {
    pub(crate) fn doubt_loss(&mut self, stop: &Stop) -> Option<DoubtedLoss> {
        let Stop::Violation(violation) = stop else { return None };
        let (judge, run) = self.judge();
        judge.doubt_loss(&run, violation)
    }

    /// Returns the violation that replaces the loss, if there is one. Call it once the recording has been taken.
    pub(crate) fn read_again(&mut self, mut loss: DoubtedLoss) -> Option<Violation> {
        let end = self.world.now;
        let steps = std::mem::take(&mut self.world.observers.steps);
        self.world.break_at = u64::MAX;
        self.world.options.record = false;
        self.world.descriptions = None;
        self.servers().inspector = None;
        self.world.nodes.followed = None;
        // The run has failed already. If a limit or another failure cuts the reads short, the answers so far decide.
        if let Err(panic) = catch_panic(|| self.read_in_rounds(&mut loss)) {
            self.world.observers.judge.on_panic(&panic);
        }
        self.world.set_time(end);
        self.world.observers.steps = steps;
        loss.verdict()
    }

    fn read_in_rounds(&mut self, loss: &mut DoubtedLoss) -> Result<(), Stop> {
        let mut nodes = self.world.clients.living_nodes();
        nodes.retain(|node| self.world.is_up(*node));
        let mut tokens = (FIRST_TOKEN..).map(Token);
        let mut round = loss.first_round(&nodes);
        loop {
            for (read, node) in round {
                if !nodes.contains(&node) {
                    continue;
                }
                match self.read_at(loss.client, node, &loss.reads[read], &mut tokens)? {
                    Some(answer) => loss.on_answer((read, node), answer, self.world.now),
                    None => nodes.retain(|other| *other != node),
                }
            }
            round = loss.next_round(self.world.now);
            if round.iter().all(|(_, node)| !nodes.contains(node)) {
                return Ok(());
            }
            self.run_hosts(self.world.now + PAUSE, None)?;
        }
    }

    /// Returns `None` if the node stays silent or keeps refusing.
    fn read_at(
        &mut self,
        client: ClientId,
        node: NodeId,
        read: &Command,
        tokens: &mut dyn Iterator<Item = Token>,
    ) -> Result<Option<Answer>, Stop> {
        let &Carrier { pack_command, unpack_answer, .. } =
            self.judge().0.carrier().expect("a workload has reported the loss");
        for token in tokens.take(ATTEMPTS) {
            let operation = Operation::Command(pack_command(read.clone()));
            let request = Request { session: SessionId(client.0.into()), sequence: token.0, operation };
            self.perform(client, node, token, request)?;
            if let Some(Ok(Outcome::Answer(answer))) =
                self.run_hosts(self.world.now + ATTEMPT_TIME, Some(token))?
            {
                return Ok(unpack_answer(read, &answer).ok().map(Answer::shortened));
            }
        }
        Ok(None)
    }

    /// Lets the hosts work until the time `end`, or until the reply with the `awaited` token arrives. The run's clients stay idle.
    fn run_hosts(&mut self, end: Time, awaited: Option<Token>) -> Result<Option<ReplyOf<R>>, Stop> {
        while self.world.queue.next_event_at().is_some_and(|at| at <= end) {
            let (now, event) = self.world.queue.pop().expect("it has a next event");
            self.world.set_time(now);
            match event {
                Due::OfWorld(Event::Reply { token, result, .. }) if Some(token) == awaited => {
                    return Ok(Some(result));
                }
                Due::OfNodes(ref event) if matches!(**event, ServerEvent::Request { .. }) => {}
                Due::OfWorld(Event::Timeout { .. } | Event::Backlog { .. }) | Due::OfNodes(_) => {
                    self.world.handle(event)?
                }
                _ => {}
            }
            if STEPS_MAX <= self.world.observers.steps || MAX_PENDING < self.world.queue.pending() {
                return Err(Stop::Cutoff(Cutoff::Steps));
            }
        }
        self.world.set_time(end);
        Ok(None)
    }
}
