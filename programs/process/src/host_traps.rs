//! Lets the thread of a run trap the same instructions as its Linux hosts.
//!
//! Otherwise Linux reconfigures the processor twice in each step, which in some virtual machines costs several times as much as the
//! rest of the round trip. It takes a signal handler, so only the program `seaworthy` does it, and never a user's test.
#![allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "no run sees these times")]

use std::sync::{LazyLock, OnceLock};
use std::time::{Duration, Instant};

static TRAPS: OnceLock<HostTraps> = OnceLock::new();

/// Hooks into the host's crate, which contains the necessary `unsafe` code.
pub struct HostTraps {
    /// Turns the calling thread's traps on or off. They also turn off when the thread hits one.
    pub set: fn(bool),
    /// Reads a monotonic clock without hitting a trap. It may advance only every few milliseconds.
    pub clock: fn() -> Duration,
}

impl HostTraps {
    /// Installs the hooks. Call this before the first run.
    pub fn install(self) {
        TRAPS.get_or_init(|| self);
    }
}

pub(super) fn are_installed() -> bool {
    TRAPS.get().is_some()
}

/// Turns this thread's traps on. This costs next to nothing if they are on already.
pub(super) fn turn_on() {
    if let Some(traps) = TRAPS.get() {
        (traps.set)(true);
    }
}

/// Turns this thread's traps off. Call this before starting a program, which would inherit the traps without their
/// handler.
pub(super) fn turn_off() {
    if let Some(traps) = TRAPS.get() {
        (traps.set)(false);
    }
}

/// A real time. Unlike an [`Instant`], it can be read while the traps are on.
#[derive(Clone, Copy)]
pub(super) struct Moment(Duration);

impl Moment {
    pub(super) fn now() -> Self {
        static FIRST: LazyLock<Instant> = LazyLock::new(Instant::now);
        Self(TRAPS.get().map_or_else(|| FIRST.elapsed(), |traps| (traps.clock)()))
    }

    pub(super) fn since(self, earlier: Self) -> Duration {
        self.0.saturating_sub(earlier.0)
    }

    pub(super) fn elapsed(self) -> Duration {
        Self::now().since(self)
    }
}
