//! Notices the panics of hosts. tokio catches that of a task, so only a panic hook learns of it.
//!
//! The process has one hook for all runs, and any server may set it. Rust cannot forbid that, so there are three defenses:
//! - A hook that replaces ours drops it, and that [restores](restore_hook) ours at once.
//! - A hook that has taken ours and calls it does not get control back, so it cannot exit or abort.
//! - A panic that has passed our hook in any other way is [noticed when it unwinds](notice_unwinding).

use super::{Ending, Environment, backtrace, describe, in_host, outside_of_host, place};
use std::panic::{self, Location, PanicHookInfo};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, Weak};
use std::thread;

type Hook = Box<dyn Fn(&PanicHookInfo<'_>) + Send + Sync>;

type Hooks = Mutex<Vec<Arc<Hook>>>;

/// How tokio's panics begin if code blocks where it must not.
const BLOCKS_IN_RUNTIME: [&str; 3] = [
    "Cannot block the current thread",
    "Cannot start a runtime from within",
    "Cannot drop a runtime in a context",
];

/// The panic of tokio's own `block_in_place`, which a library may call.
const NEEDS_THREADS: &str = "can call blocking only when running on the multi-threaded runtime";

/// The hook from before the first host. It hears of all panics.
static FIRST: OnceLock<Hook> = OnceLock::new();

/// Those of all hosts that are running.
static KEPT: Mutex<Vec<Weak<Hooks>>> = Mutex::new(Vec::new());

/// The hooks that were removed during the life of a host. One of them may be its own, and a server would notice if that
/// were dropped, for example by a channel that closes.
pub(super) struct KeptHooks(#[expect(dead_code, reason = "it only owns them")] Arc<Hooks>);

/// Our hook owns one.
struct RestoreOnDrop;

impl KeptHooks {
    pub(super) fn new() -> Self {
        let (hooks, mut all) = (Arc::default(), lock(&KEPT));
        all.retain(|hooks| 0 < hooks.strong_count());
        all.push(Arc::downgrade(&hooks));
        Self(hooks)
    }
}

impl Drop for RestoreOnDrop {
    fn drop(&mut self) {
        restore_hook();
    }
}

/// Makes our hook the one of the process.
pub(crate) fn restore_hook() {
    static ADDRESS_OF_OURS: AtomicUsize = AtomicUsize::new(0);
    let address = |hook: &Hook| (&raw const **hook).addr();
    if thread::panicking() {
        return;
    }
    FIRST.get_or_init(panic::take_hook);
    outside_of_host(|| {
        let found = panic::take_hook();
        if address(&found) == ADDRESS_OF_OURS.load(Relaxed) {
            return panic::set_hook(found);
        }
        // With the box, the closure has a size, and so an address of its own.
        let restore = Box::new(RestoreOnDrop);
        let ours: Hook = Box::new(move |info| on_panic(info, &restore));
        ADDRESS_OF_OURS.store(address(&ours), Relaxed);
        panic::set_hook(ours);
        let (found, hosts) = (Arc::new(found), lock(&KEPT).clone());
        hosts.iter().filter_map(Weak::upgrade).for_each(|hooks| lock(&hooks).push(Arc::clone(&found)));
    });
}

/// Calls a function that real tokio would give a thread of its own.
pub(crate) fn may_block<T>(call: &'static Location<'static>, function: impl FnOnce() -> T) -> T {
    struct Restore(Option<&'static Location<'static>>);
    impl Drop for Restore {
        fn drop(&mut self) {
            in_host(|host| host.blocking_call.set(self.0));
        }
    }
    let _restore = in_host(|host| Restore(host.blocking_call.replace(Some(call))));
    function()
}

/// Panics for a mistake in the glue. A plain panic in this crate would be an internal error.
pub(crate) fn panic_of_server(message: String) -> ! {
    in_host(|host| _ = host.ending.borrow_mut().get_or_insert(Ending::Panic(message.clone())));
    panic!("{message}")
}

/// Called whenever a stack of the host begins to unwind, which is after the hook.
pub(super) fn notice_unwinding(host: &Environment) {
    if host.ending.borrow().is_some() {
        return;
    }
    // `resume_unwind` and the exceptions of C++ are no panics.
    let backtrace = backtrace();
    if backtrace.contains("panic_with_hook") {
        let text = describe("it panicked", host.place(&backtrace), "another panic hook has the message");
        host.ending.replace(Some(Ending::Panic(text)));
    }
}

fn on_panic(info: &PanicHookInfo<'_>, _: &RestoreOnDrop) {
    let message = info.payload_as_str().unwrap_or("a panic without a message");
    let has_other_hook = in_host(|host| {
        let backtrace = backtrace();
        if host.ending.borrow().is_none() {
            let location = info.location().map(ToString::to_string).unwrap_or_default();
            host.ending.replace(Some(classify(host, message, &location, &backtrace)));
        }
        place::has_other_hook(&backtrace)
    });
    outside_of_host(|| FIRST.wait()(info));
    if has_other_hook == Some(true) {
        panic::resume_unwind(Box::new(message.to_owned()));
    }
}

fn classify(host: &Environment, message: &str, location: &str, backtrace: &str) -> Ending {
    let text = format!("it panicked at {}: {message}", place::without_registry(location));
    let blocks = BLOCKS_IN_RUNTIME.iter().any(|start| message.starts_with(start));
    if blocks && host.blocking_call.get().is_some() || message.starts_with(NEEDS_THREADS) {
        let advice =
            "`spawn_blocking` and `block_in_place` have no thread of their own, so use a task and `await`";
        Ending::Refusal(describe("a wait that blocks the thread", host.place(backtrace), advice))
    } else if place::is_ours(location) || place::is_std(location) && host.machine.is_in_kernel() {
        Ending::InternalError(format!("{text}\n{backtrace}"))
    } else {
        Ending::Panic(text)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
