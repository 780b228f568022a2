//! What the host faults, the wall clock and the declarations change.

use crate::{Programs, Transcript, in_own_process, take_transcripts};
use seaworthy_sim::Sweep;
use seaworthy_sim::internal::catch_panic;
use seaworthy_tokio::fs::{self, File};
use seaworthy_tokio::io::{AsyncReadExt, AsyncWriteExt};
use seaworthy_tokio::net::{TcpListener, TcpSocket, TcpStream, UdpSocket};
use seaworthy_tokio::server::{Error, Host, Process};
use seaworthy_tokio::sync::oneshot;
use seaworthy_tokio::time::{sleep, timeout};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::{Duration, Instant, UNIX_EPOCH};

/// With this variable, the server declares a supervisor, and that it survives a lost disk.
pub(crate) const DECLARES: &str = "TEST_DECLARES";

const RESTART: &str = r#"{"restart": [1]}"#;

/// Runs two nodes with a host fault, unless that is empty. The actions are 100 ms apart. The error is the report.
fn sweep(program: &str, fault: &str, actions: &[&str], seeds: u64) -> Result<(), String> {
    let events =
        actions.iter().zip(1..).map(|(action, at)| format!(r#"{{"at": "{at}00ms", "do": {action}}}"#));
    let timeline = Vec::from_iter(events).join(", ");
    let faults = Vec::from_iter(fault.split_whitespace());
    let scenario = format!(
        r#"{{"name": "test", "claim": "A test.", "duration": "70s", "cluster": {{"nodes": 2}}, "injected": ["{program}"],
            "liveness": {{"check": false}}, "host_faults": {faults:?}, "timeline": [{timeline}]}}"#
    );
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("test.json");
    std::fs::write(&file, scenario).unwrap();
    catch_panic(|| Sweep::<Process<Programs>>::file(file).seeds(0..seeds).assert_holds())
        .map_err(|panic| panic.message)
}

fn seen(program: &'static str, fault: &str, actions: &[&str]) -> [Transcript; 2] {
    sweep(program, fault, actions, 1).unwrap();
    take_transcripts(program)
}

/// Between the two nodes.
async fn connection(host: &Host) -> Result<TcpStream, Error> {
    if host.node().id() == 1 {
        return Ok(TcpListener::bind("0.0.0.0:80").await?.accept().await?.0);
    }
    sleep(Duration::from_millis(10)).await;
    Ok(TcpStream::connect("n1:80").await?)
}

pub(crate) async fn large_message(host: &Host) -> Result<Transcript, Error> {
    let mut stream = connection(host).await?;
    let message = vec![0; 100_000];
    if host.node().id() == 1 {
        return Ok(vec![stream.read_to_end(&mut Vec::new()).await?.to_string()]);
    }
    stream.write_all(&message).await?;
    Ok(vec![stream.write(&message).await?.to_string()])
}

#[test]
fn with_short_write_only_write_all_sends_all() {
    assert_eq!(seen("large_message", "", &[]), [["200000"], ["100000"]]);
    assert_eq!(seen("large_message", "short_write", &[]), [["132768"], ["32768"]]);
}

/// Whether port 80 can be bound without and with `SO_REUSEADDR`.
fn bind_twice() -> Result<String, Error> {
    let socket = TcpSocket::new_v4()?;
    let reusing = TcpSocket::new_v4()?;
    let address = "0.0.0.0:80".parse()?;
    reusing.set_reuseaddr(true)?;
    Ok(format!("{} {}", socket.bind(address).is_ok(), reusing.bind(address).is_ok()))
}

/// Node 1 binds its port while a connection is open, after it has closed that, after a restart, and a minute later.
pub(crate) async fn used_port(host: &Host) -> Result<Transcript, Error> {
    if let Ok(earlier) = fs::read_to_string("/data/seen").await {
        let at_restart = bind_twice()?;
        sleep(Duration::from_secs(61)).await;
        return Ok(vec![earlier, at_restart, bind_twice()?]);
    }
    let mut stream = connection(host).await?;
    if host.node().id() == 2 {
        return Ok(vec![stream.read(&mut [0]).await?.to_string()]);
    }
    let while_open = bind_twice()?;
    drop(stream);
    fs::write("/data/seen", format!("{while_open}, {}", bind_twice()?)).await?;
    Ok(Vec::new())
}

#[test]
fn with_time_wait_a_used_port_needs_reuseaddr() {
    let seen = |fault| seen("used_port", fault, &[r#"{"kill": [1]}"#, RESTART])[0].join(", ");
    assert_eq!(seen(""), "true true, true true, true true, true true");
    assert_eq!(seen("time_wait"), "false true, false true, false true, true true");
}

/// A connected socket and another one send to a port without a socket.
pub(crate) async fn unheard_datagrams(host: &Host) -> Result<Transcript, Error> {
    let to = host.peers().next().unwrap().address(80);
    let connected = UdpSocket::bind("0.0.0.0:0").await?;
    let other = UdpSocket::bind("0.0.0.0:0").await?;
    connected.connect(to).await?;
    let mut transcript = Vec::new();
    for socket in [connected, other] {
        socket.send_to(b"alive", to).await?;
        let result = timeout(Duration::from_secs(1), socket.recv(&mut [0])).await;
        transcript.push(result.map_or("nothing".into(), |result| result.unwrap_err().kind().to_string()));
        socket.send_to(b"alive", to).await?;
    }
    Ok(transcript)
}

#[test]
fn with_refused_datagram_a_connected_socket_gets_one_error() {
    assert_eq!(seen("unheard_datagrams", "", &[])[0], ["nothing", "nothing"]);
    assert_eq!(seen("unheard_datagrams", "refused_datagram", &[])[0], ["connection refused", "nothing"]);
}

const LEASE: Duration = Duration::from_millis(120);

/// A request passes through two tasks of node 1, after its lease.
async fn serve_late(host: &Host, is_over: impl Fn() -> bool) -> Result<Transcript, Error> {
    let mut stream = connection(host).await?;
    if host.node().id() == 2 {
        sleep(Duration::from_millis(150)).await;
        stream.write_u8(1).await?;
    } else {
        let (sender, request) = oneshot::channel();
        tokio::spawn(async move { sender.send(stream.read_u8().await) });
        request.await??;
        assert!(is_over(), "it serves after its lease");
    }
    Ok(Vec::new())
}

pub(crate) async fn lease_by_timer(host: &Host) -> Result<Transcript, Error> {
    let is_revoked = Arc::new(AtomicBool::new(false));
    let of_timer = Arc::clone(&is_revoked);
    tokio::spawn(async move {
        sleep(LEASE).await;
        of_timer.store(true, Relaxed);
    });
    serve_late(host, || is_revoked.load(Relaxed)).await
}

pub(crate) async fn lease_by_clock(host: &Host) -> Result<Transcript, Error> {
    let start = Instant::now();
    serve_late(host, || LEASE <= start.elapsed()).await
}

#[test]
fn with_late_timers_a_lease_must_read_the_clock() {
    in_own_process(&[], || {
        let sweep = |program, fault| sweep(program, fault, &[r#"{"pause": 1}"#, r#"{"resume": 1}"#], 8);
        assert!(sweep("lease_by_timer", "late_timers").unwrap_err().contains("it serves after its lease"));
        sweep("lease_by_clock", "late_timers").unwrap();
        sweep("lease_by_timer", "").unwrap();
    });
}

pub(crate) async fn two_clocks(_: &Host) -> Result<Transcript, Error> {
    let start = Instant::now();
    let wall_start = UNIX_EPOCH.elapsed()?.as_millis();
    sleep(Duration::from_millis(500)).await;
    let since_2026 = |millis| millis as i64 - 1_767_225_600_000;
    let wall = [wall_start, UNIX_EPOCH.elapsed()?.as_millis()].map(since_2026);
    Ok(vec![format!("{:?} {wall:?}", start.elapsed())])
}

#[test]
fn only_the_wall_clock_steps_and_a_restart_keeps_it() {
    let back = r#"{"wall_clock_back": {"node": 1, "by": "5s"}}"#;
    assert_eq!(seen("two_clocks", "", &[back]), [["500ms [0, -4500]"], ["500ms [0, 500]"]]);
    assert_eq!(seen("two_clocks", "", &[back, r#"{"kill": [1]}"#, RESTART])[0], ["500ms [-4700, -4200]"]);
}

/// A program whose first start fails.
pub(crate) async fn second_attempt(_: &Host) -> Result<Transcript, Error> {
    if File::create_new("/data/attempt").await.is_ok() {
        return Err("it cannot join".into());
    }
    Ok(vec!["it has joined".into()])
}

pub(crate) async fn first_start_panics(_: &Host) -> Result<Transcript, Error> {
    assert!(File::create_new("/data/attempt").await.is_err(), "a broken invariant");
    Ok(Vec::new())
}

pub(crate) async fn synced_file(_: &Host) -> Result<Transcript, Error> {
    let was_there = fs::try_exists("/data/file").await?;
    File::create("/data/file").await?.sync_all().await?;
    Ok(vec![was_there.to_string()])
}

#[test]
fn a_supervisor_excuses_an_exit_but_no_panic_and_a_lost_disk_is_blank() {
    in_own_process(&[(DECLARES, "1")], || {
        assert_eq!(seen("second_attempt", "", &[]), [["it has joined"], ["it has joined"]]);
        let report = sweep("first_start_panics", "", &[], 1).unwrap_err();
        assert!(
            report.starts_with("VIOLATION no_panic") && report.contains("a broken invariant"),
            "{report}"
        );
        assert_eq!(seen("synced_file", "", &[r#"{"crash": [1]}"#, RESTART])[0], ["true"]);
        assert_eq!(seen("synced_file", "", &[r#"{"crash": [1]}"#, RESTART, r#"{"wipe": 1}"#])[0], ["false"]);
    });
}

pub(crate) async fn cancelled_writes(_: &Host) -> Result<Transcript, Error> {
    tokio::select! {
        biased;
        _ = fs::write("/data/first", vec![1; 3 << 20]) => unreachable!("it yields"),
        () = async {} => {}
    }
    tokio::select! {
        biased;
        _ = fs::copy("/data/first", "/data/second") => unreachable!("it yields"),
        () = async {} => {}
    }
    Ok(vec![fs::metadata("/data/second").await?.len().to_string()])
}

#[test]
fn a_cancelled_write_or_copy_runs_to_its_end() {
    assert_eq!(seen("cancelled_writes", "", &[])[0], ["3145728"]);
}
