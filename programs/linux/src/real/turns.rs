//! Passes control among a host's real processes. Each holds one address space, and only one runs at a time.
//!
//! They share the heap and the table of real descriptors. All are children of the first one, and die with it.

use super::checkpointing::{self, Side};
use super::pages::{self, MAPPABLE};
use super::{call, cpu};
use rustix::io::Errno;
use std::os::fd::OwnedFd;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};

/// A real process waits on this word for its turn.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Turn(&'static AtomicU32);

/// What the running process does next.
pub(crate) enum Handover {
    /// Lets another process run, and waits.
    Pass { own: Turn, next: Turn },
    /// Lets another process run, and ends.
    Leave { next: Turn },
    /// Forks, and the child waits for this turn.
    Fork(Turn),
    /// Like `Fork`, but without the program's memory, whose pages a fork would have to protect one by one.
    ForkEmpty(Turn),
    /// Creates a second host with these standard streams, in this process group. Both hosts continue.
    Checkpoint { streams: [OwnedFd; 3], group: Option<u32> },
}

/// The real id of the first process, which never ends. Forks inherit it.
static FIRST: AtomicU64 = AtomicU64::new(0);
static IS_FIRST: AtomicBool = AtomicBool::new(true);

impl Turn {
    /// A turn is never freed, because a process may still be waking it when its owner exits.
    pub(crate) fn new() -> Self {
        Self(Box::leak(Box::new(AtomicU32::new(0))))
    }

    fn give(self) {
        self.0.store(1, Ordering::SeqCst);
        // SAFETY: The word lives forever.
        let _ = unsafe { call(libc::SYS_futex, [self.0.as_ptr() as u64, libc::FUTEX_WAKE as u64, 1]) };
    }

    fn wait(self) {
        // The first process wakes once a second, to notice a child that was killed while it had the turn.
        let second: [u64; 2] = [1, 0];
        let timeout = if is_first() { &raw const second as u64 } else { 0 };
        while self.0.swap(0, Ordering::SeqCst) == 0 {
            let arguments = [self.0.as_ptr() as u64, libc::FUTEX_WAIT as u64, 0, timeout];
            // SAFETY: The word lives forever, and the timeout is valid during the call.
            if unsafe { call(libc::SYS_futex, arguments) } == Err(Errno::TIMEDOUT) {
                reap();
            }
        }
    }
}

/// Calls `run` repeatedly, in whichever process has the turn. After a checkpoint, `run` receives the checkpoint's
/// result.
///
/// No reference to the state exists while another process changes it, or while it is copied.
pub(crate) fn take_turns<State>(
    state: Box<State>,
    run: fn(&mut State, Option<Result<Side, Errno>>) -> Handover,
) -> ! {
    let state = Box::into_raw(state);
    become_first();
    let mut checkpointed = None;
    loop {
        // SAFETY: The state is in the shared heap, is never freed, and belongs to the process that has the turn.
        match run(unsafe { &mut *state }, checkpointed.take()) {
            Handover::Pass { own, next } => {
                next.give();
                own.wait();
            }
            Handover::Leave { next } => {
                next.give();
                exit(0);
            }
            Handover::Fork(turn) => {
                if fork() {
                    turn.wait();
                }
            }
            Handover::ForkEmpty(turn) => {
                // Linux returns an error for the gaps in the range, but still applies the advice to all mappings.
                let advise_all = |advice| MAPPABLE.iter().for_each(|area| _ = pages::advise(area, advice));
                advise_all(libc::MADV_DONTFORK);
                if fork() {
                    turn.wait();
                } else {
                    advise_all(libc::MADV_DOFORK);
                }
            }
            Handover::Checkpoint { streams, group } => {
                // SAFETY: `run` has returned, so nothing borrows the state.
                checkpointed = Some(unsafe { checkpointing::checkpoint_host(&streams, group) });
            }
        }
    }
}

/// Creates a second host before [`take_turns`] has begun. Both hosts continue.
pub(crate) fn copy_unstarted(streams: &[OwnedFd; 3], group: Option<u32>) -> Result<Side, Errno> {
    // SAFETY: There is no state yet. The caller uses its connection only before and after this call.
    unsafe { checkpointing::checkpoint_host(streams, group) }
}

/// Whether the parent of this process is outside of the host.
pub(super) fn is_first() -> bool {
    IS_FIRST.load(Ordering::Relaxed)
}

pub(super) fn become_first() {
    FIRST.store(std::process::id().into(), Ordering::Relaxed);
    IS_FIRST.store(true, Ordering::Relaxed);
    cpu::start_ticks();
}

/// Forks a new real process of this host, and returns whether this is the child.
fn fork() -> bool {
    let is_first = is_first();
    if is_first {
        reap();
    }
    let flags = libc::CLONE_FILES | libc::SIGCHLD | if is_first { 0 } else { libc::CLONE_PARENT };
    // SAFETY: The process has one thread. The child touches nothing shared before its turn.
    match unsafe { call(libc::SYS_clone, [flags as u64]) } {
        Ok(0) => IS_FIRST.store(false, Ordering::Relaxed),
        Ok(_) => return false,
        Err(_) => abandon(
            b"{\"deadline\":null,\"unsupported\":\"a further real process, which the machine refuses\"}\n",
        ),
    }
    // Die with the first process, or at once if it is gone already.
    // SAFETY: These calls change no memory.
    unsafe {
        let _ = call(libc::SYS_prctl, [libc::PR_SET_PDEATHSIG as u64, libc::SIGKILL as u64]);
        if call(libc::SYS_getppid, []) != Ok(FIRST.load(Ordering::Relaxed)) {
            exit(0);
        }
    }
    cpu::start_ticks();
    true
}

/// Collects the children that have exited. If one was killed, it may have held the turn, so the host can't continue.
fn reap() {
    let mut status = 0_i32;
    // SAFETY: The status is valid during the call.
    while let Ok(1..) =
        unsafe { call(libc::SYS_wait4, [u64::MAX, &raw mut status as u64, libc::WNOHANG as u64]) }
    {
        if status != 0 {
            abandon(b"{\"deadline\":null,\"unsupported\":\"a real process that was killed from outside, perhaps for lack of memory\"}\n");
        }
    }
}

pub(super) fn exit(code: u64) -> ! {
    loop {
        // SAFETY: Nothing runs afterwards.
        let _ = unsafe { call(libc::SYS_exit_group, [code]) };
    }
}

/// Ends all processes of the host.
pub(crate) fn quit() -> ! {
    let first = FIRST.load(Ordering::Relaxed);
    // SAFETY: These calls change no memory.
    unsafe {
        if first != 0 && call(libc::SYS_getppid, []) == Ok(first) {
            let _ = call(libc::SYS_kill, [first, libc::SIGKILL as u64]);
        }
    }
    exit(0)
}

/// Prints a last output without using the heap, and ends the host once the simulator has closed its input.
pub(crate) fn abandon(mut line: &[u8]) -> ! {
    let mut input = [0_u8; 256];
    // SAFETY: Both buffers are valid during the calls.
    unsafe {
        while let Ok(count @ 1..) = call(libc::SYS_write, [1, line.as_ptr() as u64, line.len() as u64]) {
            line = &line[count as usize..];
        }
        while let Ok(1..) = call(libc::SYS_read, [0, &raw mut input as u64, input.len() as u64]) {}
    }
    quit()
}

/// Ends the host if the simulator is gone.
pub(crate) fn quit_if_orphaned() {
    // No events are requested, so `poll` reports stdout only if it has an error, such as a pipe without a reader.
    let mut output = libc::pollfd { fd: 1, events: 0, revents: 0 };
    // SAFETY: The structure is valid during the call.
    if unsafe { call(libc::SYS_poll, [&raw mut output as u64, 1, 0]) } == Ok(1) {
        quit();
    }
}

/// The host's input and output, without the buffers of `std`, which each fork would have for itself.
pub(crate) fn standard_streams() -> [std::os::fd::BorrowedFd<'static>; 2] {
    // SAFETY: The host never closes them.
    [0, 1].map(|fd| unsafe { std::os::fd::BorrowedFd::borrow_raw(fd) })
}
