//! The Raft in the simulator. Both tests fail until the bug in `src/raft.rs` is fixed, and print the command that repeats the run.

use MODULE::system;
use seaworthy_sim::prelude::*;

/// Each seed stands for about 100 random scenarios.
#[test]
fn survives_faults() {
    Sweep::random().system(system()).seeds(0..10).assert_holds();
}

/// The command `keep` adds a failure to this folder.
#[test]
fn passes_the_written_scenarios() {
    Sweep::file("scenarios").system(system()).assert_holds();
}

// This line tests the inputs that the fuzzer has kept:
//     Sweep::corpus("fuzz/corpus/message_orders").system(system()).assert_holds();
