#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| seaworthy_sim::internal::built_in_targets::restart_equivalence(
    bytes
));
