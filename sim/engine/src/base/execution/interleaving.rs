//! Runs several tasks on one thread, as coroutines. They can then share one round trip to another process, which costs more
//! than a step.
//!
//! A thread begins with one task at a time, on its own stack. Once a task requests interleaving, the later tasks
//! are interleaved. Tasks share no state, so interleaving doesn't affect their results.

use std::cell::Cell;

/// Returns the number of the next task, or `None` if there is none.
pub(crate) type NextTask<'a> = &'a (dyn Fn(Need) -> Option<u64> + Sync);

/// Why a thread asks for a task.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Need {
    /// The thread has no task. The call may block, and returning `None` ends the thread's work.
    Idle,
    /// The thread could interleave one more task. The call must not block, because that would stall the others.
    Additional,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    /// The thread can't interleave tasks.
    Off,
    /// The thread runs one task at a time, and a task may request interleaving.
    Offered,
    /// Interleaving begins when the current task ends.
    Requested,
    /// The thread is interleaving tasks.
    On,
}

thread_local! {
    static MODE: Cell<Mode> = const { Cell::new(Mode::Off) };
}

/// Calls `task` with each number that `next` gives.
pub fn run_tasks(next: NextTask<'_>, task: &(dyn Fn(u64) + Sync)) {
    with_mode(Mode::Offered, || {
        while let Some(number) = next(Need::Idle) {
            task(number);
            if MODE.get() == Mode::Requested {
                coroutines::interleave(next, task);
            }
        }
    });
}

/// Whether the current task may call [`let_others_run`]. If not, requests interleaving for this thread's later tasks.
pub fn request() -> bool {
    if MODE.get() == Mode::Offered {
        MODE.set(Mode::Requested);
    }
    MODE.get() == Mode::On
}

/// Returns when each other task of the thread has run until its next call of this function, or to its end. The caller must
/// hold no lock that they need.
pub fn let_others_run() {
    assert!(MODE.get() == Mode::On, "the task is interleaved");
    coroutines::suspend();
}

/// Calls `work` with no other task in between, so that the CPU time of the thread is its own.
pub fn alone<T>(work: impl FnOnce() -> T) -> T {
    with_mode(Mode::Off, work)
}

fn with_mode<T>(mode: Mode, work: impl FnOnce() -> T) -> T {
    struct Restore(Mode);
    impl Drop for Restore {
        fn drop(&mut self) {
            MODE.set(self.0);
        }
    }
    let _restore = Restore(MODE.replace(mode));
    work()
}

#[cfg(all(feature = "coroutines", unix, any(target_arch = "x86_64", target_arch = "aarch64")))]
mod coroutines {
    use super::{Mode, Need, NextTask, with_mode};
    use crate::base::execution::catch_panic::without_catching;
    use generator::{Generator, Gn};

    /// The other process evicts our code from the CPU caches in each round, so more tasks per round are cheaper. But they
    /// delay the first result. The limit therefore starts low, and grows whenever a task ends.
    const FIRST_TASKS: usize = 16;
    const GROWTH_PER_ENDED_TASK: usize = 2;
    const TASKS_MAX: usize = 64;

    /// A coroutine's stack is 2 MiB, like a thread's. Only the pages in use take memory.
    const STACK_WORDS: usize = (2 << 20) / size_of::<usize>();

    pub(crate) fn interleave(next: NextTask<'_>, task: &(dyn Fn(u64) + Sync)) {
        let mut running = Vec::new();
        let mut spare = Vec::<Generator<'_, (), ()>>::new();
        let mut limit = FIRST_TASKS;
        with_mode(Mode::On, || {
            loop {
                while running.len() < limit
                    && let Some(number) = next(if running.is_empty() { Need::Idle } else { Need::Additional })
                {
                    let body = move || task(number);
                    running.push(match spare.pop() {
                        Some(mut coroutine) => {
                            coroutine.init_code(body);
                            coroutine
                        }
                        None => Gn::new_opt(STACK_WORDS, body),
                    });
                }
                if running.is_empty() {
                    return;
                }
                // Give each task one turn, and keep the stacks of those that end for later tasks.
                let running_before = running.len();
                spare.extend(running.extract_if(.., |coroutine| {
                    coroutine.resume();
                    coroutine.is_done()
                }));
                let ended = running_before - running.len();
                limit = TASKS_MAX.min(limit + GROWTH_PER_ENDED_TASK * ended);
            }
        });
    }

    #[expect(deprecated, reason = "its successor needs an argument, which a `Replica` cannot pass on")]
    pub(crate) fn suspend() {
        without_catching(|| generator::yield_with(()));
    }

    #[cfg(test)]
    mod tests {
        use super::super::*;
        use crate::base::execution::catch_panic::catch_panic;
        use std::sync::Mutex;

        /// What three tasks after a first one have noted, in order.
        fn notes(task: impl Fn(&dyn Fn(&str)) + Sync) -> String {
            let numbers = Mutex::new(0..4);
            let notes = Mutex::new(Vec::new());
            run_tasks(&|_| numbers.lock().unwrap().next(), &|number| {
                if request() {
                    task(&|note| notes.lock().unwrap().push(format!("{number}{note}")));
                }
            });
            notes.into_inner().unwrap().join(" ")
        }

        #[test]
        fn tasks_after_a_request_take_turns() {
            let notes = notes(|note| {
                note("a");
                let_others_run();
                note(if alone(request) { "!" } else { "b" });
            });
            assert_eq!(notes, "1a 2a 3a 1b 2b 3b");
            assert!(!request());
        }

        #[test]
        fn each_task_catches_its_own_panic() {
            let notes = notes(|note| {
                let result = catch_panic(|| {
                    let_others_run();
                    panic!("x")
                });
                note(&result.unwrap_err().message);
            });
            assert_eq!(notes, "1x 2x 3x");
        }
    }
}

#[cfg(not(all(feature = "coroutines", unix, any(target_arch = "x86_64", target_arch = "aarch64"))))]
mod coroutines {
    pub(crate) fn interleave(_: super::NextTask<'_>, _: &(dyn Fn(u64) + Sync)) {}

    pub(crate) fn suspend() {}
}
