//! Runs the server in the simulator. A failing test prints a report and the command to replay the run.

use MODULE::system;
use seaworthy_sim::prelude::*;

/// Fails until the bug in `src/store.rs` is fixed. Each seed runs about 100 random scenarios.
#[test]
fn survives_faults() {
    Sweep::random().system(system()).seeds(0..1).assert_holds();
}

// Add this line to a test to rerun the failures saved by `keep`:
//     Sweep::file("scenarios/regressions").system(system()).assert_holds();
