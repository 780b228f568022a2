//! Controls what a host's code receives from the C library, from Linux and from the panic hook.
#![allow(unsafe_code, reason = "the C library has no safe interface")]
#![cfg_attr(not(all(target_os = "linux", target_env = "gnu")), allow(dead_code))]

#[cfg_attr(
    not(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64"))),
    path = "elsewhere.rs"
)]
mod linux;
mod panics;
mod place;
pub(crate) mod seed;

pub(crate) use panics::{may_block, panic_of_server};

use std::cell::{Cell, RefCell};
use std::panic::Location;
use std::path::Path;
use std::ptr;
use std::sync::LazyLock;
use std::time::Duration;

/// The environment variable that limits the CPU time of a step, in seconds.
const STEP_LIMIT: &str = "SEAWORTHY_MAX_STEP_SECONDS";
const DEFAULT_STEP_SECONDS: u32 = 10;

static STEP_SECONDS: LazyLock<Result<u32, String>> = LazyLock::new(|| {
    let Some(value) = std::env::var_os(STEP_LIMIT).filter(|value| !value.is_empty()) else {
        return Ok(DEFAULT_STEP_SECONDS);
    };
    let seconds = value.to_str().and_then(|text| text.parse().ok()).filter(|seconds| 0 < *seconds);
    seconds.ok_or_else(|| format!("{STEP_LIMIT}={value:?}; it must be a whole number above 0"))
});

/// How often a step may read the clock or yield its thread, per second of its limit. Unlike CPU time, this count ends a
/// loop soon, and at the same place in each run.
const POLLS_PER_SECOND: u64 = 1_000_000;

/// The limit on polls after a refusal. A step that ends by itself leaks nothing, but a loop may be waiting for what was
/// refused.
const POLLS_AFTER_REFUSAL: u64 = 100_000;

const SPLITMIX_INCREMENT: u64 = 0x9e37_79b9_7f4a_7c15;

thread_local! {
    /// The environment of the running host, or null. This has no destructor, because allocators read the clock while a
    /// thread starts and exits.
    static CURRENT: Cell<*const Environment> = const { Cell::new(ptr::null()) };
    /// Whether a host has drawn random numbers on this thread.
    static HAS_DRAWN: Cell<bool> = const { Cell::new(false) };
    /// See [`abandoned`].
    static ABANDONED: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// A host's clock and random numbers, and the reason why it must end, if there is one.
pub(crate) struct Environment {
    pub(crate) now: Cell<Duration>,
    /// The number of microseconds by which faults have shifted the wall clock, but not the monotonic one.
    pub(crate) wall_offset: Cell<i64>,
    /// The state of the SplitMix64 generator.
    random: Cell<u64>,
    machine: Box<dyn Machine>,
    /// How many more times the current step may read the clock or yield its thread.
    polls_left: Cell<u64>,
    /// The call of `spawn_blocking` or `block_in_place` whose function is running.
    blocking_call: Cell<Option<&'static Location<'static>>>,
    ending: RefCell<Option<Ending>>,
    /// The panic hook that the server has set. We keep it alive because dropping it could be visible to the server,
    /// for example by closing a channel.
    hook: Cell<Option<panics::Hook>>,
}

/// The callbacks through which an environment reaches the rest of its host.
pub(crate) trait Machine {
    /// Called when tokio would go to sleep for `length`. `None` means indefinitely.
    fn sleep(&self, _length: Option<Duration>) {}

    /// Whether the simulated disk has this path.
    fn has_file(&self, _path: &Path) -> bool {
        false
    }

    /// Whether the host's kernel is in the middle of an operation.
    fn is_in_kernel(&self) -> bool {
        false
    }
}

/// Why a host can't continue. Each message includes the location in the code.
pub(crate) enum Ending {
    /// The server has panicked.
    Panic(String),
    /// The server needs what cannot be simulated. What follows, such as an exit or a panic, is not its fault.
    Refusal(String),
    /// This crate has panicked.
    InternalError(String),
}

impl Environment {
    pub(crate) fn new(seed: u64, machine: impl Machine + 'static) -> Self {
        Self {
            now: Cell::default(),
            wall_offset: Cell::new(0),
            random: Cell::new(seed),
            machine: Box::new(machine),
            polls_left: Cell::new(u64::MAX),
            blocking_call: Cell::new(None),
            ending: RefCell::default(),
            hook: Cell::new(None),
        }
    }

    /// Calls `work` with this environment in effect. It has no watchdog, so use it only for code that surely returns.
    pub(crate) fn enter<T>(&self, work: impl FnOnce() -> T) -> T {
        with_current(self, work)
    }

    /// Calls the server's code under the watchdog. Returns `None` if that code was [`abandoned`].
    pub(crate) fn run<T>(&self, work: impl FnOnce() -> T) -> Option<T> {
        self.polls_left.set(u64::from(step_seconds()) * POLLS_PER_SECOND);
        // The outer call restores `CURRENT` if the inner one never returns.
        outside_of_host(|| linux::run(|| self.enter(work)))
    }

    /// Whether the run must end without a verdict.
    pub(crate) fn is_excused(&self) -> bool {
        matches!(*self.ending.borrow(), Some(Ending::Refusal(_) | Ending::InternalError(_)))
    }

    /// Returns why the host must end, if a reason has come up since the last call.
    pub(crate) fn take_ending(&self) -> Option<Ending> {
        abandoned().map(Ending::Refusal).or_else(|| self.ending.take())
    }

    /// Returns the next random number from SplitMix64.
    fn draw(&self) -> u64 {
        HAS_DRAWN.set(true);
        self.random.set(self.random.get().wrapping_add(SPLITMIX_INCREMENT));
        mix(self.random.get())
    }

    /// Finds the server's code in a backtrace. Without line tables, a backtrace omits inlined functions, so this falls
    /// back on the location of the current blocking call.
    fn place(&self, backtrace: &str) -> Option<String> {
        let call = self.blocking_call.get().map(ToString::to_string);
        place::caller(backtrace).or_else(|| Some(place::without_registry(&call?).to_owned()))
    }

    fn refuse(&self, what: &str, advice: &str) {
        self.refuse_with(|place| describe(what, place, advice));
    }

    /// Records a refusal, unless the host already has a refusal or a panic. `text` receives the location in the server.
    fn refuse_with(&self, text: impl FnOnce(Option<String>) -> String) {
        if self.ending.borrow().is_none() {
            let refusal = outside_of_host(|| text(self.place(&backtrace())));
            self.ending.replace(Some(Ending::Refusal(refusal)));
            self.polls_left.set(POLLS_AFTER_REFUSAL);
        }
        // Count the refused call too, so that a loop which retries it ends.
        self.count_poll();
    }

    /// Counts one poll, and abandons the step if it has none left.
    fn count_poll(&self) {
        match self.polls_left.get().checked_sub(1) {
            Some(left) => self.polls_left.set(left),
            None => self.abandon(
                "a loop that polls without `await`",
                &format!("time passes only while all tasks wait; if the loop ends, raise {STEP_LIMIT}"),
            ),
        }
    }

    /// Records a refusal, and leaves the server's code for good.
    fn abandon(&self, what: &str, advice: &str) {
        outside_of_host(|| {
            // Keep an earlier refusal, which is the likely cause. The borrow fails if a signal interrupted a change of the ending.
            let text = match self.ending.try_borrow().as_deref() {
                Ok(Some(Ending::Refusal(first))) => first.clone(),
                _ => describe(what, self.place(&backtrace()), advice),
            };
            ABANDONED.set(Some(text));
            linux::abandon();
        });
    }
}

/// Prepares this process and this thread for hosts. The error says why they cannot run any.
pub(crate) fn prepare() -> Result<(), String> {
    STEP_SECONDS.clone()?;
    linux::prepare()?;
    panics::install_hook();
    Ok(())
}

/// Returns why host code on this thread was abandoned partway through, if any was.
///
/// After that, tokio believes that the thread is still inside that runtime, so no runtime may be run or dropped on it.
pub(crate) fn abandoned() -> Option<String> {
    ABANDONED.with_borrow(Clone::clone)
}

/// Ends the run undecided, because the host that is running has passed a limit.
pub(crate) fn refuse_excess(bytes: u64, what: &str, variable: &str) {
    in_host(|host| {
        host.refuse_with(|place| {
            let place = place.map(|place| format!(", at {place}")).unwrap_or_default();
            format!("more than {} MiB {what} (raise {variable}){place}", bytes >> 20)
        });
    });
}

/// Ends the run undecided, because the host that is running needs a device.
pub(crate) fn refuse_device(path: &str) {
    in_host(|host| {
        host.refuse(&format!("the device {path}"), "the simulated disk has only files and folders")
    });
}

fn step_seconds() -> u32 {
    *STEP_SECONDS.as_ref().expect("`prepare` has checked it")
}

fn describe(what: &str, place: Option<String>, advice: &str) -> String {
    format!("{what}{}; {advice}", place.map(|place| format!(" in {place}")).unwrap_or_default())
}

fn backtrace() -> String {
    // Resolving symbols opens files, which is trapped, and the C library blocks all signals while it starts a thread.
    linux::unblock_signals();
    outside_of_host(|| std::backtrace::Backtrace::force_capture().to_string())
}

/// The output function of SplitMix64.
fn mix(word: u64) -> u64 {
    let round = |word: u64, shift: u32, factor: u64| (word ^ word >> shift).wrapping_mul(factor);
    let word = round(word, 30, 0xbf58_476d_1ce4_e5b9);
    let word = round(word, 27, 0x94d0_49bb_1331_11eb);
    word ^ word >> 31
}

fn outside_of_host<T>(work: impl FnOnce() -> T) -> T {
    with_current(ptr::null(), work)
}

fn with_current<T>(environment: *const Environment, work: impl FnOnce() -> T) -> T {
    struct Restore(*const Environment);
    impl Drop for Restore {
        fn drop(&mut self) {
            CURRENT.set(self.0);
        }
    }
    let _restore = Restore(CURRENT.replace(environment));
    work()
}

/// Calls `work` with the environment of the running host. Returns `None` if this thread isn't running a host.
fn in_host<T>(work: impl FnOnce(&Environment) -> T) -> Option<T> {
    // SAFETY: The pointer is set only during `enter`, which borrows the environment.
    unsafe { CURRENT.get().as_ref() }.map(work)
}
