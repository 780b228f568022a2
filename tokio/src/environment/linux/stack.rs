//! Runs host code on a separate stack, so that the thread can abandon that code partway through.
//!
//! A panic can't do that, because it can't unwind through C code or a signal handler. An abandoned stack still has live
//! frames, so it is leaked and never reused, like the stack of a thread that waits forever.

use corosensei::stack::DefaultStack;
use corosensei::{Coroutine, CoroutineResult, Yielder};
use std::cell::Cell;
use std::sync::LazyLock;
use std::{mem, ptr};

const DEFAULT_SIZE: usize = 8 << 20;

/// The size of a host's stack in bytes. It is the same as for the thread of a run.
static SIZE: LazyLock<usize> = LazyLock::new(|| {
    std::env::var("RUST_MIN_STACK").ok().and_then(|text| text.parse().ok()).unwrap_or(DEFAULT_SIZE)
});

thread_local! {
    /// The stack of the last call that returned normally, kept for reuse.
    static SPARE: Cell<Option<DefaultStack>> = const { Cell::new(None) };
    /// The handle that switches back to the thread's own stack. It is null outside of [`run`].
    static YIELDER: Cell<*const Yielder<(), ()>> = const { Cell::new(ptr::null()) };
}

/// Calls `work` on a separate stack. Returns `None` if it called [`abandon`].
pub(super) fn run<T>(work: impl FnOnce() -> T) -> Option<T> {
    let mut work = Some(work);
    let mut result = None;
    run_without_types(&mut || result = work.take().map(|work| work()));
    result
}

/// The part of [`run`] that isn't generic.
fn run_without_types(work: &mut dyn FnMut()) {
    struct Leave;
    impl Drop for Leave {
        fn drop(&mut self) {
            YIELDER.set(ptr::null());
        }
    }
    let stack = SPARE.take().unwrap_or_else(|| DefaultStack::new(*SIZE).expect("there is room for a stack"));
    let body = |yielder: &Yielder<(), ()>, ()| {
        YIELDER.set(yielder);
        work();
    };
    let _leave = Leave;
    // SAFETY: The coroutine ends in this function, or else never runs again. Only its own frames know of `work`.
    let mut coroutine = unsafe { Coroutine::with_stack_unchecked(stack, body) };
    match coroutine.resume(()) {
        CoroutineResult::Return(()) => SPARE.set(Some(coroutine.into_stack())),
        CoroutineResult::Yield(()) => mem::forget(coroutine),
    }
}

/// Makes the enclosing call of [`run`] return at once. Does nothing if there is none.
pub(crate) fn abandon() {
    // SAFETY: The pointer is set only while this thread is on the stack of that yielder.
    if let Some(yielder) = unsafe { YIELDER.get().as_ref() } {
        yielder.suspend(());
    }
}
