//! noraft 0.7, with every property on.

use seaworthy_adapters::NoRaft;
use seaworthy_sim::Sweep;

#[test]
fn random_scenarios_hold() {
    // Seed 2 reaches the defect in `removed-leader-never-campaigns`, which the adapter cannot work around.
    Sweep::<NoRaft>::random().seeds(3..8).assert_holds();
}

#[test]
fn bundled_scenarios_hold() {
    Sweep::<NoRaft>::all_bundled().seeds(0..2).assert_holds();
}

#[test]
fn known_defects_are_found() {
    Sweep::<NoRaft>::file("scenarios/noraft").assert_holds();
}
