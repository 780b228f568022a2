//! A host that runs unchanged x86-64 Linux programs deterministically, and speaks Seaworthy's protocol of servers.
//!
//! The crate is a program of its own, because it needs its own allocator and its own address space. [`program!`] is the
//! whole source of that program. `README.md` has the design and a map of the modules.

#![deny(unsafe_code)]

// Unlike `cfg_select!`, rustfmt follows the modules of this macro.
cfg_if::cfg_if! {
    if #[cfg(all(target_os = "linux", target_arch = "x86_64"))] {
        mod host;
        mod kernel;
        mod calls;
        mod outcome;
        mod scheduler;
        mod process;
        mod signals;
        mod memory;
        mod futex;
        mod clock;
        mod timers;
        mod machine;
        mod random;
        mod instructions;
        mod hardware_random;
        mod spin;
        mod stack;
        mod code;
        mod io;
        mod driver;
        mod protocol;
        mod output;
        mod trace;
        #[allow(unsafe_code)]
        mod real;

        #[doc(hidden)]
        pub use {host::main, real::heap::SharedHeap};
    } else {
        #[doc(hidden)]
        pub use std::alloc::System as SharedHeap;

        #[doc(hidden)]
        pub fn main() -> std::process::ExitCode {
            let (system, processor) = (std::env::consts::OS, std::env::consts::ARCH);
            eprintln!("error: a system file needs Linux on x86-64, and this is {system} on {processor}");
            std::process::ExitCode::from(2)
        }
    }
}

/// Defines `main` and the global allocator of the host's program. That program must start no thread.
#[macro_export]
macro_rules! program {
    () => {
        #[global_allocator]
        static HEAP: $crate::SharedHeap = $crate::SharedHeap;

        fn main() -> ::std::process::ExitCode {
            $crate::main()
        }
    };
}
