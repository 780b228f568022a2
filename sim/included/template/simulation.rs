//! Runs the protocol in the simulator. A failing test prints a report and the command to replay the run.

use MODULE::system;
use seaworthy_sim::prelude::*;

/// Fails until the bug in `src/lib.rs` is fixed. Each seed runs about 100 random scenarios.
#[test]
fn survives_faults() {
    Sweep::random().system(system()).seeds(0..10).assert_holds();
}

// Add these lines to a test to rerun the failures saved by `keep` and the fuzzer's corpus:
//     Sweep::file("scenarios/regressions").system(system()).assert_holds();
//     Sweep::corpus("fuzz/corpus/message_orders").system(system()).assert_holds();
