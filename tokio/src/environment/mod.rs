//! What the code of a host gets from the C library and from the panic hook.
#![allow(unsafe_code, reason = "the C library has no safe interface")]
#![cfg_attr(not(all(target_os = "linux", target_env = "gnu")), allow(dead_code))]

#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod c_library;
pub(crate) mod seed;

use std::backtrace::Backtrace;
use std::cell::{Cell, RefCell};
use std::panic::{self, PanicHookInfo};
use std::ptr;
use std::sync::OnceLock;
use std::time::Duration;

thread_local! {
    /// It has no destructor, because allocators read the clock while a thread begins and ends.
    static CURRENT: Cell<*const Environment> = const { Cell::new(ptr::null()) };
    /// Whether a host has drawn random numbers on this thread.
    static HAS_DRAWN: Cell<bool> = const { Cell::new(false) };
}

/// The clock and the random numbers of a host, and the reasons for which it must stop.
pub(crate) struct Environment {
    pub(crate) now: Cell<Duration>,
    random: Cell<u64>,
    /// Called instead of a sleep of tokio, with its length. `None` stands for no limit.
    on_sleep: Box<dyn Fn(Option<Duration>)>,
    /// The first thing that was refused, with its place.
    pub(crate) refusal: RefCell<Option<String>>,
    /// The message and the place of the first panic.
    pub(crate) panic: RefCell<Option<String>>,
}

impl Environment {
    pub(crate) fn new(seed: u64, on_sleep: impl Fn(Option<Duration>) + 'static) -> Self {
        Self {
            now: Cell::default(),
            random: Cell::new(seed),
            on_sleep: Box::new(on_sleep),
            refusal: RefCell::default(),
            panic: RefCell::default(),
        }
    }

    /// Calls code of the host.
    pub(crate) fn enter<T>(&self, work: impl FnOnce() -> T) -> T {
        with_current(self, work)
    }

    /// The next number of SplitMix64.
    fn draw(&self) -> u64 {
        HAS_DRAWN.set(true);
        self.random.set(self.random.get().wrapping_add(0x9e37_79b9_7f4a_7c15));
        let mix = |word: u64, shift: u32, factor: u64| (word ^ word >> shift).wrapping_mul(factor);
        mix(mix(mix(self.random.get(), 30, 0xbf58_476d_1ce4_e5b9), 27, 0x94d0_49bb_1331_11eb), 31, 1)
    }

    fn refuse(&self, what: &str, advice: &str) {
        self.refusal.borrow_mut().get_or_insert_with(|| {
            let backtrace = with_current(ptr::null(), || Backtrace::force_capture().to_string());
            let place = caller(&backtrace).map(|function| format!(" in {function}")).unwrap_or_default();
            format!("{what}{place}; {advice}")
        });
    }
}

/// Prepares this process for hosts. The error says why it cannot run any.
pub(crate) fn prepare() -> Result<(), &'static str> {
    static RESULT: OnceLock<Result<(), &str>> = OnceLock::new();
    *RESULT.get_or_init(|| {
        // tokio catches the panic of a task, and the place is known only here.
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            in_host(|host| _ = host.panic.borrow_mut().get_or_insert_with(|| describe(info)));
            previous(info);
        }));
        cfg_select! {
            all(target_os = "linux", target_env = "gnu") => c_library::prepare(),
            _ => Err("this operating system; seaworthy-tokio needs Linux with glibc"),
        }
    })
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

/// `None` unless this thread runs code of a host.
fn in_host<T>(work: impl FnOnce(&Environment) -> T) -> Option<T> {
    // SAFETY: The pointer is set only during `enter`, which borrows the environment.
    unsafe { CURRENT.get().as_ref() }.map(work)
}

fn describe(panic: &PanicHookInfo<'_>) -> String {
    let location = panic.location().map(ToString::to_string).unwrap_or_default();
    let message = panic.payload_as_str().unwrap_or("a panic without a message");
    format!("it panicked at {}: {message}", without_registry(&location))
}

/// The path of a downloaded crate differs between machines up to its name.
fn without_registry(path: &str) -> &str {
    let in_crate = path.split_once("/registry/src/").and_then(|(_, rest)| rest.split_once('/'));
    in_crate.map_or(path, |(_, rest)| rest)
}

/// The innermost function in a backtrace that belongs to the server or its libraries, with its line if that is known.
fn caller(backtrace: &str) -> Option<String> {
    const RUNTIME: [&str; 7] = ["std", "core", "alloc", "tokio", "mio", "socket2", "seaworthy_tokio"];
    let mut lines = backtrace.lines().map(str::trim);
    let function = lines.find_map(|line| {
        let (_, function) = line.split_once(": ").filter(|_| !line.starts_with("at "))?;
        let (start, _) = function.split_once("::")?;
        // In `<T as std::Trait>::method`, it is the last word.
        let library = start.rsplit(['<', '&', ' ', '(']).next()?;
        (!RUNTIME.contains(&library)).then_some((library, function))
    });
    let (_, function) = function.filter(|(library, _)| *library != "seaworthy_sim")?;
    let place = lines.next().and_then(|line| line.strip_prefix("at "));
    Some(place.map_or(function.to_owned(), |place| format!("{function} ({})", without_registry(place))))
}
