//! The simulator's command line for the starter's server, whose runs `.ci/compare-runs` compares.

#[path = "../starter/lib.rs"]
#[allow(unreachable_pub, clippy::iter_over_hash_type, reason = "it is the crate of a user")]
mod starter;

fn main() -> std::process::ExitCode {
    starter::simulator().main()
}
