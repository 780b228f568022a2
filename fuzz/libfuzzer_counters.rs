//! Counters for libFuzzer: how often a run reached each abstract state of the cluster. libFuzzer treats a new state
//! like a new branch in the code.

seaworthy_sim::libfuzzer_counters!(STATE_COUNTERS);

/// Counts an abstract state, given as its hash.
pub fn reached(state: u64) {
    if cfg!(feature = "state_coverage") {
        STATE_COUNTERS.add(state as usize);
    }
}
