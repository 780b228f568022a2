//! omnipaxos 0.2.

use seaworthy_adapters::OmniPaxos;
use seaworthy_sim::Sweep;

#[test]
fn random_scenarios_hold_on_ordered_links() {
    Sweep::<OmniPaxos>::generator("swarm").seeds(0..100).assert_holds();
}

#[test]
fn bundled_scenarios_hold() {
    Sweep::<OmniPaxos>::all_bundled().seeds(0..5).assert_holds();
}

#[test]
fn known_defects_on_ordered_links_are_found() {
    for (file, seeds) in super::scenarios_in("scenarios/omnipaxos") {
        Sweep::<OmniPaxos>::file(&file).seeds(seeds).assert_holds();
    }
}

#[test]
fn known_defects_with_reordered_messages_are_found() {
    Sweep::<OmniPaxos<false>>::file("scenarios/omnipaxos-on-any-links").assert_holds();
}
