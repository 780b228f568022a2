//! The fuzz targets: functions that take arbitrary bytes and panic if a property does not hold. There is one file per
//! target. `cargo test` runs them on the committed corpora, and `seaworthy replay --fuzz-input` on a single input.

mod schedule;
mod state_coverage;
mod parse_scenario;
mod parse_history;
mod recorded_history;
mod kv_command;
mod node_under_test;
mod arbitrary_event;
mod node_inputs;
mod restart_equivalence;

pub use kv_command::kv_command;
pub use node_inputs::node_inputs;
pub use parse_history::parse_history;
pub use parse_scenario::parse_scenario;
pub use recorded_history::recorded_history;
pub use restart_equivalence::restart_equivalence;
pub(crate) use schedule::read as read_schedule;
pub use schedule::{long_schedule, schedule};

/// A fuzz target.
#[derive(Clone, Copy, Debug)]
pub struct FuzzTarget {
    /// Name of the target, of its binary and of the folders of its inputs.
    pub name: &'static str,
    /// Runs one input.
    ///
    /// # Panics
    /// If the property of the target does not hold.
    pub run: fn(&[u8]),
}

/// All targets.
pub const TARGETS: [FuzzTarget; 8] = [
    FuzzTarget { name: "schedule", run: |bytes| drop(schedule(bytes, &mut |_| {})) },
    FuzzTarget { name: "long_schedule", run: |bytes| drop(long_schedule(bytes, &mut |_| {})) },
    FuzzTarget { name: "parse_scenario", run: parse_scenario },
    FuzzTarget { name: "parse_history", run: parse_history },
    FuzzTarget { name: "recorded_history", run: recorded_history },
    FuzzTarget { name: "kv_command", run: kv_command },
    FuzzTarget { name: "node_inputs", run: node_inputs },
    FuzzTarget { name: "restart_equivalence", run: restart_equivalence },
];

#[cfg(test)]
mod tests {
    use seaworthy_core::injected_bug::{Bug, InjectedBugs};
    use seaworthy_engine::base::randomness::{Randomness, Stream};
    use std::panic::catch_unwind;

    /// A random input.
    fn bytes(seed: u64) -> Vec<u8> {
        let mut random = Randomness::seeded(seed);
        let length = random.below(Stream::Swarm, 1_000);
        (0..length).map(|_| random.below(Stream::Swarm, 256) as u8).collect()
    }

    /// Asserts that for each of the bugs, at least one of 5,000 random inputs fails.
    pub(super) fn assert_finds(bugs: &[Bug], target: fn(&[u8], InjectedBugs)) {
        for bug in bugs {
            let fails = |seed| catch_unwind(|| target(&bytes(seed), InjectedBugs::new([*bug]))).is_err();
            assert!((0..5_000).any(fails), "no input finds {bug:?}");
        }
    }
}
