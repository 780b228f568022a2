//! The `seaworthy` executable, which provides the command line for the built-in system, and also acts as the Linux
//! host.

#![forbid(unsafe_code)]

use mimalloc::MiMalloc;
use seaworthy_sim::internal::process::{HOST_ARGUMENT, use_this_program_as_host};

/// Interleaved runs free small blocks long after their last use. The allocator of glibc then reads their neighbours too, which
/// are not in the cache.
#[global_allocator]
static ALLOCATOR: seaworthy_linux::Heap<MiMalloc> = seaworthy_linux::heap(MiMalloc);

fn main() -> std::process::ExitCode {
    if std::env::args_os().nth(1).is_some_and(|argument| argument == HOST_ARGUMENT) {
        return seaworthy_linux::main();
    }
    use_this_program_as_host();
    #[cfg(all(target_os = "linux", target_arch = "x86_64"))]
    seaworthy_sim::internal::process::HostTraps {
        set: seaworthy_linux::set_traps,
        clock: seaworthy_linux::monotonic_time,
    }
    .install();
    seaworthy_sim::run::Simulator::default().main()
}
