//! Overrides some functions of glibc, to give hosts a simulated clock and random numbers, and to refuse threads and
//! subprocesses. The linker prefers these definitions, because they are in the program itself.
//!
//! A function needs an override if it makes no system call, or makes one that the [filter](super::trap) must let pass.
//! The code here assumes only that callers follow the contracts of the original functions.

use super::system_calls::{OWN_SOCKETS, fill, now, read_clock};
use crate::environment::{Environment, in_host};
use libc::{c_char, c_int, c_uint, c_void, clockid_t, time_t, timespec, timeval};
use std::sync::atomic::{AtomicPtr, Ordering::Relaxed};
use std::time::Duration;

/// Defines the overrides. Inside a host, a function runs its block. Outside of hosts, or if the block returns `None`,
/// it calls the original.
macro_rules! replace {
    ($(fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty, |$host:ident| $block:block)*) => {
        $(
            #[unsafe(no_mangle)]
            unsafe extern "C-unwind" fn $name($($argument: $type),*) -> $result {
                static ORIGINAL: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
                if let Some(result) = in_host(|$host| $block).flatten() {
                    return result;
                }
                // SAFETY: The next function of this name is the original, which has this signature.
                unsafe {
                    if ORIGINAL.load(Relaxed).is_null() {
                        let name = concat!(stringify!($name), "\0");
                        ORIGINAL.store(libc::dlsym(libc::RTLD_NEXT, name.as_ptr().cast()), Relaxed);
                    }
                    type Original = unsafe extern "C-unwind" fn($($type),*) -> $result;
                    std::mem::transmute::<*mut c_void, Original>(ORIGINAL.load(Relaxed))($($argument),*)
                }
            }
        )*

        /// Refers to each override, so that the linker includes them all.
        fn keep_all() {
            std::hint::black_box([$($name as *const ()),*]);
        }
    };
}

type Pointer = *mut c_void;

replace! {
    fn clock_gettime(clock: clockid_t, time: *mut timespec) -> c_int, |host| {
        // SAFETY: The caller has room for the result.
        Some(unsafe { read_clock(host, clock, time) })
    }

    fn gettimeofday(time: *mut timeval, zone: Pointer) -> c_int, |host| {
        let now = now(host, libc::CLOCK_REALTIME);
        // SAFETY: The caller has room for the result, or wants none.
        *unsafe { time.as_mut() }? = timeval { tv_sec: now.as_secs() as _, tv_usec: now.subsec_micros().into() };
        Some(0)
    }

    fn time(copy: *mut time_t) -> time_t, |host| {
        let seconds = now(host, libc::CLOCK_REALTIME).as_secs() as time_t;
        // SAFETY: The caller has room for the copy, or wants none.
        if let Some(copy) = unsafe { copy.as_mut() } {
            *copy = seconds;
        }
        Some(seconds)
    }

    fn epoll_wait(epoll: c_int, events: Pointer, capacity: c_int, millis: c_int) -> c_int, |host| {
        host.machine.sleep(u64::try_from(millis).ok().map(Duration::from_millis));
        Some(0)
    }

    fn sched_yield() -> c_int, |host| {
        host.count_poll();
        None
    }

    fn getrandom(buffer: *mut u8, length: usize, flags: c_uint) -> isize, |host| {
        // SAFETY: The caller has room for so many bytes.
        Some(unsafe { fill(host, buffer, length) })
    }

    fn getaddrinfo(name: *const c_char, service: Pointer, hints: Pointer, result: Pointer) -> c_int, |host| {
        fail(host, "a real lookup of a name", OWN_SOCKETS).map(|_| libc::EAI_SYSTEM)
    }

    fn pthread_create(thread: Pointer, attributes: Pointer, start: Pointer, argument: Pointer) -> c_int, |host| {
        let advice = "use tasks, and the `spawn_blocking`, `fs` and `net` of seaworthy_tokio, which need none";
        fail(host, "a thread", advice).map(|_| libc::EPERM)
    }

    fn fork() -> c_int, |host| { fail_to_spawn(host) }

    fn system(command: Pointer) -> c_int, |host| { fail_to_spawn(host) }

    fn popen(command: Pointer, mode: Pointer) -> Pointer, |host| { fail_to_spawn(host).map(|_| std::ptr::null_mut()) }

    fn posix_spawn(id: Pointer, file: Pointer, a: Pointer, b: Pointer, c: Pointer, d: Pointer) -> c_int, |host| {
        fail_to_spawn(host).map(|_| libc::EPERM)
    }

    fn posix_spawnp(id: Pointer, file: Pointer, a: Pointer, b: Pointer, c: Pointer, d: Pointer) -> c_int, |host| {
        fail_to_spawn(host).map(|_| libc::EPERM)
    }

    // This function belongs to libgcc. It starts to unwind a stack.
    fn _Unwind_RaiseException(exception: Pointer) -> c_int, |host| {
        host.notice_unwinding();
        None
    }
}

/// Raises the limit on open files, and checks that the overrides are in effect.
pub(super) fn prepare() -> Result<(), &'static str> {
    keep_all();
    // SAFETY: The calls only read and write their arguments, which are valid.
    let found = unsafe {
        // Each runtime has a few descriptors, and a sweep on many cores has hundreds of runtimes.
        let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
        if libc::getrlimit(libc::RLIMIT_NOFILE, &raw mut limit) == 0 {
            libc::setrlimit(libc::RLIMIT_NOFILE, &libc::rlimit { rlim_cur: limit.rlim_max, ..limit });
        }
        // The crate `getrandom` looks the function up like this.
        libc::dlsym(libc::RTLD_DEFAULT, c"getrandom".as_ptr())
    };
    let is_ours = std::ptr::addr_eq(found, getrandom as *const ());
    is_ours.then_some(()).ok_or("the random numbers of the real C library; link it dynamically")
}

/// Records a refusal, and returns -1 with `errno` set to `EPERM`.
fn fail(host: &Environment, what: &str, advice: &str) -> Option<c_int> {
    host.refuse(what, advice);
    // SAFETY: Each thread has this variable.
    unsafe { *libc::__errno_location() = libc::EPERM };
    Some(-1)
}

fn fail_to_spawn(host: &Environment) -> Option<c_int> {
    fail(host, "a subprocess", "a host has only one process")
}
