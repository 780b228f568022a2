//! A background thread that interrupts steps that never return, because they compute for too long or block their
//! thread while waiting for a task.
//!
//! A thread may also wait for a lock that another run holds, such as that of a `static`. So a wait counts only while no
//! other run is in the middle of a long step. Neither limit counts the time in which a thread waits for a core.

use super::registers::instruction;
use crate::environment::{STEP_LIMIT, in_host, step_seconds};
use libc::{c_int, c_long, c_void, clockid_t, pid_t, siginfo_t};
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;
use std::{fs, io, mem, thread};

/// The signal that interrupts an overdue step. Debuggers pass this one on without stopping.
pub(super) const SIGNAL: c_int = libc::SIGVTALRM;

/// How often the watchdog checks the threads.
const TICK: Duration = Duration::from_millis(100);

/// A step may stay blocked for one tick per second of the step limit, but always for at least this many ticks.
const WAITS_MIN: u32 = 10;

/// How many signals to send while trying to catch a busy thread outside the C library, where it might hold the
/// allocator's lock.
const SIGNALS_MAX: u32 = 1_000;

static WATCHED: Mutex<Vec<Watch>> = Mutex::new(Vec::new());

thread_local! {
    static THIS_THREAD: Arc<RunThread> = RunThread::register();
}

/// What the thread of a run shares with the watchdog.
#[derive(Default)]
struct RunThread {
    id: pid_t,
    cpu_clock: clockid_t,
    /// A counter that goes up when a step begins and when it ends, so it is odd during a step.
    step: AtomicU64,
    /// The value of `step` that the watchdog has found to be overdue.
    overdue: AtomicU64,
    /// Whether the overdue step is blocked, as opposed to computing.
    is_waiting: AtomicBool,
    /// The number of signals that have arrived while the thread was in a shared library.
    signals: AtomicU32,
}

/// What the watchdog has seen of a thread.
#[derive(Default)]
struct Watch {
    thread: Weak<RunThread>,
    step: u64,
    /// The thread's CPU time when `step` was first seen.
    first_cpu_time: Duration,
    /// The thread's CPU time at the last tick.
    cpu_time: Duration,
    /// Whether the thread has been in the same step since the last tick, and isn't blocked.
    is_busy: bool,
    /// The number of ticks spent in this step since any thread was last busy.
    waits: u32,
}

/// A guard that marks the current thread as being in a step, which the watchdog then times.
pub(super) struct Step(());

impl Step {
    pub(super) fn begin() -> Self {
        THIS_THREAD.with(|thread| thread.step.fetch_add(1, SeqCst));
        Self(())
    }
}

impl Drop for Step {
    fn drop(&mut self) {
        THIS_THREAD.with(|thread| thread.step.fetch_add(1, SeqCst));
    }
}

/// Starts the watchdog's thread.
pub(super) fn start() -> io::Result<()> {
    let watch = || {
        loop {
            thread::sleep(TICK);
            overdue_threads().iter().for_each(|thread| thread.interrupt());
        }
    };
    thread::Builder::new().name("seaworthy-watchdog".to_owned()).spawn(watch).map(drop)
}

/// Handles [`SIGNAL`] on the thread of a run, and abandons its step if that is still overdue.
pub(super) unsafe extern "C" fn on_signal(_: c_int, _: *mut siginfo_t, context: *mut c_void) {
    unsafe extern "C" {
        // The linker places these symbols around the program's own code, which excludes shared libraries.
        static __executable_start: u8;
        static etext: u8;
    }
    let program = (&raw const __executable_start).addr()..(&raw const etext).addr();
    // SAFETY: Linux passes a valid context.
    let is_in_program = program.contains(&instruction(unsafe { &*context.cast() }));
    in_host(|host| {
        THIS_THREAD.with(|thread| {
            if !thread.is_overdue() {
                return;
            }
            if thread.is_waiting.load(SeqCst) {
                host.abandon(
                    "a wait that blocks the thread",
                    "all tasks share one thread, so use tokio::sync",
                );
            } else if is_in_program || SIGNALS_MAX < thread.signals.fetch_add(1, SeqCst) {
                let what = format!("more than {} s of CPU time at one instant", step_seconds());
                host.abandon(&what, &format!("if that work ends, raise {STEP_LIMIT}"));
            }
        });
    });
}

/// Updates all watches for this tick, and marks and returns the threads whose step is overdue.
fn overdue_threads() -> Vec<Arc<RunThread>> {
    let mut watches = WATCHED.lock().unwrap_or_else(PoisonError::into_inner);
    watches.retain_mut(|watch| {
        // Forget the threads that have ended.
        let Some(thread) = watch.thread.upgrade() else { return false };
        watch.update(&thread);
        true
    });
    // A busy thread may hold the lock that the others wait for, so their waits don't count yet.
    if watches.iter().any(|watch| watch.is_busy) {
        watches.iter_mut().for_each(|watch| watch.waits = 0);
    }
    let mut overdue = Vec::new();
    for watch in watches.iter() {
        let is_waiting = step_seconds().max(WAITS_MIN) <= watch.waits;
        let cpu_time_in_step = watch.cpu_time.saturating_sub(watch.first_cpu_time);
        let is_slow = u64::from(step_seconds()) <= cpu_time_in_step.as_secs();
        if (is_waiting || is_slow)
            && let Some(thread) = watch.thread.upgrade()
        {
            thread.is_waiting.store(is_waiting, SeqCst);
            thread.overdue.store(watch.step, SeqCst);
            overdue.push(thread);
        }
    }
    overdue
}

impl Watch {
    fn update(&mut self, thread: &RunThread) {
        let step = thread.step.load(SeqCst);
        let cpu_time = thread.cpu_time();
        let is_between_steps = step.is_multiple_of(2);
        if step != self.step || is_between_steps {
            self.step = step;
            self.first_cpu_time = cpu_time;
            self.is_busy = false;
            self.waits = 0;
        } else {
            self.is_busy = cpu_time != self.cpu_time || !thread.is_blocked();
            self.waits += 1;
        }
        self.cpu_time = cpu_time;
    }
}

impl RunThread {
    fn register() -> Arc<Self> {
        let mut cpu_clock = 0;
        // SAFETY: The calls only write to the variable.
        let id = unsafe {
            libc::pthread_getcpuclockid(libc::pthread_self(), &raw mut cpu_clock);
            libc::syscall(libc::SYS_gettid) as pid_t
        };
        let thread = Arc::new(Self { id, cpu_clock, ..Self::default() });
        let watch = Watch { thread: Arc::downgrade(&thread), ..Watch::default() };
        WATCHED.lock().unwrap_or_else(PoisonError::into_inner).push(watch);
        thread
    }

    /// Returns the CPU time that the thread has used, or zero if it has ended.
    fn cpu_time(&self) -> Duration {
        // SAFETY: Zeros are a valid time, and the call only writes to it.
        let time = unsafe {
            let mut time = mem::zeroed();
            libc::clock_gettime(self.cpu_clock, &raw mut time);
            time
        };
        Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
    }

    /// Whether the thread is in a system call. Writes don't count, because they wait for whoever reads our output.
    fn is_blocked(&self) -> bool {
        let state = fs::read_to_string(format!("/proc/self/task/{}/syscall", self.id)).unwrap_or_default();
        // The file begins with the number of the call, or with -1 or `running` if there is none.
        let number = state.split(' ').next().and_then(|word| word.parse::<c_long>().ok());
        number.is_some_and(|number| 0 <= number && ![libc::SYS_write, libc::SYS_writev].contains(&number))
    }

    fn is_overdue(&self) -> bool {
        self.overdue.load(SeqCst) == self.step.load(SeqCst)
    }

    /// Signals the thread repeatedly until its overdue step ends.
    fn interrupt(&self) {
        for _ in 0..=SIGNALS_MAX {
            if !self.is_overdue() {
                return;
            }
            // SAFETY: The handler of the signal ignores it unless its thread is overdue.
            unsafe { libc::syscall(libc::SYS_tgkill, libc::getpid(), self.id, SIGNAL) };
            thread::sleep(Duration::from_millis(1));
        }
    }
}
