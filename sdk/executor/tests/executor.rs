//! The guarantees of the README, and the behaviour of each channel when it is full, closed or cancelled.

use seaworthy_executor::*;
use std::cell::RefCell;
use std::future::pending;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::time::Duration;

fn millis(count: u64) -> Duration {
    Duration::from_millis(count)
}

fn executor() -> Executor {
    Executor::new(millis(0), 0)
}

/// Starts the futures as tasks. The returned list gets the position of each when it ends.
fn start<F: Future + 'static>(
    executor: &mut Executor,
    futures: impl IntoIterator<Item = F>,
) -> Rc<RefCell<Vec<usize>>> {
    let ended = Rc::new(RefCell::new(Vec::new()));
    for (position, future) in futures.into_iter().enumerate() {
        let ended = Rc::clone(&ended);
        executor.spawn(async move {
            future.await;
            ended.borrow_mut().push(position);
        });
    }
    executor.run_until_idle(millis(0));
    ended
}

#[test]
fn tasks_run_in_the_order_in_which_they_were_woken() {
    let mut executor = executor();
    let (senders, receivers): (Vec<_>, Vec<_>) = (0..3).map(|_| oneshot::channel()).unzip();
    let ended = start(&mut executor, receivers);
    senders.into_iter().rev().for_each(|sender| sender.send(()).unwrap());
    executor.run_until_idle(millis(0));
    assert_eq!(ended.take(), [2, 1, 0]);
}

#[test]
fn timers_fire_by_time_and_then_by_first_poll() {
    let mut executor = executor();
    let ended = start(&mut executor, [20, 10, 31, 10, 30].map(millis).map(sleep_until));
    assert_eq!(executor.deadline(), Some(millis(10)));
    executor.run_until_idle(millis(30));
    assert_eq!((ended.take(), executor.deadline()), (vec![1, 3, 0, 4], Some(millis(31))));
}

#[test]
fn a_timeout_ends_with_the_earlier_event_and_leaves_no_timer() {
    let mut executor = executor();
    executor.block_on(async {
        assert_eq!((timeout(millis(5), sleep(Duration::MAX)).await, now()), (Err(Elapsed), millis(5)));
        assert_eq!((timeout(millis(5), sleep(millis(5))).await, now()), (Ok(()), millis(10)));
        assert_eq!((timeout(millis(5), spawn(async { 7 })).await, now()), (Ok(Ok(7)), millis(10)));
    });
    assert_eq!(executor.deadline(), None);
}

#[test]
fn the_clock_never_goes_back() {
    let mut executor = Executor::new(millis(9), 0);
    let mut time = executor.spawn(async { now() });
    executor.run_until_idle(millis(3));
    assert_eq!(time.try_recv(), Some(millis(9)));
}

#[test]
fn each_executor_has_the_random_numbers_of_its_seed() {
    executor().block_on(async {
        assert_eq!(random(), 0xe220_a839_7b1d_cdaf);
        assert_eq!(Executor::new(millis(0), 1).block_on(async { random() }), 0x910a_2dec_8902_5cc1);
        assert_eq!(random(), 0x6e78_9e6a_a1b9_65f4);
    });
}

#[test]
fn writes_complete_in_order_and_only_when_they_are_durable() {
    let mut executor = executor();
    let disk = DiskProgress::default();
    let ended = start(&mut executor, [3, 2, 1, 0].map(|write| disk.wait_for(write)));
    assert_eq!(ended.take(), [3]);
    disk.set_durable(2);
    executor.run_until_idle(millis(0));
    assert_eq!(ended.take(), [2, 1]);
}

async fn yield_endlessly() {
    loop {
        yield_now().await;
    }
}

#[test]
#[should_panic(expected = "tests/executor.rs")]
fn a_task_that_always_wakes_itself_causes_a_panic_that_names_its_origin() {
    start(&mut executor(), [yield_endlessly()]);
}

#[test]
#[should_panic(expected = "woken endlessly")]
fn block_on_reports_an_endless_loop() {
    executor().block_on(yield_endlessly());
}

#[test]
#[should_panic(expected = "deadlock")]
fn block_on_reports_a_deadlock() {
    executor().block_on(pending::<()>());
}

#[test]
fn a_panic_reaches_the_caller_and_leaves_no_current_executor() {
    let mut executor = executor();
    executor.spawn(async { panic!("in a task") });
    let panic = catch_unwind(AssertUnwindSafe(|| executor.run_until_idle(millis(0)))).unwrap_err();
    assert_eq!(panic.downcast_ref(), Some(&"in a task"));
    assert!(catch_unwind(now).is_err());
}

#[test]
fn dropping_the_executor_frees_all_tasks_even_those_that_destructors_spawn() {
    struct SpawnsWhenDropped(Rc<()>);
    impl Drop for SpawnsWhenDropped {
        fn drop(&mut self) {
            let memory = Rc::clone(&self.0);
            spawn(async move { unreachable!("{memory:?} is dropped before the task runs") });
        }
    }
    let mut crashing = executor();
    let memory = Rc::new(());
    let held = SpawnsWhenDropped(Rc::clone(&memory));
    let task = crashing.spawn(async move {
        sleep(millis(1)).await;
        drop(held);
    });
    crashing.run_until_idle(millis(0));
    drop(crashing);
    assert_eq!(Rc::strong_count(&memory), 1);
    assert_eq!(executor().block_on(task), Err(Closed));
}

#[test]
fn a_value_without_a_receiver_is_returned() {
    let once = oneshot::channel().0;
    let queue = mpsc::channel(1).0;
    let latest = watch::channel(0).0;
    assert!(once.is_closed());
    assert_eq!([once.send(1), queue.try_send(2), latest.send(3)], [Err(1), Err(2), Err(3)]);
}

#[test]
fn a_full_queue_serves_the_senders_that_still_wait_and_closes_after_the_last() {
    executor().block_on(async {
        let (sender, mut receiver) = mpsc::channel(1);
        let weak = sender.downgrade();
        for (value, patience) in [(1, 9), (2, 1), (3, 9), (4, 9)] {
            let sender = weak.upgrade().unwrap();
            spawn(async move { timeout(millis(patience), sender.send(value)).await });
        }
        drop(sender);
        sleep(millis(2)).await;
        for expected in [Some(1), Some(3), Some(4), None] {
            assert_eq!(receiver.recv().await, expected);
        }
        assert!(weak.upgrade().is_none());
    });
}

#[test]
fn a_waiting_sender_fails_when_the_receiver_is_dropped() {
    executor().block_on(async {
        let (sender, receiver) = mpsc::channel(1);
        spawn(async move { drop(receiver) });
        assert_eq!([sender.send(1).await, sender.send(2).await], [Ok(()), Err(2)]);
    });
}

#[test]
fn a_watch_wakes_its_receivers_in_order_and_shows_its_last_value_before_it_closes() {
    let mut executor = executor();
    let (sender, receiver) = watch::channel(0);
    let watchers = vec![receiver; 20].into_iter().map(|mut receiver| async move {
        assert_eq!((receiver.changed().await, *receiver.borrow()), (Ok(()), 2));
        assert_eq!(receiver.changed().await, Err(Closed));
    });
    let ended = start(&mut executor, watchers);
    assert_eq!([sender.send(1), sender.send(2)], [Ok(()); 2]);
    drop(sender);
    executor.run_until_idle(millis(0));
    assert_eq!(ended.take(), Vec::from_iter(0..20));
}

#[test]
fn a_mutex_has_one_holder_at_a_time() {
    executor().block_on(async {
        let mutex = Rc::new(Mutex::new(Vec::new()));
        for task in 0..3 {
            let mutex = Rc::clone(&mutex);
            spawn(async move {
                let mut ends = mutex.lock().await;
                sleep(millis(10)).await;
                ends.push((task, now()));
            });
        }
        sleep(millis(99)).await;
        assert_eq!(*mutex.lock().await, [(0, millis(10)), (1, millis(20)), (2, millis(30))]);
    });
}
