//! The `seaworthy-server` executable. The library's `cli` module implements it.

#![forbid(unsafe_code)]

/// A request allocates dozens of small blocks, and other threads free many of them. The allocator of glibc needs a fifth of
/// the leader's time for that.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

pub(crate) fn main() -> std::process::ExitCode {
    seaworthy_server::store_main()
}
