//! The server in the simulator. A failure shows its report, and the command that repeats it.

use MODULE::system;
use seaworthy_sim::prelude::*;

/// Fails until the bug in `src/store.rs` is fixed. Each seed stands for about 100 random scenarios.
#[test]
fn survives_faults() {
    Sweep::random().system(system()).seeds(0..1).assert_holds();
}

// This line tests the failures that `keep` has written:
//     Sweep::file("scenarios/regressions").system(system()).assert_holds();
