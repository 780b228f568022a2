//! A standalone executable that runs the host.

use std::alloc::System;

#[global_allocator]
static HEAP: seaworthy_linux::Heap<System> = seaworthy_linux::heap(System);

fn main() -> std::process::ExitCode {
    seaworthy_linux::main()
}
