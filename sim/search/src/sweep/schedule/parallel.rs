//! Runs numbered tasks on several threads, and passes their results to one consumer in order.

use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::execution::interleaving::{Need, run_tasks};
use std::num::NonZeroUsize;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Condvar, Mutex, mpsc};
use std::thread::{Builder, Scope};
use std::time::Duration;

/// How many results may wait for an earlier one. This limits the memory of a sweep in which one run is slow.
pub(crate) const AHEAD_MAX: u64 = 1024;

/// How far ahead of the consumer a thread may interleave extra work at the start. The distance grows with each consumed
/// result, so a consumer that stops at a slow run wastes at most about twice as much work as it used.
const INTERLEAVED_AHEAD_MIN: u64 = 16;

/// Waking the consumer for each result costs a twentieth of a short run, so it lets results collect for this long,
/// divided by the number of threads.
const COLLECTING_TIME: Duration = Duration::from_millis(16);
/// The consumer handles this many results at once, before it starts to let them collect.
const COLLECTS_AFTER: u64 = 256;

/// A thread without a core asks again after this time.
const WAIT_FOR_CORE: Duration = Duration::from_millis(20);

/// The usual stack size of a main thread.
const STACK_BYTES: usize = 8 << 20;

/// Calls `work` with every number below `total`, on `jobs` threads. Calls `consume` with each number and its result, in
/// ascending order from 0 and on the calling thread, until it returns `Break`. Once `interrupt` is true, no further
/// work is started; the work that has started is finished and consumed.
///
/// While a run waits for a process that takes batches, its thread may continue another call of `work`. So `work` must hold
/// no lock during a run.
pub fn run_parallel_ordered<T: Send>(
    total: u64,
    jobs: NonZeroUsize,
    interrupt: &AtomicBool,
    work: &(dyn Fn(u64) -> T + Sync),
    consume: &mut dyn FnMut(u64, T) -> ControlFlow<()>,
) {
    let threads = Threads { jobs, delay: Duration::ZERO, free_cores: &|| jobs };
    run_parallel_while(total, threads, &|_| !interrupt.load(Ordering::Relaxed), work, consume);
}

/// How many threads work, and when. The first thread always works.
#[derive(Clone, Copy)]
pub(crate) struct Threads<'a> {
    pub(crate) jobs: NonZeroUsize,
    /// For this long at the start, the first thread works alone.
    pub(crate) delay: Duration,
    /// How many of the threads may begin new work at the moment.
    pub(crate) free_cores: &'a (dyn Fn() -> NonZeroUsize + Sync),
}

/// Like [`run_parallel_ordered`], but stops when `may_start` refuses a number.
pub(crate) fn run_parallel_while<T: Send>(
    total: u64,
    threads: Threads<'_>,
    may_start: &(dyn Fn(u64) -> bool + Sync),
    work: &(dyn Fn(u64) -> T + Sync),
    consume: &mut dyn FnMut(u64, T) -> ControlFlow<()>,
) {
    let queue = Queue::new(total);
    let pause = COLLECTING_TIME / u32::try_from(threads.jobs.get()).unwrap_or(u32::MAX);
    let results = Mutex::new(SortedMap::new());
    // The channel carries no results and only wakes the consumer, so that it is not compiled again for each result
    // type.
    let (sender, receiver) = mpsc::channel();
    let task = |index| {
        let result = work(index);
        results.lock().expect(NEVER_POISONED).insert(index, result);
    };
    let workers = Workers { queue: &queue, threads, may_start, task: &task };
    std::thread::scope(|scope| {
        // This closes the queue even if the consumer panics, so that the threads end.
        let _closing = CloseOnDrop(&queue);
        workers.start(scope, 0, sender);
        consume_in_order(&receiver, pause, &mut |index| {
            let result = results.lock().expect(NEVER_POISONED).remove(&index)?;
            let flow = consume(index, result);
            queue.note_consumed(index + 1);
            Some(flow)
        });
    });
}

/// What the threads that do the work share.
struct Workers<'a> {
    queue: &'a Queue,
    threads: Threads<'a>,
    may_start: &'a (dyn Fn(u64) -> bool + Sync),
    task: &'a (dyn Fn(u64) + Sync),
}

impl Workers<'_> {
    /// Starts thread number `job`. Each thread starts the next one once it has a core, so that few threads exist only
    /// to wait.
    fn start<'scope>(&'scope self, scope: &'scope Scope<'scope, '_>, job: u64, ended: mpsc::Sender<()>) {
        let Self { queue, threads, may_start, task } = *self;
        let threads_needed = queue.total.min(threads.jobs.get() as u64);
        if threads_needed <= job {
            return;
        }
        spawn_job(scope, job, move || {
            // Close the queue when this thread ends, which happens only if no number is left for the others either.
            let _closing = CloseOnDrop(queue);
            // Only the second thread has to wait out the delay, since it starts the later ones.
            queue.wait_while_open(if job == 1 { threads.delay } else { Duration::ZERO });
            if !self.wait_for_core(job, Need::Idle) {
                return;
            }
            self.start(scope, job + 1, ended.clone());
            let next_task =
                |need| if self.wait_for_core(job, need) { queue.take(need, may_start) } else { None };
            run_tasks(&next_task, &|index| {
                task(index);
                ended.send(()).expect("the receiver lasts as long as the threads");
            });
        });
    }

    /// Whether the thread `job` may begin new work. An idle thread waits for that, unless the queue is closed meanwhile.
    fn wait_for_core(&self, job: u64, need: Need) -> bool {
        while (self.threads.free_cores)().get() as u64 <= job {
            if need == Need::Additional || !self.queue.wait_while_open(WAIT_FOR_CORE) {
                return false;
            }
        }
        true
    }
}

/// Starts a thread with the usual stack of a main thread, so that a run overflows it only if its replay does.
pub(crate) fn spawn_for_runs<'scope>(scope: &'scope Scope<'scope, '_>, work: impl FnOnce() + Send + 'scope) {
    spawn_job(scope, 0, work);
}

/// Like [`spawn_for_runs`], for one of several threads that share some work. Returns whether the thread started. If the
/// operating system refuses any thread but the first, the others do its part, which changes no result.
pub(crate) fn spawn_job<'scope>(
    scope: &'scope Scope<'scope, '_>,
    job: u64,
    work: impl FnOnce() + Send + 'scope,
) -> bool {
    let user_sets_stack = std::env::var_os("RUST_MIN_STACK").is_some();
    let builder = if user_sets_stack { Builder::new() } else { Builder::new().stack_size(STACK_BYTES) };
    match builder.spawn_scoped(scope, work) {
        Err(error) if job == 0 => panic!("cannot start a thread: {error}; raise `ulimit -v` or `ulimit -u`"),
        started => started.is_ok(),
    }
}

/// Calls `consume` with each index in turn. If it returns `None`, that result is not ready yet, and the call is retried
/// later.
fn consume_in_order(
    receiver: &mpsc::Receiver<()>,
    pause: Duration,
    consume: &mut dyn FnMut(u64) -> Option<ControlFlow<()>>,
) {
    let mut next = 0;
    loop {
        if receiver.try_recv().is_err() {
            if COLLECTS_AFTER <= next {
                // Let some results collect. The scope ends this pause when its last thread ends.
                std::thread::park_timeout(pause);
            }
            let have_threads_ended = receiver.recv().is_err();
            if have_threads_ended {
                return;
            }
        }
        while let Some(flow) = consume(next) {
            if flow.is_break() {
                return;
            }
            next += 1;
        }
    }
}

/// Distributes the numbers to the threads, at most [`AHEAD_MAX`] ahead of the consumer.
struct Queue {
    state: Mutex<QueueState>,
    moved: Condvar,
    total: u64,
}

struct QueueState {
    next: u64,
    consumed: u64,
    closed: bool,
}

struct CloseOnDrop<'a>(&'a Queue);

impl Drop for CloseOnDrop<'_> {
    fn drop(&mut self) {
        self.0.close();
    }
}

impl Queue {
    fn new(total: u64) -> Self {
        let state = QueueState { next: 0, consumed: 0, closed: false };
        Self { state: Mutex::new(state), moved: Condvar::new(), total }
    }

    /// Takes the next number, or returns `None` if there is none. Only an idle thread waits for the consumer to catch
    /// up.
    fn take(&self, need: Need, may_start: &dyn Fn(u64) -> bool) -> Option<u64> {
        let must_wait = |state: &mut QueueState| !state.closed && state.next >= state.consumed + AHEAD_MAX;
        let state = self.state.lock().expect(NEVER_POISONED);
        let ahead_max = AHEAD_MAX.min(INTERLEAVED_AHEAD_MIN + 2 * state.consumed);
        if need == Need::Additional && state.next >= state.consumed + ahead_max {
            return None;
        }
        let mut state = self.moved.wait_while(state, must_wait).expect(NEVER_POISONED);
        if state.closed || state.next == self.total || !may_start(state.next) {
            return None;
        }
        let index = state.next;
        state.next += 1;
        Some(index)
    }

    /// Waits for `limit`, or until the queue is closed. Returns whether it is still open.
    fn wait_while_open(&self, limit: Duration) -> bool {
        let state = self.state.lock().expect(NEVER_POISONED);
        let (state, _) =
            self.moved.wait_timeout_while(state, limit, |state| !state.closed).expect(NEVER_POISONED);
        !state.closed
    }

    /// Records the consumer's progress, and wakes any threads that were waiting for it.
    fn note_consumed(&self, count: u64) {
        let mut state = self.state.lock().expect(NEVER_POISONED);
        let may_have_waiting_threads = state.consumed + AHEAD_MAX <= state.next;
        state.consumed = count;
        if may_have_waiting_threads {
            self.moved.notify_all();
        }
    }

    fn close(&self) {
        self.state.lock().expect(NEVER_POISONED).closed = true;
        self.moved.notify_all();
    }
}

const NEVER_POISONED: &str = "nothing panics while it holds the lock";
