//! Runs Raft in the simulator. Both tests fail, and print a replay command, until you fix the bug in `src/raft.rs`.

use MODULE::system;
use seaworthy_sim::prelude::*;

/// Each seed runs about 100 random scenarios.
#[test]
fn survives_faults() {
    Sweep::random().system(system()).seeds(0..10).assert_holds();
}

/// The `keep` command saves failures to this folder.
#[test]
fn passes_the_written_scenarios() {
    Sweep::file("scenarios").system(system()).assert_holds();
}

// Add this line to a test to rerun the fuzzer's corpus:
//     Sweep::corpus("fuzz/corpus/message_orders").system(system()).assert_holds();
