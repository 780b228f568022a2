//! Detects panics in hosts. tokio catches the panics of tasks, so only a panic hook can see them.
//!
//! All runs share the process's one hook, and any server or library may replace it, even with one that exits. Setting
//! ours again afterwards would race with panics in other runs. So `set_hook` and `take_hook` are [redirected](redirect),
//! and our hook stays in place. A hook that a host sets is stored but never called. A hook that the rest of the program
//! sets works as usual.

use super::linux::redirect;
use super::{Ending, Environment, backtrace, describe, in_host, outside_of_host, place};
use std::panic::{self, Location, PanicHookInfo};
use std::sync::{Once, OnceLock, PoisonError, RwLock};

pub(super) type Hook = Box<dyn Fn(&PanicHookInfo<'_>) + Send + Sync>;

/// The starts of the messages with which tokio panics when code blocks inside a runtime.
const BLOCKS_IN_RUNTIME: [&str; 3] = [
    "Cannot block the current thread",
    "Cannot start a runtime from within",
    "Cannot drop a runtime in a context",
];

/// The message with which tokio's own `block_in_place` panics. A library may still call that function.
const NEEDS_THREADS: &str = "can call blocking only when running on the multi-threaded runtime";

/// The hook that the program has set outside of hosts, which is called for every panic. `None` means [`DEFAULT_HOOK`].
static PROGRAM_HOOK: RwLock<Option<Hook>> = RwLock::new(None);

static DEFAULT_HOOK: OnceLock<Hook> = OnceLock::new();

/// Installs our hook for the rest of the process's life.
pub(super) fn install_hook() {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(|| {
        // The first call takes the program's hook and leaves the default in its place, which the second call then takes.
        set_hook(panic::take_hook());
        DEFAULT_HOOK.get_or_init(panic::take_hook);
        panic::set_hook(Box::new(on_panic));
        let [std_setter, our_setter]: [fn(Hook); 2] = [panic::set_hook, set_hook];
        let [std_taker, our_taker]: [fn() -> Hook; 2] = [panic::take_hook, take_hook];
        // SAFETY: Each pair has one signature, and the originals take a lock, so they are long enough. No host runs yet,
        // and the simulator has set its hook before this run.
        unsafe {
            redirect(std_setter as *const (), our_setter as *const ());
            redirect(std_taker as *const (), our_taker as *const ());
        }
    });
}

fn set_hook(hook: Hook) {
    replace_hook(Some(hook));
}

fn take_hook() -> Hook {
    replace_hook(None).unwrap_or_else(|| Box::new(|info| DEFAULT_HOOK.wait()(info)))
}

/// Swaps the hook of the running host, or of the program if no host is running. Returns the previous one.
fn replace_hook(mut hook: Option<Hook>) -> Option<Hook> {
    let is_in_host = in_host(|host| hook = host.hook.replace(hook.take())).is_some();
    if !is_in_host {
        std::mem::swap(&mut hook, &mut PROGRAM_HOOK.write().unwrap_or_else(PoisonError::into_inner));
    }
    hook
}

/// Calls a function that real tokio would run on another thread, and remembers the call site for error messages.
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

/// Panics in a way that is blamed on the user's code. A plain panic in this crate would count as an internal error.
pub(crate) fn panic_of_server(message: String) -> ! {
    in_host(|host| _ = host.ending.borrow_mut().get_or_insert(Ending::Panic(message.clone())));
    panic!("{message}")
}

impl Environment {
    /// Called whenever a stack of the host begins to unwind, which is after the hook.
    ///
    /// A server can still replace our hook if the machine forbids the redirection, or if link-time optimization has inlined
    /// `set_hook`. Its panics are then noticed here.
    pub(super) fn notice_unwinding(&self) {
        if self.ending.borrow().is_some() {
            return;
        }
        // `resume_unwind` and C++ exceptions also unwind, but they aren't panics.
        let backtrace = backtrace();
        if backtrace.contains("panic_with_hook") {
            let text = describe("it panicked", self.place(&backtrace), "another panic hook has the message");
            self.ending.replace(Some(Ending::Panic(text)));
        }
    }
}

fn on_panic(info: &PanicHookInfo<'_>) {
    in_host(|host| {
        if host.ending.borrow().is_none() {
            host.ending.replace(Some(classify(host, info)));
        }
    });
    let hook = PROGRAM_HOOK.read().unwrap_or_else(PoisonError::into_inner);
    outside_of_host(|| hook.as_ref().unwrap_or(DEFAULT_HOOK.wait())(info));
}

/// Decides whether a panic is the server's fault, a limitation of the simulation, or a bug in this crate.
fn classify(host: &Environment, info: &PanicHookInfo<'_>) -> Ending {
    let message = info.payload_as_str().unwrap_or("a panic without a message");
    let location = &info.location().map(ToString::to_string).unwrap_or_default();
    let text = format!("it panicked at {}: {message}", place::without_registry(location));
    let blocks = BLOCKS_IN_RUNTIME.iter().any(|start| message.starts_with(start));
    let needs_thread = (blocks && host.blocking_call.get().is_some()) || message.starts_with(NEEDS_THREADS);
    if needs_thread {
        let advice =
            "`spawn_blocking` and `block_in_place` have no thread of their own, so use a task and `await`";
        Ending::Refusal(describe("a wait that blocks the thread", host.place(&backtrace()), advice))
    } else if place::is_in_this_crate(location) || (place::is_in_std(location) && host.machine.is_in_kernel())
    {
        Ending::InternalError(format!("{text}\n{}", backtrace()))
    } else {
        Ending::Panic(text)
    }
}
