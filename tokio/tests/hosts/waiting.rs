//! Code that waits in a way which needs a thread of its own.

use crate::{Transcript, assert_undecided, in_own_process, run, transcripts};
use seaworthy_sim::Property;
use seaworthy_tokio::server::{Error, Host};
use seaworthy_tokio::task::{block_in_place, spawn_blocking};
use std::hint::black_box;
use std::sync::{Condvar, Mutex, mpsc};
use std::time::{Duration, Instant};
use tokio::runtime::Handle;

const SECOND: Duration = Duration::from_secs(1);
const WAIT: &str = "a wait that blocks the thread";
const LOOP: &str = "a loop that polls without `await`";

undecided! {
    blocking_recv: {
        let (_sender, mut receiver) = tokio::sync::mpsc::channel::<()>(1);
        spawn_blocking(move || receiver.blocking_recv().is_some()).await?
    } => WAIT,
    block_on: block_in_place(|| black_box(Handle::current().block_on(async { 7 }))) => WAIT,
    std_channel: {
        let (_sender, receiver) = mpsc::channel::<()>();
        spawn_blocking(move || receiver.recv().is_ok()).await?
    } => WAIT,
    std_channel_with_timeout: {
        let (_sender, receiver) = mpsc::channel::<()>();
        receiver.recv_timeout(SECOND).is_ok()
    } => WAIT,
    condition_variable: Condvar::new().wait(Mutex::new(()).lock().unwrap()).is_ok() => WAIT,
    condition_variable_with_timeout: {
        let has_timed_out = Condvar::new().wait_timeout(Mutex::new(()).lock().unwrap(), SECOND).unwrap().1;
        assert!(!has_timed_out.timed_out());
        true
    } => WAIT,
    clock_loop: {
        let start = Instant::now();
        while start.elapsed() < SECOND {}
        true
    } => LOOP,
    sleeping_loop: {
        while black_box(true) {
            std::thread::sleep(SECOND);
        }
        true
    } => "a sleep of the thread",
    endless_loop: {
        while black_box(true) {}
        true
    } => "more than 1 s of CPU time at one instant",
}

#[test]
fn the_run_ends_undecided_with_the_place_and_the_next_one_works() {
    in_own_process(&[("SEAWORTHY_MAX_STEP_SECONDS", "1")], || {
        for (program, cause) in CAUSES {
            let text = assert_undecided(program, &format!("{cause} in "));
            let is_limit = *cause == LOOP || *program == "endless_loop";
            assert_eq!(text.contains("raise SEAWORTHY_MAX_STEP_SECONDS"), is_limit, "{text}");
            assert_eq!(transcripts("busy_wait", 0)[0], ["20ms"]);
        }
    });
}

pub(crate) async fn block_on_in_a_task(_: &Host) -> Result<Transcript, Error> {
    spawn_blocking(|| ()).await?;
    Ok(Handle::current().block_on(async { Vec::new() }))
}

#[test]
fn a_wait_that_real_tokio_forbids_is_a_panic() {
    assert_eq!(run("block_on_in_a_task", 0).violated(), Some(Property::NoPanic));
}
