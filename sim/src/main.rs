//! `seaworthy`: the command line for the built-in system.

#![forbid(unsafe_code)]

/// Interleaved runs free small blocks long after their last use. The allocator of glibc then reads their neighbours too, which
/// are not in the cache.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    seaworthy_sim::run::Simulator::default().main()
}
