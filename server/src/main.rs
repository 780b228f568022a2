//! The `seaworthy-server` executable. The library's `cli` module implements it.

#![forbid(unsafe_code)]

/// A request allocates dozens of small blocks, and other threads free many of them. With glibc's allocator, that takes
/// a fifth of the leader's time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

pub(crate) fn main() -> std::process::ExitCode {
    seaworthy_server::store_main()
}
