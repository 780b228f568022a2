//! The protocol in the simulator. A failure shows its report, and the command that repeats it.

use MODULE::system;
use seaworthy_sim::prelude::*;

/// Fails until the bug in `src/lib.rs` is fixed. Each seed stands for about 100 random scenarios.
#[test]
fn survives_faults() {
    Sweep::random().system(system()).seeds(0..10).assert_holds();
}

// These lines test the failures that `keep` has written, and the inputs that the fuzzer has kept:
//     Sweep::file("scenarios/regressions").system(system()).assert_holds();
//     Sweep::corpus("fuzz/corpus/message_orders").system(system()).assert_holds();
