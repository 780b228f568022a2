//! The command line for the optimized log. The argument `bugs` searches for its five deliberate mistakes.

fn main() -> std::process::ExitCode {
    seaworthy_sim::main::<seaworthy_examples::optimized_log::OptimizedLog>()
}
