//! What an argument can name besides a scenario: files, saved failures, links and inputs of the fuzzer.

pub(super) mod input_files;
pub(super) mod saved_failures;
pub(super) mod saved_shrink_result;
pub(super) mod link;
pub(super) mod fuzz_input;
