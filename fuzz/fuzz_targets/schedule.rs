#![no_main]

#[path = "../libfuzzer_counters.rs"]
mod libfuzzer_counters;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    seaworthy_sim::internal::built_in_targets::schedule(bytes, &mut libfuzzer_counters::reached);
});
