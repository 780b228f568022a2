//! Time, randomness, and the ways in which a process ends.

use crate::{Transcript, in_own_process, run, take_transcripts, transcripts, transcripts_with};
use futures_util::future::ready;
use seaworthy_sim::Property;
use seaworthy_sim::internal::catch_panic;
use seaworthy_tokio::net::UdpSocket;
use seaworthy_tokio::server::{Error, Host};
use std::collections::HashSet;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant, UNIX_EPOCH};
use tokio::task::{JoinSet, yield_now};
use tokio::time::sleep;

pub(crate) async fn random_choices(_: &Host) -> Result<Transcript, Error> {
    let mut branches = String::new();
    for _ in 0..64 {
        branches.push(tokio::select! { () = async {} => 'a', () = async {} => 'b' });
    }
    let mut branches_of_futures = String::new();
    for _ in 0..64 {
        branches_of_futures.push(futures_util::select! { () = ready(()) => 'a', () = ready(()) => 'b' });
    }
    let (sender, receiver) = tokio::sync::watch::channel(());
    let mut tasks = JoinSet::new();
    for (number, mut receiver) in vec![receiver; 30].into_iter().enumerate() {
        tasks.spawn(async move { receiver.changed().await.map_or(0, |()| number) });
    }
    sleep(Duration::from_millis(1)).await;
    sender.send(())?;
    Ok(vec![
        branches,
        format!("{:?}", tasks.join_all().await),
        format!("{:?}", HashSet::<u8>::from_iter(0..30)),
        rand::random::<u64>().to_string(),
        rand_0_8::random::<u64>().to_string(),
        branches_of_futures,
        fastrand::u64(..).to_string(),
    ])
}

#[test]
fn each_random_choice_depends_on_the_seed_alone() {
    let [first, other, again] = [1, 2, 1].map(|seed| transcripts("random_choices", seed).concat());
    assert_eq!(first, again);
    for (one, other) in first.iter().zip(&other) {
        assert_ne!(one, other);
    }
    assert_ne!(rand::random::<u64>().to_string(), first[3]);
}

pub(crate) async fn cores(_: &Host) -> Result<Transcript, Error> {
    // SAFETY: The call has no pointers.
    let of_c =
        [libc::_SC_NPROCESSORS_ONLN, libc::_SC_NPROCESSORS_CONF].map(|name| unsafe { libc::sysconf(name) });
    let described = std::fs::read_to_string("/proc/cpuinfo")?.matches("processor").count();
    let has_quota =
        ["/proc/self/cgroup", "/sys/fs/cgroup"].iter().any(|path| std::fs::metadata(path).is_ok());
    Ok(vec![format!("{} {of_c:?} {described} {has_quota}", std::thread::available_parallelism()?)])
}

#[test]
fn a_host_has_four_cores_on_any_machine() {
    // The thread of the run inherits the one core of this thread.
    // SAFETY: Zeros are an empty set, and the call only reads it.
    unsafe {
        let mut cores = std::mem::zeroed();
        libc::CPU_SET(libc::sched_getcpu() as usize, &mut cores);
        assert_eq!(libc::sched_setaffinity(0, size_of_val(&cores), &raw const cores), 0);
    }
    assert_eq!(transcripts("cores", 0)[0], ["4 [4, 4] 4 false"]);
}

pub(crate) async fn shared_counter(_: &Host) -> Result<Transcript, Error> {
    static STARTS: AtomicU64 = AtomicU64::new(1);
    sleep(Duration::from_millis(STARTS.fetch_add(1, Relaxed))).await;
    panic!("a broken invariant")
}

pub(crate) async fn panic_in_first_run(_: &Host) -> Result<Transcript, Error> {
    static STARTS: AtomicU64 = AtomicU64::new(0);
    assert_ne!(STARTS.fetch_add(1, Relaxed), 0, "a broken invariant");
    Ok(Vec::new())
}

#[test]
fn a_violation_keeps_its_report_if_its_run_does_not_repeat() {
    in_own_process(&[], || {
        for program in ["shared_counter", "panic_in_first_run"] {
            let message = catch_panic(|| transcripts_with(program, "")).unwrap_err().message;
            assert!(
                message.starts_with("VIOLATION no_panic") && message.contains("a broken invariant"),
                "{message}"
            );
            assert!(message.contains("This run does not repeat"), "{message}");
        }
    });
}

pub(crate) async fn long_sleep(_: &Host) -> Result<Transcript, Error> {
    let starts = (tokio::time::Instant::now(), Instant::now(), UNIX_EPOCH.elapsed()?);
    sleep(Duration::from_secs(3_600)).await;
    let spans = [starts.0.elapsed(), starts.1.elapsed(), UNIX_EPOCH.elapsed()? - starts.2];
    // SAFETY: Zeros are a valid time, and the calls write only to it.
    let of_c = unsafe {
        let mut time = std::mem::zeroed();
        libc::gettimeofday(&raw mut time, std::ptr::null_mut());
        [time.tv_sec, libc::time(std::ptr::null_mut())]
    };
    assert_eq!(of_c, [UNIX_EPOCH.elapsed()?.as_secs() as i64; 2]);
    Ok(vec![format!("{spans:?}"), starts.2.as_secs().to_string()])
}

#[test]
fn all_clocks_jump_to_the_next_timer() {
    let report = run("long_sleep", 0);
    assert_eq!(take_transcripts("long_sleep")[0], ["[3600s, 3600s, 3600s]", "1767225600"]);
    assert!(report.steps < 30, "{}", report.steps);
    assert_ne!(UNIX_EPOCH.elapsed().unwrap().as_secs(), 1_767_225_600);
}

pub(crate) async fn busy_wait(_: &Host) -> Result<Transcript, Error> {
    let start = Instant::now();
    while start.elapsed() < Duration::from_millis(20) {
        yield_now().await;
    }
    Ok(vec![format!("{:?}", start.elapsed())])
}

#[test]
fn time_passes_while_a_task_only_yields() {
    assert_eq!(transcripts("busy_wait", 0)[0], ["20ms"]);
}

const PANIC_LINE: u32 = line!() + 3;

pub(crate) async fn panicking_task(_: &Host) -> Result<Transcript, Error> {
    tokio::spawn(async { panic!("entry {} is missing", 7) }).await.unwrap()
}

pub(crate) async fn failing_start(_: &Host) -> Result<Transcript, Error> {
    Ok(vec![seaworthy_tokio::fs::read_to_string("/data/missing").await?])
}

#[test]
fn the_first_panic_or_the_error_of_a_start_is_reported() {
    let place = format!("runtime.rs:{PANIC_LINE}:26: entry 7 is missing");
    for (program, text) in [("panicking_task", &*place), ("failing_start", "failed: No such file")] {
        let violation = run(program, 0).violation.unwrap();
        assert_eq!(violation.property, Property::NoPanic);
        assert!(format!("{violation:?}").contains(text), "{violation:?}");
    }
}

pub(crate) async fn graceful_stop(host: &Host) -> Result<Transcript, Error> {
    let socket = UdpSocket::bind("0.0.0.0:7").await?;
    let terminated = host.terminated();
    let mut command = [0; 5];
    let (_, from) = socket.recv_from(&mut command).await?;
    terminated.await;
    Ok(vec![format!(
        "{} from {} until {}",
        str::from_utf8(&command)?,
        from.ip(),
        UNIX_EPOCH.elapsed()?.as_secs() % 100
    )])
}

#[test]
fn a_node_hears_the_operator_and_the_signal_to_stop() {
    let timeline = r#"{"at": "1s", "do": {"operate": {"node": "all", "command": "greet"}}},
                      {"at": "5s", "do": {"stop": "all"}}"#;
    assert_eq!(transcripts_with("graceful_stop", timeline)[1], ["greet from 10.0.1.0 until 5"]);
}
