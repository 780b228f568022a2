//! A host that runs unmodified x86-64 Linux programs deterministically, and speaks Seaworthy's server protocol.
//!
//! The host needs its own process and its own allocator. To embed it, make `heap` your global allocator, and call
//! `main` before starting any threads. `README.md` describes the design.

#![deny(unsafe_code)]

// Unlike `cfg_select!`, rustfmt follows the modules of this macro.
cfg_if::cfg_if! {
    if #[cfg(all(target_os = "linux", target_arch = "x86_64"))] {
        mod host;
        mod emulator;
        mod driver;
        mod hooks;
        mod simulator;
        mod kernel;
        mod calls;
        mod outcome;
        mod process;
        mod signals;
        mod users;
        mod memory;
        mod time;
        mod machine;
        mod processor;
        mod spin;
        mod stalls;
        mod blocks;
        mod inspection;
        mod code;
        mod io;
        mod trace;
        #[allow(unsafe_code)]
        mod real;

        #[doc(hidden)]
        pub use {host::main, real::heap::{Heap, heap}, real::simulator_traps::{monotonic_time, set_traps}};
    } else {
        #[doc(hidden)]
        pub type Heap<Usual> = Usual;

        #[doc(hidden)]
        pub const fn heap<Usual>(usual: Usual) -> Heap<Usual> {
            usual
        }

        #[doc(hidden)]
        pub fn main() -> std::process::ExitCode {
            use seaworthy_wire::platform::{EXPLAINED_FAILURE, rejection_of_platform};
            eprintln!("error: {}", rejection_of_platform());
            std::process::ExitCode::from(EXPLAINED_FAILURE)
        }
    }
}
