//! A mistake inside one of our SDKs, which says nothing about the system under test.

/// Ends a run as a panic of the simulator does: with its seed, and without a verdict. A panic during a step would violate
/// `no_panic`, so call it after the last one.
pub fn fail(text: &str) -> ! {
    panic!("internal error in the SDK of Seaworthy, not in your system: {text}")
}
