//! Functions with the names of those of glibc. The linker prefers them, because they are in the program itself.
//!
//! The callers keep the contracts of the originals, which is all that the code here relies on.

use super::{Environment, in_host};
use libc::{c_char, c_int, c_long, c_uint, c_void, clockid_t, mode_t, timespec};
use std::sync::atomic::{AtomicPtr, Ordering::Relaxed};
use std::time::Duration;

/// The wall clock at the start of a run: 2026-01-01.
const EPOCH: Duration = Duration::from_secs(1_767_225_600);

/// Defines each function. Its block runs in a host; if that gives `None`, and outside of hosts, the original is called.
macro_rules! replace {
    ($(fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty, |$host:ident| $block:block)*) => {
        $(
            #[unsafe(no_mangle)]
            unsafe extern "C" fn $name($($argument: $type),*) -> $result {
                static ORIGINAL: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
                if let Some(result) = in_host(|$host| $block).flatten() {
                    return result;
                }
                // SAFETY: The next function of this name is that of glibc, which has this signature. On Linux, a variadic
                // function takes integers as any other does.
                unsafe {
                    if ORIGINAL.load(Relaxed).is_null() {
                        let name = concat!(stringify!($name), "\0");
                        ORIGINAL.store(libc::dlsym(libc::RTLD_NEXT, name.as_ptr().cast()), Relaxed);
                    }
                    type Original = unsafe extern "C" fn($($type),*) -> $result;
                    std::mem::transmute::<*mut c_void, Original>(ORIGINAL.load(Relaxed))($($argument),*)
                }
            }
        )*

        /// Makes the linker include all of them.
        fn keep_all() {
            std::hint::black_box([$($name as *const ()),*]);
        }
    };
}

type Pointer = *mut c_void;

const OWN_SOCKETS: &str = "use seaworthy_tokio::net";
const OWN_FILES: &str = "use seaworthy_tokio::fs";
const NO_PROCESSES: &str = "a host has only one process";

replace! {
    fn clock_gettime(clock: clockid_t, time: *mut timespec) -> c_int, |host| {
        let is_wall_clock = [libc::CLOCK_REALTIME, libc::CLOCK_REALTIME_COARSE].contains(&clock);
        let now = host.now.get() + if is_wall_clock { EPOCH } else { Duration::ZERO };
        // SAFETY: The caller has room for the result.
        unsafe { ((*time).tv_sec, (*time).tv_nsec) = (now.as_secs() as _, now.subsec_nanos() as _) };
        Some(0)
    }

    fn epoll_wait(epoll: c_int, events: Pointer, capacity: c_int, millis: c_int) -> c_int, |host| {
        (host.on_sleep)(u64::try_from(millis).ok().map(Duration::from_millis));
        Some(0)
    }

    fn getrandom(buffer: *mut u8, length: usize, flags: c_uint) -> isize, |host| {
        // SAFETY: The caller has room for so many bytes.
        unsafe { fill(host, buffer, length) };
        Some(length as isize)
    }

    // rand 0.8 gets its seed this way.
    fn syscall(number: c_long, a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> c_long, |host| {
        (number == libc::SYS_getrandom).then(|| {
            // SAFETY: These are the buffer and its length.
            unsafe { fill(host, a as *mut u8, b) };
            b as c_long
        })
    }

    fn socket(domain: c_int, kind: c_int, protocol: c_int) -> c_int, |host| {
        fail(host, "a real socket", OWN_SOCKETS)
    }

    fn getaddrinfo(name: *const c_char, service: Pointer, hints: Pointer, result: Pointer) -> c_int, |host| {
        fail(host, "a real lookup of a name", OWN_SOCKETS).map(|_| libc::EAI_SYSTEM)
    }

    fn open64(path: *const c_char, flags: c_int, mode: mode_t) -> c_int, |host| {
        let writes = flags & (libc::O_ACCMODE | libc::O_CREAT) != libc::O_RDONLY;
        if writes { fail(host, "a real file", OWN_FILES) } else { None }
    }

    fn mkdir(path: *const c_char, mode: mode_t) -> c_int, |host| { fail(host, "a real directory", OWN_FILES) }

    fn rmdir(path: *const c_char) -> c_int, |host| { fail(host, "a real directory", OWN_FILES) }

    fn unlink(path: *const c_char) -> c_int, |host| { fail(host, "a real file", OWN_FILES) }

    fn unlinkat(directory: c_int, path: *const c_char, flags: c_int) -> c_int, |host| {
        fail(host, "a real file", OWN_FILES)
    }

    fn rename(from: *const c_char, to: *const c_char) -> c_int, |host| { fail(host, "a real file", OWN_FILES) }

    fn pthread_create(thread: Pointer, attributes: Pointer, start: Pointer, argument: Pointer) -> c_int, |host| {
        let advice = "use tasks, and the `spawn_blocking`, `fs` and `net` of seaworthy_tokio, which need none";
        fail(host, "a thread", advice).map(|_| libc::EPERM)
    }

    fn nanosleep(time: Pointer, rest: Pointer) -> c_int, |host| { skip_sleep(host) }

    fn clock_nanosleep(clock: clockid_t, flags: c_int, time: Pointer, rest: Pointer) -> c_int, |host| {
        skip_sleep(host)
    }

    fn fork() -> c_int, |host| { fail(host, "a subprocess", NO_PROCESSES) }

    fn posix_spawnp(id: Pointer, file: Pointer, a: Pointer, b: Pointer, c: Pointer, d: Pointer) -> c_int, |host| {
        fail(host, "a subprocess", NO_PROCESSES).map(|_| libc::EPERM)
    }
}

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

/// # Safety
/// `buffer` must have room for `length` bytes.
unsafe fn fill(host: &Environment, buffer: *mut u8, length: usize) {
    for position in 0..length {
        // SAFETY: The position is below the length.
        unsafe { buffer.add(position).write(host.draw() as u8) };
    }
}

fn fail(host: &Environment, what: &str, advice: &str) -> Option<c_int> {
    host.refuse(what, advice);
    // SAFETY: Each thread has this variable.
    unsafe { *libc::__errno_location() = libc::EPERM };
    Some(-1)
}

/// The standard library takes an error of a sleep for a bug.
fn skip_sleep(host: &Environment) -> Option<c_int> {
    host.refuse("a sleep of the thread", "use tokio::time::sleep");
    Some(0)
}
