//! The limits at which a run ends.

use crate::prelude::*;
use seaworthy_engine::engine::report::headline;
use seaworthy_engine::engine::world::Options;
use seaworthy_search::simulator::RunRequest;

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

const SCENARIO: &str = r#"{"name": "a", "claim": "It ends."}"#;

#[test]
fn messages_that_multiply_are_a_storm() {
    let simulator = System::<Echo>::new().simulator();
    let (scenario, _) = simulator.system().parse("a.json", SCENARIO).unwrap();
    let found = simulator.run(&scenario, 0).violation.expect("a storm is a violation");
    assert_eq!(found.rule(), "liveness.no_storm");
    assert!(found.detail.contains("% of the later ones went from n2 to itself"), "{found}");
}

#[test]
fn a_run_that_exceeds_a_limit_names_the_messages_that_multiply() {
    let simulator = System::<Echo>::new().without_rule("liveness.no_storm").simulator();
    let (scenario, _) = simulator.system().parse("a.json", SCENARIO).unwrap();
    let (_, text) = headline(&simulator.run(&scenario, 0));
    assert!(text.ends_with("messages in flight are 100 % Gossip(Ping)"), "{text}");
    let options = Options { max_steps: 20, record: true, ..Options::default() };
    let (report, recording) = simulator.execute(RunRequest::new(&scenario, 0).with_options(options));
    assert!(headline(&report).1.ends_with("too many steps; the last inputs are 100 % Gossip"));
    assert!(recording.trace.iter().any(|line| line.text == "n1 → n2 Gossip(Ping)"));
}
