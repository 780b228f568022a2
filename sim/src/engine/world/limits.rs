//! Ends a run that exceeds a limit, and says which events there are so many of.

use super::{Stop, World};
use crate::base::shared_sort::SharedSort;
use crate::base::short_text::grouped;
use crate::engine::agenda::AnyEvent;
use crate::engine::event::Event;
use crate::engine::report::Cutoff;
use crate::engine::trace::{Record, kind_text};
use crate::interface::replica::Replica;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The number of steps before the limit whose records are kept.
pub(super) const LAST_STEPS: u64 = 1_000;

/// The most events that are counted, and the most kinds that are named.
const SAMPLE: usize = 1_000;
const KINDS_MAX: usize = 3;

impl<R: Replica> World<'_, R> {
    #[cold]
    pub(super) fn near_limit_of_steps(&mut self) -> Result<(), Stop> {
        self.observers.trace.records.get_or_insert_default();
        if self.options.max_steps <= self.observers.steps { Err(Stop::Cutoff(Cutoff::Steps)) } else { Ok(()) }
    }

    /// The most frequent of the last inputs if the steps have run out, and else of the messages in flight.
    #[cold]
    pub(super) fn frequent_events(&self, cutoff: Cutoff) -> Option<String> {
        if cutoff == Cutoff::Linearizability {
            return None;
        }
        if self.options.max_steps <= self.observers.steps {
            let last = self.observers.trace.records.as_ref()?.iter().rev().take(SAMPLE);
            return Some(format!(
                "the last inputs are {}",
                shares(&mut last.filter_map(|(_, record)| input(record)))?
            ));
        }
        let messages = || {
            self.queue.events().filter_map(|event| match event {
                AnyEvent::Common(Event::Deliver { from, to, message }) => Some((*from, *to, message)),
                _ => None,
            })
        };
        let count = messages().count();
        let sample = messages().step_by(count / SAMPLE + 1);
        let mut kinds =
            sample.map(|(from, to, message)| kind_text(R::describe_message(from, to, message).kind, message));
        Some(format!("the {} messages in flight are {}", grouped(count as u64), shares(&mut kinds)?))
    }
}

fn input(record: &Record) -> Option<String> {
    Some(match record {
        Record::Delivered { message } => message.kind.to_string(),
        Record::Timeout { node } => format!("timeouts of {node}"),
        Record::Synced { node, .. } => format!("syncs of {node}"),
        Record::RequestDelivered { .. } => "requests of clients".to_owned(),
        _ => return None,
    })
}

/// `75 % Ping, 25 % Pong`; `None` without any event.
fn shares(events: &mut dyn Iterator<Item = String>) -> Option<String> {
    let mut counts: BTreeMap<String, u64> = BTreeMap::new();
    for event in events {
        *counts.entry(event).or_default() += 1;
    }
    let all: u64 = counts.values().sum();
    let mut counts = Vec::from_iter(counts);
    counts.sort_shared_by_key(|(_, count)| Reverse(*count));
    let share = |(kind, count): &(String, u64)| format!("{} % {kind}", (100 * count + all / 2) / all);
    (0 < all).then(|| Vec::from_iter(counts.iter().take(KINDS_MAX).map(share)).join(", "))
}

#[cfg(test)]
mod tests {
    use crate::base::randomness::Randomness;
    use crate::engine::report::headline;
    use crate::engine::world::Options;
    use crate::prelude::*;

    #[derive(Clone, Debug)]
    struct Ping;

    #[derive(Clone, Debug)]
    struct Gossip(Ping);

    /// Answers each message with a hundred.
    struct Echo;

    impl Replica for Echo {
        const SYSTEM: &'static str = "echo";
        const CAPABILITIES: Capabilities = Capabilities::BASIC;

        type Application = Store;
        type Message = Gossip;
        type Write = ();
        type DurableState = ();

        fn boot(_: &Boot<'_>, _: Instant, (): &(), effects: &mut Effects<Self>) -> Self {
            effects.send(NodeId::new(1), Gossip(Ping));
            Self
        }

        fn step(&mut self, _: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
            if let Input::Message(message) = input {
                (0..100).for_each(|_| effects.send(NodeId::new(2), message.clone()));
            }
        }

        fn deadline(&self) -> Instant {
            Instant::NEVER
        }

        fn persist((): &mut (), (): ()) {}
    }

    #[test]
    fn a_run_that_exceeds_a_limit_names_the_messages_that_multiply() {
        let simulator = System::<Echo>::new().simulator();
        let (scenario, _) =
            simulator.system().parse_scenario("a.json", r#"{"name": "a", "claim": "It ends."}"#).unwrap();
        let (_, text) = headline(&simulator.simulate(&scenario, 0));
        assert!(text.ends_with("messages in flight are 100 % Gossip(Ping)"), "{text}");
        let options = Options { max_steps: 20, record: true, ..Options::default() };
        let (report, recording) = simulator.simulate_with(&scenario, Randomness::seeded(0), 0, options);
        assert!(headline(&report).1.ends_with("too many steps; the last inputs are 100 % Gossip"));
        assert!(recording.trace.iter().any(|line| line.text == "n1 → n2 Gossip(Ping)"));
    }
}
