//! A convergent counter, and the checkers of convergence on it.

use arbitrary::Arbitrary;
use seaworthy_sim::prelude::*;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, time::Duration};

#[derive(Clone, Debug, Serialize, Deserialize, Arbitrary)]
enum Command {
    Increment,
    Read,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Answer {
    /// The node that has counted the increment, and its count afterwards.
    Counted(u64, u64),
    Counts(Counts),
}

/// The increments of each node. The counter is their sum.
type Counts = BTreeMap<u64, u64>;

impl ClientCommand for Command {
    type Answer = Answer;

    fn is_read(&self) -> bool {
        matches!(self, Command::Read)
    }
}

fn has(counts: &Counts, update: &Answer) -> bool {
    matches!(update, Answer::Counted(node, count) if counts.get(node) >= Some(count))
}

struct Counter {
    id: NodeId,
    peers: Vec<NodeId>,
    counts: Counts,
    /// Answers that wait for the disk.
    waiting: Vec<(WriteSeq, Token, Answer)>,
    answers_early: bool,
    interval: Duration,
    deadline: Instant,
}

impl Replica for Counter {
    const SYSTEM: &'static str = "counter";
    const MARKS: &'static [&'static str] = &["learned of increments"];
    const FAULT_POINTS: &'static [&'static str] = &["skips a round"];
    const BUGS: &'static [&'static str] = &["answers_early"];
    const DEBUG_FORMS: DebugForms<Self> = DebugForms::ALL;

    type Application = WithoutModel<Command>;
    type Message = Counts;
    type Write = Counts;
    type DurableState = Counts;

    fn guarantees() -> Guarantees<Self> {
        Guarantees::<Self>::convergence(
            |node| node.counts.values().sum::<u64>(),
            |node, _command, answer| has(&node.counts, answer),
        )
        .unique_ids(|_command, answer| Some(answer.clone()))
    }

    fn boot(boot: &Boot<'_>, now: Instant, counts: &Counts, _: &mut Effects<Self>) -> Self {
        Self {
            id: boot.config.id,
            peers: boot.founders.nodes().filter(|node| *node != boot.config.id).collect(),
            counts: counts.clone(),
            waiting: Vec::new(),
            answers_early: boot.has_bug("answers_early"),
            interval: boot.config.election_timeout_min,
            deadline: now,
        }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { token, request, .. } => {
                let Operation::Command(Command::Increment) = request.operation else {
                    return effects.reply(token, Ok(Outcome::Answer(Answer::Counts(self.counts.clone()))));
                };
                let count = self.counts.entry(self.id.get()).or_default();
                *count += 1;
                let answer = Answer::Counted(self.id.get(), *count);
                let seq = effects.write(self.counts.clone());
                if self.answers_early {
                    effects.reply(token, Ok(Outcome::Answer(answer)));
                } else {
                    self.waiting.push((seq, token, answer));
                }
            }
            Input::Persisted { seq } => {
                for (_, token, answer) in self.waiting.extract_if(.., |waiting| waiting.0 <= seq) {
                    effects.reply(token, Ok(Outcome::Answer(answer)));
                }
            }
            Input::Message(counts) => {
                for (node, count) in counts {
                    if self.counts.get(&node) < Some(&count) {
                        self.counts.insert(node, count);
                        effects.mark("learned of increments");
                    }
                }
            }
            Input::Timeout => {
                self.deadline = now + self.interval;
                if !effects.fault_point("skips a round") {
                    self.peers.iter().for_each(|peer| effects.send(*peer, self.counts.clone()));
                }
            }
            _ => {}
        }
    }

    fn deadline(&self) -> Instant {
        self.deadline
    }

    fn persist(durable: &mut Counts, counts: Counts) {
        *durable = counts;
    }
}

#[expect(dead_code, reason = "it only has to compile")]
fn main() -> std::process::ExitCode {
    seaworthy_sim::main::<Counter>()
}

#[test]
fn the_counter_converges() {
    Sweep::<Counter>::generator("swarm").seeds(0..10).assert_holds();
}

#[expect(dead_code, reason = "it only has to compile")]
fn with_session_guarantees(guarantees: Guarantees<Counter>) -> Guarantees<Counter> {
    fn reflects((_, read): (&Command, &Answer), (_, update): (&Command, &Answer)) -> Option<bool> {
        Some(matches!(read, Answer::Counts(counts) if has(counts, update)))
    }

    guarantees.read_your_writes(reflects).monotonic_reads(reflects)
}

/// Node 2 answers an increment and crashes before its sync. `then` are further events.
fn loses_an_increment(then: &str) -> Sweep<Counter> {
    let text = format!(
        r#"{{ "name": "a", "claim": "b", "injected": "answers_early", "disk": {{ "sync": "1s" }}, "timeline": [
            {{ "at": "1s", "do": {{ "invoke": {{ "client": 1, "command": "Increment", "node": 2 }} }} }},
            {{ "at": "1.1s", "do": {{ "crash": 2 }} }}, {{ "at": "1.2s", "do": {{ "restart": 2 }} }} {then} ] }}"#
    );
    Sweep::scenario(System::<Counter>::new().simulator().system().parse("a.json", &text).unwrap().0)
}

#[test]
fn the_report_names_the_lost_update_and_the_crash() {
    let found = loses_an_increment("").assert_violates(Property::NO_LOST_UPDATES);
    let expected = r#"operation 0 (c1: Increment → {"Counted":[2,1]}) was acknowledged, but no node has it; n2 had it when it crashed at 1.1s"#;
    assert!(found.detail.ends_with(expected), "{found}");
    loses_an_increment("").without(Property::NO_LOST_UPDATES).assert_holds();
}

#[test]
fn values_that_were_expected_to_be_equal_are_shown() {
    let text = r#"{ "name": "a", "claim": "b", "duration": "1s", "expect": { "at": "1s", "that": "converged" }, "timeline": [
        { "at": "0s", "do": { "isolate": 2 } },
        { "at": "10ms", "do": { "invoke": { "client": 1, "command": "Increment", "node": 2 } } }] }"#;
    let simulator = System::<Counter>::new().simulator();
    let missed = simulator.run(&simulator.system().parse("a.json", text).unwrap().0, 0).missed.unwrap().text;
    assert!(missed.contains("expected equal values: n1 has the value"), "{missed}");
}

#[test]
fn a_later_update_with_the_same_number_does_not_hide_the_loss() {
    let again = r#", { "at": "2s", "do": { "invoke": { "client": 2, "command": "Increment", "node": 2 } } }"#;
    let found = loses_an_increment(again).assert_violates(Property::NO_LOST_UPDATES);
    assert!(found.detail.starts_with("operation 0 (") && found.detail.contains("the same id"), "{found}");
    loses_an_increment(again).without(Property::NO_LOST_UPDATES).assert_holds();
}

#[test]
fn only_the_promised_properties_are_checked() {
    let simulator = System::<Counter>::new().simulator();
    let properties = [Property::CONVERGENCE, Property::Linearizability, Property::READ_YOUR_WRITES];
    assert_eq!(properties.map(|property| simulator.system().checks(property)), [true, false, false]);
    assert!(!System::<Raft>::new().simulator().system().checks(Property::CONVERGENCE));
}
