//! Stubs that replace the module `linux` on platforms where no host can run, so that a crate that depends on this
//! one still compiles. `prepare` always fails, so nothing else here is ever called.

pub(super) fn prepare() -> Result<(), String> {
    Err("this machine; seaworthy-tokio needs Linux with glibc, on x86-64 or arm64".to_owned())
}

pub(super) fn run<T>(_: impl FnOnce() -> T) -> Option<T> {
    unreachable!("no host starts")
}

pub(super) fn abandon() {
    unreachable!("no host starts")
}

pub(super) fn unblock_signals() {
    unreachable!("no host starts")
}

pub(super) unsafe fn redirect(_: *const (), _: *const ()) {
    unreachable!("no host starts")
}

pub(super) mod memory {
    pub(crate) fn copy(_: *const u8, _: usize) -> Option<Vec<u8>> {
        unreachable!("no host starts")
    }

    pub(crate) fn thread_locals() -> Option<(*mut u8, usize)> {
        unreachable!("no host starts")
    }
}
