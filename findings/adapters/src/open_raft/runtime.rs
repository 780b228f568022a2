//! `seaworthy-executor` as the library's runtime: tasks, time and randomness.

use super::channels::{Channels, Local};
use openraft::AsyncRuntime;
use rand::SeedableRng;
use rand::rngs::Xoshiro256PlusPlus;
use seaworthy_executor::{self as executor, Closed, Elapsed, Executor, JoinHandle, Mutex, Sleep, Timeout};
use std::ops::{Add, AddAssign, Sub, SubAssign};
use std::time::Duration;

/// The `AsyncRuntime` of openraft on [`seaworthy_executor`].
#[derive(Debug)]
pub struct Runtime(Executor);

/// The time of the executor plus [`ORIGIN`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Instant(Duration);

/// The library subtracts durations from the time, also just after its start.
const ORIGIN: Duration = Duration::from_secs(1_000_000);

impl AsyncRuntime for Runtime {
    type JoinError = Closed;
    type JoinHandle<T: 'static> = JoinHandle<T>;
    type Sleep = Sleep;
    type Instant = Instant;
    type TimeoutError = Elapsed;
    type Timeout<R, F: Future<Output = R>> = Timeout<F>;
    type ThreadLocalRng = Xoshiro256PlusPlus;
    type Mpsc = Channels;
    type Watch = Channels;
    type Oneshot = Channels;
    type Mutex<T: 'static> = Local<Mutex<T>>;

    fn spawn<F: Future + 'static>(future: F) -> JoinHandle<F::Output> {
        executor::spawn(future)
    }

    fn sleep(duration: Duration) -> Sleep {
        executor::sleep(duration)
    }

    fn sleep_until(deadline: Instant) -> Sleep {
        executor::sleep_until(deadline - Instant(ORIGIN))
    }

    fn timeout<R, F: Future<Output = R>>(duration: Duration, future: F) -> Timeout<F> {
        executor::timeout(duration, future)
    }

    fn timeout_at<R, F: Future<Output = R>>(deadline: Instant, future: F) -> Timeout<F> {
        executor::timeout_at(deadline - Instant(ORIGIN), future)
    }

    /// A panic ends the whole run instead.
    fn is_panic(_: &Closed) -> bool {
        false
    }

    fn thread_rng() -> Xoshiro256PlusPlus {
        Xoshiro256PlusPlus::seed_from_u64(executor::random())
    }

    fn new(_threads: usize) -> Self {
        Self(Executor::new(Duration::ZERO, 0))
    }

    fn block_on<F: Future<Output = T>, T>(&mut self, future: F) -> T {
        self.0.block_on(future)
    }
}

impl openraft::Instant for Instant {
    fn now() -> Self {
        Self(ORIGIN + executor::now())
    }
}

impl Add<Duration> for Instant {
    type Output = Self;

    fn add(self, duration: Duration) -> Self {
        Self(self.0 + duration)
    }
}

impl Sub<Duration> for Instant {
    type Output = Self;

    fn sub(self, duration: Duration) -> Self {
        Self(self.0 - duration)
    }
}

impl Sub for Instant {
    type Output = Duration;

    fn sub(self, earlier: Self) -> Duration {
        self.0.saturating_sub(earlier.0)
    }
}

impl AddAssign<Duration> for Instant {
    fn add_assign(&mut self, duration: Duration) {
        self.0 += duration;
    }
}

impl SubAssign<Duration> for Instant {
    fn sub_assign(&mut self, duration: Duration) {
        self.0 -= duration;
    }
}
