//! The protocol in the simulator.

use MODULE::system;
use seaworthy_sim::prelude::*;

/// Once the bug is fixed, this ends in `.assert_holds()`.
#[test]
fn replicas_apply_different_requests() {
    Sweep::swarm().system(system()).seeds(0..200).assert_violates(Property::StateMachineSafety);
}

// These lines test the failures that `keep` has written, and the inputs that the fuzzer has kept:
//     Sweep::file("scenarios/regressions").system(system()).assert_holds();
//     Sweep::corpus("fuzz/corpus/message_orders").system(system()).assert_holds();
