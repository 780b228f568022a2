//! Draws small scenarios around one transition of a cluster: a node that has fallen behind returns, or a rival replaces
//! the leader.
//!
//! Most of the protocol runs only in the few round trips of such a transition. Other random scenarios draw the times of
//! their faults independently, so that a second fault rarely happens in those round trips. Here all faults do.

mod catch_up;

use crate::scenario::Scenario;
use crate::search::generators::language::claim::describe;
use crate::search::generators::language::draw::Draw;

/// The number of these scenarios that a sweep or a search runs for each scenario of the swarm. More would find bugs in
/// transitions even sooner, but all others later.
pub const PER_SWARM_SEED: u64 = 6;

/// The scenario of `seed`, valid and named `transitions-<seed>`.
pub fn generate(seed: u64) -> Scenario {
    let mut generator = Draw::seeded(seed);
    // With a first draw like that of `message-orders`, some seeds would have the same scenario in both kinds.
    generator.below(2);
    let name = format!("transitions-{seed}");
    let mut scenario =
        if generator.one_in(2) { generator.catch_up(&name) } else { generator.contested_leadership(&name) };
    scenario.claim = format!("All properties hold with {}.", describe(&scenario));
    scenario
}
