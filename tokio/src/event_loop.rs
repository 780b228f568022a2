//! The tokio runtime for one start of a host. It only runs during a step.

use crate::environment::{self, Ending, Environment, Machine, seed};
use crate::kernel::SharedKernel;
use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::Path;
use std::rc::Rc;
use std::task::{Poll, Waker};
use std::time::Duration;
use tokio::runtime::{LocalOptions, LocalRuntime};

/// The resolution of tokio's timers.
const TICK: Duration = Duration::from_millis(1);

/// The most rounds of tokio's scheduler in one step. Tasks that are still runnable continue at the next tick.
/// Without this limit, a task that yields until a certain time would stop the clock.
const ROUNDS_MAX: u32 = 200;

pub(crate) struct EventLoop {
    /// The runtime, which is `None` only during `drop`. It is boxed so that it doesn't move if a step that borrows it
    /// is abandoned.
    runtime: Option<Box<LocalRuntime>>,
    environment: Environment,
    kernel: SharedKernel,
    progress: Rc<Progress>,
    /// The time from which tokio counts its ticks.
    start: Duration,
}

/// How far the current step has come.
#[derive(Default)]
struct Progress {
    rounds: Cell<u32>,
    /// The time from the last tick to the next timer, set when the step is over. It is `Some(None)` if there is no timer.
    sleep: Cell<Option<Option<Duration>>>,
    /// The waker that makes `block_on` return.
    waker: RefCell<Option<Waker>>,
}

/// The parts of a host that its environment can reach, through [`Machine`].
struct Parts {
    progress: Rc<Progress>,
    kernel: SharedKernel,
}

impl EventLoop {
    /// Creates a seeded runtime. The error says what can't be simulated.
    pub(crate) fn new(kernel: SharedKernel, seed: u64, now: Duration) -> Result<Self, String> {
        environment::prepare()?;
        if let Some(reason) = environment::abandoned() {
            return Err(reason);
        }
        let progress = Rc::new(Progress::default());
        let environment =
            Environment::new(seed, Parts { progress: Rc::clone(&progress), kernel: kernel.clone() });
        seed::thread_generators(seed);
        environment.now.set(now);
        let mut builder = seed::builder(&environment)?;
        // With its I/O driver enabled, tokio sleeps in `epoll_wait`, whose timeout tells us when its next timer is due.
        let runtime = environment.enter(|| builder.enable_all().build_local(LocalOptions::default()));
        let runtime = runtime.map_err(|error| format!("one more runtime of tokio: {error}"))?;
        Ok(Self { runtime: Some(Box::new(runtime)), environment, kernel, progress, start: now })
    }

    /// Calls `begin`, and runs the tasks until all of them wait. Returns the time of the next timer.
    pub(crate) fn step(&self, now: Duration, begin: impl FnOnce()) -> Option<Duration> {
        if environment::abandoned().is_some() {
            return None;
        }
        self.environment.now.set(now);
        self.kernel.lock().now = now;
        self.progress.rounds.set(0);
        let mut begin = Some(begin);
        let until_idle = poll_fn(|context| {
            if let Some(begin) = begin.take() {
                self.progress.waker.borrow_mut().get_or_insert_with(|| context.waker().clone());
                begin();
            }
            self.progress.sleep.take().map_or(Poll::Pending, Poll::Ready)
        });
        let next_timer = self.in_host(|| self.runtime().block_on(until_idle))?;
        let time_to_next_timer = next_timer?;
        // tokio counts that time from its last whole tick.
        let last_tick = self.start + Duration::from_millis((now - self.start).as_millis() as u64);
        Some(last_tick + time_to_next_timer)
    }

    /// Calls host code between steps. Returns `None` if that code didn't finish, and the run must end without a verdict.
    pub(crate) fn enter<T>(&self, work: impl FnOnce() -> T) -> Option<T> {
        self.in_host(|| {
            let _context = self.runtime().enter();
            work()
        })
    }

    /// Sets how far the wall clock is shifted, in microseconds.
    pub(crate) fn set_wall_offset(&self, offset: i64) {
        self.environment.wall_offset.set(offset);
    }

    /// Why the host must end, if that has become known since the last call.
    pub(crate) fn take_ending(&self) -> Option<Ending> {
        self.environment.take_ending()
    }

    fn runtime(&self) -> &LocalRuntime {
        self.runtime.as_ref().expect("it is not being dropped")
    }

    /// Calls `work` with the host's kernel and environment. Returns `None` if it didn't finish, through no fault of the server.
    fn in_host<T>(&self, work: impl FnOnce() -> T) -> Option<T> {
        match catch_unwind(AssertUnwindSafe(|| self.kernel.enter(|| self.environment.run(work)))) {
            Ok(result) => result,
            Err(_) if self.environment.is_excused() => None,
            Err(panic) => resume_unwind(panic),
        }
    }
}

impl Drop for EventLoop {
    /// Runs the destructors of the tasks. Their I/O has no effect, because the simulated process has ended.
    fn drop(&mut self) {
        let runtime = self.runtime.take();
        if environment::abandoned().is_some() {
            std::mem::forget(runtime);
        } else {
            self.in_host(|| drop(runtime));
        }
    }
}

impl Machine for Parts {
    /// Replaces `epoll_wait`. Waking tasks here makes sockets ready at the same moment as due timers, as on Linux.
    fn sleep(&self, length: Option<Duration>) {
        let Progress { rounds, sleep, waker } = &*self.progress;
        let has_woken_tasks = self.kernel.wake_tasks();
        // tokio asks for a sleep of zero if it still has work.
        let is_idle = !has_woken_tasks && length != Some(Duration::ZERO);
        rounds.set(rounds.get() + 1);
        if is_idle || ROUNDS_MAX <= rounds.get() {
            // End the step.
            sleep.set(Some(if is_idle { length } else { Some(TICK) }));
            waker.borrow().iter().for_each(Waker::wake_by_ref);
        }
    }

    fn has_file(&self, path: &Path) -> bool {
        self.kernel.lock_if_free().is_some_and(|mut kernel| kernel.status_at(path).is_ok())
    }

    fn is_in_kernel(&self) -> bool {
        self.kernel.lock_if_free().is_none()
    }
}
