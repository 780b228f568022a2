//! The executor's internal state, which tasks reach through a thread-local variable.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::panic::Location;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Wake, Waker};
use std::time::Duration;

/// More polls than this at one instant count as an endless loop.
pub(crate) const MAX_POLLS: u32 = 1_000_000;

thread_local! {
    static CURRENT: RefCell<Option<Rc<Scheduler>>> = const { RefCell::new(None) };
}

/// The time of a timer, and an id that orders the timers of one instant.
pub(crate) type TimerKey = (Duration, u64);

/// The tasks, timers and clock of one executor. It maintains these invariants:
///
/// - No cell is borrowed while a task is polled or dropped, since the task may use the scheduler.
/// - All timers are later than `now`.
/// - Ids are never reused, so the waker of a finished task wakes nothing.
#[derive(Default)]
pub(crate) struct Scheduler {
    pub(crate) now: Cell<Duration>,
    pub(crate) random_state: Cell<u64>,
    pub(crate) timers: RefCell<BTreeMap<TimerKey, Waker>>,
    tasks: RefCell<BTreeMap<u64, Rc<Task>>>,
    ready: Arc<ReadyQueue>,
    next_id: Cell<u64>,
}

struct Task {
    future: RefCell<Pin<Box<dyn Future<Output = ()>>>>,
    waker: Arc<TaskWaker>,
    spawned_at: &'static Location<'static>,
}

struct TaskWaker {
    task: u64,
    is_queued: AtomicBool,
    ready: Arc<ReadyQueue>,
}

/// The ids of the woken tasks. It has a lock only because a [`Waker`] must be `Send`.
#[derive(Default)]
struct ReadyQueue(Mutex<VecDeque<u64>>);

/// Restores the previous scheduler of the thread when it is dropped, also after a panic.
pub(crate) struct EnterGuard(Option<Rc<Scheduler>>);

impl Scheduler {
    pub(crate) fn new(now: Duration, seed: u64) -> Self {
        Self { now: Cell::new(now), random_state: Cell::new(seed), ..Self::default() }
    }

    #[track_caller]
    pub(crate) fn current() -> Rc<Self> {
        CURRENT.with_borrow(Option::clone).expect("called outside the tasks of an `Executor`")
    }

    /// Makes this the thread's current scheduler until the guard is dropped.
    pub(crate) fn enter(self: &Rc<Self>) -> EnterGuard {
        EnterGuard(CURRENT.replace(Some(Rc::clone(self))))
    }

    pub(crate) fn new_id(&self) -> u64 {
        self.next_id.replace(self.next_id.get() + 1)
    }

    #[track_caller]
    pub(crate) fn add_task(&self, future: Pin<Box<dyn Future<Output = ()>>>) {
        let id = self.new_id();
        let ready = Arc::clone(&self.ready);
        let waker = Arc::new(TaskWaker { task: id, is_queued: AtomicBool::new(false), ready });
        waker.wake_by_ref();
        let task = Task { future: RefCell::new(future), waker, spawned_at: Location::caller() };
        self.tasks.borrow_mut().insert(id, Rc::new(task));
    }

    /// Moves the clock forward to `now`, and wakes the tasks whose timers are due.
    pub(crate) fn advance(&self, now: Duration) {
        self.now.set(now.max(self.now.get()));
        while let Some(waker) = self.pop_due_timer() {
            waker.wake();
        }
    }

    fn pop_due_timer(&self) -> Option<Waker> {
        let mut timers = self.timers.borrow_mut();
        timers.first_entry().filter(|timer| timer.key().0 <= self.now.get()).map(|timer| timer.remove())
    }

    pub(crate) fn run_ready_tasks(&self) {
        for polls in 0.. {
            let Some(id) = self.ready.lock().pop_front() else { return };
            let Some(task) = self.tasks.borrow().get(&id).cloned() else { continue };
            assert!(
                polls < MAX_POLLS,
                "tasks are woken endlessly: {MAX_POLLS} polls at one instant, the last of a task spawned at {}",
                task.spawned_at
            );
            task.waker.is_queued.store(false, Ordering::Relaxed);
            let waker = Waker::from(Arc::clone(&task.waker));
            if task.future.borrow_mut().as_mut().poll(&mut Context::from_waker(&waker)).is_ready() {
                self.tasks.borrow_mut().remove(&id);
            }
        }
    }

    /// Drops every task, including any that a destructor spawns meanwhile.
    pub(crate) fn drop_tasks(&self) {
        while !self.tasks.borrow().is_empty() {
            drop(self.tasks.take());
        }
    }
}

impl ReadyQueue {
    fn lock(&self) -> MutexGuard<'_, VecDeque<u64>> {
        self.0.lock().expect("no task runs while the queue is locked")
    }
}

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if !self.is_queued.swap(true, Ordering::Relaxed) {
            self.ready.lock().push_back(self.task);
        }
    }
}

impl Drop for EnterGuard {
    fn drop(&mut self) {
        CURRENT.set(self.0.take());
    }
}
