//! The protocol in the simulator. A failure shows its report, and the command that repeats it.

use MODULE::system;
use seaworthy_sim::prelude::*;

#[test]
fn survives_faults() {
    Sweep::swarm().system(system()).seeds(0..100).assert_holds();
}

// This line tests the failures that `keep` has written:
//     Sweep::file("scenarios/regressions").system(system()).assert_holds();
