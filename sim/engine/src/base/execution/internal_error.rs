//! Reports a bug in one of Seaworthy's SDKs, which says nothing about the system under test.

/// Ends the run like a panic in the simulator, which reports the seed but no verdict. Call this after the last step,
/// because a panic during a step would violate `no_panic`.
pub fn fail(text: &str) -> ! {
    panic!("internal error in the SDK of Seaworthy, not in your system: {text}")
}
