#![no_main]

use seaworthy_sim::prelude::*;

libfuzzer_sys::fuzz_target!(|choices: &[u8]| {
    System::<Raft>::new().by_hand(3).seeds(0..1).assert_holds(|sim| {
        sim.elect(1);
        sim.send(1, "SET a 1");
        sim.hold(Messages::all());
        for choice in choices {
            let events = sim.events();
            sim.choose(events[usize::from(*choice) % events.len()]);
        }
    });
});
