//! Stops `replay --break` at a chosen step, for a debugger. A breakpoint applies to this thread's next run, and does not
//! change that run.

use seaworthy_core::types::NodeId;
use std::cell::Cell;
use std::fmt;

/// A step that a node is about to take.
#[derive(Clone, Copy)]
pub struct NextStep {
    number: u64,
    requested: u64,
    node: NodeId,
}

#[derive(Clone, Copy)]
struct Breakpoint {
    step: u64,
    /// Stops this process. `None` for a system in another process, which stops at its next input.
    stop: Option<fn(NextStep)>,
}

thread_local! {
    /// The breakpoint of the next run.
    static REQUESTED: Cell<Option<Breakpoint>> = const { Cell::new(None) };
    static OF_THIS_RUN: Cell<Option<Breakpoint>> = const { Cell::new(None) };
    /// The announced step, until something stops at it.
    static DUE: Cell<Option<NextStep>> = const { Cell::new(None) };
    static WAS_REACHED: Cell<bool> = const { Cell::new(false) };
}

/// Makes the next run stop at the first step from `step` on in which the system's code runs.
pub fn request(step: u64, stop: Option<fn(NextStep)>) {
    REQUESTED.set(Some(Breakpoint { step, stop }));
}

/// Whether a run has stopped.
pub fn was_reached() -> bool {
    WAS_REACHED.get()
}

/// The breakpoint's state, which a thread passes to another thread that executes a run for it, and gets back afterwards.
#[derive(Clone, Copy)]
pub struct Handover {
    requested: Option<Breakpoint>,
    was_reached: bool,
}

impl Handover {
    pub fn take() -> Self {
        Self { requested: REQUESTED.take(), was_reached: WAS_REACHED.get() }
    }

    pub fn put(self) {
        REQUESTED.set(self.requested);
        WAS_REACHED.set(self.was_reached);
    }
}

/// Arms the requested breakpoint for a new run. Returns the first step at which the run must call [`announce`].
pub(crate) fn begin_run() -> u64 {
    DUE.set(None);
    OF_THIS_RUN.set(REQUESTED.take());
    OF_THIS_RUN.get().map_or(u64::MAX, |breakpoint| breakpoint.step)
}

/// Notes that a node is about to take a step. Call [`stop_if_due`] just before calling the node's code.
#[cold]
pub(crate) fn announce(number: u64, node: NodeId) {
    if let Some(breakpoint) = OF_THIS_RUN.get()
        && !WAS_REACHED.get()
    {
        DUE.set(Some(NextStep { number, requested: breakpoint.step, node }));
    }
}

/// Stops this process if the announced step has reached the breakpoint.
#[inline]
pub(crate) fn stop_if_due<N, I>(node: &N, input: &I) {
    if let Some((stop, step)) = take_due_stop() {
        before_step(stop, step, node, input);
    }
}

fn take_due_stop() -> Option<(fn(NextStep), NextStep)> {
    Some((OF_THIS_RUN.get()?.stop?, take_due()?))
}

/// In this frame, a debugger sees the node and its input. Before a start, they are its disk and its settings.
#[cold]
#[inline(never)]
fn before_step<N, I>(stop: fn(NextStep), step: NextStep, node: &N, input: &I) {
    stop(step);
    std::hint::black_box((node, input));
}

/// The current step, if the caller must stop there.
pub fn take_due() -> Option<NextStep> {
    let step = DUE.take()?;
    WAS_REACHED.set(true);
    Some(step)
}

impl fmt::Display for NextStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.number != self.requested {
            write!(f, "The system's code does not run in step {}. ", self.requested)?;
        }
        write!(f, "Stopped before step {}, which {} takes.", self.number, self.node)
    }
}
