//! Runs the code of hosts on a stack of its own, so that the thread can leave that code in the middle.
//!
//! A panic cannot pass through C or a signal handler, and a stack with live frames must not be used again. So such a stack
//! is leaked, like that of a thread which waits forever.

use corosensei::stack::DefaultStack;
use corosensei::{Coroutine, CoroutineResult, Yielder};
use std::cell::Cell;
use std::sync::LazyLock;
use std::{mem, ptr};

/// As for the thread of a run.
static SIZE: LazyLock<usize> = LazyLock::new(|| {
    std::env::var("RUST_MIN_STACK").ok().and_then(|text| text.parse().ok()).unwrap_or(8 << 20)
});

thread_local! {
    static SPARE: Cell<Option<DefaultStack>> = const { Cell::new(None) };
    /// Null outside of [`run`].
    static YIELDER: Cell<*const Yielder<(), ()>> = const { Cell::new(ptr::null()) };
}

/// Calls `work`. `None` if it has called [`abandon`].
pub(super) fn run<T>(work: impl FnOnce() -> T) -> Option<T> {
    let (mut work, mut result) = (Some(work), None);
    run_without_types(&mut || result = work.take().map(|work| work()));
    result
}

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

/// Returns from [`run`]. Outside of it, nothing happens.
pub(crate) fn abandon() {
    // SAFETY: The pointer is set only while this thread is on the stack of that yielder.
    if let Some(yielder) = unsafe { YIELDER.get().as_ref() } {
        yielder.suspend(());
    }
}
