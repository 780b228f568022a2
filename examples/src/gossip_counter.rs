//! A counter that converges by gossip, as a system under test. It contains a bug, which the `sweep` command finds.
//!
//! Each node counts its own clients' increments, and sends the others every count it knows. The value is their sum.

use arbitrary::Arbitrary;
use seaworthy_sim::prelude::*;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, time::Duration};

/// The number of increments at each node.
type Counts = BTreeMap<u64, u64>;

/// What a client asks of any node.
#[derive(Clone, Debug, Serialize, Deserialize, Arbitrary)]
pub enum Command {
    Increment,
    Read,
}

/// The answer identifies the increment, so that the simulator can track it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Answer {
    Counted { by: u64, count: u64 },
    Sum(u64),
}

impl ClientCommand for Command {
    type Answer = Answer;

    fn is_read(&self) -> bool {
        matches!(self, Self::Read)
    }
}

/// One node.
pub struct Counter {
    id: u64,
    peers: Vec<NodeId>,
    counts: Counts,
    /// Answers that are waiting for a disk sync.
    waiting: Vec<(WriteSeq, Token, Answer)>,
    interval: Duration,
    deadline: Instant,
}

impl Counter {
    fn sum(&self) -> u64 {
        self.counts.values().sum()
    }

    fn has(&self, _: &Command, answer: &Answer) -> bool {
        matches!(answer, Answer::Counted { by, count } if self.counts.get(by) >= Some(count))
    }

    fn increment(&mut self, token: Token, effects: &mut Effects<Self>) {
        let count = self.counts.get(&self.id).unwrap_or(&0) + 1;
        self.counts.insert(self.id, count);
        let write = effects.write((self.id, count));
        self.waiting.push((write, token, Answer::Counted { by: self.id, count }));
        // The bug: the write is not durable yet. To fix it, remove the next line.
        self.answer_up_to(write, effects);
    }

    fn answer_up_to(&mut self, durable: WriteSeq, effects: &mut Effects<Self>) {
        for (_, token, answer) in self.waiting.extract_if(.., |waiting| waiting.0 <= durable) {
            effects.reply(token, Ok(Outcome::Answer(answer)));
        }
    }
}

impl Replica for Counter {
    const SYSTEM: &'static str = "gossip-counter";
    const DEBUG_FORMS: DebugForms<Self> = DebugForms::ALL;

    type Application = WithoutModel<Command>;
    type Message = Counts;
    type Write = (u64, u64);
    type DurableState = Counts;

    /// The sums must converge, and every node must receive every acknowledged increment.
    fn guarantees() -> Guarantees<Self> {
        Guarantees::<Self>::convergence(Self::sum, Self::has).unique_ids(|_, answer| Some(answer.clone()))
    }

    fn boot(boot: &Boot<'_>, now: Instant, counts: &Counts, _: &mut Effects<Self>) -> Self {
        let id = boot.config.id;
        let interval = boot.config.election_timeout_min;
        let peers = boot.founders.nodes().filter(|node| *node != id).collect();
        Self { id: id.get(), peers, counts: counts.clone(), waiting: Vec::new(), interval, deadline: now }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { token, request, .. } => match request.operation {
                Operation::Command(Command::Increment) => self.increment(token, effects),
                _ => effects.reply(token, Ok(Outcome::Answer(Answer::Sum(self.sum())))),
            },
            Input::Persisted { seq } => self.answer_up_to(seq, effects),
            Input::Message(counts) => {
                for (node, count) in counts {
                    let known = self.counts.entry(node).or_default();
                    *known = count.max(*known);
                }
            }
            Input::Timeout => {
                self.deadline = now + self.interval;
                self.peers.iter().for_each(|peer| effects.send(*peer, self.counts.clone()));
            }
            _ => {}
        }
    }

    fn deadline(&self) -> Instant {
        self.deadline
    }

    fn persist(counts: &mut Counts, (node, count): (u64, u64)) {
        counts.insert(node, count);
    }
}

/// The protocol and the properties it must satisfy. The command line, the tests and the fuzzer all use this.
pub fn system() -> System<Counter> {
    System::new()
}

/// A type-erased `system()`, so that the simulation is compiled once instead of once per program and test.
pub fn simulator() -> seaworthy_sim::run::Simulator {
    system().simulator()
}
