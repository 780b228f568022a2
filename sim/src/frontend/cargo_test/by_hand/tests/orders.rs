//! Lets random input choose the order of events.

use crate::by_hand::{NextEvent, Sim};
use crate::prelude::*;
use proptest::prelude::*;
use proptest::sample::Index;
use seaworthy_engine::base::randomness::{Randomness, Stream};

fn system() -> System<Raft> {
    System::new()
}

// The manual shows this test.
proptest! {
    #[test]
    fn any_order_is_safe(choices in prop::collection::vec(any::<Index>(), 0..200)) {
        system().by_hand(3).seeds(0..1).assert_holds(|sim| {
            sim.hold(Messages::all());
            for choice in &choices {
                sim.choose(*choice.get(&sim.events()));
            }
        });
    }
}

/// Every kind of call, at random. A run that its scenario didn't repeat would fail too.
fn random_calls(sim: &mut Sim<'_, Raft>, seed: u64) {
    let mut random = Randomness::seeded(seed);
    let mut below = |bound: usize| random.below(Stream::Timeline, bound as u64) as usize;
    for _ in 0..300 {
        let events = sim.events();
        let node = 1 + below(3) as u64;
        match (events[below(events.len())], below(40)) {
            (NextEvent::Message(message), 0) => sim.drop(message),
            (NextEvent::Message(message), 1) => sim.deliver_copy(message),
            (_, 2) => sim.hold(Messages::all().to(node)),
            (_, 3) => sim.release(Messages::all().from(node)),
            (_, 4) => sim.hold_syncs(node),
            (_, 5) => sim.crash(node),
            (_, 6..=8) => sim.restart(node),
            (_, 9) => _ = sim.send(node, "APPEND a x"),
            (_, 10) => _ = sim.send(node, "GET a"),
            (_, 11) => sim.act(&format!(r#"{{"pause": {node}, "for": "2ms"}}"#)),
            (_, 12) => sim.act(&format!(r#"{{"clog": {node}}}"#)),
            (_, 13..=16) => sim.act(r#""unclog""#),
            (NextEvent::Timer(_), 20..) => {}
            (event, _) => sim.choose(event),
        }
    }
}

#[test]
fn random_calls_raise_no_false_alarm() {
    for seed in 0..40 {
        let test = system().by_hand(3).configure(|scenario| scenario.network.fifo = seed % 2 == 0);
        test.seeds(seed..seed + 1).assert_holds(|sim| random_calls(sim, seed));
    }
}

#[test]
fn random_calls_find_an_injected_bug() {
    let out = tempfile::tempdir().unwrap();
    let check = |seed| {
        system().by_hand(3).seeds(0..1).inject("votes_twice").check(|sim| random_calls(sim, seed), out.path())
    };
    let message = (0..40).find_map(|seed| check(seed).err()).expect("a run fails");
    assert!(message.starts_with("VIOLATION vote_once"), "{message}");
}
